/** `plasmatop [watch]`: the console on the configured cluster, and on those to which the operator switches. */

import { clusterFiles } from '../../config/named-configs.ts';
import { formatProblems } from '../../model/config-problem.ts';
import { type CommandContext, defineCommand, wrongConfig } from '../command.ts';
import { consoleFlags, nodeArguments, nodes } from '../command-line/flags.ts';
import { readConfig, tryConfig } from '../load-config.ts';
import { runConsole } from './console.ts';
import { type ConfigLoader, followFiles } from './watch-files.ts';

const watch = async (context: CommandContext): Promise<number> => {
  const load: ConfigLoader = (configFile, discovered) => tryConfig(context, configFile, discovered);
  const loaded = load();
  if (!loaded.ok) throw wrongConfig(loaded.problems);
  const { config } = loaded;
  if (config.isFleet) {
    const { followFleet } = await import('./follow-fleet.ts');
    return runConsole(config, 'live', context, followFleet(load, context));
  }
  if (!config.needsDiscovery) return runConsole(config, 'live', context, (app) => followFiles(app, load));
  const { discoverInBackground } = await import('../discover/find-services.ts');
  const { EMPTY_DISCOVERY } = await import('../../discovery/to-topology.ts');
  return runConsole(
    readConfig(context, EMPTY_DISCOVERY),
    'live',
    context,
    discoverInBackground(load, context),
  );
};

/** Returns the context for the cluster in this file. The flags that describe another cluster must not apply to it. */
const contextFor = (file: string, context: CommandContext): CommandContext => {
  const {
    nodes: _nodes,
    inventory: _inventory,
    topology: _topology,
    insecure: _insecure,
    ...flags
  } = context.flags;
  return { ...context, flags: { ...flags, config: file } };
};

/** Returns the name by which the palette leads back to the first cluster, unless that is one of the named ones. */
const nameOfFirst = (first: CommandContext, named: ReadonlyMap<string, string>): string | undefined => {
  const loaded = tryConfig(first);
  if (!loaded.ok) return undefined;
  const { file, inventory } = loaded.config;
  const isWhole = (first.flags.nodes ?? first.flags.inventory ?? first.flags.topology) === undefined;
  const [name] = [...named].find(([, path]) => isWhole && path === file) ?? [];
  return name ?? (named.has(inventory.cluster) ? `${inventory.cluster} (as started)` : inventory.cluster);
};

/**
 * Opens one console after the other, as long as the operator switches between clusters. Each has its own app, so no
 * mark, dialog, password or action can reach the next.
 */
const watchFrom = async (first: CommandContext): Promise<number> => {
  const files = clusterFiles(first);
  const contexts = new Map([...files].map(([name, file]) => [name, contextFor(file, first)]));
  let current = files.size > 0 ? nameOfFirst(first, files) : undefined;
  if (current === undefined) return watch(first);
  contexts.set(current, first);
  for (;;) {
    const shown: string = current;
    const choose = (name: string): string | undefined => {
      const loaded = tryConfig(contexts.get(name) ?? first);
      if (!loaded.ok) return `${name} cannot be opened: ${formatProblems(loaded.problems.slice(0, 1))}`;
      current = name;
      return undefined;
    };
    const names = [...contexts.keys()].filter((name) => name !== shown);
    const code = await watch({ ...(contexts.get(shown) ?? first), otherClusters: { names, choose } });
    if (current === shown || first.stopped.aborted) return code;
  }
};

export const command = defineCommand({
  args: nodeArguments,
  flags: { ...nodes, ...consoleFlags },
  examples: [
    ['plasmatop', 'with the first plasmatop.yaml found; without one, this host'],
    ['plasmatop node01 node02 node03', 'without a configuration'],
    ['plasmatop --read-only', 'watch only; every action is refused'],
    ['plasmatop --view first-boot', 'while new nodes boot'],
    ['plasmatop | tee changes.log', 'without a terminal: one line per change'],
  ],
  run: (context) => watchFrom(context),
});
