/** Uses Prometheus to find the services of a node, and the other nodes that must be watched together with it. */

import { hostIn, probedService } from '../../diagnose/fleet/model.ts';
import type { NodeName } from '../../model/inventory.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import type { Service, ServiceName } from '../../model/topology.ts';
import { type PrometheusClient, type Trouble, trouble } from './client.ts';
import { membersQuery, probesQuery, unitsQuery, type Watched } from './queries.ts';

export type OpenedNodes =
  | {
      readonly ok: true;
      /** The node and the other members of its groups, each with its services. */
      readonly nodes: ReadonlyMap<NodeName, readonly ServiceName[]>;
      /** Services with a quorum that are left out: votes could not be counted, because not all members are known. */
      readonly leftOut: readonly ServiceName[];
    }
  | Trouble;

/** Returns the node and the other members of its quorums, because a quorum can be judged only with all members. */
export const openedNodes = async (
  node: NodeName,
  watched: Watched,
  ask: PrometheusClient['ask'],
): Promise<OpenedNodes> => {
  const { topology, prometheus } = watched;
  const nodes = new Map<NodeName, readonly Service[]>();
  const leftOut = new Set<ServiceName>();
  const asked = new Set<ServiceName>();
  const waiting = [node];
  for (let name = waiting.shift(); name !== undefined; name = waiting.shift()) {
    if (nodes.has(name)) continue;
    const [units, probes] = [await ask(unitsQuery(watched, name)), await ask(probesQuery(watched, [name]))];
    if (!units.ok) return units;
    if (!probes.ok) return probes;
    const here = topology.services.filter((service) =>
      [...units.samples, ...probes.samples].some(
        ({ labels }) =>
          hasUnit(service, labels.name ?? '') || probedService(topology.services, labels) === service.name,
      ),
    );
    nodes.set(name, here);
    for (const service of here) {
      if (service.quorum === undefined || asked.has(service.name)) continue;
      asked.add(service.name);
      const members = await ask(membersQuery(watched, service));
      if (!members.ok) return members;
      if (members.samples.length === 0) leftOut.add(service.name);
      waiting.push(...members.samples.flatMap(({ labels }) => hostIn(labels[prometheus.node] ?? '') || []));
    }
  }
  if (nodes.get(node)?.length === 0) {
    const remedy = `check the name, or watch the node alone: plasmatop --nodes ${node}`;
    return trouble(`Prometheus knows no service on ${node}`, remedy);
  }
  const watchable = [...nodes]
    .map(([name, all]) => [name, all.flatMap((one) => (leftOut.has(one.name) ? [] : one.name))] as const)
    .filter(([, services]) => services.length > 0);
  if (!watchable.some(([name]) => name === node)) {
    const problem = `${node} runs only ${sentenceList([...leftOut])}, whose members are too many to watch`;
    return trouble(problem, 'give those that matter: plasmatop --nodes A,B,C');
  }
  return { ok: true, nodes: new Map(watchable), leftOut: [...leftOut] };
};
