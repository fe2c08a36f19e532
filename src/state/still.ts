/** Decides when a new state is not worth a frame. Pure. */
import { openEntries } from './actions.ts';
import type { AppState } from './state.ts';

/** No number on a healthy screen is older than this. */
const STILL_MS = 5000;

/** What every poll changes. */
const MOVING: ReadonlySet<string> = new Set(['facts', 'cluster', 'trends', 'nowMs']);

/**
 * True if the home view of a healthy cluster is open, and only latencies and ages have changed since a moment ago. Any
 * change of a verdict is an event, and so never waits.
 */
export const isStill = (shown: AppState, next: AppState): boolean => {
  const [was, is] = [shown.cluster.headline, next.cluster.headline];
  const passedMs = next.nowMs - shown.nowMs;
  return (
    is.verdict === 'ok' &&
    next.ui.stack.length === 1 &&
    next.held === undefined &&
    passedMs >= 0 &&
    passedMs < STILL_MS &&
    (Object.keys(next) as (keyof AppState)[]).every((key) => MOVING.has(key) || next[key] === shown[key]) &&
    (['verdict', 'sentence', 'cause', 'here'] as const).every((key) => is[key] === was[key]) &&
    (['links', 'pushed', 'relations', 'rights', 'changes'] as const).every(
      (key) => next.facts[key] === shown.facts[key],
    ) &&
    next.facts.hosts.size === shown.facts.hosts.size &&
    openEntries(next).length === 0
  );
};
