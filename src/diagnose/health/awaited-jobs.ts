/** Follows a queued job of systemd through the jobs after which it is ordered, to the one that runs. Pure. */

import type { OrderedJob } from '../../model/boot-facts.ts';
import type { ClusterFacts, InstanceState } from '../../model/cluster.ts';
import { shownCondition } from '../../model/health-conditions.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { UnitName } from '../../model/topology.ts';
import { type Assessed, withCondition } from './with-condition.ts';

/** The node's jobs, as far as its newest snapshot still has them. */
export const jobsOn = (facts: ClusterFacts, node: NodeName): readonly OrderedJob[] => {
  const { jobs = [] } = facts.jobQueue.get(node) ?? {};
  if (jobs.length === 0) return jobs;
  const queuedUnits = new Set(facts.units.get(node)?.jobs?.map(({ unit }) => unit));
  return jobs.filter(({ unit }) => queuedUnits.has(unit));
};

/**
 * The shortest chain from the job of `unit` to each job that it waits for, directly or not. A running job waits for the
 * units that it starts. Each chain begins with a direct predecessor.
 */
const chainsFrom = (jobs: readonly OrderedJob[], unit: UnitName): readonly (readonly OrderedJob[])[] => {
  const byUnit = new Map(jobs.map((job) => [job.unit, job]));
  const chains = new Map<UnitName, readonly OrderedJob[]>();
  const extend = (job: OrderedJob | undefined, chain: readonly OrderedJob[]): void => {
    for (const next of (job?.running?.starts ?? job?.after ?? []).flatMap((name) => byUnit.get(name) ?? []))
      if (!chains.has(next.unit)) chains.set(next.unit, [...chain, next]);
  };
  extend(byUnit.get(unit), []);
  // A map's iterator also visits the entries that are added meanwhile.
  for (const chain of chains.values()) extend(chain.at(-1), chain);
  return [...chains.values()];
};

/** The running job that has held up the job of `unit` for longest; undefined if there is none. */
export const runningJobBefore = (jobs: readonly OrderedJob[], unit: UnitName): OrderedJob | undefined =>
  chainsFrom(jobs, unit)
    .flatMap((chain) => chain.slice(-1).filter(({ running }) => running !== undefined))
    .toSorted((a, b) => (a.running?.sinceMs ?? Infinity) - (b.running?.sinceMs ?? Infinity))[0];

/** The units of a circular wait, each of which waits for the next, ending with `unit`; undefined if it is in none. */
export const circleOf = (jobs: readonly OrderedJob[], unit: UnitName): readonly UnitName[] | undefined =>
  chainsFrom(jobs, unit)
    .find((chain) => chain.at(-1)?.unit === unit)
    ?.map((job) => job.unit);

/** Names the running job in the reason of each instance whose start is queued behind units that are not watched. */
export const withAwaitedJobs = <T extends Assessed & Pick<InstanceState, 'node' | 'unit'>>(
  members: readonly T[],
  facts: ClusterFacts,
): readonly T[] => {
  if (facts.jobQueue.size === 0) return members;
  return members.map((member) => {
    const { reason, node, unit } = member;
    if (reason?.kind !== 'waiting' || reason.unit !== undefined || unit === undefined) return member;
    const job = runningJobBefore(jobsOn(facts, node), unit.unit);
    return withCondition(
      member,
      'boot',
      job && { ...shownCondition(member), reason: { ...reason, unit: job.unit } },
    );
  });
};
