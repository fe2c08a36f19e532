/**
 * Links symptoms to their causes, and turns detections into findings. Afterwards, each failing instance is either a
 * subject of one cause or explained by one, and each symptom lists its causes. Pure.
 */

import type { ClusterHealth, InstanceState, ServiceState } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { hasSubject, instanceSubject, subjectName } from '../../model/finding.ts';
import { explainedBy, instancesAmong, isOutOfReach, isUnhealthy, membersOf } from '../../model/lookup.ts';
import { maintenanceFor } from '../../model/maintenance.ts';
import { unanimous } from '../../model/pick.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import { isFailing } from '../../model/unit.ts';
import { isPartOf } from '../detectors/list.ts';
import { servesNobody } from '../health/rollup.ts';
import { ourSideFaultOf } from '../reasons/text.ts';
import { buildFinding, commonLine } from './build.ts';
import { mergeAlike } from './merge.ts';
import type { Detected } from './trace.ts';
import { awaitsOthers, createTracer } from './trace.ts';

type Tracer = ReturnType<typeof createTracer>;

/** The instances that need a cause: they fail, or a fault keeps them from being checked. */
const failingInstances = (cluster: ClusterHealth): readonly InstanceState[] => {
  // The first answers arrive one by one. A member that has lost its peers must not be blamed for answering first.
  const isFirstPoll = cluster.atMs - cluster.facts.startedAtMs < cluster.options.firstPollMs;
  return [...cluster.instances.values()].filter((instance) => {
    const isUncheckable = instance.verdict === 'unknown' && ourSideFaultOf(instance.reason) !== undefined;
    const isFailing = isUnhealthy(instance) || isUncheckable || isOutOfReach(cluster, instance.node);
    return isFailing && !(isFirstPoll && awaitsOthers(instance, cluster));
  });
};

/** The detections that explain the state of a service. `traced`: the cause of each failing instance. */
const causesOfService = (
  { name, verdict, quorum, lacks }: ServiceState,
  traced: ReadonlyMap<InstanceState, Detected | undefined>,
  tracer: Tracer,
  cluster: ClusterHealth,
): readonly Detected[] => {
  const members = membersOf(cluster, name);
  const isGroupLost = quorum !== undefined && (verdict === 'down' || quorum.standing === 'lost');
  const culprits = isGroupLost ? tracer.culpritsIn(name) : [];
  if (culprits.length > 0) return culprits.flatMap((member) => tracer.causeOfInstance(member) ?? []);
  // A group can fail although each of its members is healthy and it lacks nothing that it needs.
  const areMembersHealthy = members.every((one) => !isUnhealthy(one) && !isOutOfReach(cluster, one.node));
  const ownCause = areMembersHealthy && lacks === undefined ? tracer.causeOfService(name) : undefined;
  return ownCause ? [ownCause] : members.flatMap((member) => traced.get(member) ?? []);
};

/** Adds the log line, obstacle and guess that the detector's `inspect` finds, where all subjects agree on them. */
const inspected = (detection: Detected, cluster: ClusterHealth): Detected => {
  const { inspect } = detection.detector;
  if (inspect === undefined) return detection;
  const results = detection.subjects.map((subject) => inspect(subject, cluster));
  return {
    ...detection,
    log: commonLine(results.map(({ log }) => log)),
    obstacle: detection.obstacle ?? unanimous(results.map(({ obstacle }) => obstacle)),
    guess: unanimous(results.map(({ guess }) => guess?.maybe)) === undefined ? undefined : results[0]?.guess,
  };
};

/** Whether the present cause is an episode of a recurring fault. */
const isEpisodeOf = (recurring: Finding, episodeKind: string, cause: Finding): boolean =>
  isPartOf(cause, { ...recurring, kind: episodeKind }) ||
  (cause.kind === episodeKind && recurring.subjects.some((subject) => hasSubject(cause, subject)));

/** A cause with the detections that were merged into it. */
type Cause = { readonly finding: Finding; readonly sources: readonly Detected[] };

/**
 * Gives each present cause the id and the `rhythm` (count and times) of the recurring fault of which it is an episode.
 * A recurring fault that is between two episodes becomes a cause itself, unless its subjects have another problem.
 */
const joinEpisodes = (present: readonly Cause[], recurring: readonly Detected[], cluster: ClusterHealth) => {
  const causes = [...present];
  for (const detection of recurring) {
    const series = buildFinding([detection], [], cluster);
    const sameId = causes.find(({ finding }) => finding.id === series.id);
    const episode =
      sameId ??
      causes.find(
        ({ finding }) => !finding.rhythm && isEpisodeOf(series, detection.episodeKind ?? '', finding),
      );
    if (episode !== undefined) {
      const { finding, sources } = episode;
      const { sinceMs, changed } = series.sinceMs < finding.changed.fromMs ? series : finding;
      const joined = { ...finding, id: series.id, rhythm: series.rhythm, sinceMs, changed };
      causes[causes.indexOf(episode)] = { finding: joined, sources };
      continue;
    }
    const hasOtherProblem =
      instancesAmong(cluster, series.subjects).some(
        (one) => isUnhealthy(one) || isOutOfReach(cluster, one.node),
      ) || causes.some(({ finding }) => series.subjects.some((subject) => hasSubject(finding, subject)));
    if (!hasOtherProblem) causes.push({ finding: series, sources: [detection] });
  }
  return causes;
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

/** All findings, not yet ranked. `detections` are in the order of their detectors. */
export const linkSymptoms = (detections: readonly Detected[], cluster: ClusterHealth): readonly Finding[] => {
  const isCause = ({ detector, role }: Detected): boolean => (role ?? detector.role ?? 'cause') === 'cause';
  const isEpisodic = (one: Detected): boolean => one.episodeKind !== undefined && !one.isRestartSeries;
  const candidates = detections.filter((one) => isCause(one) && !isEpisodic(one));
  const others = detections.filter((one) => !isCause(one));

  const tracer = createTracer(candidates, cluster);
  const traced = new Map(failingInstances(cluster).map((one) => [one, tracer.causeOfInstance(one)]));
  const symptoms = others.flatMap((symptom): ServiceSymptom | [] => {
    const [subject] = symptom.subjects;
    const service = subject?.kind === 'service' ? cluster.services.get(subject.service) : undefined;
    return service ? { symptom, service, causes: causesOfService(service, traced, tracer, cluster) } : [];
  });

  // A detection keeps only the subjects that were not traced to another cause.
  const reached = new Set([...traced.values(), ...symptoms.flatMap(({ causes }) => causes)]);
  const originals = new Map<Detected, Detected>();
  for (const one of candidates) {
    if (one.leadsTo || (one.detector.isCandidate && !reached.has(one))) continue;
    const own = one.subjects.filter((subject) =>
      instancesAmong(cluster, [subject]).every(
        (instance) => one.isRestartSeries || (traced.get(instance) ?? one) === one,
      ),
    );
    if (own.length > 0 || reached.has(one))
      originals.set(inspected({ ...one, subjects: own.length > 0 ? own : one.subjects }, cluster), one);
  }
  const present = mergeAlike([...originals.keys()], cluster).map((group) => ({
    finding: buildFinding(group, [], cluster),
    sources: group.flatMap((one) => originals.get(one) ?? []),
  }));

  const affected = Map.groupBy(traced.keys(), (instance) => traced.get(instance));
  const causeOfSource = new Map<Detected, Finding>();
  const causes = joinEpisodes(present, detections.filter(isEpisodic), cluster).map((cause) => {
    const explained = cause.sources.flatMap((source) => affected.get(source) ?? []);
    const finding = withMaintenance(withEffects(cause, explained, symptoms, cluster), cluster);
    for (const source of cause.sources) causeOfSource.set(source, finding);
    return finding;
  });

  const effects = mergeAlike(others, cluster).map((group) => {
    const sources = symptoms.find(({ symptom }) => symptom === group[0])?.causes ?? [];
    const causedBy = [
      ...new Set(sources.flatMap((source) => causeOfSource.get(source) ?? [])),
      ...causes.filter((cause) => group[0]?.mayFollowFrom?.(cause)),
    ].toSorted((a, b) => a.changed.fromMs - b.changed.fromMs);
    return withMaintenance(buildFinding(group, causedBy, cluster), cluster);
  });
  return [...effects, ...causes];
};
