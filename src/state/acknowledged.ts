/**
 * Keeps acknowledged faults, which are those in maintenance, from drowning the next one. The header gets the state of
 * everything else, and a row says why and until when it is silent. Pure.
 */

import { reportedVerdictWithoutMaintenance } from '../diagnose/summary/reported-verdict.ts';
import { summarise } from '../diagnose/summary/summarise.ts';
import type { Cluster } from '../model/cluster.ts';
import { type Finding, hasSubject, nodeSubject, type Subject } from '../model/finding.ts';
import { instanceId } from '../model/inventory.ts';
import { oncePerCluster } from '../model/lookup.ts';
import type { Maintenance } from '../model/maintenance-schema.ts';
import { maintenanceEndText, maintenanceFor } from '../model/maintenance-windows.ts';
import { type AppState, displayedData } from './state.ts';

export const acknowledgedCount = ({ findings }: Cluster): number =>
  findings.filter(
    ({ inMaintenance, role, causedBy }) => inMaintenance && role !== 'notice' && !causedBy.length,
  ).length;

/** Returns the cluster as the header shows it: summed up again, without the findings in maintenance. */
export const withoutAcknowledged = oncePerCluster((cluster: Cluster): Cluster => {
  if (acknowledgedCount(cluster) === 0) return cluster;
  const findings = cluster.findings.filter(({ inMaintenance }) => !inMaintenance);
  const { series: _series, ...summary } = summarise(findings, cluster.incident, cluster, undefined);
  if (findings.some(({ role }) => role !== 'notice')) return { ...cluster, ...summary };
  // An instance may be unknown, or a capability lost, without a finding of its own.
  if (reportedVerdictWithoutMaintenance(cluster) !== 'ok') return cluster;
  return {
    ...cluster,
    ...summary,
    headline: { ...summary.headline, sentence: 'Everything else is healthy.' },
  };
});

/** Whether the cause is about the subject or its node, or explains its failure. */
const concerns = (cause: Finding, subject: Subject): boolean =>
  hasSubject(cause, subject) ||
  (subject.kind === 'instance' &&
    (hasSubject(cause, nodeSubject(subject.node)) ||
      cause.explains.includes(instanceId(subject.service, subject.node))));

/** The window that covers the faults of these subjects; undefined if there are none, or one of them is not covered. */
const windowOfAll = (cluster: Cluster, subjects: readonly Subject[]): Maintenance | undefined => {
  const isLoud = cluster.causes.some(
    (cause) => !cause.inMaintenance && subjects.some((subject) => concerns(cause, subject)),
  );
  const windows = subjects.map((subject) => maintenanceFor(cluster, subject));
  return isLoud || windows.includes(undefined) ? undefined : windows[0];
};

/**
 * The texts for a row whose `faultySubjects` are all acknowledged, the longest first; undefined for any other row. The
 * first is "acknowledged until 14:30: new disk".
 */
export const acknowledgementTexts = (
  state: AppState,
  faultySubjects: readonly Subject[],
): readonly string[] | undefined => {
  const { cluster } = displayedData(state);
  const maintenance = cluster.facts.maintenance.size > 0 ? windowOfAll(cluster, faultySubjects) : undefined;
  if (maintenance === undefined) return undefined;
  const until = `until ${maintenanceEndText(maintenance, cluster.atMs, state.timeZone)}`;
  const withReason = maintenance.reason ? `${until}: ${maintenance.reason}` : until;
  return [`acknowledged ${withReason}`, withReason, until, 'acknowledged', ''];
};
