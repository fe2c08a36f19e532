/**
 * Creates one polling task for each collector of each node. A collector reads one subject from a node, such as its
 * disks. It runs on a schedule, or when a trigger fires, such as a login or a new fault. Fault collectors are those
 * that gather evidence about a failure.
 */

import { isDeepStrictEqual } from 'node:util';
import PQueue from 'p-queue';
import { nodesToDiagnose } from '../diagnose/clues/clues.ts';
import { focusOn } from '../diagnose/focus.ts';
import type { Cluster } from '../model/cluster.ts';
import type { Finding } from '../model/finding.ts';
import type { NodeName } from '../model/inventory.ts';
import type { NodeUnits, Observation } from '../model/observation.ts';
import { RARE_INTERVAL_MS, STABLE_INTERVAL_MS } from '../model/topology/check-schedule.ts';
import { isFailing } from '../model/unit-state.ts';
import {
  type Collected,
  type CollectRequest,
  runsAtFault,
  type Trigger,
  type ViewData,
} from '../observe/collect/collector.ts';
import type { NodeCollector } from '../observe/poll/node-collector.ts';
import type { PollTask } from '../observe/poll/poller.ts';
import { waitAtMost } from '../observe/ssh/wait.ts';
import { trace } from '../observe/trace.ts';
import type { PollTaskOptions } from './poll-options.ts';

/** The id of a collector's task. The task of the snapshot has the name `units`. */
export const taskId = (node: NodeName, collector: string): string => `${node}#${collector}`;

/** A fault collector that gets no result is retried this many times, once after each later snapshot. */
const RETRIES = 3;

/** The shortest time between two runs of a fault collector that a daemon-reload or `repeatsWhile` repeats. */
const COLLECTOR_COOLDOWN_MS = 15_000;

/** For how long the result of a costly collector also serves for the further effects of a cause, ms. */
const COSTLY_RESULT_MS = 60_000;

/** For this long after a new cause, the evidence that it has called for is drawn at once, ms. */
const NEW_CAUSE_MS = 5000;

/** These triggers query all nodes, so they share a queue. A confirmation queries few nodes, and bypasses it. */
const VIEW_TRIGGERS: readonly Trigger[] = ['events', 'units-view', 'past'];

const VIEW_CONCURRENCY = 8;

/** A call of `collect` that waits for the next run, which fills in `data`. */
type WaitingCaller = { readonly trigger: Trigger; readonly request: CollectRequest; data?: ViewData };

/** Combines the requests of several callers: their plans are joined, and for other fields the last caller wins. */
const mergeRequests = (callers: readonly WaitingCaller[]): CollectRequest => {
  const requests = callers.map(({ request }) => request);
  return Object.assign({}, ...requests, { plans: requests.flatMap(({ plans = [] }) => plans) });
};

const nodesWithFailingUnit = ({ facts }: Cluster): readonly NodeName[] =>
  [...facts.units].flatMap(([node, { units }]) => (units.some(isFailing) ? node : []));

/** Returns a key whose change makes a fault count as new. A recurring fault keeps its key. */
const faultKey = ({ id, kind, where, recurrence }: Finding): string =>
  recurrence ? id : `${id} ${kind} ${where}`;

/** A collector on one node, and the requests for its next run. */
type CollectorState = NodeCollector['collectors'][number] & {
  readonly id: string;
  readonly callers: WaitingCaller[];
  /** A run at `dueMs` or later, which stays pending until it has a result or no retries are left. */
  pending?: { readonly trigger: Trigger; readonly dueMs: number; readonly retries: number };
  lastRunMs: number;
  /** Whether its last run got a result. */
  hasResult?: boolean;
  /** Its last observation, which may not have reached the facts yet. */
  lastObservation?: Observation;
};

/**
 * Runs the collectors of a trigger on one node, and resolves when they have ended. Their observations go to the facts,
 * and other results to the caller. A node that is not connected gives none. Never rejects.
 */
export type Collect = (node: NodeName, trigger: Trigger, request?: CollectRequest) => Promise<ViewData>;

/** The tasks of the collectors, and the functions that trigger them. */
export const collectorTasks = ({
  config: { topology },
  nodes,
  probe,
  clock,
  observe,
  isActionWaiting,
  cluster,
  pollNow,
  stability,
  isOnce,
}: PollTaskOptions) => {
  const collectorsByNode = new Map(
    nodes.map(({ node: { name: node }, collectors }) => [
      node,
      collectors.map(
        (definition): CollectorState => ({
          ...definition,
          id: taskId(node, definition.name),
          callers: [],
          lastRunMs: -Infinity,
        }),
      ),
    ]),
  );
  const collectorsOn = (node: NodeName): readonly CollectorState[] => collectorsByNode.get(node) ?? [];
  const triggeredCollectors = (node: NodeName, trigger: Trigger) =>
    collectorsOn(node).filter((collector) => collector.dueAt?.includes(trigger));
  const viewQueue = new PQueue({ concurrency: VIEW_CONCURRENCY });
  /** The nodes whose pending collectors wait for the evaluation of their first snapshot. */
  const nodesAwaitingSnapshot = new Set<NodeName>();
  let knownFaultKeys: ReadonlySet<string> = new Set();
  /** When a cause was last new, or a first fault appeared; monotonic ms. */
  let newCauseMs = -Infinity;
  /** Whether somebody waits for the result of a run: its callers, or an operator who has just seen a new cause. */
  const isAwaited = (callers: readonly WaitingCaller[], pending: CollectorState['pending']): boolean =>
    callers.length > 0 || (pending !== undefined && clock.monotonic() - newCauseMs < NEW_CAUSE_MS);
  /** Whether the collector has run since then. Further faults are most likely effects of that cause. */
  const coversCause = ({ hasResult, lastRunMs }: CollectorState): boolean =>
    hasResult === true && lastRunMs >= newCauseMs;

  /** When a run for this trigger is due: when its cooldown ends, if it has one, and otherwise at once (-Infinity). */
  const dueMsOf = (collector: CollectorState, trigger: Trigger): number => {
    const isCostlyFault = trigger === 'fault' && collector.isCostly === true;
    if (isCostlyFault && coversCause(collector)) return collector.lastRunMs + COSTLY_RESULT_MS;
    return trigger === 'reload' || isCostlyFault ? collector.lastRunMs + COLLECTOR_COOLDOWN_MS : -Infinity;
  };
  /** Marks a run as pending, unless one is pending already and due no later. */
  const scheduleRun = (collector: CollectorState, trigger: Trigger): void => {
    const dueMs = dueMsOf(collector, trigger);
    const replacesPendingRun = (trigger === 'fault' && !collector.isCostly) || trigger === 'events';
    if (collector.pending && collector.pending.dueMs <= dueMs && !replacesPendingRun) return;
    collector.pending = { trigger, dueMs, retries: RETRIES };
  };
  /** Starts the node's pending runs that are due, or defers them until its first snapshot is in the facts. */
  const runPending = (node: NodeName): void => {
    const dueCollectors = collectorsOn(node).filter(
      ({ pending }) => pending && pending.dueMs <= clock.monotonic(),
    );
    if (dueCollectors.length === 0) return;
    if (cluster().facts.units.has(node)) void pollNow(dueCollectors.map(({ id }) => id));
    else nodesAwaitingSnapshot.add(node);
  };
  /** Runs the collectors of a trigger on one node. Fault collectors wait for its first snapshot, and are retried. */
  const fire = (node: NodeName, trigger: Trigger): void => {
    const dueCollectors = triggeredCollectors(node, trigger);
    void pollNow(dueCollectors.filter((collector) => !runsAtFault(collector)).map(({ id }) => id));
    for (const collector of dueCollectors.filter(runsAtFault)) scheduleRun(collector, trigger);
    runPending(node);
  };
  const collect: Collect = async (node, trigger, request = {}) => {
    const results = triggeredCollectors(node, trigger).map(
      async ({ id, callers, isNeededBy = () => true, maxWaitMs }) => {
        const plans = request.plans?.filter((plan) => isNeededBy(plan, cluster(), focusOn(cluster(), node)));
        if (plans?.length === 0) return undefined;
        const caller: WaitingCaller = { trigger, request: { ...request, plans } };
        callers.push(caller);
        const run = pollNow([id]);
        await (maxWaitMs === undefined ? run : waitAtMost(run, maxWaitMs));
        return caller.data;
      },
    );
    return Object.assign({}, ...(await Promise.all(results)));
  };

  /** Whether the facts already hold this result, which then need not be evaluated or recorded. */
  const isInFacts = (observation: Observation): boolean =>
    'response' in observation &&
    isDeepStrictEqual(cluster().facts[observation.kind].get(observation.node), observation.response);
  /** Passes the observation on, unless the facts hold it and no different one is still on its way to them. */
  const report = (collector: CollectorState, observation: Observation, isUrgent: boolean): void => {
    trace({ kind: 'collected', observation });
    if (isInFacts(observation) && isInFacts(collector.lastObservation ?? observation)) return;
    collector.lastObservation = observation;
    // During a fault, most readings differ a little from the last, and the next tick of the clock is near.
    const isUpdate = cluster().headline.verdict !== 'ok' && !isUrgent;
    const isRoutine =
      !isFirstOfKind(observation) && (isUpdate || collector.isRoutine?.(observation) === true);
    observe(observation, isRoutine && !isActionWaiting?.());
  };
  const isFirstOfKind = (result: Collected | undefined): boolean =>
    result !== undefined && 'response' in result && !cluster().facts[result.kind].has(result.node);
  /** Runs a collector once, for all callers that have come before. Resolves with whether it got a result. */
  const runCollector = async (
    { node, blindSpots }: NodeCollector,
    collector: CollectorState,
    signal: AbortSignal,
  ) => {
    const pending = collector.pending;
    const callers = collector.callers.splice(0);
    collector.pending = undefined;
    collector.lastRunMs = clock.monotonic();
    const request = { ...mergeRequests(callers), probe };
    const read = async () => (signal.aborted ? undefined : collector.collect(signal, request));
    const requesters = [pending, ...callers].filter((requester) => requester !== undefined);
    const isForView = requesters.some(({ trigger }) => VIEW_TRIGGERS.includes(trigger));
    const result = await (isForView ? viewQueue.add(read) : read());
    // `suppliesCollector` reports data that this collector has read, so it runs before the first result is used.
    if (collector.suppliesCollector && isFirstOfKind(result))
      await pollNow([taskId(node.name, collector.suppliesCollector)]);
    if (signal.aborted) return false;
    if (result === undefined && pending?.retries)
      collector.pending ??= { ...pending, retries: pending.retries - 1 };
    const spots = blindSpots();
    if (!isDeepStrictEqual(spots, cluster().facts.blindSpots.get(node.name) ?? []))
      observe({ kind: 'blindSpots', node: node.name, response: spots }, !isActionWaiting?.());
    if (result?.kind === 'view') for (const caller of callers) caller.data = result.data;
    else if (result) report(collector, result, isAwaited(callers, pending));
    collector.hasResult = result !== undefined;
    return collector.hasResult;
  };

  /** Without services, discovery is about to replace these tasks, and would have to share the nodes with them. */
  const isPremature = ({ callers }: CollectorState): boolean =>
    topology.services.length === 0 && callers.length === 0;
  const taskOf = (nodeCollector: NodeCollector, collector: CollectorState): PollTask => ({
    id: collector.id,
    intervalMs: collector.everyMs ?? Infinity,
    nextIntervalMs: () => {
      if (!stability?.isStable(nodeCollector.node.name) || !collector.maySlowDown())
        return collector.everyMs ?? Infinity;
      return collector.changesRarely && collector.hasResult ? RARE_INTERVAL_MS : STABLE_INTERVAL_MS;
    },
    run: async (signal) => isPremature(collector) || runCollector(nodeCollector, collector, signal),
  });

  /** Schedules the collectors that must be repeated in the present state of the cluster. Returns whether there are any. */
  const scheduleRepeats = ({ node }: NodeCollector): boolean => {
    const repeated = collectorsOn(node.name).filter(({ repeatsWhile }) =>
      repeatsWhile?.(cluster(), node, focusOn(cluster(), node.name)),
    );
    // The trigger `reload` is used for its cooldown; no daemon-reload need have happened.
    for (const collector of repeated) scheduleRun(collector, 'reload');
    return repeated.length > 0;
  };

  return {
    all: nodes.flatMap((nodeCollector) =>
      collectorsOn(nodeCollector.node.name).map((collector) => taskOf(nodeCollector, collector)),
    ),
    fire,
    collect,
    slowedCollectorsOn: (node: NodeName) =>
      collectorsOn(node).flatMap((collector) => (collector.maySlowDown() ? collector.id : [])),
    /** Runs the collectors that a new snapshot has made due. */
    afterSnapshot: (
      nodeCollector: NodeCollector,
      snapshot: NodeUnits,
      previous: NodeUnits | undefined,
    ): void => {
      // In a one-shot command, nothing else starts the periodic collectors.
      const isFirstRun = (collector: CollectorState): boolean =>
        isOnce === true &&
        previous === undefined &&
        collector.everyMs !== undefined &&
        !runsAtFault(collector);
      const dueCollectors = collectorsOn(nodeCollector.node.name).filter(
        (collector) => isFirstRun(collector) || collector.isDue?.(snapshot, previous, nodeCollector),
      );
      for (const { id } of dueCollectors) void pollNow([id]);
      scheduleRepeats(nodeCollector);
      runPending(nodeCollector.node.name);
    },
    /**
     * Runs the collectors that would, in the console, find something to read at their next interval because of the last
     * evaluation. `isFirst`: no earlier evaluation has called for them.
     */
    followEvaluation: (isFirst: boolean): void => {
      // Checks that time out take seconds, and only then do the sockets and queues show where the requests hang.
      const isOutdated = ({ everyMs = Infinity, lastRunMs }: CollectorState): boolean =>
        cluster().causes.length > 0 && clock.monotonic() - lastRunMs >= everyMs;
      const isDueAtFirst = (collector: CollectorState): boolean =>
        collector.everyMs !== undefined && (runsAtFault(collector) || isOutdated(collector));
      for (const nodeCollector of nodes.filter(({ node }) => cluster().facts.units.has(node.name))) {
        const dueCollectors = collectorsOn(nodeCollector.node.name).filter(
          (collector) => collector.needsLogs || (isFirst && isDueAtFirst(collector)),
        );
        for (const { id } of dueCollectors) void pollNow([id]);
        if (scheduleRepeats(nodeCollector)) runPending(nodeCollector.node.name);
      }
    },
    /**
     * Fires `fault` for each cause that is new, or has a new kind or place. Must be called after each evaluation.
     * Returns whether there was a new fault.
     */
    fireOnFaults: (): boolean => {
      const currentCluster = cluster();
      const faults = [...currentCluster.causes, ...currentCluster.warnings];
      const newFaults = faults.filter((cause) => !knownFaultKeys.has(faultKey(cause)));
      if (newFaults.some(({ role }) => role === 'cause' || knownFaultKeys.size === 0))
        newCauseMs = clock.monotonic();
      knownFaultKeys = new Set(faults.map(faultKey));
      // A one-shot command cannot wait until a failing unit has become a confirmed cause.
      const failingNodes = isOnce && newFaults.length > 0 ? nodesWithFailingUnit(currentCluster) : [];
      for (const node of new Set([...nodesToDiagnose(newFaults, currentCluster), ...failingNodes]))
        fire(node, 'fault');
      for (const node of nodesAwaitingSnapshot) {
        if (!currentCluster.facts.units.has(node)) continue;
        nodesAwaitingSnapshot.delete(node);
        runPending(node);
      }
      return newFaults.length > 0;
    },
  };
};
