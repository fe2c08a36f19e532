/**
 * Reads the files to which cron's jobs redirect their output, and finds the error of each job's last run. A file is read
 * once after each run. Times are by the node's clock.
 */

import { fileEntries } from '../../logs/file-lines.ts';
import type { JobFacts, JobOutput } from '../../model/job-schema.ts';
import type { LogLine } from '../../model/observation.ts';
import type { NodeShell } from '../collect/shell.ts';
import { endsOf, type FileRange, type LogFile, rangesToRead, readContents } from '../files/follow.ts';
import { ANY_DAYS, isSafePath, type ListedFile, listCommand, runListing } from '../files/listing.ts';
import { errorOfRun, JITTER_MS, ROUNDING_MS } from './run-error.ts';

const MAX_FILES = 20;
const FIRST_READING_BYTES = 32 * 1024;
const MAX_LINES = 300;

type KnownFile = Pick<ListedFile, 'id' | 'bytes' | 'writtenMs'> & { readonly lines: readonly LogLine[] };

export type OutputCache = {
  /** By path. */
  readonly files: Map<string, KnownFile | 'unreadable'>;
  /** By path: the start of the last run after which the file was read. */
  readonly readAfterMs: Map<string, number>;
};

const lastEndedMs = ({ runs }: JobFacts): number =>
  runs.find(({ outcome }) => outcome !== 'running')?.atMs ?? 0;

const pathOf = ({ cron, isPackaged }: JobFacts): string => (isPackaged ? '' : (cron?.output?.path ?? ''));

/** An account must not make plasmatop read a file of somebody else, by naming it in its own crontab. */
const mayRead = ({ cron, source }: JobFacts, { account }: ListedFile): boolean =>
  source?.startsWith('/etc/') === true || cron?.user === 'root' || cron?.user === account;

const asLogFile = (file: ListedFile): LogFile => ({
  ...file,
  unit: 'cron.service',
  settings: [],
  formats: [],
  isAccessLog: false,
  hasOtherLines: true,
  isInTopology: false,
});

/** A file that has not grown since its last reading was replaced or overwritten. */
const continuedFile = (file: LogFile, { files }: OutputCache): KnownFile | undefined => {
  const known = files.get(file.path);
  return typeof known === 'object' && known.id === file.id && known.bytes < file.bytes ? known : undefined;
};

const rangesOf = (file: LogFile, cache: OutputCache): readonly FileRange[] => {
  const known = continuedFile(file, cache);
  return known
    ? rangesToRead([file], new Map([[file.id, known.bytes]]))
    : endsOf([file], FIRST_READING_BYTES);
};

/** Reads what has been written to these files. Resolves with false if the node does not answer. */
const readFiles = async (
  shell: NodeShell,
  jobs: readonly JobFacts[],
  cache: OutputCache,
): Promise<boolean> => {
  const paths = [...new Set(jobs.map(pathOf))];
  // The filter for read-only keys refuses a whole line for one path outside /var/log.
  const groups = Map.groupBy(paths, (path) => path.startsWith('/var/log/')).values();
  const listings = await Promise.all(
    groups.map((group) => runListing(shell, [listCommand(group, 0, ANY_DAYS)])),
  );
  if (listings.includes(undefined)) return false;
  const files = listings
    .flatMap((listing) => listing?.files ?? [])
    .filter((file) => file.isReadable && jobs.some((job) => pathOf(job) === file.path && mayRead(job, file)))
    .map(asLogFile);
  const changedFiles = files.filter(({ path, writtenMs }) => {
    const known = cache.files.get(path);
    return typeof known !== 'object' || known.writtenMs !== writtenMs;
  });
  const results = await readContents(
    shell,
    changedFiles.flatMap((file) => rangesOf(file, cache)),
  );
  if (results === undefined) return false;
  for (const path of paths)
    if (!files.some((file) => file.path === path)) cache.files.set(path, 'unreadable');
  for (const file of changedFiles) {
    const texts = results.flatMap(({ range, content }) => (range.file === file ? content.text : []));
    const lines = [
      ...(continuedFile(file, cache)?.lines ?? []),
      ...fileEntries(file, texts).map(({ line }) => line),
    ];
    cache.files.set(file.path, { ...file, lines: lines.slice(-MAX_LINES) });
  }
  return true;
};

const outputOf = (job: JobFacts, jobs: readonly JobFacts[], { files }: OutputCache): JobOutput => {
  const path = pathOf(job);
  const file = files.get(path);
  if (typeof file !== 'object') return { path, ...(file && { isUnreadable: true }) };
  const startMs = lastEndedMs(job);
  // In a shared file, the lines after the start of another job belong to that one.
  const laterStarts = jobs.flatMap((other) =>
    pathOf(other) === path && lastEndedMs(other) > startMs + JITTER_MS
      ? lastEndedMs(other) - ROUNDING_MS
      : [],
  );
  const isOk = job.runs.some(({ atMs, outcome }) => atMs === startMs && outcome === 'ok');
  const untilMs = Math.min(...laterStarts);
  const error = startMs > 0 ? errorOfRun(file.lines, { startMs, untilMs, isOk }) : undefined;
  return { path, ...(error && { error }) };
};

/** Adds to each job what its output file says about its last run. */
export const withOutputs = async (
  shell: NodeShell,
  jobs: readonly JobFacts[],
  cache: OutputCache,
): Promise<readonly JobFacts[]> => {
  const writers = jobs.filter((job) => pathOf(job) !== '' && isSafePath(pathOf(job))).slice(0, MAX_FILES);
  const paths = new Set(writers.map(pathOf));
  for (const path of new Set(cache.files.keys()).difference(paths)) {
    cache.files.delete(path);
    cache.readAfterMs.delete(path);
  }
  const due = writers.filter((job) => lastEndedMs(job) > (cache.readAfterMs.get(pathOf(job)) ?? 0));
  if (due.length > 0 && (await readFiles(shell, due, cache)))
    for (const job of due.toSorted((a, b) => lastEndedMs(a) - lastEndedMs(b)))
      cache.readAfterMs.set(pathOf(job), lastEndedMs(job));
  return jobs.map((job) =>
    job.cron && writers.includes(job)
      ? { ...job, cron: { ...job.cron, output: outputOf(job, writers, cache) } }
      : job,
  );
};
