/** `plasmatop status [--json]`: polls everything once, and reports the state as text and as exit code. */

import { pollOnce } from '../../app/poll-once.ts';
import { booleanFlag, type CommandRun, exitCode } from '../context.ts';
import { readConfig, withFoundServices } from '../load-config.ts';
import { openLinks } from '../open-links.ts';
import { statusJson, statusText, verdictExit } from './output.ts';

export const status: CommandRun = async (context) => {
  const written = await readConfig(context);
  if (!written) return exitCode.config;
  if (written.isFleet && written.prometheus !== undefined)
    return (await import('./fleet.ts')).fleetStatus(written, written.prometheus, context);
  // The search and the poll share one login.
  const links = await openLinks(written, context);
  try {
    const config = await withFoundServices(written, links, context);
    if (!config) return exitCode.config;
    const { cluster, facts } = await pollOnce(config, links, {
      ...context,
      onFault: (fault) => context.stderr.write(`plasmatop: ${fault}\n`),
    });
    const format = booleanFlag(context, 'json') ? statusJson : statusText;
    context.stdout.write(format(cluster, config.inventory, config.topology, facts));
    return verdictExit(cluster.headline.verdict);
  } finally {
    await links?.close();
  }
};
