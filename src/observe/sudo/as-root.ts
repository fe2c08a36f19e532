/** Finds out whether the ssh account may run one command as root, without running it. */

import { SUDO_ARGV, type SudoMode } from '../../model/actions/verbs.ts';
import type { Command } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';

/** How actions get root's rights. `input` is the password with a newline, once the operator has typed it. */
export type RootAccess = { readonly mode: SudoMode; readonly input?: string | undefined };

/** `isUnanswered`: the node did not answer, so the account may well have the right. */
export type RootCommand =
  | { readonly argv: Command; readonly input?: string }
  | { readonly problem: string; readonly isUnanswered?: true };

/**
 * Resolves with the command as it must be sent, or with why it cannot run. sudo is asked first, because its refusal has
 * the same exit code as a failure of the command, and is logged as a security event. Never rejects.
 */
export const asRoot = async (
  shell: NodeShell,
  command: Command,
  { mode, input }: RootAccess,
): Promise<RootCommand> => {
  if ((await shell.lines(['id', '-u']))?.includes('0')) return { argv: command };
  if (mode === 'none') return { problem: 'it needs root, and ssh.sudo is off' };
  if (mode === 'asks' && input === undefined)
    return { problem: 'that follows once you have given sudo your password' };
  const answer = await shell.run([...SUDO_ARGV[mode], '-l', '--', ...command], { input });
  if (!answer.ok) return { problem: answer.failure.detail, isUnanswered: true };
  return answer.exitCode === 0
    ? { argv: [...SUDO_ARGV[mode], ...command], input }
    : { problem: `sudo does not allow \`${command.join(' ')}\` (see docs/rights.md)` };
};
