/**
 * Takes the snapshots of one node's units, and binds the collectors to that node. The console and the commands share
 * this.
 */

import { addMeasurement, newNodeAnalysis } from '../../analyse/analyse.ts';
import type { BlindSpot } from '../../model/blind-spot.ts';
import type { Cluster } from '../../model/cluster.ts';
import { RESULT_NAMES } from '../../model/collector-results.ts';
import { isContainer } from '../../model/containers.ts';
import type { Focus } from '../../model/focus.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';
import { countsForHealthyInstance } from '../../model/lookup.ts';
import type { LogObservation, NodeUnits } from '../../model/observation.ts';
import { awaitsSuccessorSearch } from '../../model/replacement-gap.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { SMALL_CLUSTER_NODES } from '../../model/topology/check-schedule.ts';
import { watchedUnits } from '../../model/topology/graph.ts';
import { expandUnitPatterns, isUserUnit } from '../../model/topology/service-units.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import type { BlindSpotReason } from '../collect/blind-spots.ts';
import type {
  Collected,
  Collector,
  CollectorContext,
  CollectorRun,
  CollectRequest,
} from '../collect/collector.ts';
import { type ShellOptions, shellOn } from '../collect/shell.ts';
import { createContainerReader } from '../containers/container-reader.ts';
import { lowPriority } from '../ssh/low-priority.ts';
import type { SshConnection } from '../ssh/types.ts';
import { waitAtMost } from '../ssh/wait.ts';
import { instancesIn } from '../systemd/instances.ts';
import { hasNoSignalSince, type SignalFeed } from '../systemd/signal-feed.ts';
import { type SnapshotResult, takeSnapshot } from '../systemd/snapshot.ts';
import { triggerNames } from '../systemd/triggers.ts';
import { createUnitDetails, unhealthyUnits } from '../systemd/unit-details.ts';
import { createUsageMeter } from '../systemd/usage.ts';
import { trace } from '../trace.ts';
import { COLLECTORS } from './collectors.ts';

/** No signal reports CPU and memory usage, so a snapshot is taken this often, however idle the node is. */
const SNAPSHOT_MAX_AGE_MS = 27_000;
/** A ping on the bus that takes longer may never be answered. */
const PONG_WAIT_MS = 500;
const DETAILS_TIMEOUT_MS = 5000;
/** This is higher than the priority of any collector. */
const FIRST_PRIORITY = 2;

/** The state of each node's collectors that survives a change of the configuration, e.g. by discovery. */
export type CollectorMemories = WeakMap<
  SshConnection,
  Pick<CollectorRun, 'analysis'> & {
    readonly states: Map<string, unknown>;
    readonly blindSpots: Map<string, readonly BlindSpot[]>;
  }
>;

type NodeCollectorOptions = {
  /** The names of the opt-in collectors that are wanted. All other collectors are always included. */
  readonly optInCollectors: readonly string[];
  readonly memories?: CollectorMemories;
  /** Returns the newest evaluation, if there is one. */
  readonly cluster?: () => Cluster | undefined;
  /** Without this, nothing is read that only a fault or a suspicion calls for. */
  readonly focusOn?: (cluster: Cluster, node: NodeName) => Focus;
};

export type NodeCollector = ReturnType<typeof createNodeCollector>;

const BLIND_SPOT_CHARS = 160;

/** Sanitises what a collector could not read, and completes it with the `defaults` from the collector's definition. */
const toBlindSpots = (
  reports: readonly BlindSpotReason[],
  defaults: Pick<BlindSpot, 'subject' | 'hides'>,
): readonly BlindSpot[] =>
  reports.map(({ why, remedy, subject = defaults.subject }) => ({
    ...defaults,
    subject: sanitiseLine(subject, BLIND_SPOT_CHARS),
    why: sanitiseLine(why, BLIND_SPOT_CHARS),
    remedy: sanitiseLine(remedy, BLIND_SPOT_CHARS),
  }));

/** Wraps the result of a collector that is named after a fact in an observation. Other results stay as they are. */
const toCollected = (name: string, node: NodeName, result: unknown): Collected | undefined => {
  const isFact = RESULT_NAMES.some((fact) => fact === name);
  // `defineCollector` has checked that the result has the type that belongs to the name.
  return (result && isFact ? { kind: name, node, response: result } : result) as Collected | undefined;
};

/**
 * Returns the connection for one run of a collector. A one-shot command seldom takes a second snapshot, which a
 * collector could delay, so it saves the round trips of further sessions. Where sshd allows few, its commands must not use up their time
 * waiting for one, because it has no second try.
 */
const connectionFor = (
  { connection, isOnce }: CollectorContext & { readonly connection: SshConnection },
  priority: number | undefined,
): SshConnection => {
  if (!isOnce) return priority === undefined ? connection : lowPriority(connection, priority);
  if (connection.spareChannels() <= 1) return lowPriority(connection, priority ?? FIRST_PRIORITY);
  return {
    ...connection,
    run: (command, options) => connection.run(command, { ...options, isShared: true }),
    runLine: (line, options) => connection.runLine(line, { ...options, isShared: true }),
  };
};

/** Creates the state of all collectors for one node. Nothing is sent until a method is called. */
export const createNodeCollector = (
  context: CollectorContext & { readonly connection: SshConnection },
  { optInCollectors, memories, focusOn, cluster = () => undefined }: NodeCollectorOptions,
) => {
  const { node, connection, topology, clock } = context;
  const units = watchedUnits(topology, node);
  const systemdUnits = units.filter((unit) => !isContainer(unit));
  const readContainers = createContainerReader(units.filter(isContainer), clock);
  const details = createUnitDetails(clock);
  const withUsage = createUsageMeter();
  const memory = memories?.get(connection) ?? {
    states: new Map(),
    analysis: newNodeAnalysis(),
    blindSpots: new Map(),
  };
  memories?.set(connection, memory);
  const { states, analysis, blindSpots } = memory;
  // User units are on another bus, whose signals are not received.
  const signalFeed = units.some(isUserUnit) ? undefined : context.signalFeed;
  let firstSnapshot: Promise<unknown> | undefined;
  let lastSnapshot: NodeUnits | undefined;
  /** `lastSnapshot` without its containers, which must be read again even if systemd has sent no signal. */
  let lastSystemdSnapshot: NodeUnits | undefined;
  /** When `lastSnapshot` was taken, monotonic ms. */
  let takenMs = Number.NEGATIVE_INFINITY;
  let changedFilesAtSnapshot = '';

  /** Keeps `confirm` from reusing `lastSnapshot`. */
  const expireSnapshot = (): void => {
    takenMs = Number.NEGATIVE_INFINITY;
  };
  /** No signal reports an edited unit file, but the host collector does. */
  const changedFiles = (): string => `${cluster()?.facts.hosts.get(node.name)?.now.changedUnits ?? ''}`;
  const isSnapshotCurrent = (): boolean =>
    hasNoSignalSince(signalFeed?.(), takenMs) &&
    clock.monotonic() - takenMs < SNAPSHOT_MAX_AGE_MS &&
    changedFiles() === changedFilesAtSnapshot;
  const readDetails = (snapshot: NodeUnits, unhealthyNames: readonly UnitName[], signal?: AbortSignal) =>
    details.read(shellOn(connection, { signal, timeoutMs: DETAILS_TIMEOUT_MS }), snapshot, unhealthyNames);
  const withDetails = (snapshot: NodeUnits) => details.addTo(snapshot, unhealthyUnits(cluster(), node.name));

  /** Only Docker can tell whether such a failure is the gap of a redeployment. */
  const hasFailedContainerCheck = (): boolean => {
    const { facts, instances } = cluster() ?? {};
    return [...(facts?.checks.values() ?? [])].some((check) => {
      const { target, failuresInRow } = check;
      const hasFailed =
        target.node === node.name && (failuresInRow > 0 || awaitsSuccessorSearch(check, lastSnapshot));
      const instance = hasFailed ? instances?.get(target.instance) : undefined;
      return countsForHealthyInstance(check, instance) && instance?.unit?.container !== undefined;
    });
  };
  const withContainers = async (snapshot: NodeUnits, signal: AbortSignal | undefined, mayReuse = false) => {
    if (systemdUnits.length === units.length) return snapshot;
    const health = {
      failing: unhealthyUnits(cluster(), node.name),
      hasFailedCheck: hasFailedContainerCheck(),
    };
    return readContainers(shellOn(connection, { signal, isShared: true }), snapshot, health, mayReuse);
  };

  const takeNewSnapshot = async (options: ShellOptions): Promise<SnapshotResult> => {
    const previousUnits = lastSnapshot?.units ?? [];
    const startWallMs = clock.now();
    const startMonotonicMs = clock.monotonic();
    expireSnapshot();
    changedFilesAtSnapshot = changedFiles();
    const result = await takeSnapshot(connection, systemdUnits, {
      ...options,
      clock,
      triggers: triggerNames(previousUnits.filter(({ unit }) => !isUserUnit(unit))),
      instances: instancesIn(previousUnits, units),
    });
    if (!result.ok) return result;
    lastSystemdSnapshot = withUsage(result.snapshot);
    const snapshot = await withContainers(lastSystemdSnapshot, options.signal);
    lastSnapshot = snapshot;
    takenMs = startMonotonicMs + snapshot.atMs - startWallMs;
    await readDetails(snapshot, [], options.signal);
    return { ok: true, snapshot: withDetails(snapshot) };
  };

  const latestNodeState = () => {
    const evaluation = cluster();
    return {
      cluster: evaluation,
      focus: evaluation && focusOn?.(evaluation, node.name),
      // Just after the configuration has changed, only the facts have a snapshot.
      snapshot: lastSnapshot ?? evaluation?.facts.units.get(node.name),
    };
  };
  const analyse: CollectorRun['analyse'] = (measurement) => {
    trace({ kind: 'measured', node: node.name, measurement });
    return addMeasurement(analysis, measurement, { ...latestNodeState(), topology, isOnce: context.isOnce });
  };
  const sharedContext = { ...context, analysis, analyse };

  /** Gives a collector its state and its connection for this node. */
  const bindCollector = ({ read, newState, ...collector }: Collector) => {
    const { name, blindSpot, priority, limits } = collector;
    const state = states.get(name) ?? newState?.();
    if (collector.keepsState) states.set(name, state);

    /** Runs the collector once. Resolves with undefined if it has no answer, or if the node is not connected. */
    const collect = async (signal: AbortSignal, request?: CollectRequest): Promise<Collected | undefined> => {
      // The first snapshot matters most, so no collector may come between its commands.
      if (connection.state().state === 'up') await firstSnapshot;
      const nodeState = latestNodeState();
      const reports: (readonly BlindSpotReason[])[] = [];
      const shell = shellOn(
        connectionFor(context, priority),
        { ...limits, signal },
        blindSpot && ((report) => reports.push(report)),
      );
      const presentUnits = expandUnitPatterns(units, nodeState.snapshot);
      const run = { ...sharedContext, ...request, ...nodeState, shell, units: presentUnits };
      const canRun = connection.state().state === 'up' || collector.runsDisconnected;
      const result = canRun ? await read(run, state) : undefined;
      // The node may be unable to run commands, which a ping on the bus would not show.
      if (result === undefined && collector.isSignOfLife) expireSnapshot();
      // A run that sends no command keeps the blind spots of the run before.
      if (blindSpot && reports.length > 0)
        blindSpots.set(name, toBlindSpots([...new Set(reports.flat())], blindSpot));
      return toCollected(name, node.name, result);
    };
    return {
      ...collector,
      collect,
      maySlowDown: () => collector.maySlowDown?.(state, { cluster: cluster(), analysis }) === true,
    };
  };

  return {
    ...context,
    signalFeed,
    /** Tells the analysis that a check has just connected to a port of the unit. */
    notePortCheck: (unit: UnitName): void => void analyse({ kind: 'port-check', unit, atMs: clock.now() }),
    /** Whether the unit has logged an error for each such connection. */
    isSensitive: (unit: UnitName): boolean => analysis.echoes.sensitiveUnits.has(unit),
    /** The newest snapshot; undefined before the first. */
    lastSnapshot: (): NodeUnits | undefined => lastSnapshot,
    /** The watched units, and patterns for those that only the node knows. */
    units,
    collectors: COLLECTORS.filter(({ name, isOptIn }) => !isOptIn || optInCollectors.includes(name)).map(
      bindCollector,
    ),
    /** Returns the blind spots that the collectors reported in their last runs. */
    blindSpots: (): readonly BlindSpot[] =>
      [...blindSpots.values()].every(({ length }) => length === 0)
        ? []
        : COLLECTORS.flatMap(({ name }) => blindSpots.get(name) ?? []),
    /** Waits for the login and takes a snapshot, with the details of units that have failed. */
    snapshot: (options: ShellOptions): Promise<SnapshotResult> => {
      const result = takeNewSnapshot(options);
      firstSnapshot ??= result.catch(() => {});
      return result;
    },
    /**
     * Resolves with the last snapshot, dated now, if systemd has sent no signal since and answers a ping. Resolves with
     * undefined if a new snapshot is needed.
     */
    confirm: async (signal: AbortSignal): Promise<SnapshotResult | undefined> => {
      const atMs = clock.now();
      const ageMs = clock.monotonic() - takenMs;
      const ping = isSnapshotCurrent() ? signalFeed?.()?.confirm() : undefined;
      const pong = ping && (await waitAtMost(ping, PONG_WAIT_MS, signal, clock));
      const isSubscribed = pong?.kind === 'value' && pong.value;
      if (!isSubscribed || !isSnapshotCurrent() || lastSystemdSnapshot === undefined) return undefined;
      const monotonicMs =
        lastSystemdSnapshot.monotonicMs && Math.round(lastSystemdSnapshot.monotonicMs + ageMs);
      const snapshot = await withContainers({ ...lastSystemdSnapshot, atMs, monotonicMs }, signal, true);
      if (systemdUnits.length < units.length) lastSnapshot = snapshot;
      return { ok: true, snapshot: withDetails(snapshot) };
    },
    /**
     * Reads the memory usage of the units that are unhealthy, which later snapshots then include. Resolves with
     * the last snapshot plus this usage; with undefined if all units are healthy.
     */
    readMemoryUsage: async (signal: AbortSignal): Promise<NodeUnits | undefined> => {
      const unhealthyNames = unhealthyUnits(cluster(), node.name);
      if (lastSnapshot === undefined || unhealthyNames.length === 0) return undefined;
      await readDetails(lastSnapshot, unhealthyNames, signal);
      return withDetails(lastSnapshot);
    },
  };
};

/** Creates a `NodeCollector` for each node of the configuration that has an ssh connection. */
export const nodeCollectors = (
  config: { topology: Topology; inventory: Inventory; ssh: { sudo: boolean } },
  connectionTo: ((node: NodeName) => SshConnection | undefined) | undefined,
  options: NodeCollectorOptions &
    Pick<CollectorContext, 'clock' | 'isOnce' | 'readConsoleActions'> & {
      readonly signalFeed?: (node: NodeName) => SignalFeed | undefined;
      readonly takeLogs?: (node: NodeName) => readonly LogObservation[];
    },
): readonly NodeCollector[] => {
  const { topology, inventory, ssh } = config;
  const addresses = new Set(inventory.nodes.map(({ address }) => address));
  const { clock, isOnce, readConsoleActions } = options;
  const isSmallCluster = inventory.nodes.length <= SMALL_CLUSTER_NODES;
  const sharedContext = {
    topology,
    sudo: ssh.sudo,
    clock,
    isOnce,
    isSmallCluster,
    readConsoleActions,
    addresses,
  };
  return inventory.nodes.flatMap((node) => {
    const connection = connectionTo?.(node.name);
    const signalFeed = () => options.signalFeed?.(node.name);
    const takeLogs = () => options.takeLogs?.(node.name) ?? [];
    return connection
      ? createNodeCollector({ ...sharedContext, node, connection, signalFeed, takeLogs }, options)
      : [];
  });
};
