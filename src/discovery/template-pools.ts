/** Treats the interchangeable instances of a systemd template, called a pool, as one service. Pure. */

import type { NodeName } from '../model/inventory.ts';
import { isServiceCandidate } from './classify-units.ts';
import { renameUnits } from './group-units.ts';
import type { NodeFindings } from './node-findings.ts';
import { tcpListenersOf } from './node-findings.ts';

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

/** Merges the instances of each such template into one unit: `worker@*.service`. */
export const mergeTemplatePools = (nodes: readonly NodeFindings[]): readonly NodeFindings[] => {
  const templates = poolTemplates(nodes);
  if (templates.size === 0) return nodes;
  const poolOf = (unit: string): string =>
    templates.has(templateOf(unit) ?? '') ? `${templateOf(unit)}*.service` : unit;
  return nodes.map((findings) => renameUnits(findings, poolOf));
};
