/** Finds the rollout whose console ended before it did, and what is left of it. Pure. */

import { endedWell, isVerb, type Verb } from '../../model/actions/verbs.ts';
import type { Inventory } from '../../model/inventory.ts';
import { partsOf } from '../../model/resource-ref.ts';
import { shortList } from '../../model/text/durations.ts';
import { rolloutName } from '../plan/rollout-text.ts';
import { type AuditEntry, isOfCluster, nodeOfTarget, type Writer } from './model.ts';

export type CutOffRollout = {
  readonly id: string;
  readonly verb: Verb;
  /** "chainfire on 3 nodes". */
  readonly name: string;
  readonly batch: number;
  /** The targets on which it is not seen to have worked, in the planned order: "chainfire@node03", "node02". */
  readonly left: readonly string[];
};

/** After a day, nobody wants to go on with it unseen. */
const KEPT_MS = 24 * 3_600_000;

/** The target is done: its step or a later action has worked, or a later rollout has it and has not ended. */
const isSettled = (rollout: AuditEntry, target: string, entries: readonly AuditEntry[]): boolean =>
  entries.some(
    (entry) =>
      entry.id !== rollout.id &&
      entry.verb === rollout.verb &&
      entry.atMs >= rollout.atMs &&
      (entry.targets === undefined
        ? entry.target === target && endedWell(entry.end?.outcome)
        : entry.targets.includes(target) && (entry.end?.left ?? true)),
  );

/**
 * The newest rollout that was cut off; undefined if there is none. `entries`: oldest first. `isGone`: the process that
 * wrote a record is known to have ended. A rollout that failed or that the operator ended has reported its result, and
 * does not count.
 */
export const cutOffRollout = (
  entries: readonly AuditEntry[],
  inventory: Inventory,
  nowMs: number,
  isGone: (writer: Writer) => boolean,
): CutOffRollout | undefined => {
  const recent = entries.filter((entry) => isOfCluster(entry, inventory) && nowMs - entry.atMs < KEPT_MS);
  for (const entry of recent.toReversed()) {
    const { id, verb, target: name, targets, batch = 1, writer, end } = entry;
    // An own command comes from the configuration alone, never from the audit.
    if (targets === undefined || !isVerb(verb) || verb === 'run') continue;
    if (!(end?.left ?? (writer !== undefined && isGone(writer)))) continue;
    const left = targets.filter((target) => !isSettled(entry, target, recent));
    // A node may have been removed, or be left out of this console.
    const isHere = left.every((target) => inventory.nodes.some((node) => node.name === nodeOfTarget(target)));
    if (left.length > 0 && isHere) return { id, verb, name, batch, left };
  }
  return undefined;
};

const NAMED = 3;

/** The service that all remaining targets belong to; undefined if they are of several, or whole nodes. */
export const serviceLeft = ({ left }: CutOffRollout): string | undefined => {
  const [name, ...others] = new Set(
    left.map((target) => (target.includes('@') ? partsOf(target).name : undefined)),
  );
  return others.length === 0 ? name : undefined;
};

/** "node02 and node03 left". */
export const leftText = (rollout: CutOffRollout): string => {
  const names = serviceLeft(rollout) === undefined ? rollout.left : rollout.left.map(nodeOfTarget);
  return `${shortList(names, NAMED)} left`;
};

/** "restart chainfire on 3 nodes was cut off". */
export const cutOffText = (rollout: CutOffRollout): string => `${rolloutName(rollout)} was cut off`;
