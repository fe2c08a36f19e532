/** Captures the output of a custom command, within a limit. */

import {
  type CommandOutput,
  type CustomCommand,
  customCommandExitText,
  customCommandWaitMs,
  OUTPUT_MAX_KIB,
} from '../../model/actions/custom-command.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';
import type { RunOptions, RunResult } from '../../observe/ssh/types.ts';

const MAX_BYTES = OUTPUT_MAX_KIB * 1024;

export const captureLimits = (command: CustomCommand): RunOptions => ({
  timeoutMs: customCommandWaitMs(command),
  maxBytes: MAX_BYTES,
  endsWhenFull: true,
});

const clean = (text: string): string => sanitiseBlock(text, MAX_BYTES).trimEnd();

/** Converts the result on one node for display: `end` says how the command ended, and `text` is what it printed. */
export const outputOf = (command: CustomCommand, node: string, result: RunResult): CommandOutput => {
  if (!result.ok) return { node, end: result.failure.detail, text: clean(result.partialStdout ?? '') };
  const end = result.truncated
    ? `ended after ${OUTPUT_MAX_KIB} KiB of output`
    : customCommandExitText(command, result.exitCode, result.durationMs);
  const text = [clean(result.stdout), clean(result.stderr)].filter(Boolean).join('\n');
  return { node, end, text, hasSucceeded: result.exitCode === 0 && !result.truncated };
};
