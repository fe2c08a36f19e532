/** Decides which changes `plasmatop wait` prints, and formats them: as columns for people, or as JSON lines. Pure. */

import type { Config } from '../../config/types.ts';
import { pick } from '../../model/collections.ts';
import { formatClock, formatElapsed } from '../../model/text/durations.ts';
import { plural, shortList } from '../../model/text/phrases.ts';
import { jsonLine, printedLine } from '../print.ts';
import type { Blocker, Condition, ConditionState } from './conditions.ts';
import type { FinalFailure } from './failure.ts';
import type { WaitGoal } from './goal.ts';

/** `from`: the previous state, if there was one. */
type ConditionChange = Condition & { readonly from?: ConditionState };

/** These states are transient, so they are neither printed nor remembered. */
const PROVISIONAL: readonly ConditionState[] = ['unknown', 'settling'];
/** These states are not printed as the first state of a condition. */
const UNREMARKABLE: readonly ConditionState[] = ['waiting', 'done', 'ok', 'held', 'reachable', 'absent'];

/** Returns a function that picks the conditions that have changed since its last call. */
export const createChangeFilter = () => {
  const lastConditions = new Map<string, Condition>();
  return (conditions: readonly Condition[]): readonly ConditionChange[] =>
    conditions.flatMap((condition) => {
      const { type, node, name, state, restarts = 0, isProvisional } = condition;
      if (isProvisional || PROVISIONAL.includes(state)) return [];
      const key = `${type} ${node} ${name}`;
      const previous = lastConditions.get(key);
      lastConditions.set(key, condition);
      if (previous === undefined) return UNREMARKABLE.includes(state) ? [] : [condition];
      const hasChanged = previous.state !== state || (previous.restarts ?? 0) !== restarts;
      return hasChanged && state !== 'waiting' ? [{ ...condition, from: previous.state }] : [];
    });
};

/** How the wait ended. */
export type WaitEnd = {
  /** `met`: the goal is reached. `stopped`: by a signal. */
  readonly outcome: 'met' | 'timeout' | 'failed' | 'stopped';
  readonly afterMs: number;
  readonly missing: readonly Condition[];
  readonly heldBy?: Blocker;
  readonly failed?: FinalFailure & { readonly remedy: string };
};

/** Each function returns one line, including its newline. */
type WaitWriter = {
  readonly change: (change: ConditionChange, atMs: number) => string;
  readonly end: (end: WaitEnd, atMs: number) => string;
};

const MISSING_NAMES_MAX = 3;
const STATE_WIDTH = 'not-started'.length;

const subjectText = ({ type, node, name }: Blocker & Partial<Condition>): string | undefined => {
  if (type === 'node') return node;
  if (type === 'quorum') return `the quorum of ${name}`;
  return node ? `${name} on ${node}` : name;
};

/** "flaredb on node03 (starting 0:07 of 0:15)". */
const conditionText = (condition: Blocker & Partial<Condition>): string => {
  const detail = [condition.state, condition.message].filter(Boolean).join(' ');
  return `${subjectText(condition)}${detail && ` (${detail})`}`;
};

const endText = ({ title, source, nodes, only }: WaitGoal, end: WaitEnd): string => {
  const { outcome, missing, heldBy, failed } = end;
  const elapsedText = `after ${formatElapsed(end.afterMs)}`;
  if (failed)
    return `failed ${elapsedText}: ${failed.name} on ${failed.node}, ${failed.message}: ${failed.remedy}`;
  if (outcome === 'met') {
    const unitState = source === 'boot' ? 'done on ' : 'ok on ';
    const state = only === undefined ? '' : unitState;
    return `${title} ${elapsedText}: ${state}${plural(nodes.length, 'node')}`;
  }
  const isListedFirst = missing[0]?.name === heldBy?.name && missing[0]?.node === heldBy?.node;
  const blocker = heldBy && !isListedFirst ? `, blocked by ${conditionText(heldBy)}` : '';
  return `${outcome} ${elapsedText}: missing ${shortList(missing.map(conditionText), MISSING_NAMES_MAX)}${blocker}`;
};

/** Writes lines for people: `09:41:07  node03  flaredb  starting  0:07 of 0:15`. */
export const textWriter = (
  goal: WaitGoal,
  { topology, inventory, ui }: Pick<Config, 'topology' | 'inventory'> & { readonly ui: { ascii: boolean } },
  utcOffsetMinutes: (atMs: number) => number,
): WaitWriter => {
  const widthOf = (items: readonly { name: string }[]): number =>
    Math.max(...items.map(({ name }) => name.length));
  const nodeWidth = widthOf(inventory.nodes);
  const nameWidth = widthOf([{ name: 'cluster' }, ...topology.services, ...topology.firstBoot.steps]);
  return {
    change: ({ type, node = '-', name, state, message }, atMs) => {
      const label = type === 'quorum' ? `${name} quorum` : name;
      const time = formatClock(atMs, utcOffsetMinutes(atMs));
      const cells = [
        time,
        node.padEnd(nodeWidth),
        label.padEnd(nameWidth),
        state.padEnd(STATE_WIDTH),
        message,
      ];
      return printedLine(cells.join('  '), ui.ascii);
    },
    end: (end) => printedLine(endText(goal, end), ui.ascii),
  };
};

const conditionJson = (condition: Condition) =>
  pick(condition, 'type', 'node', 'name', 'unit', 'state', 'message', 'elapsedMs', 'expectedMs');

/** Writes lines for programs, as docs/scripts.md describes them. */
export const jsonWriter = ({ title }: WaitGoal): WaitWriter => ({
  change: (change, atMs) => jsonLine(atMs, { kind: 'change', ...conditionJson(change), from: change.from }),
  end: (end, atMs) =>
    jsonLine(atMs, {
      kind: 'end',
      for: title,
      ...pick(end, 'outcome', 'failed'),
      durationMs: Math.round(end.afterMs),
      missing: end.missing.map(conditionJson),
      blockedBy: end.heldBy && pick(end.heldBy, 'node', 'name', 'message'),
    }),
});
