/** Describes planned changes for the operator, with the reasons why they are safe or are not known to be. Pure. */

import type { Plan } from '../../model/action.ts';
import { type AssessedChange, changedUnits } from '../../model/planned-change.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import { sentenceList } from '../../model/text/phrases.ts';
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

/** Returns "restart of iam on node01, node02: it may be a primary". Changes with one reason share a line. */
const describeChanges = (changes: readonly AssessedChange[]): readonly string[] =>
  [...Map.groupBy(changes, ({ kind, reason }) => `${kind} ${reason}`).values()].flatMap((group) => {
    const subject = subjectOf(group);
    return subject === undefined ? [] : `${subject}: ${group[0]?.reason}`;
  });

/** Splits a reason into its words and the text between them. */
const partsOf = ({ reason }: AssessedChange): readonly string[] => reason.split(/([\s,]+)/u);

/** Merges reasons that differ only in the nodes that they name: "a healthy instance remains on node01 or node02". */
const mergedReason = (group: readonly AssessedChange[]): string => {
  const reasons = group.map(partsOf);
  const alternativesAt = (index: number) => [...new Set(reasons.flatMap((parts) => parts[index] ?? []))];
  return (reasons[0] ?? []).map((_, index) => sentenceList(alternativesAt(index).toSorted(), 'or')).join('');
};

/** Says why the changes count as safe, with each reason once. A single reason need not repeat the plan's title. */
export const safeTexts = (plans: readonly Plan[]): readonly string[] => {
  const changes = plans.flatMap((plan) => plan.changes.filter(({ isSafe }) => isSafe));
  const nodes = new Set(changes.map(({ node }) => node));
  const keyOf = (change: AssessedChange): string =>
    [change.kind, ...partsOf(change).map((part) => (nodes.has(part) ? 'NODE' : part))].join('\n');
  const groups = [...Map.groupBy(changes, keyOf).values()];
  const coversAll = groups.length === 1 && plans.every((plan) => plan.changes.every(({ isSafe }) => isSafe));
  return groups.map(
    (group) => `${coversAll ? 'This' : `The ${subjectOf(group)}`} is safe, because ${mergedReason(group)}.`,
  );
};

/** Describes the changes that have no such reason, except for unknown changes, which are listed as hazards. */
export const unprovedTexts = (plans: readonly Plan[]): readonly string[] =>
  describeChanges(plans.flatMap(({ changes }) => changes.filter(({ isSafe }) => !isSafe)));
