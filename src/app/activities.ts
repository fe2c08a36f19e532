/** Reads the processes of the nodes while a page or the pane shows them. Otherwise no node is queried. */

import { pause } from '../lib/pause.ts';
import type { NodeActivity } from '../model/activity.ts';
import type { NodeName } from '../model/inventory.ts';
import { isSshUp } from '../model/lookup.ts';
import { shellOn } from '../observe/collect/shell.ts';
import { type Counters, readActivity } from '../observe/host/activity.ts';
import { lowPriority } from '../observe/ssh/low-priority.ts';
import { nodesWithVisibleProcesses } from '../state/pane/tabs.ts';
import type { App } from './app.ts';

/** Rates need two readings, so the second one comes sooner. */
const FIRST_PAUSE_MS = 1000;
const PAUSE_MS = 3000;

/** Polls the nodes whose processes are on the screen into the store. Returns the function that stops this. */
export const pollVisibleProcesses = (app: App): (() => void) => {
  const { store } = app;
  const readers = new Map<NodeName, AbortController>();
  /** A string is the reason why the node could not be read. */
  const activityByNode = new Map<NodeName, NodeActivity | string>();
  const publish = (): void =>
    store.dispatch({ kind: 'loaded', data: { activities: new Map(activityByNode) } });

  const pollActivity = async (node: NodeName, signal: AbortSignal): Promise<void> => {
    let counters: Counters | undefined;
    for (let pauseMs = FIRST_PAUSE_MS; !signal.aborted; pauseMs = PAUSE_MS) {
      const connection = isSshUp(store.getState(), node) ? app.connections?.connection(node) : undefined;
      const reading = await (connection
        ? readActivity(shellOn(lowPriority(connection), { signal }), counters)
        : 'no ssh connection');
      if (signal.aborted) return;
      counters = typeof reading === 'string' ? undefined : reading.counters;
      activityByNode.set(node, typeof reading === 'string' ? reading : reading.activity);
      if (!store.getState().pausedData) publish();
      await pause(pauseMs, signal);
    }
  };
  const setNodes = (nodes: readonly NodeName[]): void => {
    for (const [node, reader] of readers) {
      if (nodes.includes(node)) continue;
      reader.abort();
      readers.delete(node);
      activityByNode.delete(node);
      queueMicrotask(publish);
    }
    for (const node of nodes.filter((name) => !readers.has(name))) {
      const reader = new AbortController();
      readers.set(node, reader);
      void pollActivity(node, reader.signal);
    }
  };
  const unsubscribe = store.subscribe((state) => {
    if (!state.ui.isMoving) setNodes(nodesWithVisibleProcesses(state));
  });
  return () => {
    unsubscribe();
    setNodes([]);
  };
};
