/** `plasmatop [watch]`: the console on the configured cluster. */
import { formatProblems } from '../../model/problem.ts';
import { type CommandRun, exitCode } from '../context.ts';
import { configLoader } from '../load-config.ts';
import { followFiles } from './watch-files.ts';

export const watch: CommandRun = async (context) => {
  const load = await configLoader(context);
  const loaded = load();
  if (!loaded.ok) {
    context.stderr.write(`${formatProblems(loaded.problems)}\n`);
    return exitCode.config;
  }
  const { runConsole } = await import('./console.ts');
  const { config } = loaded;
  if (config.isFleet) {
    const { followFleet } = await import('./follow-fleet.ts');
    return runConsole(config, 'live', context, followFleet(load, context));
  }
  if (!config.isUndescribed) return runConsole(config, 'live', context, (app) => followFiles(app, load));
  const { showAsFound } = await import('../discover/find-services.ts');
  const { first, follow } = showAsFound(load, context);
  return runConsole(first(), 'live', context, follow);
};
