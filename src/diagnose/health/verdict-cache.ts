/**
 * Caches the results of evaluating a cluster's health, because the evaluation runs after every poll and few facts
 * change. Facts are immutable, so a result is reused while its inputs are the same objects and time alone cannot change
 * it. An instance is one service on one node, a `Placement` is its position in the lists, and a `NodeContext` is what
 * the instances of a node have in common. The cache never changes a result.
 */

import type { ClusterFacts, ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { RESULT_NAMES } from '../../model/collector-results.ts';
import type { InstanceId, Inventory, NodeName } from '../../model/inventory.ts';
import type { Memory } from '../../model/memory-schema.ts';
import { reuseEqualEntries, reuseIfEqual } from '../../model/structural-sharing.ts';
import type { Placement, Placements } from '../../model/topology/placements.ts';
import { isActivating, isStopping, SNAPSHOT_FRESH_MS, snapshotIfFresh } from '../../model/unit-state.ts';
import { staleAfterMs } from './check-verdict.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';
import type { EvaluationInput, NodeContext } from './evaluation-input.ts';
import { responsesUnderLag } from './outdated-responses.ts';

const reportsNetworkFault = ({ processStats }: ClusterFacts): boolean =>
  [...processStats.values()].some(
    ({ unanswered, roundTripMs }) => unanswered.length > 0 || roundTripMs !== undefined,
  );

/**
 * Every node whose checks, snapshot, clock readings, ssh connection or collected results changed. The result may
 * contain unchanged nodes, too.
 */
export const nodesWithNewFacts = (
  { nodes }: Inventory,
  previousFacts: ClusterFacts,
  facts: ClusterFacts,
): ReadonlySet<NodeName> => {
  const changedNodes = new Set<NodeName>();
  // A node's report of unanswered connections changes the verdicts of other nodes.
  const affectsOtherNodes =
    previousFacts.processStats !== facts.processStats &&
    (reportsNetworkFault(previousFacts) || reportsNetworkFault(facts));
  if (previousFacts.startedAtMs !== facts.startedAtMs || affectsOtherNodes)
    return new Set(nodes.map(({ name }) => name));
  for (const [id, check] of facts.checks)
    if (previousFacts.checks.get(id) !== check) changedNodes.add(check.target.node);
  const addChangedNodes = <T>(
    previous: ReadonlyMap<NodeName, T>,
    current: ReadonlyMap<NodeName, T>,
  ): void => {
    if (previous === current) return;
    for (const { name } of nodes) if (previous.get(name) !== current.get(name)) changedNodes.add(name);
  };
  addChangedNodes(previousFacts.units, facts.units);
  addChangedNodes(previousFacts.clocks, facts.clocks);
  addChangedNodes(previousFacts.connections, facts.connections);
  addChangedNodes(previousFacts.hosts, facts.hosts);
  for (const name of RESULT_NAMES) addChangedNodes<unknown>(previousFacts[name], facts[name]);
  return changedNodes;
};

type CachedInstance = {
  readonly instance: EvaluatedInstance;
  /** From this moment on, time alone may change the verdict; -Infinity: it always may. */
  readonly untilMs: number;
};

/** The results of one evaluation, by placement or by node. */
type Results = {
  readonly contexts: readonly NodeContext[];
  /** Each instance evaluated on its own, before its dependencies may explain it. */
  readonly standalone: readonly CachedInstance[];
  /** Each instance after the other instances are considered. */
  readonly members: readonly EvaluatedInstance[];
  readonly instances: readonly InstanceState[];
};

type CacheEntry = Results & {
  readonly health: ClusterHealth;
  readonly facts: ClusterFacts;
  readonly placements: Placements;
};

const NO_RESULTS: Results = { contexts: [], standalone: [], members: [], instances: [] };

/** The map is weak, so that an entry is freed together with the evaluation that it belongs to. */
const entries = new WeakMap<ClusterHealth | Memory, CacheEntry>();

/** Lets an evaluation that begins with this memory reuse the results behind `health`. */
export const keepResultsFor = (memory: Memory, health: ClusterHealth): void => {
  const entry = entries.get(health);
  if (entry !== undefined) entries.set(memory, entry);
};

/** True when the context stays the same until its node has new facts, whatever the time. */
const isIndependentOfTime = (context: NodeContext): boolean => {
  const { areAllChecksSilent, awaitsFirstPoll, power, isUndecided, steps, joining, hasRunningStep } = context;
  const hasNoSteps = !hasRunningStep && steps.length + joining.length === 0;
  return !areAllChecksSilent && !awaitsFirstPoll && !power && !isUndecided && hasNoSteps;
};

/**
 * True when time alone changes the text of a verdict. A healthy or down instance keeps its text until its data is too
 * old, except while systemd counts the seconds until its next attempt, or of its stop.
 */
const changesWithTime = ({ verdict, reason, unit, ageMs }: EvaluatedInstance): boolean => {
  // The instance has no data that could become stale.
  if (reason?.kind === 'unseen' && ageMs === undefined && unit === undefined) return false;
  if (verdict === 'ok') return reason?.kind === 'certificate-expiring';
  return verdict !== 'down' || isActivating(unit) || isStopping(unit);
};

/**
 * Until when an instance's verdict is valid without new facts; -Infinity: it is not. The text of a starting instance
 * counts seconds; a healthy or down instance depends only on the age of its data.
 */
export const validUntilMs = (
  instance: EvaluatedInstance,
  { node, checks }: Placement,
  { facts, options, nowMs }: EvaluationInput,
): number => {
  if (changesWithTime(instance)) return Number.NEGATIVE_INFINITY;
  let untilMs = Number.POSITIVE_INFINITY;
  let newestMs: number | undefined;
  let shortestIntervalMs: number | undefined;
  for (const id of checks) {
    const check = facts.checks.get(id);
    const intervalMs = check?.target.spec.intervalMs ?? options.intervalMs;
    shortestIntervalMs = Math.min(shortestIntervalMs ?? intervalMs, intervalMs);
    const last = check?.last;
    if (last === undefined) continue;
    newestMs = Math.max(newestMs ?? last.atMs, last.atMs);
    untilMs = Math.min(untilMs, last.atMs + staleAfterMs(last, intervalMs, options.lag) + 1);
  }
  if (newestMs !== undefined && instance.ageMs !== undefined) {
    untilMs = Math.min(untilMs, newestMs + instance.ageMs + (shortestIntervalMs ?? options.intervalMs));
  }
  const snapshot = snapshotIfFresh(facts.units.get(node), nowMs);
  if (snapshot !== undefined) untilMs = Math.min(untilMs, snapshot.atMs + SNAPSHOT_FRESH_MS + 1);
  const responses = responsesUnderLag({ checkIds: checks, checks: facts.checks, snapshot, options });
  for (const { outdatedFromMs } of responses) untilMs = Math.min(untilMs, outdatedFromMs);
  const { certificateNotAfterMs: endMs } = instance;
  if (endMs !== undefined) untilMs = Math.min(untilMs, endMs - options.certificateWarnMs);
  return untilMs;
};

/**
 * Opens the cache of the previous evaluation. Each lookup returns a result that is still valid, or undefined. Nothing
 * is reused after a change of placements or options, or after the clock was set back.
 */
export const cacheFor = (input: EvaluationInput, placements: Placements) => {
  const { inventory, facts, options, nowMs } = input;
  const entry = input.previous && entries.get(input.previous);
  const previous = entry?.health;
  const isUsable =
    entry?.placements === placements && previous?.options === options && previous.atMs <= nowMs;
  const lastResults = isUsable ? entry : { ...NO_RESULTS, facts };
  const changedNodes = nodesWithNewFacts(inventory, lastResults.facts, facts);
  const hasNewFacts = ({ node, checks }: Placement): boolean =>
    changedNodes.has(node) &&
    (lastResults.facts.units.get(node) !== facts.units.get(node) ||
      lastResults.facts.clocks.get(node) !== facts.clocks.get(node) ||
      checks.some((id) => lastResults.facts.checks.get(id) !== facts.checks.get(id)));

  return {
    /** The previous result, whose parts are reused if they are equal to the new ones. */
    previous,

    /**
     * The context of a node. A new one that equals the last is replaced by it, so that the node's instances stay valid.
     */
    context: (name: NodeName, nodeIndex: number, evaluate: () => NodeContext): NodeContext => {
      const context = lastResults.contexts[nodeIndex];
      const isValid = context && isIndependentOfTime(context) && !changedNodes.has(name);
      return isValid ? context : reuseIfEqual(context, evaluate());
    },

    /** The cached verdict of an instance on its own facts, before its group and dependencies are considered. */
    standalone: (placement: Placement, context: NodeContext): CachedInstance | undefined => {
      const cached = lastResults.standalone[placement.index];
      const isValid =
        cached && nowMs < cached.untilMs && lastResults.contexts[placement.nodeIndex] === context;
      return isValid && !hasNewFacts(placement) ? cached : undefined;
    },

    /** The published state of a completely evaluated instance. */
    instance: (member: EvaluatedInstance, index: number): InstanceState | undefined =>
      member === lastResults.members[index] ? lastResults.instances[index] : undefined,

    /**
     * The instances by id. Copying the last map and replacing the changed entries is faster than building a new one.
     */
    instancesById: (instances: readonly InstanceState[]): ReadonlyMap<InstanceId, InstanceState> => {
      const changed = instances.filter((instance, index) => instance !== lastResults.instances[index]);
      if (isUsable && previous && changed.length === 0) return previous.instances;
      const byId = new Map(isUsable ? previous?.instances : undefined);
      for (const instance of changed) byId.set(instance.id, instance);
      return isUsable ? byId : reuseEqualEntries(previous?.instances, byId);
    },

    /** The state of a node, given its context and the states of all instances. */
    node: (name: NodeName, nodeIndex: number, context: NodeContext, instances: readonly InstanceState[]) =>
      lastResults.contexts[nodeIndex] === context &&
      lastResults.facts.connections.get(name) === facts.connections.get(name) &&
      placements.byNode[nodeIndex]?.every(({ index }) => lastResults.instances[index] === instances[index])
        ? previous?.nodes.get(name)
        : undefined,

    keep: (health: ClusterHealth, results: Results): void => {
      entries.set(health, { ...results, health, facts, placements });
    },
  };
};
