/** Runs the feeds of every node that has ssh: systemd's signals, the journal, and the logs of containers. */

import { isContainer } from '../../model/containers.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { LogObservation, Observation, SshState } from '../../model/observation.ts';
import { otherAccountUnits } from '../../model/topology/graph.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import { pollContainerLogs } from '../containers/log-feed.ts';
import type { SeenLines } from '../journal/journal-intake.ts';
import { journalFeed } from '../journal/journalctl.ts';
import type { SshConnection } from '../ssh/types.ts';
import { type BusListener, busFeed } from '../systemd/bus-feed.ts';
import type { SignalFeed } from '../systemd/signal-feed.ts';
import type { Feed } from './feed.ts';

type FeedNode = {
  readonly connection: SshConnection;
  readonly units: readonly UnitName[];
  readonly topology: Topology;
};

type NodeFeedsOptions = BusListener & {
  readonly nodes: readonly FeedNode[];
  /** When false, no feed is opened, and each reports that the configuration says so. */
  readonly follow: boolean;
  /** Commands may be run with `sudo -n`. */
  readonly sudo: boolean;
  /** Returns the lines of a node's journal that were already reported. */
  readonly seenLines: (node: NodeName) => SeenLines;
  /** Takes the observations of the bus, which must be drawn at once. `observe` takes those of the journal. */
  readonly push: (observation: Observation) => void;
};

export type NodeFeeds = ReturnType<typeof createNodeFeeds>;

/** The number of journal batches that a flood produces in ten seconds. */
const BATCHES_KEPT = 100;
const NOT_FOLLOWED = {
  detail: 'not followed, as the configuration says',
  remedy: 'ssh.follow: true follows it',
};

/** Creates the feeds, but opens none until `start` is called. */
export const createNodeFeeds = (options: NodeFeedsOptions) => {
  const { sudo, clock, observe } = options;
  const nodes = options.nodes
    .map((node) => ({ ...node, units: node.units.filter((unit) => !isContainer(unit)) }))
    .filter(({ units }) => units.length > 0);
  const closing = new AbortController();
  const buses = new Map<NodeName, Feed>();
  const journals = new Map<NodeName, Feed>();
  const signalFeeds = new Map<NodeName, SignalFeed | undefined>();
  const logs = new Map<NodeName, LogObservation[]>();

  const onObservation = (observation: Observation): void => {
    if (observation.kind === 'log')
      logs.set(observation.node, [...(logs.get(observation.node) ?? []), observation].slice(-BATCHES_KEPT));
    observe(observation);
  };
  const logOptions = { sudo, clock, observe: onObservation, signal: closing.signal };
  const openContainerLogs = ({ connection, units }: FeedNode): void => {
    const names = units.filter(isContainer);
    const containers = () => names.flatMap((unit) => options.latestFacts(connection.node, unit) ?? []);
    if (names.length > 0) void pollContainerLogs({ ...logOptions, connection, containers });
  };
  const openJournal = ({ connection, units, topology }: FeedNode): void => {
    const { node } = connection;
    const aliases = {
      units: units.flatMap((unit) => options.latestFacts(node, unit) ?? []).filter(({ id }) => id),
    };
    const foreign = otherAccountUnits(topology, node);
    const seenLines = options.seenLines(node);
    journals.get(node)?.close();
    const feed = journalFeed({ ...logOptions, node, connection, units, aliases, foreign, seenLines });
    journals.set(node, feed);
    feed.onConnectionState(connection.state());
  };
  const openBus = ({ connection, units }: FeedNode): void => {
    const { node } = connection;
    const onSignalFeed = (signalFeed: SignalFeed | undefined) => signalFeeds.set(node, signalFeed);
    buses.set(node, busFeed({ ...options, node, connection, units, observe: options.push, onSignalFeed }));
    buses.get(node)?.onConnectionState(connection.state());
  };
  const reportNotFollowed = ({ connection: { node } }: FeedNode): void => {
    const state = { state: 'failed', sinceMs: clock.now(), ...NOT_FOLLOWED } as const;
    for (const feed of ['bus', 'journal'] as const) observe({ kind: 'feed', node, feed, state });
  };

  return {
    /** Opens all feeds whose connection is up. */
    start: (): void => {
      if (options.follow) {
        nodes.forEach(openJournal);
        nodes.forEach(openBus);
        options.nodes.forEach(openContainerLogs);
      } else {
        nodes.forEach(reportNotFollowed);
      }
    },
    /** Must be called for each new state of a node's connection. */
    onConnectionState: (node: NodeName, state: SshState): void => {
      for (const feeds of [journals, buses]) feeds.get(node)?.onConnectionState(state);
    },
    /** Must be called when a node has new units or aliases, because journalctl expands patterns only when it starts. */
    onNewUnits: (node: NodeName): void =>
      nodes.filter(({ connection }) => connection.node === node && journals.has(node)).forEach(openJournal),
    /** Returns undefined while the node's signals are not received. */
    signalFeed: (node: NodeName): SignalFeed | undefined => signalFeeds.get(node),
    /** Returns the journal batches that arrived since the last call, at most the newest `BATCHES_KEPT`. */
    takeLogs: (node: NodeName): readonly LogObservation[] => logs.get(node)?.splice(0) ?? [],
    close: (): void => {
      closing.abort();
      for (const feed of [...journals.values(), ...buses.values()]) feed.close();
      journals.clear();
    },
  };
};
