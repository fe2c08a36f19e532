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
import { fail, judged, pass, rounds, sick, type World, worldOf } from '../diagnose/world.ts';

const healthy = (): World => rounds(worldOf(3), 3);
const between = (before: World | undefined, after: World, nextSeq = 1): ClusterEvent[] =>
  diffEvents(before === undefined ? undefined : judged(before), judged(after), nextSeq);
const said = (events: readonly ClusterEvent[]): string[] =>
  events.map(({ subject, from, to, reason }) => {
    const who =
      subject.kind === 'instance'
        ? targetName(subject)
        : subject.kind === 'cluster'
          ? 'cluster'
          : subject.name;
    return `${who} ${from ?? '-'} → ${to}: ${reason}`;
  });
const unreachable = (target: CheckTarget, atMs: number) =>
  target.node === 'node02' ? fail(atMs, 'timeout') : undefined;

describe('cluster events', () => {
  test('are empty when nothing has changed', () => {
    const world = healthy();
    expect(between(world, world)).toEqual([]);
  });

  test('start with one line for each quorum and one for the healthy cluster', () => {
    expect(said(between(undefined, worldOf(3)))).toEqual([]);
    expect(said(between(worldOf(3), healthy()))).toEqual([
      'chainfire unknown → ok: has quorum, 3 of 3 votes, leader node01',
      'flaredb unknown → ok: has quorum, 3 of 3 votes, leader node01',
      `cluster unknown → ok: ${healthySentence(9, 3)}`,
    ]);
  });

  test('are empty while new checks have no answer yet', () => {
    expect(said(between(healthy(), worldOf(3)))).toEqual([]);
  });

  test('do not repeat that the cluster is healthy once the new checks have answered', () => {
    const events = between(worldOf(3), healthy());
    const repeated = (earlier: readonly ClusterEvent[]) =>
      said(events.filter((event) => isRepetition(event, earlier)));
    expect(repeated(events)).toEqual([`cluster unknown → ok: ${healthySentence(9, 3)}`]);
    expect(repeated([])).toEqual([]);
    const outage = between(healthy(), rounds(healthy(), 3, unreachable));
    expect(repeated([...outage, ...events])).toEqual([]);
  });

  test('say nothing of an instance before each of its checks was answered', () => {
    const start = worldOf(3);
    const half = rounds({ ...start, targets: start.targets.filter(({ spec }) => spec.kind !== 'dns') }, 1);
    const begun = { ...half, targets: start.targets };
    expect(said(between(start, begun)).join()).not.toContain('flashdns');
    expect(said(between(begun, rounds(begun, 1))).join()).not.toContain('flashdns');
  });

  test('report an instance that fails and recovers, with consecutive numbers', () => {
    const down = rounds(healthy(), 2, (target, atMs) =>
      target.instance === 'fiberlb@node02' ? fail(atMs, 'refused') : undefined,
    );
    const fell = between(healthy(), down, 7);
    expect(said(fell)).toEqual([
      'fiberlb@node02 ok → down: refused',
      `cluster ok → degraded: ${downSentence('FiberLB', 'node02', 'refused')}`,
    ]);
    expect(fell.map((event) => event.seq)).toEqual([7, 8]);
    expect(new Set(fell.map((event) => event.atMs))).toEqual(new Set([down.nowMs]));
    expect(said(between(down, rounds(down, 1)))).toEqual([
      'fiberlb@node02 down → ok: ',
      `cluster degraded → ok: ${healthySentence(9, 3)}`,
    ]);
  });

  test('report an unreachable node once, and its return once', () => {
    const gone = rounds(healthy(), 2, unreachable);
    expect(said(between(healthy(), gone))).toEqual([
      'node02 ok → down: unreachable, 9 instances affected',
      `cluster ok → degraded: ${unreachableNode('node02')}, which affects 9 instances. Quorum holds, 2 of 3.`,
    ]);
    const back = rounds(gone, 1, (target, atMs) =>
      target.instance === 'iam@node02' ? pass(target, atMs, { status: 'unhealthy' }) : undefined,
    );
    expect(said(between(gone, back))).toEqual([
      'node02 down → degraded: reachable again',
      'iam@node02 unknown → degraded: status unhealthy',
    ]);
  });

  test('say nothing of an instance while its silence is not certain', () => {
    const well = healthy();
    // Nothing has come from the other nodes since.
    const alone = { ...well, targets: well.targets.filter(({ node }) => node === 'node02') };
    const silent = { ...rounds(alone, 2, unreachable), targets: well.targets };
    const { instances } = judged(silent);
    expect(instances.get('iam@node02')?.reason).toEqual({ kind: 'asked-again' });
    expect(said(between(well, silent)).join()).not.toContain('iam');
    expect(said(between(silent, rounds(silent, 1))).join()).not.toContain('iam');
  });

  test('report a lost quorum after the changes of its members', () => {
    const lost = rounds(healthy(), 2, (target, atMs) => {
      if (target.service !== 'chainfire') return undefined;
      return target.node === 'node01' ? sick(atMs, { raft: 'candidate' }) : fail(atMs, 'refused');
    });
    const lines = said(between(healthy(), lost));
    expect(lines.slice(0, 3)).toEqual([
      'chainfire@node01 ok → degraded: 503 no leader',
      'chainfire@node02 ok → down: refused',
      'chainfire@node03 ok → down: refused',
    ]);
    expect(lines).toContain(`chainfire ok → down: ${noQuorum(1, 3)}`);
    expect(lines.at(-1)).toBe(`cluster ok → down: ${lostQuorumSentence('Chainfire', 1, 3, 2)}`);
  });

  test('report two leaders even when all members vote', () => {
    const split = rounds(healthy(), 2, (target, atMs) =>
      target.instance === 'chainfire@node02' ? pass(target, atMs, { raft: 'leader' }) : undefined,
    );
    expect(said(between(healthy(), split))).toEqual([
      `chainfire@node01 ok → degraded: ${twoLeaders('node01', 'node02')}`,
      `chainfire@node02 ok → degraded: ${twoLeaders('node01', 'node02')}`,
      `chainfire ok → down: ${twoLeaders('node01', 'node02')}`,
      `cluster ok → down: ${twoLeadersSentence('Chainfire', 'node01', 'node02')}`,
    ]);
  });

  test('report a member that states a different group size', () => {
    const odd = rounds(healthy(), 2, (target, atMs) =>
      target.instance === 'chainfire@node02' ? pass(target, atMs, { cluster_size: 5 }) : undefined,
    );
    expect(said(between(healthy(), odd))).toEqual([
      'chainfire@node02 ok → degraded: says 5 members, most say 3',
      'cluster ok → degraded: Chainfire is degraded: sizes differ: 5, 3.',
    ]);
  });
});
