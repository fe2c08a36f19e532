/**
 * Tests how the verdicts of instances that are down, unreachable or blocked combine into the verdict of their
 * service. The cluster is the built-in PlasmaCloud topology, in which iam requires flaredb, which requires chainfire.
 */

import { describe, expect, test } from 'vitest';
import { evaluateService } from '../../../../src/diagnose/health/rollup.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import { reasonWithText } from '../../../helpers/reason-matcher.ts';
import {
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  refuseConnections,
  type World,
  worldWithNodes,
} from '../world.ts';

const timeoutsOn =
  (...nodes: readonly string[]): CheckResponder =>
  (target, atMs) =>
    nodes.includes(target.node) ? failingProbe(atMs, 'timeout') : undefined;

const verdictAndReason = (world: World, service: string): string => {
  const { verdict = '', reason } = evaluateWorld(world).services.get(service) ?? {};
  return `${verdict} ${reasonText(reason)}`;
};

const SERVICES = ['plasmavmc', 'novanet'];

describe('a service on unreachable nodes', () => {
  test('a service with some unreachable nodes is degraded, and its reason names those nodes', () => {
    expect(
      verdictAndReason(
        afterPolls(afterPolls(worldWithNodes(3, SERVICES), 3), 2, timeoutsOn('node02')),
        'novanet',
      ),
    ).toBe('degraded 2 of 3 up, node02 unreachable');
    expect(
      verdictAndReason(
        afterPolls(afterPolls(worldWithNodes(5, SERVICES), 3), 2, timeoutsOn('node02', 'node05')),
        'novanet',
      ),
    ).toBe('degraded 3 of 5 up, node02, node05 unreachable');
  });

  test('a service is down if all its nodes are unreachable, and degraded with "1 of 3 up" if one instance works', () => {
    const base = afterPolls(worldWithNodes(3, SERVICES), 3);
    expect(verdictAndReason(afterPolls(base, 2, timeoutsOn('node01', 'node02', 'node03')), 'novanet')).toBe(
      'down unreachable',
    );
    const both: CheckResponder = (target, atMs) =>
      timeoutsOn('node02')(target, atMs) ?? refuseConnections('novanet@node03')(target, atMs);
    expect(verdictAndReason(afterPolls(base, 2, both), 'novanet')).toBe('degraded 1 of 3 up');
  });

  test('when one of three nodes times out, the quorum holds and authentication is at risk, not lost', () => {
    const state = evaluateWorld(afterPolls(afterPolls(worldWithNodes(3), 3), 2, timeoutsOn('node02')));
    expect(state.services.get('chainfire')?.quorum).toMatchObject({ votes: 2, needed: 2, status: 'held' });
    expect(state.services.get('iam')?.verdict).toBe('degraded');
    const capabilityStates = Object.fromEntries(
      state.capabilities.map(({ id, state: status }) => [id, status]),
    );
    expect(capabilityStates).toMatchObject({ authentication: 'at-risk', dns: 'works', pods: 'degraded' });
    expect(state.counts).toMatchObject({ unknown: 9, ok: 18 });
  });

  test('a service is unknown when one member is unreachable and another has no data yet', () => {
    const member = { node: 'node01', reason: undefined, checks: [], unreachable: false, stale: false };
    const members = [
      { ...member, verdict: 'ok' as const },
      { ...member, node: 'node02', verdict: 'unknown' as const, unreachable: true },
      { ...member, node: 'node03', verdict: 'unknown' as const },
    ];
    expect(evaluateService(members, undefined)).toEqual({
      verdict: 'unknown',
      reason: reasonWithText('2 of 3 unknown'),
    });
  });
});

describe('a service that is blocked on some nodes', () => {
  const base = afterPolls(worldWithNodes(3), 3);
  const worldRefusing = (...ids: readonly string[]): World => afterPolls(base, 2, refuseConnections(...ids));

  test('a service that is blocked on one of three nodes is degraded, and its reason names the blocking dependency', () => {
    const world = worldRefusing('chainfire@node03', 'flaredb@node03', 'iam@node03');
    expect(verdictAndReason(world, 'flaredb')).toBe('degraded 2 of 3 up, 1 blocked by chainfire');
    expect(verdictAndReason(world, 'iam')).toBe('degraded 2 of 3 up, 1 blocked by flaredb');
    const state = evaluateWorld(world);
    expect(state.services.get('flaredb')?.quorum).toMatchObject({ votes: 2, needed: 2, status: 'held' });
    expect(state.instances.get('iam@node03')?.verdict).toBe('blocked');
    expect(state.causes.map(({ where }) => where)).toEqual(['chainfire on node03']);
  });

  test('a service with blocked members is blocked as a whole when no member works or too few members vote', () => {
    const dead = ['chainfire', 'flaredb', 'iam'].flatMap((name) => [`${name}@node02`, `${name}@node03`]);
    expect(verdictAndReason(worldRefusing(...dead), 'flaredb')).toBe('blocked by chainfire');
    expect(verdictAndReason(worldRefusing(...dead, 'iam@node01'), 'iam')).toBe('blocked by flaredb');
  });

  const membersWith = (...verdicts: readonly ('ok' | 'blocked' | 'unknown')[]) =>
    verdicts.map((verdict, index) => ({
      node: `node0${index + 1}`,
      verdict,
      reason: undefined,
      unreachable: false,
      stale: false,
      checks: [],
      ...(verdict === 'blocked' ? { blockedBy: { service: 'chainfire' } } : {}),
    }));
  const forming = {
    service: 'flaredb',
    expected: 3,
    needed: 2,
    votes: 1,
    status: 'forming',
    members: ['node01'],
    faults: [],
  } as const;

  test.each([
    ['its own quorum is still forming', membersWith('ok', 'blocked', 'blocked'), forming],
    [
      'a member without a quorum has to be polled again',
      membersWith('unknown', 'blocked', 'blocked'),
      { ...forming, votes: 0, status: 'lost' as const },
    ],
  ])(
    'a service with two of three members blocked is reported as blocked, not as down: %s',
    (_, members, quorum) => {
      expect(evaluateService(members, quorum)).toMatchObject({
        verdict: 'blocked',
        reason: reasonWithText('by chainfire'),
      });
    },
  );
});
