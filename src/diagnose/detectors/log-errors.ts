/**
 * Detects services that pass their checks, but keep logging a new error. On its own, that is an anomaly: the header no
 * longer says "healthy", but nothing turns yellow. It is a fault only if the unit has also crashed or its usual log
 * lines have stopped.
 */

import { isAboutBackend } from '../../logs/backend-events.ts';
import { SILENCE } from '../../logs/episodes.ts';
import { ACCESS_STATUS, blamesPeer, isAboutRequest, severityOf } from '../../logs/error-line.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import type { RepeatingError } from '../../model/log.ts';
import { instanceAt, isLinkUp, isUnhealthy, oncePerCluster } from '../../model/lookup.ts';
import { activeMaintenance, maintenanceFor } from '../../model/maintenance.ts';
import { plural } from '../../model/text/durations.ts';
import { foreignUnits, isSystemOrJob, serviceByName, serviceTitle } from '../../model/topology/graph.ts';
import { serviceAt } from '../../model/topology/same-unit.ts';
import { systemdName } from '../../model/topology/service-units.ts';
import type { Service } from '../../model/topology.ts';
import { elapsedOnNode, isUp, unitIn } from '../../model/unit.ts';
import { loggedBackends } from './backends.ts';
import { type Detection, type Detector, suspectInstances } from './detector.ts';
import { queuedInstances } from './queues.ts';
import { failingRequests, instanceTraffic } from './traffic.ts';

const KIND = 'log-errors';

/** A repeating error on a node. `name` is the service's name. `instance` is undefined for another account's unit. */
export type NodeError = RepeatingError & {
  readonly name: string;
  readonly node: string;
  readonly instance: InstanceState | undefined;
};

const subjectOf = ({ instance, node }: NodeError) =>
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
  checks.some(({ kind }) => kind === 'tcp');

/** Ranks a line: 0 the service's own error, 1 an error about a peer or client, 2 an access log line, 3 no error. */
const vaguenessOf = ({ text, isOrdinary }: RepeatingError): number =>
  isOrdinary ? 3 : ACCESS_STATUS.test(text) ? 2 : Number(blamesPeer({ text }) || isAboutRequest(text));

/**
 * Returns the repeating errors that no maintenance covers, the most likely cause first. They are sorted by
 * `vaguenessOf`, then by when they began, then by dependency level (dependencies first), then by severity.
 */
export const logErrorsOf = oncePerCluster((cluster): readonly NodeError[] => {
  const all = [...cluster.facts.logErrors].flatMap(([node, { errors }]) =>
    (isLinkUp(cluster, node) ? errors : []).flatMap((error) => {
      const service = serviceAt(cluster, node, error.unit);
      const name = service?.name ?? unitLabel(systemdName(error.unit));
      const instance = service && instanceAt(cluster, { service: name, node });
      const found = { ...error, name, node, instance };
      const isRelevant = service
        ? !mayBeCausedByOurCheck(error, service)
        : foreignUnits(cluster.topology, node).includes(error.unit);
      // The state of the backends has findings of its own, and says whether such a line still holds.
      if (instance && isAboutBackend(error.text) && loggedBackends(cluster, instance)) return [];
      // Where requests are counted, traffic.ts judges their failure rate, so single access log lines are ignored.
      const hasTraffic = instanceTraffic(cluster).some((one) => one.instance === instance);
      if (ACCESS_STATUS.test(error.text) && (hasTraffic || failingRequests(cluster).length > 0)) return [];
      return isRelevant && !maintenanceFor(cluster, subjectOf(found), KIND) ? found : [];
    }),
  );
  const firstMs = Math.min(...all.flatMap(({ isNew, sinceMs }) => (isNew ? sinceMs : [])), cluster.atMs);
  const waveOf = ({ sinceMs }: NodeError): number => Math.floor((sinceMs - firstMs) / TOGETHER_MS);
  const levelOf = ({ name }: NodeError): number => serviceByName(cluster.topology, name)?.level ?? 0;
  return all.toSorted(
    (one, other) =>
      vaguenessOf(one) - vaguenessOf(other) ||
      waveOf(one) - waveOf(other) ||
      levelOf(one) - levelOf(other) ||
      severityOf(one) - severityOf(other) ||
      one.sinceMs - other.sinceMs ||
      one.node.localeCompare(other.node),
  );
});

/** The unit has just restarted and has not logged the error since, so the restart may have fixed it. */
const isFromEarlierRun = (
  { facts, atMs }: ClusterHealth,
  { node, unit: name, invocation }: NodeError,
): boolean => {
  const snapshot = facts.units.get(node);
  const unit = unitIn(snapshot, name);
  if (!snapshot || !unit?.invocation || !invocation || !isUp(unit)) return false;
  const upMs = elapsedOnNode(snapshot, unit.activeEnterMs, atMs) ?? Infinity;
  return invocation !== unit.invocation && upMs <= SILENCE.maxMs;
};

/** Whether another finding exists: requests fail or queue up, or a service fails on a node without maintenance. */
const hasOtherFault = (cluster: ClusterHealth): boolean =>
  failingRequests(cluster).length + queuedInstances(cluster).length > 0 ||
  suspectInstances(cluster)
    .filter((one) => isUnhealthy(one) && !isSystemOrJob(serviceByName(cluster.topology, one.service)))
    .some(({ node }) => activeMaintenance(cluster).every(({ target }) => target.node !== node));

/** Reports one finding for each service whose healthy instances log new errors, the most likely cause first. */
export const logErrors: Detector = {
  kind: KIND,
  role: 'anomaly',
  isTransient: true,
  detect: (cluster) => {
    const errors = logErrorsOf(cluster).filter(
      (error) =>
        error.isNew && (error.instance?.verdict ?? 'ok') === 'ok' && !isFromEarlierRun(cluster, error),
    );
    const byService = Map.groupBy(errors, ({ name }) => name);
    return [...byService].map(([service, serviceErrors]): Detection => {
      const firstPerNode = [...cluster.nodes.keys()].flatMap(
        (name) => serviceErrors.find(({ node }) => node === name) ?? [],
      );
      const sinceMs = Math.min(...serviceErrors.map((error) => error.sinceMs));
      const title = serviceTitle(cluster.topology, service);
      const usualLinesStopped = serviceErrors.some((error) => error.hasReplacedUsual);
      const isConfirmed = usualLinesStopped || serviceErrors.some(({ instance }) => instance?.unit?.crashes);
      const role = hasOtherFault(cluster) ? 'warning' : isConfirmed ? 'symptom' : undefined;
      const signal = usualLinesStopped ? ', and its usual lines have stopped' : ', and has crashed';
      return {
        ...(role && { role, priority: 'log-errors', impact: 'The impact on users is not known.' }),
        subjects: firstPerNode.map(subjectOf),
        services: [service],
        what: service,
        reason: { kind: 'warning', text: 'new errors in its log', label: 'errors', isFailing: isConfirmed },
        summary: ({ place }) =>
          byService.size === 1 || isConfirmed
            ? `${title} logs new errors on ${place}${isConfirmed ? signal : ''}.`
            : `${title} and ${plural(byService.size - 1, 'other service')} log new errors.`,
        isUnexplained: true,
        sinceMs,
        isOlder: sinceMs <= cluster.facts.startedAtMs,
        changed: { fromMs: sinceMs, toMs: sinceMs },
      };
    });
  },
};
