/** Runs the two feeds of every node that has ssh: systemd's signals on the system bus, and the journal. */

import type { NodeName } from '../../model/inventory.ts';
import type { LinkState, LogObservation, Observation } from '../../model/observation.ts';
import { foreignUnits } from '../../model/topology/graph.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import type { Link } from '../ssh/types.ts';
import type { Feed } from './feed.ts';
import { journalFeed } from './journal.ts';
import type { SeenLines } from './journal-intake.ts';
import type { SignalFeed } from './signal-feed.ts';
import { type BusListener, busFeed } from './signals.ts';

type FeedNode = { readonly link: Link; readonly units: readonly UnitName[]; readonly topology: Topology };

type NodeFeedsOptions = BusListener & {
  readonly nodes: readonly FeedNode[];
  /** When false, no feed is opened, and each reports that the configuration says so. */
  readonly follow: boolean;
  /** Commands may be run with `sudo -n`. */
  readonly sudo: boolean;
  /** Returns the lines of a node's journal that were already reported. */
  readonly seen: (node: NodeName) => SeenLines;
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
  const nodes = options.nodes.filter(({ units }) => units.length > 0);
  const buses = new Map<NodeName, Feed>();
  const journals = new Map<NodeName, Feed>();
  const signalFeeds = new Map<NodeName, SignalFeed | undefined>();
  const logs = new Map<NodeName, LogObservation[]>();

  const openJournal = ({ link, units, topology }: FeedNode): void => {
    const { node } = link;
    const aliases = {
      units: units.flatMap((unit) => options.known(node, unit) ?? []).filter(({ id }) => id),
    };
    const onObservation = (observation: Observation): void => {
      if (observation.kind === 'log')
        logs.set(node, [...(logs.get(node) ?? []), observation].slice(-BATCHES_KEPT));
      observe(observation);
    };
    const [foreign, seen] = [foreignUnits(topology, node), options.seen(node)];
    journals.get(node)?.close();
    journals.set(
      node,
      journalFeed({ node, link, units, aliases, foreign, sudo, seen, clock, observe: onObservation }),
    );
    journals.get(node)?.onLink(link.state());
  };
  const openBus = ({ link, units }: FeedNode): void => {
    const { node } = link;
    const onSignalFeed = (signalFeed: SignalFeed | undefined) => signalFeeds.set(node, signalFeed);
    buses.set(node, busFeed({ ...options, node, link, units, observe: options.push, onSignalFeed }));
    buses.get(node)?.onLink(link.state());
  };
  const reportNotFollowed = ({ link: { node } }: FeedNode): void => {
    const state = { state: 'failed', sinceMs: clock.now(), ...NOT_FOLLOWED } as const;
    for (const feed of ['bus', 'journal'] as const) observe({ kind: 'feed', node, feed, state });
  };

  return {
    /** Opens all feeds whose connection is up. */
    start: (): void => {
      if (options.follow) {
        nodes.forEach(openJournal);
        nodes.forEach(openBus);
      } else {
        nodes.forEach(reportNotFollowed);
      }
    },
    /** Must be called for each new state of a node's connection. */
    onLink: (node: NodeName, state: LinkState): void => {
      for (const feeds of [journals, buses]) feeds.get(node)?.onLink(state);
    },
    /** Must be called when a node has new units or aliases, because journalctl expands patterns only when it starts. */
    onNewUnits: (node: NodeName): void =>
      nodes.filter(({ link }) => link.node === node && journals.has(node)).forEach(openJournal),
    /** Returns undefined while the node's signals are not received. */
    signalFeed: (node: NodeName): SignalFeed | undefined => signalFeeds.get(node),
    /** Returns the journal batches that arrived since the last call, at most the newest `BATCHES_KEPT`. */
    takeLogs: (node: NodeName): readonly LogObservation[] => logs.get(node)?.splice(0) ?? [],
    close: (): void => {
      for (const feed of [...journals.values(), ...buses.values()]) feed.close();
      journals.clear();
    },
  };
};
