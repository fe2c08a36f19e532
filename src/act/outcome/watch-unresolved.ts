/**
 * Watches the audit log for the actions of other consoles that have no recorded end. Such an action is displayed as
 * running while its console lives, and then with its recorded outcome, or as unknown if its console was killed.
 */

import { stat } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import { isRunning } from '../../lib/process-alive.ts';
import type { Action } from '../../model/action.ts';
import { ACTION_OUTCOMES, isVerb } from '../../model/actions/verbs.ts';
import { type InterruptedRollout, interruptedRollout } from '../audit/interrupted.ts';
import {
  type AuditEntry,
  isOfCluster,
  isSameWriter,
  personOf,
  recordedPlan,
  type Writer,
} from '../audit/records.ts';
import { readRecentAudit } from '../audit-file/read.ts';
import type { RunnerOptions } from '../run/runner-options.ts';

export type UnresolvedOptions = Pick<RunnerOptions, 'topology' | 'inventory' | 'clock' | 'onAction'> & {
  readonly file: string;
  /** Receives the newest rollout whose console ended before it did, after the first read and after each change. */
  readonly onInterrupted?: (rollout: InterruptedRollout | undefined) => Promise<void>;
  /** This process, whose own actions are watched by its runner. */
  readonly self: Writer;
};

export type UnresolvedWatch = ReturnType<typeof watchUnresolved>;

const READ_EVERY_MS = 2000;
/** Older actions without an end are not reported. */
const MAX_AGE_MS = 3_600_000;
/** A console on another machine cannot be checked, and is assumed to watch its action for this long. */
const OTHER_HOST_MS = 600_000;

type Progress = Pick<Action, 'phase' | 'message' | 'outcome' | 'endedAtMs' | 'runs'>;

/** Returns what is known of another console's action. `host` is this machine, whose processes can be checked. */
const progressOf = ({ atMs, user, writer, end }: AuditEntry, host: string, nowMs: number): Progress => {
  if (end !== undefined) {
    // The file is untrusted, and may hold any word as the outcome.
    const outcome = ACTION_OUTCOMES.find((candidate) => candidate === end.outcome) ?? 'unknown';
    return { phase: 'done', endedAtMs: end.atMs, outcome, message: end.message, runs: end.runs };
  }
  const consoleLabel = `(pid ${writer?.pid}, ${personOf(user)})`;
  if (writer?.host === host && isRunning(writer.pid, writer.start))
    return { phase: 'watching', message: `running in another console ${consoleLabel}` };
  if (writer !== undefined && writer.host !== host && nowMs - atMs < OTHER_HOST_MS)
    return { phase: 'watching', message: `may still run from ${writer.host} ${consoleLabel}` };
  const message = 'outcome not known: its console recorded no result';
  return { phase: 'done', endedAtMs: nowMs, outcome: 'unknown', message };
};

/** Whether the console of an entry still works on its action. `host` is this machine. */
export const isUnderWay = (entry: AuditEntry, host: string, nowMs: number): boolean =>
  progressOf(entry, host, nowMs).phase !== 'done';

/** Starts watching at once. A missing file is not an error. */
export const watchUnresolved = (options: UnresolvedOptions) => {
  const { file, topology, inventory, clock, self } = options;
  let entries: readonly AuditEntry[] = [];
  /** The inode, size and time of the file at the last read. */
  let fileVersion: string | undefined;
  let isClosed = false;
  let isReading = false;
  /** The last value that `onInterrupted` received. 'unread' differs from every value, which forces the first call. */
  let lastInterrupted: InterruptedRollout | undefined | 'unread' = 'unread';
  /** The last reported text of each action, by id. */
  const reportedMessages = new Map<string, string>();

  /** Reports another console's unfinished action, and every later change of its text, including its end. */
  const report = (entry: AuditEntry): void => {
    const { id, verb, atMs, units, writer, end } = entry;
    const isOpen = end === undefined && units.length > 0 && clock.now() - atMs < MAX_AGE_MS;
    if (!isOpen && !reportedMessages.has(id)) return;
    if (!isVerb(verb) || !isOfCluster(entry, inventory) || isSameWriter(writer, self)) return;
    const progress = progressOf(entry, self.host, clock.now());
    if (reportedMessages.get(id) === progress.message) return;
    reportedMessages.set(id, progress.message);
    const plan = recordedPlan(entry, verb, topology);
    options.onAction({ id, plan, from: personOf(entry.user), startedAtMs: atMs, ...progress });
  };

  const readAndReport = async (): Promise<void> => {
    const stats = await stat(file).catch(() => undefined);
    const version = `${stats?.ino} ${stats?.size} ${stats?.mtimeMs}`;
    if (version !== fileVersion) {
      fileVersion = version;
      entries = (await readRecentAudit(file)).entries;
    }
    if (isClosed) return;
    entries.forEach(report);
    const hasExited = ({ host, pid, start }: Writer): boolean => host === self.host && !isRunning(pid, start);
    const interrupted = interruptedRollout(entries, inventory, clock.now(), hasExited);
    if (isDeepStrictEqual(interrupted, lastInterrupted)) return;
    lastInterrupted = interrupted;
    await options.onInterrupted?.(interrupted);
  };

  /** Skips a turn while the previous read is unfinished, however slow the disk is. */
  const readUnlessBusy = (): void => {
    if (isReading) return;
    isReading = true;
    void readAndReport().finally(() => {
      isReading = false;
    });
  };

  readUnlessBusy();
  const stopReading = clock.every(READ_EVERY_MS, readUnlessBusy);
  return {
    /** Returns the audit entries that were read last, oldest first. */
    entries: () => entries,
    close: () => {
      isClosed = true;
      stopReading();
    },
  };
};
