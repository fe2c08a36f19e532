/** Describes planned changes for the operator, with the reasons why they are safe or are not known to be. Pure. */

import type { Plan } from '../../model/action.ts';
import { type AssessedChange, changedUnits } from '../../model/planned-change.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { unitList } from './unit-names.ts';

/** Returns "restart of iam on node01, node02: the quorum holds without it". Changes with one reason share a line. */
const describeChanges = (changes: readonly AssessedChange[]): readonly string[] =>
  [...Map.groupBy(changes, ({ kind, reason }) => `${kind} ${reason}`).values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined || first.kind === 'unknown') return [];
    const nodes = listNodes([...new Set(group.map(({ node }) => node))]);
    const subject =
      first.kind === 'node-down'
        ? `reboot of ${nodes}`
        : `${first.kind} of ${unitList(changedUnits(group))} on ${nodes}`;
    return `${subject}: ${first.reason}`;
  });

/** Describes the changes that have a reason to count as safe. */
export const safeTexts = (plans: readonly Plan[]): readonly string[] =>
  describeChanges(plans.flatMap(({ changes }) => changes.filter(({ isSafe }) => isSafe)));

/** Describes the changes that have no such reason, except for unknown changes, which are listed as hazards. */
export const unprovedTexts = (plans: readonly Plan[]): readonly string[] =>
  describeChanges(plans.flatMap(({ changes }) => changes.filter(({ isSafe }) => !isSafe)));
