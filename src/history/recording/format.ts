/**
 * Names the files of a recording. A name holds the start time and the writer, so a moment is found without opening
 * every file.
 */
import { basename } from 'node:path';

export const FORMAT = 'plasmatop recording';
/** Increased whenever an older reader would misread a new file. */
export const VERSION = 4;

/** The longest time that one file covers. Seeking replays one file from its beginning, so files are kept short. */
export const FILE_MS = 300_000;

export type FileName = {
  /** When the file begins, ms since the epoch. */
  readonly startMs: number;
  /** Identifies the console, because several may write at the same time. */
  readonly writer: string;
  /** The serial number of the file among those of all writers. It orders the files even if the clock was wrong. */
  readonly number: number;
};

const NAME = /^(\d{4})-(\d\d)-(\d\d)T(\d\d)(\d\d)(\d\d)\.(\d{3})Z_([\w-]{1,40})_(\d{1,9})\.jsonl\.gz$/u;

/** "2026-12-24T030000.000Z_4711-k2f_1.jsonl.gz" */
export const fileName = ({ startMs, writer, number }: FileName): string =>
  `${new Date(startMs).toISOString().replaceAll(':', '')}_${writer}_${number}.jsonl.gz`;

/** Parses a file name; undefined if the file is not part of a recording. */
export const readFileName = (name: string): FileName | undefined => {
  const [, year, month, day, hour, minute, second, ms, writer, number] = NAME.exec(name) ?? [];
  if (writer === undefined) return undefined;
  const startMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}.${ms}Z`);
  return Number.isNaN(startMs) ? undefined : { startMs, writer, number: Number(number) };
};

export type RecordingFile = FileName & { readonly path: string };

export const recordedFiles = (paths: readonly string[]): readonly RecordingFile[] =>
  paths.flatMap((path) => {
    const name = readFileName(basename(path));
    return name === undefined ? [] : [{ ...name, path }];
  });
