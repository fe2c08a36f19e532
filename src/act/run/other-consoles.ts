/**
 * Lists the unfinished actions of other plasmatop consoles, so that a plan can take them into account. They are found
 * in the audit log, which operators on one host share, and in the notes that consoles leave on the nodes.
 */

import { isRunning } from '../../lib/process-alive.ts';
import type { Action } from '../../model/action.ts';
import { isVerb, verbs } from '../../model/actions/verbs.ts';
import {
  type AuditEntry,
  isOfCluster,
  isResultMissing,
  isSameWriter,
  personOf,
  recordedPlan,
  type Writer,
} from '../audit/records.ts';
import { readRecentAudit } from '../audit-file/read.ts';
import { LEASE_MS } from './lease-notes.ts';
import { createLeases, type LeaseOptions } from './leases.ts';

/** How often the list is refreshed while it is not empty, so that an action that has ended blocks nothing. */
const REFRESH_EVERY_MS = 3000;

export type OtherConsoles = ReturnType<typeof watchOtherConsoles>;

type OpenAction = { readonly entry: AuditEntry; readonly action: Action };

/**
 * Whether an action began or ended longer ago than a note is valid, and no process on this host still watches it. Polls
 * show its effect by then.
 */
const hasExpired = ({ atMs, writer, end }: AuditEntry, host: string, nowMs: number): boolean => {
  const isWatched = end === undefined && writer?.host === host && isRunning(writer.pid, writer.start);
  return !isWatched && nowMs - (end?.atMs ?? atMs) > LEASE_MS;
};

/**
 * Whether plans must still allow for the action. That includes an interruption that has timed out, unless this console
 * sent it: its operator has seen the timeout, and a retry or the next step of a fix must not be refused.
 */
const isUnfinished = (entry: AuditEntry, self: Writer): boolean => {
  const { end, verb, writer } = entry;
  if (isResultMissing(entry)) return true;
  const interrupts = isVerb(verb) && verbs[verb].interrupts === true;
  return interrupts && end?.outcome === 'timeout' && !isSameWriter(writer, self);
};

const openActionsIn = (
  entries: readonly AuditEntry[],
  { topology, inventory, self }: LeaseOptions,
): readonly OpenAction[] =>
  entries.flatMap((entry) => {
    const { id, verb, writer, user, atMs } = entry;
    if (!isOfCluster(entry, inventory) || !isUnfinished(entry, self) || !isVerb(verb)) return [];
    if (isSameWriter(writer, self)) return [];
    const name = personOf(user);
    const from = writer === undefined || writer.host === self.host ? name : `${name} on ${writer.host}`;
    const plan = recordedPlan(entry, verb, topology);
    return [{ entry, action: { id, plan, from, phase: 'running', startedAtMs: atMs, message: '' } }];
  });

export const watchOtherConsoles = (options: LeaseOptions & { readonly auditFile: string }) => {
  const leases = createLeases(options);
  const { clock, self, auditFile } = options;
  let auditedActions: readonly OpenAction[] = [];
  /** The ids of the actions that the audit log shows to be over. The note of a killed console outlives its action. */
  let endedIds: ReadonlySet<string> = new Set();
  let refreshTimer: NodeJS.Timeout | undefined;
  let isClosed = false;

  const readAudit = async (): Promise<void> => {
    const recentAudit = await readRecentAudit(auditFile);
    auditedActions = openActionsIn(recentAudit.entries, options);
    endedIds = new Set(recentAudit.entries.filter((entry) => !isUnfinished(entry, self)).map(({ id }) => id));
  };
  /**
   * Returns the unfinished actions as last read. `withNotes` is false to leave out notes, which any account on a node
   * can forge.
   */
  const open = (withNotes = true): readonly Action[] => {
    const nowMs = clock.now();
    const fromAudit = auditedActions
      .filter(({ entry }) => !hasExpired(entry, self.host, nowMs))
      .map(({ action }) => action);
    const isNew = (action: Action): boolean =>
      !endedIds.has(action.id) && fromAudit.every(({ id }) => id !== action.id);
    return withNotes ? [...fromAudit, ...leases.others().filter(isNew)] : fromAudit;
  };
  const scheduleRefresh = (): void => {
    clearTimeout(refreshTimer);
    if (!isClosed && open().length > 0)
      refreshTimer = setTimeout(() => void refresh(), REFRESH_EVERY_MS).unref();
  };
  /** Reads the audit file and the notes on the nodes. Never rejects. */
  const refresh = async (): Promise<void> => {
    await Promise.all([readAudit(), leases.refresh()]);
    scheduleRefresh();
  };
  return {
    open,
    readAudit,
    refresh,
    take: async (...args: Parameters<typeof leases.take>) => {
      const lease = await leases.take(...args);
      scheduleRefresh();
      return lease;
    },
    close: () => {
      isClosed = true;
      clearTimeout(refreshTimer);
    },
  };
};
