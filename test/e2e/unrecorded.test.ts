/** Tests that the nodes' journals tell what happened while nobody watched, where no recording does. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { waitFor } from '../helpers/wait-for.ts';
import { type DemoCluster, runProgram, startQuickCluster } from './demo-cluster.ts';
import { openConsole, type Session } from './driver.ts';

let cluster: DemoCluster;
beforeAll(async () => {
  cluster = await startQuickCluster('--speed', '20');
});
afterAll(() => cluster?.stop());

/** A place without a recording. */
const newHome = (): string => {
  const home = mkdtempSync(join(tmpdir(), 'plasmatop-unrecorded-'));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  return home;
};

const open = (): Session => {
  const env = { XDG_STATE_HOME: newHome() };
  const session = openConsole({ args: ['--config', cluster.configFile], columns: 100, rows: 30, env });
  onTestFinished(() => session.dispose());
  return session;
};

const onNode02 = async (command: string): Promise<void> => {
  expect((await cluster.ssh('node02', `sudo -n systemctl ${command}`)).exitCode).toBe(0);
};

it('the events begin with what the journals tell of the time before the console', async () => {
  await onNode02('kill -s KILL iam');
  await waitFor(async () => {
    expect((await cluster.ssh('node02', 'systemctl is-active iam')).output).toMatch(/^active/u);
  });
  const session = open();
  await session.until(/All 9 services on 3 nodes are healthy/u);
  expect(session.text()).not.toContain('journal');
  session.type('3');
  const text = await session.until(/iam@node02 .*journal: failed, killed by SIGKILL/u);
  expect(text).toMatch(/journal: started[\s\S]*iam@node02 .*journal: failed, killed/u);
});

it('a console that comes late says what was the first, and the report has it, too', async () => {
  await onNode02('stop iam');
  onTestFinished(() => onNode02('start iam'));
  const session = open();
  await session.until(/iam .*stopped/u);
  // What is recorded reaches the disk a moment later.
  await waitFor(() => {
    session.type('b');
    expect(session.text()).toMatch(/PAST \d{4}-/u);
  });
  // The trouble may include the failure of the story before.
  await session.until(/journals: iam@node02 was the first at \d\d:\d\d:\d\d: (?:stopped|failed)/u);
  session.type('3');
  await session.until(/PAST[\s\S]*iam@node02 .*journal: stopped/u);

  const { exitCode, stdout, stderr } = await runProgram(['report', '--config', cluster.configFile], {
    env: { ...process.env, XDG_STATE_HOME: newHome() } as Record<string, string>,
  });
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
  expect(stdout).toMatch(/^## What nobody recorded/mu);
  expect(stdout).toMatch(/^\| [\d:]+ \| iam@node02 \| stopped \|$/mu);
});
