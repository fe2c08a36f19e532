/**
 * Puts findings (detected problems) into the one order that the header, the rows, `status`, notifications and the
 * report share. Faults come first, ordered by what they cost users. Everything else follows in the order of
 * `PRIORITIES`, which lists the most urgent first. A finding's `causedBy` are its proven causes, and its `suspects`
 * the possible ones. Pure.
 */

import type { CapabilityStatus, ClusterHealth } from '../model/cluster.ts';
import type { Finding, FindingId, Priority } from '../model/finding.ts';
import { causesOf, PRIORITIES, suspectsOf } from '../model/finding.ts';
import { subjectUnit } from '../model/lookup.ts';
import { sortByScores } from '../model/sort-by-scores.ts';
import { isSystemOrJob, needsOf, serviceByName, transitiveClosure } from '../model/topology/graph.ts';
import type { ServiceName, Topology } from '../model/topology.ts';
import { detectorOf } from './detectors/list.ts';
import { forUsers } from './impact/user-impact.ts';
import { claimOf } from './link/claims.ts';
import { isDefinite, STRENGTH, strengthOf } from './link/strength.ts';
import { failingRequests } from './signals/requests.ts';

const priorityIndex = (priority: Priority): number => PRIORITIES.indexOf(priority);

/** The priorities up to this index are those of faults. */
const LAST_FAULT_INDEX = priorityIndex('minor');

/** Parts of a sort key, in which smaller numbers come first. */
const firstIf = (condition: boolean): number => -Number(condition);
const lastIf = (condition: boolean): number => Number(condition);

const isOnlyDelay = (cause: Finding): boolean =>
  detectorOf(cause).delaysCallers === true && !isDefinite(cause);

/**
 * Whether another finding makes the better headline, because it names what is behind this symptom.
 * - `no-contact` (no node answers, or users' requests fail) yields to any observed fault, even if it is only suspected.
 * - `service-down` yields only to a measured limit, or to an internal fault of another service.
 */
const yieldsToCause = ({ priority, role, services, causedBy, suspects }: Finding): boolean => {
  if (role !== 'symptom') return false;
  // A wait or a log line says less than the symptom does. A failing check says where the requests fail.
  const faults = causedBy.filter((cause) => claimOf(cause) !== 'suspect' && !isOnlyDelay(cause));
  if (priority === 'no-contact') return faults.length > 0 || suspects !== undefined;
  const isInsideOtherService = (cause: Finding): boolean =>
    cause.reason?.kind === 'internal-fault' && !cause.services.some((name) => services.includes(name));
  return (
    priority === 'service-down' &&
    faults.some((cause) => detectorOf(cause).delaysCallers || isInsideOtherService(cause))
  );
};

/** The finding's index in `PRIORITIES`, lowered in rank if it is in maintenance or a cause explains it. */
const effectivePriority = (finding: Finding): number => {
  if (finding.inMaintenance) return Math.max(priorityIndex('maintenance'), priorityIndex(finding.priority));
  return priorityIndex(yieldsToCause(finding) ? 'symptom' : finding.priority);
};

/** True if the finding is about a fault, and not about a start, missing data or a warning. */
export const isFault = (finding: Finding): boolean => priorityIndex(finding.priority) <= LAST_FAULT_INDEX;

/** True if only oneshot jobs and units of the operating system have failed, and no service is affected. */
export const isPeripheral = (causes: readonly Finding[], topology: Topology): boolean =>
  causes.length > 0 &&
  causes.every(
    ({ subjects, explains }) =>
      explains.length === 0 &&
      subjects.every(
        (subject) => subject.kind === 'instance' && isSystemOrJob(serviceByName(topology, subject.service)),
      ),
  );

/** True if only the job of a timer has failed, and no service is affected. */
const isIsolatedTimerJob = ({ subjects, explains }: Finding, cluster: ClusterHealth): boolean =>
  explains.length === 0 &&
  subjects.every((subject) =>
    subjectUnit(cluster, subject)?.triggers?.some(({ unit }) => unit.endsWith('.timer')),
  );

/** These services and all that cannot work without them, directly or through others. */
const withDependents = (topology: Topology, lost: readonly ServiceName[]): readonly ServiceName[] =>
  transitiveClosure(lost, (name) =>
    topology.services.flatMap((service) =>
      needsOf(topology, service).vital.includes(name) ? service.name : [],
    ),
  );

/**
 * The cost of the causes to users, the most significant number first: the capabilities that they take away, whether a
 * critical service is among the lost ones, and the capabilities that they degrade, hide or put at risk.
 */
const costOf = (
  causes: readonly Finding[],
  { topology, capabilities, instances }: ClusterHealth,
): number[] => {
  const services = new Set(
    causes.flatMap((cause) => [
      ...(cause.causesOutage ? withDependents(topology, cause.services) : cause.services),
      ...cause.explains.flatMap((id) => instances.get(id)?.service ?? []),
    ]),
  );
  const affected = forUsers(
    topology,
    capabilities.filter(({ because }) => because.some((name) => services.has(name))),
  );
  const count = (wanted: CapabilityStatus): number => affected.filter(({ state }) => state === wanted).length;
  const isCritical = topology.services.some(({ name, critical }) => critical.value && services.has(name));
  return [
    count('lost'),
    Number(count('lost') > 0 && isCritical),
    count('degraded'),
    count('unknown'),
    count('at-risk'),
  ];
};

/** Whether the finding counts failing requests, and another service has more. The header gives only the worst share. */
const isLesserShare = ({ kind, services }: Finding, cluster: ClusterHealth): boolean =>
  kind === 'failing-requests' &&
  failingRequests(cluster)
    .slice(1)
    .some(({ service }) => services.includes(service));

/** The numbers by which a finding is sorted; smaller comes first. */
const sortKey = (
  finding: Finding,
  headlineCauseIds: ReadonlySet<FindingId>,
  cluster: ClusterHealth,
): readonly number[] => {
  const { topology } = cluster;
  const priority = effectivePriority(finding);
  if (priority > LAST_FAULT_INDEX) return [priority, priorityIndex(finding.priority)];
  const causes = causesOf(finding);
  // If the topology lists no capabilities, users are assumed to depend most on its highest level.
  const levels = causes.map(({ services: [name = ''] }) => serviceByName(topology, name)?.level ?? 0);
  const isBetweenEpisodes = causes.some((cause) => detectorOf(cause).isBetweenEpisodes);
  const areOnlyTimerJobs = causes.length > 0 && causes.every((cause) => isIsolatedTimerJob(cause, cluster));
  const isUrgent = causes.some((cause) => headlineCauseIds.has(cause.id) || detectorOf(cause).delaysCallers);
  const indexInTopology = topology.services.findIndex(({ name }) => name === finding.services[0]);
  return [
    // Every fault comes before the other findings, whose keys begin with their priority.
    0,
    lastIf(isBetweenEpisodes),
    lastIf(isPeripheral(causes, topology)),
    lastIf(areOnlyTimerJobs),
    // The priorities before `quorum-lost` outweigh any cost: their faults hide all others, or may lose data for good.
    // All later priorities tie here, and decide only after the cost.
    Math.min(priority, priorityIndex('quorum-lost')),
    firstIf(isUrgent),
    lastIf(isLesserShare(finding, cluster)),
    ...costOf(causes, cluster).map((count) => -count),
    priority,
    topology.capabilities.length > 0 ? 0 : -Math.max(0, ...levels),
    indexInTopology,
  ];
};

/** The finding that names a cause best: the loss of its own service, which says how bad it is, or else the cause. */
export const headlineFor = (cause: Finding, ranked: readonly Finding[]): Finding =>
  ranked.find(
    (one) =>
      isFault(one) &&
      one.causedBy.includes(cause) &&
      (claimOf(cause) === 'suspect' ||
        isOnlyDelay(cause) ||
        (one.subjects[0]?.kind === 'service' && cause.services.includes(one.subjects[0].service))),
  ) ?? cause;

/**
 * Lets the headline name the cause. A lost node that explains the first finding, or is suspected of it, takes its
 * place. So does a definite fault in another service. All others keep their order.
 */
const withCauseFirst = (ranked: readonly Finding[]): readonly Finding[] => {
  const [first] = ranked;
  if (first === undefined || !isFault(first) || ['split-brain', 'quorum-lost'].includes(first.priority))
    return ranked;
  const causes = causesOf(first);
  const isLostNode = (one: Finding): boolean => strengthOf(one) === STRENGTH.lostNode && !one.inMaintenance;
  const definiteCauses = causes.filter(isDefinite);
  const isElsewhere = (one: Finding): boolean =>
    isLostNode(one) ||
    (first.priority === 'service-down' &&
      one.services.length > 0 &&
      !one.services.includes(first.services[0] ?? ''));
  const [cause] =
    definiteCauses.length > 0
      ? definiteCauses
      : causes.flatMap((one) => suspectsOf(one, ranked)).filter(isLostNode);
  if (cause === undefined) return ranked;
  // A lost node accounts for one member only, whereas a dependency is likely to hit all of them.
  const isAccountedFor = (one: Finding): boolean =>
    isDefinite(one) ? isElsewhere(one) : !isLostNode(cause) || one.suspects?.includes(cause.id) === true;
  return causes.every(isAccountedFor) ? [...new Set([headlineFor(cause, ranked), ...ranked])] : ranked;
};

/** An anomaly is news for this long, ms. */
const NEWS_MS = 300_000;

/** A warning, or a failed job on which nothing depends. Most clusters have one, so it must not hide the first signs of an outage. */
export const isSideIssue = (finding: Finding, cluster: ClusterHealth): boolean =>
  (finding.priority === 'warning' && finding.verdict === 'degraded') ||
  (causesOf(finding).length > 0 && causesOf(finding).every((cause) => isIsolatedTimerJob(cause, cluster)));

/** A program logs the errors around a known line within this time, ms. */
const SAME_FAULT_MS = 60_000;

/** Whether the errors are probably those of the fault that a known log line names, and so say less than the warning. */
const repeatsWarning = (errors: Finding, warning: Finding): boolean =>
  detectorOf(warning).isKnownLine === true &&
  detectorOf(errors).isLogErrors === true &&
  errors.role === 'anomaly' &&
  errors.services.every((name) => warning.services.includes(name)) &&
  errors.nodes.some((node) => warning.nodes.includes(node)) &&
  (errors.predatesConsole === true || errors.sinceMs - warning.sinceMs < SAME_FAULT_MS);

/** Puts new errors, waits and other anomalies before side issues. */
const withNewsBeforeSideIssues = (ranked: readonly Finding[], cluster: ClusterHealth): readonly Finding[] => {
  const [first] = ranked;
  if (first === undefined || !isSideIssue(first, cluster)) return ranked;
  const news = ranked
    .filter((finding) => !repeatsWarning(finding, first))
    .find(
      ({ priority, sinceMs }) =>
        priority === 'log-errors' || (priority === 'anomaly' && cluster.atMs - sinceMs < NEWS_MS),
    );
  return news ? [...new Set([news, ...ranked])] : ranked;
};

/** The findings, the most important first. Equal ones keep their order. */
export const rank = (findings: readonly Finding[], cluster: ClusterHealth): readonly Finding[] => {
  // A cause that takes the headline from its symptom must not lose it to an unrelated fault.
  const headlineCauseIds = new Set(
    findings
      .filter(yieldsToCause)
      .flatMap(({ causedBy, suspects = [] }) => [...causedBy.map(({ id }) => id), ...suspects]),
  );
  const sorted = sortByScores(findings, (finding) =>
    sortKey(finding, headlineCauseIds, cluster).map((part) => -part),
  );
  return withNewsBeforeSideIssues(withCauseFirst(sorted), cluster);
};
