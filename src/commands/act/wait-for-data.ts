/** Waits until there is enough data about the cluster to plan an action. */

import { isLookedAt } from '../../diagnose/wait/state.ts';
import { afterServed } from '../../lib/served.ts';
import type { NodeName } from '../../model/inventory.ts';
import { sshFailureOf } from '../../model/lookup.ts';
import { plural, sentenceList } from '../../model/text/durations.ts';
import { isSure } from '../../model/topology/check-schedule.ts';
import type { AppState } from '../../state/state.ts';
import type { AppStore } from '../../state/store.ts';

/**
 * Time for the first data of eight nodes, connecting included. No more than eight log in at once, so more nodes take
 * longer.
 */
const SNAPSHOT_MS = 15_000;
const SNAPSHOTS_AT_ONCE = 8;
const SNAPSHOTS_MAX_MS = 60_000;
const NAMED = 3;

/** How long to wait for the first data of all nodes, ms. */
export const snapshotMs = (nodes: number): number =>
  Math.min(SNAPSHOTS_MAX_MS, SNAPSHOT_MS * Math.ceil(nodes / SNAPSHOTS_AT_ONCE));

/** Names what has no data yet: "the systemd of node03 and 4 health checks". Pure. */
const missingText = ({ facts, inventory, options }: AppState): string => {
  const withoutData = inventory.nodes
    .filter(
      ({ name, ssh }) =>
        ssh !== undefined && !facts.units.has(name) && sshFailureOf(facts.links.get(name)) === undefined,
    )
    .map(({ name }) => name);
  const open = [...facts.checks.values()].filter((known) => !isSure(known, options));
  const named = withoutData.length > NAMED ? plural(withoutData.length, 'node') : sentenceList(withoutData);
  return sentenceList([
    ...(withoutData.length === 0 ? [] : [`the systemd of ${named}`]),
    ...(open.length === 0 ? [] : [plural(open.length, 'health check')]),
  ]);
};

/** After this time the action is tried without knowing the account's rights. */
const RIGHTS_MS = 10_000;

/**
 * Waits until the account's rights on these nodes are known, or RIGHTS_MS have passed. Nodes that ssh does not reach do
 * not count.
 */
export const untilRightsAsked = (
  store: AppStore,
  nodes: readonly NodeName[],
  stopped: AbortSignal,
): Promise<void> =>
  new Promise((resolve) => {
    const end = (): void => {
      unsubscribe();
      endDeadline();
      stopped.removeEventListener('abort', end);
      resolve();
    };
    const check = ({ facts }: AppState): void => {
      const isOpen = (node: NodeName): boolean =>
        facts.links.get(node)?.state === 'up' && !facts.rights.has(node);
      if (!nodes.some(isOpen)) end();
    };
    const unsubscribe = store.subscribe(check);
    const endDeadline = afterServed(RIGHTS_MS, end);
    stopped.addEventListener('abort', end, { once: true });
    if (stopped.aborted) end();
    else check(store.getState());
  });

/**
 * Waits until every endpoint, and every systemd that ssh reaches, has been polled, so that the plan rests on data.
 * Connections to the nodes in `needed` are retried until the time is up; the plan then says what was in the way.
 */
export const untilSeen = (
  store: AppStore,
  needed: readonly NodeName[],
  timeoutMs: number,
  stopped: AbortSignal,
): Promise<'seen' | 'stopped' | { readonly missing: string }> =>
  new Promise((resolve) => {
    const end = (result: 'seen' | 'stopped' | { readonly missing: string }): void => {
      unsubscribe();
      endDeadline();
      stopped.removeEventListener('abort', onStopped);
      resolve(result);
    };
    const check = (state: AppState): void => {
      if (isLookedAt(state.cluster, new Map(), true, needed)) end('seen');
    };
    const onStopped = (): void => end('stopped');
    const unsubscribe = store.subscribe(check);
    const endDeadline = afterServed(timeoutMs, () => {
      const state = store.getState();
      end(isLookedAt(state.cluster, new Map(), true) ? 'seen' : { missing: missingText(state) });
    });
    stopped.addEventListener('abort', onStopped, { once: true });
    if (stopped.aborted) end('stopped');
    else check(store.getState());
  });
