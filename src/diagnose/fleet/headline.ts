/**
 * Puts the evaluation of a fleet (a cluster too large to poll over ssh, evaluated from Prometheus) into the headline
 * and the counts of the ordinary cluster state, so that one header displays both. Outdated data counts as unknown.
 * Pure.
 */

import type { Cluster, Headline, Verdict } from '../../model/cluster.ts';
import type { Fleet, FleetService } from '../../model/fleet.ts';
import { formatAge } from '../../model/text/durations.ts';
import type { Topology } from '../../model/topology.ts';
import { detectorOf } from '../detectors/list.ts';
import { countVerdicts } from '../health/rollup.ts';
import { withRepairNote } from '../summary/headline.ts';
import { causesInOrder, type FleetIncident, followFleet } from './incident.ts';

/** The latest result of querying Prometheus. */
export type FleetReport = {
  /** Absent before the first answer. */
  readonly fleet?: Fleet;
  /** When the newest data was scraped, by the console's clock. */
  readonly dataMs?: number;
  /** The age from which the data is outdated, ms. */
  readonly staleAfterMs?: number;
  /** Why there is no newer answer, and what to do; absent while Prometheus answers. */
  readonly queryFailure?: { readonly problem: string; readonly remedy: string };
  /** `withIncident` adds this. */
  readonly incident?: FleetIncident;
};

/** Carries the incident from the `previous` report to the next one. Only a new evaluation advances it. */
export const withIncident = (
  previous: FleetReport | undefined,
  report: FleetReport,
  topology: Topology,
  nowMs: number,
): FleetReport => {
  const { fleet } = report;
  const isNew = fleet !== undefined && report.queryFailure === undefined && !isOutdated(report, nowMs);
  return {
    ...report,
    incident: isNew ? followFleet(previous?.incident, fleet, topology, nowMs) : previous?.incident,
  };
};

const countsOf = (services: readonly FleetService[]): Readonly<Record<Verdict, number>> => {
  const counts = { ...countVerdicts([]) };
  for (const { total, down, starting, unknown } of services) {
    counts.ok += total - down - starting - unknown;
    counts.down += down;
    counts.starting += starting;
    counts.unknown += unknown;
  }
  return counts;
};

const isOutdated = (
  { dataMs, staleAfterMs = Number.POSITIVE_INFINITY }: FleetReport,
  nowMs: number,
): boolean => dataMs !== undefined && nowMs - dataMs > staleAfterMs;

const causeTexts = (
  fleet: Fleet,
  followed: FleetIncident | undefined,
): Pick<Headline, 'sentence' | 'cause' | 'causeLabel'> => {
  const { incident, causes = [] } = followed?.model ?? {};
  if (incident?.phase === 'recovering' && causes.every((cause) => detectorOf(cause).isRecovery))
    return {
      sentence: 'The fault has ended, and the cluster is recovering.',
      cause: fleet.causes[0]?.sentence,
      causeLabel: 'symptom',
    };
  const [firstCause = fleet, secondCause, ...furtherCauses] = causesInOrder(fleet, incident);
  const moreText = furtherCauses.length === 0 ? '' : ` · +${furtherCauses.length} more`;
  return {
    sentence: withRepairNote(firstCause.sentence, incident),
    causeLabel: 'also',
    cause: secondCause && `${secondCause.sentence}${moreText}`,
  };
};

const headlineOf = (report: FleetReport, nowMs: number): Headline => {
  const { fleet, dataMs = nowMs, queryFailure } = report;
  const localProblem =
    queryFailure === undefined ? {} : { localProblem: `${queryFailure.problem}. ${queryFailure.remedy}` };
  if (fleet === undefined) return { ...localProblem, verdict: 'unknown', sentence: 'Asking Prometheus …' };
  if (isOutdated(report, nowMs)) {
    const sentence = `Prometheus has had no new data for ${formatAge(nowMs - dataMs)}.`;
    return { ...localProblem, verdict: 'unknown', sentence, cause: `before that: ${fleet.sentence}` };
  }
  return {
    ...localProblem,
    verdict: fleet.verdict,
    users: fleet.users,
    ...causeTexts(fleet, report.incident),
  };
};

/** Returns the cluster with the fleet's headline, verdict and counts. Directly watched nodes keep their states. */
export const withFleet = (cluster: Cluster, report: FleetReport, nowMs: number): Cluster => {
  const headline = headlineOf(report, nowMs);
  const counts = countsOf(report.fleet?.services ?? []);
  const total = Object.values(counts).reduce((sum, count) => sum + count, 0);
  return {
    ...cluster,
    headline,
    verdict: headline.verdict,
    incident: report.incident?.model.incident,
    counts: isOutdated(report, nowMs) ? { ...countsOf([]), unknown: total } : counts,
  };
};
