/** Reads from the nodes' journals what the console has not seen: what happened before, and what people did by hand. */

import PQueue from 'p-queue';
import { manualActs } from '../act/audit/recent.ts';
import { readRecentAudit } from '../act/audit-file/read.ts';
import type { JournalEvent } from '../diagnose/logs/model.ts';
import type { SudoAct } from '../diagnose/logs/sudo-acts.ts';
import { asActs } from '../history/incident/acts.ts';
import { unitEvents } from '../history/journals/unit-events.ts';
import type { ClusterEvent, ClusterFacts } from '../model/cluster.ts';
import type { ClusterNode, NodeName } from '../model/inventory.ts';
import { nodeByName } from '../model/lookup.ts';
import type { NodeUnits } from '../model/observation.ts';
import { sentenceList } from '../model/text/durations.ts';
import { watchedUnits } from '../model/topology/graph.ts';
import { topologyAt } from '../model/topology/same-unit.ts';
import type { Topology } from '../model/topology.ts';
import { asWatched, realNames } from '../model/unit.ts';
import type { Link } from '../observe/ssh/types.ts';
import { askSudoActs } from '../observe/systemd/journal-query.ts';
import { askChanges, askOtherFailures, type ChangesAsk } from '../observe/systemd/unit-changes.ts';
import { type AppState, topFrame } from '../state/state.ts';
import type { App } from './app.ts';
import { sentCommands, timeOf } from './recent.ts';

type JournalQuestion = Omit<ChangesAsk, 'units'> & {
  readonly topology: Topology;
  readonly node: ClusterNode;
  /** Tells its clock, and which instances of templates it has. */
  readonly snapshot: NodeUnits;
  /** Also tells the failures of units that are not watched, such as a nightly job. */
  readonly hasOthers?: true;
};

/**
 * What the journal of one node tells of its units, newest first. Undefined if the node does not answer, or if this account
 * may not read its journal.
 */
export const askJournal = async (
  link: Link,
  { topology, node, snapshot, hasOthers, ...ask }: JournalQuestion,
): Promise<readonly JournalEvent[] | undefined> => {
  const question = { ...ask, units: realNames(snapshot, watchedUnits(topology, node, snapshot)) };
  const records = await askChanges(link, question);
  if (records === undefined) return undefined;
  const others = hasOthers ? await askOtherFailures(link, question) : [];
  if (others === undefined) return undefined;
  const named = [...records, ...others].map((record) => asWatched(snapshot, record));
  if (others.length > 0) named.sort((one, other) => one.atUs - other.atUs);
  return unitEvents(named, { node, services: topology.services, clock: snapshot });
};

const WITHIN_MS = 24 * 3_600_000;
/** The polls of the nodes go on meanwhile. */
const AT_ONCE = 4;

/** It is connected, and its clock is known: only then do the times of several nodes fit together. */
const isReady = ({ links, units }: ClusterFacts, node: NodeName): boolean =>
  links.get(node)?.state === 'up' && units.has(node);

export type Journals = {
  /** Resolves when every node that is connected now has answered, or was given up. */
  readonly read: () => Promise<void>;
  readonly close: () => void;
};

/** Reads what happened before the console was opened. Each node is asked once, and only when the operator wants to know. */
export const createJournals = ({
  store,
  config,
  links,
}: Pick<App, 'store' | 'config' | 'links'>): Journals => {
  const queue = new PQueue({ concurrency: AT_ONCE });
  const closing = new AbortController();
  const asked = new Set<NodeName>();
  const told = new Map<NodeName, readonly JournalEvent[]>();
  const unread: NodeName[] = [];
  let unsubscribe: (() => void) | undefined;

  const ask = async (name: NodeName): Promise<void> => {
    const { topology, inventory, ssh } = config();
    const node = nodeByName(inventory, name);
    const link = links?.link(name);
    const snapshot = store.getState().facts.units.get(name);
    if (node === undefined || link === undefined || snapshot === undefined) return;
    const { signal } = closing;
    const found = await askJournal(link, {
      topology,
      node,
      snapshot,
      hasOthers: true,
      withinMs: WITHIN_MS,
      sudo: ssh.sudo,
      signal,
    });
    if (signal.aborted) return;
    if (found === undefined) {
      unread.push(name);
      return;
    }
    told.set(name, found);
    const events = [...told.values()].flat().toSorted((one, other) => other.atMs - one.atMs);
    store.dispatch({ kind: 'journals', events });
  };

  const sayUnread = (): void => {
    const names = unread.splice(0);
    if (names.length === 0 || closing.signal.aborted) return;
    const text = `the journal of ${sentenceList(names)} does not tell what happened before`;
    store.dispatch({ kind: 'notice', text, tone: 'info' });
  };

  const askReady = (): void => {
    const { facts, inventory } = store.getState();
    for (const { name } of inventory.nodes) {
      if (!isReady(facts, name) || asked.has(name)) continue;
      asked.add(name);
      void queue.add(() => ask(name));
      void queue.onIdle().then(sayUnread);
    }
  };

  const read = async (): Promise<void> => {
    unsubscribe ??= store.subscribe(askReady);
    askReady();
    await queue.onIdle();
  };

  return {
    read,
    close: () => {
      closing.abort();
      unsubscribe?.();
      queue.clear();
    },
  };
};

const nodeOf = ({ subject }: ClusterEvent): NodeName | undefined =>
  subject.kind === 'instance' ? subject.node : subject.kind === 'node' ? subject.name : undefined;

export type ActsByHand = {
  /** Asks every node that is connected now. */
  readonly read: () => void;
  readonly close: () => void;
};

/**
 * Reads from the nodes' sudo logs what people did there by hand, for the events view. A node is asked when the operator
 * opens that view, and while it is open, whenever something changes on the node.
 */
export const createActsByHand = ({
  store,
  config,
  links,
}: Pick<App, 'store' | 'config' | 'links'>): ActsByHand => {
  const queue = new PQueue({ concurrency: AT_ONCE });
  const closing = new AbortController();
  const { signal } = closing;
  const waiting = new Set<NodeName>();
  const asked = new Set<NodeName>();
  const found = new Map<NodeName, readonly SudoAct[]>();

  const ask = async (name: NodeName): Promise<void> => {
    waiting.delete(name);
    const link = links?.link(name);
    if (link === undefined || signal.aborted) return;
    const { ssh, audit } = config();
    const time = timeOf(store.getState(), name);
    const seen = await askSudoActs(link, { sudo: ssh.sudo, time, withinMs: WITHIN_MS, signal });
    if (signal.aborted || seen.length === 0) return;
    found.set(name, seen);
    const { entries } = await readRecentAudit(audit.file).catch(() => ({ entries: [] }));
    const byHand = manualActs([...found.values()].flat(), [...entries, ...sentCommands(store.getState())]);
    const state = store.getState();
    const acts = asActs(byHand, (node) => topologyAt(state, node));
    store.dispatch({ kind: 'acts-by-hand', acts });
  };

  const askAll = (names: Iterable<NodeName | undefined>): void => {
    const { facts } = store.getState();
    for (const name of new Set(names)) {
      if (name === undefined || !isReady(facts, name) || waiting.has(name)) continue;
      waiting.add(name);
      asked.add(name);
      void queue.add(() => ask(name));
    }
  };

  const allNodes = ({ inventory }: AppState): readonly NodeName[] => inventory.nodes.map(({ name }) => name);
  const unsubscribe = store.subscribe((state, before) => {
    if (topFrame(state.ui).view !== 'events') return;
    const wasOpen = topFrame(before.ui).view === 'events';
    const lastSeq = before.events[0]?.seq ?? 0;
    const news = state.events === before.events ? [] : state.events.filter(({ seq }) => seq > lastSeq);
    askAll([...allNodes(state).filter((name) => !wasOpen || !asked.has(name)), ...news.map(nodeOf)]);
  });

  return {
    read: () => askAll(allNodes(store.getState())),
    close: () => {
      closing.abort();
      unsubscribe();
      queue.clear();
    },
  };
};
