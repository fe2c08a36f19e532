/** Describes planned changes for the operator, with the reasons why they are safe or are not known to be. Pure. */

import type { Plan } from '../../model/action.ts';
import { groupsOf } from '../../model/collections.ts';
import { type AssessedChange, changedUnits } from '../../model/planned-change.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { unitList } from './unit-names.ts';

/** Returns "restart of iam on node01, node02" for changes of one kind; undefined for unknown changes. */
const subjectOf = (group: readonly AssessedChange[]): string | undefined => {
  const [first] = group;
  if (first === undefined || first.kind === 'unknown') return undefined;
  const nodes = listNodes([...new Set(group.map(({ node }) => node))]);
  return first.kind === 'node-down'
    ? `reboot of ${nodes}`
    : `${first.kind} of ${unitList(changedUnits(group))} on ${nodes}`;
};

const groupsByReason = (changes: readonly AssessedChange[]) =>
  groupsOf(changes, ({ kind, reason }) => `${kind} ${reason}`);

/** Returns "restart of iam on node01, node02: it may be a primary". Changes with one reason share a line. */
const describeChanges = (changes: readonly AssessedChange[]): readonly string[] =>
  groupsByReason(changes).flatMap((group) => {
    const subject = subjectOf(group);
    return subject === undefined ? [] : `${subject}: ${group[0].reason}`;
  });

/**
 * Gives the evidence for a plain yes, with each reason once. A single reason need not repeat the plan's title. The
 * sentences do not call a change safe, because a member may still fail a moment after the last reading.
 */
export const evidenceTexts = (plans: readonly Plan[]): readonly string[] => {
  const changes = plans.flatMap((plan) => plan.changes);
  const groups = groupsByReason(changes.filter(({ isSafe }) => isSafe));
  const coversAll = groups.length === 1 && changes.every(({ isSafe }) => isSafe);
  return groups.map(
    (group) =>
      `${coversAll ? 'This' : `The ${subjectOf(group)}`} needs no typed name, because ${group[0].reason}.`,
  );
};

/** Describes the changes that have no such reason, except for unknown changes, which are listed as hazards. */
export const unprovedTexts = (plans: readonly Plan[]): readonly string[] =>
  describeChanges(plans.flatMap(({ changes }) => changes.filter(({ isSafe }) => !isSafe)));
