/**
 * Reads from the nodes' sudo logs what people did there by hand, for the events view. A node is asked when the operator
 * opens that view, and while it is open, whenever something changes on the node.
 */
import PQueue from 'p-queue';
import { actsByHand } from '../act/audit/recent.ts';
import { readRecentAudit } from '../act/audit-file/read.ts';
import type { SudoAct } from '../diagnose/logs/sudo-acts.ts';
import { asActs } from '../history/incident/acts-by-hand.ts';
import type { ClusterEvent } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import { partsOf } from '../model/resource-ref.ts';
import { topologyAt } from '../model/topology/same-unit.ts';
import { askSudoActs } from '../observe/systemd/sudo-acts.ts';
import { type AppState, topFrame } from '../state/state.ts';
import type { App } from './app.ts';
import { timeOf } from './recent.ts';

const WITHIN_MS = 24 * 3_600_000;
/** The polls of the nodes go on meanwhile. */
const AT_ONCE = 4;

const nodeOf = ({ subject }: ClusterEvent): NodeName | undefined =>
  subject.kind === 'instance' ? partsOf(subject.id).node : subject.kind === 'node' ? subject.name : undefined;

export type ActsByHand = {
  /** Asks every node that is connected now. */
  readonly read: () => void;
  readonly close: () => void;
};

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
    const jobs = store.getState().jobs.map(({ plan, startedAtMs }) => ({
      ...{ node: plan.target.node, atMs: startedAtMs, commands: plan.commands },
    }));
    const byHand = actsByHand([...found.values()].flat(), [...entries, ...jobs]);
    const state = store.getState();
    const acts = asActs(byHand, (node) => topologyAt(state, node).services);
    store.dispatch({ kind: 'acts-by-hand', acts });
  };

  const askAll = (names: Iterable<NodeName | undefined>): void => {
    const { facts } = store.getState();
    for (const name of new Set(names)) {
      const isReady = name !== undefined && facts.links.get(name)?.state === 'up' && facts.units.has(name);
      if (!isReady || waiting.has(name)) continue;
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
