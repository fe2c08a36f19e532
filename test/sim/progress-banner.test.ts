/**
 * Tests the progress banner, which keeps the headline stable during a boot or an action, and yields to an unrelated
 * fault. The header has 2 rows when healthy and 6 otherwise. `watchHeader` records headlines without their numbers.
 * The whole program runs against the simulated demo cluster in virtual time.
 */
import { expect, it } from 'vitest';
import {
  CAUSE_LABEL,
  HEALTHY,
  healthySentence,
  LOST_QUORUM,
  lostQuorum,
  pattern,
  patternWith,
  restartStep,
} from '../helpers/screen-text.ts';
import { confirmDialog, selectOnNode02 } from './act/helpers.ts';
import { watchHeader, withoutNumbers } from './harness/headers.ts';
import { openSimulated, simulate } from './harness/simulated.ts';

const SMALL_TERMINAL = { columns: 80, rows: 24 };

it('the header shows a stable progress banner during a first boot, even on a busy host', async () => {
  const simulation = await openSimulated({ ...SMALL_TERMINAL, scenario: 'first-boot' });
  const duringBoot = await watchHeader(simulation, { seconds: 120, until: HEALTHY, lagMs: 2000 });
  expect(duringBoot.heights).toEqual([2, 6, 2]);
  expect(duringBoot.sentences.slice(-2)).toEqual([
    'Booting nodes: of steps done, about : left.',
    withoutNumbers(healthySentence(9, 3)),
  ]);
  expect(duringBoot.sentences.length).toBeLessThanOrEqual(4);
});

it('the boot progress banner is replaced by the fault when a node loses power', async () => {
  const { screen, world } = await openSimulated({ ...SMALL_TERMINAL, scenario: 'first-boot' });
  await screen.until(/Booting 3 nodes: \d\d of/u);
  world.inject({ kind: 'vanish', node: 'node02' });
  await screen.until(patternWith('mu')`^ [✖◐] .*\n.*\n +${CAUSE_LABEL} +node02`, 30_000);
});

it('the header keeps the same next step during a crash loop, and shows a stable progress banner during the fix', async () => {
  const simulation = await openSimulated({
    ...SMALL_TERMINAL,
    scenario: 'quorum-loss',
    change: { restartSecMs: undefined },
  });
  const { screen } = simulation;
  await screen.until(patternWith('su')`${LOST_QUORUM}.*node02, node03.*cannot lock`);
  const duringCrashLoop = await watchHeader(simulation, { seconds: 32 });
  expect([...new Set(duringCrashLoop.firstSteps.map((step) => step.replace(/ \(about.*/u, '')))]).toEqual([
    restartStep('chainfire', 'node02'),
  ]);
  expect(duringCrashLoop.texts.filter((text) => !/node02, node03.*cannot lock/su.test(text))).toEqual([]);
  await screen.press('F');
  await confirmDialog(screen);
  const duringFix = await watchHeader(simulation, { seconds: 180, until: HEALTHY });
  // The moment of the last poll decides whether the fix ends just before its estimate or just after it.
  expect(duringFix.sentences.filter((sentence) => !sentence.endsWith('(expected :).'))).toEqual([
    "Fixing Chainfire's quorum: of done, : of about :.",
    withoutNumbers(healthySentence(9, 3)),
  ]);
  const [, took, estimate] =
    /0:(\d\d) (?:of about|\(expected) 0:(\d\d)/u.exec(duringFix.texts.at(-2) ?? '') ?? [];
  expect(Math.abs(Number(took) - Number(estimate))).toBeLessThanOrEqual(2);
  expect(duringFix.texts.filter((text) => /F fix|cause/u.test(text))).toEqual([]);
  expect([...duringCrashLoop.heights, ...duringFix.heights]).toEqual([6, 6, 2]);
});

it('the progress banner of a restart does not hide a fault on another node', async () => {
  const { screen, world } = await openSimulated(SMALL_TERMINAL);
  await selectOnNode02(screen, 'chainfire');
  await screen.press('r');
  await confirmDialog(screen);
  await screen.until(/◌ Restarting chainfire on node02: 0:02 of about 0:36/u);
  world.request('node03', 'stop', 'chainfire.service');
  await screen.until(`✖ ${lostQuorum('Chainfire')}`, 5000);
});

it('the progress banner of a fix does not hide the loss of a second node', async () => {
  const { screen, world, crash } = await openSimulated({ ...SMALL_TERMINAL, nodes: 5 });
  world.inject({ kind: 'vanish', node: 'node05' });
  for (const node of ['node01', 'node02', 'node03', 'node04']) crash(node, 'k8shost');
  await screen.until(patternWith('su')`${CAUSE_LABEL} +node05.*F fix`);
  await screen.press('F');
  await confirmDialog(screen);
  await screen.until('◌ Fixing K8sHost');
  world.inject({ kind: 'vanish', node: 'node04' });
  expect(await screen.until(pattern`${CAUSE_LABEL} +node04, node05`)).toMatch(/◌ fix the cluster/u);
});

it('the tree opens with the cursor on a failed boot step, and r reruns the step', async () => {
  const simulation = simulate({ scenario: 'join-failure' });
  await simulation.clock.advance(200_000);
  const screen = await simulation.open([], SMALL_TERMINAL);
  const row = /flaredb .*\n❯ +└─+ cluster-join ✖ on node03: join refused by leader/u;
  await screen.until(row);
  expect(await screen.press('g', 'n')).toMatch(row);
  await screen.press('r');
  await confirmDialog(screen);
  await screen.until(/❯ +└─+ cluster-join ● on node03: done/u);
});
