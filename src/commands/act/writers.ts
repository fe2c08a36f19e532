/**
 * Formats the output of an action command: the plan, a line per change and the end, as text or as one JSON object per
 * line. Pure.
 */

import { rolloutTitle } from '../../act/plan/rollout-text.ts';
import { redactedLines } from '../../app/remote-pages/command-output.ts';
import { utcOffsetMinutes } from '../../lib/clock.ts';
import type { Action, ActionOutcome, ActionPhase, ActionTarget } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { CommandOutput } from '../../model/actions/custom-command.ts';
import type { Verb } from '../../model/actions/verbs.ts';
import { pick } from '../../model/collections.ts';
import type { PlannedStep, RolloutPlan } from '../../model/rollout.ts';
import { formatClock, formatElapsed } from '../../model/text/durations.ts';
import type { Entry } from '../../views/confirm/entry.ts';
import { asSentences, markerSymbol } from '../../views/confirm/sentences.ts';
import { jsonLine, printedLine } from '../print.ts';

/**
 * How the command ended: the action's outcome, or why no action ran. `incomplete`: only some of several targets are
 * done; `could-run`: a dry run without objections; `unconfirmed`: the action was not confirmed; `no-data`: there was
 * too little data for a plan; `stopped`: a signal came before anything ran.
 */
export type ActionCommandOutcome =
  ActionOutcome | 'incomplete' | 'could-run' | 'unconfirmed' | 'read-only' | 'no-data' | 'stopped';

export type ActionCommandResult = {
  readonly outcome: ActionCommandOutcome;
  readonly message: string;
  readonly exitCode: number;
  /** Time since the action began; absent if no action began. */
  readonly afterMs?: number;
  /** How each target ended, in the order in which they ended. */
  readonly actions: readonly Action[];
};

export type ActionWriter = {
  /** `entries` are the human-readable lines of the plan. The JSON writer ignores them. */
  readonly plan: (plan: RolloutPlan, entries: readonly Entry[], atMs: number) => string;
  readonly change: (action: Action, atMs: number) => string;
  /** Formats a line that says which condition a rollout waits for before it continues. */
  readonly waits: (message: string, atMs: number) => string;
  /** Formats what a typed command has printed on one node, once it has ended there. */
  readonly output: (output: CommandOutput, atMs: number) => string;
  readonly end: (end: ActionCommandResult, atMs: number) => string;
};

export type ActionWriterOptions = {
  readonly verb: Verb | 'reboot';
  /** The verb on the command line. `verb` differs from it if another verb suits the targets better. */
  readonly requestedVerb: Verb | 'reboot';
  /** "chainfire@node02", "chainfire on 3 nodes". */
  readonly title: string;
  readonly targets: readonly ActionTarget[];
  readonly ascii: boolean;
};

const PHASE_WIDTH = 'not-healthy'.length;

const actionState = ({ phase, outcome }: Action): ActionPhase | ActionOutcome => outcome ?? phase;

/** A line is printed whenever this key changes. While watching, the key omits the text, which may hold a countdown. */
export const changeKey = (action: Action): string =>
  `${actionState(action)} ${(action.phase === 'watching' ? action.stage : undefined) ?? action.message}`;

/** Secrets are hidden, because the output of a script often ends up in a log. */
const outputLines = ({ text }: CommandOutput): readonly string[] =>
  text === '' ? [] : redactedLines(text, text.length);

/** Lines for people: `09:41:07  chainfire@node02  watching     checking that it stays healthy`. */
export const textWriter = (options: ActionWriterOptions): ActionWriter => {
  const { verb, title, targets, ascii } = options;
  const width = Math.max(...targets.map((target) => targetName(target).length));
  const line = (text: string): string => printedLine(text, ascii);
  const entryLine = ({ text, marker = 'none' }: Entry): string =>
    `  ${markerSymbol(marker, ascii).padEnd(2)}${line(text)}`;
  const row = (atMs: number, target: string, phase: string, detail: string): string => {
    const time = formatClock(atMs, utcOffsetMinutes(atMs));
    return line(`${time}  ${target.padEnd(width)}  ${phase.padEnd(PHASE_WIDTH)}  ${detail}`);
  };
  return {
    plan: (plan, entries) => [line(rolloutTitle(plan)), ...asSentences(entries).map(entryLine)].join(''),
    change: (action, atMs) => row(atMs, targetName(action.plan.target), actionState(action), action.message),
    waits: (message, atMs) => row(atMs, '-', 'waiting', message),
    output: (output) =>
      [...(output.isTruncated ? ['(earlier lines are left out)'] : []), ...outputLines(output)]
        .map((text) => line(`${output.node.padEnd(width)} | ${text}`))
        .join(''),
    end: ({ outcome, message, afterMs, actions }) => {
      // The message of a success has its duration.
      const isTimed = afterMs !== undefined && outcome !== 'succeeded';
      const elapsedText = isTimed ? ` after ${formatElapsed(afterMs)}` : '';
      const notes = actions.flatMap(({ plan, notes = [] }) =>
        notes.map((note) => line(`note: ${targetName(plan.target)}: ${note}`)),
      );
      return [...notes, line(`${outcome}${elapsedText}: ${verb} ${title}: ${message}`)].join('');
    },
  };
};

const actionJson = ({ id, plan, outcome, message, notes, startedAtMs, endedAtMs, runs }: Action) => ({
  id,
  target: targetName(plan.target),
  node: plan.target.node,
  outcome,
  message,
  notes,
  durationMs: endedAtMs === undefined ? undefined : endedAtMs - startedAtMs,
  runs: runs === undefined ? undefined : Object.fromEntries(runs),
});

const stepJson = ({ plan, role }: PlannedStep) => ({
  target: targetName(plan.target),
  role,
  ...pick(plan, 'verb', 'isJob', 'unit', 'units', 'commands', 'commandLines', 'changes'),
  ...pick(plan, 'propagatesTo', 'starts', 'leavesStopped', 'hazards', 'effects'),
  ...pick(plan, 'configTests', 'undrained', 'estimatedMs'),
  drains: plan.drains?.map(({ name }) => name),
  concurrentActions: plan.concurrentActions?.map((action) => ({
    ...pick(action, 'id', 'from', 'verb', 'sinceMs', 'hasTimedOut'),
    target: targetName(action.target),
  })),
  ...pick(plan, 'quorum', 'expectedMs', 'refusals', 'confirmationText', 'risk'),
  pendingJobs: plan.pending,
  skippedUnits: plan.skips,
  notStarted: plan.leftDown.map(({ unit, why }) => ({ unit, reason: why })),
  userImpact: plan.users,
});

const planJson = (plan: RolloutPlan) => ({
  ...pick(
    plan,
    'batch',
    'canaryMs',
    'gated',
    'quorum',
    'gateMs',
    'expectedMs',
    'refusals',
    'confirmationText',
  ),
  risk: plan.risk,
  orderReason: plan.why,
  userImpact: plan.users,
  targets: plan.targets.map(targetName),
  steps: plan.steps.map(stepJson),
  skippedTargets: plan.leftOut.map(({ target, why }) => ({ target: targetName(target), reason: why })),
});

/** Lines for programs, as described in docs/scripts.md. */
export const jsonWriter = ({ verb, requestedVerb, title }: ActionWriterOptions): ActionWriter => {
  const line = (kind: 'plan' | 'change' | 'output' | 'end', atMs: number, fields: object): string =>
    jsonLine(atMs, { kind, verb, ...fields });
  return {
    plan: (plan, _entries, atMs) => line('plan', atMs, { title, requestedVerb, ...planJson(plan) }),
    change: (action, atMs) =>
      line('change', atMs, {
        target: targetName(action.plan.target),
        node: action.plan.target.node,
        id: action.id,
        state: actionState(action),
        message: action.message,
      }),
    waits: (message, atMs) => line('change', atMs, { state: 'waiting', message }),
    output: (output, atMs) =>
      line('output', atMs, {
        node: output.node,
        result: output.end,
        text: outputLines(output).join('\n'),
        isTruncated: output.isTruncated === true,
      }),
    end: ({ outcome, message, exitCode, afterMs, actions }, atMs) =>
      line('end', atMs, {
        title,
        outcome,
        exitCode,
        message,
        durationMs: afterMs === undefined ? undefined : Math.round(afterMs),
        actions: actions.map(actionJson),
      }),
  };
};
