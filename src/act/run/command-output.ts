/** Captures the output of a custom or ad hoc command, within a limit. */

import {
  type CommandOutput,
  OUTPUT_MAX_KIB,
  type OwnCommand,
  ownExitText,
  ownWaitMs,
} from '../../model/actions/own-command.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';
import type { RunOptions, RunResult } from '../../observe/ssh/types.ts';

const MAX_BYTES = OUTPUT_MAX_KIB * 1024;

export const captureLimits = (command: OwnCommand): RunOptions => ({
  timeoutMs: ownWaitMs(command),
  maxBytes: MAX_BYTES,
  endsWhenFull: true,
});

const clean = (text: string): string => sanitiseBlock(text, MAX_BYTES).trimEnd();

export const outputOf = (command: OwnCommand, node: string, result: RunResult): CommandOutput => {
  if (!result.ok) return { node, end: result.failure.detail, text: clean(result.printed ?? '') };
  const end = result.truncated
    ? `ended after ${OUTPUT_MAX_KIB} KiB of output`
    : ownExitText(command, result.exitCode, result.durationMs);
  return { node, end, text: [clean(result.stdout), clean(result.stderr)].filter(Boolean).join('\n') };
};
