/**
 * Turns detections (what the detectors report) into findings (what the operator sees). The causal graph of `rules.ts`
 * traces each failing instance and each symptom to its roots, which are the detections that explain it. Those roots
 * become the causes. Afterwards, each failing instance is either a subject of one cause or explained by one, and each
 * symptom lists its causes. The graph compares detections by identity, so the maps here use the original objects as
 * keys, and never a copy. A candidate is a detection that counts only as a root. A cause's `sources` are the detections
 * that it was made from. Pure.
 */

import { loopbackObstacle } from '../../logs/loopback.ts';
import type { ClusterHealth, InstanceState, ServiceState } from '../../model/cluster.ts';
import { unanimous } from '../../model/collections.ts';
import type { CausalEdge, Finding } from '../../model/finding.ts';
import { instanceSubject, subjectName } from '../../model/finding.ts';
import { explainedBy, instancesAmong, subjectUnit } from '../../model/lookup.ts';
import { maintenanceFor } from '../../model/maintenance-windows.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import { isFailing } from '../../model/unit-state.ts';
import type { Detected } from '../detectors/detector.ts';
import { detectorOf } from '../detectors/list.ts';
import { servesNobody } from '../health/rollup.ts';
import { delaysOf } from '../signals/delays.ts';
import { explanationOf } from '../signals/log-errors.ts';
import { buildFinding, commonLogLine } from './build-finding.ts';
import type { Edge } from './graph.ts';
import { cutsOffPrimary } from './lost-primary.ts';
import { needsCause } from './members.ts';
import { groupEqualDetections } from './merge.ts';
import type { Cause } from './recurrence.ts';
import { joinEpisodes } from './recurrence.ts';
import type { CausalGraph } from './rules.ts';
import { causalGraph } from './rules.ts';
import { withSuspects } from './suspects.ts';
import type { Vertex } from './vertex.ts';
import { subjectOfVertex } from './vertex.ts';

/** Adds the log line, obstacle and guess that the detector's `inspect` finds, where all subjects agree on them. */
const withLogEvidence = (detection: Detected, cluster: ClusterHealth): Detected => {
  const { inspect } = detection.detector;
  if (inspect === undefined) return detection;
  const results = detection.subjects.map((subject) => inspect(subject, cluster));
  const commonLog = commonLogLine(results.map(({ log }) => log));
  const explanation = detection.isUnexplained
    ? explanationOf(instancesAmong(cluster, detection.subjects), commonLog, cluster)
    : undefined;
  const log = explanation ?? commonLog;
  const [subject] = detection.subjects;
  const loopback = subject && loopbackObstacle(subjectUnit(cluster, subject), log);
  return {
    ...detection,
    ...(explanation && { hasLoggedReason: true }),
    ...(loopback && { advice: loopback.remedy }),
    log,
    obstacle: detection.obstacle ?? unanimous(results.map(({ obstacle }) => obstacle)) ?? loopback?.why,
    guess: unanimous(results.map(({ guess }) => guess?.maybe)) === undefined ? undefined : results[0]?.guess,
  };
};

/** Whether an operator has acknowledged this very fault of each subject, and has not only planned work there. */
export const isAcknowledged = ({ kind, subjects }: Finding, cluster: ClusterHealth): boolean =>
  subjects.length > 0 &&
  subjects.every((subject) => {
    const { cause, runs, stoppedMs } = maintenanceFor(cluster, subject, kind) ?? {};
    return (cause ?? runs) !== undefined && stoppedMs === undefined;
  });

/**
 * True if all subjects, and all instances that they broke, are in maintenance; for a symptom, if all its causes are.
 * Maintenance excuses no outage, unless it breaks nothing else and is that of a system unit, of a job, or of units that
 * were down already when they were acknowledged.
 */
const isInMaintenance = (finding: Finding, cluster: ClusterHealth): boolean => {
  const { kind, subjects, services, explains, causesOutage, causedBy } = finding;
  if (cluster.facts.maintenance.size === 0) return false;
  if (causedBy.length > 0) return causedBy.every(({ inMaintenance }) => inMaintenance);
  const isSystemUnitOrJob =
    services.length > 0 && services.every((name) => isSystemOrJob(serviceByName(cluster.topology, name)));
  const isKnownOutage = detectorOf(finding).hasUnitsDown === true && isAcknowledged(finding, cluster);
  const isHarmfulOutage = causesOutage && (!(isSystemUnitOrJob || isKnownOutage) || explains.length > 0);
  const brokenInstances = explainedBy(finding, cluster).filter(
    ({ verdict, unit }) => verdict === 'down' || (unit && isFailing(unit)),
  );
  return (
    subjects.length > 0 &&
    !isHarmfulOutage &&
    subjects.every((subject) => maintenanceFor(cluster, subject, kind)) &&
    brokenInstances.every((instance) => maintenanceFor(cluster, instanceSubject(instance)))
  );
};

const withMaintenance = (finding: Finding, cluster: ClusterHealth): Finding =>
  isInMaintenance(finding, cluster) ? { ...finding, inMaintenance: true } : finding;

/** A symptom about a service, with the detections that explain it. */
type ServiceSymptom = {
  readonly symptom: Detected;
  readonly service: ServiceState;
  readonly causes: readonly Detected[];
};

/** Adds a cause's effects to its finding: the instances that it explains, and whether it causes an outage. */
const withEffects = (
  { finding, sources }: Cause,
  explainedInstances: readonly InstanceState[],
  symptoms: readonly ServiceSymptom[],
  cluster: ClusterHealth,
): Finding => {
  const outages = symptoms.filter(
    ({ service, causes }) =>
      (service.verdict === 'down' || (service.verdict === 'blocked' && servesNobody(cluster, service))) &&
      causes.some((cause) => sources.includes(cause)),
  );
  const isSoleCause = outages.some(
    ({ service, causes }) => service.verdict === 'down' && causes.every((cause) => sources.includes(cause)),
  );
  const isDown = finding.verdict !== 'unknown' && outages.some(({ symptom }) => symptom.verdict === 'down');
  const subjects = new Set(finding.subjects.map(subjectName));
  return {
    ...finding,
    verdict: isDown ? 'down' : finding.verdict,
    // If the only cause of an outage may be on the console's host, the service may still work for everybody else.
    priority: isSoleCause && sources[0]?.mayBeLocal ? 'doubtful-outage' : finding.priority,
    causesOutage: outages.length > 0,
    explains: explainedInstances.flatMap(({ id }) => (subjects.has(id) ? [] : id)),
    ...(cutsOffPrimary(finding, cluster) && {
      verdict: 'down',
      impact: finding.impact ?? 'This is the primary, so writes may fail or hang.',
      overridesMatrix: true,
    }),
  };
};

const isCause = ({ detector, role }: Detected): boolean => (role ?? detector.role ?? 'cause') === 'cause';
/** Whether the detection sums up the episodes of a recurring fault, instead of reporting a present one. */
const isEpisodic = (one: Detected): boolean => one.episodeKind !== undefined && !one.isRestartSeries;

const serviceSymptomOf = (
  symptom: Detected,
  graph: CausalGraph,
  cluster: ClusterHealth,
): ServiceSymptom | [] => {
  const [subject] = symptom.subjects;
  const service = subject?.kind === 'service' ? cluster.services.get(subject.service) : undefined;
  return service ? { symptom, service, causes: graph.rootsOf(symptom) } : [];
};

/** Copies the detection without the subjects that another cause explains; undefined if no subject remains. */
const withoutExplainedSubjects = (
  detection: Detected,
  graph: CausalGraph,
  cluster: ClusterHealth,
): Detected | undefined => {
  const hasOtherCause = (instance: InstanceState): boolean => {
    // A series of restarts comes from a person or a tool, so no other fault explains it.
    if (detection.isRestartSeries) return false;
    if (!detection.isUnexplained && !needsCause(instance, cluster)) return false;
    const [mainRoot] = graph.rootsOf(instance);
    return mainRoot !== undefined && mainRoot !== detection;
  };
  const subjects = detection.subjects.filter(
    (subject) => !instancesAmong(cluster, [subject]).some(hasOtherCause),
  );
  return subjects.length > 0 ? { ...detection, subjects } : undefined;
};

/** Merges detections into causes. The detection of a candidate detector counts only if it is one of the `roots`. */
const presentCauses = (
  detections: readonly Detected[],
  roots: ReadonlySet<Detected>,
  graph: CausalGraph,
  cluster: ClusterHealth,
): readonly Cause[] => {
  const originalByCopy = new Map<Detected, Detected>();
  for (const original of detections) {
    const isRoot = roots.has(original);
    if (original.detector.isCandidate && !isRoot) continue;
    const copy = withoutExplainedSubjects(original, graph, cluster);
    // A root explains some failure, so it stays even if all its subjects have other causes.
    if (copy !== undefined || isRoot)
      originalByCopy.set(withLogEvidence(copy ?? original, cluster), original);
  }
  return groupEqualDetections([...originalByCopy.keys()], cluster).map((group) => ({
    finding: buildFinding(group, [], cluster),
    sources: group.flatMap((copy) => originalByCopy.get(copy) ?? []),
  }));
};

/** The published form of an edge. One that begins at a symptom is published as that symptom's `causedBy`. */
const causalEdgeOf = ({ from, to, basis, evidence }: Edge<Vertex>): CausalEdge | [] => {
  const effect = subjectOfVertex(from);
  return effect ? { effect, cause: subjectOfVertex(to), basis, evidence } : [];
};

/** Turns a detection into an anomaly, so that slowness which is not seen to harm anybody raises no alarm. */
const asAnomaly = ({ priority: _priority, impact: _impact, ...detection }: Detected): Detected => ({
  ...detection,
  role: 'anomaly',
  detail: detection.obstacle ? undefined : [detection.why, detection.log].filter(Boolean).join(': '),
});

/** Completes each cause with what it explains, and returns the findings by the detections that they were made from. */
const completeCauses = (
  causes: readonly Cause[],
  failingInstances: readonly InstanceState[],
  symptoms: readonly ServiceSymptom[],
  { graph, cluster }: { readonly graph: CausalGraph; readonly cluster: ClusterHealth },
): ReadonlyMap<Detected, Finding> => {
  const failingByRoot = Map.groupBy(failingInstances, (instance) => graph.rootsOf(instance)[0]);
  const edgesByRoot = graph.edgesByRoot();
  const causesWithEffects = causes.map((cause) => {
    const explainedInstances = cause.sources.flatMap((source) => failingByRoot.get(source) ?? []);
    const edges = cause.sources.flatMap((source) => edgesByRoot.get(source) ?? []).flatMap(causalEdgeOf);
    return {
      ...cause,
      finding: withMaintenance(
        { ...withEffects(cause, explainedInstances, symptoms, cluster), edges },
        cluster,
      ),
    };
  });
  const findings = causesWithEffects.map(({ finding }) => finding);
  return new Map(
    causesWithEffects.flatMap(({ finding, sources }) => {
      const finalFinding = withSuspects(finding, findings, cluster);
      return sources.map((source) => [source, finalFinding]);
    }),
  );
};

const harmlessDelays = (cluster: ClusterHealth) => delaysOf(cluster).filter(({ isHarmful }) => !isHarmful);

/** The detections that explain a failing instance, a symptom, or slowness from which clients suffer. */
const rootsOfHarm = (
  failures: readonly Vertex[],
  graph: CausalGraph,
  cluster: ClusterHealth,
): ReadonlySet<Detected> => {
  const slowInstances = delaysOf(cluster)
    .filter(({ isHarmful, instance }) => isHarmful && instance.verdict === 'ok')
    .map(({ instance }) => instance);
  // Clients that give up may only be ending a long poll. They count as harmed if a proven limit explains the wait.
  const provenLimits = harmlessDelays(cluster)
    .filter(({ source }) => source === 'abandoned')
    .flatMap(({ instance }) => graph.rootsOf(instance))
    .filter(({ obstacle }) => obstacle !== undefined);
  return new Set([...failures, ...slowInstances, ...provenLimits].flatMap(graph.rootsOf));
};

/** The waits and limits that explain only harmless slowness, as anomalies. */
const slownessAnomalies = (
  harmfulRoots: ReadonlySet<Detected>,
  graph: CausalGraph,
  cluster: ClusterHealth,
): readonly Detected[] => {
  const roots = new Set(harmlessDelays(cluster).flatMap(({ instance }) => graph.rootsOf(instance)));
  return [...roots]
    .filter((root) => root.detector.delaysCallers && !harmfulRoots.has(root))
    .map((root) => asAnomaly(withLogEvidence(root, cluster)));
};

/** The causes of a group of equal symptoms, the oldest first. */
const causesOfGroup = (
  group: readonly Detected[],
  causeByRoot: ReadonlyMap<Detected, Finding>,
  graph: CausalGraph,
): readonly Finding[] => {
  const causes = new Set(group.flatMap(graph.rootsOf).flatMap((root) => causeByRoot.get(root) ?? []));
  // Failing user requests must raise an alarm even during maintenance, so they are not linked to such a cause.
  const measuresUsers = group[0]?.detector.measuresUsers;
  return [...causes]
    .filter(({ inMaintenance }) => !(inMaintenance && measuresUsers))
    .toSorted((a, b) => a.changeInterval.fromMs - b.changeInterval.fromMs);
};

/** All findings, not yet ranked. `detections` are in the order of their detectors. */
export const linkSymptoms = (detections: readonly Detected[], cluster: ClusterHealth): readonly Finding[] => {
  const possibleCauses = detections.filter((one) => isCause(one) && !isEpisodic(one));
  // Warnings, anomalies and notices are treated like symptoms here.
  const symptoms = detections.filter((one) => !isCause(one));
  const failingInstances = [...cluster.instances.values()].filter((instance) =>
    needsCause(instance, cluster),
  );

  // 1. Trace everything that fails or is slow to the detections that explain it.
  const graph = causalGraph(possibleCauses, cluster);
  const roots = rootsOfHarm([...failingInstances, ...symptoms], graph, cluster);
  const anomalies = slownessAnomalies(roots, graph, cluster);

  // 2. Build the findings of the causes, and record what each of them explains.
  const causes = joinEpisodes(
    presentCauses(possibleCauses, roots, graph, cluster),
    detections.filter(isEpisodic),
    cluster,
  );
  const serviceSymptoms = symptoms.flatMap((symptom) => serviceSymptomOf(symptom, graph, cluster));
  const causeByRoot = completeCauses(causes, failingInstances, serviceSymptoms, { graph, cluster });
  const causeFindings = [...new Set(causeByRoot.values())];

  // 3. Build the other findings, each with its causes.
  const symptomFindings = groupEqualDetections([...anomalies, ...symptoms], cluster).map((group) => {
    const finding = buildFinding(group, causesOfGroup(group, causeByRoot, graph), cluster);
    return withSuspects(withMaintenance(finding, cluster), causeFindings, cluster);
  });
  return [...symptomFindings, ...causeFindings];
};
