/** Supplies the events view from the nodes' journals, with events from before the console's start, and sudo calls. */

import { manualActs } from '../act/audit/recent.ts';
import { readRecentAudit } from '../act/audit-file/read.ts';
import { asActs } from '../history/incident/acts.ts';
import { unitEvents } from '../history/journals/unit-events.ts';
import type { JournalEvent } from '../logs/model.ts';
import type { SudoAct } from '../logs/sudo-acts.ts';
import type { ClusterEvent, ClusterFacts } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { nodeByName } from '../model/lookup.ts';
import { sentenceList } from '../model/text/durations.ts';
import { topologyAt } from '../model/topology/same-unit.ts';
import { topFrame } from '../state/state.ts';
import type { App } from './app.ts';
import { sentCommands } from './recent.ts';

const WITHIN_MS = 24 * 3_600_000;

/** True once the node is connected and its clock is known, so that the times of several nodes can be compared. */
const isReady = ({ links, units }: ClusterFacts, node: NodeName): boolean =>
  links.get(node)?.state === 'up' && units.has(node);

const nodeOf = ({ subject }: ClusterEvent): NodeName | undefined =>
  subject.kind === 'instance' ? subject.node : subject.kind === 'node' ? subject.name : undefined;

export type Journals = ReturnType<typeof createJournals>;

/**
 * Reads no journal until `read` is first called. From then on the history of each node is read once, when it is
 * connected. Its sudo log is read at each `read`, and whenever the node has a new event while the events view is open.
 */
export const createJournals = ({ store, config, collect }: Pick<App, 'store' | 'config' | 'collect'>) => {
  const pastReads = new Map<NodeName, Promise<void>>();
  const pastEvents = new Map<NodeName, readonly JournalEvent[]>();
  const unread: NodeName[] = [];
  const sudoLogs = new Map<NodeName, readonly SudoAct[]>();
  let isWanted = false;

  const readPast = async (name: NodeName): Promise<void> => {
    const { journal } = await collect(name, 'past', { withinMs: WITHIN_MS });
    const { topology, inventory } = config();
    const node = nodeByName(inventory, name);
    if (!isWanted || node === undefined) return;
    if (journal === undefined) {
      unread.push(name);
      return;
    }
    pastEvents.set(
      name,
      unitEvents(journal.records, { node, services: topology.services, clock: journal.snapshot }),
    );
    const events = [...pastEvents.values()].flat().toSorted((one, other) => other.atMs - one.atMs);
    store.dispatch({ kind: 'loaded', data: { journals: events } });
  };

  const readSudoLog = async (name: NodeName): Promise<void> => {
    const { sudoActs = [] } = await collect(name, 'manual-actions', { withinMs: WITHIN_MS });
    if (!isWanted || sudoActs.length === 0) return;
    sudoLogs.set(name, sudoActs);
    const { entries } = await readRecentAudit(config().audit.file).catch(() => ({ entries: [] }));
    const state = store.getState();
    const manual = manualActs([...sudoLogs.values()].flat(), [...entries, ...sentCommands(state)]);
    store.dispatch({
      kind: 'loaded',
      data: { manualActs: asActs(manual, (node) => topologyAt(state, node)) },
    });
  };

  const reportUnread = (): void => {
    if (unread.length === 0 || !isWanted) return;
    const text = `the journal of ${sentenceList(unread.splice(0))} has no entries about earlier events`;
    store.dispatch({ kind: 'notice', text, tone: 'info' });
  };

  /** Reads both logs of the nodes that are newly ready, and the sudo log of those that `hasChanged` accepts. */
  const readReady = (hasChanged: (node: NodeName) => boolean): void => {
    const { facts, inventory } = store.getState();
    const known = pastReads.size;
    for (const { name } of inventory.nodes.filter((node) => isReady(facts, node.name))) {
      const isNew = !pastReads.has(name);
      if (isNew) pastReads.set(name, readPast(name));
      if (isNew || hasChanged(name)) void readSudoLog(name);
    }
    if (pastReads.size > known) void Promise.all(pastReads.values()).then(reportUnread);
  };

  /** Asks the nodes that are connected now; resolves when the past of each is read, or was given up. */
  const read = async (): Promise<void> => {
    isWanted = true;
    readReady(() => true);
    await Promise.all(pastReads.values());
  };
  const unsubscribe = store.subscribe((state, before) => {
    if (!isWanted) return;
    const lastSeq = before.events[0]?.seq ?? 0;
    const isShown = topFrame(state.ui).view === 'events' && state.events !== before.events;
    const changed = isShown ? state.events.filter(({ seq }) => seq > lastSeq).map(nodeOf) : [];
    readReady((node) => changed.includes(node));
  });

  return {
    read,
    close: () => {
      isWanted = false;
      unsubscribe();
    },
  };
};
