/** Keeps a confirmation locked while its nodes are read, but only for a few seconds by the wall clock. */

import type { Clock } from '../lib/clock.ts';
import type { NodeName } from '../model/inventory.ts';
import { waitByWallClock } from '../observe/ssh/wait.ts';
import type { AppStore } from '../state/store.ts';

/** Together with the pause in typing that a confirmation needs, the lock stays below five seconds. */
const PLAN_WAIT_MS = 4000;

export type NodeReading = { readonly node: NodeName; readonly done: Promise<unknown> };

/** Returns the function that locks the confirmation that has just opened, and resolves when it is unlocked. */
export const createReadingsWait = (store: AppStore, clock: Clock, flushFacts: () => void) => {
  /** The end of an older wait must not unlock a newer confirmation. */
  let latestReadings: readonly NodeReading[] | undefined;
  return async (readings: readonly NodeReading[]): Promise<void> => {
    latestReadings = readings;
    const startedAtMs = clock.now();
    const pending = new Set(readings);
    const unlock = (): readonly NodeName[] => {
      const uncheckedNodes = [...new Set([...pending].map(({ node }) => node))].toSorted();
      flushFacts();
      if (latestReadings === readings)
        store.dispatch({ kind: 'plan-verifying', awaitsNodes: false, uncheckedNodes });
      return uncheckedNodes;
    };
    store.dispatch({ kind: 'plan-verifying', awaitsNodes: true });
    const allEnded = Promise.all(readings.map((reading) => reading.done.then(() => pending.delete(reading))));
    await waitByWallClock(allEnded, PLAN_WAIT_MS, clock);
    const lateNodes = unlock();
    if (lateNodes.length === 0) return;
    const unsubscribe = store.subscribe(({ facts, ui: { dialog } }) => {
      // The rest of a name would close a confirmation that no longer asks for one.
      const mayDropName = latestReadings === readings && dialog?.kind === 'confirm' && dialog.typed === '';
      // A reading also ends at its timeout, so a new snapshot has to show that the node answers.
      const haveAnswered =
        pending.size === 0 && lateNodes.every((node) => (facts.units.get(node)?.atMs ?? 0) >= startedAtMs);
      if (mayDropName && !haveAnswered) return;
      unsubscribe();
      if (mayDropName) queueMicrotask(unlock);
    });
  };
};
