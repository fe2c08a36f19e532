/** Tests rolling restarts of a version that dies some time after its start, on the simulated demo cluster. */
import { expect, it } from 'vitest';
import { paletteKeys } from '../../helpers/keys.ts';
import { ARE_HEALTHY } from '../../helpers/screen-text.ts';
import { openSimulated, type Simulation, simulate } from '../harness/simulated.ts';
import { confirmDialog, untilUnitState, withoutLayout } from './helpers.ts';

const outcomes = ({ audit }: Pick<Simulation, 'audit'>) =>
  audit().flatMap(({ phase, node, outcome }) => (phase === 'outcome' ? `${node} ${outcome}` : []));

const startRollout = async (...flags: readonly string[]) => {
  const cluster = simulate();
  const rollout = cluster.start('restart', 'plasmavmc', '--rolling', '--yes', ...flags);
  await untilUnitState(cluster, 'node01', 'plasmavmc', 'activating');
  await untilUnitState(cluster, 'node01', 'plasmavmc', 'active');
  const crashFirst = () => cluster.onNode('node01', 'sudo systemctl kill -s SIGKILL plasmavmc');
  return { cluster, rollout, crashFirst };
};

it('a canary that dies 25 s after its start ends the rollout, although systemd starts it again', async () => {
  const { cluster, rollout, crashFirst } = await startRollout();
  await cluster.clock.advance(25_000);
  await crashFirst();
  const { exitCode, stdout } = await rollout.ended();
  expect(outcomes(cluster)).toEqual(['node01 not-healthy']);
  expect(stdout).toMatch(/node01: restarted, but plasmavmc has .*; node02 and node03 were not touched$/u);
  expect(exitCode).toBe(1);
});

it('a canary fails if a service that depends on it begins to fail during its time', async () => {
  const cluster = simulate();
  const rollout = cluster.start('restart', 'novanet', '--rolling', '--yes');
  await untilUnitState(cluster, 'node01', 'novanet', 'activating');
  await untilUnitState(cluster, 'node01', 'novanet', 'active');
  await cluster.clock.advance(12_000);
  cluster.world.inject({ kind: 'slow', node: 'node01', service: 'k8shost', delayMs: 60_000 });
  const { stdout } = await rollout.ended();
  expect(outcomes(cluster)).toEqual(['node01 not-healthy']);
  expect(stdout).toContain('restarted, but k8shost on node01, which depends on it, is now');
});

it('a step that dies after its success ends the rollout before the last old instance', async () => {
  const { cluster, rollout, crashFirst } = await startRollout('--canary', '0');
  await untilUnitState(cluster, 'node02', 'plasmavmc', 'activating');
  await crashFirst();
  const { exitCode, stdout } = await rollout.ended();
  expect(outcomes(cluster)).toEqual(['node01 succeeded', 'node01 not-healthy', 'node02 succeeded']);
  expect(stdout).toMatch(/node01: it was healthy, but plasmavmc has .*; node03 was not touched$/u);
  expect(exitCode).toBe(1);
  const listed = await cluster.start('audit').ended();
  expect(listed.stdout).toMatch(/plasmavmc@node01.*not-healthy/u);
  expect(listed.stdout).not.toMatch(/plasmavmc@node01.*succeeded/u);
});

it('a step whose checks fail during the last step loses its success, and the last step keeps its own', async () => {
  const { cluster, rollout } = await startRollout('--canary', '0');
  await untilUnitState(cluster, 'node03', 'plasmavmc', 'activating');
  cluster.world.inject({ kind: 'slow', node: 'node01', service: 'plasmavmc', delayMs: 60_000 });
  const { exitCode, stdout } = await rollout.ended();
  const lastOutcomes = new Map(outcomes(cluster).map((text) => [text.split(' ')[0], text]));
  expect([...lastOutcomes.values()]).toEqual(['node01 not-healthy', 'node02 succeeded', 'node03 succeeded']);
  expect([exitCode, stdout]).toEqual([
    1,
    expect.stringMatching(/node01: it was healthy, but plasmavmc is .*$/u),
  ]);
});

/** Interrupts a rollout during its second step, which leaves node03. */
const interruptedRollout = async () => {
  const started = await startRollout();
  await untilUnitState(started.cluster, 'node02', 'plasmavmc', 'activating');
  started.rollout.hangUp();
  await started.rollout.ended();
  return started;
};

const openContinuation = async (cluster: Simulation) => {
  const screen = await cluster.open();
  await screen.until(new RegExp(`${ARE_HEALTHY}.*Type :continue rollout`, 'su'));
  await screen.press(...paletteKeys('continue rollout'));
  return screen;
};

it('a continuation with one remaining instance watches the steps that were finished before', async () => {
  const { cluster, crashFirst } = await interruptedRollout();
  const screen = await openContinuation(cluster);
  await screen.until('more details');
  await screen.press('tab');
  await screen.until('one of its finished steps');
  await confirmDialog(screen);
  await untilUnitState(cluster, 'node03', 'plasmavmc', 'activating');
  await crashFirst();
  await cluster.clock.until(
    () => expect(cluster.audit().at(-1)).toMatchObject({ phase: 'rollout-end', outcome: 'stopped' }),
    300_000,
  );
  const records = cluster.audit().filter(({ phase, node }) => phase === 'outcome' && node === 'node01');
  expect(records).toMatchObject([{ outcome: 'succeeded' }, { id: records[0]?.id, retracted: true }]);
});

it('a continuation repeats a finished step as its canary if that process has crashed since', async () => {
  const { cluster, crashFirst } = await interruptedRollout();
  await crashFirst();
  await cluster.clock.advance(120_000);
  const screen = await openContinuation(cluster);
  await screen.until(/plasmavmc on 2 nodes.*is a canary/su);
});

it('a rollout whose canary dies after a hang-up is not offered for continuation', async () => {
  const { cluster, rollout, crashFirst } = await startRollout();
  rollout.hangUp();
  await cluster.clock.advance(25_000);
  await crashFirst();
  await rollout.ended();
  expect(outcomes(cluster)).toEqual(['node01 not-healthy']);
  expect(cluster.audit().at(-1)).not.toHaveProperty('interrupted');
});

it('a rollout is complete if its terminal hangs up during the last step', async () => {
  const { cluster, rollout } = await startRollout('--canary', '0');
  await untilUnitState(cluster, 'node03', 'plasmavmc', 'activating');
  rollout.hangUp();
  await rollout.ended();
  expect(cluster.audit().at(-1)).toMatchObject({ phase: 'rollout-end', outcome: 'done' });
});

it('only the first instance is a canary', async () => {
  const { cluster, rollout } = await startRollout();
  const { exitCode, stdout } = await rollout.ended();
  expect(stdout.match(/node0\d(?= .*as the canary)/gu)).toEqual(['node01']);
  expect([exitCode, cluster.audit()[0]?.canaryMs]).toEqual([0, 30_000]);
});

it('the confirmation names the canary, and a key shortens its wait', async () => {
  const { screen, audit, clock } = await openSimulated();
  expect(withoutLayout(await screen.press('g', 'r'))).toContain('is a canary for 30 s');
  await screen.press('ctrl-t');
  await screen.until('canary for 10 s');
  await confirmDialog(screen);
  await screen.until(/as the canary, it must work for another \d s/u);
  await clock.until(
    () => expect(audit().at(-1)).toMatchObject({ phase: 'rollout-end', outcome: 'done', canaryMs: 10_000 }),
    300_000,
  );
});

it('a console whose terminal hangs up lets its canary finish, and begins no further step', async () => {
  const cluster = await openSimulated();
  const { screen, clock, audit } = cluster;
  await screen.press('g', 'r');
  await confirmDialog(screen);
  await screen.until('as the canary');
  screen.hangUp();
  await clock.advance(5000);
  expect(outcomes(cluster)).toEqual([]);
  await clock.resolve(screen.exited, 300_000);
  expect(outcomes(cluster)).toEqual(['node02 succeeded']);
  expect(audit().at(-1)).toMatchObject({ phase: 'rollout-end', interrupted: true });
});
