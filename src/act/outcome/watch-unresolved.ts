/**
 * Watches the audit for actions whose end was never recorded, looks them up on their nodes and records their result
 * once.
 */

import { stat } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import { isRunning } from '../../lib/process-alive.ts';
import type { Action, Verb } from '../../model/action.ts';
import { ACTION_OUTCOMES, isVerb } from '../../model/actions/verbs.ts';
import { pick } from '../../model/pick.ts';
import { topologyAt } from '../../model/topology/same-unit.ts';
import type { Topology } from '../../model/topology.ts';
import { type CutOffRollout, cutOffRollout } from '../audit/cut-off.ts';
import type { AuditEntry, AuditRecord, Writer } from '../audit/model.ts';
import { isSameWriter, personOf, recordedPlan } from '../audit/model.ts';
import type { Audit } from '../audit-file/audit.ts';
import { readRecentAudit } from '../audit-file/read.ts';
import type { RunnerOptions } from '../run/runner-options.ts';
import { isUnresolved, isUnseen, type Resolution, resolutionOf } from './unresolved.ts';

export type UnresolvedOptions = Pick<
  RunnerOptions,
  'topology' | 'inventory' | 'clock' | 'cluster' | 'subscribe' | 'onAction'
> & {
  readonly file: string;
  /** When absent, results are shown but not recorded. */
  readonly audit: Pick<Audit, 'writeOnce'> | undefined;
  /** Called after the first read, and when another rollout is cut off or less is left of it. */
  readonly onCutOff?: (rollout: CutOffRollout | undefined) => Promise<void>;
  /** This process. Its own actions are watched by its runner. */
  readonly self: Writer;
};

export type UnresolvedWatch = {
  /** The entries that were read last, oldest first. */
  readonly entries: () => readonly AuditEntry[];
  readonly close: () => void;
};

/** How often the audit file is checked. */
const INTERVAL_MS = 2000;

/** The action of an audit entry; undefined when the entry is not an action with a verb. */
const actionOf = (entry: AuditEntry, topology: Topology, resolution?: Resolution): Action | undefined => {
  if (!isVerb(entry.verb)) return undefined;
  const { user, end } = entry;
  const lead = {
    id: entry.id,
    plan: recordedPlan(entry, entry.verb, topology),
    from: personOf(user),
    startedAtMs: entry.atMs,
  };
  if (resolution === undefined) {
    if (end === undefined) return undefined;
    // The audit is untrusted: it may hold any word.
    const outcome = ACTION_OUTCOMES.find((known) => known === end.outcome) ?? 'unknown';
    return { ...lead, phase: 'done', endedAtMs: end.atMs, outcome, words: end.words, runs: end.runs };
  }
  const elsewhere = resolution.kind === 'elsewhere' ? ({ isWatchedElsewhere: true } as const) : {};
  return { ...lead, ...elsewhere, phase: 'watching', words: resolution.words };
};

type Found = Extract<Resolution, { readonly kind: 'found' }>;

const recordOf = (entry: AuditEntry, verb: Verb, found: Found, nowMs: number): AuditRecord => ({
  phase: 'outcome',
  ts: new Date(nowMs).toISOString(),
  ...pick(entry, 'id', 'cluster'),
  verb,
  ...pick(entry, 'target', 'node'),
  unit: entry.units[0] ?? '',
  ...pick(entry, 'units', 'commands', 'commandLines'),
  quorum: [],
  outcome: found.outcome,
  words: found.words,
  runs: Object.fromEntries(found.runs),
  resolved: true,
});

/** Starts at once. A missing file is not an error. */
export const watchUnresolved = (options: UnresolvedOptions): UnresolvedWatch => {
  const { file, audit, topology, clock, self, onAction } = options;
  let entries: readonly AuditEntry[] = [];
  /**
   * Inode, size and time of the file when it was last checked; empty when it did not exist, undefined to force a read.
   */
  let seen: string | undefined;
  let closed = false;
  /** Ids of the actions that were shown, with the wall time from which polls count for each. */
  const shown = new Map<string, number>();
  const reported = new Map<string, string>();
  const settling = new Set<string>();

  /** This console's runner watches the action, or the operator cancelled it here. */
  const isOurs = ({ writer, end }: AuditEntry): boolean =>
    isSameWriter(writer, self) && (end === undefined || end.outcome === 'cancelled');

  const report = (action: Action | undefined): void => {
    if (action === undefined || closed || reported.get(action.id) === `${action.phase} ${action.words}`)
      return;
    reported.set(action.id, `${action.phase} ${action.words}`);
    onAction(action);
  };

  const recordEnd = async (entry: AuditEntry, found: Found) => {
    if (settling.has(entry.id) || !isVerb(entry.verb)) return;
    settling.add(entry.id);
    const record = recordOf(entry, entry.verb, found, clock.now());
    const isStillDue = async (): Promise<boolean> => {
      const now = (await readRecentAudit(file)).entries.find(({ id }) => id === entry.id);
      return now !== undefined && isUnseen(now);
    };
    const written = await audit?.writeOnce(record, isStillDue);
    if (written === 'busy' || written === 'done-already') {
      // Another console is recording the result; the next read of the file shows it.
      settling.delete(entry.id);
      seen = undefined;
      return;
    }
    const nowMs = clock.now();
    const end = { ...found, atMs: nowMs, resolved: true, left: false };
    entries = entries.map((other) => (other.id === entry.id ? { ...other, end } : other));
    const kept = written === undefined || written.ok ? '' : ` (not in the audit: ${written.problem})`;
    const action = actionOf(entry, topology, found);
    if (action === undefined) return;
    const { outcome, words, runs } = found;
    report({ ...action, phase: 'done', endedAtMs: nowMs, outcome, words: `${words}${kept}`, runs });
  };

  const check = (): void => {
    const nowMs = clock.now();
    for (const entry of entries) {
      if (settling.has(entry.id) || isOurs(entry)) continue;
      const sinceMs = shown.get(entry.id);
      if (!isUnresolved(entry, options.inventory, nowMs)) {
        // Another console, or the one that ran the action, has recorded the result.
        if (sinceMs !== undefined && entry.end !== undefined) report(actionOf(entry, topology));
        continue;
      }
      if (sinceMs === undefined) shown.set(entry.id, nowMs);
      const resolution = resolutionOf(entry, {
        topology: topologyAt(options, entry.node),
        cluster: options.cluster(),
        nowMs,
        sinceMs: sinceMs ?? nowMs,
        host: self.host,
        isRunning: ({ pid, start }) => isRunning(pid, start),
        entries,
      });
      if (resolution.kind === 'found') void recordEnd(entry, resolution);
      else report(actionOf(entry, topology, resolution));
    }
  };

  let lastCutOff: { readonly rollout: CutOffRollout | undefined } | undefined;
  const reportCutOff = async (): Promise<void> => {
    const isGone = ({ host, pid, start }: Writer): boolean => host === self.host && !isRunning(pid, start);
    const found = { rollout: cutOffRollout(entries, options.inventory, clock.now(), isGone) };
    if (isDeepStrictEqual(found, lastCutOff)) return;
    lastCutOff = found;
    await options.onCutOff?.(found.rollout);
  };

  const refresh = async (): Promise<void> => {
    const found = await stat(file).catch(() => undefined);
    const now = found === undefined ? '' : `${found.ino} ${found.size} ${found.mtimeMs}`;
    if (now !== seen) {
      seen = now;
      entries = (await readRecentAudit(file)).entries;
    }
    if (closed) return;
    check();
    await reportCutOff();
  };

  // One check at a time, however slow the disk is.
  let isBusy = false;
  const turn = (): void => {
    if (isBusy) return;
    isBusy = true;
    void refresh().finally(() => {
      isBusy = false;
    });
  };
  turn();
  const stopTurning = clock.every(INTERVAL_MS, turn);
  const unsubscribe = options.subscribe(() => {
    if (shown.size > 0) check();
  });
  return {
    entries: () => entries,
    close: () => {
      closed = true;
      stopTurning();
      unsubscribe();
    },
  };
};
