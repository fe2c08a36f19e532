/** Copies the files that discovery replaces: somebody may have corrected them, or written more than it can find. */
import { constants, copyFileSync, existsSync, readFileSync } from 'node:fs';
import { configSchema } from '../../config/schema.ts';
import { parseYaml } from '../../config/topology/source.ts';
import type { Problem } from '../../model/problem.ts';

const WRITTEN: readonly string[] = ['topology', 'nodes'];
const WRITTEN_OF_NODES: readonly string[] = ['name', 'address', 'services', 'ports'];

/**
 * The names of the settings that discovery does not write, for the whole cluster and for single nodes. There are none in
 * a text that is no valid configuration.
 */
const settingsOf = (text: string): readonly string[] => {
  const parsed = parseYaml({ text, schema: configSchema });
  if (!parsed.ok) return [];
  const { nodes = [] } = parsed.value;
  const common = Object.keys(parsed.value).filter((key) => !WRITTEN.includes(key));
  const ofNodes = nodes.flatMap(Object.keys).filter((key) => !WRITTEN_OF_NODES.includes(key));
  return [...common, ...new Set(ofNodes.map((key) => `${key} of nodes`))];
};

/** Never replaces an earlier copy. */
const copy = (path: string): string => {
  let old = `${path}.old`;
  for (let number = 2; existsSync(old); number += 1) old = `${path}.old${number}`;
  copyFileSync(path, old, constants.COPYFILE_EXCL);
  return old;
};

type Former =
  | { readonly ok: true; readonly lines: readonly string[] }
  | { readonly ok: false; readonly problem: Problem };

/** Copies each file that exists and has another text than the one to be written; returns the lines that say so. */
export const keepFormer = (files: readonly { readonly path: string; readonly text: string }[]): Former => {
  const lines: string[] = [];
  for (const { path, text } of files) {
    try {
      const former = existsSync(path) ? readFileSync(path, 'utf8') : text;
      if (former === text) continue;
      const settings = settingsOf(former);
      const lacks = settings.length > 0 ? `: take over what the new file lacks (${settings.join(', ')})` : '';
      lines.push(`kept ${copy(path)}${lacks}`);
    } catch (error) {
      const message = `cannot be copied: ${error instanceof Error ? error.message : String(error)}`;
      const remedy = 'choose another directory with --out DIR';
      return { ok: false, problem: { file: path, path: '', message, remedy } };
    }
  }
  return { ok: true, lines };
};
