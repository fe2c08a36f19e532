/** Finds, reads and checks the configuration, and combines file, flags and defaults. Never throws. */

import { basename, dirname } from 'node:path';
import type { Problem } from '../model/config-problem.ts';
import { THIS_HOST } from '../model/inventory.ts';
import type { AssembledConfig } from './assemble.ts';
import { assembleConfig } from './assemble.ts';
import { nodesFromFlags } from './inventory.ts';
import type { ChosenTopology, ConfigSource, LoadOptions, ParsedConfigFile } from './load-inputs.ts';
import {
  BUILTIN_TOPOLOGY_NAME,
  DISCOVERED_TOPOLOGY_NAME,
  leavesServicesToDiscovery,
  pathResolver,
} from './load-inputs.ts';
import { clusterNames, requestedFile, requestedFiles } from './named-configs.ts';
import { candidateFiles, knownFolders } from './paths.ts';
import { createSafeFileReader, ONLY_SELF_AND_ROOT, readSafeText } from './safe-file.ts';
import { configSchema } from './schema.ts';
import { builtinTopology } from './topology/builtin.ts';
import { loadCustomSoftware } from './topology/known-software.ts';
import { loadTopology } from './topology/load.ts';
import { suggestName } from './topology/names.ts';
import { type LoadFailure, loadFailure, parseYaml } from './topology/parse-yaml.ts';
import { trustState } from './trust.ts';
import type { Config } from './types.ts';

export type LoadedConfig = { readonly ok: true; readonly config: Config } | LoadFailure;

/** Returns the configuration, or everything that is wrong with it. */
export const loadConfig = (options: LoadOptions): AssembledConfig => {
  const search = findFile(options);
  if (!search.ok) return search;
  const file = search.file && { ...search.file, text: options.text ?? search.file.text };
  const hasNoNodeSource = (file ?? options.nodes ?? options.inventoryFile) === undefined;
  const selection = nodesFromFlags(hasNoNodeSource ? { ...options, nodes: THIS_HOST } : options);
  if ('message' in selection) return { ok: false, problems: [selection] };

  const parsed =
    file === undefined ? undefined : parseYaml({ ...file, file: file.path, schema: configSchema });
  if (parsed?.ok === false) return parsed;
  const softwareProblems = loadCustomSoftware(knownFolders(options));
  if (softwareProblems.length > 0) return { ok: false, problems: softwareProblems };

  // A topology that was written since the discovery replaces the discovered one.
  const effectiveOptions =
    parsed?.value.nodes === undefined || leavesServicesToDiscovery(options, parsed.value)
      ? options
      : { ...options, discovered: undefined };
  const topology = chooseTopology(effectiveOptions, parsed, file);
  if (!topology.ok) return topology;
  const loaded = assembleConfig(effectiveOptions, selection, topology, parsed, file);
  if (!loaded.ok || parsed === undefined || !file?.needsTrust) return loaded;
  const { riskySettings } = loaded.trust;
  const state = riskySettings.length === 0 ? 'trusted' : trustState(file.path, loaded.trust, options);
  if (state === 'trusted') return loaded;
  const reason = state === 'new' ? 'is not trusted yet' : 'has changed since it was trusted';
  const remedy = 'read it and the files that it names; if you trust them: plasmatop trust';
  const problems = riskySettings.map(({ at, does: effect }) =>
    parsed.problemAt(at, `${effect}, but this configuration of the current folder ${reason}`, remedy),
  );
  return loadFailure(problems);
};

const refusal = (message: string, remedy: string, file?: string): LoadFailure =>
  loadFailure([{ file, path: '', message, remedy }]);

const unreadableFile = (options: LoadOptions, path: string, reason: string): LoadFailure => {
  const [, ...namedPaths] = options.found === undefined ? requestedFiles(options.file, options) : [];
  if (namedPaths.length > 0 && reason === 'no such file') {
    const names = clusterNames(options);
    const remedy =
      names.length > 0
        ? suggestName(basename(path), names)
        : `write one of these files, or give a path such as ./${basename(path)}.yaml`;
    return refusal(
      `no configuration is called ${basename(path)}; looked for ${namedPaths.join(', ')}`,
      remedy,
    );
  }
  const remedy =
    reason === 'permission denied'
      ? `make ${path} readable, or name another file with --config`
      : 'name a configuration with --config, or write one there';
  return refusal(`cannot be read: ${reason}`, remedy, path);
};

const findFile = (
  options: LoadOptions,
): { readonly ok: true; readonly file?: ConfigSource } | LoadFailure => {
  const requestedPath = requestedFile(options.file, options);
  const fixedPath = options.found ?? requestedPath;
  const [currentFolderPath = '', ...standardPaths] = candidateFiles(options);
  const candidates = fixedPath === undefined ? [currentFolderPath, ...standardPaths] : [fixedPath];
  for (const path of candidates) {
    // A configuration can run programs. So one of another user is used only if it was named explicitly.
    const content = readSafeText(path, requestedPath === undefined ? ONLY_SELF_AND_ROOT : 'any');
    if ('text' in content) {
      const needsTrust = requestedPath === undefined && !standardPaths.includes(path) && !options.isTrusting;
      return { ok: true, file: { ...content, path, needsTrust } };
    }
    if ('fault' in content)
      return refusal(
        `${content.fault}: not used`,
        content.remedy ?? `if you trust it: --config ${path}`,
        path,
      );
    // A file that exists but cannot be read must not be skipped: the next one may be for another cluster.
    if (fixedPath !== undefined || content.reason !== 'no such file')
      return unreadableFile(options, path, content.reason);
  }
  if ((options.nodes ?? options.inventoryFile) !== undefined || options.orThisHost) return { ok: true };
  return refusal(
    `no configuration found; looked for ${candidates.join(', ')}`,
    'name nodes ("plasmatop node01 node02", --nodes a,b,c, --nodes this-host or --inventory FILE), or try "plasmatop demo"',
  );
};

const chooseTopology = (
  options: LoadOptions,
  parsed: ParsedConfigFile | undefined,
  file: ConfigSource | undefined,
): (ChosenTopology & { readonly ok: true }) | LoadFailure => {
  const flag = options.topologyFile;
  const setting = parsed?.value.topology;
  const nameOrPath = flag ?? setting ?? BUILTIN_TOPOLOGY_NAME;
  if (nameOrPath === BUILTIN_TOPOLOGY_NAME || nameOrPath === DISCOVERED_TOPOLOGY_NAME)
    return { ok: true, topology: options.discovered?.topology ?? builtinTopology() };

  const problems: Problem[] = [];
  const isFromConfigFile = flag === undefined && file !== undefined && parsed !== undefined;
  const resolvePath = pathResolver(isFromConfigFile ? dirname(file.path) : options.cwd, options.home);
  const files = createSafeFileReader(
    resolvePath,
    isFromConfigFile ? file.owners : 'any',
    (at, detail, remedy) => {
      const message = `topology ${detail}`;
      problems.push(
        isFromConfigFile
          ? parsed.problemAt(at, message, remedy)
          : { file: '--topology', path: '', message, remedy },
      );
    },
  );
  const remedy = `write ${BUILTIN_TOPOLOGY_NAME} for the built-in one, or the path of a topology file`;
  const text = files.read(nameOrPath, ['topology'], { remedy });
  if (text === undefined) return { ok: false, problems };
  const path = resolvePath(nameOrPath);
  const loaded = loadTopology({ path, text });
  return loaded.ok ? { ...loaded, path } : loaded;
};
