/**
 * Derives everything that sums up a cluster from its ranked findings: the verdict, the order of the causes and the
 * headline. This is the only place that decides why the header has its colour. Pure.
 */

import type { Cluster, ClusterHealth, Verdict } from '../../model/cluster.ts';
import type { Finding } from '../../model/finding.ts';
import { causesOf, instanceSubject, subjectName, suspectsOf } from '../../model/finding.ts';
import type { Incident } from '../../model/incident.ts';
import { maintenanceFor } from '../../model/maintenance-windows.ts';
import type { Memory } from '../../model/memory-schema.ts';
import { reuseIfEqual } from '../../model/structural-sharing.ts';
import { worst } from '../health/rollup.ts';
import { identifyIncident } from '../incident/identity.ts';
import { isAcknowledged } from '../link/link.ts';
import { isFault } from '../rank.ts';
import { nextSeries } from './episodes.ts';
import { headlineTexts, withRepairNote } from './headline.ts';

/** The worst verdict among the causes and symptoms. A blocked service does not count, because its cause does. */
const verdictOf = (findings: readonly Finding[]): Verdict =>
  worst([
    'ok',
    ...findings.flatMap(({ role, verdict }) => (role === 'warning' || verdict === 'blocked' ? [] : verdict)),
  ]);

/** The verdict that the header and the commands report. A warning counts only if it ranks first, anomalies aside. */
const headerVerdictOf = (findings: readonly Finding[]): Verdict => {
  const first = findings.find(({ role }) => role !== 'anomaly');
  return worst([verdictOf(findings), first?.role === 'warning' ? first.verdict : 'ok']);
};

/** The header's verdict without the findings in maintenance; undefined if something else has failed, too. */
const verdictWithoutMaintenance = (
  findings: readonly Finding[],
  cluster: ClusterHealth,
): Verdict | undefined => {
  const otherFindings = findings.filter(({ inMaintenance }) => !inMaintenance);
  if (otherFindings.length === findings.length) return undefined;
  // A member that is starting or unknown has no finding of its own while another member's fault degrades its service.
  const idsInMaintenance = new Set(
    findings.flatMap((one) => (one.inMaintenance ? [...one.subjects.map(subjectName), ...one.explains] : [])),
  );
  const otherUnhealthy = [...cluster.instances.values()].filter(
    (one) =>
      one.verdict !== 'ok' && !idsInMaintenance.has(one.id) && !maintenanceFor(cluster, instanceSubject(one)),
  );
  const otherVerdict = worst([verdictOf(otherFindings), ...otherUnhealthy.map(({ verdict }) => verdict)]);
  const isOnlyMaintenance =
    ['ok', 'unknown'].includes(otherVerdict) &&
    otherFindings.every(({ role }) => role !== 'cause') &&
    cluster.capabilities.every(({ state }) => state !== 'lost');
  return isOnlyMaintenance ? worst([otherVerdict, headerVerdictOf(otherFindings)]) : undefined;
};

/**
 * The causes in the order of the findings that they explain. The suspects of the first one come before it. An
 * acknowledged fault may have its share in a new outage, but is not what has begun it, and so comes last.
 */
const orderCauses = (findings: readonly Finding[], cluster: ClusterHealth): readonly Finding[] => {
  const allCauses = findings.filter(({ role }) => role === 'cause');
  const causesOfFaults = findings.flatMap((finding) => (isFault(finding) ? causesOf(finding) : []));
  const causes = [...new Set([...suspectsOf(causesOfFaults[0], allCauses), ...causesOfFaults, ...allCauses])];
  if (cluster.facts.maintenance.size === 0) return causes;
  return causes.toSorted((a, b) => Number(isAcknowledged(a, cluster)) - Number(isAcknowledged(b, cluster)));
};

/** Derives a cluster's summary from its ranked findings. Parts that equal those of `previous` are reused. */
export const summarise = (
  rankedFindings: readonly Finding[],
  incident: Incident | undefined,
  cluster: ClusterHealth,
  previous: Cluster | undefined,
): Omit<Cluster, keyof ClusterHealth | 'delayedInstances' | 'memory'> & Pick<Memory, 'series'> => {
  const previousById = new Map(previous?.findings.map((finding) => [finding.id, finding]));
  const findings = reuseIfEqual(
    previous?.findings,
    rankedFindings.map((finding) => reuseIfEqual(previousById.get(finding.id), finding)),
  );
  // `reuseIfEqual` returns the previous object if it is equal, so that the views need not render it again.
  const reusedFindings = new Map(
    rankedFindings.map((finding, index) => [finding, findings[index] ?? finding]),
  );
  const causes = orderCauses(rankedFindings, cluster).map((cause) => reusedFindings.get(cause) ?? cause);
  const warnings = findings.filter(({ role, verdict, isUnexplained }) =>
    role === 'warning' ? verdict === 'degraded' : role === 'anomaly' || (role === 'symptom' && isUnexplained),
  );
  const texts = headlineTexts(findings, causes, cluster);
  const headline = {
    verdict: headerVerdictOf(findings),
    verdictWithoutMaintenance: verdictWithoutMaintenance(findings, cluster),
    ...texts,
    sentence: withRepairNote(texts.sentence, incident),
  };
  const verdict = verdictOf(findings);
  return {
    findings,
    incident: reuseIfEqual(
      previous?.memory.incident,
      identifyIncident(previous?.memory.incident, incident, verdict, cluster.atMs),
    ),
    verdict,
    headline: reuseIfEqual(previous?.headline, headline),
    causes: reuseIfEqual(previous?.causes, causes),
    warnings: reuseIfEqual(previous?.warnings, warnings),
    series: reuseIfEqual(previous?.memory.series, nextSeries(previous?.memory.series ?? [], causes, cluster)),
  };
};
