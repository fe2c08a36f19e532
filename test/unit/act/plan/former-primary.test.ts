/** Tests when a member of a group with elections may rejoin on a plain yes. It runs on node01, and the primary on node02. */

import { expect, it } from 'vitest';
import { startSafety } from '../../../../src/diagnose/steps/promotion.ts';
import type { Cluster } from '../../../../src/model/cluster.ts';
import { membersOf } from '../../../../src/model/lookup.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { START_MS } from '../../diagnose/world.ts';
import type { Member } from '../exhaustive/model.ts';
import { type ConsoleOpened, MEMBER_UNIT, observedCluster } from '../exhaustive/observe.ts';

const groupWith = (member: Member, opened: ConsoleOpened): Cluster => {
  const others = [
    { role: 'primary', condition: 'healthy' },
    { role: 'replica', condition: 'healthy' },
  ] as const;
  return observedCluster({ kind: 'failover', members: [member, ...others] }, opened);
};

const reasonIn = (cluster: Cluster, unit: Partial<UnitFacts> = {}): string | undefined => {
  const [member] = membersOf(cluster, 'app');
  return member?.unit && startSafety(cluster, { ...member, unit: { ...member.unit, ...unit } }).reason;
};

const FOLLOWS = 'it follows the primary on node02';
const discards = (verb: string): string =>
  `app on node01 ${verb} the primary, and did not stop in order: it discards any writes that node02 lacks when it rejoins`;

it.each<[Member['role'], Member['condition'], ConsoleOpened, string]>([
  ['former primary', 'failed', 'before', discards('was')],
  ['former primary', 'frozen', 'before', discards('was')],
  ['former primary', 'failed', 'after', discards('may have been')],
  ['former primary', 'stopped', 'before', FOLLOWS],
  ['former primary', 'stopped', 'after', FOLLOWS],
  ['replica', 'failed', 'before', FOLLOWS],
])('a %s that has %s, in a console that was opened %s', (role, condition, opened, reason) => {
  expect(reasonIn(groupWith({ role, condition }, opened))).toBe(reason);
});

it.each<[description: string, unit: Partial<UnitFacts>, reason: string]>([
  ['SIGTERM', { execMainCode: 2, exitCode: 15 }, FOLLOWS],
  ['SIGKILL and reset-failed', { execMainCode: 2, exitCode: 9 }, discards('was')],
  ['an error and reset-failed', { execMainCode: 1, exitCode: 1 }, discards('was')],
])('an inactive primary that has ended with %s', (_, unit, reason) => {
  expect(reasonIn(groupWith({ role: 'former primary', condition: 'stopped' }, 'before'), unit)).toBe(reason);
});

it('a member that was never seen counts as a replica if the primary was promoted while it still worked', () => {
  const cluster = groupWith({ role: 'replica', condition: 'failed' }, 'after');
  const promotedAt = (primarySinceMs: number): Cluster => {
    const titles = new Map([['node02', [{ unit: MEMBER_UNIT, invocation: 'first', primarySinceMs }]]]);
    return { ...cluster, facts: { ...cluster.facts, titles } };
  };
  expect(reasonIn(promotedAt(START_MS))).toBe(FOLLOWS);
  expect(reasonIn(promotedAt(START_MS + 60_000))).toBe(discards('may have been'));
  // It may have hung since before the promotion.
  for (const end of [
    { result: 'timeout' },
    { result: 'oom-kill' },
    { result: 'signal', execMainCode: 2, exitCode: 9 },
  ])
    expect(reasonIn(promotedAt(START_MS), end)).toBe(discards('may have been'));
});

it('the last primary is not known to be the last one if it has had a replica that is not watched', () => {
  const members = [
    { role: 'primary', condition: 'failed' },
    { role: 'replica', condition: 'healthy' },
    { role: 'replica', condition: 'healthy' },
  ] as const;
  const cluster = observedCluster({ kind: 'failover', members }, 'before');
  expect(reasonIn(cluster)).toBe('it was the last primary');
  const instances = new Map([...cluster.instances].filter(([, { node }]) => node !== 'node03'));
  expect(reasonIn({ ...cluster, instances })).toMatch(/^the last primary of app is not known/u);
});
