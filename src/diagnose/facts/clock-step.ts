/** Corrects the facts after the local clock was set back: timestamps in the future would keep old facts fresh. */
import type { CheckFacts, ClusterFacts } from '../../model/cluster.ts';
import type { NodeUnits, ProbeResult } from '../../model/observation.ts';

const noLater = <T extends { readonly atMs: number }>(seen: T, nowMs: number): T =>
  seen.atMs <= nowMs ? seen : { ...seen, atMs: nowMs };

const resultsNoLater = (facts: CheckFacts, nowMs: number): CheckFacts => {
  const { last, lastOk, lastAnswer, firstFailure, lastFailure } = facts;
  const at = (result: ProbeResult): ProbeResult => noLater(result, nowMs);
  return {
    ...facts,
    ...(last && { last: at(last) }),
    ...(lastOk && { lastOk: at(lastOk) }),
    ...(lastAnswer && { lastAnswer: at(lastAnswer) }),
    ...(firstFailure && { firstFailure: at(firstFailure) }),
    ...(lastFailure && { lastFailure: at(lastFailure) }),
  };
};

const pushesNoLater = (snapshot: NodeUnits, nowMs: number): NodeUnits =>
  snapshot.pushedMs === undefined
    ? snapshot
    : {
        ...snapshot,
        pushedMs: new Map([...snapshot.pushedMs].map(([unit, atMs]) => [unit, Math.min(atMs, nowMs)])),
      };

/**
 * Moves every timestamp later than `nowMs` to `nowMs`, so that the facts age from now on. The readings of the nodes'
 * clocks are dropped, because they were taken against the old local time.
 */
export const clockSetBack = (facts: ClusterFacts, nowMs: number): ClusterFacts => ({
  ...facts,
  startedAtMs: Math.min(facts.startedAtMs, nowMs),
  checks: new Map([...facts.checks].map(([id, known]) => [id, resultsNoLater(known, nowMs)])),
  units: new Map(
    [...facts.units].map(([node, snapshot]) => [node, pushesNoLater(noLater(snapshot, nowMs), nowMs)]),
  ),
  clocks: new Map(),
});
