/** Reads the processes of the nodes while a page or the pane shows them. Otherwise no node is queried. */

import { pause } from '../lib/pause.ts';
import type { NodeActivity } from '../model/activity.ts';
import type { NodeName } from '../model/inventory.ts';
import { isLinkUp } from '../model/lookup.ts';
import { lowPriority } from '../observe/ssh/low-priority.ts';
import { type Counters, readActivity } from '../observe/systemd/activity.ts';
import { shellOn } from '../observe/systemd/shell.ts';
import { nodesWithVisibleProcesses } from '../state/pane/tabs.ts';
import type { App } from './app.ts';

/** Rates need two readings, so the second one comes sooner. */
const [FIRST_PAUSE_MS, PAUSE_MS] = [1000, 3000];

/** Returns the function that stops the reading. */
export const serveActivities = (app: App): (() => void) => {
  const { store } = app;
  const readers = new Map<NodeName, AbortController>();
  const answers = new Map<NodeName, NodeActivity | string>();
  const publish = (): void => store.dispatch({ kind: 'loaded', data: { activities: new Map(answers) } });

  const read = async (node: NodeName, signal: AbortSignal): Promise<void> => {
    let counters: Counters | undefined;
    for (let pauseMs = FIRST_PAUSE_MS; !signal.aborted; pauseMs = PAUSE_MS) {
      const link = isLinkUp(store.getState(), node) ? app.links?.link(node) : undefined;
      const answer = await (link
        ? readActivity(shellOn(lowPriority(link), { signal }), counters)
        : 'no ssh connection');
      if (signal.aborted) return;
      counters = typeof answer === 'string' ? undefined : answer.counters;
      answers.set(node, typeof answer === 'string' ? answer : answer.activity);
      if (!store.getState().held) publish();
      await pause(pauseMs, signal);
    }
  };
  const setNodes = (nodes: readonly NodeName[]): void => {
    for (const [node, reader] of readers) {
      if (nodes.includes(node)) continue;
      reader.abort();
      readers.delete(node);
      answers.delete(node);
      queueMicrotask(publish);
    }
    for (const node of nodes.filter((one) => !readers.has(one))) {
      const reader = new AbortController();
      readers.set(node, reader);
      void read(node, reader.signal);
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
