/**
 * Tests a split Raft group, whose members contradict each other: several claim to lead, or they report different
 * group sizes. The group is chainfire of the built-in topology, and node01 leads by default. Polls are 2 s apart, and
 * each check passes unless the test overrides its result.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { countVerdicts } from '../../../../src/diagnose/health/rollup.ts';
import { remainingSplitText } from '../../../../src/diagnose/health/split.ts';
import { nextSteps } from '../../../../src/diagnose/next-steps.ts';
import { causeText } from '../../../../src/diagnose/reasons/cause-text.ts';
import { concurrentLeadersText, sizeText } from '../../../../src/diagnose/reasons/group-text.ts';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import { diffEvents } from '../../../../src/history/events.ts';
import { targetName } from '../../../../src/model/actions/action-name.ts';
import type { Cluster, ClusterEvent } from '../../../../src/model/cluster.ts';
import { subjectName } from '../../../../src/model/finding.ts';
import { serves } from '../../../../src/model/health-conditions.ts';
import { causeOf } from '../../../../src/model/lookup.ts';
import { caseCount } from '../../../helpers/cases.ts';
import { reasonWithText } from '../../../helpers/reason-matcher.ts';
import { lostQuorumSentence, NO_USER_IMPACT, noQuorum, pattern } from '../../../helpers/screen-text.ts';
import {
  advanceClock,
  afterPolls,
  type CheckResponder,
  evaluateWorld,
  failingProbe,
  passingProbe,
  unhealthyResponse,
  withObservations,
  worldWithNodes,
} from '../world.ts';

const NODES = ['node01', 'node02', 'node03', 'node04', 'node05'];

const arbitraryMember = fc.record({
  raft: fc.constantFrom('leader', 'follower', 'gone'),
  size: fc.constantFrom(5, 5, 5, 4),
});

test('a member that is one of two leaders or reports a different group size is degraded, although its checks pass', async () => {
  const before = afterPolls(worldWithNodes(5), 3);
  const kinds = new Set<string>();
  const quorumStatuses = new Set<string>();
  await fc.assert(
    fc.property(fc.array(arbitraryMember, { minLength: 5, maxLength: 5 }), (memberReports) => {
      const world = afterPolls(before, 2, (target, atMs) => {
        const report = memberReports[NODES.indexOf(target.node)];
        if (target.service !== 'chainfire' || report === undefined) return undefined;
        return report.raft === 'gone'
          ? failingProbe(atMs, 'refused')
          : passingProbe(target, atMs, { raft: report.raft, cluster_size: report.size });
      });
      const { services, instances, nodes, counts, causes } = evaluateWorld(world);
      const { quorum } = services.get('chainfire') ?? {};
      const rivals = quorum?.faults.flatMap((one) => (one.kind === 'two-leaders' ? one.nodes : [])) ?? [];
      if (rivals.length > 0) quorumStatuses.add(quorum?.status ?? '');
      for (const one of instances.values()) {
        if (one.conditions.group === undefined) continue;
        kinds.add(one.conditions.group.reason?.kind ?? '');
        expect(one).toMatchObject({ service: 'chainfire', verdict: 'degraded' });
        expect(serves(one)).toBe(true);
        expect(one.checks.every(({ verdict }) => verdict === 'ok')).toBe(true);
        expect(nodes.get(one.node)?.verdict).not.toBe('ok');
        expect(causeOf({ causes }, one)).toMatchObject({ kind: 'split-brain' });
      }
      for (const node of rivals)
        expect(instances.get(`chainfire@${node}`)?.conditions.group?.reason?.kind).toBe('two-leaders');
      expect(counts).toEqual(countVerdicts(instances.values()));
    }),
    { numRuns: caseCount(80) },
  );
  expect([...kinds].toSorted()).toEqual(['odd-size', 'two-leaders']);
  expect([...quorumStatuses].toSorted()).toEqual(['held', 'lost']);
});

test('when one of two leaders steps down, the other is healthy at once, without a new poll', () => {
  const split = afterPolls(afterPolls(worldWithNodes(3), 3), 2, (target, atMs) =>
    target.instance === 'chainfire@node03' ? passingProbe(target, atMs, { raft: 'leader' }) : undefined,
  );
  expect(split.previous?.counts.degraded).toBe(2);
  const soonAfter = advanceClock(split, 100);
  const polledTargets = soonAfter.targets.filter(({ instance }) => instance === 'chainfire@node03');
  const agreed = withObservations(
    soonAfter,
    polledTargets.map((target) => ({
      kind: 'probe',
      check: target.id,
      result: passingProbe(target, soonAfter.nowMs),
    })),
  );
  expect(evaluateWorld(agreed).counts.degraded).toBe(0);
});

/** Five members: the first two lead, and those in `downNodes` refuse connections. */
const twoLeadersWithout =
  (...downNodes: readonly string[]): CheckResponder =>
  (target, atMs) => {
    if (target.instance === 'flaredb@node01' && downNodes.length > 2)
      return unhealthyResponse(atMs, { raft: 'follower' });
    if (target.service !== 'chainfire') return undefined;
    if (downNodes.includes(target.node)) return failingProbe(atMs, 'refused');
    return target.node === 'node02' ? passingProbe(target, atMs, { raft: 'leader' }) : undefined;
  };

const eventLines = (events: readonly ClusterEvent[]): readonly string[] =>
  events.flatMap(({ subject, from, to, reason }) => {
    if (subject.kind === 'node' || subject.kind === 'cluster') return [];
    return [`${subject.kind === 'instance' ? targetName(subject) : subject.name} ${from} → ${to}: ${reason}`];
  });

const chainfireEventsBetween = (before: Cluster, after: Cluster): readonly string[] =>
  eventLines(diffEvents(before, after, 1)).filter((line) => line.startsWith('chainfire'));

describe('two leaders whose group loses its quorum', () => {
  const split = afterPolls(afterPolls(worldWithNodes(5), 3), 3, twoLeadersWithout('node04', 'node05'));
  const lost = afterPolls(split, 3, twoLeadersWithout('node03', 'node04', 'node05'));
  const before = evaluateWorld(split);
  const after = evaluateWorld(lost);

  test('two competing leaders remain reported as two leaders after their group loses its quorum', () => {
    expect(before.services.get('chainfire')?.quorum?.status).toBe('held');
    expect(after.services.get('chainfire')).toMatchObject({
      verdict: 'down',
      reason: { kind: 'no-quorum', votes: 2, expected: 5 },
      quorum: { status: 'lost' },
    });
    for (const node of ['node01', 'node02']) {
      expect(after.instances.get(`chainfire@${node}`)).toMatchObject({
        verdict: 'degraded',
        conditions: { group: { reason: { kind: 'two-leaders' } } },
        reason: reasonWithText('two leaders: node01, node02'),
      });
    }
  });

  test('when a group with two leaders loses its quorum, the events report the loss without repeating the two leaders', () => {
    expect(chainfireEventsBetween(before, after)).toEqual([
      'chainfire@node03 ok → down: refused',
      `chainfire down → down: ${noQuorum(2, 5)}`,
    ]);
    // In the other order, too, each change is reported once.
    const alone = afterPolls(afterPolls(worldWithNodes(5), 3), 3, (target, atMs) =>
      target.service === 'chainfire' && target.node > 'node02' ? failingProbe(atMs, 'refused') : undefined,
    );
    expect(
      chainfireEventsBetween(
        evaluateWorld(alone),
        evaluateWorld(afterPolls(alone, 3, twoLeadersWithout('node03', 'node04', 'node05'))),
      ),
    ).toEqual([
      'chainfire@node01 ok → degraded: two leaders: node01, node02',
      'chainfire@node02 ok → degraded: two leaders: node01, node02',
    ]);
  });

  test('when a group with two leaders loses its quorum, the missing members are the cause, not the leaders', () => {
    const { headline, causes, instances } = after;
    expect(headline.sentence).toBe(lostQuorumSentence('Chainfire', 2, 5, 3));
    const missingMembersCause = causes.find(({ subjects }) =>
      subjects.map(subjectName).includes('chainfire@node03'),
    );
    expect(missingMembersCause).toMatchObject({ verdict: 'down' });
    expect(headline.cause).toContain(missingMembersCause?.where);
    for (const one of instances.values()) {
      if (one.blockedBy?.service === 'chainfire')
        expect(causeOf({ causes }, one)?.id).toBe(missingMembersCause?.id);
    }
    expect([...instances.values()].some((one) => one.blockedBy?.service === 'chainfire')).toBe(true);
  });
});

test('two leaders are reported even when the other members have no new data', () => {
  const split = afterPolls(afterPolls(worldWithNodes(5), 3), 3, twoLeadersWithout());
  // From here on only the two leaders are polled, and the other members become stale.
  let partlyPolled = split;
  for (let times = 0; times < 12; times += 1) {
    const next = advanceClock(partlyPolled, 2000);
    const polledTargets = next.targets.filter(({ node }) => node === 'node01' || node === 'node02');
    const polled = withObservations(
      next,
      polledTargets.map((target) => {
        const result = twoLeadersWithout()(target, next.nowMs) ?? passingProbe(target, next.nowMs);
        return { kind: 'probe', check: target.id, result };
      }),
    );
    partlyPolled = { ...polled, previous: evaluateWorld(polled) };
  }
  const state = evaluateWorld(partlyPolled);
  expect(state.services.get('chainfire')).toMatchObject({
    verdict: 'down',
    reason: reasonWithText('two leaders: node01, node02'),
    quorum: { status: 'unknown' },
  });
  expect(state.instances.get('chainfire@node01')).toMatchObject({
    verdict: 'degraded',
    conditions: { group: { reason: { kind: 'two-leaders' } } },
  });
  expect(
    chainfireEventsBetween(evaluateWorld(split), state).filter((line) => !line.includes('unknown')),
  ).toEqual([]);
});

test('a group with three leaders is described as "3 leaders", with their nodes', () => {
  expect(concurrentLeadersText(['node01', 'node02'])).toBe('two leaders: node01, node02');
  const three = afterPolls(afterPolls(worldWithNodes(5), 3), 3, (target, atMs) =>
    target.service === 'chainfire' && target.node < 'node04'
      ? passingProbe(target, atMs, { raft: 'leader' })
      : undefined,
  );
  const expectedReason = '3 leaders: node01, node02, node03';
  expect(reasonText(evaluateWorld(three).services.get('chainfire')?.reason)).toBe(expectedReason);
  expect(reasonText(evaluateWorld(three).instances.get('chainfire@node02')?.reason)).toBe(expectedReason);
});

describe('a member with a different group size', () => {
  const worldWithSizes = (...sizes: readonly number[]) =>
    afterPolls(afterPolls(worldWithNodes(sizes.length), 3), 3, (target, atMs) => {
      if (target.service !== 'chainfire') return undefined;
      return passingProbe(target, atMs, { cluster_size: sizes[NODES.indexOf(target.node)] });
    });
  /** The reasons of the dissenting members and the cause, if the nodes report these group sizes. */
  const sizeMessages = (...sizes: readonly number[]): readonly string[] => {
    const { instances, causes } = evaluateWorld(worldWithSizes(...sizes));
    const dissenters = [...instances.values()].filter(
      ({ conditions }) => conditions.group?.reason?.kind === 'odd-size',
    );
    const why = causes.flatMap((cause) =>
      cause.kind === 'split-brain' ? [`${cause.where}: ${causeText(cause)}`] : [],
    );
    return [...dissenters.map(({ node, reason }) => `${node} ${reasonText(reason)}`), ...why];
  };

  test('a member that disagrees about the group size is reported with both its own count and the count of the majority', () => {
    expect(sizeMessages(5, 5, 5, 5, 4)).toEqual([
      'node05 says 4 members, most say 5',
      'chainfire on node05: says 4 members, most say 5',
    ]);
    expect(sizeMessages(5, 5, 5, 4, 4)).toEqual([
      'node04 says 4 members, most say 5',
      'node05 says 4 members, most say 5',
      'chainfire on node04, node05: say 4 members, most say 5',
    ]);
    expect(sizeMessages(5, 5, 5, 4, 3)).toEqual([
      'node04 says 4 members, most say 5',
      'node05 says 3 members, most say 5',
      'chainfire on node04, node05: say 4 and 3 members, most say 5',
    ]);
  });

  test('a member that disagrees about the group size keeps its vote, and users are not affected', () => {
    const world = worldWithSizes(5, 5, 5, 5, 4);
    const { services, headline } = evaluateWorld(world);
    expect(services.get('chainfire')?.quorum?.votes).toBe(5);
    expect(headline.users).toMatch(pattern`^${NO_USER_IMPACT}`);
  });

  test('when no group size has a majority, each dissenting member is reported with the sizes that the others state', () => {
    expect(sizeMessages(5, 5, 4, 4)).toEqual([
      'node01 says 5 members, others say 4',
      'node02 says 5 members, others say 4',
      'node03 says 4 members, others say 5',
      'node04 says 4 members, others say 5',
      'chainfire on node[01-04]: say 5 and 4 members',
    ]);
    expect(sizeMessages(5, 5, 6, 7, 8).at(-1)).toBe(
      'chainfire on node03, node04, node05: say 8, 7 and 6 members, others say 5',
    );
    expect(sizeText(['node01'], new Map([['node01', 1]]))).toBe('says 1 member');
    const group = (...sizes: readonly number[]) =>
      evaluateWorld(worldWithSizes(...sizes)).services.get('chainfire');
    expect(remainingSplitText(group(5, 5, 4, 4))).toBe('sizes still differ: 5, 4');
    expect(remainingSplitText(group(5, 5, 5, 5, 5))).toBe('');
  });
});

test('proposes to restart only the member that reports a smaller group than the others', () => {
  const world = afterPolls(worldWithNodes(3, ['chainfire']), 20, (target, atMs) =>
    target.node === 'node03' ? passingProbe(target, atMs, { cluster_size: 2 }) : undefined,
  );
  expect(nextSteps(evaluateWorld(world)).flatMap(({ action }) => action ?? [])).toMatchObject([
    { verb: 'restart', target: { service: 'chainfire', node: 'node03' } },
  ]);
});
