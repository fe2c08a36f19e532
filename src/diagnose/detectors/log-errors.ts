/**
 * Detects services that pass their checks, but keep logging a new error. On its own, that is an anomaly: the header no
 * longer says "healthy", but nothing turns yellow. It is a fault only if the unit has also crashed or its usual log
 * lines have stopped.
 */

import { messageOf } from '../../logs/message.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { instanceSubject } from '../../model/finding.ts';
import { isUnhealthy, membersOf, suspectInstances } from '../../model/lookup.ts';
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
  LOG_ERRORS,
  logErrorsOf,
  rejectsAllRequests,
} from '../signals/log-errors.ts';
import { failingRequests } from '../signals/requests.ts';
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

/** Reports one finding for each service whose healthy instances log new errors, the most likely cause first. */
export const logErrors: Detector = {
  kind: LOG_ERRORS,
  title: 'New errors in a log',
  condition:
    'A service passes its checks, but keeps logging an error that it did not log before. An error that it has logged since its start counts, too, if it has no health check, or if the error names another member. In the first half hour after a boot, every such error counts.',
  role: 'anomaly',
  isTransient: true,
  detect: (cluster) => {
    const errors = logErrorsOf(cluster).filter(
      (error) =>
        contradictsHealth(error, cluster) &&
        (error.instance?.verdict ?? 'ok') === 'ok' &&
        !isFromEarlierRun(cluster, error),
    );
    const byService = Map.groupBy(errors, ({ name }) => name);
    return [...byService].map(([service, serviceErrors]): Detection => {
      const firstPerNode = [...cluster.nodes.keys()].flatMap(
        (name) => serviceErrors.find(({ node }) => node === name) ?? [],
      );
      const sinceMs = Math.min(...serviceErrors.map((error) => error.sinceMs));
      const title = serviceTitle(cluster.topology, service);
      const usualLinesStopped = serviceErrors.some(
        ({ hasReplacedUsual, node, unit }) =>
          hasReplacedUsual ??
          cluster.facts.logErrors.get(node)?.lostSuccesses?.some((loss) => loss.unit === unit),
      );
      const isConfirmed = usualLinesStopped || serviceErrors.some(({ instance }) => instance?.unit?.crashes);
      const role = escalatedRole(isConfirmed, cluster);
      const confirmationText = usualLinesStopped ? ', and its usual lines have stopped' : ', and has crashed';
      const isNew = serviceErrors.some((error) => error.isNew);
      const rejectsAll = firstPerNode.every(({ instance }) => rejectsAllRequests(instance, cluster));
      const verb =
        (rejectsAll && 'rejects every request') || (isNew ? 'logs new errors' : 'keeps logging errors');
      return {
        ...(role && { role, priority: 'log-errors', impact: 'The impact on users is not known.' }),
        ...(rejectsAll && { impact: 'All of its recent requests have got a status of 4xx.' }),
        subjects: firstPerNode.map(errorSubject),
        services: [service],
        subjectLabel: service,
        reason: {
          kind: 'warning',
          text: `${isNew ? 'new ' : ''}errors in its log`,
          label: 'errors',
          isFailing: isConfirmed,
        },
        summary: ({ place }) =>
          byService.size === 1 || isConfirmed
            ? `${title} ${verb} on ${place}${isConfirmed ? confirmationText : ''}.`
            : `${title} and ${plural(byService.size - 1, 'other service')} log ${isNew ? 'new ' : ''}errors.`,
        isUnexplained: true,
        sinceMs,
        predatesConsole: sinceMs <= cluster.facts.startedAtMs,
        changeInterval: { fromMs: sinceMs, toMs: sinceMs },
      };
    });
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

export const silentLog: Detector = {
  kind: 'silent-log',
  title: 'Log has stopped',
  condition: 'A running service has logged a steady flow of lines, and suddenly logs nothing.',
  role: 'anomaly',
  detect: (cluster) =>
    withInstances(cluster, cluster.facts.logErrors, ({ silences }) => silences)
      .filter(
        ({ instance, invocation }) => instance.verdict === 'ok' && invocation === instance.unit?.invocation,
      )
      .filter(({ instance }) => !isSystemOrJob(serviceByName(cluster.topology, instance.service)))
      .map(({ instance, sinceMs, text }) => {
        const location = `${serviceTitle(cluster.topology, instance.service)} on ${instance.node}`;
        return {
          subjects: [instanceSubject(instance)],
          summary: `${location} has logged nothing since ${formatClock(sinceMs, cluster.options.timeZone ?? 0)}, after a steady flow.`,
          impact: 'It may hang, or have no more work.',
          detail: text && `its last line: ${messageOf(text)}`,
          sinceMs,
        };
      }),
};
