/**
 * Finds out what became of an action whose end was never recorded, because its console was killed or closed or the
 * connection was lost. Compares the units' present runs with those before the command. Pure.
 */

import type { ActionOutcome } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { isVerb, type VerbSpec, verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { type Inventory, instanceId } from '../../model/inventory.ts';
import { isLinkUp } from '../../model/lookup.ts';
import { formatAge, plural, sentenceList } from '../../model/text/durations.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import { type AuditEntry, isOfCluster, personOf, type Writer } from '../audit/model.ts';
import { stillSplitText } from './outcome-text.ts';
import { recoveryStatusOf } from './recovery-status.ts';
import { factsIn } from './unit-run.ts';
import {
  type ConcurrentAction,
  killOutcome,
  runOutcome,
  sinceSent,
  stopOutcome,
  type UnresolvedAction,
} from './unresolved-unit.ts';

/** Older actions are not looked up: the present runs say nothing about them any more. */
const LOOKED_UP_MS = 3_600_000;
/** A command may still be on its way for this long after its console has died. */
const ON_ITS_WAY_MS = 15_000;
/** Whether a process on another machine still runs cannot be checked; it is assumed to for this long. */
const FOREIGN_MS = 600_000;
const HEALTH_MS = 30_000;
const SEARCH_MS = 60_000;

export type Resolution =
  /** More data is needed. */
  | { readonly kind: 'looking'; readonly words: string }
  /** The console that sent the action still watches it. */
  | { readonly kind: 'elsewhere'; readonly words: string }
  | {
      readonly kind: 'found';
      readonly outcome: ActionOutcome;
      readonly words: string;
      readonly runs: ReadonlyMap<UnitName, string>;
    };

export type ResolutionContext = {
  readonly topology: Topology;
  readonly cluster: Cluster;
  readonly nowMs: number;
  /** Wall time from which snapshots and polls count, ms. */
  readonly sinceMs: number;
  /** This machine's name: only its processes can be checked with `isRunning`. */
  readonly host: string;
  readonly isRunning: (writer: Writer) => boolean;
  /** All recent audit entries, to tell the effects of other actions from those of this one. */
  readonly entries: readonly AuditEntry[];
};

/** The action was sent and its result was not seen. */
export const endedUnseen = (end: { readonly outcome: string; readonly isLeft?: boolean }): boolean =>
  end.outcome === 'unknown' || end.isLeft === true;

/** The audit has no result for the action, or only that it was not seen. */
export const isUnseen = ({ end }: AuditEntry): boolean =>
  end === undefined || (!end.resolved && endedUnseen({ outcome: end.outcome, isLeft: end.left }));

/** The action can still be looked up on this cluster's nodes. */
export const isUnresolved = (entry: AuditEntry, inventory: Inventory, nowMs: number): boolean =>
  isOfCluster(entry, inventory) &&
  entry.units.length > 0 &&
  entry.node !== '' &&
  nowMs - entry.atMs < LOOKED_UP_MS &&
  // Without the runs from before the command, the action's own run would be mistaken for an older one.
  (entry.end === undefined || entry.before.size > 0) &&
  isUnseen(entry);

/**
 * How the present state of a unit is compared with that before the command. Only verbs that begin or end a run are
 * looked up: the others leave no time by which to tell their effect from that of another action.
 */
const OUTCOMES: Partial<Record<VerbSpec['tracking'], typeof runOutcome>> = {
  start: runOutcome,
  rerun: runOutcome,
  'bring-up': runOutcome,
  stop: stopOutcome,
  kill: killOutcome,
};

const elsewhere = (entry: AuditEntry, { nowMs, host, isRunning }: ResolutionContext): string | undefined => {
  const { writer, end } = entry;
  if (end !== undefined || writer === undefined) return undefined;
  const who = `(pid ${writer.pid}, ${personOf(entry.user)})`;
  if (writer.host !== host) {
    return nowMs - entry.atMs < FOREIGN_MS ? `may still run from ${writer.host} ${who}` : undefined;
  }
  return isRunning(writer) ? `running in another console ${who}` : undefined;
};

/** Other actions on the cluster, each with whether it may still be running. */
const concurrentActionsOf = ({ id }: AuditEntry, context: ResolutionContext): readonly ConcurrentAction[] =>
  context.entries
    .filter((other) => other.id !== id && isOfCluster(other, context.cluster.inventory))
    .map((other) => ({ entry: other, isRunning: elsewhere(other, context) !== undefined }));

type Unrecovered = { readonly why: string; readonly unseen: boolean };

/**
 * Why the first unhealthy service among the units is not healthy, or that there is no data; undefined when all are
 * healthy.
 */
const unhealthy = (
  entry: AuditEntry,
  units: readonly UnitName[],
  { topology, cluster, sinceMs }: ResolutionContext,
): Unrecovered | undefined => {
  for (const unit of units) {
    const service = serviceByUnit(topology, unit);
    if (service === undefined) continue;
    const { node } = entry;
    const status = recoveryStatusOf(cluster, {
      instance: instanceId(service.name, node),
      node,
      unit,
      sinceMs,
    });
    if (status.green) continue;
    const why = units.length === 1 ? status.reason : `${service.name} ${status.reason}`;
    return { why, unseen: status.unseen };
  }
  return undefined;
};

const found = (
  outcome: ActionOutcome,
  words: string,
  runs: ReadonlyMap<UnitName, string> = new Map(),
): Resolution => ({ kind: 'found', outcome, words, runs });

/** What is known now about an unresolved action. */
export const resolutionOf = (entry: AuditEntry, context: ResolutionContext): Resolution => {
  const { topology, cluster, nowMs, sinceMs } = context;
  const away = elsewhere(entry, context);
  if (away !== undefined) return { kind: 'elsewhere', words: away };
  if (!isVerb(entry.verb)) return found('unknown', 'outcome not known');
  const { tracking, needsHealth, did, done = did } = verbs[entry.verb];
  const outcomeOf = OUTCOMES[tracking];
  if (outcomeOf === undefined) return found('unknown', 'outcome not known');
  const snapshot = cluster.facts.units.get(entry.node);
  if (snapshot === undefined || snapshot.atMs < sinceMs) {
    const isUp = isLinkUp(cluster, entry.node);
    const why = isUp ? '' : `: no ssh to ${entry.node} yet`;
    return { kind: 'looking', words: `it may have run: checking${why}` };
  }
  const booted = sinceSent({ entry, snapshot }, 1);
  if (booted !== undefined && booted > 0) {
    return found(
      'unknown',
      `outcome not known: ${entry.node} was booted ${formatAge(booted)} after the command`,
    );
  }
  // A bring-up names only the boot target.
  const names = [...new Set([...(tracking === 'bring-up' ? [] : entry.units), ...entry.starts])];
  const units = names.flatMap((name) => factsIn(snapshot, name) ?? []);
  // Where no file describes the cluster, units and their checks are watched only once they have been found.
  const isSearching =
    topology.services.length === 0 || topology.isAsking || (topology.isFound && units.length === 0);
  if (isSearching && nowMs - sinceMs < SEARCH_MS)
    return { kind: 'looking', words: 'it may have run: checking once the services are found' };
  if (units.length === 0) return found('unknown', `outcome not known: ${entry.node} has none of its units`);
  const seen: UnresolvedAction = {
    entry,
    snapshot,
    topology,
    concurrent: concurrentActionsOf(entry, context),
  };
  const outcomes = units.map((unit) => [unit.unit, outcomeOf(seen, unit)] as const);
  const runs = new Map(
    outcomes.flatMap(([unit, one]) =>
      'run' in one && one.run !== undefined ? [[unit, one.run] as const] : [],
    ),
  );
  const whys = (kind: 'open' | 'unclear' | 'failed'): readonly string[] =>
    outcomes.flatMap(([, one]) => (one.kind === kind && 'why' in one ? [one.why] : []));
  const [open] = whys('open');
  if (open !== undefined) return { kind: 'looking', words: `it may be running: checking; ${open}` };
  const [unclear] = whys('unclear');
  if (unclear !== undefined) return found('unknown', `outcome not known: ${unclear}`, runs);
  const failed = whys('failed');
  if (failed.length > 0) return found('failed', `found: ${sentenceList(failed)}`, runs);
  const same = outcomes.filter(([, one]) => one.kind === 'same').map(([unit]) => unit);
  if (same.length === outcomes.length) {
    if (nowMs - entry.atMs < ON_ITS_WAY_MS) {
      return { kind: 'looking', words: 'it may have run: checking; no sign of it yet' };
    }
    return found('cancelled', 'did not run: nothing has changed');
  }
  const times = outcomes.flatMap(([, one]) => (one.kind === 'done' ? (one.afterMs ?? []) : []));
  const when = times.length === 0 ? '' : ` ${formatAge(Math.max(0, ...times))} after the command`;
  const what = outcomes.length > 1 ? ` ${plural(outcomes.length - same.length, 'unit')}` : '';
  if (same.length > 0) {
    const not = sentenceList(same.map(unitLabel));
    return found('not-healthy', `found: ${done}${what}${when}; not ${not}`, runs);
  }
  if (!needsHealth) return found('succeeded', `found: ${done}${what}${when}`, runs);
  const unrecovered = unhealthy(entry, names, context);
  if (unrecovered === undefined) {
    const services = names.flatMap((name) => serviceByUnit(topology, name)?.name ?? []);
    const health = services.length === 0 ? '' : `, healthy${stillSplitText(cluster, services)}`;
    return found('succeeded', `found: ${done}${what}${when}, active since${health}`, runs);
  }
  // It may still be recovering, and missing data is not a failure.
  if (unrecovered.unseen || nowMs - sinceMs < Math.max(HEALTH_MS, 3 * entry.expectedMs)) {
    return { kind: 'looking', words: `${done}${when}: checking its health; ${unrecovered.why}` };
  }
  return found('not-healthy', `found: ${done}${what}${when}, but not healthy: ${unrecovered.why}`, runs);
};
