/** Finds what is left of a headline beside planned work: that alone pages somebody. */

import { instanceSubject, nodeSubject } from '../../model/cause.ts';
import type { Headline, JudgedCluster, NodeState } from '../../model/cluster.ts';
import { activeMaintenance, maintenanceFor } from '../../model/maintenance.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import type { FoundCauses } from '../causes/engine/find.ts';
import { failedUnits, withoutSshd } from './nodes.ts';

const hasLoss = ({ topology, services, capabilities }: JudgedCluster): boolean =>
  capabilities.some(({ state }) => state === 'lost') ||
  [...services.values()].some(
    ({ name, verdict }) =>
      (verdict === 'down' || verdict === 'blocked') && !isSystemOrJob(serviceByName(topology, name)),
  );

export const besidePlanned = (headline: Headline, cluster: JudgedCluster, found: FoundCauses): Headline => {
  const { causes, because } = found;
  if (headline.verdict === 'ok' || activeMaintenance(cluster).length === 0) return headline;
  if (causes.some(({ isPlanned }) => !isPlanned) || hasLoss(cluster)) return headline;
  const rest = [...cluster.instances.values()].filter(
    (one) => one.verdict !== 'ok' && !because.has(one.id) && !maintenanceFor(cluster, instanceSubject(one)),
  );
  if (rest.some(({ verdict }) => verdict !== 'unknown')) return headline;
  const others = [...cluster.nodes.values()].map(
    (node): NodeState =>
      maintenanceFor(cluster, nodeSubject(node.name))
        ? { ...node, verdict: 'ok', failedUnits: undefined, link: { state: 'none' } }
        : node,
  );
  if (rest.length > 0 || others.some(({ verdict }) => verdict === 'unknown'))
    return { ...headline, unplanned: 'unknown' };
  // A warning has no cause, so it would not be seen behind the planned one.
  const beside = { ...cluster, nodes: new Map(others.map((node) => [node.name, node])) };
  const warning = failedUnits(beside) ?? withoutSshd(beside);
  if (warning === undefined)
    return headline.verdict === 'unknown' ? headline : { ...headline, unplanned: 'ok' };
  if (causes.length === 0) return headline;
  return { ...headline, sentence: warning.sentence, shorter: undefined, unplanned: warning.verdict };
};
