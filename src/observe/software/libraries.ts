/**
 * Finds the processes that still use a library which an update has replaced. Only root may see what a process has
 * mapped, and sudo logs every command, so the node is asked again only after its libraries or packages have changed.
 */

import { timeLimitedArgv } from '../../model/actions/custom-command.ts';
import { REPLACED_LIBRARIES } from '../../model/inspections.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { UnitName } from '../../model/topology.ts';
import type { LibraryReading } from '../../model/versions.ts';
import { type Lines, linesOf } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { asRoot, type RootAccess } from '../sudo/as-root.ts';

/** An update of a library changes at least one of these folders and package databases. */
export const LIBRARY_PLACES = [
  '/usr/lib',
  '/usr/lib64',
  '/usr/local/lib',
  '/usr/lib/x86_64-linux-gnu',
  '/usr/lib/aarch64-linux-gnu',
  '/etc/ld.so.cache',
  '/var/lib/dpkg/status',
  '/var/lib/rpm/rpmdb.sqlite',
];

const MAPPING = /^\/proc\/(\d{1,10})\/maps:[^/]{1,200}(\/.{1,4096}) \(deleted\)$/u;
/** grep ends with 1 without a match, and with 2 if a process has ended before its file was read. */
const HIGHEST_GREP_EXIT = 2;

export type LibraryRequest = {
  /** Absent if the account must not, or may not, act as root. */
  readonly access: RootAccess | undefined;
  /** The node's previous reading, which holds as long as `changedMs` is the same. */
  readonly previous?: LibraryReading | undefined;
};

/** The node as the caller has just read it. Times are on the node's wall clock, ms. */
type NodeNow = {
  /** The output of `LIST_PROCESSES`. */
  readonly processes: Lines;
  readonly bootMs: number;
  /** The last change of any of the `LIBRARY_PLACES`. */
  readonly changedMs: number;
};

const unitsByPid = (processes: Lines): ReadonlyMap<number, UnitName> =>
  new Map(
    processes.map((line) => {
      const [pid = '', , , unit = ''] = line.trim().split(/ +/u, 4);
      return [Number(pid), unit];
    }),
  );

const readMappings = async (shell: NodeShell, access: RootAccess): Promise<Lines | undefined> => {
  const command = await asRoot(shell, timeLimitedArgv(REPLACED_LIBRARIES), access);
  if ('problem' in command) return undefined;
  const timeoutMs = REPLACED_LIBRARIES.timeoutMs;
  const result = await shell.run(command.argv, { input: command.input, timeoutMs });
  const isWhole = result.ok && !result.truncated && result.exitCode <= HIGHEST_GREP_EXIT;
  // sudo also ends with 1, but then says why.
  return isWhole && !(result.exitCode === 1 && result.stderr.includes('password'))
    ? linesOf(result.stdout)
    : undefined;
};

/** Resolves with undefined if a library may have been replaced, but the processes could not be examined. */
export const readLibraries = async (
  shell: NodeShell,
  { processes, bootMs, changedMs }: NodeNow,
  { access, previous }: LibraryRequest,
): Promise<LibraryReading | undefined> => {
  if (changedMs < bootMs) return { changedMs, users: [] };
  if (processes.length === 0) return undefined;
  const units = unitsByPid(processes);
  if (previous?.changedMs === changedMs)
    return { changedMs, users: previous.users.filter(({ pid, unit }) => units.get(pid) === unit) };
  const users = (access && (await readMappings(shell, access)))?.flatMap((line) => {
    const [, pid, path = ''] = MAPPING.exec(line) ?? [];
    const unit = units.get(Number(pid));
    return unit?.endsWith('.service') ? { pid: Number(pid), unit, path: sanitiseLine(path) } : [];
  });
  return users && { changedMs, users };
};
