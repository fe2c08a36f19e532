/** `plasmatop [watch]`: the console on the configured cluster. */

import { defineCommand, wrongConfig } from '../command.ts';
import { consoleFlags, nodeArguments, nodes } from '../command-line/flags.ts';
import { readConfig, tryConfig } from '../load-config.ts';
import { runConsole } from './console.ts';
import { type ConfigLoader, followFiles } from './watch-files.ts';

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
  run: async (context) => {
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
  },
});
