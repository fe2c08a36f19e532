/** Tests that a connection to a real sshd keeps to its session limit, and is replaced without a gap. */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { SshPool } from '../../../../src/observe/ssh/pool.ts';
import type { SshConnection } from '../../../../src/observe/ssh/types.ts';
import { behindJump } from '../../../helpers/jump-host.ts';
import { linksTo } from '../../../helpers/open-links.ts';
import { createServers } from '../../../helpers/servers.ts';
import { freePort, startSshd } from '../../../helpers/sshd.ts';
import { toolOrSkip } from '../../../helpers/tool.ts';

const LIMIT = { timeoutMs: 30_000 };
const NEVER = new AbortController().signal;

const connect = async (...settings: readonly string[]) => {
  const sshd = await startSshd(...settings);
  onTestFinished(sshd.close);
  const opened = linksTo(sshd.configFile);
  expect(await opened.connection.run(['true'], LIMIT)).toMatchObject({ ok: true });
  const logged = (text: string): number => sshd.log().split(text).length - 1;
  return { ...opened, logged, directory: dirname(sshd.configFile) };
};

/** The client's port, which identifies the connection that has carried the command. */
const carrier = async (connection: SshConnection): Promise<string> => {
  const ran = await connection.runLine('echo $SSH_CLIENT', LIMIT);
  if (!ran.ok) throw new Error(ran.failure.detail);
  return ran.stdout;
};

const masters = (runtimeDir: string): readonly string[] =>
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

describe.skipIf(toolOrSkip('sshd') !== undefined)('a connection to a real sshd', () => {
  it.each([1, 2])('learns MaxSessions %i, uses all of them, and asks for no more', async (sessions) => {
    const { connection, logged, directory } = await connect(`MaxSessions ${sessions}`);
    const burst = async (): Promise<void> => {
      const ran = await Promise.all(
        Array.from({ length: 8 }, () => connection.run(['sleep', '0.05'], LIMIT)),
      );
      expect(ran.filter(({ ok }) => !ok)).toEqual([]);
    };
    await burst();
    const refusals = logged('no more sessions');
    expect(refusals).toBeGreaterThan(0);
    await burst();
    expect(logged('no more sessions')).toBe(refusals);

    // Each of these commands ends only when all of them have started.
    const all = Array.from({ length: sessions }, (_, index) => join(directory, `started${index}`));
    const meet = (own: string) =>
      connection.runLine(`touch ${own}; until ls ${all.join(' ')}; do sleep 0.1; done`, LIMIT);
    for (const ran of await Promise.all(all.map(meet))) expect(ran).toMatchObject({ exitCode: 0 });
  });

  it.each<[string, (runtimeDir: string) => void]>([
    ['directory', removeDirectory],
    ['socket', (runtimeDir) => rmSync(join(runtimeDir, readdirSync(runtimeDir)[0] ?? '', '0'))],
  ])('is replaced without a failed command when its %s is removed', async (_, remove) => {
    const { connections, connection, runtimeDir, states, directory } = await connect();
    const first = await carrier(connection);
    const done = join(directory, 'done');
    const restart = connection.runLine(`until [ -e ${done} ]; do sleep 0.1; done`, LIMIT);
    remove(runtimeDir);
    while ((await carrier(connection)) === first);
    // The old connection stays for the command that it still carries.
    expect(masters(runtimeDir)).toHaveLength(2);
    writeFileSync(done, '');
    expect(await restart).toMatchObject({ exitCode: 0 });
    await expect.poll(() => masters(runtimeDir)).toHaveLength(1);
    expect(hasSocket(connections)).toBe(true);
    expect(states.map(({ state }) => state)).toEqual(['connecting', 'up']);
    await connections.close();
    expect([masters(runtimeDir), readdirSync(runtimeDir)]).toEqual([[], []]);
  });

  const refuseChannels = async (connection: SshConnection): Promise<void> => {
    const refuse = async (host: string): Promise<void> => {
      for (let port = 1; port <= 700; port += 1) await connection.forward({ host, port }, NEVER);
    };
    await Promise.all(['127.0.0.1', '127.0.0.2', '127.0.0.3'].map(refuse));
  };

  it.each<[string, (connection: SshConnection, runtimeDir: string) => unknown]>([
    ['its directory is removed', (_, runtimeDir) => removeDirectory(runtimeDir)],
    ['it is full of refused channels', refuseChannels],
  ])('stays if the login for its replacement is refused: %s', async (_, wear) => {
    const { connection, runtimeDir, states, directory, logged } = await connect('AllowTcpForwarding no');
    const first = await carrier(connection);
    writeFileSync(join(directory, 'id.pub'), '');
    await wear(connection, runtimeDir);
    while (logged('Connection closed by authenticating user') === 0)
      expect(await carrier(connection)).toBe(first);
    for (let count = 0; count < 10; count += 1) expect(await carrier(connection)).toBe(first);
    expect(logged('Connection closed by authenticating user')).toBe(1);
    expect(states.map(({ state }) => state)).toEqual(['connecting', 'up']);
  });

  it('offers no shell over a socket path that is no longer its own', async () => {
    const { connections, connection, runtimeDir } = await connect();
    expect(connections.shell(connection.node)).toMatchObject({ ok: true });
    removeDirectory(runtimeDir);
    expect(connections.shell(connection.node)).toMatchObject({ ok: false });
  });

  it('reaches a port that has refused before, although its socket is gone', async () => {
    const { connection, runtimeDir } = await connect();
    const to = { host: '127.0.0.1', port: await freePort() };
    expect(await connection.forward(to, NEVER)).toMatchObject({ failure: { kind: 'refused' } });
    removeDirectory(runtimeDir);
    const servers = createServers();
    onTestFinished(servers.closeAll);
    await servers.tcp((socket) => socket.resume(), to.host, to.port);
    expect(await connection.forward(to, NEVER)).toMatchObject({ ok: true });
  });
});

it('a connection through a jump host is replaced when the directory of both sockets is removed', async () => {
  const { configFile, jump, node } = await behindJump({});
  const { connections, connection, runtimeDir, states } = linksTo(configFile);
  await carrier(connection);
  removeDirectory(runtimeDir);
  while (!hasSocket(connections)) await carrier(connection);
  expect([jump.connections(), node.connections()]).toEqual([2, 2]);
  expect(states.map(({ state }) => state)).toEqual(['connecting', 'up']);
  await connections.close();
  expect(masters(runtimeDir)).toEqual([]);
});
