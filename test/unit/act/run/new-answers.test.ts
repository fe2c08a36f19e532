/** Tests which old answers a plan may not rely on. test/sim/act/new-answers.test.ts has the whole course of an action. */
import { expect, it } from 'vitest';
import { changedSince } from '../../../../src/act/plan/changed.ts';
import { planAction } from '../../../../src/act/plan/plan.ts';
import { checkWithNewAnswers } from '../../../../src/act/run/new-answers.ts';
import type { RunnerOptions } from '../../../../src/act/run/runner-options.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import type { LinkState } from '../../../../src/model/observation.ts';
import { topologyOf } from '../../diagnose/shop.ts';
import { judged, later, looked, START, seen, unit, type World, worldOf } from '../../diagnose/world.ts';

const linked = (world: World, node: string, link: LinkState): World =>
  seen(world, [{ kind: 'link', node, link }]);

it('does not count an instance without checks whose node has lost its ssh connection', async () => {
  let world = worldOf(2, undefined, topologyOf('name: site\nservices: [{ name: web, unit: web.service }]'));
  for (const node of ['node01', 'node02'])
    world = looked(linked(world, node, { state: 'up', sinceMs: START }), node, [unit('web')]);
  const planIn = (cluster: Cluster) =>
    planAction({
      verb: 'restart',
      target: { kind: 'instance', service: 'web', node: 'node01' },
      cluster,
      sudo: false,
    });
  const plan = planIn(judged(world));
  expect(plan.typed).toBeUndefined();

  const failure = { kind: 'closed', detail: 'the connection was closed', remedy: '' } as const;
  world = linked(later(world, 500), 'node02', { state: 'failed', sinceMs: START + 500, failure });
  const cluster = judged(looked(world, 'node01', [unit('web')]));
  expect(cluster.instances.get('web@node02')?.verdict).toBe('ok');
  // Each reading of the served time is a minute later, so the members' time to answer is over at once.
  let servedMs = 0;
  const served = (): number => {
    servedMs += 60_000;
    return servedMs;
  };
  const clock = { now: () => cluster.atMs, monotonic: () => 0, served, every: () => () => {} };
  const options = { clock, cluster: () => cluster, subscribe: () => () => {}, pollNow: () => {} };
  const objections = (now: Cluster) => changedSince(plan, planIn(now), 0);
  expect(
    await checkWithNewAnswers(
      options as unknown as RunnerOptions,
      plan,
      objections,
      new AbortController().signal,
    ),
  ).toEqual([expect.stringMatching(/^no good answer from web on node02 .* the last working instance/u)]);
});
