/** Lists the unfinished actions of other consoles, from the shared audit file and from the notes on the nodes. */

import { isRunning } from '../../lib/process-alive.ts';
import type { Action } from '../../model/action.ts';
import { isVerb } from '../../model/actions/verbs.ts';
import { type AuditEntry, isOfCluster, isSameWriter, personOf, recordedPlan } from '../audit/model.ts';
import { readRecentAudit } from '../audit-file/read.ts';
import { isUnseen } from '../outcome/unresolved.ts';
import { LEASE_MS } from './lease.ts';
import { createLeases, type LeaseOptions } from './leases.ts';

/** How often the list is refreshed while it is not empty, so that an action that has ended blocks nothing. */
const AGAIN_MS = 3000;

export type Others = ReturnType<typeof createOthers>;

type Open = { readonly entry: AuditEntry; readonly action: Action };

/**
 * The action has expired: it began or ended longer ago than a note is valid, and no process on this host watches it.
 * New snapshots show its effect by then.
 */
const hasExpired = ({ atMs, writer, end }: AuditEntry, host: string, nowMs: number): boolean => {
  const isWatched = end === undefined && writer?.host === host && isRunning(writer.pid, writer.start);
  return !isWatched && nowMs - (end?.atMs ?? atMs) > LEASE_MS;
};

const openIn = (
  entries: readonly AuditEntry[],
  { topology, inventory, self }: LeaseOptions,
): readonly Open[] =>
  entries.flatMap((entry) => {
    const { id, verb, writer, user, atMs } = entry;
    if (!isOfCluster(entry, inventory) || !isUnseen(entry) || !isVerb(verb)) return [];
    if (isSameWriter(writer, self)) return [];
    const name = personOf(user);
    const from = writer === undefined || writer.host === self.host ? name : `${name} on ${writer.host}`;
    const plan = recordedPlan(entry, verb, topology);
    return [{ entry, action: { id, plan, from, phase: 'running', startedAtMs: atMs, words: '' } }];
  });

export const createOthers = (options: LeaseOptions & { readonly auditFile: string }) => {
  const leases = createLeases(options);
  const { clock, self, auditFile } = options;
  let audited: readonly Open[] = [];
  /** Ids of the actions whose end is known. The note of a console that was killed outlives that. */
  let ended: ReadonlySet<string> = new Set();
  let again: NodeJS.Timeout | undefined;
  let isClosed = false;

  const readAudit = async (): Promise<void> => {
    const read = await readRecentAudit(auditFile);
    audited = openIn(read.entries, options);
    ended = new Set(read.entries.filter((entry) => !isUnseen(entry)).map(({ id }) => id));
  };
  /** From the newest answers, without expired ones. Any account on a node can forge a note, but not the audit. */
  const open = (withNotes = true): readonly Action[] => {
    const nowMs = clock.now();
    const known = audited
      .filter(({ entry }) => !hasExpired(entry, self.host, nowMs))
      .map(({ action }) => action);
    const isNew = (action: Action): boolean =>
      !ended.has(action.id) && known.every(({ id }) => id !== action.id);
    return withNotes ? [...known, ...leases.others().filter(isNew)] : known;
  };
  const track = (): void => {
    clearTimeout(again);
    if (!isClosed && open().length > 0) again = setTimeout(() => void refresh(), AGAIN_MS).unref();
  };
  /** Reads the audit file and asks the nodes. Never rejects. */
  const refresh = async (): Promise<void> => {
    await Promise.all([readAudit(), leases.refresh()]);
    track();
  };
  return {
    open,
    readAudit,
    refresh,
    take: async (...asked: Parameters<typeof leases.take>) => {
      const lease = await leases.take(...asked);
      track();
      return lease;
    },
    close: () => {
      isClosed = true;
      clearTimeout(again);
    },
  };
};
