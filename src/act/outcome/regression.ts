/**
 * Compares a restarted or reloaded unit with its state before the command: its listening ports, the errors in its log
 * and its worker processes. Health checks query only some ports, and a program may pass them while all its work fails.
 */

import { failedReloadsOn } from '../../diagnose/signals/after-actions.ts';
import { pause } from '../../lib/pause.ts';
import { bestErrorMessage } from '../../logs/deciding-line.ts';
import { isAboutRequest, isError, isErrorText, reportsFailure } from '../../logs/error-line.ts';
import { templateOf } from '../../logs/new-lines.ts';
import { type LogRecord, recordsOf } from '../../logs/records.ts';
import type { Plan, Verb } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { ListeningSocket } from '../../model/diagnostics.ts';
import { unitOn } from '../../model/lookup.ts';
import type { LogLine } from '../../model/observation.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { UnitName } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import type { Inspection } from '../../observe/processes/inspect.ts';
import type { SshConnection } from '../../observe/ssh/types.ts';
import type { RunnerOptions } from '../run/runner-options.ts';
import { createClientVerifier } from './clients.ts';
import { ABANDONED, type ActionEnd, withNotes } from './goal.ts';
import { createRequestVerifier } from './requests.ts';

/** Ports from this number on are assigned by the kernel, and differ at each start. */
const FIRST_EPHEMERAL_PORT = 32_768;
/** The pause between two inspections. Errors that belong to a normal start have ended after this time. */
const SETTLE_MS = 5000;
/** An error that was also logged within this time before a reload is not taken for its result, ms. */
const RECURRING_MS = 60_000;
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

/** The templates of the records in these lines, which are newest first. */
const templatesOf = (lines: readonly LogLine[] = []): ReadonlySet<string> =>
  new Set(recordsOf(lines.toReversed()).map(({ text }) => templateOf(text)));

/** Returns the errors logged after `before` that resemble no record of `usual`, oldest first. Lists are newest first. */
const newErrors = (
  before: readonly LogLine[],
  after: readonly LogLine[],
  usual = before,
): readonly LogRecord[] => {
  const knownTemplates = templatesOf(usual);
  const sinceMs = before[0]?.atMs ?? 0;
  return recordsOf(after.toReversed()).filter(
    (record) =>
      record.from === 'unit' &&
      record.atMs > sinceMs &&
      isError(record) &&
      !knownTemplates.has(templateOf(record.text)),
  );
};

/** `isConfirmed` is true if no further inspection is needed to confirm the regression. */
type Regression = { readonly message: string; readonly isConfirmed: boolean };

/**
 * Describes what has become worse between the inspections `before` and `current`; undefined if nothing has. A new error
 * is confirmed, which means that it needs no further inspection, once it was logged again after the `previous`
 * inspection. Pure.
 */
export const regressionOf = (
  units: readonly UnitName[],
  before: Inspection,
  previous: Inspection | undefined,
  current: Inspection,
): Regression | undefined => {
  // If one inspection lacks the sockets or the log, the fallbacks below yield no difference.
  const closedSockets = lostSockets(units, before.sockets ?? [], current.sockets ?? before.sockets ?? []);
  if (closedSockets.length > 0) {
    const ports = sentenceList([...new Set(closedSockets.map(socketText))].slice(0, 3));
    return { message: `it no longer listens on ${ports}`, isConfirmed: false };
  }
  const errors = newErrors(before.lines ?? current.lines ?? [], current.lines ?? []);
  // An error counts if this is the first inspection after the command, or if it has recurred since the previous one.
  const earlierTemplates = templatesOf(previous?.lines);
  const earlierAtMs = previous?.lines?.[0]?.atMs ?? 0;
  const ongoingErrors = errors.filter(
    ({ text, atMs }) => atMs > earlierAtMs && (!previous || earlierTemplates.has(templateOf(text))),
  );
  const line = bestErrorMessage(ongoingErrors);
  return line === undefined
    ? undefined
    : {
        message: `it keeps logging a new error: ${sanitiseLine(line, QUOTE_CHARS)}`,
        isConfirmed: previous !== undefined,
      };
};

/** Whether a program's status text or log line reports an error about a reload or its configuration. */
export const reportsFailedReload = (text = ''): boolean => /reload|config/iu.test(text) && isErrorText(text);

/** Returns the pid and arguments of each child that runs the main process's program and is not shutting down. */
const workersOf = (mainPid: number, { processes }: Inspection): readonly [number, string][] => {
  const [program] = processes?.get(mainPid)?.split(' ', 1) ?? [];
  return [...(processes ?? [])].filter(
    ([pid, args]) => pid !== mainPid && args.split(' ', 1)[0] === program && !args.includes('shutting down'),
  );
};

/**
 * Returns the result that the workers or the log prove for a reload; undefined if they prove nothing. Pools start
 * workers on demand, so the old workers must be gone too, unless a new one names their pids, as with HAProxy's `-sf`.
 */
const reloadEvidence = (
  { mainPid, inspection: before, hasFailedBefore }: Baseline,
  current: Inspection,
): ActionEnd | undefined => {
  const oldWorkers = new Map(workersOf(mainPid, before));
  const workers = workersOf(mainPid, current);
  const newCommandLines = workers.flatMap(([pid, args]) => (oldWorkers.has(pid) ? [] : args));
  const newArguments = new Set(newCommandLines.join(' ').split(' '));
  const remainingOldWorkers = workers.filter(([pid]) => oldWorkers.has(pid));
  const areOldWorkersReplaced = remainingOldWorkers.every(([pid]) => newArguments.has(`${pid}`));
  if (oldWorkers.size > 0 && newCommandLines.length > 0 && areOldWorkersReplaced)
    return { outcome: 'succeeded', message: 'reloaded: it has new workers, and is healthy' };
  const linesBefore = before.lines ?? current.lines ?? [];
  // An earlier reload may have logged the same error, so only one that the program logs all the time is ignored.
  const newestMs = current.lines?.[0]?.atMs ?? 0;
  const usualLines = hasFailedBefore ? [] : linesBefore.filter(({ atMs }) => newestMs - atMs < RECURRING_MS);
  const errors = newErrors(linesBefore, current.lines ?? [], usualLines);
  const message = bestErrorMessage(
    errors.filter(
      (record) => reportsFailure(record) && !isAboutRequest(record.text) && reportsFailedReload(record.text),
    ),
  );
  if (message === undefined) return undefined;
  return { outcome: 'failed', message: `logged after the reload: ${sanitiseLine(message, 200)}` };
};

/** Counts the quorum leaders among the instances that the plan restarts. */
const countLeaders = ({ instances }: Cluster, { target, units, propagatesTo }: Plan): number =>
  [...instances.values()].filter(
    ({ node, memberRole, unit }) =>
      node === target.node &&
      memberRole === 'leader' &&
      [...units, ...propagatesTo].includes(unit?.unit ?? ''),
  ).length;

/** Inspects the units again, and turns a provisional success into the final result. Never rejects. */
export type Comparison = (success: ActionEnd, onProgress: (message: string) => void) => Promise<ActionEnd>;

/** The units of an action as they were before its command, and the means to inspect them again. */
type Baseline = {
  readonly options: RunnerOptions;
  readonly plan: Plan;
  readonly signal: AbortSignal;
  readonly units: readonly UnitName[];
  /** The main process of a unit that is reloaded; otherwise 0. */
  readonly mainPid: number;
  /** The unit's last reload has failed. */
  readonly hasFailedBefore: boolean;
  readonly leaderCount: number;
  readonly inspection: Inspection;
  readonly inspectUnits: () => Promise<Inspection>;
};

/**
 * Returns the inspection from before the command, without its ports if a unit has lost its leadership since. Some
 * programs, such as ZooKeeper, have a port that only their leader opens.
 */
const comparableInspection = ({ options, plan, leaderCount, inspection }: Baseline): Inspection => {
  const hasSteppedDown = countLeaders(options.cluster(), plan) < leaderCount;
  return hasSteppedDown ? { ...inspection, sockets: undefined } : inspection;
};

/** Adds to a result's notes what the inspections could not confirm. */
const withCaveats = (
  end: ActionEnd,
  before: Inspection,
  after: Inspection,
  awaitsWorkers: boolean,
): ActionEnd => {
  const notCompared = [
    ...(before.sockets && after.sockets ? [] : ['ports']),
    ...(before.lines && after.lines ? [] : ['log']),
  ];
  return withNotes(
    end,
    ...(awaitsWorkers ? ['no change of its workers was seen'] : []),
    ...(notCompared.length > 0 ? [`${sentenceList(notCompared)} not compared`] : []),
  );
};

/** Inspects the units repeatedly, until they are as good as in the baseline, are clearly worse, or the time is up. */
const compareWithBaseline = async (
  baseline: Baseline,
  success: ActionEnd,
  onProgress: (message: string) => void,
): Promise<ActionEnd> => {
  const { options, plan, signal, units, mainPid } = baseline;
  // A program may open its last port well after its health check passes.
  const deadlineMs = options.clock.activeMs() + Math.max(2 * SETTLE_MS, 2 * plan.expectedMs);
  let previous: Inspection | undefined;
  while (true) {
    const current = await baseline.inspectUnits();
    if (signal.aborted) return ABANDONED;
    const before = comparableInspection(baseline);
    const regression = regressionOf(units, before, previous, current);
    const end = { ...success, ...(plan.verb === 'reload' && reloadEvidence(baseline, current)) };
    if (end.outcome === 'failed') return end;

    const hasTimedOut = options.clock.activeMs() >= deadlineMs;
    // A reload is `unverified` until new workers prove it, and with a large configuration they take a while to appear.
    const awaitsWorkers = end.outcome === 'unverified' && workersOf(mainPid, baseline.inspection).length > 0;
    if (regression === undefined && (!awaitsWorkers || hasTimedOut))
      return {
        ...withCaveats(end, before, current, awaitsWorkers),
        // A port or a worker that had to be awaited has served nothing yet.
        ...(previous && { servesSinceMs: options.clock.now() }),
      };
    if (regression !== undefined && (regression.isConfirmed || hasTimedOut))
      return { outcome: 'not-healthy', message: `${verbs[plan.verb].pastTense}, but ${regression.message}` };

    onProgress(`healthy, comparing its ${regression ? 'ports and its log' : 'workers'} with those before`);
    previous = current;
    await pause(SETTLE_MS, signal);
  }
};

/**
 * Inspects the running units of a restart or a reload before its command. Resolves with the function that compares them
 * afterwards, and also verifies the real requests and the clients; undefined if there is nothing to compare.
 */
export const beginComparison = async (
  options: RunnerOptions,
  plan: Plan,
  connection: SshConnection,
  signal: AbortSignal,
  limitWait = (reading: Promise<Inspection>): Promise<Inspection | undefined> => reading,
): Promise<Comparison | undefined> => {
  const { inspect } = options;
  const units = [...plan.units, ...plan.propagatesTo].flatMap((name) => {
    const unit = unitOn(options.cluster(), plan.target.node, name);
    return isUp(unit) ? (unit?.id ?? name) : [];
  });
  if (inspect === undefined || units.length === 0 || !COMPARED_VERBS.includes(plan.verb)) return undefined;
  const leaderCount = countLeaders(options.cluster(), plan);
  const isReload = plan.verb === 'reload';
  const mainPid = (isReload && unitOn(options.cluster(), plan.target.node, plan.unit)?.mainPid) || 0;
  const inspectUnits = (): Promise<Inspection> => inspect(connection, units, { signal, mainPid });
  const inspection = (await limitWait(inspectUnits())) ?? {
    processes: new Map(),
    sockets: undefined,
    lines: undefined,
  };
  const hasFailedBefore = failedReloadsOn(options.cluster(), plan.target.node).some(
    ({ unit }) => unit === plan.unit,
  );
  const baseline: Baseline = {
    options,
    plan,
    signal,
    units,
    mainPid,
    hasFailedBefore,
    leaderCount,
    inspection,
    inspectUnits,
  };
  const verifyRequests = createRequestVerifier(options, verbs[plan.verb].pastTense, signal);
  const verifyClients = createClientVerifier(options, plan, signal);
  return async (success, onProgress) => {
    const unitsResult = await compareWithBaseline(baseline, success, onProgress);
    const requestsResult = await verifyRequests(unitsResult, onProgress);
    return verifyClients(requestsResult, onProgress);
  };
};
