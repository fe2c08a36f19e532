/** Tests which rollouts have a canary, and which of their batches it is. */
import { expect, it } from 'vitest';
import { isCanaryBatch } from '../../../../src/act/plan/canary.ts';
import { FAILED, threeServices } from '../rollout/three-services.ts';

const instancesOf = (service: string, count: number): readonly string[] =>
  Array.from({ length: count }, (_, index) => `${service}@node0${index + 1}`);

it.each([
  ['all instances', 3, instancesOf('web', 3), 30_000],
  ['half of the instances', 4, instancesOf('web', 2), 30_000],
  ['the majority of a quorum', 3, instancesOf('db', 2), 30_000],
  ['a minority of the instances', 5, instancesOf('web', 2), undefined],
  ['one instance each of two services', 2, ['web@node01', 'app@node02'], undefined],
])('the canary of a rolling restart of %s on %i nodes', (_, nodes, targets, canaryMs) => {
  expect(threeServices({}, nodes).plan('restart', targets).canaryMs).toBe(canaryMs);
});

it('a rollout has no canary if no working instance follows its first batch', () => {
  const web = instancesOf('web', 3);
  expect(threeServices().plan('restart', web, 3).canaryMs).toBeUndefined();
  expect(threeServices().plan('stop', web).canaryMs).toBeUndefined();
  const allFailed = Object.fromEntries(web.map((id) => [id, FAILED]));
  expect(threeServices(allFailed).plan('restart', web).canaryMs).toBeUndefined();
});

it('an instance that is down does not count as an old one that remains', () => {
  const world = threeServices({ 'web@node05': FAILED }, 5);
  expect(world.plan('restart', instancesOf('web', 2)).canaryMs).toBe(30_000);
});

it('an instance that stays drained is no canary, so the next one is', () => {
  const world = threeServices();
  const target = { kind: 'instance', service: 'web', node: 'node01' } as const;
  const response = [
    { name: 'web on node01 in its balancer', target, sinceMs: 0, isDeliberate: true } as const,
  ];
  world.observe([{ kind: 'leftDrained', node: 'node01', response }]);
  const plans = world.plan('restart', instancesOf('web', 3)).steps.map(({ plan }) => plan);
  const canaries = plans.filter((plan, index) =>
    isCanaryBatch(world.cluster(), {
      earlier: plans.slice(0, index),
      batch: [plan],
      later: plans.slice(index + 1),
    }),
  );
  expect(canaries.map(({ target }) => target.node)).toEqual(['node02']);
});

it('the first instance of each service is a canary, and no later one', () => {
  const world = threeServices();
  const targets = [...instancesOf('web', 3), ...instancesOf('app', 3)];
  const plans = world.plan('restart', targets).steps.map(({ plan }) => plan);
  const canaries = plans.filter((plan, index) =>
    isCanaryBatch(world.cluster(), {
      earlier: plans.slice(0, index),
      batch: [plan],
      later: plans.slice(index + 1),
    }),
  );
  expect(canaries.map(({ unit, target }) => `${unit} ${target.node}`)).toEqual([
    'web.service node01',
    'app.service node01',
  ]);
});
