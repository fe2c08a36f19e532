/**
 * Converts what operators did into rows for the events view, which lists them among the changes of the cluster. Pure.
 */

import type { ClusterEvent, Verdict } from '../../model/cluster.ts';
import { splitInstanceId } from '../../model/resource-ref.ts';
import type { OperatorAction } from './operator-actions.ts';

/** The field `to` gives the row its colour, according to the result of the action. */
export type OperatorActionEvent = ClusterEvent & { readonly action: OperatorAction };

export const isOperatorActionEvent = (event: ClusterEvent): event is OperatorActionEvent => 'action' in event;

/** Returns the narrowest subject that covers all targets. A target such as "node02" splits into an empty `node`. */
const subjectOf = (targets: readonly string[]): ClusterEvent['subject'] => {
  const parts = targets.map(splitInstanceId);
  const [first] = parts;
  if (first === undefined) return { kind: 'cluster' };
  const { name, node } = first;
  if (parts.length === 1)
    return node === '' ? { kind: 'node', name } : { kind: 'instance', service: name, node };
  const isOneService = parts.every((part) => part.node !== '' && part.name === name);
  return isOneService ? { kind: 'service', name } : { kind: 'cluster' };
};

const stateOf = (
  { end, isManual }: OperatorAction,
  isRunning: boolean,
): { verdict: Verdict; result: string } => {
  if (end !== undefined) return { verdict: end.outcome === 'done' ? 'ok' : 'degraded', result: end.outcome };
  if (isManual) return { verdict: 'unknown', result: '' };
  return isRunning
    ? { verdict: 'starting', result: 'running' }
    : { verdict: 'unknown', result: 'no result was recorded' };
};

/**
 * Builds a row with a text such as "done, by mara: recovered in 8 s". `isRunning` says what a missing end means: the
 * action is still running, or nobody recorded its end.
 */
export const operatorActionEvent = (action: OperatorAction, isRunning: boolean): OperatorActionEvent => {
  const { atMs, operator, targets, end } = action;
  const { verdict, result } = stateOf(action, isRunning);
  const summary = [result, operator && `by ${operator}`].filter(Boolean).join(', ');
  const reason = end === undefined || end.detail === result ? summary : `${summary}: ${end.detail}`;
  return { seq: atMs, atMs, subject: subjectOf(targets), from: undefined, to: verdict, reason, action };
};

/**
 * Inserts `insertions` among `events` by time. Both are newest first, and keep their order even if the clock was set
 * back.
 */
export const mergeEventsByTime = (
  events: readonly ClusterEvent[],
  insertions: readonly ClusterEvent[],
): readonly ClusterEvent[] => {
  const rows: ClusterEvent[] = [];
  let nextIndex = 0;
  for (const event of events) {
    let insertion = insertions[nextIndex];
    while (insertion !== undefined && insertion.atMs > event.atMs) {
      rows.push(insertion);
      nextIndex += 1;
      insertion = insertions[nextIndex];
    }
    rows.push(event);
  }
  return [...rows, ...insertions.slice(nextIndex)];
};
