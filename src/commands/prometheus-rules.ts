/** `plasmatop prometheus-rules`: prints the recording rules that make questions about thousands of nodes cheap. */
import { USUAL_NAMES } from '../config/credentials.ts';
import { recordingRules } from '../observe/prometheus/questions.ts';
import { defineCommand, exitCode } from './command.ts';
import { loadConfigFor } from './load-config.ts';

export const command = defineCommand({
  flags: {},
  examples: [
    ['plasmatop prometheus-rules > plasmatop.rules.yaml', 'for thousands of nodes; see docs/fleet.md'],
  ],
  exits: [
    ['0', 'printed'],
    ['78', 'wrong configuration'],
  ],
  takesFleet: true,
  run: async (context) => {
    const { prometheus = USUAL_NAMES, topology, cluster } = await loadConfigFor(context);
    context.stdout.write(recordingRules({ prometheus, topology, cluster }));
    return exitCode.ok;
  },
});
