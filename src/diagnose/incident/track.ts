/**
 * Follows an incident from one evaluation to the next: it opens with a fault, recovers when its cause is gone, and
 * closes when nothing is left. The result is a new list of findings, so the header, the steps, the events, the
 * notifications and the report all tell the same story. Pure.
 */

import { INTERVAL_MS } from '../../analyse/request-series.ts';
import type { ClusterHealth } from '../../model/cluster.ts';
import { pick } from '../../model/collections.ts';
import { type Finding, hasSubject, subjectName } from '../../model/finding.ts';
import { INCIDENT_CAUSE_FIELDS, type Incident } from '../../model/incident.ts';
import { explainedBy, instancesAmong, instancesOn } from '../../model/lookup.ts';
import type { Memory } from '../../model/memory-schema.ts';
import { detectorOf } from '../detectors/list.ts';
import { isBooting } from '../health/power.ts';
import { claimOf } from '../link/claims.ts';
import { isDefinite, strengthOf, strongestCause } from '../link/strength.ts';
import { headlineFor, isFault, isPeripheral } from '../rank.ts';
import { failingRequests, frontTraffic, haveFailuresStopped } from '../signals/requests.ts';
import {
  failsChecks,
  hasEndedWithRepair,
  hasLoggedErrorSince,
  isRepaired,
  isSameKind,
  isWithinReach,
  LATE_EFFECT_MS,
  leftoversOf,
  mayFade,
  sharesSubject,
} from './leftovers.ts';
import { isPartOfStart, isStillHarmful, withRecovery } from './recovery.ts';

/** A shorter fault, unless it is a crash, is taken for a restart. That repairs nothing, so what follows is news, ms. */
const RESTART_MS = 10_000;
/** The effects of a fault get as long to fade as the fault has lasted, within these limits, ms. */
const RECOVERY_MS = { least: 15_000, most: 45_000 };
/** That time begins once the repaired units have started, and at most this long after the repair, ms. */
const START_MS = 120_000;
/** The headline says for this long that a repair has not helped, ms. */
const UNRESOLVED_MS = 300_000;
/** Errors and waits that are still reported this long after the repair are shown again, ms. */
const MEMORY_MS = 60_000;
/** Log lines that have ended with the repair are no longer reported this long after it, ms. */
const FORGET_MS = 30_000;
/** A fault that begins this long after the incident is news, however weak its evidence, ms. */
const SPREAD_MS = 60_000;
/** Workers that time out together empty their queue, so a stall without requests has ended only after this time, ms. */
const RELAPSE_MS = 30_000;

export type Tracked = { readonly findings: readonly Finding[]; readonly incident?: Incident };

/** Keeps the incident's cause in the headline, unless the evidence for another one is stronger. */
const withCauseKept = (
  incident: Incident,
  findings: readonly Finding[],
  cluster: ClusterHealth,
): readonly Finding[] => {
  const [first] = findings;
  const cause = findings.find(({ id, role }) => id === incident.cause.id && role === 'cause');
  if (!first || !cause || cause.inMaintenance || !mayFade(first) || strongestCause(findings) === cause)
    return findings;
  if (!isFault(first) || first.priority === 'quorum-lost') return findings;
  const isOutage = cause.causesOutage && !isPeripheral([cause], cluster.topology);
  const mayBeItsEffect =
    (isOutage || isWithinReach(incident, first, cluster)) &&
    Math.abs(first.sinceMs - incident.beganMs) < SPREAD_MS;
  const isKnownEffect = first.services.every((name) => incident.affected.includes(name));
  if (!mayBeItsEffect || (isDefinite(first) && !isKnownEffect) || strengthOf(first) > strengthOf(cause))
    return findings;
  return [...new Set([headlineFor(cause, findings), ...findings])];
};

/** Keeps a symptom in the headline against another description of the same failure that names no fault either. */
export const withSymptomKept = (
  shown: Memory['firstFinding'],
  findings: readonly Finding[],
): readonly Finding[] => {
  const [first] = findings;
  if (!shown || !first || !isFault(first) || isDefinite(first) || first.role !== 'symptom') return findings;
  const symptom = findings.find((one) => isSameKind(one, shown) && sharesSubject(one, shown));
  const isAsGood =
    symptom !== undefined &&
    detectorOf(symptom).measuresUsers &&
    first.priority === 'service-down' &&
    symptom.causedBy.length > 0 &&
    symptom.causedBy.every((cause) => first.causedBy.includes(cause));
  return isAsGood ? [...new Set([symptom, ...findings])] : findings;
};

const servicesAffectedBy = (cause: Finding, findings: readonly Finding[], cluster: ClusterHealth) => [
  ...cause.services,
  ...explainedBy(cause, cluster).map(({ service }) => service),
  ...findings.flatMap((one) => (one.causedBy.includes(cause) ? one.services : [])),
];

/** The open incident of the first finding; undefined if that is no fault. It continues a related `previous` one. */
const openIncident = (
  previous: Incident | undefined,
  findings: readonly Finding[],
  cluster: ClusterHealth,
): Incident | undefined => {
  const [first] = findings;
  const cause = strongestCause(findings) ?? first;
  if (!first || !cause || !isFault(first) || first.inMaintenance || first.verdict === 'unknown')
    return undefined;
  if (detectorOf(cause).isStarting) return undefined;
  const affected = servicesAffectedBy(cause, findings, cluster);
  const isRelated =
    previous?.cause.id === cause.id || previous?.affected.some((name) => affected.includes(name));
  const earlier = isRelated ? previous : undefined;
  // A repair goes from node to node, and the incident is about all of them.
  const hasShrunk =
    earlier !== undefined &&
    isSameKind(earlier.cause, cause) &&
    earlier.cause.subjects.length > cause.subjects.length &&
    cause.subjects.every((subject) => hasSubject(earlier.cause, subject));
  return {
    phase: 'open',
    beganMs: earlier?.beganMs ?? cause.sinceMs,
    cause: hasShrunk ? earlier.cause : pick(cause, ...INCIDENT_CAUSE_FIELDS),
    claim: claimOf(cause),
    affected: [...new Set([...(earlier?.affected ?? []), ...affected])],
  };
};

const isStillStarting = ({ cause }: Incident, cluster: ClusterHealth): boolean =>
  cause.subjects
    .flatMap((one) => (one.kind === 'node' ? instancesOn(cluster, one.node) : instancesAmong(cluster, [one])))
    .some((one) => one.verdict === 'starting' || isBooting(one));

/** Whether a fault that needs a repair of its own is part of the incident, or has begun since the repair. */
const needsFurtherRepair = (
  incident: Incident,
  findings: readonly Finding[],
  cluster: ClusterHealth,
): boolean =>
  findings
    .filter((one) => one.role === 'cause' && !one.inMaintenance && !one.isRestartSeries && !mayFade(one))
    .some(
      (fault) =>
        sharesSubject(fault, incident.cause) ||
        fault.sinceMs >= (incident.repairedMs ?? 0) ||
        servicesAffectedBy(fault, findings, cluster).some((name) => incident.affected.includes(name)),
    );

/** The time from which the recovery is measured. It waits for the repaired units to start, but not for ever. */
const readyMsOf = (incident: Incident, cluster: ClusterHealth): number => {
  const { atMs } = cluster;
  const { phase, repairedMs = atMs, readyMs = atMs } = incident;
  return phase === 'recovering' && atMs - repairedMs < START_MS && isStillStarting(incident, cluster)
    ? atMs
    : readyMs;
};

/** Access logs are read about twice in this time, ms. */
const QUIET_MS = 10_000;

/**
 * Whether only requests have failed, and none lately or after `deadlineMs`. It takes many more successes to prove that
 * they have stopped.
 */
const mayHaveJustEnded = (
  leftovers: readonly Finding[],
  cluster: ClusterHealth,
  deadlineMs: number,
): boolean =>
  failingRequests(cluster).length > 0 &&
  !leftovers.some((one) => failsChecks(one, cluster)) &&
  failingRequests(cluster).every(({ failures }) =>
    failures.every(({ lastMs }) => lastMs <= Math.max(deadlineMs, cluster.atMs - QUIET_MS)),
  );

/** Whether users are seen to be served, and nothing has failed or logged an error for `QUIET_MS`. */
const isSeenToBeWell = (
  phase: Incident['phase'],
  leftovers: readonly Finding[],
  cluster: ClusterHealth,
): boolean => {
  const sinceMs = cluster.atMs - QUIET_MS;
  const front = frontTraffic(cluster)?.all ?? [];
  const hasRequests = front.some(({ perSecond, quietMs = 0 }) => perSecond > 0 && quietMs < QUIET_MS);
  return (
    // A pause between two requests does not reopen an incident.
    (hasRequests || (phase === 'closed' && front.length > 0)) &&
    !isStillHarmful(leftovers, cluster) &&
    failingRequests(cluster).every(({ failures }) => failures.every(({ lastMs }) => lastMs < sinceMs)) &&
    !leftovers.some((finding) => hasLoggedErrorSince(finding, sinceMs, cluster))
  );
};

/** The phase of a repaired incident; undefined if it no longer has a say in the headline. */
const phaseAfterRepair = (
  { phase, cause, beganMs, repairedMs = 0, readyMs = 0 }: Incident,
  findings: readonly Finding[],
  leftovers: readonly Finding[],
  cluster: ClusterHealth,
): Incident['phase'] | undefined => {
  const elapsedMs = cluster.atMs - readyMs;
  // Connections to a lost node hang until they time out, however soon it is back.
  const faultMs = detectorOf(cause).isLostNode ? Infinity : repairedMs - beganMs;
  const isOverdue = elapsedMs >= Math.min(RECOVERY_MS.most, Math.max(RECOVERY_MS.least, faultMs));
  const stillHangs =
    elapsedMs >= RECOVERY_MS.most &&
    leftovers.some(({ role }) => role === 'cause') &&
    !haveFailuresStopped(cluster);
  // A failure is dated only by the interval of the log in which it was counted.
  const deadlineMs = readyMs + LATE_EFFECT_MS + INTERVAL_MS;
  const isFading = phase === 'recovering' && mayHaveJustEnded(leftovers, cluster, deadlineMs);
  if (stillHangs || (isOverdue && !isFading && isStillHarmful(leftovers, cluster)))
    return leftovers[0] === findings[0] && elapsedMs < UNRESOLVED_MS ? 'unresolved' : undefined;
  // The failures of a rare path are remembered for longer, although it is seen to work.
  const areOnlyOldFailures =
    (isFading || haveFailuresStopped(cluster)) &&
    leftovers.length > 0 &&
    leftovers.every((one) => detectorOf(one).measuresUsers);
  if (elapsedMs >= MEMORY_MS && !areOnlyOldFailures) return undefined;
  const isComingUp = phase !== 'closed' && !isOverdue && findings.some(isPartOfStart);
  // Waits and errors are remembered for a while, which says nothing against what is seen now.
  if (!isComingUp && elapsedMs >= QUIET_MS && isSeenToBeWell(phase, leftovers, cluster)) return 'closed';
  const hasEffects = leftovers.some(({ priority }) => priority !== 'starting');
  const mayStallAgain =
    detectorOf(cause).delaysCallers && detectorOf(cause).isTransient && elapsedMs < RELAPSE_MS;
  return hasEffects || isComingUp || mayStallAgain ? 'recovering' : 'closed';
};

const isCrash = ({ subjects }: Incident['cause'], cluster: ClusterHealth): boolean =>
  instancesAmong(cluster, subjects).some(({ unit }) => unit?.crashes !== undefined);

/** Follows an incident after its repair; undefined if it is over, or another fault takes its place. */
const followRecovery = (
  previous: Incident,
  findings: readonly Finding[],
  cluster: ClusterHealth,
): Tracked | undefined => {
  const { beganMs, repairedMs = cluster.atMs } = previous;
  const repaired = { ...previous, repairedMs, readyMs: readyMsOf(previous, cluster) };
  const wasClockSetBack = cluster.atMs < repairedMs;
  const wasRestart = repairedMs - beganMs < RESTART_MS && !isCrash(previous.cause, cluster);
  if (wasClockSetBack || wasRestart || needsFurtherRepair(repaired, findings, cluster)) return undefined;
  const leftovers = leftoversOf(repaired, findings, cluster);
  const haveLogsSettled =
    cluster.atMs - repaired.readyMs >= FORGET_MS &&
    leftovers.length > 0 &&
    leftovers.every((one) => hasEndedWithRepair(one, repaired, cluster));
  if (haveLogsSettled)
    return {
      incident: { ...repaired, phase: 'closed' },
      findings: findings.filter((one) => !leftovers.includes(one)),
    };
  const phase = phaseAfterRepair(repaired, findings, leftovers, cluster);
  if (phase === undefined) return undefined;
  const names = leftovers
    .filter(({ role }) => role === 'cause' || role === 'symptom')
    .flatMap(({ subjects, explains }) => [...subjects.map(subjectName), ...explains]);
  const incident = { ...repaired, phase, leftovers: [...new Set(names)] };
  if (phase === 'closed')
    return { incident, findings: findings.filter((one) => !leftovers.includes(one) || isPartOfStart(one)) };
  return {
    incident,
    findings: phase === 'recovering' ? withRecovery(incident, findings, leftovers, cluster) : findings,
  };
};

/** Follows an incident whose cause is seen to be gone. */
const afterRepair = (previous: Incident, ranked: readonly Finding[], cluster: ClusterHealth): Tracked => {
  const recovery = followRecovery(previous, ranked, cluster);
  if (recovery !== undefined && recovery.incident?.phase !== 'closed') return recovery;
  const { findings = ranked, incident } = recovery ?? {};
  const continued = recovery || previous.phase === 'closed' ? undefined : previous;
  // A fault that is reported late must not end a recovery for good while its units are starting.
  const interrupted =
    previous.phase === 'recovering' && isStillStarting(previous, cluster) ? previous : undefined;
  return { findings, incident: openIncident(continued, findings, cluster) ?? incident ?? interrupted };
};

/**
 * Keeps an open incident whose cause is out of sight, as between the start of its unit and the next check. The symptoms
 * of a known fault take its place only if they last.
 */
const withUnseenCause = (
  previous: Incident,
  next: Incident | undefined,
  [first]: readonly Finding[],
  { atMs }: ClusterHealth,
): Incident => {
  if (next === undefined) return previous;
  const { role, isTransient } = detectorOf(previous.cause);
  const { unseenMs = atMs } = previous;
  const wasKnown = role === undefined && !isTransient && previous.cause.id !== next.cause.id;
  const isFreshSymptom = first && !isDefinite(first) && Math.abs(atMs - unseenMs) < RECOVERY_MS.least;
  return wasKnown && isFreshSymptom ? { ...previous, unseenMs } : next;
};

/** Returns the incident after this evaluation, and the findings as the operator is told them. `ranked` are all findings. */
export const trackIncident = (
  previous: Incident | undefined,
  ranked: readonly Finding[],
  cluster: ClusterHealth,
): Tracked => {
  if (previous?.phase === 'past') return trackIncident(undefined, ranked, cluster);
  if (previous !== undefined && isRepaired(previous, ranked, cluster))
    return afterRepair(previous, ranked, cluster);
  const findings = previous?.phase === 'open' ? withCauseKept(previous, ranked, cluster) : ranked;
  const incident = openIncident(previous?.phase === 'closed' ? undefined : previous, findings, cluster);
  const isUndecided = previous?.phase === 'open' && findings.some(({ role }) => role !== 'notice');
  return {
    findings,
    incident: isUndecided ? withUnseenCause(previous, incident, findings, cluster) : incident,
  };
};
