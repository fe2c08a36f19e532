/** Handles a typed command: the input of its command line, the request for its plan, and its output page. */

import {
  adHocCommand,
  type CustomCommand,
  isAdHoc,
  isTyped,
  patchCommand,
  TYPED_LINE_MAX,
} from '../model/actions/custom-command.ts';
import type { RemotePageRequest } from '../model/remote-page.ts';
import type { RolloutRequest } from '../model/rollout.ts';
import { customCommandTargets, customCommandTitle, runCustomCommand } from './custom-commands.ts';
import type { EffectOf } from './effects.ts';
import { withHistoryEntry } from './input-history.ts';
import { type Outcome, withEffect, withUi } from './outcome.ts';
import { withRemotePage } from './remote-page.ts';
import { markableIds } from './resolve-target.ts';
import type { AppState, CommandLine } from './state.ts';

const WHOLE_NODES = { services: [], oneNode: false };

/** Returns an empty input for the marked nodes or those of the selected row, or why there are none. */
export const newCommandLine = (state: AppState): CommandLine | string => {
  // Without marks, a row stands for what it would mark, so that nodes which the filter hides are left out.
  const marks = state.ui.marks.size > 0 ? state.ui.marks : new Set(markableIds(state));
  const targets = customCommandTargets(withUi(state, { marks }), WHOLE_NODES);
  return targets.length === 0 ? 'select a node or a service first' : { text: '', targets };
};

/** Opens the input, or closes it if `commandLine` is undefined. */
export const withCommandLine = (state: AppState, commandLine?: CommandLine): AppState =>
  withUi(state, { commandLine, notice: undefined });

/** Returns the open input, or why its text cannot run. */
export const typedCommandLine = ({ ui: { commandLine } }: AppState): CommandLine | string => {
  if (commandLine === undefined || commandLine.text.trim() === '') return 'Type a command first.';
  return commandLine.text.length > TYPED_LINE_MAX
    ? `A command may have at most ${TYPED_LINE_MAX} characters.`
    : commandLine;
};

export const planAdHoc = (state: AppState, { text, targets }: CommandLine): Outcome =>
  runCustomCommand(
    withCommandLine(withHistoryEntry(state, 'commandLine', text)),
    adHocCommand(text),
    targets,
  );

/** Returns the request of the open confirmation as a patch if it is ad hoc, and the other way round. */
export const otherPaceRequest = ({ ui: { dialog } }: AppState): RolloutRequest | undefined => {
  if (dialog?.kind !== 'confirm' || !isTyped(dialog.plan.customCommand)) return undefined;
  const { targets, customCommand: current } = dialog.plan;
  const customCommand = (isAdHoc(current) ? patchCommand : adHocCommand)(current.adHocLine);
  return { verb: 'run', customCommand, targets, name: customCommandTitle(customCommand, targets), batch: 1 };
};

/** Runs the confirmed plan, and opens its output page. The marks stay, because another command often follows. */
export const runAdHoc = (state: AppState, command: CustomCommand, run: EffectOf<'run-plan'>): Outcome => {
  const outputPage: RemotePageRequest = {
    kind: 'output',
    service: customCommandTitle(command, run.plan.targets),
    node: undefined,
    adHocCommand: command,
  };
  return withEffect(withRemotePage(state, outputPage), { ...run, outputPage });
};
