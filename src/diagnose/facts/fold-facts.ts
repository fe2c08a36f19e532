/** Reducer: folds observations into what is remembered about a cluster. It computes no verdicts. */

import type { CheckFacts, ClockReading, ClusterFacts, PushedEvents, Sample } from '../../model/cluster.ts';
import type { HostReadings } from '../../model/host.ts';
import type { CheckTarget, NodeName } from '../../model/inventory.ts';
import type {
  LinkState,
  NodeRights,
  NodeUnits,
  Observation,
  ProbeFailureKind,
  ProbeResult,
  UnitRelations,
} from '../../model/observation.ts';
import { share } from '../../model/share.ts';
import type { UnitName } from '../../model/topology.ts';
import { isAnswer, readAnswer } from './answer.ts';
import { clockSetBack } from './clock-step.ts';
import { withReading } from './host-samples.ts';
import { continueFrom, NOTHING_PUSHED, withPushed, withUnit } from './pushed-events.ts';

/** Poll results kept per check, and clock readings kept per node: two minutes at the default interval. */
export const HISTORY_LENGTH = 60;

/** The facts before the first poll. `observe` ignores checks and nodes that are not in `targets` and `nodes`. */
export const emptyFacts = (
  targets: readonly CheckTarget[],
  nodes: readonly { readonly name: NodeName }[],
  startedAtMs: number,
): ClusterFacts => ({
  startedAtMs,
  checks: new Map(
    targets.map((target) => [target.id, { target, failuresInRow: 0, passesInRow: 0, history: [] }]),
  ),
  units: new Map(),
  clocks: new Map(),
  links: new Map(nodes.map((node) => [node.name, { state: 'none' }])),
  pushed: new Map(),
  relations: new Map(),
  conditions: new Map(),
  starts: new Map(),
  hosts: new Map(),
  rights: new Map(),
});

/** A node and its ssh target. With another ssh target it counts as a different machine. */
type Known = { readonly name: NodeName; readonly ssh?: string };

type Changed = { readonly before: readonly Known[]; readonly now: readonly Known[] };

/** The nodes that exist before and after the change, with the same ssh target. */
export const stayingNodes = ({ before, now }: Changed): ReadonlySet<NodeName> =>
  new Set(
    now.flatMap(({ name, ssh }) => {
      const known = before.find((node) => node.name === name);
      return known !== undefined && known.ssh === ssh ? [name] : [];
    }),
  );

/** The target without its schedule and thresholds. Two targets that are equal in this send the same request. */
const askedOf = ({ spec, ...target }: CheckTarget) => {
  const {
    slowMs: _slow,
    intervalMs: _interval,
    timeoutMs: _timeout,
    fall: _fall,
    rise: _rise,
    ...asked
  } = spec;
  return { ...target, spec: asked };
};

/** Facts after a configuration change: kept for unchanged checks and nodes, empty for all others. */
export const carriedFacts = (
  facts: ClusterFacts,
  targets: readonly CheckTarget[],
  nodes: Changed,
): ClusterFacts => {
  const staying = stayingNodes(nodes);
  const kept = <T>(of: ReadonlyMap<NodeName, T>): ReadonlyMap<NodeName, T> =>
    new Map([...of].filter(([name]) => staying.has(name)));
  const fresh = emptyFacts(targets, nodes.now, facts.startedAtMs);
  return {
    startedAtMs: facts.startedAtMs,
    checks: new Map(
      [...fresh.checks].map(([id, empty]) => {
        const known = facts.checks.get(id);
        if (known === undefined) return [id, empty];
        if (share(known.target, empty.target) === known.target) return [id, known];
        // Only the schedule or a threshold has changed: the old results stay valid and are judged anew.
        const asks = askedOf(known.target);
        return [id, share(asks, askedOf(empty.target)) === asks ? { ...known, target: empty.target } : empty];
      }),
    ),
    units: kept(facts.units),
    clocks: kept(facts.clocks),
    links: new Map([...fresh.links, ...kept(facts.links)]),
    pushed: kept(facts.pushed),
    relations: kept(facts.relations),
    conditions: kept(facts.conditions),
    starts: kept(facts.starts),
    hosts: kept(facts.hosts),
    rights: kept(facts.rights),
  };
};

/**
 * Why a result counts as a failure; undefined: it passes. An answer in time that reports a problem is a failure, too.
 */
export const failureOf = ({ spec }: CheckTarget, result: ProbeResult): ProbeFailureKind | undefined => {
  if (!result.ok) return result.failure.kind;
  return readAnswer(spec, result).reason?.kind === 'answer' ? 'body' : undefined;
};

export const sampleOf = ({ atMs, phases }: ProbeResult, failure: ProbeFailureKind | undefined): Sample => {
  const { totalMs, lateMs } = phases;
  return {
    atMs,
    ok: failure === undefined,
    totalMs,
    lateMs,
    failure,
  };
};

const append = <T>(kept: readonly T[], next: T): readonly T[] => [
  ...(kept.length < HISTORY_LENGTH ? kept : kept.slice(1 - HISTORY_LENGTH)),
  next,
];

/** The facts after one more result. */
export const keepVerdicts = (facts: CheckFacts, result: ProbeResult): CheckFacts => {
  const failure = failureOf(facts.target, result);
  const next = {
    ...facts,
    last: result,
    ...((result.ok || isAnswer(result.failure.kind)) && { lastAnswer: result }),
    history: append(facts.history, sampleOf(result, failure)),
  };
  if (failure === undefined)
    return { ...next, lastOk: result, failuresInRow: 0, passesInRow: facts.passesInRow + 1 };
  return {
    ...next,
    failuresInRow: facts.failuresInRow + 1,
    passesInRow: 0,
    firstFailure: facts.failuresInRow === 0 ? result : (facts.firstFailure ?? result),
    lastFailure: result,
  };
};

/** A reboot resets the monotonic clock, so readings from an earlier boot are dropped. */
const readClock = (
  readings: readonly ClockReading[] = [],
  known: NodeUnits | undefined,
  snapshot: NodeUnits,
): readonly ClockReading[] => {
  const { atMs, monotonicMs } = snapshot;
  if (monotonicMs === undefined) return [];
  const isSameBoot = known?.bootId === snapshot.bootId && monotonicMs >= (readings.at(-1)?.monotonicMs ?? 0);
  return append(isSameBoot ? readings : [], { atMs, monotonicMs });
};

/** When the last connection ended. */
const goneAt = (
  known: LinkState | undefined,
  link: Exclude<LinkState, { readonly state: 'none' }>,
): number | undefined => {
  if (known === undefined || known.state === 'none') return undefined;
  return known.state === 'up' && link.state !== 'up' ? link.sinceMs : known.goneMs;
};

/** While a link reconnects, it keeps the reason of the last failure and the time when the last connection ended. */
const retried = (known: LinkState | undefined, link: LinkState): LinkState => {
  if (link.state === 'none') return link;
  const goneMs = goneAt(known, link);
  const next = goneMs === undefined ? link : { ...link, goneMs };
  if (next.state !== 'connecting') return next;
  const after =
    known?.state === 'failed' ? known.failure : known?.state === 'connecting' ? known.after : undefined;
  return after === undefined ? next : { ...next, after };
};

/**
 * Folds a batch of observations into the facts. Each map that changes is copied once; if none changes, the same object
 * is returned. Observations about unknown checks or nodes are ignored. An observation older than the last one of its
 * check or node means that the wall clock was set back: the earlier facts then count as observed at that moment.
 */
export const observe = (facts: ClusterFacts, observations: readonly Observation[]): ClusterFacts => {
  let checks: Map<string, CheckFacts> | undefined;
  let units: Map<NodeName, NodeUnits> | undefined;
  let clocks: Map<NodeName, readonly ClockReading[]> | undefined;
  let links: Map<NodeName, LinkState> | undefined;
  let pushed: Map<NodeName, PushedEvents> | undefined;
  let relations: Map<NodeName, readonly UnitRelations[]> | undefined;
  let conditions: Map<NodeName, ReadonlyMap<UnitName, string>> | undefined;
  let starts: Map<NodeName, ReadonlyMap<UnitName, readonly number[]>> | undefined;
  let hosts: Map<NodeName, HostReadings> | undefined;
  let rights: Map<NodeName, NodeRights> | undefined;

  const folded = (): ClusterFacts => ({
    startedAtMs: facts.startedAtMs,
    checks: (checks as ClusterFacts['checks'] | undefined) ?? facts.checks,
    units: units ?? facts.units,
    clocks: clocks ?? facts.clocks,
    links: links ?? facts.links,
    pushed: pushed ?? facts.pushed,
    relations: relations ?? facts.relations,
    conditions: conditions ?? facts.conditions,
    starts: starts ?? facts.starts,
    hosts: hosts ?? facts.hosts,
    rights: rights ?? facts.rights,
  });
  // Observations of one check or node arrive in the order in which they were made.
  const afterSetBack = (atMs: number, index: number): ClusterFacts =>
    observe(clockSetBack(folded(), atMs), observations.slice(index));

  for (const [index, observation] of observations.entries()) {
    switch (observation.kind) {
      case 'probe': {
        const known = (checks ?? facts.checks).get(observation.check);
        if (known === undefined) break;
        const { atMs } = observation.result;
        if (atMs < (known.last?.atMs ?? -Infinity)) return afterSetBack(atMs, index);
        checks ??= new Map(facts.checks);
        checks.set(observation.check, keepVerdicts(known, observation.result));
        break;
      }
      case 'units': {
        if (!facts.links.has(observation.node)) break;
        const known = (units ?? facts.units).get(observation.node);
        const { atMs } = observation.snapshot;
        if (atMs < (known?.atMs ?? -Infinity)) return afterSetBack(atMs, index);
        units ??= new Map(facts.units);
        units.set(observation.node, continueFrom(observation.snapshot, known));
        clocks ??= new Map(facts.clocks);
        clocks.set(observation.node, readClock(clocks.get(observation.node), known, observation.snapshot));
        break;
      }
      case 'link': {
        const known = (links ?? facts.links).get(observation.node);
        if (known === undefined) break;
        links ??= new Map(facts.links);
        links.set(observation.node, retried(known, observation.link));
        break;
      }
      case 'relations': {
        if (!facts.links.has(observation.node)) break;
        // Relations hardly ever change. Keeping the old object saves a new comparison with the topology.
        const known = (relations ?? facts.relations).get(observation.node);
        if (share(known, observation.units) === known) break;
        relations ??= new Map(facts.relations);
        relations.set(observation.node, observation.units);
        break;
      }
      case 'conditions': {
        const { node, asked, unmet } = observation;
        if (!facts.links.has(node)) break;
        const known = (conditions ?? facts.conditions).get(node) ?? new Map<UnitName, string>();
        const others = [...known].filter(([unit]) => !asked.includes(unit));
        if (known.size === others.length && unmet.size === 0) break;
        conditions ??= new Map(facts.conditions);
        conditions.set(node, new Map([...others, ...unmet]));
        break;
      }
      case 'starts':
        if (!facts.links.has(observation.node)) break;
        starts ??= new Map(facts.starts);
        starts.set(observation.node, observation.starts);
        break;
      case 'host': {
        if (!facts.links.has(observation.node)) break;
        hosts ??= new Map(facts.hosts);
        hosts.set(observation.node, withReading(hosts.get(observation.node), observation.host));
        break;
      }
      case 'rights': {
        if (!facts.links.has(observation.node)) break;
        // A failed query does not erase rights that are already known.
        if (observation.rights.by === 'unknown' && (rights ?? facts.rights).has(observation.node)) break;
        rights ??= new Map(facts.rights);
        rights.set(observation.node, observation.rights);
        break;
      }
      case 'unit': {
        const known = (units ?? facts.units).get(observation.node);
        const next = known && withUnit(known, observation.unit, observation.atMs);
        if (next === undefined || next === known) break;
        units ??= new Map(facts.units);
        units.set(observation.node, next);
        break;
      }
      case 'job-end':
      case 'log':
      case 'feed': {
        if (!facts.links.has(observation.node)) break;
        pushed ??= new Map(facts.pushed);
        pushed.set(observation.node, withPushed(pushed.get(observation.node) ?? NOTHING_PUSHED, observation));
        break;
      }
      default: {
        const never: never = observation;
        return never;
      }
    }
  }

  const isUnchanged = [checks, units, links, pushed, relations, conditions, starts, hosts, rights].every(
    (changed) => changed === undefined,
  );
  return isUnchanged ? facts : folded();
};
