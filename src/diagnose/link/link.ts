/**
 * Links symptoms to their causes, and turns detections into findings. Afterwards, each failing instance is either a
 * subject of one cause or explained by one, and each symptom lists its causes. Pure.
 */

import type { ClusterHealth, InstanceState, ServiceState } from '../../model/cluster.ts';
import type { CausalEdge, Finding } from '../../model/finding.ts';
import { instanceSubject, subjectName } from '../../model/finding.ts';
import { explainedBy, instancesAmong } from '../../model/lookup.ts';
import { maintenanceFor } from '../../model/maintenance.ts';
import { unanimous } from '../../model/pick.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import { isFailing } from '../../model/unit.ts';
import type { Detected } from '../detectors/detector.ts';
import { servesNobody } from '../health/rollup.ts';
import { delaysOf } from '../signals/delays.ts';
import { explanationOf } from '../signals/log-errors.ts';
import { buildFinding, commonLine } from './build.ts';
import type { Edge } from './graph.ts';
import { needsCause } from './members.ts';
import { mergeAlike } from './merge.ts';
import type { Cause } from './recurrence.ts';
import { joinEpisodes } from './recurrence.ts';
import type { CausalGraph, Vertex } from './rules.ts';
import { causalGraph, subjectOfVertex } from './rules.ts';
import { withSuspects } from './suspects.ts';

/** Adds the log line, obstacle and guess that the detector's `inspect` finds, where all subjects agree on them. */
const inspected = (detection: Detected, cluster: ClusterHealth): Detected => {
  const { inspect } = detection.detector;
  if (inspect === undefined) return detection;
  const results = detection.subjects.map((subject) => inspect(subject, cluster));
  const sampled = commonLine(results.map(({ log }) => log));
  const explanation = detection.isUnexplained
    ? explanationOf(instancesAmong(cluster, detection.subjects), sampled, cluster)
    : undefined;
  return {
    ...detection,
    ...(explanation && { hasLoggedReason: true }),
    log: explanation ?? sampled,
    obstacle: detection.obstacle ?? unanimous(results.map(({ obstacle }) => obstacle)),
    guess: unanimous(results.map(({ guess }) => guess?.maybe)) === undefined ? undefined : results[0]?.guess,
  };
};

/** True if all subjects, and all instances that they broke, are in maintenance. An outage of a service never is. */
const isInMaintenance = (finding: Finding, cluster: ClusterHealth): boolean => {
  const { kind, subjects, services, explains, causesOutage, causedBy } = finding;
  if (cluster.facts.maintenance.size === 0) return false;
  if (causedBy.length > 0) return causedBy.every(({ inMaintenance }) => inMaintenance);
  const isJob =
    services.length > 0 && services.every((name) => isSystemOrJob(serviceByName(cluster.topology, name)));
  const broken = explainedBy(finding, cluster).filter(
    ({ verdict, unit }) => verdict === 'down' || (unit && isFailing(unit)),
  );
  return (
    subjects.length > 0 &&
    (!causesOutage || (isJob && explains.length === 0)) &&
    subjects.every((subject) => maintenanceFor(cluster, subject, kind)) &&
    broken.every((instance) => maintenanceFor(cluster, instanceSubject(instance)))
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
  explained: readonly InstanceState[],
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
    priority: isSoleCause && sources[0]?.mayBeLocal ? 'doubtful-outage' : finding.priority,
    causesOutage: outages.length > 0,
    explains: explained.flatMap(({ id }) => (subjects.has(id) ? [] : id)),
  };
};

const isCause = ({ detector, role }: Detected): boolean => (role ?? detector.role ?? 'cause') === 'cause';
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

/** Merges the detections that count into causes. Each keeps only the subjects that no other cause explains. */
const presentCauses = (
  detections: readonly Detected[],
  roots: ReadonlySet<Detected>,
  graph: CausalGraph,
  cluster: ClusterHealth,
): readonly Cause[] => {
  const sourceOf = new Map<Detected, Detected>();
  for (const source of detections.filter((one) => !one.detector.isCandidate || roots.has(one))) {
    const hasOtherCause = (instance: InstanceState): boolean =>
      !source.isRestartSeries &&
      (source.isUnexplained || needsCause(instance, cluster)) &&
      (graph.rootsOf(instance)[0] ?? source) !== source;
    const subjects = source.subjects.filter(
      (subject) => !instancesAmong(cluster, [subject]).some(hasOtherCause),
    );
    if (subjects.length > 0) sourceOf.set(inspected({ ...source, subjects }, cluster), source);
    else if (roots.has(source)) sourceOf.set(inspected(source, cluster), source);
  }
  return mergeAlike([...sourceOf.keys()], cluster).map((group) => ({
    finding: buildFinding(group, [], cluster),
    sources: group.flatMap((one) => sourceOf.get(one) ?? []),
  }));
};

/** The published form of an edge. One that begins at a symptom is published as that symptom's `causedBy`. */
const causalEdgeOf = ({ from, to, basis, evidence }: Edge<Vertex>): CausalEdge | [] => {
  const effect = subjectOfVertex(from);
  return effect ? { effect, cause: subjectOfVertex(to), basis, evidence } : [];
};

/** Slowness that is not seen to harm anybody raises no alarm, even if its reason is known. */
const asAnomaly = ({ priority: _priority, impact: _impact, ...detection }: Detected): Detected => ({
  ...detection,
  role: 'anomaly',
  detail: detection.obstacle ? undefined : [detection.why, detection.log].filter(Boolean).join(': '),
});

/** Completes each cause with what it explains, and returns the findings by the detections that they were made from. */
const completeCauses = (
  causes: readonly Cause[],
  failing: readonly InstanceState[],
  symptoms: readonly ServiceSymptom[],
  { graph, cluster }: { readonly graph: CausalGraph; readonly cluster: ClusterHealth },
): ReadonlyMap<Detected, Finding> => {
  const failingByRoot = Map.groupBy(failing, (instance) => graph.rootsOf(instance)[0]);
  const edgesByRoot = graph.edgesByRoot();
  const completed = causes.map((cause) => {
    const explained = cause.sources.flatMap((source) => failingByRoot.get(source) ?? []);
    const edges = cause.sources.flatMap((source) => edgesByRoot.get(source) ?? []).flatMap(causalEdgeOf);
    return {
      ...cause,
      finding: withMaintenance({ ...withEffects(cause, explained, symptoms, cluster), edges }, cluster),
    };
  });
  const findings = completed.map(({ finding }) => finding);
  return new Map(
    completed.flatMap(({ finding, sources }) => {
      const whole = withSuspects(finding, findings, cluster);
      return sources.map((source) => [source, whole]);
    }),
  );
};

/** All findings, not yet ranked. `detections` are in the order of their detectors. */
export const linkSymptoms = (detections: readonly Detected[], cluster: ClusterHealth): readonly Finding[] => {
  const faults = detections.filter((one) => isCause(one) && !isEpisodic(one));
  const effects = detections.filter((one) => !isCause(one));
  const graph = causalGraph(faults, cluster);

  const failing = [...cluster.instances.values()].filter((instance) => needsCause(instance, cluster));
  const { harmful = [], unusual = [] } = Object.groupBy(delaysOf(cluster), ({ isHarmful }) =>
    isHarmful ? 'harmful' : 'unusual',
  );
  const slow = harmful.flatMap(({ instance }) => (instance.verdict === 'ok' ? instance : []));
  // Clients that give up may be those of a long poll, but not if a limit explains them.
  const confirmed = unusual
    .flatMap(({ instance, source }) => (source === 'abandoned' ? graph.rootsOf(instance) : []))
    .filter(({ obstacle }) => obstacle !== undefined);
  const roots = new Set([...failing, ...effects, ...slow, ...confirmed].flatMap(graph.rootsOf));
  const anomalies = [...new Set(unusual.flatMap(({ instance }) => graph.rootsOf(instance)))]
    .filter((root) => root.detector.delaysCallers && !roots.has(root))
    .map((root) => asAnomaly(inspected(root, cluster)));

  const joined = joinEpisodes(
    presentCauses(faults, roots, graph, cluster),
    detections.filter(isEpisodic),
    cluster,
  );
  const symptoms = effects.flatMap((effect) => serviceSymptomOf(effect, graph, cluster));
  const causeOfRoot = completeCauses(joined, failing, symptoms, { graph, cluster });
  const causes = [...new Set(causeOfRoot.values())];

  const others = mergeAlike([...anomalies, ...effects], cluster).map((group) => {
    const causedBy = [...new Set(group.flatMap(graph.rootsOf).flatMap((root) => causeOfRoot.get(root) ?? []))]
      // Maintenance does not excuse what users get.
      .filter(({ inMaintenance }) => !(inMaintenance && group[0]?.detector.measuresUsers))
      .toSorted((a, b) => a.changed.fromMs - b.changed.fromMs);
    return withSuspects(withMaintenance(buildFinding(group, causedBy, cluster), cluster), causes, cluster);
  });
  return [...others, ...causes];
};
