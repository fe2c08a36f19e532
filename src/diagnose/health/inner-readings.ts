/** Looks up what the process titles and the known log lines say about the present run of an instance. Pure. */

import type { ClusterFacts, InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { KnownLines } from '../../model/known-lines.ts';
import type { InternalFault, TitleReading } from '../../model/unit-internals.ts';
import { isUp } from '../../model/unit-state.ts';

type Member = Pick<InstanceState, 'node' | 'unit'>;
type OfRun = Pick<TitleReading, 'unit' | 'invocation'>;

const isSameRun = (one: OfRun, other: OfRun): boolean =>
  one.unit === other.unit && (one.invocation ?? other.invocation) === other.invocation;

const ofPresentRun = <Reading extends OfRun>(readings: readonly Reading[] | undefined, { unit }: Member) =>
  unit && isUp(unit) ? readings?.find((reading) => isSameRun(reading, unit)) : undefined;

export const titlesOf = (member: Member, facts: ClusterFacts): TitleReading | undefined =>
  ofPresentRun(facts.titles.get(member.node), member);

export const knownLinesOf = (member: Member, facts: ClusterFacts): KnownLines | undefined =>
  ofPresentRun(facts.logErrors.get(member.node)?.known, member);

/** The faults that the known lines on a node show, without those that a process title has ended. */
export const loggedFaultsOn = (
  facts: ClusterFacts,
  node: NodeName,
): readonly (OfRun & { readonly fault: InternalFault })[] =>
  (facts.logErrors.get(node)?.known ?? []).flatMap(({ unit, invocation, faults }) => {
    const run = { unit, invocation };
    const ended = facts.titles.get(node)?.find((reading) => isSameRun(reading, run))?.endedFaults;
    return faults.flatMap((fault) => (ended?.includes(fault.kind) ? [] : { ...run, fault }));
  });

/** The faults of an instance that are only warnings, one of each kind. A logged one comes with its line. */
export const innerWarningsOf = (member: Member, facts: ClusterFacts): readonly InternalFault[] => {
  const logged = loggedFaultsOn(facts, member.node).filter((reading) => ofPresentRun([reading], member));
  const faults = [titlesOf(member, facts), ...logged].flatMap((one) =>
    one?.fault?.warning ? one.fault : [],
  );
  return [...new Map(faults.map((fault) => [fault.kind, fault])).values()];
};
