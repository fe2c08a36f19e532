/** Tells in a report what was done, with which result. Pure. */
import { type Act, unknownStarts, wholeOf } from '../../history/incident/acts.ts';
import type { Incident } from '../../history/incident/incident.ts';
import type { Block } from './document.ts';
import { type Clock, text } from './words.ts';

/** So long after an action the next polls have shown its effect. */
const SETTLED_MS = 5000;
/** What the cluster was said to be at this time. */
const saidAt = ({ said }: Incident, atMs: number): string =>
  said.findLast((one) => one.atMs <= atMs)?.sentence ?? '';

/** When the effect of an action has been seen, and not yet that of the next one. */
const settledAt = (endMs: number, acts: readonly Act[]): number => {
  const nextMs = acts.find(({ atMs }) => atMs > endMs)?.atMs ?? Number.POSITIVE_INFINITY;
  return Math.min(endMs + SETTLED_MS, nextMs - 1);
};

/** The steps of a rollout tell what became of each, and the rollout what the cluster was like after all of them. */
const actRow = (act: Act, acts: readonly Act[], incident: Incident, clock: Clock): readonly string[] => {
  const { id, atMs, who, what, why, end } = act;
  const lead = [clock(atMs), who, what, why];
  if (end === undefined) return [...lead, 'no result was recorded', ''];
  const hasSteps = acts.some(({ partOf }) => partOf === id);
  return [
    ...lead,
    hasSteps && end.brief !== 'done' ? end.brief : end.words,
    // The result of an action tells whether its target works, and not whether it has helped.
    wholeOf(acts, act) === act ? saidAt(incident, settledAt(end.atMs, acts)) : '',
  ];
};

const ELSEWHERE =
  'may be in the audit of plasmatop on another host or account, or in the sudo log of the node.';

export const actionBlocks = (incident: Incident, acts: readonly Act[], clock: Clock): readonly Block[] => {
  if (acts.length === 0) return [text(`No action is known here. One ${ELSEWHERE}`)];
  const isWhole = incident.causes.every((cause) => unknownStarts(cause, acts).length === 0);
  return [
    {
      kind: 'table',
      head: ['time', 'who', 'what', 'why', 'result', 'the cluster after it'],
      rows: acts.map((act) => actRow(act, acts, incident, clock)),
    },
    ...(isWhole ? [] : [text(`More was started than this. Who did it ${ELSEWHERE}`)]),
  ];
};
