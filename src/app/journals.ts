/**
 * Reads from the nodes' journals what happened before the console was opened. Each node is asked once, and only when the
 * operator wants to know.
 */

import PQueue from 'p-queue';
import type { JournalEvent } from '../diagnose/logs/model.ts';
import type { NodeName } from '../model/inventory.ts';
import { nodeByName } from '../model/lookup.ts';
import { sentenceList } from '../model/text/durations.ts';
import type { App } from './app.ts';
import { askJournal } from './ask-journal.ts';

const WITHIN_MS = 24 * 3_600_000;
/** The polls of the nodes go on meanwhile. */
const AT_ONCE = 4;

export type Journals = {
  /** Resolves when every node that is connected now has answered, or was given up. */
  readonly read: () => Promise<void>;
  readonly close: () => void;
};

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

  /** Asks the nodes whose clock is known: only then do their times fit together. */
  const askReady = (): void => {
    const { facts, inventory } = store.getState();
    for (const { name } of inventory.nodes) {
      const isReady = facts.links.get(name)?.state === 'up' && facts.units.has(name);
      if (!isReady || asked.has(name)) continue;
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
  const unlisten = store.onEffect(({ kind }) => {
    if (kind === 'read-journals') void read();
  });

  return {
    read,
    close: () => {
      closing.abort();
      unlisten();
      unsubscribe?.();
      queue.clear();
    },
  };
};
