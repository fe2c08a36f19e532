/** Evaluates a goal: reached, not yet reached with what is missing, or finally failed; and what is new about it. */

import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { sshFailureOf } from '../../model/lookup.ts';
import { hasEnoughResults } from '../../model/topology/check-schedule.ts';
import { topologyAt } from '../../model/topology/same-unit.ts';
import { confirm, mayPass, type Suspect, suspectAmong, type WaitMemory, withRequired } from './final.ts';
import { isOfSystemd, itemsOf } from './items.ts';
import type { WaitGoal, WaitItem, WaitOutcome, WaitState } from './model.ts';
import { NOT_SEEN } from './model.ts';

export type WaitStep = {
  readonly items: readonly WaitItem[];
  readonly outcome: WaitOutcome;
  /** For the next step: a failure is final when two snapshots show it. */
  readonly memory: WaitMemory;
};

/** The states in order of importance, most important first. */
const TELLING: readonly WaitState[] = [
  'failed',
  'failing',
  'left-behind',
  'down',
  'late',
  'unreachable',
  'lost',
  'degraded',
  'blocked',
  'starting',
  'forming',
  'unseen',
  'settling',
  'waiting',
];

const rank = ({ what, state }: WaitItem): number => {
  const found = TELLING.indexOf(state);
  // The cluster's item only sums up the others, so it comes last.
  return (found === -1 ? TELLING.length : found) + (what === 'cluster' ? TELLING.length + 1 : 0);
};

/** The units that have finally failed among those that the missing items need. */
const suspectsOf = (cluster: Cluster, goal: WaitGoal, missing: readonly WaitItem[]): Suspect[] => {
  const leftBehind = isOfSystemd(goal);
  const found = new Map<string, Suspect>();
  for (const { node, unit } of missing) {
    if (node === undefined || unit === undefined) continue;
    const here = { ...cluster, topology: topologyAt(cluster, node) };
    const suspect = suspectAmong(here, node, withRequired(here.topology, unit), leftBehind);
    if (suspect !== undefined) found.set(`${node} ${suspect.unit}`, suspect);
  }
  const isBehind = ({ kind }: Suspect): number => (kind === 'left-behind' ? 1 : 0);
  // A unit left behind is a symptom of the unit that failed.
  return [...found.values()].sort((a, b) => isBehind(a) - isBehind(b));
};

/**
 * The goal as of the judgement; `memory` comes from the previous step. The goal is reached only when nothing is
 * missing.
 */
export const waitState = (cluster: Cluster, goal: WaitGoal, memory: WaitMemory): WaitStep => {
  const items = itemsOf(cluster, goal);
  const missing = items.filter((item) => !item.ok).sort((a, b) => rank(a) - rank(b));
  if (items.length > 0 && missing.length === 0) {
    return { items, outcome: { kind: 'holds' }, memory: new Map() };
  }
  const found = confirm(suspectsOf(cluster, goal, missing), memory, cluster.options.intervalMs);
  const [suspect] = found.confirmed;
  if (suspect !== undefined) {
    const { node, unit, name, kind, words } = suspect;
    const failure = { node, unit, name, kind, words };
    return { items, outcome: { kind: 'failed', failure, missing }, memory: found.memory };
  }
  return { items, outcome: { kind: 'not-yet', missing }, memory: found.memory };
};

/**
 * True when every check and every node has been polled as often as a verdict needs, and no failure awaits its
 * confirmation. For the nodes in `needed` a connection that only timed out does not count as an answer: they must be
 * connected and have a snapshot, or fail for a lasting reason.
 */
export const isLookedAt = (
  { inventory, facts, options }: Cluster,
  memory: WaitMemory,
  ssh: boolean,
  needed: readonly NodeName[] = [],
): boolean => {
  const isSettled = (name: NodeName): boolean => {
    const link = facts.links.get(name);
    const failure = sshFailureOf(link);
    if (!needed.includes(name)) return facts.units.has(name) || failure !== undefined;
    return failure === undefined ? facts.units.has(name) && link?.state === 'up' : !mayPass(failure);
  };
  const isAnswered = [...facts.checks.values()].every((known) => hasEnoughResults(known, options));
  const isAsked = inventory.nodes.every(
    ({ name, ssh: target }) => !ssh || target === undefined || isSettled(name),
  );
  return isAnswered && isAsked && memory.size === 0;
};

/** State and count as last printed, by item. */
export type Reported = ReadonlyMap<string, { readonly state: WaitState; readonly count: number }>;

export type WaitChange = WaitItem & { readonly from?: WaitState };

/** States that are not printed when they are the first of an item. */
const PLAIN: ReadonlySet<WaitState> = new Set(['waiting', 'done', 'ok', 'held', 'reachable', 'absent']);

const keyOf = ({ what, node, name }: WaitItem): string => `${what} ${node ?? ''} ${name}`;

/**
 * Neither printed nor remembered: unknown items, those that are healthy but not yet confirmed, and nodes without a
 * first snapshot. For an unreachable node the reason is printed later.
 */
const isUntold = ({ state, words }: WaitItem): boolean =>
  state === 'unknown' || state === 'settling' || (state === 'unseen' && words === NOT_SEEN);

/** The changes from `reported` to `items`, in the order of the items, and what counts as printed from now on. */
export const changesSince = (
  reported: Reported,
  items: readonly WaitItem[],
): { readonly changes: readonly WaitChange[]; readonly reported: Reported } => {
  const next = new Map(reported);
  const changes: WaitChange[] = [];
  for (const item of items) {
    const key = keyOf(item);
    if (isUntold(item)) continue;
    const { state, count = 0 } = item;
    const known = reported.get(key);
    next.set(key, { state, count });
    const isSame = known?.state === state && known.count === count;
    const isWorthALine = known === undefined ? !PLAIN.has(state) : !isSame && state !== 'waiting';
    if (isWorthALine) changes.push({ ...item, ...(known === undefined ? {} : { from: known.state }) });
  }
  return { changes, reported: next };
};
