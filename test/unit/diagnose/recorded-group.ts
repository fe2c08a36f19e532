/** Builds a group whose members give the recorded responses of a real program, at the addresses of the recording. */

import type { ProbeResult } from '../../../src/model/observation.ts';
import { knownSoftwareNamed, recordedResult } from '../../helpers/known-software.ts';
import { topologyFromYaml } from './shop.ts';
import { afterPolls, failingProbe, type World, worldWithTopology } from './world.ts';

export const SWITCHED_OVER = ['valkey-demoted', 'valkey-promoted'];
export const REPLICA_LOOP = ['valkey-loop-first', 'valkey-loop-second'];
export const SEPARATE_VAULTS = ['vault-separate-first', 'vault-separate-second'];
export const JOINED_VAULTS = ['vault-separate-first', 'vault-joined'];

/** The service is called db, and has the boot steps db-join and db-users. `settings` overrides its keys. */
export const recordedGroup = (program: string, nodeCount = 2, settings: object = {}): World => {
  const { title, checks, quorum, replication } = knownSoftwareNamed(program);
  const service = { name: 'db', title, unit: 'db.service', checks: checks.slice(-1), quorum, replication };
  const steps = ['db-join', 'db-users'].map((name) => ({
    name,
    title: name,
    unit: `${name}.service`,
    service: 'db',
  }));
  const firstBoot = {
    steps,
    chain: ['db.service', ...steps.map(({ unit }) => unit), 'multi-user.target'],
    ready: { unit: 'multi-user.target', title: 'Ready' },
  };
  const text = JSON.stringify({ name: 'x', services: [{ ...service, ...settings }], firstBoot });
  const world = worldWithTopology(topologyFromYaml(text), { nodes: nodeCount });
  const nodes = world.inventory.nodes.map((node, index) => ({ ...node, address: `10.77.0.1${index + 1}` }));
  return { ...world, inventory: { ...world.inventory, nodes } };
};

/** Polls for this many seconds. Each node answers with the fixture of that name, or is "refused". */
export const afterResponses = async (
  world: World,
  seconds: number,
  names: readonly string[],
): Promise<World> => {
  const results = new Map<string, ProbeResult>();
  for (const { id, node, spec } of world.targets) {
    const name = names[Number(node.at(-1)) - 1] ?? 'refused';
    results.set(id, name === 'refused' ? failingProbe(0, name) : await recordedResult(spec, name));
  }
  return afterPolls(world, seconds / 2, ({ id }, atMs) => {
    const result = results.get(id);
    return result && { ...result, atMs };
  });
};
