/** `plasmatop prometheus-rules`: prints the recording rules that make questions about thousands of nodes cheap. */
import { USUAL_NAMES } from '../config/credentials.ts';
import { recordingRules } from '../observe/prometheus/questions.ts';
import { type CommandRun, exitCode } from './context.ts';
import { loadConfigFor } from './load-config.ts';

export const prometheusRules: CommandRun = async (context) => {
  const config = await loadConfigFor(context);
  if (!config) return exitCode.config;
  const { prometheus = USUAL_NAMES, topology, cluster } = config;
  context.stdout.write(recordingRules({ prometheus, topology, cluster }));
  return exitCode.ok;
};
