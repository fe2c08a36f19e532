/**
 * Compares a restarted or reloaded unit with its state before the command: its listening ports, the errors in its log
 * and its worker processes. Health checks query only some ports, and a program may pass them while all its work fails.
 */

import { errorsSince, firstErrorsBetween } from '../../analyse/log-history/error-patterns.ts';
import { failedReloadsOn } from '../../diagnose/signals/after-actions.ts';
import { bestErrorMessage } from '../../logs/deciding-line.ts';
import { isAboutRequest, isErrorText } from '../../logs/error-line.ts';
import { templateOf } from '../../logs/line-kind.ts';
import { ERROR } from '../../logs/log-types.ts';
import type { Plan, Verb } from '../../model/action.ts';
import { isGoodOutcome } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { ListeningSocket } from '../../model/diagnostics.ts';
import type { UnitInspection } from '../../model/inspection-schema.ts';
import type { ErrorPattern } from '../../model/log.ts';
import { unitOn } from '../../model/lookup.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import { hasJob, isUp } from '../../model/unit-state.ts';
import type { InspectionRequest } from '../../observe/processes/inspect.ts';
import { type ActionEnd, withNotes } from './goal.ts';
import { type Waiting, waiting } from './settle.ts';
import { isNewRun, readableUnitIn } from './unit-status.ts';
import { type Turn, type Verifier, worsened } from './verifier.ts';

/** Ports from this number on are assigned by the kernel, and differ at each start. */
const FIRST_EPHEMERAL_PORT = 32_768;
/** The pause between two inspections. Errors that belong to a normal start have ended after this time. */
const SETTLE_MS = 5000;
/** An inspection that takes longer than this counts as failed, ms. */
export const READING_MS = 30_000;
const ABOUT_RELOAD = /reload|config/iu;
const QUOTE_CHARS = 120;
const COMPARED_VERBS: readonly Verb[] = ['restart', 'rerun', 'reload'];

/** Returns the sockets of `units` that no longer listen. A socket whose owner is not known counts too. */
const lostSockets = (
  units: readonly UnitName[],
  before: readonly ListeningSocket[],
  after: readonly ListeningSocket[],
): readonly ListeningSocket[] =>
  before.filter(
    ({ unit, protocol, address, port }) =>
      (unit === undefined || units.includes(unit)) &&
      port < FIRST_EPHEMERAL_PORT &&
      !after.some(
        (socket) =>
          socket.protocol === protocol && socket.port === port && (socket.address ?? address) === address,
      ),
  );

const socketText = ({ protocol, address, port }: ListeningSocket): string =>
  `${address === undefined ? 'port ' : `${address}:`}${port}${protocol === 'udp' ? '/udp' : ''}`;

/** Whether a program's status text reports an error about a reload or its configuration. */
export const reportsFailedReload = (text = ''): boolean => ABOUT_RELOAD.test(text) && isErrorText(text);

/** The running units that a restart or a reload touches, and the main process of a unit that is reloaded. */
export const comparedUnits = (
  cluster: Cluster,
  { verb, target, unit, units, propagatesTo }: Plan,
): InspectionRequest => ({
  units: (COMPARED_VERBS.includes(verb) ? [...units, ...propagatesTo] : []).flatMap((name) => {
    const facts = unitOn(cluster, target.node, name);
    return isUp(facts) ? (facts?.id ?? name) : [];
  }),
  mainPid: verb === 'reload' ? unitOn(cluster, target.node, unit)?.mainPid : undefined,
});

/** Gives access to the inspections of the requested units. */
export const inspectorOf = ({ options, plan, signal }: Turn, request: InspectionRequest) => ({
  /** The newest one, if it is from `sinceMs` on. `earlier` never counts, even after the clock was set back. */
  since: ({ facts }: Cluster, sinceMs: number, earlier?: UnitInspection): UnitInspection | undefined =>
    facts.inspections
      .get(plan.target.node)
      ?.find(
        ({ units, atMs }) =>
          atMs >= sinceMs && atMs !== earlier?.atMs && units.join() === request.units.join(),
      ),
  next: (progress?: string): Waiting =>
    waiting({
      progress,
      refresh: () => options.inspect?.(plan.target.node, request, signal),
      refreshMs: SETTLE_MS,
    }),
});

/** Whether the workers prove a reload. Pools start workers on demand, so the old ones must be gone, or named by a new one. */
const areWorkersReplaced = (before: UnitInspection, { workers }: UnitInspection): boolean => {
  const oldPids = new Set(before.workers.map(({ pid }) => pid));
  const newWorkers = workers.filter(({ pid }) => !oldPids.has(pid));
  const namedPids = newWorkers.flatMap((worker) => worker.namedPids);
  return (
    oldPids.size > 0 &&
    newWorkers.length > 0 &&
    workers.every(({ pid }) => !oldPids.has(pid) || namedPids.includes(pid))
  );
};

/** The message that best explains these errors. A program often follows the reason with a bare "loading failed". */
const bestMessageOf = (errors: readonly ErrorPattern[]): string | undefined =>
  bestErrorMessage(
    errors.map(({ unit, text, lastMs }) => ({
      unit,
      text,
      atMs: lastMs,
      priority: ERROR,
      from: 'unit',
      lines: [],
      isTrace: false,
    })),
  );

/** Returns the result that the workers or the log prove for a reload; undefined if they prove nothing. */
const reloadEvidence = (turn: Turn, before: UnitInspection, after: UnitInspection): ActionEnd | undefined => {
  if (areWorkersReplaced(before, after))
    return { outcome: 'succeeded', message: 'reloaded: it has new workers, and is healthy' };
  if (before.log === undefined || after.log === undefined) return undefined;
  const { target, unit } = turn.plan;
  const { errors, lastLineMs } = before.log;
  // A reload that has just failed has logged the same error.
  const newErrors = failedReloadsOn(turn.before, target.node).some((failed) => failed.unit === unit)
    ? after.log.errors.filter(({ lastMs }) => lastMs > lastLineMs)
    : errorsSince(after.log.errors, lastLineMs + 1, errors);
  const message = bestMessageOf(
    newErrors.filter(
      ({ isDefinite, text }) => isDefinite && ABOUT_RELOAD.test(text) && !isAboutRequest(text),
    ),
  );
  if (message === undefined) return undefined;
  return { outcome: 'failed', message: `logged after the reload: ${sanitiseLine(message, 200)}` };
};

/** Counts the quorum leaders among the instances that the plan restarts. */
const countLeaders = (cluster: Cluster, { target, units, propagatesTo }: Plan): number =>
  instancesWithUnits(cluster, target.node, [...units, ...propagatesTo]).filter(
    ({ memberRole }) => memberRole === 'leader',
  ).length;

/** Names the ports that no longer listen; undefined if there is none, or if an inspection lacks them. Pure. */
export const lostPortsText = (before: UnitInspection, { sockets }: UnitInspection): string | undefined => {
  const lost = sockets ? lostSockets(before.units, before.sockets ?? [], sockets) : [];
  return lost.length === 0 ? undefined : sentenceList([...new Set(lost.map(socketText))].slice(0, 3));
};

const unreadNotes = (
  before: UnitInspection | undefined,
  after: UnitInspection | undefined,
): readonly string[] => {
  const unread = [
    ...(before?.sockets && after?.sockets ? [] : ['ports']),
    ...(before?.log && after?.log ? [] : ['log']),
  ];
  return unread.length === 0 ? [] : [`${sentenceList(unread)} not compared`];
};

/** The result that the inspections give if they are the last ones, and what a further one might change. */
const compareInspections = (
  turn: Turn,
  cluster: Cluster,
  before: UnitInspection,
  after: UnitInspection,
): { readonly result: ActionEnd; readonly awaited?: 'ports' | 'workers' } => {
  const { plan, end } = turn;
  const evidence = plan.verb === 'reload' ? reloadEvidence(turn, before, after) : undefined;
  if (evidence?.outcome === 'failed') return { result: evidence };
  // Some programs, such as ZooKeeper, have a port that only their leader opens.
  const hasSteppedDown = countLeaders(cluster, plan) < countLeaders(turn.before, plan);
  const lostPorts = hasSteppedDown ? undefined : lostPortsText(before, after);
  if (lostPorts) return { result: worsened(plan, `it no longer listens on ${lostPorts}`), awaited: 'ports' };
  const result = withNotes({ ...end, ...evidence }, ...unreadNotes(before, after));
  // A reload is `unverified` until new workers prove it, and with a large configuration they take a while to appear.
  return result.outcome === 'unverified' && before.workers.length > 0
    ? { result: withNotes(result, 'no change of its workers was seen'), awaited: 'workers' }
    : { result };
};

/** Waits until the units have their ports again, and until a reload has replaced their workers. */
export const portVerifier: Verifier = (turn) => {
  const { options, plan, baseline, end } = turn;
  if (options.inspect === undefined) return undefined;
  const inspector = inspectorOf(turn, baseline.inspected);
  const before = inspector.since(baseline.cluster, baseline.beganMs);
  // A program may open its last port well after its health check passes.
  const timeoutMs = Math.max(2 * SETTLE_MS, 2 * plan.expectedMs);

  return ({ cluster, sinceMs, waitedMs, nowMs }) => {
    const after = inspector.since(cluster, sinceMs, before);
    const mayRead = waitedMs < timeoutMs + READING_MS;
    if (before && !after && mayRead) return inspector.next();
    if (!before || !after) return withNotes(end, ...unreadNotes(before, after));
    const { result, awaited } = compareInspections(turn, cluster, before, after);
    const readAfterMs = after.atMs - sinceMs;
    if (awaited && readAfterMs < timeoutMs && mayRead)
      return inspector.next(`healthy, comparing its ${awaited} with those before`);
    // A port or a worker that had to be awaited has served nothing yet.
    return readAfterMs < SETTLE_MS || !isGoodOutcome(result.outcome)
      ? result
      : { ...result, servesSinceMs: nowMs };
  };
};

/** If the inspection of `portVerifier` has found a new error in the log, looks whether that error goes on. */
export const logVerifier: Verifier = (turn) => {
  const { plan, end, baseline } = turn;
  const inspector = inspectorOf(turn, baseline.inspected);
  const before = inspector.since(baseline.cluster, baseline.beganMs)?.log;
  const first = inspector.since(turn.start, 0);
  if (before === undefined || first?.log === undefined) return undefined;
  const { lastLineMs: firstReadMs } = first.log;
  const newErrors = firstErrorsBetween(before, first.log).filter(({ isDefinite }) => isDefinite);
  if (newErrors.length === 0) return undefined;
  const progress = 'healthy, comparing its log with that before';

  return ({ cluster, sinceMs, waitedMs }) => {
    if (waitedMs < SETTLE_MS) return waiting({ progress });
    const second = inspector.since(cluster, sinceMs, first);
    if (second === undefined && waitedMs < SETTLE_MS + READING_MS) return inspector.next(progress);
    if (second?.log === undefined)
      return withNotes(end, 'it has logged a new error, and its log could not be read again');
    const error = second.log.errors.find(
      (one) =>
        one.lastMs > firstReadMs && newErrors.some(({ text }) => templateOf(text) === templateOf(one.text)),
    );
    return error
      ? worsened(plan, `it keeps logging a new error: ${sanitiseLine(error.text, QUOTE_CHARS)}`)
      : end;
  };
};

/** Reads the last line of a job that the action has run, because a wrapper script may exit with 0 after a failure. */
export const jobLogVerifier: Verifier = (turn) => {
  const { options, plan, before, start, end } = turn;
  const [unitBefore, unit] = [before, start].map(({ facts }) =>
    readableUnitIn(facts.units.get(plan.target.node), plan.unit),
  );
  const hasRun =
    unit && (unit.type === 'oneshot' || plan.isJob) && isNewRun(unit, unitBefore) && !hasJob(unit);
  if (!hasRun || end.outcome !== 'succeeded' || options.inspect === undefined) return undefined;
  const inspector = inspectorOf(turn, { units: [unit.id ?? unit.unit] });
  return ({ cluster, sinceMs, waitedMs }) => {
    const inspection = inspector.since(cluster, sinceMs);
    if (inspection === undefined && waitedMs < READING_MS) return inspector.next();
    const error = inspection?.lastError;
    return error && error.invocation === unit.invocation
      ? {
          outcome: 'unverified',
          message: `exited with 0, but its last log line is an error: ${error.message}`,
        }
      : end;
  };
};
