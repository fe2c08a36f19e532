/** Builds the page with the output of a command on several nodes. */

import type { Rollouts } from '../../act/rollout/run.ts';
import type { ExecuteOptions } from '../../act/run/run.ts';
import type { CommandOutput } from '../../model/actions/custom-command.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { RemotePageLine } from '../../model/remote-page.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { nodeRanges } from '../../model/text/name-lists.ts';
import { plural } from '../../model/text/phrases.ts';
import { redact } from '../../model/text/redact.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';
import { note } from './differences.ts';

const OUTPUT_CHARS = 400;
/** Shared by the groups, so that a long output does not push the others off the page. */
const PAGE_LINES = 450;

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

const groupLines = (group: readonly CommandOutput[], maxLines: number): readonly RemotePageLine[] => {
  const [first] = group;
  if (first === undefined) return [];
  const lines = linesOf(first);
  const omittedCount = lines.length - maxLines;
  return [
    { text: `${nodeRanges(group.map(({ node }) => node))} (${group.length}): ${first.end}`, as: 'heading' },
    ...lines.slice(0, maxLines).map((text) => ({ text })),
    ...(omittedCount > 0 ? [note(`${plural(omittedCount, 'more line')} left out.`)] : []),
  ];
};

/** Returns the page's lines, with one group for all nodes that have the same output and exit, largest first. */
export const groupedOutput = (outputs: readonly CommandOutput[]): readonly RemotePageLine[] => {
  const groups = [...Map.groupBy(outputs, ({ end, text }) => `${end}\n${text}`).values()];
  // Two lines of each group are reserved for its heading and the note about omitted lines.
  const linesPerGroup = Math.max(1, Math.floor(PAGE_LINES / groups.length) - 2);
  return groups.toSorted((a, b) => b.length - a.length).flatMap((group) => groupLines(group, linesPerGroup));
};

/** Runs the confirmed plan of an ad hoc command. `show` gets the whole page whenever a node has answered. */
export const runAndShowOutput = async (
  rollouts: Pick<Rollouts, 'execute'>,
  plan: RolloutPlan,
  request: ExecuteOptions,
  show: (lines: readonly RemotePageLine[]) => void,
): Promise<void> => {
  const outputs = new Map<NodeName, CommandOutput>();
  const markNotRun = (node: NodeName, reason: string): void => {
    if (!outputs.has(node)) outputs.set(node, { node, end: 'not run', text: reason });
  };
  const update = (): void => {
    const nodeOutputs = plan.targets.map(
      ({ node }) => outputs.get(node) ?? { node, end: 'no result yet', text: '' },
    );
    show([note(`$ ${plan.customCommand?.adHocLine}`), ...groupedOutput(nodeOutputs)]);
  };
  const onOutput = (output: CommandOutput): void => {
    outputs.set(output.node, output);
    update();
  };
  for (const { target, why } of plan.leftOut) markNotRun(target.node, why);
  update();
  const rollout = await rollouts.execute(plan, { ...request, onOutput });
  for (const step of rollout.steps) markNotRun(step.plan.target.node, (step.action ?? rollout).message);
  update();
};
