/** `plasmatop status [--json]`: polls everything once, and reports the state as text and as exit code. */

import { type OnceOptions, pollOnce } from '../../app/poll-once.ts';
import type { Config } from '../../config/types.ts';
import { localZone } from '../../lib/clock.ts';
import { defineCommand } from '../command.ts';
import { json, nodes, nodeWords } from '../command-line/flags.ts';
import { openLinks } from '../live.ts';
import { readConfig } from '../load-config.ts';
import { statusJson } from './json.ts';
import { statusText, verdictExit } from './output.ts';

export const command = defineCommand({
  words: nodeWords,
  flags: { ...nodes, ...json },
  examples: [
    ['plasmatop status', 'summary, services, causes and next steps'],
    ['plasmatop status --json | jq -r .headline.sentence', 'only the summary'],
  ],
  exits: [
    ['0', 'ok, or only maintenance'],
    ['1', 'degraded, starting or late'],
    ['2', 'down or blocked'],
    ['3', 'unknown'],
  ],
  takesFleet: true,
  run: async (context) => {
    const written = readConfig(context);
    if (written.isFleet && written.prometheus !== undefined)
      return (await import('./fleet.ts')).fleetStatus(written, written.prometheus, context);
    // The search and the poll share one login.
    const links = openLinks(written, context);
    try {
      const onFault = (fault: string) => context.stderr.write(`plasmatop: ${fault}\n`);
      const poll = (config: Config, options?: Partial<OnceOptions>) =>
        pollOnce(config, links, { ...context, onFault, ...options });
      // The rest of the program loads while ssh logs in.
      void links?.preflight({ interactive: false, write: () => {}, signal: context.stopped });
      await links?.underWay();
      const cluster = written.needsDiscovery
        ? await (await import('./undescribed.ts')).pollUndescribed(written, links, context, poll)
        : await poll(written);
      context.stdout.write(
        context.flags.json ? statusJson(cluster) : statusText(cluster, localZone(cluster.atMs)),
      );
      return verdictExit(cluster.headline.verdictWithoutMaintenance ?? cluster.headline.verdict);
    } finally {
      await links?.close();
    }
  },
});
