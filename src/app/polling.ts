/**
 * Creates the tasks that poll the cluster: one for each health check, for each node's snapshot of its systemd units,
 * and for each collector of a node. watch.ts runs them. A stable node, on which nothing has changed for a while, is polled less often until it is woken.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Config } from '../config/types.ts';
import { unreadFailure } from '../facts/unreadable-observations.ts';
import type { NodeName } from '../model/inventory.ts';
import type { NodeUnits, SshFailure } from '../model/observation.ts';
import { STABLE_INTERVAL_MS } from '../model/topology/check-schedule.ts';
import { runsOn } from '../model/topology/graph.ts';
import { isUnitGlob } from '../model/topology/service-units.ts';
import { isNewBoot, unitIn } from '../model/unit-state.ts';
import type { NodeCollector } from '../observe/poll/node-collector.ts';
import type { PollTask } from '../observe/poll/poller.ts';
import { runState } from '../observe/systemd/unit-signals.ts';
import { checkTasks } from './check-tasks.ts';
import { collectorTasks, taskId } from './collector-tasks.ts';
import type { PollTaskOptions } from './poll-options.ts';

/**
 * The time that a one-shot command allows for the login and the snapshot of `LOGIN_BATCH_SIZE` nodes. More nodes log in
 * in turns, and get more time.
 */
const LOGIN_BATCH_MS = 5000;
const LOGIN_BATCH_SIZE = 8;
const LOGIN_MAX_MS = 60_000;

/**
 * Whether to check the account's rights. A read-only console does not need them, and a sudo that asks for a password
 * does not answer without it.
 */
export const shouldCheckRights = ({ ssh, readOnly }: Pick<Config, 'ssh' | 'readOnly'>): boolean =>
  ssh.enabled && ssh.checkRights && !readOnly && !(ssh.sudo && ssh.sudoNeedsPassword);

/** Whether nothing has changed but the time, status texts and the usage of CPU and memory, which need not be drawn at once. */
const isUnchanged = (snapshot: NodeUnits, previous: NodeUnits | undefined): boolean => {
  const withoutUsage = ({ systemState, units }: NodeUnits) => [
    systemState,
    units.map(({ memory: _, statusText: __, ...unit }) => unit),
  ];
  const isSameUnits = snapshot.units === previous?.units && snapshot.systemState === previous.systemState;
  return (
    isSameUnits ||
    (previous !== undefined && isDeepStrictEqual(withoutUsage(snapshot), withoutUsage(previous)))
  );
};

/** A text that changes when unit files are edited on the node's disk, and when its systemd reloads them. */
const outdatedUnitsKey = ({ units }: NodeUnits): string =>
  units.flatMap(({ unit, needsReload }) => (needsReload ? [unit] : [])).join(' ');

/** Reports the snapshots of one node. A failure to take one is reported as a failure of the node's ssh connection. */
const createSnapshotReporter = (
  nodeCollector: NodeCollector,
  { isOnce, clock, observe, observeUrgently = observe, isActionWaiting, stability }: PollTaskOptions,
  onReported: (nodeCollector: NodeCollector, snapshot: NodeUnits, previous: NodeUnits | undefined) => void,
) => {
  const { connection } = nodeCollector;
  const node = nodeCollector.node.name;
  let previous: NodeUnits | undefined;
  /** Undefined after a successful snapshot. */
  let lastFailure: SshFailure | undefined;
  let hasReportedFailure = false;

  /** The console is told of each change of a connection. A one-shot command looks at it after each snapshot. */
  const reportConnection = (): void => {
    if (isOnce) observe({ kind: 'connection', node, connection: connection.state() });
  };

  const reportFailure = (failure: SshFailure): void => {
    reportConnection();
    // The console does not report a single timeout: it queries systemd again first.
    const isToleratedTimeout = failure.kind === 'timeout' && lastFailure?.kind !== 'timeout' && !isOnce;
    if (lastFailure === undefined && previous !== undefined) stability?.wake(node);
    lastFailure = failure;
    if (connection.state().state !== 'up' || isToleratedTimeout) return;
    hasReportedFailure = true;
    observe({ kind: 'connection', node, connection: { state: 'failed', sinceMs: clock.now(), failure } });
  };

  const reportSnapshot = (snapshot: NodeUnits): void => {
    lastFailure = undefined;
    reportConnection();
    if (previous === undefined) observeUrgently({ kind: 'units', node, snapshot });
    else observe({ kind: 'units', node, snapshot }, isUnchanged(snapshot, previous) && !isActionWaiting?.());
    onReported(nodeCollector, snapshot, previous);
    previous = snapshot;
    if (hasReportedFailure) observe({ kind: 'connection', node, connection: connection.state() });
    hasReportedFailure = false;
  };

  return {
    reportFailure,
    reportSnapshot,
    hasSnapshot: () => previous !== undefined && lastFailure === undefined,
  };
};

/** Creates all tasks, and the functions with which the console runs some of them early. Nothing runs by itself. */
export const pollTasks = (options: PollTaskOptions) => {
  const { config, nodes, isOnce, clock, observe, isActionWaiting, cluster, pollNow } = options;
  const loginMs =
    isOnce && Math.min(LOGIN_MAX_MS, LOGIN_BATCH_MS * Math.ceil(nodes.length / LOGIN_BATCH_SIZE));
  const { intervalMs } = config.poll;
  /** The nodes whose next snapshot is taken even if their systemd has sent no signal. */
  const nodesNeedingSnapshot = new Set<NodeName>();
  /** When each node was last polled because it had become reachable again, in monotonic ms. */
  const recoveryPolledAtMs = new Map<NodeName, number>();

  const createdMs = clock.monotonic();
  /** Without services, a second snapshot would only delay discovery, which is about to replace these tasks. */
  const awaitsDiscovery = (): boolean =>
    config.topology.services.length === 0 && clock.monotonic() - createdMs < STABLE_INTERVAL_MS;

  /** Takes a snapshot of one node now, after the tasks `earlierTaskIds`. */
  const pollUnits = (node: NodeName, earlierTaskIds: readonly string[]): void => {
    nodesNeedingSnapshot.add(node);
    options.stability?.wake(node);
    void pollNow([...earlierTaskIds, taskId(node, 'units')]);
  };
  /** Polls all checks and the systemd of one node now, except for commands that have just run. */
  const pollNode = (node: NodeName): void => pollUnits(node, checks.runnableChecksOn(node));
  /**
   * When an unreachable node answers, even by refusing a connection, its other checks and ssh are retried without
   * backoff. If all nodes were unreachable, the fault was in the network path to them, so all are polled.
   */
  const onNodeResponse = (node: NodeName): void => {
    const { nodes: nodeStates } = cluster();
    const { reachable = true, overdue } = nodeStates.get(node) ?? {};
    if (reachable && overdue === undefined) return;
    const nowMs = clock.monotonic();
    if (nowMs - (recoveryPolledAtMs.get(node) ?? Number.NEGATIVE_INFINITY) < intervalMs) return;
    const wereAllUnreachable = [...nodeStates.values()].every((state) => !state.reachable);
    for (const recoveredNode of wereAllUnreachable ? nodeStates.keys() : [node]) {
      recoveryPolledAtMs.set(recoveredNode, nowMs);
      pollNode(recoveredNode);
      options.onResponse?.(recoveredNode);
    }
  };
  const { all: allCheckTasks, ...checks } = checkTasks(options, onNodeResponse);
  const { all: allCollectorTasks, afterSnapshot, ...collectors } = collectorTasks(options);

  /** Runs the tasks whose last results a new snapshot has made outdated. */
  const refreshOutdatedResults = (
    nodeCollector: NodeCollector,
    snapshot: NodeUnits,
    previous: NodeUnits | undefined,
  ): void => {
    const node = nodeCollector.node.name;
    afterSnapshot(nodeCollector, snapshot, previous);
    if (snapshot.units === previous?.units) return;
    const hasNewInstance =
      nodeCollector.units.some(isUnitGlob) && snapshot.units.some(({ unit }) => !unitIn(previous, unit));
    const hasNewAlias = snapshot.units.some(
      ({ unit, id }) => id !== undefined && id !== unitIn(previous, unit)?.id,
    );
    if (hasNewInstance) collectors.fire(node, 'new-units');
    if (hasNewAlias || (hasNewInstance && previous !== undefined)) options.onNewUnits?.(node);
    // Until systemd has been asked, the checks of a starting unit back off like those of a dead one.
    if (previous === undefined) {
      checks.recheckFailing(node);
      return;
    }
    if (isNewBoot(snapshot, previous)) collectors.fire(node, 'boot');
    const previousStates = new Set(previous.units.map(runState));
    const changedUnits = snapshot.units.filter((facts) => !previousStates.has(runState(facts)));
    if (changedUnits.length > 0)
      checks.recheckChangedUnits(node, new Set(changedUnits.map(({ unit }) => unit)));
    if (outdatedUnitsKey(snapshot) !== outdatedUnitsKey(previous)) collectors.fire(node, 'reload');
  };

  const snapshotTask = (nodeCollector: NodeCollector): PollTask => {
    const node = nodeCollector.node.name;
    const hasCheck = checks.mainChecksOn(node).length > 0;
    // While this process lags, such a service counts as healthy only with a recent snapshot.
    const hasUncheckedService = config.topology.services.some(
      (service) => service.checks.length === 0 && runsOn(service, nodeCollector.node),
    );
    const reporter = createSnapshotReporter(nodeCollector, options, refreshOutdatedResults);
    return {
      id: taskId(node, 'units'),
      intervalMs,
      nextIntervalMs: () => {
        // systemd signals the changes of units, and a check detects an unreachable node, so snapshots add little then.
        const isCoveredOtherwise =
          hasCheck && options.stability?.isStable(node) && nodeCollector.signalFeed?.();
        const maySlowDown = isCoveredOtherwise && !(hasUncheckedService && cluster().options.lag);
        return maySlowDown ? Math.max(intervalMs, STABLE_INTERVAL_MS) : intervalMs;
      },
      run: async (signal) => {
        const wasRequested = nodesNeedingSnapshot.delete(node);
        if (awaitsDiscovery() && reporter.hasSnapshot()) return true;
        // Confirming that the last snapshot is still valid is cheaper than taking a new one.
        const reusedResult =
          wasRequested || isActionWaiting?.() ? undefined : await nodeCollector.confirm(signal);
        const result =
          reusedResult ??
          (await nodeCollector
            .snapshot({ signal, timeoutMs: loginMs })
            .catch((error) => ({ ok: false, failure: unreadFailure(error) }) as const));
        if (signal.aborted) return false;
        if (!result.ok) {
          reporter.reportFailure(result.failure);
          return false;
        }
        reporter.reportSnapshot(result.snapshot);
        // The memory of unhealthy units goes into the next snapshot, so that this one is not delayed.
        await nodeCollector.readMemoryUsage(signal);
        return true;
      },
    };
  };

  return {
    ...checks,
    ...collectors,
    all: [...allCheckTasks, ...nodes.map(snapshotTask), ...allCollectorTasks],
    pollNode,
    /** Runs the tasks that are slowed down while the node is stable. */
    pollSecondary: (node: NodeName): void =>
      void pollNow([
        taskId(node, 'units'),
        ...checks.secondaryChecksOn(node),
        ...collectors.slowedCollectorsOn(node),
      ]),
    /** Takes a snapshot after a gap in the node's signals. That is no sign of a change, so the node stays stable. */
    catchUp: (node: NodeName): void => {
      nodesNeedingSnapshot.add(node);
      void pollNow([taskId(node, 'units')]);
    },
    takeSnapshot: (node: NodeName): void => pollUnits(node, []),
    /** Reads the memory usage of the units that the last evaluation found unhealthy, without a new snapshot. */
    readMemoryUsage: (signal: AbortSignal): Promise<unknown> =>
      Promise.all(
        nodes.map(async ({ node, readMemoryUsage }) => {
          const snapshot = await readMemoryUsage(signal).catch(() => undefined);
          if (snapshot !== undefined) observe({ kind: 'units', node: node.name, snapshot });
        }),
      ),
  };
};
