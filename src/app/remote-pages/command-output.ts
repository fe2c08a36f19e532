/** Builds the page with the output of a command on several nodes. */

import type { Rollouts } from '../../act/rollout/run.ts';
import type { ExecuteOptions } from '../../act/run/run.ts';
import type { CancelTimer, Clock } from '../../lib/clock.ts';
import { type CommandOutput, isPatch } from '../../model/actions/custom-command.ts';
import { isGoodOutcome } from '../../model/actions/verbs.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { RemotePageLine } from '../../model/remote-page.ts';
import type { Rollout, RolloutPlan } from '../../model/rollout.ts';
import { nodeRanges } from '../../model/text/name-lists.ts';
import { plural } from '../../model/text/phrases.ts';
import { redact } from '../../model/text/redact.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';
import { note } from './differences.ts';

const OUTPUT_CHARS = 2000;
/** Shared by the groups, so that a long output does not push the others off the page. */
const PAGE_LINES = 450;
/** The output of many nodes is drawn together. */
const REDRAW_MS = 200;
/** The width of the text in a terminal of 80 columns. */
const WRAP_COLUMNS = 78;
/** The page's title and the command line. */
const TITLE_ROWS = 2;
/** A group's margin, its heading and its note about omitted lines. */
const GROUP_FRAME_ROWS = 3;

/**
 * Splits a text into lines for display, with secrets hidden. Texts must be compared before this, because nodes that
 * differ in a password are not identical.
 */
export const redactedLines = (text: string, lineChars: number): readonly string[] =>
  redact(text.trimEnd(), text.length)
    .split('\n')
    .map((line) => sanitiseBlock(line, lineChars));

/** The page is rebuilt whenever a node answers, and redacting a long output again each time would be slow. */
const lineCache = new WeakMap<CommandOutput, readonly string[]>();

const linesOf = (output: CommandOutput): readonly string[] => {
  const lines = lineCache.get(output) ?? (output.text === '' ? [] : redactedLines(output.text, OUTPUT_CHARS));
  lineCache.set(output, lines);
  return lines;
};

/** Returns the newest lines that fit into `rows` when they are wrapped, and at least one. */
const newestLines = (lines: readonly string[], rows: number): readonly string[] => {
  let usedRows = 0;
  const lastHidden = lines.findLastIndex((line) => {
    usedRows += Math.max(1, Math.ceil(line.length / WRAP_COLUMNS));
    return usedRows > rows;
  });
  return lines.slice(Math.min(lastHidden + 1, lines.length - 1));
};

const omissionNotes = (
  { isTruncated, isRunning }: CommandOutput,
  count: number,
): readonly RemotePageLine[] => {
  if (count === 0 && !isTruncated) return [];
  if (isRunning) return [note('Earlier lines appear when the command has ended.')];
  return [note(isTruncated ? 'Earlier lines are left out.' : `${plural(count, 'earlier line')} left out.`)];
};

const groupLines = (
  group: readonly CommandOutput[],
  maxLines: number,
  liveRows: number,
): readonly RemotePageLine[] => {
  const [first] = group;
  if (first === undefined) return [];
  const lines = linesOf(first);
  const shownLines = first.isRunning ? newestLines(lines, liveRows) : lines.slice(-maxLines);
  return [
    { text: `${nodeRanges(group.map(({ node }) => node))} (${group.length}): ${first.end}`, as: 'heading' },
    ...omissionNotes(first, lines.length - shownLines.length),
    ...shownLines.map((text) => ({ text })),
  ];
};

/**
 * Returns the page's lines, with one group for all nodes that have the same output and exit, largest first. Running
 * commands come before the others and share the `screenRows`, so that their newest lines are visible without scrolling.
 * The node at which a patch has stopped comes first, too.
 */
export const groupedOutput = (
  outputs: readonly CommandOutput[],
  screenRows = 0,
): readonly RemotePageLine[] => {
  const groups = [...Map.groupBy(outputs, ({ end, text }) => `${end}\n${text}`).values()];
  // Two lines of each group are reserved for its heading and the note about omitted lines.
  const linesPerGroup = Math.max(1, Math.floor(PAGE_LINES / groups.length) - 2);
  const liveRows = Math.floor((screenRows - TITLE_ROWS) / groups.length) - GROUP_FRAME_ROWS;
  const runningRank = ([first]: readonly CommandOutput[]): number =>
    first?.isRunning || first?.stopsPatch ? 0 : 1;
  const lines = groups
    .toSorted((a, b) => runningRank(a) - runningRank(b) || b.length - a.length)
    .flatMap((group) => groupLines(group, linesPerGroup, liveRows));
  const isOneWholeOutput =
    groups.length === 1 &&
    outputs.every(({ hasSucceeded }) => hasSucceeded) &&
    lines.every(({ as, text }) => as !== 'note' && text.length < OUTPUT_CHARS);
  return isOneWholeOutput ? lines.map((line) => (line.as ? line : { ...line, isData: true })) : lines;
};

type OutputScreen = {
  readonly clock: Clock;
  readonly rows: () => number;
  /** Receives the whole page after each change. */
  readonly show: (lines: readonly RemotePageLine[]) => void;
};

/** Runs the confirmed plan of a typed command, and shows its output as it arrives. Resolves with the ended rollout. */
export const runAndShowOutput = async (
  rollouts: Pick<Rollouts, 'execute'>,
  plan: RolloutPlan,
  request: ExecuteOptions,
  { clock, rows, show }: OutputScreen,
): Promise<Rollout> => {
  const outputs = new Map<NodeName, CommandOutput>();
  const markNotRun = (node: NodeName, reason: string): void => {
    if (!outputs.has(node)) outputs.set(node, { node, end: 'not run', text: reason });
  };
  let cancelRedraw: CancelTimer | undefined;
  const update = (): void => {
    cancelRedraw?.();
    cancelRedraw = undefined;
    const nodeOutputs = plan.targets.map(
      ({ node }) => outputs.get(node) ?? { node, end: 'no result yet', text: '' },
    );
    show([
      note(`$ ${redact(plan.customCommand?.adHocLine ?? '', Infinity)}`),
      ...groupedOutput(nodeOutputs, rows()),
    ]);
  };
  const onOutput = (output: CommandOutput): void => {
    outputs.set(output.node, output);
    cancelRedraw ??= clock.after(REDRAW_MS, update);
  };
  for (const { target, why } of plan.leftOut) markNotRun(target.node, why);
  update();
  const rollout = await rollouts.execute(plan, { ...request, onOutput });
  for (const { plan: step, action } of rollout.steps) {
    const { node } = step.target;
    const output = outputs.get(node);
    if (output === undefined) markNotRun(node, (action ?? rollout).message);
    else if (action !== undefined && isPatch(plan.customCommand)) {
      const end = action.storedMessage ?? action.message;
      outputs.set(node, { ...output, end, stopsPatch: !isGoodOutcome(action.outcome) });
    }
  }
  update();
  return rollout;
};
