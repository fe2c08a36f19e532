/**
 * Tests the client for OpenSSH's ControlMaster multiplexing protocol, against a real master and sshd, and against a
 * fake socket that violates the protocol.
 */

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
import { forkFailure } from '../../../../src/observe/ssh/classify-failure.ts';
import { createMux } from '../../../../src/observe/ssh/mux.ts';
import { createSshPool } from '../../../../src/observe/ssh/pool.ts';
import { freePort, startSshd } from '../../../helpers/sshd.ts';
import { missingToolReason } from '../../../helpers/tool.ts';

const RUN_OPTIONS = { timeoutMs: 20_000 };
const MIB = 1024 * 1024;
/** SSH channel message numbers (RFC 4254). */
const CHANNEL = {
  openConfirmation: 91,
  openFailure: 92,
  data: 94,
  eof: 96,
  close: 97,
  request: 98,
  failure: 100,
};
const MUX_S_FAILURE = 0x80000003;
const MUX_S_PROXY = 0x8000000f;
const NEVER_ABORTED = new AbortController().signal;

const tempDirectory = (): string => {
  const path = mkdtempSync(join(tmpdir(), 'pt-mux-'));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
};

const connect = async (settings: readonly string[] = [], options: readonly string[] = []) => {
  const sshd = await startSshd(...settings);
  onTestFinished(sshd.close);
  const runtimeDir = tempDirectory();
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

const startEchoServer = async (port: number) => {
  const server = createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(
    port,
    '127.0.0.1',
  );
  onTestFinished(() => void server.close());
  await once(server, 'listening');
};

describe.skipIf(missingToolReason('sshd') !== undefined)('a real ssh ControlMaster', () => {
  it('an ssh ControlMaster carries commands, feeds and forwarded ports without a second ssh process', async () => {
    const { connection, open, processes } = await connect();
    const port = await freePort();
    await startEchoServer(port);
    const feed = await open('cat');
    feed.stdin.write('fed');
    expect(String(await once(feed.stdout, 'data'))).toBe('fed');
    expect(await connection.runLine('echo shared', { ...RUN_OPTIONS, isShared: true })).toMatchObject({
      exitCode: 0,
    });
    const forwarded = await connection.forward({ host: '127.0.0.1', port }, NEVER_ABORTED);
    expect(processes()).toHaveLength(1);
    expect(forwarded.ok && (await text(forwarded.socket.end('there and back')))).toBe('there and back');
  });

  it('an ssh ControlMaster transfers more data than the channel window in both directions', async () => {
    const { connection } = await connect();
    const input = randomBytes(4 * MIB).toString('base64');
    const result = await connection.runLine('cat', { ...RUN_OPTIONS, input, maxBytes: 8 * MIB });
    const hash = (data: string) => createHash('sha256').update(data).digest('hex');
    expect(result.ok && hash(result.stdout)).toBe(hash(input));
  });

  it('a command whose output is not read is paused after 1 MiB, while other commands keep running', async () => {
    const { connection, open } = await connect();
    const { stdout, ended } = await open('head', '-c', String(20 * MIB), '/dev/zero');
    await expect.poll(() => stdout.readableLength).toBe(MIB);
    expect(await connection.run(['echo', 'beside'], RUN_OPTIONS)).toMatchObject({ stdout: 'beside\n' });
    expect(stdout.readableLength).toBe(MIB);
    expect(await text(stdout)).toHaveLength(20 * MIB);
    expect(await ended).toMatchObject({ kind: 'exited', exitCode: 0 });
  });

  it('the multiplexing client distinguishes a refused session from a command that prints the same error and exits with 255', async () => {
    const { connection, open } = await connect(['MaxSessions 2']);
    for (const _ of ['one session', 'the other']) {
      const feed = await open('cat');
      feed.stdin.write('up');
      await once(feed.stdout, 'data');
    }
    expect(await (await open('true')).ended).toMatchObject({ kind: 'failed', failure: { kind: 'busy' } });
    const commandLine = 'echo Session open refused by peer >&2; exit 255';
    expect(await connection.runLine(commandLine, RUN_OPTIONS)).toMatchObject({ ok: true, exitCode: 255 });
  });

  it('when sshd allows a single session, twenty consecutive commands each return their exit code', async () => {
    const { connection } = await connect(['MaxSessions 1']);
    for (let code = 0; code < 20; code += 1)
      expect(await connection.runLine(`exit ${code}`, RUN_OPTIONS)).toMatchObject({ exitCode: code });
  });

  it('an ssh ControlMaster is replaced by a new ssh process after sshd has refused 2100 port forwarding requests', async () => {
    const { connection, processes } = await connect(['AllowTcpForwarding no']);
    const originalPids = processes();
    await Promise.all(
      [0, 1, 2].map(async (part) => {
        for (let port = 1; port <= 700; port += 1)
          await connection.forward({ host: `127.0.0.${part + 1}`, port }, NEVER_ABORTED);
      }),
    );
    expect(await connection.run(['true'], RUN_OPTIONS)).toMatchObject({ exitCode: 0 });
    await expect.poll(() => processes().filter((pid) => !originalPids.includes(pid))).toHaveLength(1);
  });

  it('an ssh ControlMaster passes the command line and the SetEnv variables to a forced command', async () => {
    const forced = 'ForceCommand echo "$SSH_ORIGINAL_COMMAND|$SITE|$LC_ALL"; exit 126';
    const { connection } = await connect([forced, 'AcceptEnv SITE LC_*'], ['SetEnv=SITE=tokyo']);
    expect(await connection.runLine('uname -r', { ...RUN_OPTIONS, isShared: true })).toMatchObject({
      exitCode: 126,
      stdout: 'uname -r|tokyo|C\n',
    });
  });

  it('the multiplexing client never runs a command that was cancelled before its session opened', async () => {
    const { connection, open } = await connect();
    const file = join(tempDirectory(), 'ran');
    (await open('touch', file)).close();
    expect(await connection.run(['test', '-e', file], RUN_OPTIONS)).toMatchObject({ exitCode: 1 });
    expect(await connection.run(['test', '-e', file], RUN_OPTIONS)).toMatchObject({ exitCode: 1 });
  });

  it('the multiplexing client responds to the ClientAlive requests of sshd', async () => {
    const { connection } = await connect(['ClientAliveInterval 1', 'ClientAliveCountMax 1']);
    // Without a response, sshd would disconnect after two seconds.
    expect(await connection.run(['sleep', '4'], RUN_OPTIONS)).toMatchObject({ ok: true, exitCode: 0 });
  });

  it('when the ControlMaster is killed, its running commands fail as closed, and a new connection is opened', async () => {
    const { connection, open, processes } = await connect();
    const { ended, stdout } = await open('sh', '-c', 'echo up; exec cat');
    await once(stdout, 'data');
    const file = join(tempDirectory(), 'begun');
    const running = connection.runLine(`touch ${file}; while echo; do sleep 1; done`, RUN_OPTIONS);
    await expect.poll(() => connection.run(['test', '-e', file], RUN_OPTIONS)).toMatchObject({ exitCode: 0 });
    for (const pid of processes()) process.kill(pid, 'SIGKILL');
    expect(await running).toMatchObject({ ok: false, sent: true, failure: { kind: 'closed' } });
    expect(await ended).toMatchObject({ kind: 'failed', failure: { kind: 'closed' } });
    await expect.poll(() => connection.run(['true'], RUN_OPTIONS)).toMatchObject({ ok: true });
  });

  it('after a port refuses a forwarded connection, forwarding to that port uses an extra ssh process until a connection succeeds', async () => {
    const { connection, processes } = await connect();
    const endpoint = { host: '127.0.0.1', port: await freePort() };
    for (const _ of ['by a channel', 'by a client'])
      expect(await connection.forward(endpoint, NEVER_ABORTED)).toMatchObject({
        failure: { kind: 'refused' },
      });
    await startEchoServer(endpoint.port);
    const first = await connection.forward(endpoint, NEVER_ABORTED);
    expect(processes()).toHaveLength(2);
    if (first.ok) first.socket.destroy();
    expect(await connection.forward(endpoint, NEVER_ABORTED)).toMatchObject({ ok: true });
    await expect.poll(processes).toHaveLength(1);
  });
});

describe('a socket that breaks the protocol', () => {
  const u32 = (value: number): Buffer => Buffer.from(value.toString(16).padStart(8, '0'), 'hex');
  const lengthPrefixed = (...parts: readonly Buffer[]): Buffer =>
    Buffer.concat([u32(Buffer.concat(parts).length), ...parts]);
  const message = (type: number, ...parts: readonly Buffer[]) =>
    lengthPrefixed(Buffer.of(0, type), u32(1), ...parts);
  const HELLO = lengthPrefixed(u32(1), u32(4));
  const GREETING = [HELLO, lengthPrefixed(u32(MUX_S_PROXY), u32(0))];
  const CONFIRMED = message(CHANNEL.openConfirmation, u32(7), u32(MIB), u32(32_768));
  const DATA = message(CHANNEL.data, lengthPrefixed(Buffer.alloc(32_768)));

  /** Opens a session over a fake control socket that sends these bytes and closes. */
  const muxOver = async (bytes: Buffer) => {
    const path = join(tempDirectory(), 'socket');
    const server = createServer((socket) =>
      socket
        .on('error', () => {})
        .resume()
        .end(bytes),
    ).listen(path);
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const mux = createMux(path, async () => {});
    return { mux, channel: mux.open({ type: 'session' }) };
  };

  it.each([
    ['this ssh is older than OpenSSH 7.4', [HELLO, lengthPrefixed(u32(MUX_S_FAILURE), u32(0))]],
    ['a message is too long', [...GREETING, u32(2 ** 31)]],
    ['a message is too short', [...GREETING, message(CHANNEL.openConfirmation, u32(7))]],
    ['a message is out of order', [...GREETING, DATA]],
    [
      'a message is out of order',
      [...GREETING, CONFIRMED, message(CHANNEL.openFailure, u32(1), lengthPrefixed())],
    ],
    ['the node ignores the window', [...GREETING, CONFIRMED, ...Array(33).fill(DATA)]],
  ])(
    'a control socket that violates the protocol is abandoned with the reason "%s"',
    async (reason, parts) => {
      const { mux, channel } = await muxOver(Buffer.concat(parts));
      expect(await mux.ended).toBe(reason);
      // Neither an exit code, nor a refusal, which would prove that the command has not begun.
      expect(await channel.ended).toEqual({});
      expect(await mux.open({ type: 'session' }).ended).toEqual({});
    },
  );

  it('the socket stays open after a violation until the master has ended', async () => {
    const path = join(tempDirectory(), 'socket');
    const server = createServer().listen(path);
    onTestFinished(() => void server.close());
    const [askedToEnd, masterEnd] = [Promise.withResolvers<string>(), Promise.withResolvers<void>()];
    const mux = createMux(path, (fault) => {
      askedToEnd.resolve(fault);
      return masterEnd.promise;
    });
    const [socket] = await once(server, 'connection');
    socket
      .on('error', () => {})
      .resume()
      .write(Buffer.concat([...GREETING, u32(2 ** 31)]));
    expect(await askedToEnd.promise).toBe('a message is too long');
    // This is more than the kernel buffers, so the write ends only if the client is still reading.
    expect(await new Promise((resolve) => socket.write(Buffer.alloc(8 * MIB), resolve))).toBeFalsy();
    masterEnd.resolve();
    await mux.ended;
  });

  it('an exit code that arrives before the control socket closes unexpectedly is returned as the result of the command', async () => {
    const exit = message(CHANNEL.request, lengthPrefixed(Buffer.from('exit-status')), Buffer.of(0), u32(3));
    const { channel } = await muxOver(Buffer.concat([...GREETING, CONFIRMED, message(CHANNEL.eof), exit]));
    expect(await channel.ended).toEqual({ exitCode: 3 });
  });

  it('a command yields exit code 126 when the node rejects the exec request', async () => {
    const { channel } = await muxOver(
      Buffer.concat([...GREETING, CONFIRMED, message(CHANNEL.failure), message(CHANNEL.close)]),
    );
    expect(await channel.ended).toEqual({ exitCode: 126 });
    expect(forkFailure(await text(channel.stderr))?.kind).toBe('no-fork');
  });

  it('channel messages of any type and length cause no exception in the multiplexing client', async () => {
    for (let type = 89; type <= 101; type += 1) {
      for (const length of [0, 3, 4, 9, 40]) {
        const bytes = Buffer.concat([...GREETING, CONFIRMED, message(type, Buffer.alloc(length, length))]);
        const { mux, channel } = await muxOver(bytes);
        await Promise.all([mux.ended, channel.ended]);
      }
    }
  });
});
