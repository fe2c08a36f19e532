/**
 * Reads the errors that services and failed units have logged. There are two sources: the errors that a running unit
 * keeps repeating, and the last lines of a failing unit, which a `LogReader` reads. The end of the file selects the
 * errors that explain a failure. Pure.
 */

import { SILENCE } from '../../analyse/episodes.ts';
import { errorsSince } from '../../analyse/log-history/error-patterns.ts';
import { isAboutBackend } from '../../logs/backend-events.ts';
import { bestErrorMessage, errorLine } from '../../logs/deciding-line.ts';
import {
  ACCESS_STATUS,
  blamesPeer,
  isAboutRequest,
  isCritical,
  severityOf,
  statesReason,
} from '../../logs/error-line.ts';
import { unrotatedPath } from '../../logs/file-lines.ts';
import { lineKindOf } from '../../logs/line-kind.ts';
import { ERROR, INFO } from '../../logs/log-types.ts';
import { messageOf } from '../../logs/message.ts';
import { endedByItself } from '../../logs/runs.ts';
import { newLinesOn, newRecordsAt } from '../../logs/unusual-lines.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { isStartTlsCheck } from '../../model/checks/certificates.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { DOCKER_UNITS } from '../../model/containers.ts';
import type { Finding, Subject } from '../../model/finding.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import type { RepeatingError } from '../../model/log.ts';
import {
  instanceAt,
  instancesAmong,
  isSshUp,
  oncePerCluster,
  subjectUnit,
  unhealthySince,
} from '../../model/lookup.ts';
import type { Maintenance } from '../../model/maintenance-schema.ts';
import { maintenanceFor } from '../../model/maintenance-windows.ts';
import { isReactiveDaemon } from '../../model/os-units.ts';
import { isSystemOrJob, otherAccountUnits, serviceByName } from '../../model/topology/graph.ts';
import { systemdName } from '../../model/topology/service-units.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import type { Service } from '../../model/topology-schema.ts';
import { elapsedOnNode, isUp, unitIn } from '../../model/unit-state.ts';
import { waitObstacle } from '../follow-ups/start-type.ts';
import { backendsOf } from '../health/backends.ts';
import { knownFailure, surroundingsOf } from '../steps/obstacles.ts';
import { delaysOf, withInstances } from './delays.ts';
import { type WeighedError, weighedErrors } from './lost-success.ts';
import { peersNamedIn } from './named-peers.ts';
import { failingRequests, instanceTraffic } from './requests.ts';

export const LOG_ERRORS = 'log-errors';

/** The maintenance that covers this line of the subject's log, if there is any. */
export const mutingWindow = (
  cluster: ClusterHealth,
  subject: Subject,
  text: string,
): Maintenance | undefined =>
  cluster.facts.maintenance.size > 0
    ? maintenanceFor(cluster, subject, LOG_ERRORS, lineKindOf(text))
    : undefined;

/**
 * A repeating error on a node. `name` is the service's name. `instance` is undefined for another account's unit, and
 * for a file that belongs to no unit, whose path is then its `name` and its `unit`.
 */
export type NodeError = WeighedError & {
  readonly name: string;
  readonly node: string;
  readonly instance: InstanceState | undefined;
};

export const errorSubject = ({ instance, node }: NodeError) =>
  instance ? instanceSubject(instance) : nodeSubject(node);

/** Errors that begin within this many ms count as simultaneous, because each is logged only when a request fails. */
const TOGETHER_MS = 10_000;

/** A TCP check connects every few seconds and sends nothing. Many programs log that as an error. */
const EMPTY_CONNECTION = {
  perMinute: 20,
  text: /handshake|\bssl|\btls|\beof\b|disconnect|connection (?:lost|closed)|lost connection|zero bytes/iu,
};

const mayBeCausedByOurCheck = ({ perMinute, text }: RepeatingError, { checks }: Service): boolean =>
  perMinute <= EMPTY_CONNECTION.perMinute &&
  EMPTY_CONNECTION.text.test(text) &&
  checks.some((check) => check.kind === 'tcp' && !isStartTlsCheck(check));

export const isOfStrayFile = ({ unit }: RepeatingError): boolean => unit.startsWith('/');

/** The output of a cron job is judged with the job's run. */
const isOutputOfJob = ({ node, unit }: NodeError, { facts }: ClusterHealth): boolean =>
  (facts.jobs.get(node)?.jobs ?? []).some(
    ({ cron }) => cron?.output && unrotatedPath(cron.output.path) === unit,
  );

/** Whether the error is of the operating system, or of an unknown program. Nothing says that a service needs either. */
export const isOutsideServices = (error: NodeError, { topology }: ClusterHealth): boolean =>
  isOfStrayFile(error) || serviceByName(topology, error.name)?.system === true;

/** The bursts of a daemon that reacts to devices, interfaces and sessions are over within this time, ms. */
const CHATTER_MS = 300_000;

/**
 * Whether an error outside the services is the ordinary noise of a host. Only a new error counts there, and that of a
 * reactive daemon only at the level of an error, and once it has lasted.
 */
const isNoise = (error: NodeError, cluster: ClusterHealth): boolean => {
  if (!isOutsideServices(error, cluster)) return false;
  if (!error.isNew || isOutputOfJob(error, cluster)) return true;
  return (
    isReactiveDaemon(error.unit) && (severityOf(error) > ERROR || cluster.atMs - error.sinceMs < CHATTER_MS)
  );
};

/** How little a line says about the cause of a fault. */
const VAGUENESS = { critical: 0, internalError: 1, peerOrClientError: 2, accessLogLine: 3 };

const vaguenessOf = ({ text }: RepeatingError): number => {
  if (ACCESS_STATUS.test(text)) return VAGUENESS.accessLogLine;
  if (isCritical(text)) return VAGUENESS.critical;
  return blamesPeer({ text }) || isAboutRequest(text) ? VAGUENESS.peerOrClientError : VAGUENESS.internalError;
};

/** Whether another detector has better evidence about what the line reports. */
const isReportedElsewhere = ({ instance, text }: NodeError, cluster: ClusterHealth): boolean => {
  // The state of the backends has findings of its own, and says whether such a line still holds.
  if (instance && isAboutBackend(text) && loggedBackends(cluster, instance)) return true;
  // Where requests are counted, their failure rate is evaluated instead of single access log lines.
  const hasTraffic = instanceTraffic(cluster).some((traffic) => traffic.instance === instance);
  return ACCESS_STATUS.test(text) && (hasTraffic || failingRequests(cluster).length > 0);
};

/** A line that was muted as harmless counts again once the service's work has stopped with it. */
const isMuted = (error: NodeError, cluster: ClusterHealth): boolean =>
  (error.lostLines?.isLost
    ? maintenanceFor(cluster, errorSubject(error), LOG_ERRORS)
    : mutingWindow(cluster, errorSubject(error), error.text)) !== undefined;

/**
 * Returns the repeating errors that no maintenance covers, the most likely cause first. Those that cost no work come
 * last, after those outside the services. The others are sorted by `vaguenessOf`, then by when they began, then by dependency level (dependencies first),
 * then by severity.
 */
export const logErrorsOf = oncePerCluster((cluster): readonly NodeError[] => {
  const nodeErrors = [...cluster.facts.logErrors.keys()].flatMap((node) =>
    (isSshUp(cluster, node) ? weighedErrors(node, cluster) : []).flatMap((error) => {
      const service = serviceAt(cluster, node, error.unit);
      const name = service?.name ?? unitLabel(systemdName(error.unit));
      const instance = service && instanceAt(cluster, { service: name, node });
      const nodeError = { ...error, name, node, instance };
      const isRelevant = service
        ? !mayBeCausedByOurCheck(error, service)
        : isOfStrayFile(error) || otherAccountUnits(cluster.topology, node).includes(error.unit);
      if (isReportedElsewhere(nodeError, cluster) || isNoise(nodeError, cluster)) return [];
      return isRelevant && !isMuted(nodeError, cluster) ? nodeError : [];
    }),
  );
  const firstMs = Math.min(
    ...nodeErrors.flatMap(({ isNew, sinceMs }) => (isNew ? sinceMs : [])),
    cluster.atMs,
  );
  const timeSlotOf = ({ sinceMs }: NodeError): number => Math.floor((sinceMs - firstMs) / TOGETHER_MS);
  const levelOf = ({ name }: NodeError): number => serviceByName(cluster.topology, name)?.level ?? 0;
  return nodeErrors.toSorted(
    (one, other) =>
      Number(one.isHarmless ?? false) - Number(other.isHarmless ?? false) ||
      Number(isOutsideServices(one, cluster)) - Number(isOutsideServices(other, cluster)) ||
      vaguenessOf(one) - vaguenessOf(other) ||
      timeSlotOf(one) - timeSlotOf(other) ||
      levelOf(one) - levelOf(other) ||
      severityOf(one) - severityOf(other) ||
      one.sinceMs - other.sinceMs ||
      one.node.localeCompare(other.node),
  );
});

/** An error that begins this soon after the start of its unit may have been there all along, ms. */
const FROM_START_MS = 30_000;

/** Fewer requests than this may all be those of a scanner. */
const MIN_REJECTED_PER_SECOND = 0.2;

/** Whether the instance's visitors get nothing but a status of 4xx, which counts as no failure of single requests. */
export const rejectsAllRequests = (instance: InstanceState | undefined, cluster: ClusterHealth): boolean =>
  instanceTraffic(cluster).some(
    ({ paths = [], workingPaths, ...traffic }) =>
      traffic.instance === instance &&
      workingPaths.length === 0 &&
      traffic.perSecond >= MIN_REJECTED_PER_SECOND &&
      paths.length > 0 &&
      paths.every(({ rejectedShare }) => rejectedShare === 1),
  );

/** For this long, the first run of a unit since the boot has not shown that it works despite an error, ms. */
const FIRST_RUN_MS = 1_800_000;

/** Whether the error names a node that runs the same service. A health check does not show that a member has joined. */
const namesOtherMember = ({ name, node, text }: NodeError, cluster: ClusterHealth): boolean =>
  peersNamedIn(text, node, cluster).some((peer) => instanceAt(cluster, { service: name, node: peer.node }));

/**
 * Whether an error of unknown age may be one that the program lives with. That holds if the run had begun without
 * it. Unless the run is the first since a recent boot, it also holds in these cases:
 * - The program logs it below the level of an error.
 * - The service has a health check, and the error names no other member.
 */
const mayBeTolerated = (error: NodeError, instance: InstanceState, cluster: ClusterHealth): boolean => {
  const startMs = runStartMs(instance, cluster);
  const isEarlyInFirstRun = !instance.unit?.activeExitMs && cluster.atMs - startMs < FIRST_RUN_MS;
  // Only the end of a long log is read, so an error from before the console's start may be older than it seems.
  const mayBeFromStart =
    error.sinceMs - startMs <= FROM_START_MS ||
    (isEarlyInFirstRun && error.sinceMs < cluster.facts.startedAtMs);
  if (!mayBeFromStart) return true;
  if (isEarlyInFirstRun) return false;
  if (severityOf(error) > ERROR) return true;
  const { checks = [] } = serviceByName(cluster.topology, error.name) ?? {};
  const hasHealthCheck =
    instance.unit?.container?.hasHealthCheck ?? checks.some(({ kind }) => kind !== 'tcp');
  return hasHealthCheck && !namesOtherMember(error, cluster);
};

/**
 * Whether a repeating error speaks against calling its service healthy. A new one does. One of unknown age does only if
 * nothing shows that the service works in spite of it.
 */
export const contradictsHealth = (error: NodeError, cluster: ClusterHealth): boolean => {
  const { isNew, instance, name, text } = error;
  if (isNew || instance === undefined) return isNew;
  if (isSystemOrJob(serviceByName(cluster.topology, name))) return false;
  // A manager's errors are about the programs that it runs, whose state says more.
  const isManager =
    DOCKER_UNITS.includes(error.unit) ||
    cluster.facts.programs.get(error.node)?.some(({ unit }) => unit === error.unit);
  if (isManager || mayBeTolerated(error, instance, cluster)) return false;
  const hasTraffic = instanceTraffic(cluster).some((traffic) => traffic.instance === instance);
  return hasTraffic ? rejectsAllRequests(instance, cluster) : !isAboutRequest(text);
};

/** The unit has just restarted and has not logged the error since, so the restart may have fixed it. */
export const isFromEarlierRun = (
  { facts, atMs }: ClusterHealth,
  { node, unit: name, invocation }: NodeError,
): boolean => {
  const snapshot = facts.units.get(node);
  const unit = unitIn(snapshot, name);
  if (!snapshot || !unit?.invocation || !invocation || !isUp(unit)) return false;
  const upMs = elapsedOnNode(snapshot, unit.activeEnterMs, atMs) ?? Infinity;
  return invocation !== unit.invocation && upMs <= SILENCE.maxMs;
};

/** The backends of an instance that have an unusable server; undefined unless it is a balancer whose log is read. */
export const loggedBackends = (cluster: ClusterHealth, { node, unit }: InstanceState) =>
  isSshUp(cluster, node) ? backendsOf(cluster.facts.backends.get(node), unit) : undefined;

export type LogReader = (
  subject: Subject,
  cluster: ClusterHealth,
) => Pick<Finding, 'log' | 'obstacle' | 'guess'>;

/** The most relevant new error that the instance has logged since it became unhealthy. */
export const readRunningLog: LogReader = (subject, cluster) => {
  const [instance] = instancesAmong(cluster, [subject]);
  if (instance === undefined) return {};
  const records = newRecordsAt(
    cluster.facts,
    instance.node,
    instance.unit?.unit ?? '',
    unhealthySince(instance),
  );
  return {
    log:
      bestErrorMessage(records) ?? errorsAtOnset(cluster).find((error) => error.instance === instance)?.text,
  };
};

/** Reads the error with which the subject's unit exited or hangs, and its meaning if the error is a known one. */
export const readFailureLog: LogReader = (subject, cluster) => {
  const unit = subjectUnit(cluster, subject);
  if (unit === undefined || subject.kind === 'service') return {};
  const { lines, isCompared } = newLinesOn(cluster.facts, subject.node, unit.unit);
  const log = errorLine(unit, lines, isCompared);
  // The error is about a unit file that has been edited since.
  if (unit.needsReload) return { log };
  // The state of a full disk is more precise than "no space left on device".
  if (instancesAmong(cluster, [subject])[0]?.reason?.kind === 'host') return { log };
  const surroundings = surroundingsOf(cluster.facts, subject.node, unit.unit);
  const diagnosis = knownFailure(unit, lines, surroundings);
  // If the last attempt has exited, the wait for the next one is not the cause.
  if (diagnosis === undefined && endedByItself(unit, lines)) return { log };
  if (diagnosis === undefined)
    return {
      log,
      obstacle: waitObstacle(unit, lines, surroundings.followUp, surroundings.isUpElsewhere)?.why,
    };
  return 'maybe' in diagnosis ? { log, guess: { maybe: diagnosis.maybe } } : { log, obstacle: diagnosis.why };
};

/** An error explains a failure only if the two began within this time of each other, ms. */
const SAME_ONSET_MS = 60_000;

/** Log levels after which a program goes on, although a web server passes such lines on as errors. */
const HARMLESS_LEVEL = /\b(?:deprecated|notice|warn(?:ing)?)\b/iu;
/** Messages that only say that something did not answer, and not why. */
const NO_REASON =
  /upstream timed out|i\/o timeout|deadline exceeded|temporarily unavailable|no live upstreams|prematurely closed/iu;

/** Whether a record says why a request has failed, and not only that it has. */
const explainsFailure = (record: Pick<RepeatingError, 'text' | 'priority'>): boolean => {
  const { text } = record;
  if (ACCESS_STATUS.test(text) || isAboutBackend(text) || NO_REASON.test(text)) return false;
  if (HARMLESS_LEVEL.test(text) && !/fatal|failed|exception/iu.test(text)) return false;
  return statesReason(text) || severityOf(record) <= ERROR;
};

export const isAboutConnection = ({ text }: Pick<RepeatingError, 'text'>): boolean =>
  /connect|refused|unreachable|no route|(?:gone|went) away|reset by peer/iu.test(text);

/**
 * The new errors of watched instances that state a reason. With `effectMs`, only those that began at about that time.
 */
export const explainingErrors = (cluster: ClusterHealth, effectMs?: number): readonly NodeError[] => {
  const { startedAtMs } = cluster.facts;
  const hasMatchingOnset = ({ sinceMs }: NodeError): boolean => {
    if (effectMs === undefined || Math.abs(sinceMs - effectMs) <= SAME_ONSET_MS) return true;
    // What the first polls found may be of any age.
    return sinceMs < effectMs && effectMs >= startedAtMs && effectMs - startedAtMs < SAME_ONSET_MS;
  };
  return errorsWithReason(cluster).filter(hasMatchingOnset);
};

/** A failure is measured up to `beforeMs` after the error that announces it, or `afterMs` before that. */
const AT_ONSET = { beforeMs: 20_000, afterMs: 5000 };
/** The first record that is read of an error shows that it is new only after the log was watched for this long, ms. */
const WATCHED_MS = 30_000;

/** When the unit's present run began, by our clock. */
const runStartMs = ({ node, unit }: InstanceState, { facts, atMs }: ClusterHealth): number => {
  const snapshot = facts.units.get(node);
  return atMs - ((snapshot && elapsedOnNode(snapshot, unit?.inactiveExitMs, atMs)) ?? Infinity);
};

/** The errors of running instances that were first logged while the console was watching, in the last `withinMs`. */
export const newErrorPatterns = (cluster: ClusterHealth, withinMs = Infinity) => {
  const sinceMs = Math.max(cluster.facts.startedAtMs + WATCHED_MS, cluster.atMs - withinMs);
  return withInstances(cluster, cluster.facts.logErrors, ({ patterns = [] }) =>
    errorsSince(patterns, sinceMs).filter(({ resumed }) => !resumed),
  ).filter(({ instance }) => !serviceByName(cluster.topology, instance.service)?.system);
};

/**
 * The errors that were logged for the first time just as the failures began, the oldest first. One record is enough, as
 * after a rejected reload, so it must state a reason that is neither a peer's silence nor a client's input.
 */
const errorsAtOnset = oncePerCluster((cluster): readonly NodeError[] => {
  const delays = delaysOf(cluster);
  if (!delays.some(({ isHarmful }) => isHarmful)) return [];
  const onsets = [...new Set(delays.map(({ sinceMs }) => sinceMs))];
  return newErrorPatterns(cluster)
    .filter(({ firstMs }) =>
      onsets.some((ms) => firstMs >= ms - AT_ONSET.beforeMs && firstMs <= ms + AT_ONSET.afterMs),
    )
    .filter(({ instance, lastMs }) => lastMs >= runStartMs(instance, cluster))
    .filter((error) => statesReason(error.text) && !blamesPeer(error) && !isAboutRequest(error.text))
    .toSorted((one, other) => one.firstMs - other.firstMs)
    .map(({ instance, unit, text, firstMs }) => ({
      instance,
      unit,
      text,
      name: instance.service,
      node: instance.node,
      priority: ERROR,
      sinceMs: firstMs,
      perMinute: 0,
      isNew: true,
    }))
    .filter((error) => explainsFailure(error) && !mutingWindow(cluster, errorSubject(error), error.text));
});

/** An error of unknown age counts if its service runs, and has a check that has never passed. */
export const mayBeNew = ({ isNew, instance }: NodeError, { facts }: ClusterHealth): boolean => {
  if (isNew || !isUp(instance?.unit)) return isNew;
  const checks = instance?.checks.flatMap(({ id }) => facts.checks.get(id) ?? []) ?? [];
  return checks.some(({ last, lastOk }) => last !== undefined && lastOk === undefined);
};

const errorsWithReason = oncePerCluster((cluster) => [
  ...logErrorsOf(cluster).filter(
    (error) =>
      mayBeNew(error, cluster) &&
      error.instance &&
      !isOutsideServices(error, cluster) &&
      explainsFailure(error) &&
      !isFromEarlierRun(cluster, error),
  ),
  ...errorsAtOnset(cluster),
]);

/** The message in the instances' logs that explains their failing checks. `sampledError` is their best new error. */
export const explanationOf = (
  instances: readonly InstanceState[],
  sampledError: string | undefined,
  cluster: ClusterHealth,
): string | undefined => {
  if (sampledError !== undefined && explainsFailure({ text: sampledError, priority: INFO }))
    return sampledError;
  const [error] = instances.flatMap((one) =>
    explainingErrors(cluster, one.sinceMs).filter(({ instance }) => instance === one),
  );
  return error && messageOf(error.text);
};
