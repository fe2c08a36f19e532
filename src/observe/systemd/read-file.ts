/** Reads a text file on a node, as the ssh account and never with sudo. */

import type { UnitFacts } from '../../model/observation.ts';
import { sanitiseBlock, sanitiseLine } from '../../model/text/sanitise.ts';
import { killedAfter } from '../../model/text/shell-quote.ts';
import { isUserUnit, systemdName } from '../../model/topology/service-units.ts';
import type { Link } from '../ssh/types.ts';
import type { Command } from './parts.ts';

const BYTES_MAX = 131_072;

/** Both are sanitised. */
export type FileText = { readonly text: string } | { readonly problem: string };

export const readText = async (link: Pick<Link, 'run'>, command: Command, okCode = 0): Promise<FileText> => {
  const ran = await link.run(command, { timeoutMs: 8000, maxBytes: BYTES_MAX });
  if (!ran.ok) return { problem: ran.failure.detail };
  if (ran.exitCode !== 0 && ran.exitCode !== okCode)
    return { problem: sanitiseLine(ran.stderr) || 'it could not be read' };
  if (ran.truncated) return { problem: 'it is too large to show' };
  return ran.stdout.includes('\0')
    ? { problem: 'it is no text' }
    : { text: sanitiseBlock(ran.stdout, 2 * BYTES_MAX) };
};

export const readFile = (link: Pick<Link, 'run'>, path: string): Promise<FileText> =>
  readText(link, killedAfter(5, 'head', '-c', `${BYTES_MAX + 1}`, '--', path));

/** Without this, systemctl leaves out the drop-ins that were added since the last daemon-reload. */
export const FROM_DISK = 'SYSTEMCTL_INSTALL_CLIENT_SIDE=1';

/** Prints the unit file and its drop-ins as they are on disk, each below a comment with its path. */
export const catCommand = ({ unit, account }: Pick<UnitFacts, 'unit' | 'account'>): readonly string[] => {
  const runtime = account?.runtimeDir === undefined ? [] : [`XDG_RUNTIME_DIR=${account.runtimeDir}`];
  const systemctl = isUserUnit(unit) ? [...runtime, 'systemctl', '--user'] : ['systemctl'];
  return killedAfter(5, 'env', FROM_DISK, ...systemctl, 'cat', '--', systemdName(unit));
};

/** Exits with 3 if the unit is not active. */
export const statusCommand = (unit: string): Command => ['systemctl', 'status', '--lines=0', '--', unit];
