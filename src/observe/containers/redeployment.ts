/** Keeps a container that worked in that state while a new one takes its place, so that a deployment is no incident. */

import type { UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import { isRunning, runsMainCommand } from '../../model/unit-state.ts';

/**
 * How long a successor may take, from when its predecessor was last seen to work, ms: to be started, to answer on its
 * published ports, and to pass its first health check, which Docker by default runs after 30 s.
 */
const REPLACEMENT_MS = { toStart: 20_000, toAnswer: 25_000, toPass: 50_000 };

export const asBeingReplaced = (facts: UnitFacts): UnitFacts =>
  facts.container ? { ...facts, container: { ...facts.container, isBeingReplaced: true } } : facts;

type Working = { readonly facts: UnitFacts; readonly atMs: number };

/** The facts that stand for a successor which has not failed, `ageMs` after its predecessor was last seen to work. */
const standInFor = (successor: UnitFacts, predecessor: UnitFacts, ageMs: number): UnitFacts => {
  const hasProcess = successor.mainPid !== undefined;
  if (ageMs >= (hasProcess ? REPLACEMENT_MS.toPass : REPLACEMENT_MS.toStart)) return successor;
  const facts = hasProcess ? { ...successor, active: predecessor.active, sub: predecessor.sub } : predecessor;
  return ageMs < REPLACEMENT_MS.toAnswer ? asBeingReplaced(facts) : facts;
};

/**
 * Returns a function that corrects the facts of one node's containers. Its `nowMs` is monotonic. `failsChecks` means
 * that the instance is unhealthy, which the true state then explains.
 */
export const createRedeploymentFilter = () => {
  const lastWorking = new Map<UnitName, Working>();
  return (facts: UnitFacts, nowMs: number, failsChecks = false): UnitFacts => {
    const before = lastWorking.get(facts.unit);
    if (before !== undefined && before.facts.container?.scope !== facts.container?.scope) {
      const ageMs = nowMs - before.atMs;
      const isOnItsWay = runsMainCommand(facts) || (isRunning(facts) && ageMs < REPLACEMENT_MS.toAnswer);
      if (isOnItsWay && !failsChecks && !facts.restarts) return standInFor(facts, before.facts, ageMs);
    }
    if (isRunning(facts) && facts.container?.unhealthy === undefined)
      lastWorking.set(facts.unit, { facts, atMs: nowMs });
    else lastWorking.delete(facts.unit);
    return facts;
  };
};
