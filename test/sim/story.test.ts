/** Tests that the header tells one story while things move, and gives it up for a fault that is no part of it. */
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
import { sayYes, selectOnNode02 } from './act/helpers.ts';
import { watchHeader, withoutNumbers } from './harness/headers.ts';
import { openSimulated, simulate } from './harness/simulated.ts';

const SMALL = { columns: 80, rows: 24 };

it('tells a first boot on a busy host in one sentence', async () => {
  const simulation = await openSimulated({ ...SMALL, scenario: 'first-boot' });
  const seen = await watchHeader(simulation, { seconds: 120, until: HEALTHY, lagMs: 2000 });
  expect(seen.heights).toEqual([2, 6, 2]);
  expect(seen.sentences.slice(-2)).toEqual([
    'Booting nodes: of steps done, about : left.',
    withoutNumbers(healthySentence(9, 3)),
  ]);
  expect(seen.sentences.length).toBeLessThanOrEqual(4);
});

it('gives up the story of a boot for a node that loses its power', async () => {
  const { screen, world } = await openSimulated({ ...SMALL, scenario: 'first-boot' });
  await screen.until(/Booting 3 nodes: \d\d of/u);
  world.inject({ kind: 'vanish', node: 'node02' });
  await screen.until(patternWith('mu')`^ [✖◐] .*\n.*\n +${CAUSE_LABEL} +node02`, 30_000);
});

it('keeps its next step in a crash loop, and tells the fix in one sentence', async () => {
  const simulation = await openSimulated({
    ...SMALL,
    scenario: 'quorum-loss',
    change: { restartSecMs: undefined },
  });
  const { screen } = simulation;
  await screen.until(patternWith('su')`${LOST_QUORUM}.*node02, node03.*cannot lock`);
  const loop = await watchHeader(simulation, { seconds: 32 });
  expect([...new Set(loop.firstSteps.map((step) => step.replace(/ \(about.*/u, '')))]).toEqual([
    restartStep('chainfire', 'node02'),
  ]);
  expect(loop.texts.filter((text) => !/node02, node03.*cannot lock/su.test(text))).toEqual([]);
  await screen.press('F');
  await sayYes(screen);
  const fix = await watchHeader(simulation, { seconds: 180, until: HEALTHY });
  expect(fix.sentences).toEqual([
    "Fixing Chainfire's quorum: of done, : of about :.",
    "Fixing Chainfire's quorum: of done, : (expected :).",
    withoutNumbers(healthySentence(9, 3)),
  ]);
  expect(fix.texts.filter((text) => /F fix|cause/u.test(text))).toEqual([]);
  expect([...loop.heights, ...fix.heights]).toEqual([6, 6, 2]);
});

it('does not hide a fault on another node behind its own restart', async () => {
  const { screen, world } = await openSimulated(SMALL);
  await selectOnNode02(screen, 'chainfire');
  await screen.press('r');
  await sayYes(screen);
  await screen.until(/◌ Restarting chainfire on node02: 0:02 of about 0:30/u);
  world.request('node03', 'stop', 'chainfire.service');
  await screen.until(`✖ ${lostQuorum('Chainfire')}`, 5000);
});

it('does not hide a second lost node behind a fix', async () => {
  const { screen, world } = await openSimulated({ ...SMALL, nodes: 5 });
  world.inject({ kind: 'vanish', node: 'node05' });
  world.request('node01', 'stop', 'k8shost.service');
  await screen.until(patternWith('su')`${CAUSE_LABEL} +node05.*F fix`);
  await screen.press('F');
  await sayYes(screen);
  await screen.until('◌ Fixing K8sHost');
  world.inject({ kind: 'vanish', node: 'node04' });
  expect(await screen.until(pattern`${CAUSE_LABEL} +node04, node05`)).toMatch(/◌ fix the cluster/u);
});

it('has the cursor on a failed step in the tree, and reruns it from there', async () => {
  const simulation = simulate({ scenario: 'join-failure' });
  await simulation.clock.advance(200_000);
  const screen = await simulation.open([], SMALL);
  const row = /flaredb .*\n❯ +└─+ cluster-join ✖ on node03: join refused by leader/u;
  await screen.until(row);
  expect(await screen.press('g', 'n')).toMatch(row);
  await screen.press('r');
  await sayYes(screen);
  await screen.until(/❯ +└─+ cluster-join ● on node03: done/u);
});
