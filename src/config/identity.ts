/**
 * Gives nodes and clusters stable ids. A node's id is a hash of its name and its ssh route. A cluster's id is a hash of
 * its initial nodes and name, and is kept as long as its name and most of its nodes stay the same.
 */
import { createHash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import * as z from 'zod';
import { codeOf, reasonIn } from '../lib/error-code.ts';
import { reportUnreadable } from '../lib/unreadable-data.ts';
import { type ClusterNode, type Inventory, THIS_HOST } from '../model/inventory.ts';
import { type Environment, statePath } from './paths.ts';
import { type RouteSettings, sshRoutes } from './ssh-route.ts';
import { accessFault, jsonFormat, openStateFile, peekStateFile, type StateContent } from './state-file.ts';
import type { Config } from './types.ts';

/** The file `ID.nodes` in the recordings folder lists a cluster's node ids, and `name:NAME` if it has a set name. */
const NODES_SUFFIX = '.nodes';
const nameEntriesIn = (ids: Iterable<string>): readonly string[] =>
  [...ids].filter((id) => id.startsWith('name:'));

const hashOf = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 16);

const FORMAT = jsonFormat('identity', z.array(z.string()));

type StoredCluster = StateContent<readonly string[]> & { readonly path: string };

const storedClustersIn = (directory: string): readonly StoredCluster[] => {
  let fileNames: readonly string[];
  try {
    fileNames = readdirSync(directory).filter((name) => name.endsWith(NODES_SUFFIX));
  } catch (error) {
    const isMissing = ['ENOENT', 'ENOTDIR'].includes(codeOf(error));
    return isMissing ? [] : [{ path: directory, fault: accessFault(directory, reasonIn(error)) }];
  }
  return fileNames.toSorted().map((name) => {
    const path = join(directory, name);
    return { path, ...peekStateFile(path, FORMAT) };
  });
};

/**
 * Returns the id of the stored cluster that is most similar to these nodes. More than half of the nodes of each must be
 * in the other, so that neither a shared host nor watching both at once merges staging and production.
 */
const findStoredClusterId = (
  nodeIds: ReadonlySet<string>,
  nameEntries: readonly string[],
  directory: string,
) => {
  const storedClusters = storedClustersIn(directory);
  const candidates = storedClusters.flatMap(({ path, value }) => {
    if (value === undefined) return [];
    const storedIds = new Set(value);
    const hasOtherName = new Set([...nameEntries, ...nameEntriesIn(storedIds)]).size > 1;
    if (hasOtherName) return [];
    const storedNodeIds = storedIds.difference(new Set(nameEntriesIn(storedIds)));
    const sharedCount = storedNodeIds.intersection(nodeIds).size;
    // A cluster that grows from one node to two, or shrinks to one, shares only half, but is still the same.
    const isSecondNode = sharedCount === 1 && storedNodeIds.size + nodeIds.size === 3;
    if (2 * sharedCount <= Math.max(storedNodeIds.size, nodeIds.size) && !isSecondNode) return [];
    return [{ id: basename(path, NODES_SUFFIX), likeness: sharedCount / storedNodeIds.union(nodeIds).size }];
  });
  // A file that cannot be read may be that of this cluster, unless another one is.
  if (candidates.length === 0)
    for (const { path, fault } of storedClusters) if (fault) reportUnreadable('identity', path, fault);
  return candidates.toSorted((a, b) => b.likeness - a.likeness)[0]?.id;
};

/**
 * Gives the watched nodes and their cluster their ids. `configuredNodes`: the nodes of the configuration file. If only
 * some of those are watched, the cluster is still that of all. Writes nothing.
 */
export const withIdentity = (
  inventory: Inventory,
  configuredNodes: readonly ClusterNode[],
  ssh: RouteSettings,
  environment: Environment & { readonly hostName?: string },
): { readonly inventory: Inventory & { readonly id: string }; readonly nodeIds: readonly string[] } => {
  const routeTo = sshRoutes(ssh, environment.home);
  const idOf = ({ name, ssh: target, sshOptions, address, ports }: ClusterNode): string => {
    if (target === undefined) return hashOf([name, address, [...ports]]);
    return hashOf([name, target === THIS_HOST ? environment.hostName : routeTo(target, sshOptions)]);
  };
  const nodes = inventory.nodes.map((node) => ({ ...node, id: idOf(node) }));
  const watchedIds = new Set(nodes.map(({ id }) => id));
  const configuredIds = new Set(configuredNodes.map(idOf));
  const nodeIds = watchedIds.isSubsetOf(configuredIds) ? configuredIds : watchedIds;
  const ids = [...nodeIds, ...(inventory.isNamed ? [`name:${inventory.cluster}`] : [])];
  const id =
    findStoredClusterId(nodeIds, nameEntriesIn(ids), statePath(environment, 'recordings')) ??
    hashOf(ids.toSorted());
  return { inventory: { ...inventory, id, nodes }, nodeIds: ids };
};

/** Saves the cluster's node ids, so that its id survives a change of nodes. Call it when storing data under that id. */
export const saveClusterIdentity = ({ record: { directory, nodeIds } }: Pick<Config, 'record'>): void => {
  const { value, save } = openStateFile(`${directory}${NODES_SUFFIX}`, FORMAT);
  // A new id would win over the real one in a file that cannot be read, and later runs would no longer notice that.
  if (value === undefined && storedClustersIn(dirname(directory)).some(({ fault }) => fault)) return;
  const storedIds = new Set(value);
  // A run without a configuration file keeps the stored name, or a cluster of another name could take over the id.
  const newIds = new Set([
    ...nodeIds,
    ...(nameEntriesIn(nodeIds).length > 0 ? [] : nameEntriesIn(storedIds)),
  ]);
  if (storedIds.symmetricDifference(newIds).size > 0) save([...newIds]);
};
