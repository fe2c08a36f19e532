/**
 * Finds in the audit log a rollout (one verb over several targets) that was interrupted because its console ended, so
 * that the next console can offer to continue with the remaining targets. Pure.
 */

import { verbPhrase } from '../../model/actions/action-name.ts';
import { isGoodOutcome, isVerb, type Verb } from '../../model/actions/verbs.ts';
import type { Inventory } from '../../model/inventory.ts';
import { splitInstanceId } from '../../model/resource-ref.ts';
import { shortList } from '../../model/text/phrases.ts';
import { type AuditEntry, isOfCluster, nodeOfTarget, type Writer } from './records.ts';

export type InterruptedRollout = {
  readonly id: string;
  readonly verb: Verb;
  /** The description of all its targets, such as "chainfire on 3 nodes". */
  readonly name: string;
  readonly batch: number;
  /** The targets that are not known to be done, in the planned order, such as "chainfire@node03" or "node02". */
  readonly remainingTargets: readonly string[];
  /** The last actions that have succeeded on the other targets. */
  readonly finishedSteps: readonly AuditEntry[];
};

/** An older rollout is not offered, because the cluster may have changed too much since. */
const MAX_AGE_MS = 24 * 3_600_000;

/**
 * Whether the target needs no continuation: its step or a later action has succeeded, or it belongs to a later rollout
 * that is unfinished.
 */
const isSettled = (rollout: AuditEntry, target: string, entries: readonly AuditEntry[]): boolean =>
  entries.some(
    (entry) =>
      entry.id !== rollout.id &&
      entry.verb === rollout.verb &&
      entry.atMs >= rollout.atMs &&
      (entry.targets === undefined
        ? entry.target === target && isGoodOutcome(entry.end?.outcome)
        : entry.targets.includes(target) && (entry.end?.interrupted ?? true)),
  );

/** Whether a step of the rollout has failed, or has lost its success. Its console may have died before saying so. */
const hasFailedStep = ({ id }: AuditEntry, entries: readonly AuditEntry[]): boolean =>
  entries.some(
    ({ rollout, end }) => rollout === id && ['failed', 'not-healthy'].includes(end?.outcome ?? ''),
  );

const finishedStepsOf = (rollout: AuditEntry, entries: readonly AuditEntry[]): readonly AuditEntry[] =>
  (rollout.targets ?? []).flatMap(
    (target) =>
      entries.findLast(
        (entry) =>
          entry.target === target &&
          entry.verb === rollout.verb &&
          entry.atMs >= rollout.atMs &&
          isGoodOutcome(entry.end?.outcome),
      ) ?? [],
  );

/**
 * Returns the newest rollout that was interrupted; undefined if there is none. `entries` are oldest first. `hasExited`
 * tells whether the process that wrote a record has ended. A rollout that failed, or that the operator ended, has
 * reported its result and does not count.
 */
export const interruptedRollout = (
  entries: readonly AuditEntry[],
  inventory: Inventory,
  nowMs: number,
  hasExited: (writer: Writer) => boolean,
): InterruptedRollout | undefined => {
  const recentEntries = entries.filter(
    (entry) => isOfCluster(entry, inventory) && nowMs - entry.atMs < MAX_AGE_MS,
  );
  for (const entry of recentEntries.toReversed()) {
    const { id, verb, target: name, targets, batch = 1, writer, end } = entry;
    // A custom command comes from the configuration alone, never from the audit.
    if (targets === undefined || !isVerb(verb) || verb === 'run') continue;
    const wasInterrupted = end?.interrupted ?? (writer !== undefined && hasExited(writer));
    if (!wasInterrupted || hasFailedStep(entry, recentEntries)) continue;
    const remainingTargets = targets.filter((target) => !isSettled(entry, target, recentEntries));
    // A node may have been removed, or be left out of this console.
    const areNodesKnown = remainingTargets.every((target) =>
      inventory.nodes.some((node) => node.name === nodeOfTarget(target)),
    );
    if (remainingTargets.length > 0 && areNodesKnown)
      return {
        id,
        verb,
        name,
        batch,
        remainingTargets,
        finishedSteps: finishedStepsOf(entry, recentEntries),
      };
  }
  return undefined;
};

const MAX_LISTED_NAMES = 3;

/** Returns the service of all remaining targets; undefined if they belong to several services, or are whole nodes. */
export const serviceOfRemainingTargets = ({ remainingTargets }: InterruptedRollout): string | undefined => {
  const [name, ...otherNames] = new Set(
    remainingTargets.map((target) => (target.includes('@') ? splitInstanceId(target).name : undefined)),
  );
  return otherNames.length === 0 ? name : undefined;
};

/** "node02 and node03 left". */
export const remainingTargetsText = (rollout: InterruptedRollout): string => {
  const names =
    serviceOfRemainingTargets(rollout) === undefined
      ? rollout.remainingTargets
      : rollout.remainingTargets.map(nodeOfTarget);
  return `${shortList(names, MAX_LISTED_NAMES)} left`;
};

/** "restart chainfire on 3 nodes was interrupted". */
export const interruptedText = ({ verb, name }: InterruptedRollout): string =>
  `${verbPhrase(verb)} ${name} was interrupted`;
