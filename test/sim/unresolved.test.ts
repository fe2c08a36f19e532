/** Tests actions whose console has ended before them: the next console and `audit --open` show them. */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { HEALTHY, READY_FOR_YES, RECOVERED_IN } from '../helpers/screen-text.ts';
import { openSimulated, type Simulation, simulate } from './harness/simulated.ts';

/** A number that no process can have. */
const DEAD = 2 ** 30;

/** Writes the audit log anew, as a process with this pid would have left it. */
const leave = (
  { directory }: Simulation,
  records: readonly object[],
  pid: number,
  file = 'audit.jsonl',
): void => {
  rmSync(join(directory, 'audit.jsonl'));
  const lines = records.map((record) => `${JSON.stringify({ ...record, pid, pidStart: undefined })}\n`);
  writeFileSync(join(directory, file), lines.join(''), { mode: 0o600 });
};

/** Restarts iam on node02, and returns the intent and the outcome. */
const restart = async ({ run, audit }: Simulation) => {
  await run('restart', 'iam@node02', '--yes');
  return audit();
};

it('the next console and audit --open show that the action of a killed console has no result', async () => {
  const cluster = simulate();
  leave(cluster, (await restart(cluster)).slice(0, 1), DEAD);
  const screen = await cluster.open();
  await screen.press('4');
  await screen.until(/restart iam@node02.*outcome not known/su);
  expect((await cluster.run('audit', '--open')).stdout).toMatch(/iam@node02 +- +no result recorded/u);
  expect(cluster.audit()).toMatchObject([{ phase: 'intent' }]);
});

it('an action without a result is shown, even if logrotate has put its record aside', async () => {
  const cluster = simulate();
  leave(cluster, (await restart(cluster)).slice(0, 1), DEAD, 'audit-20260301.jsonl');
  await cluster.clock.advance(120_000);
  const screen = await cluster.open();
  await screen.until(HEALTHY);
  await screen.press('4');
  await screen.until(/outcome not known/u);
  await screen.press('1', '/', 'iam', 'enter', 'g', 'right', 'down', 'down', 'r');
  await screen.until(/recent .*restarted iam@node02 2 min ago: no outcome yet/u);
});

it('an action of a console that still runs is left to that console', async () => {
  const cluster = simulate();
  const records = await restart(cluster);
  leave(cluster, records.slice(0, 1), process.ppid);
  const screen = await cluster.open();
  await screen.press('4');
  await screen.until(`running in another console (pid ${process.ppid}, `);
  leave(cluster, records, process.ppid);
  await screen.until(RECOVERED_IN);
  expect(cluster.audit()).toHaveLength(2);
});

it('the console stays open at q while its action runs, and Ctrl-C shows and records that the action goes on', async () => {
  const { screen, clock, audit } = await openSimulated({ columns: 100, rows: 30 });
  await screen.press('/', 'k8shost', 'enter', 'g', 'right', 'down', 'down', 'r');
  await screen.until(READY_FOR_YES);
  await screen.press('ctrl-y');
  await screen.until('command running');
  await screen.press('4', 'q', 'q');
  await screen.until(/restart k8shost@node02 is still running; Ctrl-C quits/u, 0);
  await screen.press('ctrl-c');
  expect(await clock.resolve(screen.exited)).toBe(0);
  expect(screen.output()).toMatch(
    /restart k8shost@node02: no longer watched; .*systemd continues what was sent/u,
  );
  expect(audit()).toMatchObject([{ phase: 'intent' }, { phase: 'outcome', outcome: 'cancelled' }]);
});
