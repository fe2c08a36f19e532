/** Tests the result of an action on node01 whose peers fail after the confirmation. PHP runs behind nginx. */

import { expect, it } from 'vitest';
import { succeeded } from '../../../../src/act/outcome/goal.ts';
import { withLostPeer } from '../../../../src/act/outcome/lost-peers.ts';
import type { Plan } from '../../../../src/model/action.ts';
import type { Cluster, InstanceState } from '../../../../src/model/cluster.ts';
import { planOn, smallCluster } from '../plan/small-cluster.ts';
import { FAILED } from '../rollout/three-services.ts';

const site = (nodes: number, ...failed: readonly string[]) =>
  smallCluster({
    nodes,
    services: { 'php-fpm': {}, nginx: { needs: [{ service: 'php-fpm', sameNode: true }] } },
    units: Object.fromEntries(failed.map((id) => [id, FAILED])),
  });

it.each([
  ['stop', 2, 'php-fpm@node02', 'not-healthy'],
  ['stop', 2, 'nginx@node02', 'not-healthy'],
  ['stop', 3, 'nginx@node02', 'succeeded'],
  ['restart', 2, 'nginx@node02', 'succeeded'],
] as const)(
  'a %s of PHP on one of %i nodes, during which %s fails, names it and ends as %s',
  (verb, nodes, failed, outcome) => {
    const before = site(nodes);
    const plan: Plan = { ...planOn(before, verb, 'php-fpm@node01'), risk: { kind: 'stays-down' } };
    expect(withLostPeer(succeeded('done'), before, site(nodes, failed), plan)).toEqual({
      outcome,
      message: expect.stringContaining(`${failed.replace('@', ' on ')} has gone down`),
    });
  },
);

it('neither an outage that was accepted nor a peer that was down before fails a stop', () => {
  const after = site(2, 'php-fpm@node02');
  const plan: Plan = { ...planOn(site(2), 'stop', 'php-fpm@node01'), risk: { kind: 'quorum' } };
  expect(withLostPeer(succeeded('done'), site(2), after, plan)?.outcome).toBe('succeeded');
  expect(withLostPeer(succeeded('done'), after, after, plan)).toBeUndefined();
});

const stopOfPhp = (before: Cluster): Plan => ({
  ...planOn(before, 'stop', 'php-fpm@node01'),
  risk: { kind: 'stays-down' },
});

const withInstance = (cluster: Cluster, id: string, change: Partial<InstanceState>): Cluster => ({
  ...cluster,
  instances: new Map(
    [...cluster.instances].map(([key, one]) => [key, key === id ? { ...one, ...change } : one]),
  ),
});

it("the result of a stop is unknown if the last peer's node has become unreachable", () => {
  const change = { verdict: 'unknown', reason: { kind: 'node-unreachable' } } as const;
  const after = withInstance(site(2), 'php-fpm@node02', change);
  expect(withLostPeer(succeeded('done'), site(2), after, stopOfPhp(site(2)))).toEqual({
    outcome: 'unknown',
    message: 'done, but node02 has become unreachable meanwhile, so no php-fpm is known to serve',
  });
});

it('a degraded peer that is left still counts as serving', () => {
  const before = withInstance(site(3), 'php-fpm@node03', { verdict: 'degraded' });
  const after = withInstance(site(3, 'php-fpm@node02'), 'php-fpm@node03', { verdict: 'degraded' });
  expect(withLostPeer(succeeded('done'), before, after, stopOfPhp(before))?.outcome).toBe('succeeded');
});

it('the stop of a system service does not depend on its other instances', () => {
  const services = { 'php-fpm': { system: true } };
  const before = smallCluster({ services });
  const after = smallCluster({ services, units: { 'php-fpm@node02': FAILED } });
  expect(withLostPeer(succeeded('done'), before, after, stopOfPhp(before))).toBeUndefined();
});
