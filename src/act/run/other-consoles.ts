/**
 * Lists the unfinished actions of other plasmatop consoles, so that a plan can take them into account. They are found
 * in the audit log, which operators on one host share, and in the notes that consoles leave on the nodes. An
 * interruption that has timed out may still take effect, so it is listed even if this console sent it.
 */

import { isRunning } from '../../lib/process-alive.ts';
import type { Action } from '../../model/action.ts';
import { isVerb, verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { unitOn } from '../../model/lookup.ts';
import {
  type AuditEntry,
  isOfCluster,
  isResultMissing,
  isSameWriter,
  personOf,
  recordedPlan,
} from '../audit/records.ts';
import { readRecentAudit } from '../audit-file/read.ts';
import { LEASE_MS } from './lease-notes.ts';
import { createLeases, type Lease, type LeaseOptions } from './leases.ts';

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

const isTimedOutInterruption = ({ verb, end }: AuditEntry): boolean =>
  end?.outcome === 'timeout' && isVerb(verb) && verbs[verb].interrupts === true;

/**
 * Whether each unit of the action is in a new run since the command was sent, so that polls show its real state.
 * That proves nothing about a custom command, which may interrupt its units again.
 */
const hasTakenEffect = ({ verb, node, units, previousRuns }: AuditEntry, cluster: Cluster): boolean =>
  verb !== 'run' &&
  units.length > 0 &&
  units.every((unit) => {
    const invocation = unitOn(cluster, node, unit)?.invocation;
    return Boolean(invocation) && previousRuns.has(unit) && previousRuns.get(unit) !== invocation;
  });

const openActionsIn = (
  entries: readonly AuditEntry[],
  { topology, inventory, self }: LeaseOptions,
): readonly OpenAction[] =>
  entries.flatMap((entry) => {
    const { id, verb, writer, user, atMs } = entry;
    const hasTimedOut = isTimedOutInterruption(entry);
    const isOpen = hasTimedOut || (isResultMissing(entry) && !isSameWriter(writer, self));
    if (!isOpen || !isOfCluster(entry, inventory) || !isVerb(verb)) return [];
    const name = personOf(user);
    const from = writer === undefined || writer.host === self.host ? name : `${name} on ${writer.host}`;
    const plan = recordedPlan(entry, verb, topology);
    const action: Action = { id, plan, from, phase: 'running', startedAtMs: atMs, message: '' };
    return [{ entry, action: hasTimedOut ? { ...action, hasTimedOut } : action }];
  });

export const watchOtherConsoles = (
  options: LeaseOptions & { readonly auditFile: string; readonly cluster: () => Cluster },
) => {
  const leases = createLeases(options);
  const { clock, self, auditFile } = options;
  let auditedActions: readonly OpenAction[] = [];
  /** The ids of the actions that have a result in the audit log, which then counts instead of their notes. */
  let endedIds: ReadonlySet<string> = new Set();
  let refreshTimer: NodeJS.Timeout | undefined;
  let isClosed = false;

  const readAudit = async (): Promise<void> => {
    const recentAudit = await readRecentAudit(auditFile);
    auditedActions = openActionsIn(recentAudit.entries, options);
    endedIds = new Set(recentAudit.entries.filter((entry) => !isResultMissing(entry)).map(({ id }) => id));
  };
  /**
   * Returns the unfinished actions as last read. `withNotes` is false to leave out notes, which any account on a node
   * can forge.
   */
  const open = (withNotes = true): readonly Action[] => {
    const nowMs = clock.now();
    const fromAudit = auditedActions
      .filter(({ entry }) => !hasExpired(entry, self.host, nowMs))
      .filter(({ entry, action }) => !(action.hasTimedOut && hasTakenEffect(entry, options.cluster())))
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
    take: async (...args: Parameters<typeof leases.take>): Promise<Lease | undefined> => {
      const lease = await leases.take(...args);
      scheduleRefresh();
      const end = async (isUnfinished: boolean): Promise<void> => {
        // A note that stays must not count against this console if the audit log has the action's result.
        if (isUnfinished) await readAudit();
        await lease?.end(isUnfinished);
      };
      return lease && { end };
    },
    close: () => {
      isClosed = true;
      clearTimeout(refreshTimer);
    },
  };
};
