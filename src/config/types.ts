/** The configuration that the program runs with: file, flags and defaults combined. Times are in ms. */

import type { CustomCommand } from '../model/actions/custom-command.ts';
import type { ThemeName } from '../model/appearance.ts';
import type { CheckSchedule } from '../model/cluster.ts';
import type { Problem } from '../model/config-problem.ts';
import type { Inventory } from '../model/inventory.ts';
import type { ServiceName, Topology } from '../model/topology.ts';
import type { Credentials, ProbeTls } from '../observe/checks/dial.ts';
import type { PrometheusConfig } from '../observe/prometheus/queries.ts';
import type { ConfigFile, NodeEntry } from './schema.ts';

/** A block of the file, where schema.ts describes each key. `Replacement` takes the place of the keys in `Replaced`. */
type Block<Name extends keyof ConfigFile, Replaced extends string = never, Replacement = unknown> = Readonly<
  Omit<ConfigFile[Name], Replaced> & Replacement
>;

type UiConfig = {
  readonly ascii: boolean;
  /** False with `--no-color`. */
  readonly color: boolean;
  readonly theme: ThemeName;
  readonly mouse: boolean;
  /** Write lines for a screen reader instead of drawing the screen. */
  readonly screenReader: boolean;
  /** For each command, the keys that replace its default ones. */
  readonly keys: ReadonlyMap<string, readonly string[]>;
  readonly banner?: string;
};

export type Config = {
  /** The file it was read from; absent when only flags were given. */
  readonly file?: string;
  /** All files that were read. A change to any of them changes the configuration. */
  readonly files: readonly string[];
  /** The skipped parts of an Ansible inventory, and the settings for removed commands or undiscovered services. */
  readonly notes?: readonly Problem[];
  /** The flags that chose this cluster, quoted for a shell. The commands that plasmatop prints repeat them. */
  readonly clusterFlags?: string;
  readonly cluster: string;
  readonly topology: Topology;
  /** No file describes the services, so they must be discovered. Until then, `topology` is the built-in one. */
  readonly needsDiscovery?: true;
  /** Units and patterns whose failure is no warning. */
  readonly ignoredUnits: readonly string[];
  readonly inventory: Inventory;
  /** The nodes as written in the file, without the defaults for all nodes. */
  readonly configuredNodeEntries?: readonly NodeEntry[];
  /** Only Prometheus knows the nodes. */
  readonly isFleet?: true;
  readonly prometheus?: PrometheusConfig;
  readonly poll: CheckSchedule;
  /** The files are read when the configuration is loaded. */
  readonly tls: ProbeTls;
  /** These secrets must never be displayed or written. */
  readonly credentials: ReadonlyMap<ServiceName, Credentials>;
  readonly ssh: Block<
    'ssh',
    'config' | 'options',
    { configFile?: string; connectTimeoutMs: number; options: readonly string[] }
  >;
  readonly ui: UiConfig;
  readonly notify: Block<'notify', 'command', { command: readonly string[] }>;
  readonly record: {
    /** Whether an open console records. `plasmatop record` always does. */
    readonly enabled: boolean;
    /** How many recorded hours are kept; never 0. */
    readonly hours: number;
    readonly directory: string;
    /** The ids of all nodes of the cluster, even if only some are watched, and its configured name; see identity.ts. */
    readonly nodeIds: readonly string[];
    /** See service-history.ts. The file is written even if recording is off. */
    readonly historyFile: string;
  };
  readonly readOnly: boolean;
  readonly audit: Block<'audit', 'file', { file: string }>;
  /** The operator's own commands. Their keys are in `ui.keys`. */
  readonly commands?: readonly CustomCommand[];
  /** Set only by the demo: what to try in its scenario. */
  readonly hint?: string;
  /** Set only by the demo: the scenarios that the palette can start. */
  readonly scenarios?: readonly string[];
};
