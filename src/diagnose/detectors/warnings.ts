/**
 * Detects problems that exist although the services pass their checks. A warning keeps the header from saying
 * "healthy". A notice is displayed below the header. Neither changes the result of an action, or notifies anybody.
 */

import { claimsIn } from '../../facts/fold-facts.ts';
import { certificateNames } from '../../facts/health-response.ts';
import { CLOCK_UNCERTAINTY_MS, nodeTimeAt } from '../../facts/node-clock.ts';
import { messageOf } from '../../logs/message.ts';
import { newLinesOn } from '../../logs/unusual-lines.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { gapSentence } from '../../model/blind-spot.ts';
import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { instanceSubject, nodeSubject } from '../../model/finding.ts';
import { followUpOn } from '../../model/follow-ups.ts';
import type { ClusterNode } from '../../model/inventory.ts';
import { loadFault } from '../../model/load-faults.ts';
import { oncePerCluster } from '../../model/lookup.ts';
import type { Certificate, UnitFacts } from '../../model/observation.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { serviceTitle } from '../../model/topology/graph.ts';
import { checkedContainer } from '../../model/unit-internals.ts';
import { hasFailed, isActivating, isDownForGood, isInRestartLoop, isUp } from '../../model/unit-state.ts';
import { waitObstacle } from '../follow-ups/start-type.ts';
import { isLostMount } from '../health/host-faults.ts';
import { hasBootGrace } from '../health/power.ts';
import { hostFaultText } from '../reasons/host-text.ts';
import { reasonText } from '../reasons/text.ts';
import { contradictsHealth, logErrorsOf } from '../signals/log-errors.ts';
import { stoppedProgramLines } from '../signals/programs.ts';
import { instanceWarning } from '../steps/start-warnings.ts';
import type { Detection, Detector, DetectorDescription, Template } from './detector.ts';
import { singleDetector } from './detector.ts';

/** Failed units that no failing service already reports. */
const failedUnits = ({ nodes, counts }: ClusterHealth): Partial<Detection> | undefined => {
  const affectedNodes = [...nodes.values()].filter((node) => node.failedUnits !== undefined);
  const nodesWithUnitNames = affectedNodes.filter((node) => node.failedUnits?.length);
  if (affectedNodes.length === 0) return undefined;
  const subjects = (nodesWithUnitNames.length > 0 ? nodesWithUnitNames : affectedNodes).map(({ name }) =>
    nodeSubject(name),
  );
  const names = [...new Set(nodesWithUnitNames.flatMap((node) => node.failedUnits ?? []))].map((unit) =>
    checkedContainer(unit) ? `Health check of container ${checkedContainer(unit)}` : unitLabel(unit),
  );
  if (names.length === 0) {
    const summary: Template = ({ place }) => `systemd reports a failed unit on ${place}. Asking which …`;
    return { subjects, verdict: 'unknown', summary };
  }
  return {
    subjects,
    why: `${listNames(names)} failed`,
    summary: ({ place }) =>
      names.length === 1
        ? `${names[0]} has failed on ${place}.`
        : `${names.length} units have failed on ${place}: ${listNames(names)}.`,
    impact: `${counts.ok > 0 ? 'The services pass their checks. ' : ''}The impact on users is not known.`,
  };
};

/** Within this many ms after a port has closed, its check has failed. */
const CHECK_LAG_MS = 5000;

/** Whether a response at `respondedMs` came after the unit went down. An earlier one proves nothing. */
const isAfterStop = (
  respondedMs: number,
  instance: InstanceState,
  unit: UnitFacts,
  { facts, atMs, options }: ClusterHealth,
): boolean => {
  const { node, checks, sinceMs } = instance;
  const stoppedMs = unit.stateChangeMs ?? unit.inactiveEnterMs;
  // systemd forgets the times of a stopped unit to which nothing refers.
  if (!stoppedMs) return checks.length > 0 && (atMs - sinceMs > CHECK_LAG_MS || !hasBootGrace(options));
  return (
    (nodeTimeAt(facts.clocks.get(node) ?? [], respondedMs) ?? -Infinity) > stoppedMs + CLOCK_UNCERTAINTY_MS
  );
};

const lastPassMs = ({ checks }: InstanceState, { facts }: ClusterHealth): number =>
  Math.max(...checks.map(({ id }) => facts.checks.get(id)?.lastOk?.atMs ?? -Infinity));

/** Warns of what a node still holds although the unit that manages it is down, such as a virtual IP address. */
export const leftoverClaims = (instance: InstanceState, cluster: ClusterHealth): readonly string[] => {
  const { node, unit, checks } = instance;
  if (unit === undefined || !isDownForGood(unit)) return [];
  return checks.flatMap(({ id }) => {
    const last = cluster.facts.checks.get(id)?.last;
    const claims = last && isAfterStop(last.atMs, instance, unit, cluster) ? claimsIn(last) : [];
    return claims.map((claim) => `${node} still ${claim}, so a node that takes over has it too`);
  });
};

/** Describes the problem with the unit of an instance that passes its checks; undefined if that is not certain. */
const unitProblemText = (
  instance: InstanceState,
  unit: UnitFacts,
  cluster: ClusterHealth,
): string | undefined => {
  if (isUp(unit)) return loadFault(unit)?.textWhileRunning;
  if (isActivating(unit) && isInRestartLoop(unit) && !unit.exitsCleanly)
    return 'answers, but its unit has failed to start several times';
  return isDownForGood(unit) && isAfterStop(lastPassMs(instance, cluster), instance, unit, cluster)
    ? `answers, but its unit ${hasFailed(unit) ? 'has failed' : 'is stopped'}: another process holds its port`
    : undefined;
};

/** A user unit that the console's own login may have started, and that ends with the last logout. */
const lingerProblem = (instance: InstanceState, { topology }: ClusterHealth): Detection => {
  const text = 'runs only while its account is logged in';
  return {
    subjects: [instanceSubject(instance)],
    reason: { kind: 'warning', text, label: 'no linger' },
    summary: ({ place }) => `${serviceTitle(topology, instance.service)} on ${place} ${text}.`,
    impact: "plasmatop's login keeps it running. It stops with the last logout, and does not start at boot.",
    advice: ({ nodes }) => `run loginctl enable-linger on ${nodes}`,
  };
};

/** An instance that passes its checks, although its unit is down or keeps failing to start. */
const contradiction = (instance: InstanceState, unit: UnitFacts, cluster: ClusterHealth): Detection | [] => {
  const text = unitProblemText(instance, unit, cluster);
  if (text === undefined) return [];
  const title = serviceTitle(cluster.topology, instance.service);
  return {
    subjects: [instanceSubject(instance)],
    reason: { kind: 'warning', text, label: 'no unit' },
    summary: ({ place }) => `${title} on ${place} ${text}.`,
    impact: 'It works now, but may not come back after a restart or a boot.',
  };
};

/** An instance that passes its checks, although its start never finishes, because its unit has the wrong type. */
const unfinishedStart = (
  instance: InstanceState,
  { facts, topology }: ClusterHealth,
): Detection | undefined => {
  const { node, service, unit } = instance;
  const followUp = unit && isActivating(unit) ? followUpOn(facts, node, unit.unit) : undefined;
  const obstacle = unit && followUp && waitObstacle(unit, newLinesOn(facts, node, unit.unit).lines, followUp);
  // A unit that has worked before may only be slow, unless systemd has already ended such a start.
  const hasFailedBefore = Boolean(unit?.restarts) && followUp?.settings?.isLocal === true;
  if (obstacle === undefined || (obstacle.allowsStart && !hasFailedBefore)) return undefined;
  return {
    subjects: [instanceSubject(instance)],
    reason: { kind: 'warning', text: 'answers, but its start does not finish', label: 'starting' },
    summary: ({ place }) => `${serviceTitle(topology, service)} on ${place} answers, but ${obstacle.why}.`,
    impact: 'It works now, but systemd ends it when the start times out.',
    advice: ({ instances }) => `${obstacle.remedy}: ${instances}`,
  };
};

const unitProblem = (instance: InstanceState, cluster: ClusterHealth): Detection | [] => {
  const { unit, reason, verdict } = instance;
  if (unit === undefined) return [];
  const startProblem = verdict === 'ok' ? unfinishedStart(instance, cluster) : undefined;
  if (startProblem !== undefined) return startProblem;
  // Only an instance whose unit contradicts its checks has this reason, which keeps a healthy cluster cheap.
  if (reason?.kind === 'contradicted') return contradiction(instance, unit, cluster);
  const dependsOnLogin = verdict === 'ok' && unit.account?.lingers === false && isUp(unit);
  return dependsOnLogin ? lingerProblem(instance, cluster) : [];
};

export const WARNING_DETECTORS: readonly Detector[] = [
  singleDetector(
    {
      kind: 'failed-units',
      title: 'Other units failed',
      condition: 'systemd lists a failed unit that belongs to no failing service.',
    },
    'warning',
    failedUnits,
  ),
  {
    kind: 'unit-problem',
    title: 'Unit has a problem',
    condition:
      'A service answers, but its unit is down or keeps failing to start, its unit file is missing, masked or invalid, or it runs only during a login.',
    role: 'warning',
    isPerInstance: true,
    detect: (cluster) => [...cluster.instances.values()].flatMap((one) => unitProblem(one, cluster)),
  },
];

/** Makes a detector whose notice is the first of the lines, followed by the number of the others. */
const noticeDetector = (
  description: DetectorDescription,
  linesOf: (cluster: ClusterHealth) => readonly string[],
): Detector =>
  singleDetector(description, 'notice', (cluster) => {
    const [first, ...otherLines] = linesOf(cluster);
    return (
      first !== undefined && {
        summary: otherLines.length === 0 ? first : `${first} · +${otherLines.length} more`,
      }
    );
  });

/** The healthy instances that have a `reason`, such as a certificate that expires soon. */
const healthyWithReason = oncePerCluster(({ instances }) =>
  [...instances.values()].filter(({ verdict, reason }) => verdict === 'ok' && reason !== undefined),
);

const instanceLine = (instance: InstanceState, text = reasonText(instance.reason)): string =>
  `${instance.service} on ${instance.node} · ${text}`;

/** The problems that healthy instances would have at their next start. A merely changed unit file comes last. */
const nextStartLines = (cluster: ClusterHealth): readonly string[] => {
  const willFail = ({ unit, reason }: InstanceState): number =>
    Number(reason?.kind === 'next-start' || unit?.hasFailedReload === true);
  return healthyWithReason(cluster)
    .filter((instance) => instanceWarning(instance) !== undefined && instance.reason?.kind !== 'contradicted')
    .toSorted((a, b) => willFail(b) - willFail(a))
    .map((instance) => instanceLine(instance, instanceWarning(instance)));
};

/** Whether a certificate has one of the node's names. A star in a name matches one label. */
const namesNode = (certificate: Certificate, { name, address, serverName }: ClusterNode): boolean =>
  certificateNames(certificate).some((pattern) =>
    [name, address, serverName ?? name].some((host) =>
      [host, host.replace(/^[^.]+\./u, '*.')].some((form) => form.toLowerCase() === pattern.toLowerCase()),
    ),
  );

/** The instances that present the certificate of another node: a key was copied, or that node answers for them. */
const foreignCertificateLines = ({ facts, inventory }: ClusterHealth): readonly string[] => {
  const lines = [...facts.checks.values()].flatMap(({ target, last }) => {
    // A verified certificate has the right name.
    const isUnverified = last?.insecure === true || (last?.ok === false && last.failure.kind === 'tls-name');
    const certificate = isUnverified && !last.certificate?.namesCut && last.certificate;
    const owners = certificate ? inventory.nodes.filter((node) => namesNode(certificate, node)) : [];
    if (owners.length === 0 || owners.some(({ name }) => name === target.node)) return [];
    return `${target.instance} answers with the certificate of ${owners[0]?.name}`;
  });
  return [...new Set(lines)];
};

/** The header shows the first notice, so the most important ones come first. */
export const NOTICE_DETECTORS: readonly Detector[] = [
  noticeDetector(
    {
      kind: 'host-problem',
      title: 'Host problem',
      condition: 'A node has a problem of its own, such as a filling disk, little memory or a wrong clock.',
    },
    ({ nodes }) =>
      [...nodes.values()].flatMap(({ name, hostFaults }) =>
        hostFaults
          // These have causes of their own.
          .filter((fault) => fault.kind !== 'array' && !isLostMount(fault))
          .map((fault) => `${name} · ${hostFaultText(fault)}`),
      ),
  ),
  noticeDetector(
    {
      kind: 'stopped-program',
      title: 'Program stopped',
      condition:
        'A managed program or container has stopped within the last hour, or ends and restarts regularly.',
    },
    stoppedProgramLines,
  ),
  noticeDetector(
    {
      kind: 'next-start-at-risk',
      title: 'Next start at risk',
      condition:
        'A healthy instance has a changed unit file or another problem that takes effect at its next start.',
    },
    nextStartLines,
  ),
  noticeDetector(
    {
      kind: 'discovery-incomplete',
      title: 'Discovery incomplete',
      condition: 'Discovery could not read the services of some node.',
    },
    ({ topology }) => (topology.missing ? [gapSentence(topology.missing)] : []),
  ),
  noticeDetector(
    {
      kind: 'certificate-expiring',
      title: 'Certificate expires soon',
      condition: 'The certificate of a healthy instance expires within the warning period.',
    },
    (cluster) =>
      healthyWithReason(cluster)
        .filter(({ reason }) => reason?.kind === 'certificate-expiring')
        .toSorted((a, b) => (a.certificateNotAfterMs ?? 0) - (b.certificateNotAfterMs ?? 0))
        .slice(0, 1)
        .map((instance) => instanceLine(instance)),
  ),
  noticeDetector(
    {
      kind: 'retired',
      title: 'Instance retired',
      condition:
        'The unit of a discovered service was removed from a node, or stopped and disabled, so it is no longer expected there.',
    },
    (cluster) =>
      healthyWithReason(cluster).flatMap((one) => (one.reason?.kind === 'retired' ? instanceLine(one) : [])),
  ),
  // An error that goes back to the start of the unit's log may or may not be new.
  noticeDetector(
    {
      kind: 'undated-log-error',
      title: 'Error of unknown age',
      condition: 'A unit keeps logging an error, but its log is too short to tell whether that is new.',
    },
    (cluster) =>
      logErrorsOf(cluster)
        .filter((error) => !contradictsHealth(error, cluster))
        .slice(0, 1)
        .map(({ name, node, text }) => `${name}@${node}, too short a log to compare · ${messageOf(text)}`),
  ),
  noticeDetector(
    {
      kind: 'foreign-certificate',
      title: 'Certificate of another node',
      condition: 'An instance presents a certificate that names a different node.',
    },
    foreignCertificateLines,
  ),
];
