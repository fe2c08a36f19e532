/** Relates a cause for which there is only a guess to a fault of the network that may be behind it. */

import type { RootCause } from '../../../model/cause.ts';
import type { JudgedCluster } from '../../../model/cluster.ts';
import { membersOf } from '../../../model/lookup.ts';
import { dependenciesOf, serviceByName } from '../../../model/topology/graph.ts';
import { triesTo } from '../../health/findings.ts';
import { ruleFor } from '../rules.ts';

/** A firewall that only this host meets harms no service. */
const isMetByNodes = ({ reason, nodes }: RootCause, cluster: JudgedCluster): boolean =>
  reason?.kind !== 'filtered' ||
  reason.from !== undefined ||
  nodes.some((node) => triesTo(cluster, node, reason.port).some(({ isThrough }) => !isThrough));

/**
 * The network fault among `causes` that concerns the nodes, the group or the dependencies of `cause`. A fault of a
 * whole node concerns every service on it.
 */
export const networkBehind = (
  cause: RootCause,
  causes: readonly RootCause[],
  cluster: JudgedCluster,
): RootCause | undefined => {
  const { passes, isOfGroup } = ruleFor(cause);
  if (!passes && !isOfGroup) return undefined;
  const { topology } = cluster;
  const used = cause.services.flatMap((name) => [
    ...(isOfGroup || serviceByName(topology, name)?.quorum ? [name] : []),
    ...dependenciesOf(topology, name).map(({ service }) => service),
  ]);
  const concerns = ({ services, nodes }: RootCause): boolean =>
    [...used, ...(nodes.some((node) => cause.nodes.includes(node)) ? cause.services : [])].some((name) =>
      services.length > 0
        ? services.includes(name)
        : membersOf(cluster, name).some(({ node }) => nodes.includes(node)),
    );
  return causes.find(
    (other) => ruleFor(other).isOfNetwork && concerns(other) && isMetByNodes(other, cluster),
  );
};
