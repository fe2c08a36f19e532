/**
 * Tests `checkWithFreshResults`: just before a restart, a peer counts as working only if it has a new, successful
 * check result. The tests in test/sim/act cover the whole course of such an action.
 */

import { expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { checkWithFreshResults } from '../../../../src/act/run/fresh-results.ts';
import type { RunnerOptions } from '../../../../src/act/run/runner-options.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { SshState } from '../../../../src/model/observation.ts';
import { topologyFromYaml } from '../../diagnose/shop.ts';
import {
  advanceClock,
  afterPoll,
  afterPolls,
  evaluateWorld,
  failingProbe,
  makeUnit,
  START_MS,
  type World,
  withObservations,
  withSnapshot,
  worldWithNodes,
} from '../../diagnose/world.ts';

const withConnection = (world: World, node: string, connection: SshState): World =>
  withObservations(world, [{ kind: 'connection', node, connection }]);

/** Plans a restart on node01 in `before`, confirms it with a plain yes, and returns the objections in `after`. */
const objectionsTo = (
  service: string,
  before: World,
  after: World,
  tickMs = 60_000,
): Promise<readonly string[]> => {
  const target = { kind: 'instance', service, node: 'node01' } as const;
  const planIn = (cluster: Cluster) => planAction({ verb: 'restart', target, cluster, sudo: false });
  const plan = planIn(evaluateWorld(before));
  expect(plan.confirmationText).toBeUndefined();
  const cluster = evaluateWorld(after);
  // By default, each call advances the clock by a minute, so the wait for fresh results times out at once.
  let elapsedMs = 0;
  const activeMs = (): number => {
    elapsedMs += tickMs;
    return elapsedMs;
  };
  const clock = { now: () => cluster.atMs, monotonic: () => 0, activeMs, every: () => () => {} };
  const options = { clock, cluster: () => cluster, subscribe: () => () => {}, pollNow: () => {} };
  const objections = (current: Cluster) => objectionsSinceConfirmation(plan, planIn(current), 0);
  return checkWithFreshResults(
    options as unknown as RunnerOptions,
    plan,
    objections,
    new AbortController().signal,
  );
};

it('the check before an action does not count an instance without checks as working after its node has lost ssh', async () => {
  let before = worldWithNodes(
    2,
    undefined,
    topologyFromYaml('name: site\nservices: [{ name: web, unit: web.service }]'),
  );
  for (const node of ['node01', 'node02'])
    before = withSnapshot(withConnection(before, node, { state: 'up', sinceMs: START_MS }), node, [
      makeUnit('web'),
    ]);
  const failure = { kind: 'closed', detail: 'the connection was closed', remedy: '' } as const;
  const disconnected = withConnection(advanceClock(before, 500), 'node02', {
    state: 'failed',
    sinceMs: START_MS + 500,
    failure,
  });
  const after = withSnapshot(disconnected, 'node01', [makeUnit('web')]);
  expect(evaluateWorld(after).instances.get('web@node02')?.verdict).toBe('ok');
  expect(await objectionsTo('web', before, after)).toEqual([
    expect.stringMatching(/^no good answer from web on node02 .* the last working instance/u),
  ]);
});

it('the check before an action does not count the vote of a member whose last poll timed out, although its verdict is ok', async () => {
  const before = afterPolls(worldWithNodes(3, ['chainfire']), 3);
  const after = afterPoll(before, ({ node }, atMs) =>
    node === 'node03' ? failingProbe(atMs, 'timeout') : undefined,
  );
  expect(evaluateWorld(after).instances.get('chainfire@node03')).toMatchObject({
    verdict: 'ok',
    memberRole: 'follower',
  });
  expect(await objectionsTo('chainfire', before, after)).toEqual([
    expect.stringMatching(/^no good answer from chainfire on node03 .* quorum/u),
  ]);
});

it("the check before an action does not wait for the retry of a peer's failed check that the plan does not need", async () => {
  const before = afterPolls(worldWithNodes(5, ['chainfire']), 3);
  const failed = afterPoll(before, ({ node }, atMs) =>
    node === 'node05' ? failingProbe(atMs, 'timeout') : undefined,
  );
  const polled = afterPoll(failed);
  const checks = new Map(polled.facts.checks);
  for (const [id, check] of failed.facts.checks) if (check.target.node === 'node05') checks.set(id, check);
  const after = { ...polled, facts: { ...polled.facts, checks } };
  const result = objectionsTo('chainfire', before, after, 0);
  expect(await Promise.race([result, new Promise((resolve) => setImmediate(resolve, 'waits'))])).toEqual([]);
});
