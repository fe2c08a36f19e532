/**
 * Reads a topology file: parses the YAML, checks it against the schema, then checks its references. Either accepts it
 * as a whole or reports all problems.
 */

import type { Problem } from '../../model/problem.ts';
import type { Topology } from '../../model/topology.ts';
import { withCaches } from './caches.ts';
import { complete } from './complete.ts';
import { checkReferences } from './references.ts';
import { topologySchema } from './schema.ts';
import { parseYaml, sortProblems } from './source.ts';

export type LoadedTopology =
  | { readonly ok: true; readonly topology: Topology }
  | { readonly ok: false; readonly problems: readonly Problem[] };

/** Parses the text of a topology file. `path` only appears in problems; no file is read. Never throws. */
export const loadTopology = (source: { readonly path?: string; readonly text: string }): LoadedTopology => {
  const parsed = parseYaml({ file: source.path, text: source.text, schema: topologySchema });
  if (!parsed.ok) return parsed;
  const topology = withCaches(complete(parsed.value));
  const problems: Problem[] = [];
  checkReferences(topology, (path, message, remedy) => {
    problems.push(parsed.problemAt(path, message, remedy));
  });
  return problems.length === 0 ? { ok: true, topology } : { ok: false, problems: sortProblems(problems) };
};
