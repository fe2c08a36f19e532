/**
 * Tests how the quorum of a Raft group is counted, and when it is held, forming, lost or unknown. The group is
 * chainfire of the built-in topology, and node01 leads by default. Polls are 2 s apart, and each check passes unless
 * the test overrides its result.
 */

import { describe, expect, test } from 'vitest';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { votesNeeded } from '../../../../src/diagnose/health/quorum.ts';
import type { JsonScalar } from '../../../../src/model/checks/check-kind.ts';
import type { QuorumState, ServiceState } from '../../../../src/model/cluster.ts';
import { subjectName } from '../../../../src/model/finding.ts';
import type { CheckTarget } from '../../../../src/model/inventory.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import type { Topology } from '../../../../src/model/topology.ts';
import { reasonWithText } from '../../../helpers/reason-matcher.ts';
import {
  lostQuorumSentence,
  NO_USER_IMPACT,
  twoLeaders,
  twoLeadersSentence,
} from '../../../helpers/screen-text.ts';
import {
  advanceClock,
  afterPoll,
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  makeUnit,
  NODE_CLOCK_MS,
  passingProbe,
  unhealthyResponse,
  type World,
  withSnapshot,
  worldWithNodes,
  worldWithTopology,
} from '../world.ts';

type Roles = Readonly<
  Record<string, 'leader' | 'follower' | 'candidate' | 'learner' | 'unreachable' | 'refusing'>
>;

/** Makes the chainfire members answer with these roles (node → role). */
const respondWithRoles =
  (rolesByNode: Roles, extra: Readonly<Record<string, JsonScalar>> = {}) =>
  (target: CheckTarget, atMs: number) => {
    const role = rolesByNode[target.node];
    if (role === 'unreachable') return failingProbe(atMs, 'timeout');
    if (target.service !== 'chainfire' || role === undefined) return undefined;
    if (role === 'refusing') return failingProbe(atMs, 'refused');
    if (role === 'candidate')
      return unhealthyResponse(atMs, { status: 'degraded', raft: role, cluster_size: 3, ...extra });
    return passingProbe(target, atMs, { raft: role, ...extra });
  };

const chainfireState = (world: World): ServiceState & { readonly quorum: QuorumState } => {
  const state = evaluateWorld(world).services.get('chainfire');
  if (state?.quorum === undefined) throw new Error('no quorum');
  return { ...state, quorum: state.quorum };
};
const healthyWorld = (nodes = 3): World => afterPolls(worldWithNodes(nodes), 3);

test('votes needed are a majority of the expected size', () => {
  expect([1, 2, 3, 4, 5, 7].map(votesNeeded)).toEqual([1, 2, 2, 3, 3, 4]);
});

describe('a quorum that holds', () => {
  test('a Raft group with all members and one leader is ok and holds its quorum', () => {
    const state = chainfireState(healthyWorld());
    expect(state).toMatchObject({ verdict: 'ok', reason: reasonWithText('3 of 3 votes, leader node01') });
    expect(state.quorum).toEqual({
      service: 'chainfire',
      members: ['node01', 'node02', 'node03'],
      expected: 3,
      needed: 2,
      votes: 3,
      status: 'held',
      everHeld: true,
      leader: 'node01',
      faults: [],
    });
  });

  test('a Raft group with one of three members down is degraded and shows "2 of 3 votes"', () => {
    const state = chainfireState(afterPolls(healthyWorld(), 2, respondWithRoles({ node03: 'refusing' })));
    expect(state).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('2 of 3 votes, leader node01'),
    });
    expect(state.quorum).toMatchObject({ status: 'held', votes: 2 });
  });

  test('a Raft group loses the vote of a member on an unreachable node', () => {
    const state = chainfireState(afterPolls(healthyWorld(), 2, respondWithRoles({ node03: 'unreachable' })));
    expect(state).toMatchObject({
      verdict: 'degraded',
      reason: reasonWithText('2 of 3 votes, leader node01'),
    });
  });

  test('a Raft group is not reported with two leaders when a new leader responds before the old leader has been polled again', () => {
    const moved = respondWithRoles({ node01: 'leader', node02: 'leader' });
    const world = afterPoll(healthyWorld(), (target, atMs) =>
      target.node === 'node01' ? undefined : moved(target, atMs),
    );
    // node01 was polled before node02 took over.
    expect(chainfireState(world).quorum.faults).toEqual([]);
    expect(chainfireState(world)).toMatchObject({
      verdict: 'ok',
      reason: reasonWithText('3 of 3 votes, leader node02'),
    });
    const settled = afterPoll(world, respondWithRoles({ node01: 'follower', node02: 'leader' }));
    expect(chainfireState(settled)).toMatchObject({
      verdict: 'ok',
      reason: reasonWithText('3 of 3 votes, leader node02'),
    });
  });

  test('a quorum survives a short election, but is lost when the remaining members are all candidates in consecutive polls', () => {
    const electing = afterPoll(
      healthyWorld(),
      respondWithRoles({ node01: 'refusing', node02: 'candidate', node03: 'candidate' }),
    );
    const first = chainfireState(
      afterPoll(electing, respondWithRoles({ node01: 'refusing', node02: 'candidate', node03: 'follower' })),
    );
    expect(first.quorum).toMatchObject({ status: 'held', faults: [{ kind: 'no-leader' }] });
    const stuck = afterPolls(
      electing,
      2,
      respondWithRoles({ node01: 'refusing', node02: 'candidate', node03: 'candidate' }),
    );
    expect(chainfireState(stuck)).toMatchObject({
      verdict: 'down',
      reason: reasonWithText('no leader, 2 of 3 votes'),
      quorum: { status: 'lost', votes: 2 },
    });
    expect(evaluateWorld(stuck).headline.sentence).toBe('Chainfire has no leader: 2 of 3 members answer.');
  });
});

describe('the evaluation of a Raft group', () => {
  test('a Raft group is down if two members claim to lead in two consecutive polls', () => {
    const split = afterPolls(
      healthyWorld(),
      2,
      respondWithRoles({ node01: 'leader', node02: 'leader', node03: 'follower' }),
    );
    const state = chainfireState(split);
    expect(state.quorum.faults).toEqual([{ kind: 'two-leaders', nodes: ['node01', 'node02'] }]);
    expect(state).toMatchObject({
      verdict: 'down',
      reason: { kind: 'two-leaders', nodes: ['node01', 'node02'] },
    });
    expect(evaluateWorld(split).headline.sentence).toBe(twoLeadersSentence('Chainfire', 'node01', 'node02'));
  });

  test('when two members claim to lead, both are degraded and the other members stay ok', () => {
    const split = afterPolls(
      healthyWorld(),
      2,
      respondWithRoles({ node01: 'leader', node02: 'leader', node03: 'follower' }),
    );
    const state = evaluateWorld(split);
    const concurrent = {
      verdict: 'degraded',
      label: 'leader',
      reason: { kind: 'two-leaders', nodes: ['node01', 'node02'] },
    };
    for (const node of ['node01', 'node02'] as const) {
      expect(state.instances.get(`chainfire@${node}`)).toMatchObject({
        ...concurrent,
        conditions: { group: { reason: { kind: 'two-leaders' } } },
      });
      expect(state.nodes.get(node)).toMatchObject({
        verdict: 'degraded',
        reason: reasonWithText(`chainfire: ${twoLeaders('node01', 'node02')}`),
      });
    }
    const others = [...state.instances.values()].filter(({ verdict }) => verdict === 'ok');
    expect(others).toHaveLength(state.instances.size - 2);
    expect(state.counts).toMatchObject({ ok: others.length, degraded: 2, down: 0, blocked: 0 });
    expect(state.nodes.get('node03')?.verdict).toBe('ok');
    // One of them becomes a follower.
    const afterStepDown = evaluateWorld(afterPolls(split, 2, respondWithRoles({ node02: 'follower' })));
    expect(afterStepDown.counts).toMatchObject({ ok: state.instances.size, degraded: 0 });
    expect([...afterStepDown.instances.values()].every((one) => one.conditions.group === undefined)).toBe(
      true,
    );
  });

  test('a Raft group is degraded when its members disagree about the group size in two consecutive polls', () => {
    const disagree = (target: CheckTarget, atMs: number) =>
      target.instance === 'chainfire@node02' ? passingProbe(target, atMs, { cluster_size: 5 }) : undefined;
    const first = afterPoll(healthyWorld(), disagree);
    // The others may say 5 as soon as they are polled again.
    expect(chainfireState(first).quorum.faults).toEqual([]);
    const state = chainfireState(afterPoll(first, disagree));
    expect(state.quorum.faults).toMatchObject([{ kind: 'size-disagreement' }]);
    expect(state).toMatchObject({ verdict: 'degraded', reason: reasonWithText('sizes differ: 5, 3') });
    const { instances, counts } = evaluateWorld(afterPoll(first, disagree));
    expect(counts).toMatchObject({ ok: instances.size - 1, degraded: 1 });
    expect(instances.get('chainfire@node02')).toMatchObject({
      verdict: 'degraded',
      label: 'size 5',
      reason: reasonWithText('says 5 members, most say 3'),
      conditions: { group: { reason: { kind: 'odd-size' } } },
    });
  });

  test('a Raft group is degraded if all members are followers', () => {
    const world = afterPolls(
      healthyWorld(),
      2,
      respondWithRoles({ node01: 'follower', node02: 'follower', node03: 'follower' }),
    );
    expect(chainfireState(world)).toMatchObject({ verdict: 'degraded', reason: reasonWithText('no leader') });
    expect(chainfireState(world).quorum.status).toBe('held');
  });
});

describe('a group that is larger than the inventory', () => {
  const beyondInventoryFault = (size: number, watched: number) => ({
    kind: 'beyond-inventory',
    size,
    watched,
  });
  /** Three watched members that each report a group size of five. */
  const groupOfFive = (rolesByNode: Roles = {}) => {
    const all: Roles = { node01: 'leader', node02: 'follower', node03: 'follower', ...rolesByNode };
    return respondWithRoles(all, { cluster_size: 5 });
  };

  test('a group of five with three watched members needs three votes and is healthy', () => {
    const state = chainfireState(afterPolls(worldWithNodes(3), 3, groupOfFive()));
    expect(state).toMatchObject({ verdict: 'ok', reason: reasonWithText('3 of 5 votes, leader node01') });
    expect(state.quorum).toMatchObject({
      expected: 5,
      needed: 3,
      votes: 3,
      status: 'held',
      faults: [beyondInventoryFault(5, 3)],
    });
    expect(evaluateWorld(afterPolls(worldWithNodes(3), 3, groupOfFive())).verdict).toBe('ok');
  });

  test('a group that is larger than the inventory is healthy without a visible leader', () => {
    const state = chainfireState(afterPolls(worldWithNodes(3), 4, groupOfFive({ node01: 'follower' })));
    expect(state).toMatchObject({
      verdict: 'ok',
      quorum: { status: 'held', faults: [beyondInventoryFault(5, 3)] },
    });
    expect(chainfireState(afterPolls(worldWithNodes(2), 4, groupOfFive())).quorum).toMatchObject({
      status: 'held',
      needed: 3,
    });
  });

  test('a quorum is unknown while members outside the inventory could supply the missing votes', () => {
    const state = chainfireState(
      afterPolls(afterPolls(worldWithNodes(3), 3, groupOfFive()), 3, groupOfFive({ node03: 'refusing' })),
    );
    expect(state).toMatchObject({ verdict: 'degraded', quorum: { status: 'unknown', votes: 2 } });
    const none = groupOfFive({ node01: 'refusing', node02: 'refusing', node03: 'refusing' });
    expect(
      chainfireState(afterPolls(afterPolls(worldWithNodes(3), 3, groupOfFive()), 3, none)).quorum,
    ).toMatchObject({
      status: 'lost',
      expected: 5,
      votes: 0,
    });
  });

  test('the expected size of a three-member group stays 3 when a single member reports a size of 5 or 1', () => {
    const one = (target: CheckTarget, atMs: number) =>
      target.instance === 'chainfire@node02' ? passingProbe(target, atMs, { cluster_size: 5 }) : undefined;
    expect(chainfireState(afterPolls(worldWithNodes(3), 3, one)).quorum.expected).toBe(3);
    expect(
      chainfireState(
        afterPolls(worldWithNodes(3), 3, respondWithRoles({ node01: 'leader' }, { cluster_size: 1 })),
      ).quorum.expected,
    ).toBe(3);
  });
});

describe('the voters of a group', () => {
  /** Three voters and two learners; the members state how many have a vote. */
  const groupOfFive = (rolesByNode: Roles = {}, size = 3) => {
    const voters: Roles = { node01: 'leader', node02: 'follower', node03: 'follower' };
    return respondWithRoles(
      { ...voters, node04: 'learner', node05: 'learner', ...rolesByNode },
      { cluster_size: size },
    );
  };

  test('learners are healthy, but do not count as voters', () => {
    const state = chainfireState(afterPolls(worldWithNodes(5), 3, groupOfFive()));
    expect(state).toMatchObject({ verdict: 'ok', reason: reasonWithText('3 of 3 votes, leader node01') });
    expect(state.quorum).toMatchObject({
      members: ['node01', 'node02', 'node03'],
      nonVoting: ['node04', 'node05'],
      expected: 3,
      needed: 2,
      votes: 3,
      faults: [],
    });
  });

  test('a group with three voters and two learners holds its quorum with two voters up, but not with one voter', () => {
    const two = afterPolls(
      afterPolls(worldWithNodes(5), 3, groupOfFive()),
      3,
      groupOfFive({ node03: 'refusing' }),
    );
    expect(chainfireState(two).quorum).toMatchObject({ status: 'held', expected: 3, votes: 2 });
    // The same without an earlier poll of all voters.
    expect(
      chainfireState(afterPolls(worldWithNodes(5), 3, groupOfFive({ node03: 'refusing' }))).quorum,
    ).toMatchObject({
      status: 'held',
      expected: 3,
      votes: 2,
    });
    const one = evaluateWorld(afterPolls(two, 3, groupOfFive({ node02: 'refusing', node03: 'refusing' })));
    expect(one.headline.sentence).toBe(lostQuorumSentence('Chainfire', 1, 3, 2));
    // Only the missing voters are causes, not the learners.
    expect(one.causes.flatMap(({ subjects }) => subjects.map(subjectName)).toSorted()).toEqual([
      'chainfire@node02',
      'chainfire@node03',
    ]);
  });

  test('a member is degraded if the topology does not list its reported role as healthy', () => {
    const topologyAcceptingRoles = (...oneOf: readonly [string, ...string[]]): Topology => {
      const known = builtinTopology();
      const services = known.services.map((service) => ({
        ...service,
        checks: service.checks.map((check) =>
          check.kind !== 'https' || !check.json
            ? check
            : {
                ...check,
                fields: check.fields.map((field) =>
                  field.role === 'member-role' ? { ...field, oneOf } : field,
                ),
              },
        ),
      }));
      return { ...known, services };
    };
    const node03Reports = (raft: string) => (target: CheckTarget, atMs: number) =>
      target.instance === 'chainfire@node03' ? passingProbe(target, atMs, { raft }) : undefined;
    const member = (topology: Topology, raft: string) =>
      evaluateWorld(
        afterPolls(worldWithTopology(topology, { nodes: 3 }), 3, node03Reports(raft)),
      ).instances.get('chainfire@node03');
    expect(member(topologyAcceptingRoles('Leader', 'Follower', 'Nonvoter'), 'nonvoter')).toMatchObject({
      verdict: 'ok',
      memberRole: 'learner',
    });
    expect(member(topologyAcceptingRoles('leader', 'follower'), 'learner')).toMatchObject({
      verdict: 'degraded',
      nonVoting: true,
    });
    expect(member(builtinTopology(), 'removed')).toMatchObject({ verdict: 'degraded', nonVoting: true });
  });

  test('a Raft group keeps 3 of 3 votes when a learner refuses connections or becomes unreachable', () => {
    const known = afterPolls(worldWithNodes(5), 3, groupOfFive());
    const state = evaluateWorld(afterPolls(known, 3, groupOfFive({ node05: 'refusing' })));
    expect(state.services.get('chainfire')?.quorum).toMatchObject({
      status: 'held',
      expected: 3,
      votes: 3,
      nonVoting: ['node04', 'node05'],
    });
    expect(state.headline.users).toBe(`${NO_USER_IMPACT}: quorum 3 of 3.`);
    expect(
      evaluateWorld(afterPolls(known, 3, groupOfFive({ node05: 'unreachable' }))).services.get('chainfire')
        ?.quorum,
    ).toMatchObject({ expected: 3, votes: 3 });
  });

  test('a learner that has never been healthy gets no vote when it stops', () => {
    const respondWithLearner =
      (learner: CheckResponder): CheckResponder =>
      (target, atMs) =>
        (target.instance === 'chainfire@node05' ? learner : groupOfFive())(target, atMs);
    const unjoined = afterPolls(
      worldWithNodes(5),
      3,
      respondWithLearner((_, atMs) => unhealthyResponse(atMs, { raft: 'learner' })),
    );
    const stopped = afterPolls(unjoined, 3, groupOfFive({ node05: 'refusing' }));
    expect(chainfireState(stopped).quorum).toMatchObject({ expected: 3, nonVoting: ['node04', 'node05'] });
  });

  test('a member that has never responded is assumed to be a voter', () => {
    const state = chainfireState(afterPolls(worldWithNodes(5), 3, groupOfFive({ node05: 'refusing' })));
    expect(state.quorum).toMatchObject({ status: 'held', expected: 4, needed: 3, votes: 3 });
  });

  test('a group of five with two members down needs three votes, even if the others report a smaller size', () => {
    const voters: Roles = { node04: 'follower', node05: 'follower' };
    const all = afterPolls(worldWithNodes(5), 3, groupOfFive(voters, 5));
    // Some programs state only the number of members that are up.
    const three = afterPolls(all, 3, groupOfFive({ node04: 'refusing', node05: 'refusing' }, 3));
    expect(chainfireState(three).quorum).toMatchObject({ status: 'held', expected: 5, needed: 3, votes: 3 });
    const two = groupOfFive({ node03: 'refusing', node04: 'refusing', node05: 'refusing' }, 2);
    expect(chainfireState(afterPolls(three, 3, two)).quorum).toMatchObject({
      status: 'lost',
      expected: 5,
      votes: 2,
    });
    expect(chainfireState(afterPolls(worldWithNodes(5), 3, two)).quorum).toMatchObject({
      status: 'lost',
      expected: 5,
    });
  });

  test('a promoted learner counts towards the group size, even when its node is unreachable', () => {
    const before = afterPolls(worldWithNodes(5), 3, groupOfFive());
    const promoted = afterPolls(before, 3, groupOfFive({ node04: 'follower' }, 4));
    expect(chainfireState(promoted).quorum).toMatchObject({ expected: 4, needed: 3, votes: 4, faults: [] });
    const unseen = chainfireState(afterPolls(before, 3, groupOfFive({ node04: 'unreachable' }, 4)));
    expect(unseen.quorum).toMatchObject({ expected: 4, needed: 3, votes: 3, status: 'held' });
  });

  test('the leader is assumed to be outside the inventory if all watched members are followers and report no group size', () => {
    const followers = (silent?: string) => (target: CheckTarget, atMs: number) => {
      if (target.service !== 'flaredb') return undefined;
      return target.node === silent
        ? failingProbe(atMs, 'refused')
        : passingProbe(target, atMs, { raft: 'follower' });
    };
    const early = afterPolls(worldWithNodes(2), 3, followers());
    expect(evaluateWorld(early)).toMatchObject({ verdict: 'ok', services: expect.anything() });
    const late = afterPolls(early, 6, followers());
    expect(evaluateWorld(late).services.get('flaredb')).toMatchObject({
      verdict: 'ok',
      quorum: { status: 'held', faults: [{ kind: 'leader-elsewhere' }] },
    });
    // The members outside the inventory may hold the quorum.
    expect(evaluateWorld(afterPolls(late, 3, followers('node02'))).services.get('flaredb')).toMatchObject({
      verdict: 'degraded',
      quorum: { status: 'unknown', votes: 1 },
    });
  });
});

describe('a lost quorum', () => {
  const lost = respondWithRoles({ node01: 'candidate', node02: 'refusing', node03: 'refusing' });

  test('a service with 1 of 3 votes is down, although one member responds', () => {
    const state = chainfireState(afterPolls(healthyWorld(), 2, lost));
    expect(state).toMatchObject({ verdict: 'down', reason: { kind: 'no-quorum', votes: 1, expected: 3 } });
    expect(state.quorum).toMatchObject({ status: 'lost', votes: 1, faults: [{ kind: 'no-leader' }] });
  });

  test('a quorum is lost when two of three members are on unreachable nodes', () => {
    const state = chainfireState(
      afterPolls(healthyWorld(), 2, respondWithRoles({ node02: 'unreachable', node03: 'unreachable' })),
    );
    expect(state.quorum).toMatchObject({ status: 'lost', votes: 1 });
  });

  test('a lost quorum stays lost while its members are starting', () => {
    const world = afterPolls(healthyWorld(), 2, lost);
    const startingUnit = makeUnit('chainfire', {
      active: 'activating',
      sub: 'start',
      inactiveExitMs: NODE_CLOCK_MS - 1000,
    });
    const state = chainfireState(
      withSnapshot(withSnapshot(world, 'node02', [startingUnit]), 'node03', [startingUnit]),
    );
    expect(state.quorum.status).toBe('lost');
  });

  test('a lost quorum is recognised in the first polls when no member is starting', () => {
    expect(chainfireState(afterPolls(worldWithNodes(3), 2, lost)).quorum.status).toBe('lost');
  });
});

test('a lost quorum, a missing leader and stale data are still detected after the local clock is set back by an hour', () => {
  const hourAgo = -3_600_000;
  const electing = respondWithRoles({ node01: 'candidate', node02: 'candidate', node03: 'candidate' });
  const back = afterPolls(afterPoll(healthyWorld(), electing, hourAgo), 2, electing);
  expect(chainfireState(back)).toMatchObject({ verdict: 'down', reason: reasonWithText('no leader') });
  const silent = afterPolls(
    afterPoll(healthyWorld(), () => undefined, hourAgo),
    3,
    respondWithRoles({ node01: 'refusing', node02: 'refusing' }),
  );
  expect(chainfireState(silent)).toMatchObject({
    verdict: 'down',
    reason: { kind: 'no-quorum', votes: 1, expected: 3 },
  });
  const followers = respondWithRoles({ node01: 'follower', node02: 'follower', node03: 'follower' });
  const leaderless = afterPolls(
    afterPoll(healthyWorld(), () => undefined, hourAgo),
    2,
    followers,
  );
  expect(chainfireState(leaderless)).toMatchObject({
    verdict: 'degraded',
    reason: reasonWithText('no leader'),
  });
  const withStaleData = advanceClock(
    afterPoll(healthyWorld(), () => undefined, hourAgo),
    60_000,
  );
  expect(evaluateWorld(withStaleData).verdict).toBe('unknown');
});

describe('a quorum that is not held', () => {
  test('a quorum that was never held is forming, not lost, while its members are starting', () => {
    const silent = respondWithRoles({ node01: 'refusing', node02: 'refusing', node03: 'refusing' });
    const starting = makeUnit('chainfire', {
      active: 'activating',
      sub: 'start',
      inactiveExitMs: NODE_CLOCK_MS - 4000,
    });
    const boot = ['node01', 'node02', 'node03'].reduce(
      (world, node) => withSnapshot(world, node, [starting]),
      afterPolls(worldWithNodes(3), 2, silent),
    );
    expect(chainfireState(boot)).toMatchObject({
      verdict: 'starting',
      reason: reasonWithText('0 of 3 votes, no quorum yet'),
    });
    expect(evaluateWorld(boot).verdict).not.toBe('down');
  });

  test('a lost quorum stays lost while members that have crashed are started again by systemd', () => {
    const silent = afterPolls(
      worldWithNodes(3),
      2,
      respondWithRoles({ node01: 'refusing', node02: 'refusing', node03: 'refusing' }),
    );
    const all = (world: World, facts: Partial<UnitFacts>): World =>
      ['node01', 'node02', 'node03'].reduce(
        (state, node) => withSnapshot(state, node, [makeUnit('chainfire', facts)]),
        world,
      );
    const failed = all(silent, { active: 'failed', sub: 'failed', result: 'exit-code' });
    const lost = { ...failed, previous: evaluateWorld(failed) };
    expect(chainfireState(lost).quorum.status).toBe('lost');
    const starting = { active: 'activating', sub: 'start', inactiveExitMs: NODE_CLOCK_MS - 4000 } as const;
    expect(chainfireState(all(lost, { ...starting, restarts: 1 })).quorum.status).toBe('lost');
    expect(chainfireState(all(lost, { ...starting, restarts: 0 })).quorum.status).toBe('forming');
  });

  test('a quorum that was held before a gap in the data is lost, not forming, while its members are starting', () => {
    const startingUnit = makeUnit('chainfire', {
      active: 'activating',
      sub: 'start',
      inactiveExitMs: NODE_CLOCK_MS - 4000,
    });
    const withStaleData = advanceClock(healthyWorld(), 60_000);
    const back = afterPolls(
      { ...withStaleData, previous: evaluateWorld(withStaleData) },
      2,
      respondWithRoles({ node01: 'refusing', node02: 'refusing', node03: 'refusing' }),
    );
    const world = ['node01', 'node02', 'node03'].reduce(
      (state, node) => withSnapshot(state, node, [startingUnit]),
      back,
    );
    expect(chainfireState(world).quorum.status).toBe('lost');
  });

  test('a quorum is unknown while its members have no data', () => {
    expect(chainfireState(worldWithNodes(3)).quorum.status).toBe('unknown');
    expect(chainfireState(worldWithNodes(3))).toMatchObject({
      verdict: 'unknown',
      reason: reasonWithText('no data yet'),
    });
  });

  test('a quorum is unknown when the data of its members is stale', () => {
    expect(chainfireState(advanceClock(healthyWorld(), 60_000)).quorum).toMatchObject({
      status: 'unknown',
      votes: 0,
    });
  });
});
