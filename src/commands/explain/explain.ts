/** `plasmatop explain [SERVICE]`: prints what the topology knows, and what a stop would do, without any connection. */

import { readText } from '../../config/read-text.ts';
import { builtinTopology } from '../../config/topology/builtin.ts';
import { loadTopology } from '../../config/topology/load.ts';
import { suggestName } from '../../config/topology/names.ts';
import type { Config } from '../../config/types.ts';
import { plainInventory } from '../../diagnose/what-if/all-well.ts';
import type { Topology } from '../../model/topology.ts';
import { type CommandContext, defineCommand, exitCode, refusal, wrongConfig } from '../command.ts';
import { text } from '../command-line/flags.ts';
import { hasConfig, loadConfigFor } from '../load-config.ts';
import { unitWords } from '../targets.ts';

/** The number of nodes to assume when no configuration names any. */
const NODES = 3;

const readTopology = (file: string): Topology => {
  const read = readText(file);
  if (!('text' in read)) {
    const remedy = 'name a file that can be read, or leave out --topology';
    throw wrongConfig([{ file, path: '', message: `cannot be read: ${read.reason}`, remedy }]);
  }
  const loaded = loadTopology({ path: file, text: read.text });
  if (!loaded.ok) throw wrongConfig(loaded.problems);
  return loaded.topology;
};

/** The topology of --topology, else that of the configuration with its nodes, else the built-in one. */
const chooseTopology = async (context: CommandContext): Promise<Pick<Config, 'topology' | 'inventory'>> => {
  const file = context.flags.topology;
  if (file === undefined && hasConfig(context)) return loadConfigFor(context);
  const topology = file === undefined || file === 'plasmacloud' ? builtinTopology() : readTopology(file);
  return { topology, inventory: plainInventory(topology, NODES) };
};

export const command = defineCommand({
  words: { usage: '[SERVICE]', type: text('SERVICE', 'service') },
  flags: {},
  examples: [
    ['plasmatop explain', 'all levels, services and first-boot steps'],
    ['plasmatop explain chainfire', 'one service: what it needs, what needs it, what a stop would do'],
  ],
  run: async (context) => {
    const { stdout, flags } = context;
    const { topology, inventory } = await chooseTopology(context);
    const { explainAll, explainService } = await import('./topology.ts');
    const options = { ascii: flags.ascii, inventory, columns: stdout.columns || Number.POSITIVE_INFINITY };
    const [name] = context.words;
    const text = name === undefined ? explainAll(topology, options) : explainService(topology, name, options);
    if (text === undefined) {
      throw refusal(`no service or step is called "${name}"`, suggestName(name ?? '', unitWords(topology)));
    }
    stdout.write(text.endsWith('\n') ? text : `${text}\n`);
    return exitCode.ok;
  },
});
