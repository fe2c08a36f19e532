/**
 * Says whether the cluster or some of its instances may be called healthy. The header's symbol, `status` and `wait` all
 * ask here, so that a script never passes where the screen does not say "healthy". Pure.
 */

import type { Cluster, InstanceState, Verdict } from '../../model/cluster.ts';
import { type Finding, hasOnlyAnomaly } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { unansweredErrors } from '../signals/unanswered-errors.ts';

const withAnomaly = (verdict: Verdict, findings: readonly Finding[]): Verdict =>
  verdict === 'ok' && hasOnlyAnomaly(findings) ? 'unknown' : verdict;

/** The header's verdict. An anomaly raises no alarm, but leaves the health unknown. */
export const reportedVerdict = ({ headline, findings }: Pick<Cluster, 'headline' | 'findings'>): Verdict =>
  withAnomaly(headline.verdict, findings);

/** The same without what is in maintenance; undefined if nothing is, or if something else has failed, too. */
export const reportedVerdictWithoutMaintenance = ({ headline, findings }: Cluster): Verdict | undefined =>
  headline.verdictWithoutMaintenance &&
  withAnomaly(
    headline.verdictWithoutMaintenance,
    findings.filter(({ inMaintenance }) => !inMaintenance),
  );

/** Describes the anomaly that keeps this instance from being called healthy, if there is one. */
export const anomalyOf = (cluster: Cluster, { id }: Pick<InstanceState, 'id'>): string | undefined =>
  cluster.findings.find(
    ({ role, subjects }) =>
      role === 'anomaly' && instancesAmong(cluster, subjects).some((one) => one.id === id),
  )?.summary ??
  // The header has room for only one of these, and for none beside another problem.
  unansweredErrors(cluster).find(({ instance }) => instance.id === id)?.text;

/** The nodes whose services have never been read. Any service may run there, so none is healthy as a whole. */
export const undiscoveredNodes = ({ topology, inventory }: Cluster): readonly NodeName[] =>
  inventory.nodes.flatMap(({ name, services }) =>
    services.length === 0 && topology.unreadNodes?.includes(name) ? name : [],
  );
