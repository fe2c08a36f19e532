/**
 * Follows the mounts that the list of `df` does not vouch for: those that it leaves out, and the entries of /etc/fstab
 * that are not mounted. One round of the host collector finds them, and the next rounds test them. A node without such
 * mounts is asked for nothing but its /etc/fstab, and for that rarely. Pure.
 */

import type { FileSystem, HostFacts } from '../../model/host.ts';
import { isWithin } from '../../model/mounts.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { linesOf } from '../collect/parts.ts';
import type { DiskCommand } from './disk-commands.ts';
import type { LinesOfPart } from './host-command.ts';
import {
  type FSTAB_COMMANDS,
  type FstabEntry,
  fstabEntriesIn,
  mountsIn,
  unlistedMounts,
} from './mount-table.ts';

const FSTAB_EVERY_MS = 300_000;
const ERROR_CHARS = 60;

export type MountWatch = {
  /** The mounts whose access is tested. */
  readonly unlisted: readonly string[];
  readonly fstab: readonly FstabEntry[];
  /** When `fstab` was read, monotonic ms. */
  readonly fstabReadMs: number;
  /** The entries of `fstab` that are not among the mounts. They are looked up like data folders, to follow symlinks. */
  readonly absent: readonly string[];
  /** The entries of `fstab` that are read-only, although it says otherwise. */
  readonly readOnly: readonly string[];
  readonly seenMounted: readonly string[];
};

export const NO_MOUNTS_SEEN: MountWatch = {
  unlisted: [],
  fstab: [],
  fstabReadMs: -Infinity,
  absent: [],
  readOnly: [],
  seenMounted: [],
};

/** The lists of /etc/fstab to read now. While a mount differs from its entry, that entry may be changed at any time. */
export const fstabPartsDue = (
  { absent, readOnly, fstabReadMs }: MountWatch,
  nowMs: number,
): readonly (keyof typeof FSTAB_COMMANDS)[] => {
  if (absent.length > 0) return ['fstab', 'optional'];
  return readOnly.length > 0 || nowMs - fstabReadMs >= FSTAB_EVERY_MS ? ['fstab'] : [];
};

/** Finds the error of each mount in lines such as "df: '/mnt/a b': Stale file handle". uutils appends the number. */
const mountErrorsIn = (stderr: string, mounts: readonly string[]): NonNullable<HostFacts['mountErrors']> => {
  const lines = mounts.length === 0 ? [] : linesOf(stderr).map((line) => line.replaceAll("'", ''));
  return mounts.flatMap((mount) => {
    const prefix = `df: ${mount}: `;
    // The command for all local mounts comes first, and its errors may be translated.
    const error = lines.findLast((line) => line.startsWith(prefix))?.slice(prefix.length);
    return error ? { mount, error: sanitiseLine(error.split(' (os error')[0] ?? '', ERROR_CHARS) } : [];
  });
};

/** A file system is not read-only on purpose if /etc/fstab wants it to be writable. */
const withoutFalseIntent = (fileSystem: FileSystem, readOnly: readonly string[]): FileSystem => {
  const mount = fileSystem.mounts.find((one) => readOnly.includes(one));
  if (mount === undefined) return fileSystem;
  const { isDeliberate: _isDeliberate, ...rest } = fileSystem;
  return { ...rest, mounts: [...new Set([mount, ...fileSystem.mounts])] };
};

type Round = {
  readonly host: HostFacts;
  readonly linesOfPart: LinesOfPart;
  readonly stderr: string;
  /** The disk commands that hang. */
  readonly faultyCommands: readonly DiskCommand[];
  /** The node has finished its boot, and is not shutting down. */
  readonly isUp: boolean;
  /** When the round began, monotonic ms. */
  readonly queriedMs: number;
};

const common = (a: readonly string[], b: readonly string[]): readonly string[] =>
  a.filter((path) => b.includes(path));

/** What the next round must test. */
const nextWatch = (previous: MountWatch, round: Round): MountWatch => {
  const { host, linesOfPart, faultyCommands, isUp, queriedMs } = round;
  const mounts = mountsIn(linesOfPart('mounts') ?? []);
  const listed = host.fileSystems.flatMap((fileSystem) => fileSystem.mounts);
  // A mount at which another command hangs must not get a second process that waits for it.
  const hanging = faultyCommands.flatMap(({ part, path }) => (part === 'access' ? [] : (path ?? [])));
  const fstabLines = linesOfPart('fstab');
  const fstab = fstabLines ? fstabEntriesIn(fstabLines) : previous.fstab;
  const entries = isUp ? fstab : [];
  const present = new Set([...listed, ...mounts.map(({ target }) => target)]);
  const isReadOnly = (path: string): boolean =>
    mounts.findLast(({ target }) => target === path)?.readOnly === 'deliberate';
  return {
    unlisted: unlistedMounts(mounts, [...listed, ...hanging]),
    fstab,
    fstabReadMs: fstabLines ? queriedMs : previous.fstabReadMs,
    absent: entries.flatMap(({ target }) => (present.has(target) ? [] : target)),
    readOnly: entries.flatMap(({ target, isWritable }) => (isWritable && isReadOnly(target) ? target : [])),
    seenMounted: fstab
      .map(({ target }) => target)
      .filter((target) => present.has(target) || previous.seenMounted.includes(target)),
  };
};

/** Adds what a round has shown to its reading. Unless `isComplete`, it has found a mount that is still to be tested. */
export const afterRound = (
  previous: MountWatch,
  round: Round,
): { readonly watch: MountWatch; readonly host: HostFacts; readonly isComplete: boolean } => {
  const { host, linesOfPart, stderr } = round;
  if (host.fileSystems.length === 0 || linesOfPart('end') === undefined)
    return { watch: previous, host, isComplete: true };
  const watch = nextWatch(previous, round);
  const mountErrors = mountErrorsIn(stderr, common(watch.unlisted, previous.unlisted));
  const optional = fstabEntriesIn(linesOfPart('optional') ?? []).map(({ target }) => target);
  const absentMounts = common(watch.absent, previous.absent)
    // The mount may be behind a symbolic link, or of a type that the list of mounts leaves out.
    .filter((mount) => !host.linkedFolders?.some(({ folder }) => folder === mount))
    .filter((mount) => !host.hangingPaths?.some((path) => isWithin(mount, path)))
    .map((mount) =>
      optional.includes(mount) && !watch.seenMounted.includes(mount)
        ? { mount, isOptional: true as const }
        : { mount },
    );
  const readOnly = common(watch.readOnly, previous.readOnly);
  return {
    watch,
    host: {
      ...host,
      fileSystems: host.fileSystems.map((fileSystem) => withoutFalseIntent(fileSystem, readOnly)),
      ...(mountErrors.length > 0 && { mountErrors }),
      ...(absentMounts.length > 0 && { absentMounts }),
    },
    isComplete: (['unlisted', 'absent', 'readOnly'] as const).every((list) =>
      watch[list].every((path) => previous[list].includes(path)),
    ),
  };
};
