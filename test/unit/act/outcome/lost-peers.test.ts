/** Tests the result of an action on node01 whose peers fail after the confirmation. PHP runs behind nginx. */

import { expect, it } from 'vitest';
import { succeeded } from '../../../../src/act/outcome/goal.ts';
import { withLostPeer } from '../../../../src/act/outcome/lost-peers.ts';
import type { Plan } from '../../../../src/model/action.ts';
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
