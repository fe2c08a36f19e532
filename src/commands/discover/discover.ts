/** `plasmatop discover`: reads what runs on the nodes, and writes it as a topology and a configuration. */

import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parse } from 'yaml';
import { CONFIG_FILE } from '../../config/paths.ts';
import type { NodeEntry } from '../../config/schema.ts';
import { inlineYaml } from '../../config/topology/parse-yaml.ts';
import type { Config } from '../../config/types.ts';
import { type DiscoveryResult, discoveryGaps } from '../../discovery/discovery-result.ts';
import { configurationText, topologyText } from '../../discovery/render-yaml.ts';
import { gapSentence } from '../../model/blind-spot.ts';
import { DEFAULT_CLUSTER_NAME } from '../../model/inventory.ts';
import { shellQuote, withClusterFlags } from '../../model/text/shell-quote.ts';
import { type CommandContext, defineCommand, exitCode, refusal } from '../command.ts';
import { directory, nodes, text } from '../command-line/flags.ts';
import { hasConfig, readConfig } from '../load-config.ts';
import { trustWritten } from '../trust.ts';
import { differences } from './differences.ts';
import { discoverThoroughly } from './find-services.ts';
import { KEPT_SETTINGS, salvageConfig } from './salvage.ts';
import { checkDestination, saveFile } from './save.ts';

const TOPOLOGY_FILE = 'topology.yaml';
const DOCTOR_ADVICE = 'for the reason, run: plasmatop doctor';

const flags = {
  ...nodes,
  cluster: { type: text('NAME'), help: 'name of the cluster' },
  out: {
    type: directory,
    help: 'where to write topology.yaml and plasmatop.yaml (default: here); - prints them',
  },
  force: { help: 'replace the files, even invalid ones, and keep them as .old' },
  diff: { help: 'write nothing; print how the cluster differs from its topology' },
} as const;

/** The lines of a configuration that its replacement keeps. */
const keptSettings = (configText: string): string =>
  Object.entries<unknown>(parse(configText) ?? {})
    .filter(([key]) => KEPT_SETTINGS.includes(key))
    .map(([key, value]) => `${key}: ${inlineYaml(value)}\n`)
    .join('');

/** Returns the configured settings of each node, and the user of `ops@node01`. */
const nodeSettings = ({ inventory, configuredNodeEntries }: Config): readonly NodeEntry[] =>
  inventory.nodes.map(({ name, address, ssh = address }) => ({
    ...(configuredNodeEntries?.find((entry) => entry.name === name) ?? { name }),
    ...(ssh !== address && { ssh }),
  }));

type Context = CommandContext<typeof flags>;

/** Prints what discovery could not read. */
const warnOfGaps = (discovery: DiscoveryResult, config: Config, { stderr }: Context): void => {
  for (const gap of discoveryGaps(discovery)) stderr.write(`plasmatop: ${gapSentence(gap)}\n`);
  for (const { name } of config.inventory.nodes) {
    if (discovery.nodes.some(({ node }) => node === name)) continue;
    const problem = `${name} could not be read, so the file lists no services for it`;
    stderr.write(`plasmatop: ${problem}; ${withClusterFlags(DOCTOR_ADVICE, config.clusterFlags)}\n`);
  }
};

/** Saves the topology and the configuration or, with `--out -`, prints them. */
const writeFiles = (
  discovery: DiscoveryResult,
  config: Config,
  context: Context,
  salvagedText?: string,
): void => {
  const { stdout, cwd } = context;
  const { out = '.', force = false, cluster = DEFAULT_CLUSTER_NAME } = context.flags;
  const configPath = resolve(cwd, out, CONFIG_FILE);
  const currentConfigPath = config.file === undefined ? undefined : resolve(cwd, config.file);
  const keptLines =
    currentConfigPath === configPath ? keptSettings(salvagedText ?? readFileSync(configPath, 'utf8')) : '';
  const files = {
    [TOPOLOGY_FILE]: topologyText(discovery, cluster),
    [CONFIG_FILE]: `${configurationText(discovery, TOPOLOGY_FILE, nodeSettings(config))}${keptLines}`,
  };
  if (out === '-') {
    stdout.write(Object.values(files).join('---\n'));
    return;
  }
  for (const [name, text] of Object.entries(files)) {
    for (const line of saveFile(resolve(cwd, out, name), text, force)) stdout.write(`${line}\n`);
  }
  trustWritten(configPath, context);
  const nextStep =
    currentConfigPath === undefined || currentConfigPath === configPath
      ? `run: plasmatop --config ${shellQuote(configPath)}`
      : // The new file has no other settings, such as those of ssh and TLS.
        `copy the topology and the nodes of the new plasmatop.yaml into ${config.file}`;
  stdout.write(`next: review and correct the files, then ${nextStep}\n`);
};

const discover = async (context: Context): Promise<number> => {
  const { stdout, cwd, stopped } = context;
  const { out = '.', force = false, diff } = context.flags;
  // The destination is checked first, so that half a minute of discovery is not wasted.
  const writesFiles = !diff && out !== '-';
  if (writesFiles)
    for (const name of [TOPOLOGY_FILE, CONFIG_FILE]) checkDestination(resolve(cwd, out, name), force);

  if ((context.flags.nodes ?? context.flags.inventory) === undefined && !hasConfig(context)) {
    const remedy = 'name them with --nodes a,b,c or --inventory FILE; this host is --nodes this-host';
    throw refusal('no configuration names the nodes', remedy, exitCode.config);
  }
  const salvagedText =
    force && writesFiles ? salvageConfig(resolve(cwd, out, CONFIG_FILE), context) : undefined;
  const config = readConfig({ ...context, takesFleet: true }, undefined, salvagedText);
  const discovery = await discoverThoroughly(config, context);
  if (stopped.aborted) return exitCode.ok;
  if (discovery === undefined)
    throw refusal('no node could be read over ssh', DOCTOR_ADVICE, exitCode.unavailable);
  warnOfGaps(discovery, config, context);
  if (diff) {
    const lines = differences(config, discovery);
    stdout.write(lines.length === 0 ? 'no differences\n' : `${lines.join('\n')}\n`);
    return lines.length === 0 ? exitCode.ok : exitCode.degraded;
  }
  writeFiles(discovery, config, context, salvagedText);
  return exitCode.ok;
};

export const command = defineCommand({
  flags,
  sections: [
    {
      title: 'Where the nodes come from',
      rows: [
        ['--nodes', 'the listed nodes; each name is also the address and the ssh destination'],
        ['--inventory', 'its hosts, with their groups as tags'],
        ['a configuration', 'its nodes, with its settings for ssh and TLS'],
      ],
    },
  ],
  examples: [
    ['plasmatop discover --nodes node01,node02,node03', 'takes half a minute; changes nothing on the nodes'],
    ['plasmatop discover --diff', 'new services, moved ports and connections that the topology lacks'],
  ],
  exits: [
    ['0', 'written; with --diff: no differences'],
    ['1', 'with --diff: there are differences'],
    ['69', 'no node could be read over ssh'],
    ['73', 'a file exists already, or cannot be written'],
  ],
  run: discover,
});
