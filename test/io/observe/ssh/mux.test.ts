/** Channels over the control socket of a real master, to a real sshd; and over a socket that breaks the protocol. */
import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import { createMux } from '../../../../src/observe/ssh/mux.ts';
import { createSshPool } from '../../../../src/observe/ssh/pool.ts';
import { freePort, startSshd } from '../../../helpers/sshd.ts';
import { toolOrSkip } from '../../../helpers/tool.ts';

const LIMIT = { timeoutMs: 20_000 };
const MIB = 1024 * 1024;
const NEVER = new AbortController().signal;

const folder = (): string => {
  const path = mkdtempSync(join(tmpdir(), 'pt-mux-'));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
};

const connect = async (settings: readonly string[] = [], options: readonly string[] = []) => {
  const sshd = await startSshd(...settings);
  onTestFinished(sshd.close);
  const runtimeDir = folder();
  const connections = createSshPool({
    nodes: [{ name: 'node01', target: 'node01' }],
    ssh: { configFile: sshd.configFile, options, connectTimeoutMs: 5000 },
    ...{ runtimeDir, clock: systemClock, onState: () => {} },
  });
  onTestFinished(connections.close);
  await connections.preflight({ interactive: false, write: () => {} });
  const connection = connections.connection('node01')!;
  const open = async (...command: readonly string[]) => {
    const opened = await connection.open(command);
    if (!opened.ok) throw new Error(opened.failure.detail);
    return opened.command;
  };
  /** The pids of its ssh processes. */
  const processes = (): readonly number[] =>
    execFileSync('ps', ['-ww', '-eo', 'pid,args'], { encoding: 'utf8' })
      .split('\n')
      .filter((line) => line.includes(`-S ${runtimeDir}`))
      .map((line) => Number.parseInt(line, 10));
  return { connection, open, processes };
};

const listen = async (port: number) => {
  const server = createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(
    port,
    '127.0.0.1',
  );
  onTestFinished(() => void server.close());
  await once(server, 'listening');
};

describe.skipIf(toolOrSkip('sshd') !== undefined)('a real master', () => {
  it('is the only process for commands, feeds and connections', async () => {
    const { connection, open, processes } = await connect();
    const port = await freePort();
    await listen(port);
    const feed = await open('cat');
    feed.stdin.write('fed');
    expect(String(await once(feed.stdout, 'data'))).toBe('fed');
    expect(await connection.runLine('echo shared', { ...LIMIT, isShared: true })).toMatchObject({
      exitCode: 0,
    });
    const forwarded = await connection.forward({ host: '127.0.0.1', port }, NEVER);
    expect(processes()).toHaveLength(1);
    expect(forwarded.ok && (await text(forwarded.socket.end('there and back')))).toBe('there and back');
  });

  it('carries more than a window in both directions', async () => {
    const { connection } = await connect();
    const input = randomBytes(4 * MIB).toString('base64');
    const ran = await connection.runLine('cat', { ...LIMIT, input, maxBytes: 8 * MIB });
    const hash = (of: string) => createHash('sha256').update(of).digest('hex');
    expect(ran.ok && hash(ran.stdout)).toBe(hash(input));
  });

  it('holds back a command that is not read, and no other', async () => {
    const { connection, open } = await connect();
    const { stdout, ended } = await open('head', '-c', String(20 * MIB), '/dev/zero');
    await expect.poll(() => stdout.readableLength).toBe(MIB);
    expect(await connection.run(['echo', 'beside'], LIMIT)).toMatchObject({ stdout: 'beside\n' });
    expect(stdout.readableLength).toBe(MIB);
    expect(await text(stdout)).toHaveLength(20 * MIB);
    expect(await ended).toMatchObject({ kind: 'exited', exitCode: 0 });
  });

  it('tells a refused session from a command that ends with 255 and uses the words of ssh', async () => {
    const { connection, open } = await connect(['MaxSessions 2']);
    for (const _ of ['one session', 'the other']) {
      const feed = await open('cat');
      feed.stdin.write('up');
      await once(feed.stdout, 'data');
    }
    expect(await (await open('true')).ended).toMatchObject({ kind: 'failed', failure: { kind: 'busy' } });
    const words = 'echo Session open refused by peer >&2; exit 255';
    expect(await connection.runLine(words, LIMIT)).toMatchObject({ ok: true, exitCode: 255 });
  });

  it('runs one command after the other where sshd allows a single session', async () => {
    const { connection } = await connect(['MaxSessions 1']);
    for (let code = 0; code < 20; code += 1)
      expect(await connection.runLine(`exit ${code}`, LIMIT)).toMatchObject({ exitCode: code });
  });

  it('is replaced before it is full of refused channels', async () => {
    const { connection, processes } = await connect(['AllowTcpForwarding no']);
    const before = processes();
    await Promise.all(
      [0, 1, 2].map(async (part) => {
        for (let port = 1; port <= 700; port += 1)
          await connection.forward({ host: `127.0.0.${part + 1}`, port }, NEVER);
      }),
    );
    expect(await connection.run(['true'], LIMIT)).toMatchObject({ exitCode: 0 });
    await expect.poll(() => processes().filter((pid) => !before.includes(pid))).toHaveLength(1);
  });

  it('gives a forced command the line, and the variables of ssh_config', async () => {
    const forced = 'ForceCommand echo "$SSH_ORIGINAL_COMMAND|$SITE|$LC_ALL"; exit 126';
    const { connection } = await connect([forced, 'AcceptEnv SITE LC_*'], ['SetEnv=SITE=tokyo']);
    expect(await connection.runLine('uname -r', { ...LIMIT, isShared: true })).toMatchObject({
      exitCode: 126,
      stdout: 'uname -r|tokyo|C\n',
    });
  });

  it('never runs a command that was given up before the node had a session for it', async () => {
    const { connection, open } = await connect();
    const file = join(folder(), 'ran');
    (await open('touch', file)).close();
    expect(await connection.run(['test', '-e', file], LIMIT)).toMatchObject({ exitCode: 1 });
    expect(await connection.run(['test', '-e', file], LIMIT)).toMatchObject({ exitCode: 1 });
  });

  it('answers an sshd that asks whether its client is alive', async () => {
    const { connection } = await connect(['ClientAliveInterval 1', 'ClientAliveCountMax 1']);
    // sshd would end the connection after two of its seconds.
    expect(await connection.run(['sleep', '4'], LIMIT)).toMatchObject({ ok: true, exitCode: 0 });
  });

  it('ends all its channels when it dies, and is replaced', async () => {
    const { connection, open, processes } = await connect();
    const { ended, stdout } = await open('sh', '-c', 'echo up; exec cat');
    await once(stdout, 'data');
    const file = join(folder(), 'begun');
    const running = connection.runLine(`touch ${file}; while echo; do sleep 1; done`, LIMIT);
    await expect.poll(() => connection.run(['test', '-e', file], LIMIT)).toMatchObject({ exitCode: 0 });
    for (const pid of processes()) process.kill(pid, 'SIGKILL');
    expect(await running).toMatchObject({ ok: false, sent: true, failure: { kind: 'closed' } });
    expect(await ended).toMatchObject({ kind: 'failed', failure: { kind: 'closed' } });
    await expect.poll(() => connection.run(['true'], LIMIT)).toMatchObject({ ok: true });
  });

  it('asks a port that has refused by a client, until it accepts again', async () => {
    const { connection, processes } = await connect();
    const to = { host: '127.0.0.1', port: await freePort() };
    for (const _ of ['by a channel', 'by a client'])
      expect(await connection.forward(to, NEVER)).toMatchObject({ failure: { kind: 'refused' } });
    await listen(to.port);
    const first = await connection.forward(to, NEVER);
    expect(processes()).toHaveLength(2);
    if (first.ok) first.socket.destroy();
    expect(await connection.forward(to, NEVER)).toMatchObject({ ok: true });
    await expect.poll(processes).toHaveLength(1);
  });
});

describe('a socket that breaks the protocol', () => {
  const u32 = (value: number): Buffer => Buffer.from(value.toString(16).padStart(8, '0'), 'hex');
  const sized = (...parts: readonly Buffer[]): Buffer =>
    Buffer.concat([u32(Buffer.concat(parts).length), ...parts]);
  const message = (type: number, ...parts: readonly Buffer[]) => sized(Buffer.of(0, type), u32(1), ...parts);
  const HELLO = sized(u32(1), u32(4));
  const GREETING = [HELLO, sized(u32(0x8000000f), u32(0))];
  const CONFIRMED = message(91, u32(7), u32(MIB), u32(32_768));
  const DATA = message(94, sized(Buffer.alloc(32_768)));

  const muxOver = async (bytes: Buffer) => {
    const path = join(folder(), 'socket');
    const server = createServer((socket) =>
      socket
        .on('error', () => {})
        .resume()
        .end(bytes),
    ).listen(path);
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const mux = createMux(path);
    return { mux, channel: mux.open({ type: 'session' }) };
  };

  it.each([
    ['this ssh is older than OpenSSH 7.4', [HELLO, sized(u32(0x80000003), u32(0))]],
    ['a message is too long', [...GREETING, u32(2 ** 31)]],
    ['a message is too short', [...GREETING, message(91, u32(7))]],
    ['a message is out of order', [...GREETING, DATA]],
    ['a message is out of order', [...GREETING, CONFIRMED, message(92, u32(1), sized())]],
    ['the node ignores the window', [...GREETING, CONFIRMED, ...Array(33).fill(DATA)]],
  ])('is given up: %s', async (why, parts) => {
    const { mux, channel } = await muxOver(Buffer.concat(parts));
    expect(await mux.ended).toBe(why);
    // Neither an exit code, nor a refusal, which would prove that the command has not begun.
    expect(await channel.ended).toEqual({});
    expect(await mux.open({ type: 'session' }).ended).toEqual({});
  });

  it('keeps an exit code that has come before the connection ends', async () => {
    const exit = message(98, sized(Buffer.from('exit-status')), Buffer.of(0), u32(3));
    const { channel } = await muxOver(Buffer.concat([...GREETING, CONFIRMED, message(96), exit]));
    expect(await channel.ended).toEqual({ exitCode: 3 });
  });

  it('tells that the node refuses to run the command', async () => {
    const { channel } = await muxOver(Buffer.concat([...GREETING, CONFIRMED, message(100), message(97)]));
    expect(await channel.ended).toEqual({ exitCode: 126 });
    expect(await text(channel.stderr)).toContain('refuses');
  });

  it('throws nothing at any message of any length', async () => {
    for (let type = 89; type <= 101; type += 1) {
      for (const length of [0, 3, 4, 9, 40]) {
        const bytes = Buffer.concat([...GREETING, CONFIRMED, message(type, Buffer.alloc(length, length))]);
        const { mux, channel } = await muxOver(bytes);
        await Promise.all([mux.ended, channel.ended]);
      }
    }
  });
});
