/** Lists the files in the log folders of a node, with `find`. */

import { remoteSequence, withKillTimeout } from '../../model/text/shell-quote.ts';
import type { Command } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { isPlainPath } from '../software/unit-files.ts';

/** A regular file, or a folder that the account may not open. */
export type ListedFile = {
  /** The device and the inode. */
  readonly id: string;
  /** Not sanitised, and not safe to send back. */
  readonly path: string;
  readonly bytes: number;
  /** The last write on the node's wall clock, and the node's offset from UTC, such as `+0100`. */
  readonly writtenMs: number;
  readonly zone: string;
  /** The owner of a file; `-` for a folder. */
  readonly account: string;
  /** A group other than root whose members may read the file. */
  readonly readerGroup: string | undefined;
  readonly isReadable: boolean;
};

/** Files that were last written this many days ago are of no interest, unless they are asked for by name. */
export const RECENT_DAYS = 2;
export const ANY_DAYS = 36_500;

/** A name may contain a line break, so each record ends with NUL. */
const RECORD = String.raw`%D:%i %s %T@ %Tz %u %g %m %p\0`;
/** Many programs share an account, so the owner of a folder does not say whose logs are in it. */
const FOLDER_RECORD = RECORD.replace('%u', '-');
const PARSED_RECORD =
  /^(\d+:\d+) (\d{1,15}) ([\d.]{1,30}) (\S{1,5}) (\S{1,64}) (\S{1,64}) ([0-7]{1,4}) (\/.*)$/su;
const GROUP_MAY_READ = 0o040;

/**
 * Lists the files below `starts`, which may be links. Other links are not followed, but named with the id of their
 * owner. A readable file is followed by the record `readable`.
 */
export const listCommand = (starts: readonly string[], depth: number, days = RECENT_DAYS): Command =>
  withKillTimeout(
    2,
    ...['find', '-H', ...starts, '-maxdepth', `${depth}`, '-name', 'journal', '-prune'],
    ...['-o', '-type', 'l', '-printf', String.raw`link %U %p\0`],
    ...['-o', '-type', 'd', '-not', '-readable', '-printf', FOLDER_RECORD, '-prune'],
    ...[
      '-o',
      '-type',
      'f',
      '-mtime',
      `-${days}`,
      '-printf',
      RECORD,
      '-readable',
      '-printf',
      String.raw`readable\0`,
    ],
  );

export const NOW_COMMAND = ['date', '+%s.%N'];
const RECORDS_MAX = 20_000;

/** The exit code of `timeout` when it has killed the command. */
const EXIT_KILLED = 137;

const parseRecord = (record: string, nextRecord: string | undefined): ListedFile | [] => {
  const [, id, bytes, writtenSeconds, zone = '', account = '', group, mode = '', path] =
    PARSED_RECORD.exec(record) ?? [];
  if (id === undefined || path === undefined) return [];
  const mayGroupRead = (Number.parseInt(mode, 8) & GROUP_MAY_READ) !== 0 && group !== 'root';
  const common = { id, path, zone, account, bytes: Number(bytes), writtenMs: Number(writtenSeconds) * 1000 };
  return { ...common, readerGroup: mayGroupRead ? group : undefined, isReadable: nextRecord === 'readable' };
};

/** Such a link is not followed, because a service could point it at a file of the ssh account. */
export const FOREIGN_LINK = 'it is a link that does not belong to root';

/** Whether the path may be sent to the node. The filter for read-only keys refuses two dots anywhere. */
export const isSafePath = (path: string): boolean => isPlainPath(path) && !path.includes('..');

export type Listing = {
  /** The node's wall clock; 0 if the node has refused the command. */
  readonly nowMs: number;
  readonly files: readonly ListedFile[];
  /** The links that belong to root. */
  readonly symlinks: readonly string[];
  /** By path: the error that `find` has printed for it, or `FOREIGN_LINK`. */
  readonly errors: ReadonlyMap<string, string>;
  /** The last command did not end in time, or printed too much. */
  readonly isIncomplete: boolean;
};

/** Runs commands of `listCommand` in one line. Resolves with undefined if the node does not answer. */
export const runListing = async (
  shell: NodeShell,
  commands: readonly Command[],
): Promise<Listing | undefined> => {
  const result = await shell.run(remoteSequence([NOW_COMMAND, ...commands]), { isShared: true });
  if (!result.ok) return undefined;
  // A login script may print lines before the time.
  const date = /^(\d{9,11}\.\w{0,9})\r?\n/mu.exec(result.stdout);
  const records = result.stdout
    .slice((date?.index ?? 0) + (date?.[0].length ?? 0))
    .split('\0', RECORDS_MAX)
    .slice(0, -1);
  const errors = [...result.stderr.matchAll(/^find: [^/\n]{0,3}(\/[\w./:@+-]*)[^:\n]{0,3}: (.*)$/gmu)];
  const links = records.flatMap((record) => {
    const [, owner, path] = /^link (\d+) (\/.*)$/su.exec(record) ?? [];
    return path === undefined ? [] : { path, isOfRoot: owner === '0' };
  });
  const foreignLinks = new Set(links.flatMap(({ path, isOfRoot }) => (isOfRoot ? [] : path)));
  return {
    nowMs: Math.round(Number.parseFloat(date?.[1] ?? '') * 1000) || 0,
    files: records
      .flatMap((record, index) => parseRecord(record, records[index + 1]))
      .filter(({ path }) => !foreignLinks.has(path)),
    symlinks: links.flatMap(({ path, isOfRoot }) => (isOfRoot ? path : [])),
    errors: new Map([
      ...[...foreignLinks].map((path) => [path, FOREIGN_LINK] as const),
      ...errors.map(([, path = '', error = '']) => [path, error] as const),
    ]),
    isIncomplete: result.truncated || result.exitCode === EXIT_KILLED,
  };
};
