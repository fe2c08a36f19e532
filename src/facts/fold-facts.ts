/** Reducer: folds observations into what is remembered about a cluster. It computes no verdicts. */

import { type AnswerName, mapAnswers, REPLACES } from '../model/answers.ts';
import { COMMAND_INTERVAL_MS, isFrontPage } from '../model/checks/kinds.ts';
import type { CheckFacts, ClockReading, ClusterFacts } from '../model/cluster.ts';
import type { CheckTarget, NodeName } from '../model/inventory.ts';
import { sshFailureOf } from '../model/lookup.ts';
import type {
  AnswerObservation,
  LinkState,
  NodeUnits,
  Observation,
  ProbeFailureKind,
  ProbeResult,
  UnitFacts,
} from '../model/observation.ts';
import type { ProcessStats } from '../model/process-stats.ts';
import { share } from '../model/share.ts';
import { isAnswer, readAnswer } from './answer.ts';
import { withChangedFiles } from './changed-files.ts';
import { withoutStoppedSeries } from './crash-series.ts';
import { withReading } from './host-samples.ts';
import { clockSetBack } from './node-clock.ts';
import { continueFrom, NOTHING_PUSHED, withPushed, withUnit } from './pushed-events.ts';

/** Poll results kept per check, and clock readings kept per node: two minutes at the default interval. */
export const HISTORY_LENGTH = 60;

/** The facts before the first poll. `observe` ignores checks and nodes that are not in `targets` and `nodes`. */
export const emptyFacts = (
  targets: readonly CheckTarget[],
  nodes: readonly { readonly name: NodeName }[],
  startedAtMs: number,
): ClusterFacts => ({
  startedAtMs,
  checks: new Map(
    targets.map((target) => [target.id, { target, failuresInRow: 0, passesInRow: 0, history: [] }]),
  ),
  units: new Map(),
  clocks: new Map(),
  links: new Map(nodes.map((node) => [node.name, { state: 'none' }])),
  pushed: new Map(),
  conditions: new Map(),
  hosts: new Map(),
  ...mapAnswers(() => new Map()),
});

/** A node and the route to it. With another ssh target or route it counts as a different machine. */
type NodeRoute = { readonly name: NodeName; readonly id?: string; readonly ssh?: string };

type NodeChange = { readonly before: readonly NodeRoute[]; readonly now: readonly NodeRoute[] };

/** The nodes that exist before and after the change, with the same ssh target. */
export const stayingNodes = ({ before, now }: NodeChange): ReadonlySet<NodeName> =>
  new Set(
    now.flatMap(({ name, id, ssh }) => {
      const known = before.find((node) => node.name === name);
      return known !== undefined && known.ssh === ssh && known.id === id ? [name] : [];
    }),
  );

/** The target without its schedule and thresholds. Two targets that are equal in this send the same request. */
const requestOf = ({ spec, ...target }: CheckTarget) => {
  const {
    slowMs: _slow,
    intervalMs: _interval,
    isSecondary: _secondary,
    timeoutMs: _timeout,
    fall: _fall,
    ...request
  } = spec;
  return { ...target, spec: request };
};

/** Facts after a configuration change: kept for unchanged checks and nodes, empty for all others. */
export const carriedFacts = (
  facts: ClusterFacts,
  targets: readonly CheckTarget[],
  nodes: NodeChange,
): ClusterFacts => {
  const staying = stayingNodes(nodes);
  const kept = <T>(byNode: ReadonlyMap<NodeName, T>): ReadonlyMap<NodeName, T> =>
    new Map([...byNode].filter(([name]) => staying.has(name)));
  const fresh = emptyFacts(targets, nodes.now, facts.startedAtMs);
  return {
    startedAtMs: facts.startedAtMs,
    checks: new Map(
      [...fresh.checks].map(([id, empty]) => {
        const known = facts.checks.get(id);
        if (known === undefined) return [id, empty];
        if (share(known.target, empty.target) === known.target) return [id, known];
        // Only the schedule or a threshold has changed: the old results stay valid and are judged anew.
        const request = requestOf(known.target);
        const isSame = share(request, requestOf(empty.target)) === request;
        return [id, isSame ? { ...known, target: empty.target } : empty];
      }),
    ),
    units: kept(facts.units),
    clocks: kept(facts.clocks),
    links: new Map([...fresh.links, ...kept(facts.links)]),
    pushed: kept(facts.pushed),
    conditions: kept(facts.conditions),
    hosts: kept(facts.hosts),
    ...mapAnswers((name) => kept<unknown>(facts[name])),
  };
};

/** Why a result counts as a failure; undefined if it passes. An answer that reports a problem is a failure too. */
export const failureOf = ({ spec }: CheckTarget, result: ProbeResult): ProbeFailureKind | undefined => {
  if (!result.ok) return result.failure.kind;
  return readAnswer(spec, result).reason?.kind === 'answer' ? 'body' : undefined;
};

const append = <T>(kept: readonly T[], next: T): readonly T[] =>
  (kept.length < HISTORY_LENGTH ? kept : kept.slice(1 - HISTORY_LENGTH)).concat([next]);

/** A front-page check accepts any status, but fails if a page that was served now gives 403 or 404. */
const comparedWithLast = ({ target, lastOk }: CheckFacts, result: ProbeResult): ProbeResult => {
  const [before, now] = [lastOk?.answer, result.answer];
  if (before?.kind !== 'http' || now?.kind !== 'http' || !isFrontPage(target.spec)) return result;
  if (before.status >= 400 || ![403, 404].includes(now.status)) return result;
  const detail = `${now.status}, where it gave ${before.status}`;
  return { ...result, ok: false, failure: { kind: 'status', detail } };
};

/** Adds one probe result to a check's facts: its latest results, its streaks and its history. */
export const withCheckResult = (facts: CheckFacts, probed: ProbeResult): CheckFacts => {
  const result = comparedWithLast(facts, probed);
  const { target, failuresInRow, passesInRow, firstFailure } = facts;
  const failure = failureOf(target, result);
  const isPass = failure === undefined;
  const { totalMs, lateMs } = result.phases;
  return {
    target,
    last: result,
    lastOk: isPass ? result : facts.lastOk,
    lastAnswer: result.ok || isAnswer(result.failure.kind) ? result : facts.lastAnswer,
    failuresInRow: isPass ? 0 : failuresInRow + 1,
    passesInRow: isPass ? passesInRow + 1 : 0,
    firstFailure: isPass ? firstFailure : (failuresInRow > 0 && firstFailure) || result,
    lastFailure: isPass ? facts.lastFailure : result,
    history: append(facts.history, { atMs: result.atMs, ok: isPass, totalMs, lateMs, failure }),
  };
};

/** A reboot resets the monotonic clock, so readings from an earlier boot are dropped. */
const readClock = (
  readings: readonly ClockReading[] = [],
  known: NodeUnits | undefined,
  snapshot: NodeUnits,
): readonly ClockReading[] => {
  const { atMs, monotonicMs } = snapshot;
  if (monotonicMs === undefined) return [];
  const isSameBoot = known?.bootId === snapshot.bootId && monotonicMs >= (readings.at(-1)?.monotonicMs ?? 0);
  return append(isSameBoot ? readings : [], { atMs, monotonicMs });
};

/** While a link reconnects, it keeps the reason of the last failure and the time when the last connection ended. */
const withLinkHistory = (known: LinkState | undefined, link: LinkState): LinkState => {
  if (link.state === 'none') return link;
  const before = known?.state === 'none' ? undefined : known;
  const goneMs = before?.state === 'up' && link.state !== 'up' ? link.sinceMs : before?.goneMs;
  const next = goneMs === undefined ? link : { ...link, goneMs };
  if (next.state !== 'connecting') return next;
  const after = sshFailureOf(known);
  return after === undefined ? next : { ...next, after };
};

/** An unchanged answer keeps the old object, so that values derived from it are not recomputed. */
const isNewAnswer = <Name extends AnswerName>(
  known: unknown,
  { kind, answer }: AnswerObservation<Name>,
): boolean => known === undefined || (REPLACES[kind](answer) && share(known, answer) !== known);

/** Sets `isSuspended` on the units whose main process a signal has stopped. Returns undefined if nothing changes. */
const withSuspended = (
  snapshot: NodeUnits | undefined,
  processStats: ProcessStats | undefined,
): NodeUnits | undefined => {
  const stopped = processStats?.processes.filter(({ fault }) => fault === 'suspended') ?? [];
  const isSuspended = ({ unit, invocation }: UnitFacts): true | undefined =>
    stopped.some((one) => one.unit === unit && one.invocation === invocation) || undefined;
  const isRight = (unit: UnitFacts): boolean => unit.isSuspended === isSuspended(unit);
  if (snapshot === undefined || snapshot.units.every(isRight)) return undefined;
  const units = snapshot.units.map((one) => (isRight(one) ? one : { ...one, isSuspended: isSuspended(one) }));
  return { ...snapshot, units };
};

/** Returns the lines such as `holds 10.0.0.5`, with which a command claims something that only one node may have. */
export const claimsIn = (result: ProbeResult | undefined): readonly string[] =>
  result?.answer?.kind === 'text'
    ? result.answer.body.split('\n').filter((line) => line.startsWith('holds '))
    : [];

/**
 * Detects a resource that two nodes hold although only one may, such as a floating address. A command's result becomes
 * a failure if another member prints the same `holds …` line. The other member must have printed it between two such
 * answers of this member, so that a handover between two polls does not count.
 */
const unlessHeldTwice = (
  { target, last }: CheckFacts,
  result: ProbeResult,
  checks: ClusterFacts['checks'],
): ProbeResult => {
  const { spec, service, node } = target;
  if (spec.kind !== 'command' || !result.ok || last === undefined) return result;
  const repeated = claimsIn(result).filter((claim) => claimsIn(last).includes(claim));
  if (repeated.length === 0) return result;
  // A failed check is retried at once, before the other member is polled again, so older answers count then.
  const sinceMs = last.ok ? last.atMs : result.atMs - 2 * (spec.intervalMs ?? COMMAND_INTERVAL_MS);
  for (const { target: other, last: theirs } of checks.values()) {
    if (other.service !== service || other.node === node || theirs === undefined || theirs.atMs < sinceMs)
      continue;
    const claim = claimsIn(theirs).find((one) => repeated.includes(one));
    if (claim === undefined) continue;
    return { ...result, ok: false, failure: { kind: 'body', detail: `${claim}, and so does ${other.node}` } };
  }
  return result;
};

type MapName = Exclude<keyof ClusterFacts, 'startedAtMs'>;
type ValueIn<Facts> = Facts extends ReadonlyMap<string, infer Value> ? Value : never;

/**
 * Folds a batch of observations into the facts. Each map that changes is copied once; if none changes, the same object
 * is returned. Observations about unknown checks or nodes are ignored. An observation older than the last one of its
 * check or node means that the wall clock was set back: the earlier facts then count as observed at that moment.
 */
export const observe = (facts: ClusterFacts, observations: readonly Observation[]): ClusterFacts => {
  let next = facts;
  const set = <Name extends MapName>(name: Name, key: string, value: ValueIn<ClusterFacts[Name]>): void => {
    if (next[name] === facts[name]) next = { ...next, [name]: new Map<string, unknown>(facts[name]) };
    (next[name] as Map<string, unknown>).set(key, value);
  };
  // Observations of one check or node arrive in the order in which they were made.
  const afterSetBack = (atMs: number, index: number): ClusterFacts =>
    observe(clockSetBack(next, atMs), observations.slice(index));

  for (const [index, observation] of observations.entries()) {
    if (observation.kind === 'probe') {
      const { check, result } = observation;
      const known = next.checks.get(check);
      if (known === undefined) continue;
      if (result.atMs < (known.last?.atMs ?? -Infinity)) return afterSetBack(result.atMs, index);
      set('checks', check, withCheckResult(known, unlessHeldTwice(known, result, next.checks)));
      continue;
    }
    const { node } = observation;
    if (!facts.links.has(node)) continue;
    switch (observation.kind) {
      case 'units': {
        const { snapshot } = observation;
        const known = next.units.get(node);
        if (snapshot.atMs < (known?.atMs ?? -Infinity)) return afterSetBack(snapshot.atMs, index);
        set('units', node, withChangedFiles(continueFrom(snapshot, known), next.hosts.get(node)?.now));
        set('clocks', node, readClock(next.clocks.get(node), known, snapshot));
        break;
      }
      case 'unit': {
        const known = next.units.get(node);
        const changed = known && withUnit(known, observation.unit, observation.atMs);
        if (changed !== undefined && changed !== known) set('units', node, changed);
        break;
      }
      case 'link': {
        set('links', node, withLinkHistory(next.links.get(node), observation.link));
        // Without ssh, these connection faults could never be reported as cleared, so they are dropped.
        const processStats = observation.link.state === 'up' ? undefined : next.processStats.get(node);
        if (processStats?.unanswered.length || processStats?.roundTripMs)
          set('processStats', node, {
            processes: processStats.processes,
            addresses: processStats.addresses,
            unanswered: [],
          });
        break;
      }
      case 'conditions': {
        const { asked, unmet } = observation;
        const known = [...(next.conditions.get(node) ?? [])];
        const others = known.filter(([unit]) => !asked.includes(unit));
        if (others.length < known.length || unmet.size > 0)
          set('conditions', node, new Map([...others, ...unmet]));
        break;
      }
      case 'host': {
        set('hosts', node, withReading(next.hosts.get(node), observation.host));
        const known = next.units.get(node);
        if (known && (observation.host.changedUnits || observation.host.areUnitsReadOnly))
          set('units', node, withChangedFiles(known, observation.host));
        break;
      }
      case 'job-end':
      case 'log':
      case 'feed':
        set('pushed', node, withPushed(next.pushed.get(node) ?? NOTHING_PUSHED, observation));
        break;
      default: {
        const { kind, answer } = observation;
        if (isNewAnswer(next[kind].get(node), observation)) set(kind, node, answer);
      }
    }
    if (observation.kind === 'units' || observation.kind === 'log') {
      const withoutSeries = withoutStoppedSeries(next.units.get(node), next.pushed.get(node)?.logs);
      if (withoutSeries !== undefined) set('units', node, withoutSeries);
    }
    const marked = withSuspended(next.units.get(node), next.processStats.get(node));
    if (marked !== undefined) set('units', node, marked);
  }
  return next;
};
