/**
 * Tests every way in which the program exits: the terminal is restored, and no process or socket remains. The built
 * program runs in a pseudo-terminal, and reaches the demo cluster over real ssh.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { createServers } from '../helpers/servers.ts';
import { waitFor } from '../helpers/wait-for.ts';
import { EXIT } from '../sim/harness/exit-codes.ts';
import { program } from './driver.ts';
import { childOf, socketDirectoriesOf, sshClientsOf, sshMastersOf } from './processes.ts';
import {
  consoleArgv,
  createTestDirectory,
  expectNormalScreen,
  HEALTHY,
  launchTestSession,
  openTestBash,
  openTestConsole,
  startTestCluster,
  untilProcessesAndSocketsGone,
} from './test-resources.ts';

/** A node that accepts connections and stays silent. ssh waits for it longer than a test may take. */
const silentNode = async () => {
  const servers = createServers();
  onTestFinished(servers.closeAll);
  const connections = new Set<Socket>();
  const { port } = await servers.tcp((socket) => {
    connections.add(socket);
    socket.resume().on('close', () => connections.delete(socket));
  });
  const configFile = join(createTestDirectory(), 'plasmatop.yaml');
  const nodes = [{ name: 'node01', address: '127.0.0.1', ssh: '127.0.0.1', services: ['iam'] }];
  const ssh = { options: [`Port=${port}`, 'ConnectTimeout=600'] };
  writeFileSync(configFile, JSON.stringify({ topology: 'plasmacloud', nodes, ssh }), { mode: 0o600 });
  return { configFile, connections };
};

it('the console exits on a quit key or a signal, and restores the terminal modes', async () => {
  const bash = await openTestBash(await startTestCluster());
  const exitCodes = { q: 0, 'ctrl-c': 0, SIGTERM: EXIT.sigterm, SIGHUP: EXIT.sighup, SIGINT: EXIT.sigint };
  for (const [keyOrSignal, code] of Object.entries(exitCodes)) {
    bash.type('$CONSOLE\r');
    await bash.until(/SERVICE/u);
    const pid = await childOf(bash.pid);
    if (keyOrSignal.startsWith('SIG')) process.kill(pid, keyOrSignal);
    else await bash.press(keyOrSignal);
    expect(await bash.untilRestored(), keyOrSignal).toBe(code);
    expectNormalScreen(bash);
    await untilProcessesAndSocketsGone(pid);
  }
});

it('a node that never responds does not delay the exit on SIGINT (console, doctor) or on q', async () => {
  const node = await silentNode();
  const consoleCommand = consoleArgv(node);
  for (const command of [consoleCommand, [...consoleCommand, 'doctor'] as const]) {
    const session = launchTestSession({ command });
    await waitFor(() => expect(node.connections.size).toBeGreaterThan(0));
    session.kill('SIGINT');
    expect((await session.exited).code).toBe(EXIT.sigint);
    expectNormalScreen(session);
    await untilProcessesAndSocketsGone(session.pid);
    await waitFor(() => expect(node.connections.size).toBe(0));
  }
  const session = launchTestSession({ command: consoleCommand });
  await session.until(/not connected: node01/u);
  await session.press('q');
  expect((await session.exited).code).toBe(0);
  await untilProcessesAndSocketsGone(session.pid);
});

it('a crash during start-up restores the terminal and prints the error', async () => {
  const command = consoleArgv(await startTestCluster());
  for (const crashAtEntry of [1, 2]) {
    // Throws when the program switches to the alternate screen for the first or the second time.
    const crashScript = `const { stdout } = process, write = stdout.write.bind(stdout);
      let entries = 0;
      stdout.write = (text, ...rest) => {
        if (String(text).includes('\\u001b[?1049h') && ++entries === ${crashAtEntry})
          setImmediate(() => { throw new Error('injected crash'); });
        return write(text, ...rest);
      };`;
    const NODE_OPTIONS = `--import data:text/javascript,${encodeURIComponent(crashScript)}`;
    const session = launchTestSession({ command, env: { NODE_OPTIONS } });
    expect((await session.exited).code).toBe(1);
    expectNormalScreen(session);
    expect(session.output()).toContain('injected crash');
  }
});

it('the console exits when its terminal closes, even without SIGHUP', async () => {
  const shell = await openTestConsole(await startTestCluster(), { script: 'trap "" HUP; "$@"; :' });
  const pid = await childOf(shell.pid);
  expect(await sshClientsOf(pid)).not.toEqual([]);
  shell.hangUp();
  await untilProcessesAndSocketsGone(pid);
});

it('kill -9 of a console closes its ssh connections, but not the connections of another console', async () => {
  const cluster = await startTestCluster();
  // If the first process of the terminal ended, the ssh clients would, too.
  const shell = await openTestConsole(cluster, { script: '"$@"; read never' });
  const other = await openTestConsole(cluster);
  const killed = await childOf(shell.pid);
  await waitFor(async () => expect(await sshMastersOf(killed)).toHaveLength(3));
  process.kill(killed, 'SIGKILL');
  await untilProcessesAndSocketsGone(killed);
  expect(await sshMastersOf(other.pid)).toHaveLength(3);
  expect(socketDirectoriesOf(other.pid)).toHaveLength(1);
});

it('the next demo removes the files of a killed demo', async () => {
  const options = { args: ['demo', '--headless'], columns: 200, env: { TMPDIR: createTestDirectory() } };
  const killed = launchTestSession(options);
  const directory = dirname(/^config +(\S+)$/mu.exec(await killed.until(/Serving/u))?.[1] ?? '');
  killed.kill('SIGKILL');
  await killed.exited;
  expect(existsSync(directory)).toBe(true);
  const next = launchTestSession(options);
  await next.until(/Serving/u);
  expect(existsSync(directory)).toBe(false);
  next.type('ctrl-c');
  expect((await next.exited).code).toBe(EXIT.sigint);
});

it('a console with a closed standard input prints plain status lines, and exits on Ctrl-C', async () => {
  const session = await openTestConsole(await startTestCluster(), { script: 'exec "$@" <&-', columns: 120 });
  await session.until(/^[\d-]+ \d\d:\d\d:\d\d {2}ok {2}All 9 services/mu);
  expect(session.output()).not.toContain('\u001b');
  session.type('ctrl-c');
  expect((await session.exited).code).toBe(EXIT.sigint);
});

it('the program ends without an error message when the reader of its output goes away', async () => {
  const cluster = await startTestCluster();
  const start = (...args: readonly string[]) => {
    const child = spawn(process.execPath, [program, ...args, '--config', cluster.configFile], {
      env: { PATH: process.env.PATH, XDG_STATE_HOME: createTestDirectory() },
    });
    onTestFinished(() => void child.kill());
    const ended = Promise.all([once(child, 'exit'), text(child.stderr)]);
    const closeOutput = (): void => void child.stdout.destroy();
    return { child, ended, closeOutput };
  };
  const help = start('--help');
  help.closeOutput();
  expect(await help.ended).toEqual([[0, null], '']);

  const { child, ended, closeOutput } = start();
  let lines = '';
  child.stdout.on('data', (chunk) => {
    lines += chunk;
  });
  await waitFor(() => expect(lines).toMatch(HEALTHY));
  closeOutput();
  // The change makes the console write a line that nothing reads.
  await cluster.ssh('node03', 'sudo systemctl stop k8shost');
  expect(await ended).toEqual([[0, null], '']);
  await untilProcessesAndSocketsGone(child.pid ?? 0);
});
