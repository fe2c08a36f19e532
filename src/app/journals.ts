/** Supplies the events view from the nodes' journals, with events from before the console's start, and sudo calls. */

import { manualSudoCommands } from '../act/audit/recent-actions.ts';
import { readRecentAudit } from '../act/audit-file/read.ts';
import { sudoCommandsAsActions } from '../history/incident/operator-actions.ts';
import { unitEvents } from '../history/journals/unit-events.ts';
import type { JournalEvent } from '../logs/log-types.ts';
import type { LoggedSudoCommand } from '../logs/sudo-commands.ts';
import type { ClusterEvent, ClusterFacts } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { nodeByName } from '../model/lookup.ts';
import { sentenceList } from '../model/text/phrases.ts';
import { topologyAt } from '../model/topology/shared-unit-names.ts';
import { topFrame } from '../state/state.ts';
import type { App } from './app.ts';
import { sentCommands } from './recent-actions.ts';

const HISTORY_MS = 24 * 3_600_000;

/** True once the node is connected and its clock is known, so that the times of several nodes can be compared. */
const isReady = ({ connections, units }: ClusterFacts, node: NodeName): boolean =>
  connections.get(node)?.state === 'up' && units.has(node);

const nodeOf = ({ subject }: ClusterEvent): NodeName | undefined => {
  if (subject.kind === 'instance') return subject.node;
  return subject.kind === 'node' ? subject.name : undefined;
};

export type Journals = ReturnType<typeof createJournals>;

/**
 * Reads no journal until `read` is first called. From then on the history of each node is read once for each
 * topology, when the node is connected. Its sudo log is read at each `read`, and whenever the node has a new event
 * while the events view is open.
 */
export const createJournals = ({ store, config, collect }: Pick<App, 'store' | 'config' | 'collect'>) => {
  const journalReads = new Map<NodeName, Promise<void>>();
  const pastEvents = new Map<NodeName, readonly JournalEvent[]>();
  const unreadableNodes: NodeName[] = [];
  const sudoLogs = new Map<NodeName, readonly LoggedSudoCommand[]>();
  let isActive = false;

  const readJournal = async (name: NodeName): Promise<void> => {
    const { topology, inventory } = config();
    const { journal } = await collect(name, 'past', { withinMs: HISTORY_MS });
    const node = nodeByName(inventory, name);
    if (!isActive || node === undefined || topology !== config().topology) return;
    if (journal === undefined) {
      unreadableNodes.push(name);
      return;
    }
    pastEvents.set(
      name,
      unitEvents(journal.records, { node, services: topology.services, clock: journal.snapshot }),
    );
    const events = [...pastEvents.values()].flat().toSorted((a, b) => b.atMs - a.atMs);
    store.dispatch({ kind: 'loaded', data: { journals: events } });
  };

  const readSudoLog = async (name: NodeName): Promise<void> => {
    const { sudoActions = [] } = await collect(name, 'manual-actions', { withinMs: HISTORY_MS });
    if (!isActive || sudoActions.length === 0) return;
    sudoLogs.set(name, sudoActions);
    const { entries } = await readRecentAudit(config().audit.file).catch(() => ({ entries: [] }));
    const state = store.getState();
    const manualCommands = manualSudoCommands([...sudoLogs.values()].flat(), [
      ...entries,
      ...sentCommands(state),
    ]);
    store.dispatch({
      kind: 'loaded',
      data: { manualActions: sudoCommandsAsActions(manualCommands, (node) => topologyAt(state, node)) },
    });
  };

  const reportUnreadableNodes = (): void => {
    if (unreadableNodes.length === 0 || !isActive) return;
    const text = `the journal of ${sentenceList(unreadableNodes.splice(0))} has no entries about earlier events`;
    store.dispatch({ kind: 'notice', text, tone: 'info' });
  };

  /** Reads both logs of the nodes that are newly ready, and the sudo log of those that `hasChanged` accepts. */
  const readReadyNodes = (hasChanged: (node: NodeName) => boolean): void => {
    const { facts, inventory } = store.getState();
    const earlierReadCount = journalReads.size;
    for (const { name } of inventory.nodes.filter((node) => isReady(facts, node.name))) {
      const isNew = !journalReads.has(name);
      if (isNew) journalReads.set(name, readJournal(name));
      if (isNew || hasChanged(name)) void readSudoLog(name);
    }
    if (journalReads.size > earlierReadCount)
      void Promise.all(journalReads.values()).then(reportUnreadableNodes);
  };

  /** Queries the nodes that are connected now. Resolves when the read of each journal has succeeded or failed. */
  const read = async (): Promise<void> => {
    isActive = true;
    readReadyNodes(() => true);
    await Promise.all(journalReads.values());
  };
  const unsubscribe = store.subscribe((state, before) => {
    if (!isActive) return;
    if (state.topology !== before.topology) {
      // The history is read again with the next change of the state, by when the new services are being polled.
      journalReads.clear();
      return;
    }
    const lastSeq = before.events[0]?.seq ?? 0;
    const hasNewVisibleEvents = topFrame(state.ui).view === 'events' && state.events !== before.events;
    const changedNodes = hasNewVisibleEvents
      ? state.events.filter(({ seq }) => seq > lastSeq).map(nodeOf)
      : [];
    readReadyNodes((node) => changedNodes.includes(node));
  });

  return {
    read,
    close: () => {
      isActive = false;
      unsubscribe();
    },
  };
};
