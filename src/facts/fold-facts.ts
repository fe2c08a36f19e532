/**
 * The reducer that merges observations, such as check results and systemd snapshots, into the facts: everything that is
 * remembered about a cluster. It computes no verdicts. Pure.
 */

import { COMMAND_INTERVAL_MS, isFrontPage } from '../model/checks/kinds.ts';
import type { CheckFacts, ClockReading, ClusterFacts } from '../model/cluster.ts';
import { buildLatestResults, REPLACES_PREVIOUS, type ResultName } from '../model/collector-results.ts';
import type { CheckTarget, NodeName } from '../model/inventory.ts';
import { sshFailureOf } from '../model/lookup.ts';
import type {
  NodeUnits,
  Observation,
  ProbeFailureKind,
  ProbeResult,
  ResultObservation,
  SshState,
  UnitFacts,
} from '../model/observation.ts';
import type { ProcessStats } from '../model/process-stats.ts';
import { reuseIfEqual } from '../model/structural-sharing.ts';
import { unitSet } from '../model/topology/service-units.ts';
import type { UnitName } from '../model/topology.ts';
import { withChangedFiles } from './changed-files.ts';
import { withLoggedRuns } from './crash-series.ts';
import { interpretResponse, isWrongResponse } from './health-response.ts';
import { withReading } from './host-samples.ts';
import { afterClockSetBack } from './node-clock.ts';
import { mergeWithPreviousSnapshot, NOTHING_PUSHED, withPushed, withUnit } from './pushed-events.ts';

/** Poll results kept per check, and clock readings kept per node: two minutes at the default interval. */
export const HISTORY_LENGTH = 60;

/**
 * The facts before the first poll. `applyObservations` ignores checks and nodes that are not in `targets` and `nodes`.
 */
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
  connections: new Map(nodes.map((node) => [node.name, { state: 'none' }])),
  pushed: new Map(),
  conditions: new Map(),
  hosts: new Map(),
  ...buildLatestResults(() => new Map()),
});

/** A node and the route to it. With another ssh target or route it counts as a different machine. */
type NodeRoute = { readonly name: NodeName; readonly id?: string; readonly ssh?: string };

type NodeChange = { readonly before: readonly NodeRoute[]; readonly now: readonly NodeRoute[] };

/** The nodes that exist before and after the change, with the same ssh target. */
export const unchangedNodeNames = ({ before, now }: NodeChange): ReadonlySet<NodeName> =>
  new Set(
    now.flatMap(({ name, id, ssh }) => {
      const previous = before.find((node) => node.name === name);
      return previous !== undefined && previous.ssh === ssh && previous.id === id ? [name] : [];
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
export const carryOverFacts = (
  facts: ClusterFacts,
  targets: readonly CheckTarget[],
  nodes: NodeChange,
): ClusterFacts => {
  const unchangedNodes = unchangedNodeNames(nodes);
  const forUnchangedNodes = <T>(byNode: ReadonlyMap<NodeName, T>): ReadonlyMap<NodeName, T> =>
    new Map([...byNode].filter(([name]) => unchangedNodes.has(name)));
  const blankFacts = emptyFacts(targets, nodes.now, facts.startedAtMs);
  return {
    startedAtMs: facts.startedAtMs,
    checks: new Map(
      [...blankFacts.checks].map(([id, blankCheck]) => {
        const previous = facts.checks.get(id);
        if (previous === undefined) return [id, blankCheck];
        // `reuseIfEqual` returns its first argument if both are deeply equal.
        if (reuseIfEqual(previous.target, blankCheck.target) === previous.target) return [id, previous];
        // Only the schedule or a threshold has changed: the old results stay valid and are evaluated anew.
        const request = requestOf(previous.target);
        const isSame = reuseIfEqual(request, requestOf(blankCheck.target)) === request;
        return [id, isSame ? { ...previous, target: blankCheck.target } : blankCheck];
      }),
    ),
    units: forUnchangedNodes(facts.units),
    clocks: forUnchangedNodes(facts.clocks),
    connections: new Map([...blankFacts.connections, ...forUnchangedNodes(facts.connections)]),
    pushed: forUnchangedNodes(facts.pushed),
    conditions: forUnchangedNodes(facts.conditions),
    hosts: forUnchangedNodes(facts.hosts),
    ...buildLatestResults((name) => forUnchangedNodes<unknown>(facts[name])),
  };
};

/** Why a result counts as a failure; undefined if it passes. A response that reports a problem is a failure too. */
export const failureOf = ({ spec }: CheckTarget, result: ProbeResult): ProbeFailureKind | undefined => {
  if (!result.ok) return result.failure.kind;
  return interpretResponse(spec, result).reason?.kind === 'response' ? 'body' : undefined;
};

const appendToHistory = <T>(history: readonly T[], item: T): readonly T[] =>
  (history.length < HISTORY_LENGTH ? history : history.slice(1 - HISTORY_LENGTH)).concat([item]);

/**
 * Turns the result of a front-page check into a failure if a page that was served now gives 403 or 404. Such a check
 * otherwise accepts any status.
 */
const comparedWithLast = ({ target, lastOk }: CheckFacts, result: ProbeResult): ProbeResult => {
  const previous = lastOk?.response;
  const current = result.response;
  if (previous?.kind !== 'http' || current?.kind !== 'http' || !isFrontPage(target.spec)) return result;
  if (previous.status >= 400 || ![403, 404].includes(current.status)) return result;
  const detail = `${current.status}, where it gave ${previous.status}`;
  return { ...result, ok: false, failure: { kind: 'status', detail } };
};

/** Adds one probe result to a check's facts: its latest results, its streaks and its history. */
export const withCheckResult = (facts: CheckFacts, rawResult: ProbeResult): CheckFacts => {
  const result = comparedWithLast(facts, rawResult);
  const { target, failuresInRow, passesInRow, firstFailure } = facts;
  const failure = failureOf(target, result);
  const isPass = failure === undefined;
  const { totalMs, lateMs } = result.phases;
  return {
    target,
    last: result,
    lastOk: isPass ? result : facts.lastOk,
    lastResponse: result.ok || isWrongResponse(result.failure.kind) ? result : facts.lastResponse,
    failuresInRow: isPass ? 0 : failuresInRow + 1,
    passesInRow: isPass ? passesInRow + 1 : 0,
    firstFailure: isPass ? firstFailure : (failuresInRow > 0 && firstFailure) || result,
    lastFailure: isPass ? facts.lastFailure : result,
    history: appendToHistory(facts.history, { atMs: result.atMs, ok: isPass, totalMs, lateMs, failure }),
  };
};

/**
 * Appends the snapshot's clock reading. A reboot resets the monotonic clock, so readings from an earlier boot are
 * dropped.
 */
const withClockReading = (
  readings: readonly ClockReading[] = [],
  previous: NodeUnits | undefined,
  snapshot: NodeUnits,
): readonly ClockReading[] => {
  const { atMs, monotonicMs } = snapshot;
  if (monotonicMs === undefined) return [];
  const isSameBoot =
    previous?.bootId === snapshot.bootId && monotonicMs >= (readings.at(-1)?.monotonicMs ?? 0);
  return appendToHistory(isSameBoot ? readings : [], { atMs, monotonicMs });
};

/** Adds to a new ssh state when the last connection ended and, while it reconnects, the last failure (`after`). */
const withSshHistory = (previous: SshState | undefined, sshState: SshState): SshState => {
  if (sshState.state === 'none') return sshState;
  const lastState = previous?.state === 'none' ? undefined : previous;
  const disconnectedAtMs =
    lastState?.state === 'up' && sshState.state !== 'up' ? sshState.sinceMs : lastState?.disconnectedAtMs;
  const next = disconnectedAtMs === undefined ? sshState : { ...sshState, disconnectedAtMs };
  if (next.state !== 'connecting') return next;
  const lastFailure = sshFailureOf(previous);
  return lastFailure === undefined ? next : { ...next, after: lastFailure };
};

/**
 * Whether a collector's response replaces the stored one. An unchanged response keeps the old object, so that values
 * derived from it are not recomputed.
 */
const isNewResult = <Name extends ResultName>(
  previous: unknown,
  { kind, response }: ResultObservation<Name>,
): boolean =>
  previous === undefined ||
  (REPLACES_PREVIOUS[kind](response) && reuseIfEqual(previous, response) !== previous);

/** Sets `isSuspended` on the units whose main process a signal has stopped. Returns undefined if nothing changes. */
const withSuspended = (
  snapshot: NodeUnits | undefined,
  processStats: ProcessStats | undefined,
): NodeUnits | undefined => {
  const suspendedProcesses = processStats?.processes.filter(({ fault }) => fault === 'suspended') ?? [];
  const isSuspended = ({ unit, invocation }: UnitFacts): true | undefined =>
    suspendedProcesses.some((suspended) => suspended.unit === unit && suspended.invocation === invocation) ||
    undefined;
  const isUpToDate = (unit: UnitFacts): boolean => unit.isSuspended === isSuspended(unit);
  if (snapshot === undefined || snapshot.units.every(isUpToDate)) return undefined;
  const units = snapshot.units.map((unit) =>
    isUpToDate(unit) ? unit : { ...unit, isSuspended: isSuspended(unit) },
  );
  return { ...snapshot, units };
};

/** With a line such as `holds 10.0.0.5`, a command claims something that only one node may have. */
export const isClaim = (line: string): boolean => line.startsWith('holds ');

export const claimsIn = (result: ProbeResult | undefined): readonly string[] =>
  result?.response?.kind === 'text' ? result.response.body.split('\n').filter(isClaim) : [];

/**
 * Detects a resource that two nodes hold although only one may, such as a floating address. A command's result becomes
 * a failure if another member prints the same `holds …` line. The other member must have printed it between two such
 * answers of this member, so that a handover between two polls does not count.
 */
const failIfClaimedTwice = (
  { target, last }: CheckFacts,
  result: ProbeResult,
  checks: ClusterFacts['checks'],
): ProbeResult => {
  const { spec, service, node } = target;
  if (spec.kind !== 'command' || !result.ok || last === undefined) return result;
  const repeatedClaims = claimsIn(result).filter((claim) => claimsIn(last).includes(claim));
  if (repeatedClaims.length === 0) return result;
  // A failed check is retried at once, before the other member is polled again, so older responses count then.
  const sinceMs = last.ok ? last.atMs : result.atMs - 2 * (spec.intervalMs ?? COMMAND_INTERVAL_MS);
  for (const { target: peer, last: peerResult } of checks.values()) {
    if (
      peer.service !== service ||
      peer.node === node ||
      peerResult === undefined ||
      peerResult.atMs < sinceMs
    )
      continue;
    const claim = claimsIn(peerResult).find((one) => repeatedClaims.includes(one));
    if (claim === undefined) continue;
    return { ...result, ok: false, failure: { kind: 'body', detail: `${claim}, and so does ${peer.node}` } };
  }
  return result;
};

type MapName = Exclude<keyof ClusterFacts, 'startedAtMs'>;
type ValueIn<Facts> = Facts extends ReadonlyMap<string, infer Value> ? Value : never;

type ObservationOf<Kind extends Observation['kind']> = Extract<Observation, { readonly kind: Kind }>;
type NodeObservation = Exclude<Observation, { readonly kind: 'probe' }>;

/** A copy-on-write version of the facts: `facts` shares each map with `original` until that map is first changed. */
type Draft = { readonly original: ClusterFacts; facts: ClusterFacts };

const setFact = <Name extends MapName>(
  draft: Draft,
  name: Name,
  key: string,
  value: ValueIn<ClusterFacts[Name]>,
): void => {
  if (draft.facts[name] === draft.original[name])
    draft.facts = { ...draft.facts, [name]: new Map<string, unknown>(draft.original[name]) };
  (draft.facts[name] as Map<string, unknown>).set(key, value);
};

/**
 * Returns the observation's time if it is earlier than that of the previous one of its check or node. These arrive in
 * the order in which they were made, so the wall clock must have been set back.
 */
const timeIfSetBack = ({ checks, units }: ClusterFacts, observation: Observation): number | undefined => {
  if (observation.kind === 'probe') {
    const { atMs } = observation.result;
    return atMs < (checks.get(observation.check)?.last?.atMs ?? -Infinity) ? atMs : undefined;
  }
  if (observation.kind === 'units') {
    const { atMs } = observation.snapshot;
    return atMs < (units.get(observation.node)?.atMs ?? -Infinity) ? atMs : undefined;
  }
  return undefined;
};

const addCheckResult = (draft: Draft, { check, result }: ObservationOf<'probe'>): void => {
  const { checks } = draft.facts;
  const previous = checks.get(check);
  if (previous === undefined) return;
  setFact(draft, 'checks', check, withCheckResult(previous, failIfClaimedTwice(previous, result, checks)));
};

const addSnapshot = (draft: Draft, { node, snapshot }: ObservationOf<'units'>): void => {
  const { units, hosts, clocks } = draft.facts;
  const previous = units.get(node);
  setFact(
    draft,
    'units',
    node,
    withChangedFiles(mergeWithPreviousSnapshot(snapshot, previous), hosts.get(node)?.now),
  );
  setFact(draft, 'clocks', node, withClockReading(clocks.get(node), previous, snapshot));
};

const addUnitChange = (draft: Draft, { node, unit, atMs }: ObservationOf<'unit'>): void => {
  const previous = draft.facts.units.get(node);
  if (previous === undefined) return;
  const snapshot = withUnit(previous, unit, atMs);
  if (snapshot !== previous) setFact(draft, 'units', node, snapshot);
};

const addSshState = (draft: Draft, { node, connection }: ObservationOf<'connection'>): void => {
  setFact(draft, 'connections', node, withSshHistory(draft.facts.connections.get(node), connection));
  if (connection.state === 'up') return;
  // Without ssh, these connection faults could never be reported as cleared, so they are dropped.
  const stats = draft.facts.processStats.get(node);
  if (stats?.unanswered.length || stats?.roundTripMs)
    setFact(draft, 'processStats', node, {
      processes: stats.processes,
      addresses: stats.addresses,
      unanswered: [],
    });
};

/** Replaces the unmet start conditions of the units that were queried, and keeps those of the other units. */
const addConditions = (draft: Draft, { node, testedUnits, unmet }: ObservationOf<'conditions'>): void => {
  const previous = [...(draft.facts.conditions.get(node) ?? [])];
  const ofOtherUnits = previous.filter(([unit]) => !testedUnits.includes(unit));
  if (ofOtherUnits.length < previous.length || unmet.size > 0)
    setFact(draft, 'conditions', node, new Map([...ofOtherUnits, ...unmet]));
};

const addHostReading = (draft: Draft, { node, host }: ObservationOf<'host'>): void => {
  setFact(draft, 'hosts', node, withReading(draft.facts.hosts.get(node), host));
  const snapshot = draft.facts.units.get(node);
  if (snapshot && (host.changedUnits || host.areUnitsReadOnly))
    setFact(draft, 'units', node, withChangedFiles(snapshot, host));
};

const addNodeObservation = (draft: Draft, observation: NodeObservation): void => {
  const { node } = observation;
  switch (observation.kind) {
    case 'units':
      addSnapshot(draft, observation);
      break;
    case 'unit':
      addUnitChange(draft, observation);
      break;
    case 'connection':
      addSshState(draft, observation);
      break;
    case 'conditions':
      addConditions(draft, observation);
      break;
    case 'host':
      addHostReading(draft, observation);
      break;
    case 'job-end':
    case 'log':
    case 'feed':
      setFact(draft, 'pushed', node, withPushed(draft.facts.pushed.get(node) ?? NOTHING_PUSHED, observation));
      break;
    default: {
      const { kind, response } = observation;
      if (isNewResult(draft.facts[kind].get(node), observation)) setFact(draft, kind, node, response);
    }
  }
};

const checksPortOf = ({ spec, units = [] }: CheckTarget, unit: UnitName): boolean =>
  spec.kind !== 'command' && unitSet(units).has(unit);

/** Corrects the node's units with what its log and its processes show, whichever of them was observed first. */
const reconcileUnits = (draft: Draft, { kind, node }: NodeObservation): void => {
  if (kind === 'units' || kind === 'log') {
    const { units, pushed, checks } = draft.facts;
    const isServer = (unit: UnitName): boolean =>
      checks.values().some(({ target }) => target.node === node && checksPortOf(target, unit));
    const correctedUnits = withLoggedRuns(units.get(node), pushed.get(node)?.logs, isServer);
    if (correctedUnits !== undefined) setFact(draft, 'units', node, correctedUnits);
  }
  const withSuspendedUnits = withSuspended(draft.facts.units.get(node), draft.facts.processStats.get(node));
  if (withSuspendedUnits !== undefined) setFact(draft, 'units', node, withSuspendedUnits);
};

/**
 * Folds a batch of observations into the facts. Each map that changes is copied once; if none changes, the same object
 * is returned. Observations about unknown checks or nodes are ignored. An observation older than the last one of its
 * check or node means that the wall clock was set back: the earlier facts then count as observed at that moment.
 */
export const applyObservations = (
  facts: ClusterFacts,
  observations: readonly Observation[],
): ClusterFacts => {
  const draft: Draft = { original: facts, facts };
  for (const [index, observation] of observations.entries()) {
    if (observation.kind !== 'probe' && !facts.connections.has(observation.node)) continue;
    const setBackToMs = timeIfSetBack(draft.facts, observation);
    if (setBackToMs !== undefined)
      return applyObservations(afterClockSetBack(draft.facts, setBackToMs), observations.slice(index));
    if (observation.kind === 'probe') {
      addCheckResult(draft, observation);
    } else {
      addNodeObservation(draft, observation);
      reconcileUnits(draft, observation);
    }
  }
  return draft.facts;
};
