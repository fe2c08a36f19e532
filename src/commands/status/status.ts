/** `plasmatop status [--json]`: polls everything once, and reports the state as text and as exit code. */

import { type OnceOptions, pollOnce } from '../../app/poll-once.ts';
import type { Config } from '../../config/types.ts';
import type { Discovered } from '../../discovery/describe.ts';
import { localZone } from '../../lib/clock.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Links } from '../../observe/ssh/control.ts';
import { type CommandContext, defineCommand } from '../command.ts';
import { json, nodes, nodeWords } from '../command-line/flags.ts';
import { openLinks } from '../live.ts';
import { readConfig } from '../load-config.ts';
import { statusJson } from './json.ts';
import { statusText, VERDICT_EXITS } from './output.ts';

/**
 * Discovers and polls nodes that have no topology. Dependencies take longest to discover and matter only during a
 * fault, so an early poll runs without them. Its result is used only if the cluster is healthy.
 */
const discoverAndPoll = async (
  fileConfig: Config,
  links: Links | undefined,
  context: CommandContext,
  poll: (config: Config, options?: Partial<OnceOptions>) => Promise<Cluster>,
): Promise<Cluster> => {
  const { search } = await import('../discover/find-services.ts');
  let earlyResult: Cluster | undefined;
  const isHealthy = async (discovered: Discovered): Promise<boolean> => {
    const problemController = new AbortController();
    const stopped = AbortSignal.any([context.stopped, problemController.signal]);
    const onProblem = () => problemController.abort();
    const cluster = await poll(readConfig(context, discovered), { stopped, onTrouble: onProblem });
    if (!stopped.aborted && cluster.headline.verdict === 'ok' && cluster.causes.length === 0)
      earlyResult = cluster;
    return earlyResult !== undefined;
  };
  const discovered = await search(fileConfig, links, context, isHealthy);
  return earlyResult ?? poll(readConfig(context, discovered));
};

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
    const fileConfig = readConfig(context);
    if (fileConfig.isFleet && fileConfig.prometheus !== undefined)
      return (await import('./fleet.ts')).fleetStatus(fileConfig, fileConfig.prometheus, context);
    // The search and the poll share one login.
    const links = openLinks(fileConfig, context);
    try {
      const onFault = (fault: string) => context.stderr.write(`plasmatop: ${fault}\n`);
      const poll = (config: Config, options?: Partial<OnceOptions>) =>
        pollOnce(config, links, { ...context, onFault, ...options });
      // The rest of the program loads while ssh logs in.
      void links?.preflight({ interactive: false, write: () => {}, signal: context.stopped });
      const cluster = fileConfig.needsDiscovery
        ? await discoverAndPoll(fileConfig, links, context, poll)
        : await poll(fileConfig);
      context.stdout.write(
        context.flags.json ? statusJson(cluster) : statusText(cluster, localZone(cluster.atMs)),
      );
      return VERDICT_EXITS[cluster.headline.verdictWithoutMaintenance ?? cluster.headline.verdict];
    } finally {
      await links?.close();
    }
  },
});
