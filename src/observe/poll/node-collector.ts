/** Takes the snapshots of one node's units, and binds the collectors to that node. The console and the commands share this. */

import { ANSWER_NAMES } from '../../model/answers.ts';
import type { BlindSpot } from '../../model/blind-spot.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';
import type { LogObservation, NodeUnits } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { watchedUnits } from '../../model/topology/graph.ts';
import { isUserUnit, unitsThere } from '../../model/topology/service-units.ts';
import type { Topology } from '../../model/topology.ts';
import { lowPriority } from '../ssh/low-priority.ts';
import type { Link } from '../ssh/types.ts';
import { waitAtMost } from '../ssh/wait.ts';
import type { Blindness } from '../systemd/blind-spots.ts';
import type {
  Collected,
  Collector,
  CollectorContext,
  CollectorRun,
  CollectRequest,
} from '../systemd/collector.ts';
import { instancesIn } from '../systemd/instances.ts';
import { type ShellOptions, shellOn } from '../systemd/shell.ts';
import { hasNoSignalSince, type SignalFeed } from '../systemd/signal-feed.ts';
import { type SnapshotResult, takeSnapshot } from '../systemd/systemd.ts';
import { triggerNames } from '../systemd/triggers.ts';
import { createUnitDetails, unhealthyUnits } from '../systemd/unit-details.ts';
import { createUsageMeter } from '../systemd/usage.ts';
import { COLLECTORS } from './collectors.ts';

/** No signal reports CPU and memory usage, so a snapshot is taken this often, however idle the node is. */
const SNAPSHOT_MAX_AGE_MS = 27_000;
/** A ping on the bus that takes longer may never be answered. */
const PONG_WAIT_MS = 500;
const DETAILS_MS = 5000;

/** The state of each node's collectors that survives a change of the configuration, e.g. by discovery. */
export type CollectorMemories = WeakMap<
  Link,
  Pick<CollectorRun, 'fileTallies'> & {
    readonly states: Map<string, unknown>;
    readonly blindSpots: Map<string, readonly BlindSpot[]>;
  }
>;

type NodeCollectorOptions = {
  /** The names of the opt-in collectors that are wanted. All other collectors are always included. */
  readonly also: readonly string[];
  readonly memories?: CollectorMemories;
  /** Returns the newest judgement, if there is one. */
  readonly cluster?: () => Cluster | undefined;
};

export type NodeCollector = ReturnType<typeof createNodeCollector>;

const clean = (text: string): string => sanitiseLine(text, 160);

/** Creates the state of all collectors for one node. Nothing is sent until a method is called. */
export const createNodeCollector = (
  context: CollectorContext & { readonly link: Link },
  { also, memories, cluster = () => undefined }: NodeCollectorOptions,
) => {
  const { node, link, topology, clock } = context;
  const units = watchedUnits(topology, node);
  const details = createUnitDetails(clock);
  const withUsage = createUsageMeter();
  const memory = memories?.get(link) ?? { states: new Map(), fileTallies: new Map(), blindSpots: new Map() };
  memories?.set(link, memory);
  const { states, fileTallies, blindSpots } = memory;
  const shared = { ...context, fileTallies };
  // User units are on another bus, whose signals are not received.
  const signalFeed = units.some(isUserUnit) ? undefined : context.signalFeed;
  let firstSnapshot: Promise<unknown> | undefined;
  let last: NodeUnits | undefined;
  /** When `last` was taken, monotonic ms; minus infinity if it must not be reused. */
  let takenMs = Number.NEGATIVE_INFINITY;
  let changedFilesAtSnapshot = '';

  /** No signal reports an edited unit file, but the host collector does. */
  const changedFiles = (): string => `${cluster()?.facts.hosts.get(node.name)?.now.changedUnits ?? ''}`;
  const isLastCurrent = (): boolean =>
    hasNoSignalSince(signalFeed?.(), takenMs) &&
    clock.monotonic() - takenMs < SNAPSHOT_MAX_AGE_MS &&
    changedFiles() === changedFilesAtSnapshot;
  const withDetails = (snapshot: NodeUnits) => details.addTo(snapshot, unhealthyUnits(cluster(), node.name));

  const take = async (options: ShellOptions): Promise<SnapshotResult> => {
    const known = last?.units ?? [];
    const [askedAtMs, askedMs] = [clock.now(), clock.monotonic()];
    takenMs = Number.NEGATIVE_INFINITY;
    changedFilesAtSnapshot = changedFiles();
    const result = await takeSnapshot(link, units, {
      ...options,
      clock,
      triggers: triggerNames(known.filter(({ unit }) => !isUserUnit(unit))),
      instances: instancesIn(known, units),
    });
    if (!result.ok) return result;
    const snapshot = withUsage(result.snapshot);
    last = snapshot;
    takenMs = askedMs + snapshot.atMs - askedAtMs;
    await details.read(shellOn(link, { signal: options.signal, timeoutMs: DETAILS_MS }), snapshot, []);
    return { ok: true, snapshot: withDetails(snapshot) };
  };

  const bind = ({ read, newState, ...collector }: Collector) => {
    const { name, sees, priority, limits } = collector;
    const state = states.get(name) ?? newState?.();
    if (collector.keepsState) states.set(name, state);
    const ownLink = priority === undefined ? link : lowPriority(link, priority);
    const isNodeAnswer = ANSWER_NAMES.some((fact) => fact === name);
    /** Runs the collector once. Resolves with undefined if it has no answer, or if the node is not connected. */
    const ask = async (signal: AbortSignal, request?: CollectRequest): Promise<Collected | undefined> => {
      // The first snapshot matters most, so no collector may come between its commands.
      if (link.state().state === 'up') await firstSnapshot;
      // Just after the configuration has changed, only the facts have a snapshot.
      const snapshot = last ?? cluster()?.facts.units.get(node.name);
      const reports: (readonly Blindness[])[] = [];
      const shell = shellOn(ownLink, { ...limits, signal }, sees && ((found) => reports.push(found)));
      const watched = unitsThere(units, snapshot);
      const run = { ...shared, ...request, shell, snapshot, units: watched, cluster: cluster() };
      const answer =
        link.state().state === 'up' || collector.runsDisconnected ? await read(run, state) : undefined;
      if (answer === undefined && collector.isSignOfLife) takenMs = Number.NEGATIVE_INFINITY;
      // A run that sends no command keeps the blind spots of the run before.
      if (sees && reports.length > 0) {
        const found = reports.flat().map(({ why, remedy, subject = sees.subject }) => {
          return { ...sees, subject: clean(subject), why: clean(why), remedy: clean(remedy) };
        });
        blindSpots.set(name, found);
      }
      // `defineCollector` has checked that the answer has the type that belongs to the name.
      return (answer && isNodeAnswer ? { kind: name, node: node.name, answer } : answer) as Collected;
    };
    return { ...collector, ask, maySlowDown: () => collector.maySlowDown?.(state, cluster()) === true };
  };

  return {
    ...context,
    signalFeed,
    /** The watched units, and patterns for those that only the node knows. */
    units,
    collectors: COLLECTORS.filter(({ name, isOptIn }) => !isOptIn || also.includes(name)).map(bind),
    /** Returns the blind spots that the collectors reported in their last runs. */
    blindSpots: (): readonly BlindSpot[] =>
      [...blindSpots.values()].every(({ length }) => length === 0)
        ? []
        : COLLECTORS.flatMap(({ name }) => blindSpots.get(name) ?? []),
    /** Waits for the login and takes a snapshot, with the details of units that have failed. */
    snapshot: (options: ShellOptions): Promise<SnapshotResult> => {
      const result = take(options);
      firstSnapshot ??= result.catch(() => {});
      return result;
    },
    /**
     * Resolves with the last snapshot, dated now, if systemd has sent no signal since and answers a ping. Resolves with
     * undefined if a new snapshot is needed.
     */
    confirm: async (signal: AbortSignal): Promise<SnapshotResult | undefined> => {
      const [atMs, ageMs] = [clock.now(), clock.monotonic() - takenMs];
      const ping = isLastCurrent() ? signalFeed?.()?.confirm() : undefined;
      const pong = ping && (await waitAtMost(ping, PONG_WAIT_MS, signal, clock));
      if (pong?.kind !== 'value' || !pong.value || !isLastCurrent() || last === undefined) return undefined;
      const monotonicMs = last.monotonicMs && Math.round(last.monotonicMs + ageMs);
      return { ok: true, snapshot: withDetails({ ...last, atMs, monotonicMs }) };
    },
    /**
     * Reads the memory usage of the units that are judged unhealthy, which later snapshots then include. Resolves with
     * the last snapshot plus this usage; with undefined if all units are healthy.
     */
    askMemory: async (signal: AbortSignal): Promise<NodeUnits | undefined> => {
      const unhealthy = unhealthyUnits(cluster(), node.name);
      if (last === undefined || unhealthy.length === 0) return undefined;
      await details.read(shellOn(link, { signal, timeoutMs: DETAILS_MS }), last, unhealthy);
      return withDetails(last);
    },
  };
};

/** Creates a `NodeCollector` for each node of the configuration that has a link. */
export const nodeCollectors = (
  config: { topology: Topology; inventory: Inventory; ssh: { sudo: boolean } },
  linkTo: ((node: NodeName) => Link | undefined) | undefined,
  options: NodeCollectorOptions &
    Pick<CollectorContext, 'clock' | 'isOnce' | 'ownActions'> & {
      readonly signalFeed?: (node: NodeName) => SignalFeed | undefined;
      readonly takeLogs?: (node: NodeName) => readonly LogObservation[];
    },
): readonly NodeCollector[] => {
  const { topology, inventory, ssh } = config;
  const addresses = new Set(inventory.nodes.map(({ address }) => address));
  const { clock, isOnce, ownActions } = options;
  const shared = { topology, sudo: ssh.sudo, clock, isOnce, ownActions, addresses };
  return inventory.nodes.flatMap((node) => {
    const link = linkTo?.(node.name);
    const signalFeed = () => options.signalFeed?.(node.name);
    const takeLogs = () => options.takeLogs?.(node.name) ?? [];
    return link ? createNodeCollector({ ...shared, node, link, signalFeed, takeLogs }, options) : [];
  });
};
