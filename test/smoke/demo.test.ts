/** Runs the built program against the demo, as a new user does. test/e2e has the details of each step. */
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { sayYes } from '../e2e/answer.ts';
import { type DemoCluster, runProgram, startDemoCluster } from '../e2e/demo-cluster.ts';
import { launch, type ProcessSession } from '../e2e/driver.ts';

const HEALTHY = /All 9 services on 3 nodes are healthy/u;

const open = (...args: readonly string[]): ProcessSession => {
  const session = launch({ args, columns: 80, rows: 24 });
  onTestFinished(session.dispose);
  return session;
};

let cluster: DemoCluster;
beforeAll(async () => {
  cluster = await startDemoCluster('--speed', '5');
});
afterAll(() => cluster?.stop());

const status = (...args: readonly string[]) =>
  runProgram(['status', '--config', cluster.configFile, ...args]);

it('names the remedy for a command that does not exist', async () => {
  const { exitCode, stderr } = await runProgram(['stauts']);
  expect(exitCode).toBe(64);
  expect(stderr).toContain('status');
});

it('shows the demo, and gives the terminal back', async () => {
  const session = open('demo');
  await session.until(HEALTHY);
  session.type('q');
  expect(await session.exited).toEqual({ code: 0, signal: undefined });
  expect([session.alternate(), session.cursorShown()]).toEqual([false, true]);
});

it('tells a script that the cluster is healthy', async () => {
  const wait = ['wait', '--for', 'healthy', '--config', cluster.configFile];
  expect(await runProgram(wait)).toMatchObject({ exitCode: 0 });
  // A busy machine may miss the time limit of a single look.
  await expect.poll(async () => JSON.parse((await status('--json')).stdout).verdict).toBe('ok');
});

it('names a service that was stopped, starts it on a key, and writes the audit', async () => {
  const session = open('--config', cluster.configFile);
  await session.until(HEALTHY);
  await cluster.ssh('node02', 'sudo systemctl stop k8shost');
  await session.until(/K8sHost is down on node02/u);
  session.type('n');
  await session.until(/❯.*(?:k8shost|node02)/u);
  session.type('r');
  await session.until(/Restart k8shost on node02/u);
  await sayYes(session);
  await session.until(/recovered in/u);
  expect(await cluster.audit()).toMatchObject([
    { phase: 'intent', node: 'node02', unit: 'k8shost.service' },
    { phase: 'outcome', outcome: 'succeeded' },
  ]);
});

it('changes nothing when it is read-only', async () => {
  const before = await cluster.audit();
  const words = ['restart', 'k8shost@node01', '--yes', '--read-only', '--config', cluster.configFile];
  const { exitCode, stderr } = await runProgram(words);
  expect(exitCode).not.toBe(0);
  expect(stderr).toContain('read-only');
  expect(await cluster.audit()).toEqual(before);
});
