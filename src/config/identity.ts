/**
 * Gives nodes and clusters stable ids. A node's id is a hash of its name and its ssh route. A cluster's id is a hash of
 * its initial nodes and name, and is kept as long as its name and most of its nodes stay the same.
 */
import { createHash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import * as z from 'zod';
import { tryRead } from '../lib/try-read.ts';
import { type ClusterNode, type Inventory, THIS_HOST } from '../model/inventory.ts';
import { type Environment, statePath } from './paths.ts';
import { NO_OTHERS, readSafeText, saveState } from './safe-file.ts';
import { type RouteSettings, sshRoutes } from './ssh-route.ts';
import type { Config } from './types.ts';

/** The file `ID.nodes` in the recordings folder lists a cluster's node ids, and `name:NAME` if it has a set name. */
const NODES_SUFFIX = '.nodes';
const namesIn = (ids: Iterable<string>): readonly string[] => [...ids].filter((id) => id.startsWith('name:'));

const hashOf = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 16);

const nodeIdsIn = (file: string): ReadonlySet<string> => {
  const read = readSafeText(file, NO_OTHERS);
  const parsed = tryRead(() => ('text' in read ? z.array(z.string()).parse(JSON.parse(read.text)) : []));
  return new Set(parsed.ok ? parsed.value : []);
};

/**
 * Returns the id of the stored cluster that is most similar to these nodes. More than half of the nodes of each must be
 * in the other, so that neither a shared host nor watching both at once merges staging and production.
 */
const knownId = (nodeIds: ReadonlySet<string>, named: readonly string[], directory: string) => {
  const names = tryRead(() => readdirSync(directory).filter((name) => name.endsWith(NODES_SUFFIX)));
  const candidates = (names.ok ? names.value.toSorted() : []).flatMap((name) => {
    const stored = nodeIdsIn(join(directory, name));
    if (new Set([...named, ...namesIn(stored)]).size > 1) return [];
    const known = stored.difference(new Set(namesIn(stored)));
    const shared = known.intersection(nodeIds).size;
    const isSecondNode = shared === 1 && known.size + nodeIds.size === 3;
    if (2 * shared <= Math.max(known.size, nodeIds.size) && !isSecondNode) return [];
    return [{ id: basename(name, NODES_SUFFIX), likeness: shared / known.union(nodeIds).size }];
  });
  return candidates.toSorted((one, other) => other.likeness - one.likeness)[0]?.id;
};

/**
 * Gives the watched nodes and their cluster their ids. `written`: the nodes of the configuration file. If only some of
 * those are watched, the cluster is still that of all. Writes nothing.
 */
export const withIdentity = (
  watched: Inventory,
  written: readonly ClusterNode[],
  ssh: RouteSettings,
  environment: Environment & { readonly hostName?: string },
): { readonly inventory: Inventory & { readonly id: string }; readonly nodeIds: readonly string[] } => {
  const routeTo = sshRoutes(ssh, environment.home);
  const idOf = ({ name, ssh: target, sshOptions, address, ports }: ClusterNode): string => {
    if (target === undefined) return hashOf([name, address, [...ports]]);
    return hashOf([name, target === THIS_HOST ? environment.hostName : routeTo(target, sshOptions)]);
  };
  const nodes = watched.nodes.map((node) => ({ ...node, id: idOf(node) }));
  const own = new Set(nodes.map(({ id }) => id));
  const whole = new Set(written.map(idOf));
  const nodeIds = own.isSubsetOf(whole) ? whole : own;
  const ids = [...nodeIds, ...(watched.isNamed ? [`name:${watched.cluster}`] : [])];
  const id = knownId(nodeIds, namesIn(ids), statePath(environment, 'recordings')) ?? hashOf(ids.toSorted());
  return { inventory: { ...watched, id, nodes }, nodeIds: ids };
};

/** Saves the cluster's node ids, so that its id survives a change of nodes. Call it when storing data under that id. */
export const keepIdentity = ({ record: { directory, nodeIds } }: Pick<Config, 'record'>): void => {
  const file = `${directory}${NODES_SUFFIX}`;
  const stored = nodeIdsIn(file);
  // A run without a configuration file keeps the stored name, or a cluster of another name could take over the id.
  const next = new Set([...nodeIds, ...(namesIn(nodeIds).length > 0 ? [] : namesIn(stored))]);
  if (stored.symmetricDifference(next).size > 0) saveState(file, [...next]);
};
