/** Takes the snapshots of one node's units, and binds the collectors to that node. The console and the commands share it. */

import type { BlindSpot } from '../../model/blind-spot.ts';
import type { Cluster } from '../../model/cluster.ts';
import { type Inventory, instanceId, type NodeName } from '../../model/inventory.ts';
import type { LogObservation, NodeUnits, UnitFacts } from '../../model/observation.ts';
import { watchedUnits } from '../../model/topology/graph.ts';
import { isUserUnit } from '../../model/topology/service-units.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import { ranOutOfMemory } from '../../model/unit.ts';
import type { Links } from '../ssh/control.ts';
import { waitAtMost } from '../ssh/wait.ts';
import { instancesIn } from '../systemd/instances.ts';
import { hasNoSignalSince, type SignalFeed } from '../systemd/signal-feed.ts';
import { type SnapshotResult, takeSnapshot } from '../systemd/systemd.ts';
import { triggerNames } from '../systemd/triggers.ts';
import { createCommandCollector, createMemoryCollector } from '../systemd/unit-details.ts';
import { createUsageMeter } from '../systemd/usage.ts';
import { watchForBlindSpots } from './blind-spots.ts';
import {
  COLLECTORS,
  type Collected,
  type Collector,
  type CollectorContext,
  type CollectRequest,
} from './collectors.ts';

/** No signal reports the use of CPU and memory. So a snapshot is taken this often, however idle the node is. */
const SNAPSHOT_MAX_AGE_MS = 30_000;
/** A ping that takes longer may never be answered. */
const PONG_WAIT_MS = 500;

type NodeCollectorOptions = {
  /** The names of the collectors with `isOptIn` that are wanted. All others are always included. */
  readonly also: readonly string[];
  /** The newest judgement, if there is one. */
  readonly cluster?: () => Cluster | undefined;
};

/** A collector for one node. `ask` resolves with undefined while the node is not connected, too. */
type BoundCollector = Omit<Collector, 'begin'> & {
  readonly ask: (signal: AbortSignal, request?: CollectRequest) => Promise<Collected | undefined>;
};

export type NodeCollector = CollectorContext & {
  /** Its units, and patterns for those that only the node knows. */
  readonly units: readonly UnitName[];
  /** Takes a snapshot, which names the limit of a killed unit and the command of a failed one. It waits for the login. */
  readonly snapshot: (options: {
    readonly signal: AbortSignal;
    readonly timeoutMs?: number;
  }) => Promise<SnapshotResult>;
  /**
   * The last snapshot as of now, if systemd has signalled nothing since and answers a ping. Undefined when it takes a new
   * snapshot.
   */
  readonly confirm: (signal: AbortSignal) => Promise<SnapshotResult | undefined>;
  /**
   * Asks for the memory of the units that are judged not to do their work. Later snapshots have it. Resolves with the
   * last snapshot and this added; with undefined if all units are well.
   */
  readonly askMemory: (signal: AbortSignal) => Promise<NodeUnits | undefined>;
  readonly collectors: readonly BoundCollector[];
  /** What the collectors could not see in their last runs. */
  readonly blindSpots: () => readonly BlindSpot[];
};

export const createNodeCollector = (
  asked: CollectorContext,
  { also, cluster }: NodeCollectorOptions,
): NodeCollector => {
  const { node, link, topology, clock } = asked;
  const units = watchedUnits(topology, node);
  const memory = createMemoryCollector(link, clock);
  const commands = createCommandCollector(link);
  const metered = createUsageMeter();
  let last: NodeUnits | undefined;
  let snapshotMs = Number.NEGATIVE_INFINITY;
  /** No signal reports an edited unit file either, but the collector of the host does. */
  const changedFiles = (): string => `${cluster?.()?.facts.hosts.get(node.name)?.now.changedUnits ?? ''}`;
  let filesThen = '';
  // The units of the account have a bus of their own.
  const signalFeed = units.some(isUserUnit) ? undefined : asked.signalFeed;
  const stillHolds = (): boolean =>
    hasNoSignalSince(signalFeed?.(), snapshotMs) &&
    clock.monotonic() - snapshotMs < SNAPSHOT_MAX_AGE_MS &&
    changedFiles() === filesThen;

  /** Units with a fault of their own. One that waits for others is as well as it can be. */
  const unwellUnits = (): readonly UnitName[] =>
    topology.services.flatMap(({ name, unit }) => {
      const instance = cluster?.()?.instances.get(instanceId(name, node.name));
      const isUnwell = ['degraded', 'late', 'down'].includes(instance?.verdict ?? '');
      // Of several units, the worst one.
      return isUnwell ? [instance?.unit?.unit ?? unit] : [];
    });

  const completed = (snapshot: NodeUnits): NodeUnits => {
    const unwell = unwellUnits();
    const complete = (facts: UnitFacts): UnitFacts =>
      commands.complete(
        ranOutOfMemory(facts) || unwell.includes(facts.unit) ? memory.complete(facts) : facts,
      );
    return { ...snapshot, units: snapshot.units.map(complete) };
  };

  const take: NodeCollector['snapshot'] = async (options) => {
    const known = last?.units ?? [];
    const [askedAtMs, askedMs] = [clock.now(), clock.monotonic()];
    snapshotMs = Number.NEGATIVE_INFINITY;
    filesThen = changedFiles();
    const seen = await takeSnapshot(link, units, {
      ...options,
      clock,
      triggers: triggerNames(known.filter(({ unit }) => !isUserUnit(unit))),
      instances: instancesIn(known, units),
    });
    if (!seen.ok) return seen;
    const snapshot = metered(seen.snapshot);
    last = snapshot;
    snapshotMs = askedMs + snapshot.atMs - askedAtMs;
    const { signal } = options;
    await Promise.all([
      memory.ask(last.units.filter(ranOutOfMemory), signal),
      commands.ask(last.units, signal),
    ]);
    return { ok: true, snapshot: completed(snapshot) };
  };
  /** The first snapshot matters most, so no collector comes between its parts. */
  let firstSnapshot: Promise<unknown> | undefined;
  const blindSpots = new Map(COLLECTORS.map(({ name }): [string, readonly BlindSpot[]] => [name, []]));

  return {
    ...asked,
    units,
    snapshot: (options) => {
      const seen = take(options);
      firstSnapshot ??= seen.catch(() => {});
      return seen;
    },
    confirm: async (signal) => {
      const [atMs, sinceMs] = [clock.now(), clock.monotonic() - snapshotMs];
      const asking = stillHolds() ? signalFeed?.()?.confirm() : undefined;
      const pong = asking && (await waitAtMost(asking, PONG_WAIT_MS, signal, clock));
      if (pong?.kind !== 'value' || !pong.value || !stillHolds() || last === undefined) return undefined;
      const monotonicMs = last.monotonicMs && Math.round(last.monotonicMs + sinceMs);
      return { ok: true, snapshot: completed({ ...last, atMs, monotonicMs }) };
    },
    askMemory: async (signal) => {
      const names = unwellUnits();
      const unwell = last?.units.filter(({ unit }) => names.includes(unit)) ?? [];
      if (unwell.length === 0) return undefined;
      await memory.ask(unwell, signal);
      return last && completed(last);
    },
    blindSpots: () => [...blindSpots.values()].flat(),
    collectors: COLLECTORS.filter(({ name, isOptIn }) => !isOptIn || also.includes(name)).map(
      ({ begin, ...collector }): BoundCollector => {
        const watch = collector.sees && watchForBlindSpots(link, collector.sees);
        const ask = begin({ ...asked, cluster, link: watch?.link ?? link });
        return {
          ...collector,
          ask: async (signal, request = {}) => {
            if (link.state().state === 'up') await firstSnapshot;
            // Just after a change of the configuration, only the facts have a snapshot.
            const snapshot = last ?? cluster?.()?.facts.units.get(node.name);
            const answer = link.state().state === 'up' ? await ask(snapshot, signal, request) : undefined;
            if (answer === undefined && collector.isSignOfLife) snapshotMs = Number.NEGATIVE_INFINITY;
            if (watch) blindSpots.set(collector.name, watch.settle());
            return answer;
          },
        };
      },
    ),
  };
};

/** One for each node that has a link. */
export const nodeCollectors = (
  {
    topology,
    inventory,
    ssh,
  }: {
    readonly topology: Topology;
    readonly inventory: Inventory;
    readonly ssh: Pick<CollectorContext, 'sudo'>;
  },
  linkTo: Links['link'] | undefined,
  options: NodeCollectorOptions &
    Pick<CollectorContext, 'clock' | 'isOnce'> & {
      readonly signalFeed?: (node: NodeName) => SignalFeed | undefined;
      readonly takeLogs?: (node: NodeName) => readonly LogObservation[];
    },
): readonly NodeCollector[] => {
  const { clock, isOnce } = options;
  const addresses = new Set(inventory.nodes.map(({ address }) => address));
  return inventory.nodes.flatMap((node) => {
    const link = linkTo?.(node.name);
    const signalFeed = () => options.signalFeed?.(node.name);
    const takeLogs = () => options.takeLogs?.(node.name) ?? [];
    return link
      ? [
          createNodeCollector(
            { node, link, topology, sudo: ssh.sudo, clock, isOnce, addresses, signalFeed, takeLogs },
            options,
          ),
        ]
      : [];
  });
};
