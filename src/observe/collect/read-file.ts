/** Reads text files, unit files and the status of units on a node, as the ssh account and never with sudo. */

import type { UnitFacts } from '../../model/observation.ts';
import { sanitiseBlock, sanitiseLine } from '../../model/text/sanitise.ts';
import { withKillTimeout } from '../../model/text/shell-quote.ts';
import { isUserUnit, systemdName } from '../../model/topology/service-units.ts';
import type { Command } from './parts.ts';
import type { NodeShell } from './shell.ts';

const BYTES_MAX = 131_072;

/** The content, or the reason why it could not be read. Both are sanitised. */
export type FileText = { readonly text: string } | { readonly problem: string };

/** Runs a command that prints text. `okCode` is an exit code that counts as success in addition to 0. Never rejects. */
export const readText = async (shell: NodeShell, command: Command, okCode = 0): Promise<FileText> => {
  const result = await shell.run(command, { maxBytes: BYTES_MAX, isShared: false });
  if (!result.ok) return { problem: result.failure.detail };
  if (result.exitCode !== 0 && result.exitCode !== okCode)
    return { problem: sanitiseLine(result.stderr) || 'it could not be read' };
  if (result.truncated) return { problem: 'it is too large to show' };
  return result.stdout.includes('\0')
    ? { problem: 'it is not a text file' }
    : { text: sanitiseBlock(result.stdout, 2 * BYTES_MAX) };
};

/** Reads a file of at most 128 KiB. Never rejects. */
export const readFile = (shell: NodeShell, path: string): Promise<FileText> =>
  readText(shell, withKillTimeout(5, 'head', '-c', `${BYTES_MAX + 1}`, '--', path));

/** Without this, systemctl leaves out the drop-ins that were added since the last daemon-reload. */
export const FROM_DISK = 'SYSTEMCTL_INSTALL_CLIENT_SIDE=1';

/** Prints the unit file and its drop-ins as they are on disk, each below a comment with its path. */
export const catCommand = ({ unit, account }: Pick<UnitFacts, 'unit' | 'account'>): readonly string[] => {
  const runtime = account?.runtimeDir === undefined ? [] : [`XDG_RUNTIME_DIR=${account.runtimeDir}`];
  const systemctl = isUserUnit(unit) ? [...runtime, 'systemctl', '--user'] : ['systemctl'];
  return withKillTimeout(5, 'env', FROM_DISK, ...systemctl, 'cat', '--', systemdName(unit));
};

/** The command exits with 3 if the unit is not active. */
export const statusCommand = (unit: string): Command => ['systemctl', 'status', '--lines=0', '--', unit];
