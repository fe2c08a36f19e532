/** Describes what a stop of a service would do to an otherwise healthy cluster. Pure. */

import { capabilityWord } from '../../diagnose/impact/capabilities.ts';
import { allHealthy } from '../../diagnose/what-if/all-well.ts';
import type { QuorumChange, WhatIf } from '../../diagnose/what-if/model.ts';
import { laterText } from '../../diagnose/what-if/sentence.ts';
import { whatIf } from '../../diagnose/what-if/what-if.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { CapabilityStatus, Cluster } from '../../model/cluster.ts';
import type { ClusterNode, Inventory } from '../../model/inventory.ts';
import { plural } from '../../model/text/durations.ts';
import { listNodes } from '../../model/text/name-lists.ts';
import type { Service, Topology } from '../../model/topology.ts';
import { block, type Part, type Row, table } from './text.ts';

const hosts = (inventory: Inventory, { name }: Service): readonly ClusterNode[] =>
  inventory.nodes.filter(({ services }) => services.includes(name));

/** What a stop would do on one node, and everywhere. If the nodes run different services, `one` is the worst case. */
const stopsOf = (
  cluster: Cluster,
  service: Service,
): { readonly one: WhatIf | undefined; readonly all: WhatIf; readonly isAlike: boolean } => {
  const kinds = Map.groupBy(hosts(cluster.inventory, service), ({ services }) => services.join(' '));
  const found = [...kinds.values()].flatMap(([first]) =>
    first === undefined
      ? []
      : [whatIf(cluster, { kind: 'instance', service: service.name, node: first.name })],
  );
  const cost = ({ severity, capabilities, cascades }: WhatIf): number =>
    (severity === 'harm' ? 2000 : severity === 'risk' ? 1000 : 0) +
    capabilities.length * 20 +
    (cascades[0]?.stops.length ?? 0);
  const [one] = found.toSorted((a, b) => cost(b) - cost(a));
  const all = whatIf(cluster, { kind: 'service', service: service.name });
  return { one, all, isAlike: kinds.size < 2 };
};

/** "chainfire 2 of 3 votes, 2 needed: holds". The leader is not known beforehand. */
const quorumSummary = ({ service, during, expected, needed, becomes }: QuorumChange): string =>
  `${service} ${during} of ${plural(expected, 'vote')}, ${needed} needed: ${becomes === 'held' ? 'holds' : becomes}`;

const quorumText = ({ quorums, stop }: WhatIf): string => {
  const isElecting = stop.kind === 'instance' && quorums.some(({ becomes }) => becomes === 'held');
  const words = quorums.map(quorumSummary).join('; ');
  return isElecting ? `${words}. If it leads, the others elect.` : words;
};

const STATUSES = ['lost', 'degraded', 'at-risk', 'starting', 'unknown'] as const;

const userRows = ({ capabilities }: WhatIf): readonly Row[] => {
  const by = (state: CapabilityStatus): readonly string[] =>
    capabilities.flatMap(({ during, title }) => (during === state ? [title] : []));
  return STATUSES.map((state): Row => [capabilityWord(state), by(state).join(', ')]);
};

const withText = (rows: readonly Row[]): readonly Row[] => rows.filter(([, text]) => text !== '');

/** Services that keep running but cannot work without the stopped one. */
const idleText = ({ losses }: WhatIf): string =>
  [
    ...new Set(losses.filter(({ service, without }) => service !== without).map(({ service }) => service)),
  ].join(', ');

const inOrder = (names: readonly string[]): string =>
  names.length < 2 ? names.join('') : `${names.join(', ')}; in this order`;

/**
 * The rows for one stop, below its sentence. `withCascade`: also what systemd stops with it, which is shown only once.
 */
const rowsOf = (found: WhatIf, name: string, withCascade: boolean): readonly Row[] => {
  const [cascade] = found.cascades;
  const cascadeRows: readonly Row[] =
    cascade === undefined || !withCascade
      ? []
      : [
          ['stops', inOrder(cascade.stops.map((unit) => unit.name))],
          ['stay up', cascade.stays.map(unitLabel).join(', ')],
          ['later', laterText(found.stop, cascade)],
        ];
  return withText([
    [name, found.sentence],
    ...cascadeRows,
    ['quorum', quorumText(found)],
    ['no work', idleText(found)],
    ...userRows(found),
  ]);
};

const assumed = (count: number): string => `with everything else healthy on ${plural(count, 'node')}`;

/**
 * The section "If it stops": on one node with systemd's cascade, and on all nodes. Empty when no node runs the service.
 */
export const stopSection = (topology: Topology, inventory: Inventory, service: Service): readonly Part[] => {
  const here = hosts(inventory, service);
  if (here.length === 0) return [];
  const { one, all, isAlike } = stopsOf(allHealthy(topology, inventory), service);
  const where =
    here.length === 1
      ? `on ${listNodes(here.map((node) => node.name))}`
      : isAlike || one?.stop.kind !== 'instance'
        ? 'on one node'
        : `on ${one.stop.node}`;
  return block(
    `If it stops, ${assumed(inventory.nodes.length)}`,
    table([
      ...(one === undefined ? [] : rowsOf(one, where, true)),
      ...(here.length === 1 ? [] : rowsOf(all, 'everywhere', false)),
    ]),
  );
};

/** For each service a sentence on what its stop does on one node, and one on its stop everywhere. */
export const stopOverview = (topology: Topology, inventory: Inventory): readonly Part[] => {
  const cluster = allHealthy(topology, inventory);
  const placed = topology.services.filter((service) => hosts(inventory, service).length > 0);
  const rows = placed.map((service) => ({ name: service.name, ...stopsOf(cluster, service) }));
  const rest = assumed(inventory.nodes.length);
  return [
    ...block(
      `If one stops on one node, ${rest}`,
      table(rows.flatMap(({ name, one }): Row[] => (one === undefined ? [] : [[name, one.sentence]]))),
    ),
    ...block(
      `If one stops everywhere, ${rest}`,
      table(rows.map(({ name, all }): Row => [name, all.sentence])),
    ),
  ];
};
