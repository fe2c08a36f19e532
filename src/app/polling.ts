/**
 * Creates the tasks that poll the cluster: one for each check, for each node's snapshot, and for each collector of a
 * node. The console repeats them, while `status` runs them until each has answered (poll-once.ts).
 */

import { isDeepStrictEqual } from 'node:util';
import type { Config } from '../config/types.ts';
import { unreadFailure } from '../facts/readable.ts';
import type { NodeName } from '../model/inventory.ts';
import type { NodeUnits } from '../model/observation.ts';
import { CALM_INTERVAL_MS } from '../model/topology/check-schedule.ts';
import { runsOn } from '../model/topology/graph.ts';
import { isPattern } from '../model/topology/service-units.ts';
import { isNewBoot, unitIn } from '../model/unit.ts';
import type { NodeCollector } from '../observe/poll/node-collector.ts';
import type { PollTask } from '../observe/poll/poller.ts';
import { runState } from '../observe/systemd/unit-signals.ts';
import { checkTasks } from './check-tasks.ts';
import { collectorTasks, taskId } from './collector-tasks.ts';
import type { PollTaskOptions } from './poll-options.ts';

/**
 * Whether to check the account's rights. A read-only console does not need them, and a sudo that asks for a password
 * does not answer without it.
 */
export const asksRights = ({ ssh, readOnly }: Pick<Config, 'ssh' | 'readOnly'>): boolean =>
  ssh.enabled && ssh.checkRights && !readOnly && !(ssh.sudo && ssh.sudoAsks);

/** Whether nothing has changed but the time and the usage of CPU and memory, which need not be drawn at once. */
const isAsBefore = (now: NodeUnits, before: NodeUnits | undefined): boolean => {
  const gist = ({ systemState, units }: NodeUnits) => [
    systemState,
    units.map(({ memory: _, ...rest }) => rest),
  ];
  const isSameUnits = now.units === before?.units && now.systemState === before.systemState;
  return isSameUnits || (before !== undefined && isDeepStrictEqual(gist(now), gist(before)));
};

/** A text that changes when unit files are edited on the node's disk, and when its systemd reloads them. */
const outdatedUnits = ({ units }: NodeUnits): string =>
  units.flatMap(({ unit, needsReload }) => (needsReload ? [unit] : [])).join(' ');

/** Creates all tasks, and the functions with which the console runs some of them early. Nothing runs by itself. */
export const pollTasks = (options: PollTaskOptions) => {
  const { config, nodes, loginMs, clock, observe, push = observe, isAwaited, cluster, pollNow } = options;
  const { intervalMs } = config.poll;
  /** The nodes whose next snapshot is taken even if their systemd has sent no signal. */
  const needsSnapshot = new Set<NodeName>();
  const backSinceMs = new Map<NodeName, number>();

  /** Takes a snapshot of one node now, after the tasks `before`. */
  const pollUnits = (node: NodeName, before: readonly string[]): void => {
    needsSnapshot.add(node);
    options.calm?.wake(node);
    void pollNow([...before, taskId(node, 'units')]);
  };
  /** Polls all checks and the systemd of one node now, except for commands that have just run. */
  const pollNode = (node: NodeName): void => pollUnits(node, checks.restedOn(node));
  /**
   * When an unreachable node answers, even by refusing a connection, its other checks and ssh are retried without
   * backoff. If all nodes were unreachable, the fault was in the network path to them, so all are polled.
   */
  const onAnswer = (node: NodeName): void => {
    const { nodes: known } = cluster();
    const { reachable = true, overdue } = known.get(node) ?? {};
    if (reachable && overdue === undefined) return;
    const nowMs = clock.monotonic();
    if (nowMs - (backSinceMs.get(node) ?? Number.NEGATIVE_INFINITY) < intervalMs) return;
    const wereAllUnreachable = [...known.values()].every((one) => !one.reachable);
    for (const returned of wereAllUnreachable ? known.keys() : [node]) {
      backSinceMs.set(returned, nowMs);
      pollNode(returned);
      options.onResponse?.(returned);
    }
  };
  const { all: allCheckTasks, ...checks } = checkTasks(options, onAnswer);
  const { all: allCollectorTasks, afterSnapshot, ...collectors } = collectorTasks(options);

  /** Runs the tasks whose last results a new snapshot has made outdated. */
  const followUp = (nodeCollector: NodeCollector, now: NodeUnits, before: NodeUnits | undefined): void => {
    const node = nodeCollector.node.name;
    afterSnapshot(nodeCollector, now, before);
    if (now.units === before?.units) return;
    const hasNewInstance =
      nodeCollector.units.some(isPattern) && now.units.some(({ unit }) => !unitIn(before, unit));
    const hasNewAlias = now.units.some(({ unit, id }) => id !== undefined && id !== unitIn(before, unit)?.id);
    if (hasNewInstance) collectors.fire(node, 'new-units');
    if (hasNewAlias || (hasNewInstance && before !== undefined)) options.onNewUnits?.(node);
    // Until systemd has been asked, the checks of a starting unit back off like those of a dead one.
    if (before === undefined) {
      checks.checkFailing(node);
      return;
    }
    if (isNewBoot(now, before)) collectors.fire(node, 'boot');
    const statesBefore = new Set(before.units.map(runState));
    const moved = now.units.filter((facts) => !statesBefore.has(runState(facts)));
    if (moved.length > 0) checks.checkMoved(node, new Set(moved.map(({ unit }) => unit)));
    if (outdatedUnits(now) !== outdatedUnits(before)) collectors.fire(node, 'reload');
  };

  /** The task reports a snapshot or, as the state of the node's link, why there is none. */
  const snapshotTask = (nodeCollector: NodeCollector): PollTask => {
    const { link } = nodeCollector;
    const node = nodeCollector.node.name;
    const hasCheck = checks.mainChecksOn(node).length > 0;
    // While this process lags, such a service counts as healthy only with a recent snapshot.
    const hasUncheckedService = config.topology.services.some(
      (service) => service.checks.length === 0 && runsOn(service, nodeCollector.node),
    );
    let before: NodeUnits | undefined;
    // Set while the connection is up but systemd does not answer over it; this is also reported as a failure of the link.
    let withoutData = false;
    // A single timeout is not reported: systemd is asked again first.
    let wasLate = false;
    let wasOk = true;
    return {
      id: taskId(node, 'units'),
      intervalMs,
      // Signals report the changes of units, so this task only has to detect an unreachable node that has no check.
      paceMs: () =>
        hasCheck &&
        options.calm?.isCalm(node) &&
        nodeCollector.signalFeed?.() &&
        !(hasUncheckedService && cluster().options.lag)
          ? Math.max(intervalMs, CALM_INTERVAL_MS)
          : intervalMs,
      run: async (signal) => {
        const confirmed =
          needsSnapshot.delete(node) || isAwaited?.() ? undefined : await nodeCollector.confirm(signal);
        const result =
          confirmed ??
          (await nodeCollector
            .snapshot({ signal, timeoutMs: loginMs })
            .catch((error) => ({ ok: false, failure: unreadFailure(error) }) as const));
        if (signal.aborted) return false;
        const isLate = !result.ok && result.failure.kind === 'timeout';
        const isFirstLate = isLate && !wasLate && loginMs === undefined;
        wasLate = isLate;
        if (wasOk && !result.ok && before) options.calm?.wake(node);
        wasOk = result.ok;
        if (!result.ok) {
          if (link.state().state !== 'up' || isFirstLate) return false;
          withoutData = true;
          const { failure } = result;
          observe({ kind: 'link', node, link: { state: 'failed', sinceMs: clock.now(), failure } });
          return false;
        }
        const { snapshot } = result;
        if (before === undefined) push({ kind: 'units', node, snapshot });
        else observe({ kind: 'units', node, snapshot }, isAsBefore(snapshot, before) && !isAwaited?.());
        followUp(nodeCollector, snapshot, before);
        before = snapshot;
        if (withoutData) observe({ kind: 'link', node, link: link.state() });
        withoutData = false;
        // The memory of unhealthy units goes into the next snapshot, so that this one is not delayed.
        await nodeCollector.askMemory(signal);
        return true;
      },
    };
  };

  return {
    ...checks,
    ...collectors,
    all: [...allCheckTasks, ...nodes.map(snapshotTask), ...allCollectorTasks],
    pollNode,
    /** Runs the tasks that are slowed down while the node is calm. */
    pollSecondary: (node: NodeName): void =>
      void pollNow([
        taskId(node, 'units'),
        ...checks.secondaryChecksOn(node),
        ...collectors.slowedCollectorsOn(node),
      ]),
    /** Takes a snapshot after a gap in the node's signals. That is no sign of a change, so the node stays calm. */
    catchUp: (node: NodeName): void => {
      needsSnapshot.add(node);
      void pollNow([taskId(node, 'units')]);
    },
    takeSnapshot: (node: NodeName): void => pollUnits(node, []),
  };
};
