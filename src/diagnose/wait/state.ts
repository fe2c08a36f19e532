/** Evaluates a goal: reached, not yet reached with what is missing, or finally failed. */

import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isSure } from '../../model/topology/check-schedule.ts';
import { topologyAt } from '../../model/topology/same-unit.ts';
import { sshFailureOf } from '../health/first-poll.ts';
import { confirm, type Suspect, suspectAmong, type WaitMemory, withRequired } from './final.ts';
import { mayPass } from './is-current.ts';
import { isOfSystemd, itemsOf } from './items.ts';
import type { WaitGoal, WaitItem, WaitOutcome, WaitState } from './model.ts';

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
  const isAnswered = [...facts.checks.values()].every((known) => isSure(known, options));
  const isAsked = inventory.nodes.every(
    ({ name, ssh: target }) => !ssh || target === undefined || isSettled(name),
  );
  return isAnswered && isAsked && memory.size === 0;
};
