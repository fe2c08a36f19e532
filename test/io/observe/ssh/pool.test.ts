/**
 * Tests the pool of multiplexed SSH connections with the real ssh client and an in-process SSH server: commands,
 * failure classification, reconnection and shutdown.
 */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { SshState } from '../../../../src/model/observation.ts';
import { testLogin } from '../../../../src/observe/ssh/login-test.ts';
import { createSshPool, type SshPool, type SshSettings } from '../../../../src/observe/ssh/pool.ts';
import type { SshConnection } from '../../../../src/observe/ssh/types.ts';
import {
  finishCommand,
  type SshServer,
  type SshServerOptions,
  startSshServer,
} from '../../../helpers/ssh-server.ts';
import { waitFor } from '../../../helpers/wait-for.ts';

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

const tempDirectory = (): string => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-run-'));
  cleanups.push(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
};

const settings = (configFile: string, changes: Partial<SshSettings> = {}): SshSettings => ({
  configFile,
  options: [],
  connectTimeoutMs: 3000,
  maxChannels: 4,
  ...changes,
});

type TestPool = {
  readonly connections: SshPool;
  readonly connection: SshConnection;
  readonly states: SshState[];
  readonly runtimeDir: string;
};

const createTestPool = (configFile: string, changes?: Partial<SshSettings>): TestPool => {
  const states: SshState[] = [];
  const runtimeDir = tempDirectory();
  const connections = createSshPool({
    nodes: [{ name: 'node01', target: 'node01' }],
    ssh: settings(configFile, changes),
    runtimeDir,
    clock: systemClock,
    onState: (_node, state) => states.push(state),
  });
  cleanups.push(() => connections.close());
  const connection = connections.connection('node01');
  if (connection === undefined) throw new Error('no connection');
  return { connections, connection, states, runtimeDir };
};

const startServer = async (options?: SshServerOptions): Promise<SshServer> => {
  const server = await startSshServer(options);
  cleanups.push(() => server.close());
  return server;
};

/** Runs a command that is expected to fail, and returns the failure. */
const failureOf = async (connection: SshConnection, timeoutMs = 8000) => {
  const result = await connection.run(['true'], { timeoutMs });
  if (result.ok) throw new Error('the command unexpectedly succeeded');
  return result.failure;
};

const sshProcessesUsing = (text: string): string[] =>
  execFileSync('ps', ['-eo', 'pid,args'], { encoding: 'utf8' })
    .split('\n')
    .filter((line) => line.includes(text) && /\bssh\b/u.test(line));

describe('a multiplexed connection', () => {
  it('a multiplexed connection runs concurrent commands over one TCP connection, and quotes every argument', async () => {
    const server = await startServer();
    const { connection, states } = createTestPool(server.configFile);
    const argv = ['printf', '%s|', 'a b', "it's", '$HOME', '`id`', '; false', ''];
    const results = await Promise.all(
      Array.from({ length: 12 }, () => connection.run(argv, { timeoutMs: 8000 })),
    );
    for (const result of results) {
      expect(result).toMatchObject({
        ok: true,
        exitCode: 0,
        stdout: "a b|it's|$HOME|`id`|; false||",
        truncated: false,
      });
    }
    expect(server.connections()).toBe(1);
    expect(states.map((state) => state.state)).toEqual(['connecting', 'up']);
  });

  it('a multiplexed connection returns exit codes and stderr, and 255 for a command that was ended by a signal', async () => {
    const server = await startServer();
    const { connection } = createTestPool(server.configFile);
    const run = (line: string) => connection.runLine(line, { timeoutMs: 8000 });
    expect(await run('echo out; echo err >&2; exit 3')).toMatchObject({
      ok: true,
      exitCode: 3,
      stdout: 'out\n',
      stderr: 'err\n',
    });
    expect(await run('kill -9 $$')).toMatchObject({ ok: true, exitCode: 255 });
    expect(await run('nosuchcommand')).toMatchObject({ ok: true, exitCode: 127 });
    expect(server.connections()).toBe(1);
  });

  it('a command with 5 MB on both stdout and stderr runs to its end, and stdout is truncated to maxBytes', async () => {
    const server = await startServer();
    const { connection } = createTestPool(server.configFile);
    const line = 'head -c 5000000 /dev/zero | tr "\\0" x >&2; head -c 5000000 /dev/zero | tr "\\0" y; exit 7';
    const result = await connection.runLine(line, { timeoutMs: 20_000, maxBytes: 1000 });
    expect(result).toMatchObject({ ok: true, exitCode: 7, stdout: 'y'.repeat(1000), truncated: true });
  });

  it('a multiplexed connection removes control characters from stderr, and accepts bytes that are not UTF-8', async () => {
    const server = await startServer();
    const { connection } = createTestPool(server.configFile);
    const result = await connection.runLine(`printf 'a\\377b'; printf '\\033]52;c;AAAA\\007x' >&2`, {
      timeoutMs: 8000,
    });
    expect(result).toMatchObject({ ok: true, stdout: 'a\ufffdb', stderr: '·x' });
  });

  it('while maxChannels commands are running, a further command waits and fails as busy after its timeout', async () => {
    const server = await startServer();
    const release: (() => void)[] = [];
    server.handle((_command, channel) => void release.push(() => finishCommand(channel, 0)));
    const { connection } = createTestPool(server.configFile, { maxChannels: 2 });
    expect(connection.spareChannels()).toBe(1);
    const first = [
      connection.run(['a'], { timeoutMs: 20_000 }),
      connection.run(['b'], { timeoutMs: 20_000 }),
    ];
    await waitFor(() => expect(release).toHaveLength(2));
    const third = await connection.run(['c'], { timeoutMs: 100 });
    expect(third).toMatchObject({ ok: false, sent: false, failure: { kind: 'busy' } });
    for (const end of release) end();
    for (const result of await Promise.all(first)) expect(result).toMatchObject({ ok: true, exitCode: 0 });
    expect(server.peakSessions()).toBe(2);
    expect(server.commands().toSorted()).toEqual(['a', 'b']);
  });
});

describe("an operator's own settings in ssh_config", () => {
  it('ForkAfterAuthentication and StdinNull in ssh_config neither send the connection to the background nor discard command input', async () => {
    const config = ['ForkAfterAuthentication yes', 'StdinNull yes', 'SessionType none'];
    const server = await startServer({ config });
    const { connections, connection, runtimeDir } = createTestPool(server.configFile);
    expect(await connection.run(['true'], { timeoutMs: 8000 })).toMatchObject({ ok: true });
    const opened = await connection.open(['cat']);
    if (!opened.ok) throw new Error(opened.failure.detail);
    opened.command.stdin.end('heard');
    expect(await text(opened.command.stdout)).toBe('heard');
    expect(server.connections()).toBe(1);
    await connections.close();
    expect(sshProcessesUsing(runtimeDir)).toEqual([]);
    await waitFor(() => expect(server.open()).toBe(0));
  });

  it('the pool connects with an old ssh client that rejects the option ForkAfterAuthentication', async () => {
    const server = await startServer();
    const oldClientDirectory = tempDirectory();
    const rejectOptionCase = '*ForkAfterAuthentication*) echo Bad configuration option >&2; exit 255';
    const path = process.env.PATH ?? '';
    writeFileSync(
      join(oldClientDirectory, 'ssh'),
      `#!/bin/sh\ncase "$*" in ${rejectOptionCase};; esac\nPATH='${path}' exec ssh "$@"\n`,
      {
        mode: 0o755,
      },
    );
    vi.stubEnv('PATH', `${oldClientDirectory}:${path}`);
    cleanups.push(() => vi.unstubAllEnvs());
    const { connection } = createTestPool(server.configFile);
    expect(await connection.run(['true'], { timeoutMs: 8000 })).toMatchObject({ ok: true });
  });
});

describe('a change of the configured nodes', () => {
  it('a change of the configured nodes keeps the connections of remaining nodes, and closes those of removed nodes', async () => {
    const server = await startServer();
    const { connections, connection, runtimeDir } = createTestPool(server.configFile);
    await connection.run(['true'], { timeoutMs: 8000 });
    connections.update([
      { name: 'node01', target: 'node01' },
      { name: 'other', target: 'node01' },
    ]);
    expect(connections.connection('node01')).toBe(connection);
    const other = connections.connection('other');
    expect(await other?.run(['true'], { timeoutMs: 8000 })).toMatchObject({ ok: true });
    expect(await connection.run(['true'], { timeoutMs: 8000 })).toMatchObject({ ok: true });
    expect(server.connections()).toBe(2);

    connections.update([{ name: 'node01', target: 'node01' }]);
    expect(connections.connection('other')).toBeUndefined();
    expect([...connections.states().keys()]).toEqual(['node01']);
    await waitFor(() => expect(sshProcessesUsing(runtimeDir)).toHaveLength(1));
    expect(await connection.run(['true'], { timeoutMs: 8000 })).toMatchObject({ ok: true });
    expect(server.connections()).toBe(2);

    // The same name with another target needs another connection.
    connections.update([{ name: 'node01', target: '127.0.0.1' }]);
    expect(connections.connection('node01')).not.toBe(connection);
  });
});

describe('a connection by the real ssh client', () => {
  it('a connection to a server with an unknown host key fails as host-key-unknown', async () => {
    const { connection } = createTestPool((await startServer({ known: 'nothing' })).configFile);
    expect(await failureOf(connection)).toMatchObject({ kind: 'host-key-unknown' });
  });

  it('a connection to a server whose host key has changed fails as host-key-changed', async () => {
    const { connection } = createTestPool((await startServer({ known: 'wrong' })).configFile);
    expect(await failureOf(connection)).toMatchObject({ kind: 'host-key-changed' });
  });

  it('a login with a key that the server rejects is reported as an authentication failure', async () => {
    const { connection, states } = createTestPool((await startServer({ wrongKey: true })).configFile);
    const failure = await failureOf(connection);
    expect(failure).toMatchObject({ kind: 'auth', detail: 'ops@127.0.0.1: Permission denied (publickey).' });
    expect(states.at(-1)).toMatchObject({ state: 'failed', failure });
  });

  it.each([
    [
      'System is booting up. Unprivileged users are not permitted to log in yet.',
      'closed',
      /remove \/run\/nologin/,
    ],
    [
      'System is going down. Unprivileged users are not permitted to log in anymore.',
      'closed',
      /shutdown -c/,
    ],
    ['Your account has expired; please contact your system administrator.', 'expired', /chage -l/],
    ['Closed until 5 pm.', 'auth', /rejects this account/],
  ])(
    'when a server refuses a login with a message, the failure quotes the message and gives a matching remedy (%s)',
    async (refusal, kind, remedy) => {
      const server = await startServer({
        refusal: `${refusal}\n\n`,
        banner: 'Sessions that timed out are closed.',
      });
      const { connection } = createTestPool(server.configFile);
      expect(await failureOf(connection)).toMatchObject({
        kind,
        detail: refusal,
        remedy: expect.stringMatching(remedy) as unknown,
      });
      // The login itself, and one to find out why it has ended.
      if (kind === 'auth') expect(server.connections()).toBe(2);
    },
  );

  it('when the password of the account has expired, a command fails as expired with a remedy', async () => {
    const server = await startServer();
    const lines = 'WARNING: Your password has expired.\nPassword change required but no TTY available.\n';
    server.handle((_command, channel) => finishCommand(channel, 1, '', lines));
    const { connection } = createTestPool(server.configFile);
    expect(await failureOf(connection)).toMatchObject({
      kind: 'expired',
      remedy: expect.stringContaining('asks for a new password') as unknown,
    });
  });

  it('when a login with an expired ssh certificate is refused, the failure names the certificate and its expiry date', async () => {
    const server = await startServer({ wrongKey: true });
    const authority = join(server.directory, 'authority');
    const key = join(server.directory, 'id');
    const keygen = (...argv: readonly string[]) => execFileSync('ssh-keygen', ['-q', ...argv]);
    keygen('-t', 'ed25519', '-N', '', '-f', authority);
    writeFileSync(`${key}.pub`, keygen('-y', '-f', key));
    keygen('-s', authority, '-I', 'ops of today', '-n', 'ops', '-V', '20200101:20200102', `${key}.pub`);
    const { connection } = createTestPool(server.configFile);
    expect(await failureOf(connection)).toMatchObject({
      kind: 'auth',
      detail:
        'ops@127.0.0.1: Permission denied (publickey); your ssh certificate "ops of today" expired on 2020-01-02 00:00:00',
    });
    const endpoint = { ...settings(server.configFile), target: 'node01', controlPath: '/nowhere' };
    expect((await testLogin(endpoint, systemClock)).failure?.detail).toContain('expired on');
    keygen('-s', authority, '-I', 'ops', '-n', 'ops', `${key}.pub`);
    expect((await failureOf(createTestPool(server.configFile).connection)).detail).not.toContain(
      'expired on',
    );
  });

  it('an ssh connection to a closed port fails as refused', async () => {
    const server = await startSshServer();
    const { connection } = createTestPool(server.configFile, { options: ['Port=1'] });
    cleanups.push(() => server.close());
    expect(await failureOf(connection)).toMatchObject({ kind: 'refused' });
  });

  it('an ssh connection to a name that does not resolve is reported as a DNS failure', async () => {
    const server = await startServer();
    const { connection } = createTestPool(server.configFile, { options: ['HostName=nowhere.invalid'] });
    expect(await failureOf(connection, 15_000)).toMatchObject({ kind: 'dns' });
  });

  it('an option that ssh does not know is reported as a configuration failure', async () => {
    const server = await startServer();
    const { connection } = createTestPool(server.configFile, { options: ['NoSuchOption=1'] });
    expect(await failureOf(connection)).toMatchObject({ kind: 'config' });
  });

  it('an ssh login times out if the server accepts the TCP connection and stays silent', async () => {
    const server = await startServer();
    const sockets = new Set<Socket>();
    const silent = createServer((socket) => sockets.add(socket.on('error', () => {})));
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve));
    cleanups.push(() => {
      for (const socket of sockets) socket.destroy();
      silent.close();
    });
    const address = silent.address();
    const port = typeof address === 'object' && address !== null ? address.port : 0;
    const { connection } = createTestPool(server.configFile, {
      options: [`Port=${port}`],
      connectTimeoutMs: 1000,
    });
    expect(await failureOf(connection)).toMatchObject({ kind: 'timeout' });
    expect(sockets.size).toBe(1);
  });

  it('a command is reported as busy if the server refuses more sessions', async () => {
    const server = await startServer();
    const { connection } = createTestPool(server.configFile);
    expect(await connection.run(['true'], { timeoutMs: 8000 })).toMatchObject({ ok: true });
    server.refuseSessions(true);
    expect(await connection.run(['true'], { timeoutMs: 1000 })).toMatchObject({
      ok: false,
      sent: false,
      failure: { kind: 'busy' },
    });
    expect(server.connections()).toBe(1);
  });

  it('when sshd limits a connection to two sessions, the journal feed and then the bus feed are closed to make room for commands', async () => {
    const server = await startServer({ maxSessions: 2 });
    const { connection } = createTestPool(server.configFile);
    expect(await connection.run(['true'], { timeoutMs: 8000 })).toMatchObject({ ok: true });
    const feeds = await Promise.all([
      connection.open(['sleep', '61'], 'bus'),
      connection.open(['sleep', '62'], 'journal'),
    ]);
    const [bus, journal] = feeds.map((opened) => {
      if (!opened.ok) throw new Error(opened.failure.detail);
      return opened.command;
    });
    await waitFor(() => expect(server.commands()).toEqual(expect.arrayContaining(['sleep 61', 'sleep 62'])));
    expect(connection.spareChannels()).toBeGreaterThan(1);
    // A snapshot while an action is running: both need a session.
    const action = connection.run(['sh', '-c', 'read -r _ </dev/null; sleep 2'], { timeoutMs: 20_000 });
    const tooFewSessions = {
      kind: 'failed',
      failure: { kind: 'busy', detail: expect.stringContaining('few sessions') },
    };
    expect(await journal?.ended).toMatchObject(tooFewSessions);
    expect(await connection.run(['echo', 'seen'], { timeoutMs: 8000 })).toMatchObject({ stdout: 'seen\n' });
    expect(await bus?.ended).toMatchObject(tooFewSessions);
    expect(await action).toMatchObject({ ok: true, exitCode: 0 });
    expect(await connection.open(['sleep', '61'], 'bus')).toMatchObject({
      ok: false,
      failure: tooFewSessions.failure,
    });
    expect(server.connections()).toBe(1);
    expect(connection.spareChannels()).toBe(1);
  });

  it.each([1, 2])(
    'six commands submitted at once all succeed despite a low session limit in sshd (%i)',
    async (maxSessions) => {
      const server = await startServer({ maxSessions });
      const { connection } = createTestPool(server.configFile);
      const results = await Promise.all(
        Array.from({ length: 6 }, (_, index) =>
          connection.run(['echo', String(index % 3)], { timeoutMs: 20_000, isShared: index % 3 === 0 }),
        ),
      );
      expect(results.map((result) => result.ok && result.stdout)).toEqual([
        '0\n',
        '1\n',
        '2\n',
        '0\n',
        '1\n',
        '2\n',
      ]);
    },
  );

  it('when ssh is not on the PATH, a command fails as no-client', async () => {
    const server = await startServer();
    vi.stubEnv('PATH', '/nowhere');
    cleanups.push(() => vi.unstubAllEnvs());
    const { connection } = createTestPool(server.configFile);
    expect(await failureOf(connection)).toMatchObject({ kind: 'no-client' });
  });

  it('a missing directory for the control socket is reported as a configuration failure', async () => {
    const server = await startServer();
    const connections = createSshPool({
      nodes: [{ name: 'node01', target: 'node01' }],
      ssh: settings(server.configFile),
      runtimeDir: '/nowhere',
      clock: systemClock,
      onState: () => {},
    });
    cleanups.push(() => connections.close());
    expect(await connections.connection('node01')?.run(['true'], { timeoutMs: 5000 })).toMatchObject({
      ok: false,
      failure: { kind: 'config' },
    });
  });
});

describe('a connection that may be dead', () => {
  it('when the server drops a connection, the interrupted command is marked as sent and the connection is reopened', async () => {
    const server = await startServer();
    const { connection, states } = createTestPool(server.configFile);
    server.handle((command, channel) => {
      if (command === 'true') finishCommand(channel, 0);
      else server.drop();
    });
    expect(await connection.run(['true'], { timeoutMs: 8000 })).toMatchObject({ ok: true });
    expect(await connection.run(['cut'], { timeoutMs: 8000 })).toMatchObject({
      ok: false,
      sent: true,
      failure: { kind: 'closed' },
    });
    await waitFor(() => expect(connection.state().state).toBe('up'));
    expect(states.map((state) => state.state)).toEqual(['connecting', 'up', 'failed', 'connecting', 'up']);
    expect(await connection.run(['true'], { timeoutMs: 8000 })).toMatchObject({ ok: true });
    expect(server.connections()).toBe(2);
  });

  it('a failed connection is retried at once when its node responds to a check, except after an authentication failure', async () => {
    const server = await startServer();
    const { connections, connection } = createTestPool(server.configFile, { options: ['Port=1'] });
    expect(await failureOf(connection)).toMatchObject({ kind: 'refused' });
    await waitFor(() => expect(connection.state().state).toBe('failed'));
    connections.noteResponse('node01');
    expect(connection.state().state).toBe('connecting');

    const rejecting = createTestPool((await startServer({ wrongKey: true })).configFile);
    expect(await failureOf(rejecting.connection)).toMatchObject({ kind: 'auth' });
    rejecting.connections.noteResponse('node01');
    expect(rejecting.connection.state().state).toBe('failed');
  });

  it('a failed connection is reopened automatically once the server accepts connections again', async () => {
    const server = await startServer();
    const { connection, states } = createTestPool(server.configFile);
    expect(await connection.run(['true'], { timeoutMs: 8000 })).toMatchObject({ ok: true });
    await server.pause(true);
    await waitFor(() => expect(states.at(-1)).toMatchObject({ failure: { kind: 'refused' } }));
    await server.pause(false);
    await waitFor(() => expect(connection.state().state).toBe('up'));
  });

  it('after the ssh master is killed, the connection is reopened despite the leftover control socket', async () => {
    const server = await startServer();
    const { connection, states, runtimeDir } = createTestPool(server.configFile);
    expect(await connection.run(['true'], { timeoutMs: 8000 })).toMatchObject({ ok: true });
    const [master] = sshProcessesUsing(runtimeDir);
    process.kill(Number.parseInt(master ?? '', 10), 'SIGKILL');
    await waitFor(() => expect(states.map(({ state }) => state)).toContain('failed'));
    await waitFor(() => expect(connection.state().state).toBe('up'));
    expect(await connection.run(['true'], { timeoutMs: 8000 })).toMatchObject({ ok: true, exitCode: 0 });
    expect(server.connections()).toBe(2);
  });

  it('after two commands in a row time out, the connection is marked as failed and reopened', async () => {
    const server = await startServer({ exec: () => {} });
    const { connection } = createTestPool(server.configFile);
    const timeoutResult = { ok: false, sent: true, failure: { kind: 'timeout', detail: 'no answer in 1 s' } };
    expect(await connection.run(['hang'], { timeoutMs: 1000 })).toMatchObject(timeoutResult);
    // One late answer is no sign of a dead connection.
    expect(connection.state().state).toBe('up');
    expect(await connection.run(['hang'], { timeoutMs: 1000 })).toMatchObject(timeoutResult);
    await waitFor(() =>
      expect(connection.state()).toMatchObject({ state: 'failed', failure: { kind: 'timeout' } }),
    );
    server.handle((_command, channel) => finishCommand(channel, 0));
    await waitFor(() => expect(connection.state().state).toBe('up'));
    expect(server.connections()).toBe(2);
  });

  it('a connection stays up when one command times out while another command succeeds', async () => {
    const server = await startServer();
    server.handle((command, channel) => {
      if (command === 'true') finishCommand(channel, 0);
    });
    const { connection } = createTestPool(server.configFile);
    await connection.run(['true'], { timeoutMs: 8000 });
    const slow = connection.run(['hang'], { timeoutMs: 3000 });
    await waitFor(() => expect(server.commands()).toContain('hang'));
    expect(await connection.run(['true'], { timeoutMs: 8000 })).toMatchObject({ ok: true });
    expect(await slow).toMatchObject({ ok: false, failure: { kind: 'timeout' } });
    expect(connection.state().state).toBe('up');
    expect(server.connections()).toBe(1);
  });

  it('a connection stays open for a running restart when another command times out', async () => {
    const server = await startServer();
    let finish = (): void => {};
    server.handle((command, channel) => {
      if (command === 'restart') finish = () => finishCommand(channel, 0, 'restarted');
    });
    const { connection, states } = createTestPool(server.configFile);
    const restart = connection.run(['restart'], { timeoutMs: 60_000 });
    await waitFor(() => expect(server.commands()).toContain('restart'));
    expect(await connection.run(['look'], { timeoutMs: 500 })).toMatchObject({
      ok: false,
      failure: { kind: 'timeout' },
    });
    finish();
    expect(await restart).toMatchObject({ ok: true, exitCode: 0, stdout: 'restarted' });
    expect(states.map(({ state }) => state)).toEqual(['connecting', 'up']);
    expect(server.connections()).toBe(1);
  });

  it('a connection is kept when a command is cancelled', async () => {
    const server = await startServer({ exec: () => {} });
    const { connection } = createTestPool(server.configFile);
    const abort = new AbortController();
    const running = connection.run(['hang'], { timeoutMs: 20_000, signal: abort.signal });
    await waitFor(() => expect(server.commands()).toEqual(['hang']));
    abort.abort();
    expect(await running).toMatchObject({ ok: false, sent: true, failure: { kind: 'cancelled' } });
    expect(connection.state().state).toBe('up');
  });
});

describe('the connection pool', () => {
  it('the connection pool connects to all nodes in the preflight, and reports the state of each', async () => {
    const accepting = await startServer();
    const rejecting = await startServer({ wrongKey: true });
    const connections = createSshPool({
      nodes: [
        { name: 'a', target: 'node01' },
        { name: 'b', target: `ssh://ops@127.0.0.1:${rejecting.port}` },
      ],
      ssh: settings(accepting.configFile, {
        options: [`UserKnownHostsFile=${rejecting.directory}/known_hosts ${accepting.directory}/known_hosts`],
      }),
      runtimeDir: tempDirectory(),
      clock: systemClock,
      onState: () => {},
    });
    cleanups.push(() => connections.close());
    const outputLines: string[] = [];
    const states = await connections.preflight({
      interactive: false,
      write: (line) => outputLines.push(line),
    });
    expect(states.get('a')).toMatchObject({ state: 'up' });
    expect(states.get('b')).toMatchObject({ state: 'failed', failure: { kind: 'auth' } });
    expect(outputLines).toEqual([]);
  });

  it('the connection pool stops prompting for further nodes after three refused logins in the preflight', async () => {
    const server = await startServer({ wrongKey: true });
    const connections = createSshPool({
      nodes: ['a', 'b', 'c', 'd', 'e'].map((name) => ({ name, target: 'node01' })),
      ssh: settings(server.configFile),
      runtimeDir: tempDirectory(),
      clock: systemClock,
      onState: () => {},
    });
    cleanups.push(() => connections.close());
    const outputLines: string[] = [];
    await connections.preflight({ interactive: true, write: (line) => outputLines.push(line) });
    expect(
      outputLines.filter((line) => line.includes('ssh may prompt you now')).map((line) => line[0]),
    ).toEqual(['a', 'b', 'c']);
    expect(outputLines.at(-1)).toBe('3 logins in a row were refused: skipping 2 more nodes');
    expect(server.connections()).toBe(5 + 3);
  });

  it('closing the pool cancels a running command, and leaves no ssh process or socket', async () => {
    const server = await startServer({ exec: () => {} });
    const { connections, connection, runtimeDir } = createTestPool(server.configFile);
    const running = connection.run(['hang'], { timeoutMs: 20_000 });
    await waitFor(() => expect(server.commands()).toEqual(['hang']));
    expect(sshProcessesUsing(runtimeDir).length).toBe(1);
    await connections.close();
    expect(await running).toMatchObject({ ok: false, failure: { kind: 'cancelled' } });
    expect(sshProcessesUsing(runtimeDir)).toEqual([]);
    expect(readdirSync(runtimeDir)).toEqual([]);
    await waitFor(() => expect(server.open()).toBe(0));
    expect(await connection.run(['true'], { timeoutMs: 100 })).toMatchObject({
      ok: false,
      failure: { kind: 'cancelled' },
    });
  });

  it('closing the pool aborts a login that is in progress', async () => {
    const server = await startServer();
    const { connections, connection, runtimeDir } = createTestPool(server.configFile, {
      options: ['ProxyCommand=sleep 60'],
    });
    const running = connection.run(['true'], { timeoutMs: 20_000 });
    await waitFor(() => expect(sshProcessesUsing(runtimeDir).length).toBeGreaterThan(0));
    await connections.close();
    expect(await running).toMatchObject({ ok: false, failure: { kind: 'cancelled' } });
    await waitFor(() => expect(sshProcessesUsing(runtimeDir)).toEqual([]));
  });
});

describe('the logins to a large cluster', () => {
  const poolOfTwelve = async (options?: SshServerOptions): Promise<SshPool> => {
    const nodes = Array.from({ length: 12 }, (_, index) => ({ name: `n${index}`, target: 'node01' }));
    const ssh = settings((await startServer(options)).configFile);
    const connections = createSshPool({
      nodes,
      ssh,
      runtimeDir: tempDirectory(),
      clock: systemClock,
      onState: () => {},
    });
    cleanups.push(() => connections.close());
    return connections;
  };
  const countIn = (connections: SshPool, wanted: SshState['state']): number =>
    [...connections.states().values()].filter(({ state }) => state === wanted).length;
  const { signal } = new AbortController();

  it('in a pool of twelve nodes, needsPrompt logs in to three nodes, and connectAll connects the rest in the background', async () => {
    const connections = await poolOfTwelve();
    expect(await connections.needsPrompt(60_000, signal)).toBe(false);
    expect(countIn(connections, 'none')).toBe(9);
    connections.connectAll(10);
    expect(countIn(connections, 'none')).toBe(0);
    await waitFor(() => expect(countIn(connections, 'up')).toBe(12));
  });

  it('needsPrompt returns true if the first three logins are refused', async () => {
    expect(await (await poolOfTwelve({ wrongKey: true })).needsPrompt(60_000, signal)).toBe(true);
  });
});
