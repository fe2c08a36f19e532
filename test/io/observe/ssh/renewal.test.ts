/** Tests that a connection to a real sshd keeps to its session limit, and is replaced without a gap. */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { SshPool } from '../../../../src/observe/ssh/pool.ts';
import type { SshConnection } from '../../../../src/observe/ssh/types.ts';
import { startNodeBehindJumpHost } from '../../../helpers/jump-host.ts';
import { createServers } from '../../../helpers/servers.ts';
import { openSshPool } from '../../../helpers/ssh-pool.ts';
import { freePort, startSshd } from '../../../helpers/sshd.ts';
import { missingToolReason } from '../../../helpers/tool.ts';

const RUN_OPTIONS = { timeoutMs: 30_000 };
const NEVER_ABORTED = new AbortController().signal;

const connect = async (...settings: readonly string[]) => {
  const sshd = await startSshd(...settings);
  onTestFinished(sshd.close);
  const pool = openSshPool(sshd.configFile);
  expect(await pool.connection.run(['true'], RUN_OPTIONS)).toMatchObject({ ok: true });
  const countInSshdLog = (text: string): number => sshd.log().split(text).length - 1;
  return { ...pool, countInSshdLog, directory: dirname(sshd.configFile) };
};

/** The client's port, which identifies the connection that has carried the command. */
const connectionIdOf = async (connection: SshConnection): Promise<string> => {
  const result = await connection.runLine('echo $SSH_CLIENT', RUN_OPTIONS);
  if (!result.ok) throw new Error(result.failure.detail);
  return result.stdout;
};

const masterProcesses = (runtimeDir: string): readonly string[] =>
  execFileSync('ps', ['-ww', '-eo', 'args'], { encoding: 'utf8' })
    .split('\n')
    .filter((line) => line.includes(`-S ${runtimeDir}`) && line.includes('ControlMaster=yes'));

const hasSocket = (connections: SshPool): boolean => {
  const route = connections.shell('node01');
  return route.ok && existsSync(route.argv[route.argv.indexOf('-S') + 1] ?? '');
};

const removeDirectory = (runtimeDir: string): void => {
  for (const name of readdirSync(runtimeDir)) rmSync(join(runtimeDir, name), { recursive: true });
};

describe.skipIf(missingToolReason('sshd') !== undefined)('a connection to a real sshd', () => {
  it.each([1, 2])(
    'a connection detects the session limit of sshd (MaxSessions %i), uses all allowed sessions, and requests no more',
    async (sessions) => {
      const { connection, countInSshdLog, directory } = await connect(`MaxSessions ${sessions}`);
      const burst = async (): Promise<void> => {
        const result = await Promise.all(
          Array.from({ length: 8 }, () => connection.run(['sleep', '0.05'], RUN_OPTIONS)),
        );
        expect(result.filter(({ ok }) => !ok)).toEqual([]);
      };
      await burst();
      const refusals = countInSshdLog('no more sessions');
      expect(refusals).toBeGreaterThan(0);
      await burst();
      expect(countInSshdLog('no more sessions')).toBe(refusals);

      // Each of these commands ends only when all of them have started.
      const markerFiles = Array.from({ length: sessions }, (_, index) => join(directory, `started${index}`));
      const runBarrier = (markerFile: string) =>
        connection.runLine(
          `touch ${markerFile}; until ls ${markerFiles.join(' ')}; do sleep 0.1; done`,
          RUN_OPTIONS,
        );
      for (const result of await Promise.all(markerFiles.map(runBarrier)))
        expect(result).toMatchObject({ exitCode: 0 });
    },
  );

  it.each<[string, (runtimeDir: string) => void]>([
    ['directory', removeDirectory],
    ['socket', (runtimeDir) => rmSync(join(runtimeDir, readdirSync(runtimeDir)[0] ?? '', '0'))],
  ])(
    'when its control path is removed (the %s), a connection is replaced without a failed command',
    async (_, remove) => {
      const { connections, connection, runtimeDir, states, directory } = await connect();
      const originalId = await connectionIdOf(connection);
      const done = join(directory, 'done');
      const restart = connection.runLine(`until [ -e ${done} ]; do sleep 0.1; done`, RUN_OPTIONS);
      remove(runtimeDir);
      while ((await connectionIdOf(connection)) === originalId);
      // The old connection stays for the command that it still carries.
      expect(masterProcesses(runtimeDir)).toHaveLength(2);
      writeFileSync(done, '');
      expect(await restart).toMatchObject({ exitCode: 0 });
      await expect.poll(() => masterProcesses(runtimeDir)).toHaveLength(1);
      expect(hasSocket(connections)).toBe(true);
      expect(states.map(({ state }) => state)).toEqual(['connecting', 'up']);
      await connections.close();
      expect([masterProcesses(runtimeDir), readdirSync(runtimeDir)]).toEqual([[], []]);
    },
  );

  const refuseChannels = async (connection: SshConnection): Promise<void> => {
    const refuse = async (host: string): Promise<void> => {
      for (let port = 1; port <= 700; port += 1) await connection.forward({ host, port }, NEVER_ABORTED);
    };
    await Promise.all(['127.0.0.1', '127.0.0.2', '127.0.0.3'].map(refuse));
  };

  it.each<[string, (connection: SshConnection, runtimeDir: string) => unknown]>([
    ['its directory is removed', (_, runtimeDir) => removeDirectory(runtimeDir)],
    ['it is full of refused channels', refuseChannels],
  ])(
    'when sshd refuses the login for a replacement connection, commands keep using the old connection (due for replacement because %s)',
    async (_, triggerRenewal) => {
      const { connection, runtimeDir, states, directory, countInSshdLog } =
        await connect('AllowTcpForwarding no');
      const originalId = await connectionIdOf(connection);
      writeFileSync(join(directory, 'id.pub'), '');
      await triggerRenewal(connection, runtimeDir);
      while (countInSshdLog('Connection closed by authenticating user') === 0)
        expect(await connectionIdOf(connection)).toBe(originalId);
      for (let count = 0; count < 10; count += 1) expect(await connectionIdOf(connection)).toBe(originalId);
      expect(countInSshdLog('Connection closed by authenticating user')).toBe(1);
      expect(states.map(({ state }) => state)).toEqual(['connecting', 'up']);
    },
  );

  it('a connection offers no interactive shell after its control socket was removed', async () => {
    const { connections, connection, runtimeDir } = await connect();
    expect(connections.shell(connection.node)).toMatchObject({ ok: true });
    removeDirectory(runtimeDir);
    expect(connections.shell(connection.node)).toMatchObject({ ok: false });
  });

  it('a connection forwards to a previously refused port even after its control socket was removed', async () => {
    const { connection, runtimeDir } = await connect();
    const endpoint = { host: '127.0.0.1', port: await freePort() };
    expect(await connection.forward(endpoint, NEVER_ABORTED)).toMatchObject({ failure: { kind: 'refused' } });
    removeDirectory(runtimeDir);
    const servers = createServers();
    onTestFinished(servers.closeAll);
    await servers.tcp((socket) => socket.resume(), endpoint.host, endpoint.port);
    expect(await connection.forward(endpoint, NEVER_ABORTED)).toMatchObject({ ok: true });
  });
});

it('a connection through a jump host is replaced when the directory of both sockets is removed', async () => {
  const { configFile, jump, node } = await startNodeBehindJumpHost({});
  const { connections, connection, runtimeDir, states } = openSshPool(configFile);
  await connectionIdOf(connection);
  removeDirectory(runtimeDir);
  while (!hasSocket(connections)) await connectionIdOf(connection);
  expect([jump.connections(), node.connections()]).toEqual([2, 2]);
  expect(states.map(({ state }) => state)).toEqual(['connecting', 'up']);
  await connections.close();
  expect(masterProcesses(runtimeDir)).toEqual([]);
});
