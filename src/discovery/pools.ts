/**
 * Treats interchangeable units, called a pool, as one service: the instances of a systemd template, and the servers of
 * a load balancer's backend that are named after their nodes. Pure.
 */

import { isUnitPattern } from '../config/topology/names.ts';
import type { NodeName } from '../model/inventory.ts';
import { isSystemUnit, matchesUnitPattern } from '../model/topology/service-units.ts';
import { isRunning } from '../model/unit-state.ts';
import { isServiceCandidate } from './classify-units.ts';
import { renameUnits } from './group-units.ts';
import type { NodeFindings } from './node-findings.ts';
import { createAddressIndex, tcpListenersOf } from './node-findings.ts';

/** `worker@1.service` → `worker@`. */
const templateOf = (unit: string): string | undefined => /^[^@/]+@(?=.*\.service$)/u.exec(unit)?.[0];

/** Returns true if instances on one node listen on different ports, like `redis-server@6379` and `@6380`. */
const haveDistinctPorts = (
  instances: readonly { readonly node: NodeName; readonly port?: number }[],
): boolean => {
  const byNode = Map.groupBy(instances, ({ node }) => node);
  return [...byNode.values()].some(
    (nodeInstances) => new Set(nodeInstances.flatMap(({ port }) => port ?? [])).size > 1,
  );
};

/**
 * Finds the templates whose instances are interchangeable: those named by a number or after their node. Instances with
 * other names, such as those of databases, or with their own ports, differ and need separate checks.
 */
const poolTemplates = (nodes: readonly NodeFindings[]): ReadonlySet<string> => {
  const instances = nodes.flatMap(({ node, units, sockets }) =>
    units.filter(isServiceCandidate).flatMap(({ unit }) => {
      const template = templateOf(unit);
      const name = unit.slice(template?.length).replace(/\.service$/u, '');
      const port = tcpListenersOf(unit, sockets)[0]?.port;
      const isNumber = /^\d+$/u.test(name) && Number(name) !== port;
      const isAlike = isNumber || name === node || name === node.replace(/\..*/su, '');
      return template === undefined ? [] : [{ template, name, isAlike, node, port }];
    }),
  );
  const isPool = (members: typeof instances): boolean =>
    members.every(({ isAlike }) => isAlike) &&
    new Set(members.map(({ name }) => name)).size > 1 &&
    !haveDistinctPorts(members);
  const byTemplate = Map.groupBy(instances, ({ template }) => template);
  return new Set([...byTemplate].flatMap(([template, members]) => (isPool(members) ? [template] : [])));
};

/** `api-web1.service` on web1.example.org → `api-*.service`; undefined if the name does not contain that of the node. */
const hostPatternOf = (unit: string, node: NodeName): string | undefined => {
  const pattern = [node, node.replace(/\..*/su, '')]
    .map((name) => unit.replace(new RegExp(`(?<=^|[-_.])${name.replace(/\W/gu, '\\W')}(?=[-_.])`, 'u'), '*'))
    .find((candidate) => candidate !== unit);
  return pattern !== undefined && isSystemUnit(unit) && isUnitPattern(pattern) ? pattern : undefined;
};

/** The patterns of the units that are named after their nodes, and serve a backend that has several servers. */
const backendPatterns = (nodes: readonly NodeFindings[]): readonly string[] => {
  const { nodeAt } = createAddressIndex(nodes);
  const servers = nodes.flatMap(({ node, units }) =>
    units
      .flatMap(({ configuration: { listeners = [], upstreamGroups = [] } = {} }) => [
        ...listeners.flatMap(({ backends }) => backends),
        ...upstreamGroups,
      ])
      .filter((backend) => backend.servers.length > 1)
      .flatMap((backend) => backend.servers.map(({ host, port }) => ({ node: nodeAt(node, host), port }))),
  );
  const patterns = nodes.flatMap(({ node, sockets }) =>
    (servers.length === 0 ? [] : (sockets?.listeners ?? []))
      .filter(({ port }) => servers.some((server) => server.node === node && server.port === port))
      .flatMap(({ unit }) => hostPatternOf(unit, node) ?? []),
  );
  return [...new Set(patterns)];
};

/** The patterns of the instances of a template whose names differ only in their nodes, such as `gateway@rgw.node01`. */
const templatePatterns = (nodes: readonly NodeFindings[]): readonly string[] => {
  const patterns = nodes.flatMap(({ node, units }) =>
    units
      .filter((unit) => isServiceCandidate(unit) && templateOf(unit.unit) !== undefined)
      .flatMap(({ unit }) => hostPatternOf(unit, node) ?? []),
  );
  return [...Map.groupBy(patterns, String)].flatMap(([pattern, members]) =>
    members.length > 1 ? pattern : [],
  );
};

/** Whether the pattern takes in no other unit, such as api-worker.service beside api-web1.service. */
const fitsOnlyPool = (pattern: string, nodes: readonly NodeFindings[]): boolean =>
  nodes.every(({ node, units }) =>
    units.every(({ unit }) => !matchesUnitPattern(pattern, unit) || hostPatternOf(unit, node) === pattern),
  );

/** Merges the units of each pool into one: `worker@*.service`, `api-*.service`. */
export const mergePools = (nodes: readonly NodeFindings[]): readonly NodeFindings[] => {
  const patterns = [
    ...[...poolTemplates(nodes)].map((template) => `${template}*.service`),
    ...[...templatePatterns(nodes), ...backendPatterns(nodes)].filter((one) => fitsOnlyPool(one, nodes)),
  ];
  if (patterns.length === 0) return nodes;
  const poolOf = (unit: string): string =>
    patterns.find((pattern) => matchesUnitPattern(pattern, unit)) ?? unit;
  return nodes.map((findings) => renameUnits(findings, poolOf));
};

/** Whether the node runs the unit of a service, which for a pool is any unit that matches its pattern. */
export const runsUnit = ({ units }: Pick<NodeFindings, 'units'>, serviceUnit: string): boolean =>
  units.some((one) => matchesUnitPattern(serviceUnit, one.unit) && isRunning(one));
