/**
 * Detects services that pass their checks, but keep logging a new error. The usual lines of the log decide what that
 * means. If they stop with it, or the unit has crashed, it is a fault. While they go on, it is harmless. Without such
 * evidence, it is an anomaly: the header no longer says "healthy", but nothing turns yellow.
 */

import { messageOf } from '../../logs/message.ts';
import { SSHD_FATAL, SSHD_SOURCE } from '../../logs/sshd-faults.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import { isSshUp, isUnhealthy, membersOf, suspectInstances } from '../../model/lookup.ts';
import { activeMaintenance } from '../../model/maintenance-windows.ts';
import { formatClock } from '../../model/text/durations.ts';
import { plural } from '../../model/text/phrases.ts';
import { isSystemOrJob, serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import { idleServerObstacle } from '../follow-ups/servers.ts';
import { delaysOf, withInstances } from '../signals/delays.ts';
import {
  contradictsHealth,
  errorSubject,
  explainingErrors,
  isFromEarlierRun,
  isOfStrayFile,
  isOutsideServices,
  LOG_ERRORS,
  logErrorsOf,
  mutingWindow,
  type NodeError,
  rejectsAllRequests,
} from '../signals/log-errors.ts';
import { isOfPresentRun, lostLinesText } from '../signals/lost-success.ts';
import { failingRequests } from '../signals/requests.ts';
import { lastStarts } from '../signals/starts.ts';
import { isKnownOnlyByLog } from '../signals/unanswered-errors.ts';
import { readLogAdvice } from '../steps/proposal.ts';
import type { Detection, Detector } from './detector.ts';

/** Whether another finding exists: requests fail or queue up, or a service fails on a node without maintenance. */
const hasOtherFault = (cluster: ClusterHealth): boolean =>
  failingRequests(cluster).length > 0 ||
  delaysOf(cluster).some(({ source }) => source === 'queue') ||
  suspectInstances(cluster)
    .filter((one) => isUnhealthy(one) && !isSystemOrJob(serviceByName(cluster.topology, one.service)))
    .some(({ node }) => activeMaintenance(cluster).every(({ target }) => target.node !== node));

/** The role of new errors that are more than an anomaly; undefined otherwise. */
const escalatedRole = (isConfirmed: boolean, cluster: ClusterHealth): Detection['role'] => {
  if (hasOtherFault(cluster)) return 'warning';
  return isConfirmed ? 'symptom' : undefined;
};

/** Whether the error keeps its service from being called healthy. Beside a fault, even a harmless one may be a clue. */
const isReported = (error: NodeError, cluster: ClusterHealth): boolean => {
  const { instance, isHarmless } = error;
  if (!contradictsHealth(error, cluster) || (instance?.verdict ?? 'ok') !== 'ok') return false;
  if (isFromEarlierRun(cluster, error)) return false;
  // Beside a fault of a service, such an error is at most a clue, and no further problem.
  if (isOutsideServices(error, cluster) && !error.lostLines && hasOtherFault(cluster)) return false;
  return (
    !isHarmless ||
    Boolean(instance?.unit?.crashes) ||
    rejectsAllRequests(instance, cluster) ||
    hasOtherFault(cluster)
  );
};

/** The first of the errors on each node, in the order of the inventory. */
const firstPerNode = (errors: readonly NodeError[], cluster: ClusterHealth): readonly NodeError[] =>
  [...cluster.nodes.keys()].flatMap((name) => errors.find(({ node }) => node === name) ?? []);

/** The fields that all findings about the errors of one service have. */
const commonFields = (service: string, errors: readonly NodeError[], cluster: ClusterHealth): Detection => {
  const sinceMs = Math.min(...errors.map((error) => error.sinceMs));
  return {
    subjects: firstPerNode(errors, cluster).map(errorSubject),
    services: [service],
    subjectLabel: service,
    isUnexplained: true,
    sinceMs,
    predatesConsole: sinceMs <= cluster.facts.startedAtMs,
    changeInterval: { fromMs: sinceMs, toMs: sinceMs },
  };
};

/** Describes the errors with which the usual lines of a service have stopped, or have become rare. */
const describeLostWork = (
  service: string,
  errors: readonly NodeError[],
  cluster: ClusterHealth,
): Detection => {
  const role = escalatedRole(true, cluster);
  const lostErrors = errors.filter(({ lostLines }) => lostLines?.isLost);
  const { lostLines } = lostErrors[0] ?? errors[0] ?? {};
  // The service is down only if no other member may still do the work.
  const isDown =
    lostErrors.some((error) => !isOfStrayFile(error)) &&
    membersOf(cluster, service).every((member) => lostErrors.some(({ node }) => node === member.node));
  const instances = firstPerNode(errors, cluster).flatMap(({ instance }) => instance ?? []);
  return {
    ...commonFields(service, errors, cluster),
    role,
    priority: 'log-errors',
    verdict: isDown && role === 'symptom' ? 'down' : 'degraded',
    reason: { kind: 'warning', text: 'its work fails', label: 'errors', isFailing: true },
    summary: ({ place }) =>
      `${serviceTitle(cluster.topology, service)} logs failures in place of its work on ${place}.`,
    impact: lostLines && lostLinesText(lostLines),
    ...(instances.length > 0 && { advice: readLogAdvice(instances) }),
  };
};

/** Describes errors of which it is not known what they cost. `otherCount` other services log errors, too. */
const describeErrors = (
  service: string,
  errors: readonly NodeError[],
  otherCount: number,
  cluster: ClusterHealth,
): Detection => {
  const title = serviceTitle(cluster.topology, service);
  const usualLinesStopped = errors.some((error) => error.hasReplacedUsual);
  const isConfirmed = usualLinesStopped || errors.some(({ instance }) => instance?.unit?.crashes);
  const role = escalatedRole(isConfirmed, cluster);
  const confirmationText = usualLinesStopped ? ', and its usual lines have stopped' : ', and has crashed';
  const isNew = errors.some((error) => error.isNew);
  const rejectsAll = firstPerNode(errors, cluster).every(({ instance }) =>
    rejectsAllRequests(instance, cluster),
  );
  const verb =
    (rejectsAll && 'rejects every request') || (isNew ? 'logs new errors' : 'keeps logging errors');
  return {
    ...commonFields(service, errors, cluster),
    ...(role && { role, priority: 'log-errors', impact: 'The impact on users is not known.' }),
    ...(rejectsAll && { impact: 'All of its recent requests have got a status of 4xx.' }),
    reason: {
      kind: 'warning',
      text: `${isNew ? 'new ' : ''}errors in its log`,
      label: 'errors',
      isFailing: isConfirmed,
    },
    summary: ({ place }) =>
      otherCount === 0 || isConfirmed
        ? `${title} ${verb} on ${place}${isConfirmed ? confirmationText : ''}.`
        : `${title} and ${plural(otherCount, 'other service')} log ${isNew ? 'new ' : ''}errors.`,
  };
};

/**
 * Describes a new error with which sshd keeps ending connections. An error that ends none is only in the list of what
 * is new, because a login that works may cause it, such as our own.
 */
const describeSshdFaults = (cluster: ClusterHealth): readonly Detection[] => {
  const faults = [...cluster.nodes.keys()].flatMap((node) => {
    const line = cluster.facts.logErrors
      .get(node)
      ?.newLines?.find(
        ({ unit, priority, isRepeating }) => unit === SSHD_SOURCE && priority <= SSHD_FATAL && isRepeating,
      );
    return line && isSshUp(cluster, node) && !mutingWindow(cluster, nodeSubject(node), line.text)
      ? { ...line, node }
      : [];
  });
  const [first] = faults.toSorted((one, other) => one.atMs - other.atMs);
  if (first === undefined) return [];
  return [
    {
      subjects: faults.map(({ node }) => nodeSubject(node)),
      services: [SSHD_SOURCE],
      subjectLabel: SSHD_SOURCE,
      variant: SSHD_SOURCE,
      summary: ({ place }) => `sshd keeps ending connections with a new error on ${place}.`,
      impact: 'Some logins or file transfers fail. See: journalctl -p crit',
      detail: first.text,
      sinceMs: first.atMs,
      predatesConsole: first.atMs <= cluster.facts.startedAtMs,
      changeInterval: { fromMs: first.atMs, toMs: first.atMs },
    },
  ];
};

/** Reports one finding for each service whose healthy instances log new errors, the most likely cause first. */
export const logErrors: Detector = {
  kind: LOG_ERRORS,
  isLogErrors: true,
  title: 'New errors in a log',
  condition:
    'A service passes its checks, but keeps logging an error that it did not log before. That is an alarm if its usual lines of success stop or become rare with it, and is not reported while they go on. An error that it has logged since its start counts, too, if it has no health check, or if the error names another member. In the first half hour after a boot, every such error counts.',
  role: 'anomaly',
  isTransient: true,
  detect: (cluster) => {
    const errors = logErrorsOf(cluster).filter((error) => isReported(error, cluster));
    const byService = Map.groupBy(errors, ({ name }) => name);
    const ofServices = [...byService].map(([service, serviceErrors]): Detection => {
      const costlyErrors = serviceErrors.filter(({ lostLines }) => lostLines !== undefined);
      return costlyErrors.length > 0
        ? describeLostWork(service, costlyErrors, cluster)
        : describeErrors(service, serviceErrors, byService.size - 1, cluster);
    });
    return [...ofServices, ...describeSshdFaults(cluster)];
  },
};

export const loggedCause: Detector = {
  kind: 'logged-error',
  title: 'Error explains a failure',
  condition:
    'Requests or checks fail, and the service or a dependency logs a new error that states a reason.',
  isCandidate: true,
  isInferred: true,
  isTransient: true,
  onlyQuotesLog: true,
  detect: (cluster) =>
    groupsOf(explainingErrors(cluster), ({ name }) => name).map((errors): Detection => {
      const { name, text, sinceMs, isNew } = errors[0];
      const instances = membersOf(cluster, name).filter((one) =>
        errors.some(({ instance }) => instance === one),
      );
      const [idleServer] = instances.flatMap((one) => idleServerObstacle(one, cluster) ?? []);
      return {
        subjects: instances.map(instanceSubject),
        services: [name],
        subjectLabel: `logged by ${name}`,
        why: isNew ? 'new error' : 'error',
        log: messageOf(text),
        summary: ({ place }) =>
          `${serviceTitle(cluster.topology, name)} fails with ${isNew ? 'a new' : 'an'} error on ${place}.`,
        ...(idleServer && { obstacle: idleServer.why }),
        advice: idleServer ? ({ nodes }) => `${idleServer.remedy} on ${nodes}` : readLogAdvice(instances),
        sinceMs,
        predatesConsole: sinceMs <= cluster.facts.startedAtMs,
        changeInterval: { fromMs: sinceMs, toMs: sinceMs },
      };
    }),
};

const HANGS_OR_IDLES = 'It may hang, or have no more work.';

const locationOf = ({ service, node }: InstanceState, { topology }: ClusterHealth): string =>
  `${serviceTitle(topology, service)} on ${node}`;

/** A restarted program has this long to take up its work again, ms. */
const RESUME_MS = 30_000;

/** Whether an instance whose new run has logged nothing should be working by now, and nothing else shows that it is. */
const hasNotResumed = (instance: InstanceState, cluster: ClusterHealth): boolean =>
  cluster.atMs - (lastStarts(cluster).get(instance.service) ?? Infinity) >= RESUME_MS &&
  isKnownOnlyByLog(instance, cluster);

/** The healthy instances that log nothing at all, after a steady flow. */
const silentInstances = (cluster: ClusterHealth) =>
  withInstances(cluster, cluster.facts.logErrors, ({ silences }) => silences)
    .filter(
      ({ instance, invocation }) =>
        instance.verdict === 'ok' &&
        (invocation === instance.unit?.invocation || hasNotResumed(instance, cluster)),
    )
    .filter(({ instance }) => !isSystemOrJob(serviceByName(cluster.topology, instance.service)));

/** The healthy instances whose usual lines of success have stopped without a failure, each once. */
const idleInstances = (cluster: ClusterHealth) => {
  const stops = withInstances(cluster, cluster.facts.logErrors, ({ lostSuccesses }) => lostSuccesses).filter(
    ({ instance, ...loss }) =>
      loss.state === 'stopped' &&
      !loss.isOld &&
      instance.verdict === 'ok' &&
      !serviceByName(cluster.topology, instance.service)?.system &&
      isOfPresentRun(loss, instance.node, cluster),
  );
  // Any outage leaves the services behind it without work.
  if (stops.length === 0 || hasOtherFault(cluster)) return [];
  return groupsOf(stops, ({ instance }) => instance).map(([first]) => first);
};

export const silentLog: Detector = {
  kind: 'silent-log',
  title: 'Log has stopped',
  condition:
    'A running service has logged a steady flow of lines, and suddenly logs nothing, or no longer its usual lines of success.',
  role: 'anomaly',
  detect: (cluster) => {
    const clockOf = (ms: number): string => formatClock(ms, cluster.options.timeZone ?? 0);
    const silences = silentInstances(cluster);
    const stops = idleInstances(cluster).filter((stop) =>
      silences.every(({ instance }) => instance !== stop.instance),
    );
    return [
      ...silences.map(({ instance, sinceMs, text }) => ({
        subjects: [instanceSubject(instance)],
        summary: `${locationOf(instance, cluster)} has logged nothing since ${clockOf(sinceMs)}, after a steady flow.`,
        impact: HANGS_OR_IDLES,
        detail: text && `its last line: ${messageOf(text)}`,
        sinceMs,
      })),
      ...stops.map(({ instance, sinceMs, usual }) => ({
        subjects: [instanceSubject(instance)],
        summary: `${locationOf(instance, cluster)} has logged none of its usual work since ${clockOf(sinceMs)}.`,
        impact: HANGS_OR_IDLES,
        detail: usual && lostLinesText(usual),
        sinceMs,
      })),
    ];
  },
};
