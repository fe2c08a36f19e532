/** The inputs from which the configuration is built: the command line flags, the file and the topology. */

import { join, resolve } from 'node:path';
import type { Topology } from '../model/topology.ts';
import type { NodeFlags } from './inventory.ts';
import type { Environment } from './paths.ts';
import type { SafeText } from './safe-file.ts';
import type { ConfigFile, NodeEntry } from './schema.ts';
import type { Parsed } from './topology/parse-yaml.ts';
import type { Config } from './types.ts';

export type LoadOptions = Environment &
  NodeFlags & {
    /** `--config`. */
    readonly file?: string;
    /**
     * Path of the configuration that was found earlier, for a reload: no other file is searched for. `file` has
     * precedence.
     */
    readonly found?: string;
    /** Stands in for the contents of the file. The checks of its owner and of its trust still apply. */
    readonly text?: string;
    /** If neither a file nor a flag names nodes, this host is watched. */
    readonly orThisHost?: boolean;
    /** `--topology`: the path of a file, `plasmacloud` or `found`. */
    readonly topologyFile?: string;
    /** The result of discovery, where no file describes the nodes. */
    readonly discovered?: { readonly topology: Topology; readonly nodes: readonly NodeEntry[] };
    /** Set by `plasmatop trust`. The file needs neither trust nor nodes, which later flags may supply. */
    readonly isTrusting?: boolean;
    readonly clusterFlags?: Config['clusterFlags'];
    readonly readOnly?: boolean;
    readonly insecure?: boolean;
    readonly ascii?: boolean;
    readonly color?: boolean;
    readonly screenReader?: boolean;
  };

/** `needsTrust`: the file was found in the current folder, and was not named explicitly. */
export type ConfigSource = SafeText & { readonly path: string; readonly needsTrust: boolean };

export type ParsedConfigFile = Extract<Parsed<ConfigFile>, { readonly ok: true }>;

/** `path`: the topology's file; absent when it is built in. */
export type ChosenTopology = { readonly topology: Topology; readonly path?: string };

export const BUILTIN_TOPOLOGY_NAME = 'plasmacloud';

/** The default topology, whose services are discovered on the nodes. */
export const DISCOVERED_TOPOLOGY_NAME = 'found';

/** Returns true if the file lists nodes, but leaves their services to discovery. */
export const leavesServicesToDiscovery = (
  { topologyFile }: LoadOptions,
  { topology, nodes }: ConfigFile,
): boolean =>
  (topologyFile ?? topology ?? DISCOVERED_TOPOLOGY_NAME) === DISCOVERED_TOPOLOGY_NAME &&
  nodes?.every((node) => (node.services ?? node.ports) === undefined) === true;

/**
 * Resolves a path from the configuration or a flag: `~/` is the home directory, a relative path starts at `directory`.
 */
export const pathResolver =
  (directory: string, home: string) =>
  (path: string): string =>
    path === '~' || path.startsWith('~/') ? join(home, path.slice(1)) : resolve(directory, path);
