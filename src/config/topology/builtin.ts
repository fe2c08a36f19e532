/** Provides PlasmaCloud's topology, which is plasmacloud.yaml. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatProblems } from '../../model/config-problem.ts';
import type { Topology } from '../../model/topology.ts';
import { loadTopology } from './load.ts';

/** The build inlines the topology as JSON, because parsing and validating the file would delay each start. */
declare const PLASMATOP_TOPOLOGY: string | undefined;

const readSource = (): Topology => {
  const path = join(import.meta.dirname, 'plasmacloud.yaml');
  const loaded = loadTopology({ path, text: readFileSync(path, 'utf8') });
  if (!loaded.ok) throw new Error(formatProblems(loaded.problems));
  return loaded.topology;
};

let builtin: Topology | undefined;

/** Returns the same object each time. Outside the built program, throws if the file has mistakes. */
export const builtinTopology = (): Topology => {
  builtin ??=
    typeof PLASMATOP_TOPOLOGY === 'string' ? (JSON.parse(PLASMATOP_TOPOLOGY) as Topology) : readSource();
  return builtin;
};
