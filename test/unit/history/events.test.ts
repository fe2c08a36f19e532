/**
 * Tests the history events that `diffEvents` derives from two consecutive states of a simulated three-node cluster.
 */
import { describe, expect, test } from 'vitest';
import { diffEvents, isRepetition } from '../../../src/history/events.ts';
import { targetName } from '../../../src/model/actions/action-name.ts';
import type { ClusterEvent } from '../../../src/model/cluster.ts';
import type { CheckTarget } from '../../../src/model/inventory.ts';
import {
  downSentence,
  healthySentence,
  lostQuorumSentence,
  noQuorum,
  twoLeaders,
  twoLeadersSentence,
  unreachableNode,
} from '../../helpers/screen-text.ts';
import {
  afterPolls,
  evaluateWorld,
  failingProbe,
  passingProbe,
  unhealthyResponse,
  type World,
  worldWithNodes,
} from '../diagnose/world.ts';

const healthy = (): World => afterPolls(worldWithNodes(3), 3);
const eventsBetween = (before: World | undefined, after: World, nextSeq = 1): ClusterEvent[] =>
  diffEvents(before === undefined ? undefined : evaluateWorld(before), evaluateWorld(after), nextSeq);
/** Formats each event as `subject from → to: reason`. */
const eventTexts = (events: readonly ClusterEvent[]): string[] =>
  events.map(({ subject, from, to, reason }) => {
    const subjectName =
      subject.kind === 'instance'
        ? targetName(subject)
        : subject.kind === 'cluster'
          ? 'cluster'
          : subject.name;
    return `${subjectName} ${from ?? '-'} → ${to}: ${reason}`;
  });
const node02TimesOut = (target: CheckTarget, atMs: number) =>
  target.node === 'node02' ? failingProbe(atMs, 'timeout') : undefined;

describe('cluster events', () => {
  test('an unchanged cluster produces no events', () => {
    const world = healthy();
    expect(eventsBetween(world, world)).toEqual([]);
  });

  test('the first results from a healthy cluster produce one event for each quorum and one event for the cluster', () => {
    expect(eventTexts(eventsBetween(undefined, worldWithNodes(3)))).toEqual([]);
    expect(eventTexts(eventsBetween(worldWithNodes(3), healthy()))).toEqual([
      'chainfire unknown → ok: has quorum, 3 of 3 votes, leader node01',
      'flaredb unknown → ok: has quorum, 3 of 3 votes, leader node01',
      `cluster unknown → ok: ${healthySentence(9, 3)}`,
    ]);
  });

  test('no events are produced while new checks have no result yet', () => {
    expect(eventTexts(eventsBetween(healthy(), worldWithNodes(3)))).toEqual([]);
  });

  test('a second "cluster is healthy" event counts as a repetition unless an outage came in between', () => {
    const events = eventsBetween(worldWithNodes(3), healthy());
    const repetitionsOf = (earlier: readonly ClusterEvent[]) =>
      eventTexts(events.filter((event) => isRepetition(event, earlier)));
    expect(repetitionsOf(events)).toEqual([`cluster unknown → ok: ${healthySentence(9, 3)}`]);
    expect(repetitionsOf([])).toEqual([]);
    const outage = eventsBetween(healthy(), afterPolls(healthy(), 3, node02TimesOut));
    expect(repetitionsOf([...outage, ...events])).toEqual([]);
  });

  test('a healthy instance whose first check results arrive in different polls produces no events', () => {
    const start = worldWithNodes(3);
    const withoutDnsResults = afterPolls(
      { ...start, targets: start.targets.filter(({ spec }) => spec.kind !== 'dns') },
      1,
    );
    const partlyPolled = { ...withoutDnsResults, targets: start.targets };
    expect(eventTexts(eventsBetween(start, partlyPolled)).join()).not.toContain('flashdns');
    expect(eventTexts(eventsBetween(partlyPolled, afterPolls(partlyPolled, 1))).join()).not.toContain(
      'flashdns',
    );
  });

  test('cluster events report the failure and the recovery of an instance, with consecutive sequence numbers', () => {
    const down = afterPolls(healthy(), 2, (target, atMs) =>
      target.instance === 'fiberlb@node02' ? failingProbe(atMs, 'refused') : undefined,
    );
    const failureEvents = eventsBetween(healthy(), down, 7);
    expect(eventTexts(failureEvents)).toEqual([
      'fiberlb@node02 ok → down: refused',
      `cluster ok → degraded: ${downSentence('FiberLB', 'node02', 'refused')}`,
    ]);
    expect(failureEvents.map((event) => event.seq)).toEqual([7, 8]);
    expect(new Set(failureEvents.map((event) => event.atMs))).toEqual(new Set([down.nowMs]));
    expect(eventTexts(eventsBetween(down, afterPolls(down, 1)))).toEqual([
      'fiberlb@node02 down → ok: ',
      `cluster degraded → ok: ${healthySentence(9, 3)}`,
    ]);
  });

  test('a node that becomes unreachable and returns produces one node event each time, not an event per instance', () => {
    const nodeDown = afterPolls(healthy(), 2, node02TimesOut);
    expect(eventTexts(eventsBetween(healthy(), nodeDown))).toEqual([
      'node02 ok → down: unreachable, 9 instances affected',
      `cluster ok → degraded: ${unreachableNode('node02')}, which affects 9 instances. Quorum holds, 2 of 3.`,
    ]);
    const nodeBack = afterPolls(nodeDown, 1, (target, atMs) =>
      target.instance === 'iam@node02' ? passingProbe(target, atMs, { status: 'unhealthy' }) : undefined,
    );
    expect(eventTexts(eventsBetween(nodeDown, nodeBack))).toEqual([
      'node02 down → degraded: reachable again',
      'iam@node02 unknown → degraded: status unhealthy',
    ]);
  });

  test('an instance whose timeouts are not confirmed yet produces no events', () => {
    const healthyCluster = healthy();
    // Nothing has come from the other nodes since.
    const onlyNode02Polled = {
      ...healthyCluster,
      targets: healthyCluster.targets.filter(({ node }) => node === 'node02'),
    };
    const silent = { ...afterPolls(onlyNode02Polled, 2, node02TimesOut), targets: healthyCluster.targets };
    const { instances } = evaluateWorld(silent);
    expect(instances.get('iam@node02')?.reason).toEqual({ kind: 'rechecking' });
    expect(eventTexts(eventsBetween(healthyCluster, silent)).join()).not.toContain('iam');
    expect(eventTexts(eventsBetween(silent, afterPolls(silent, 1))).join()).not.toContain('iam');
  });

  test('cluster events report a lost quorum after the changes of its members', () => {
    const quorumLost = afterPolls(healthy(), 2, (target, atMs) => {
      if (target.service !== 'chainfire') return undefined;
      return target.node === 'node01'
        ? unhealthyResponse(atMs, { raft: 'candidate' })
        : failingProbe(atMs, 'refused');
    });
    const lines = eventTexts(eventsBetween(healthy(), quorumLost));
    expect(lines.slice(0, 3)).toEqual([
      'chainfire@node01 ok → degraded: 503 no leader',
      'chainfire@node02 ok → down: refused',
      'chainfire@node03 ok → down: refused',
    ]);
    expect(lines).toContain(`chainfire ok → down: ${noQuorum(1, 3)}`);
    expect(lines.at(-1)).toBe(`cluster ok → down: ${lostQuorumSentence('Chainfire', 1, 3, 2)}`);
  });

  test('cluster events report two leaders even when all members vote', () => {
    const splitBrain = afterPolls(healthy(), 2, (target, atMs) =>
      target.instance === 'chainfire@node02' ? passingProbe(target, atMs, { raft: 'leader' }) : undefined,
    );
    expect(eventTexts(eventsBetween(healthy(), splitBrain))).toEqual([
      `chainfire@node01 ok → degraded: ${twoLeaders('node01', 'node02')}`,
      `chainfire@node02 ok → degraded: ${twoLeaders('node01', 'node02')}`,
      `chainfire ok → down: ${twoLeaders('node01', 'node02')}`,
      `cluster ok → down: ${twoLeadersSentence('Chainfire', 'node01', 'node02')}`,
    ]);
  });

  test('cluster events report a member that states a different group size', () => {
    const sizeMismatch = afterPolls(healthy(), 2, (target, atMs) =>
      target.instance === 'chainfire@node02' ? passingProbe(target, atMs, { cluster_size: 5 }) : undefined,
    );
    expect(eventTexts(eventsBetween(healthy(), sizeMismatch))).toEqual([
      'chainfire@node02 ok → degraded: says 5 members, most say 3',
      'cluster ok → degraded: Chainfire is degraded: sizes differ: 5, 3.',
    ]);
  });
});
