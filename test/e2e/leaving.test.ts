/** Tests every way to leave the console. Nothing stays behind, and actions that continue are named. */
import { existsSync, readFileSync } from 'node:fs';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { waitFor } from '../helpers/wait-for.ts';
import { sayYes } from './answer.ts';
import { type DemoCluster, startDemoCluster } from './demo-cluster.ts';
import { launch, type ProcessSession, program } from './driver.ts';
import { childOf, isAlive, socketDirectoriesOf, sshClientsOf, sshMastersOf } from './processes.ts';
import { variantOf } from './variant.ts';

const HEALTHY = /All 9 services on 3 nodes are healthy/;
/** An exit that waits for an unreachable node takes longer than this; any other exit ends long before it. */
const AT_ONCE_MS = 4000;

const sessions: ProcessSession[] = [];
afterEach(() => {
  for (const session of sessions.splice(0)) session.dispose();
});
const open = (configFile: string, ...args: string[]): ProcessSession => {
  const session = launch({ args: ['--config', configFile, ...args], columns: 100, rows: 30 });
  sessions.push(session);
  return session;
};

/** Resolves with the exit code. Fails if the exit takes long or leaves something behind. */
const expectPromptEnd = async (session: ProcessSession): Promise<number> => {
  const late = new Promise<never>((_, reject) => {
    setTimeout(() => reject(new Error(`still running\n${session.text()}`)), AT_ONCE_MS).unref();
  });
  const { code } = await Promise.race([session.exited, late]);
  expect(await sshClientsOf(session.pid)).toEqual([]);
  expect(socketDirectoriesOf(session.pid)).toEqual([]);
  expect(session.alternate()).toBe(false);
  expect(session.cursorShown()).toBe(true);
  return code;
};

describe('a console with an unreachable node', () => {
  let cluster: DemoCluster;
  beforeAll(async () => {
    cluster = await startDemoCluster('--scenario', 'node-loss', '--speed', '20');
    await waitFor(async () => expect((await cluster.run('status')).stdout).toMatch(/unreachable/));
  });
  afterAll(() => cluster?.stop());

  it('ends at once at q', async () => {
    const session = open(cluster.configFile);
    await session.until(/node02 is unreachable/);
    session.type('q');
    expect(await expectPromptEnd(session)).toBe(0);
  });

  it('ends at a signal before the screen has opened', async () => {
    const session = open(cluster.configFile);
    await waitFor(async () => expect(await sshClientsOf(session.pid)).not.toEqual([]));
    expect(session.alternate()).toBe(false);
    session.kill('SIGTERM');
    expect(await expectPromptEnd(session)).toBe(143);
    expect(session.output()).not.toContain('\u001b[?1049h');
  });
});

describe('a console on a healthy cluster', () => {
  let cluster: DemoCluster;
  beforeAll(async () => {
    // The cluster runs at real speed, so that the action still runs when the console ends.
    cluster = await startDemoCluster();
  });
  afterAll(() => cluster?.stop());

  it('stays open at q while an action runs, and Ctrl-C shows and records that the action continues', async () => {
    const variant = variantOf(cluster);
    try {
      const session = open(variant.configFile);
      await session.until(HEALTHY);
      session.type('/', 'k8shost', 'enter');
      await session.until(/filter k8shost/);
      session.type('g', 'right', 'down', 'down');
      await session.until(/❯\W+node02/);
      session.type('r');
      await session.until(/Restart k8shost on node02/);
      await sayYes(session);
      await session.until((text) => !text.includes('Restart k8shost on node02'));
      session.type('4');
      await session.until(/restart k8shost@node02.*(?:runs on node02|not green)/s);
      session.type('q', 'q');
      await session.until(/restart k8shost@node02 is still running; Ctrl-C quits/);
      session.type('ctrl-c');
      expect(await expectPromptEnd(session)).toBe(0);
      expect(session.text()).toMatch(
        /restart k8shost@node02: no longer watched; .*systemd continues what was sent/,
      );
      const lines = readFileSync(variant.auditFile, 'utf8').trim().split('\n');
      expect(lines.map((line) => JSON.parse(line) as unknown)).toMatchObject([
        { phase: 'intent', unit: 'k8shost.service' },
        { phase: 'outcome', outcome: 'cancelled' },
      ]);
    } finally {
      variant.remove();
    }
  });

  it('leaves no ssh connections behind after kill -9', async () => {
    // Started from a shell, as usual. If the first process of the terminal ended, the ssh clients would, too.
    const shell = launch({
      args: [],
      command: [
        'sh',
        '-c',
        '"$@"; read never',
        'sh',
        process.execPath,
        program,
        '--config',
        cluster.configFile,
      ],
    });
    sessions.push(shell);
    await shell.until(HEALTHY);
    const other = open(cluster.configFile);
    await other.until(HEALTHY);
    const killed = await childOf(shell.pid);
    expect(await sshMastersOf(killed)).toHaveLength(3);
    process.kill(killed, 'SIGKILL');
    await waitFor(async () => expect(await sshClientsOf(killed)).toEqual([]));
    await waitFor(() => expect(socketDirectoriesOf(killed)).toEqual([]));
    // The connections of a running console are not touched.
    expect(await sshMastersOf(other.pid)).toHaveLength(3);
    expect(socketDirectoriesOf(other.pid)).toHaveLength(1);
  });
});

it('the next demo removes the files of a killed demo', async () => {
  const first = launch({ args: ['demo', '--headless'], columns: 200 });
  sessions.push(first);
  const directoryIn = (text: string): string | undefined =>
    /^config +(\S+)\/plasmatop\.yaml$/m.exec(text)?.[1];
  const directory = directoryIn(await first.until(/Serving/)) ?? '';
  expect(existsSync(directory)).toBe(true);
  first.kill('SIGKILL');
  await first.exited;
  expect(existsSync(directory)).toBe(true);
  const second = launch({ args: ['demo', '--headless'], columns: 200 });
  sessions.push(second);
  await second.until(/Serving/);
  expect(existsSync(directory)).toBe(false);
  second.type('ctrl-c');
  expect((await second.exited).code).toBe(130);
  expect(isAlive(second.pid)).toBe(false);
});

it('a console with a closed standard input prints lines, and ends at Ctrl-C', async () => {
  const cluster = await startDemoCluster();
  try {
    const session = launch({
      args: [],
      command: ['sh', '-c', 'exec "$@" <&-', 'sh', process.execPath, program, '--config', cluster.configFile],
      columns: 120,
    });
    sessions.push(session);
    await session.until(/^[\d-]+ \d\d:\d\d:\d\d {2}ok {2}All 9 services/m);
    expect(session.alternate()).toBe(false);
    session.type('ctrl-c');
    expect((await session.exited).code).toBe(130);
  } finally {
    await cluster.stop();
  }
});
