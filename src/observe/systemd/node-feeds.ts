/** Runs the feeds (system bus and journal) of every node that has ssh. */

import type { Clock } from '../../lib/clock.ts';
import type { NodeName } from '../../model/inventory.ts';
import type {
  FeedName,
  FeedState,
  LinkState,
  LogObservation,
  Observation,
  UnitFacts,
} from '../../model/observation.ts';
import { foreignUnits } from '../../model/topology/graph.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import type { Link } from '../ssh/types.ts';
import type { Feed } from './feed.ts';
import { journalFeed } from './journal.ts';
import type { SeenLines } from './journal-intake.ts';
import type { SignalFeed } from './signal-feed.ts';
import { busFeed } from './signals.ts';

export type NodeFeedsOptions = {
  readonly nodes: readonly {
    readonly link: Link;
    readonly units: readonly UnitName[];
    readonly topology?: Topology;
  }[];
  /** When false, no feed is opened, and each reports that the configuration says so. */
  readonly follow: boolean;
  /** Commands may be run with `sudo -n`. */
  readonly sudo: boolean;
  /** The lines of each node's journal that were already reported. */
  readonly seen: (node: NodeName) => SeenLines;
  readonly clock: Clock;
  readonly observe: (observation: Observation) => void;
  /** Takes observations that must be shown at once. */
  readonly push: (observation: Observation) => void;
  /** The newest facts of a unit, including those not delivered yet. */
  readonly known: (node: NodeName, unit: UnitName) => UnitFacts | undefined;
  /** These units have started, stopped or changed their state. */
  readonly onMoved: (node: NodeName, units: ReadonlySet<UnitName>) => void;
  /** Something has changed: requests a new snapshot of the node. */
  readonly takeSnapshot: (node: NodeName) => void;
  /** systemd has reloaded its unit files. */
  readonly onReloaded: (node: NodeName) => void;
};

export type NodeFeeds = {
  /** Must be called for each new state of a node's connection. */
  readonly onLink: (node: NodeName, link: LinkState) => void;
  /** Must be called when a node has new units or aliases: journalctl looks for those that fit a pattern only when it starts. */
  readonly onNewUnits: (node: NodeName) => void;
  /** Undefined while the node's signals do not come. */
  readonly signalFeed: (node: NodeName) => SignalFeed | undefined;
  /** The newest batches of the node's journal since the last call. */
  readonly takeLogs: (node: NodeName) => readonly LogObservation[];
  /** Opens all feeds whose connection is up; before this call none is open. */
  readonly start: () => void;
  readonly close: () => void;
};

const FEEDS: readonly FeedName[] = ['bus', 'journal'];
/** Ten seconds of a flood. */
const BATCHES_KEPT = 100;

export const createNodeFeeds = (options: NodeFeedsOptions): NodeFeeds => {
  const { sudo, clock, observe, push } = options;
  const nodes = options.nodes.filter(({ units }) => units.length > 0);
  const buses = new Map<NodeName, Feed>();
  const journals = new Map<NodeName, Feed>();
  const signalFeeds = new Map<NodeName, SignalFeed | undefined>();
  const logs = new Map<NodeName, LogObservation[]>();
  let closed = false;
  const addJournal = ({ link, units, topology }: (typeof nodes)[number]): void => {
    const { node } = link;
    const aliases = {
      units: units.flatMap((unit) => options.known(node, unit) ?? []).filter(({ id }) => id),
    };
    journals.get(node)?.close();
    const journal = journalFeed({
      node,
      link,
      units,
      aliases,
      foreign: topology && foreignUnits(topology, node),
      sudo,
      seen: options.seen(node),
      clock,
      observe: (one) => {
        if (one.kind === 'log') logs.set(node, [...(logs.get(node) ?? []), one].slice(-BATCHES_KEPT));
        observe(one);
      },
    });
    journals.set(node, journal);
    journal.onLink(link.state());
  };
  const addBus = ({ link, units }: (typeof nodes)[number]): void => {
    const { node } = link;
    const feed = busFeed({
      node,
      link,
      units,
      clock,
      observe: push,
      known: (unit) => options.known(node, unit),
      onMoved: (moved) => options.onMoved(node, moved),
      takeSnapshot: () => options.takeSnapshot(node),
      onReloaded: () => options.onReloaded(node),
      onSignalFeed: (signalFeed) => signalFeeds.set(node, signalFeed),
    });
    buses.set(node, feed);
    feed.onLink(link.state());
  };
  return {
    onLink: (node, link) => {
      for (const feeds of [journals, buses]) feeds.get(node)?.onLink(link);
    },
    signalFeed: (node) => signalFeeds.get(node),
    takeLogs: (node) => logs.get(node)?.splice(0) ?? [],
    onNewUnits: (node) =>
      nodes.filter(({ link }) => link.node === node && journals.has(node) && !closed).forEach(addJournal),
    start: () => {
      if (!options.follow) {
        const state: FeedState = {
          state: 'failed',
          sinceMs: clock.now(),
          detail: 'not followed, as the configuration says',
          remedy: 'ssh.follow: true follows it',
        };
        for (const { link } of nodes) {
          for (const feed of FEEDS) observe({ kind: 'feed', node: link.node, feed, state });
        }
        return;
      }
      nodes.forEach(addJournal);
      nodes.forEach(addBus);
    },
    close: () => {
      closed = true;
      for (const feed of [...journals.values(), ...buses.values()]) feed.close();
    },
  };
};
