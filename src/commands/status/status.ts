/** `plasmatop status [--json]`: polls everything once, and reports the state as text and as exit code. */

import { pollUntilSettled, type SettleOptions } from '../../app/settle.ts';
import type { Config } from '../../config/types.ts';
import {
  reportedVerdict,
  reportedVerdictWithoutMaintenance,
} from '../../diagnose/summary/reported-verdict.ts';
import type { RecalledDiscovery } from '../../discovery/last-result.ts';
import type { DiscoveredTopology } from '../../discovery/to-topology.ts';
import { localZone } from '../../lib/clock.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { SshPool } from '../../observe/ssh/pool.ts';
import { type CommandContext, defineCommand } from '../command.ts';
import { json, nodes, target } from '../command-line/flags.ts';
import { openConnections } from '../live.ts';
import { readConfig } from '../load-config.ts';
import { statusJson } from './json.ts';
import { selectInstances, selectionText, serviceArguments } from './services.ts';
import { statusText, VERDICT_EXITS } from './text.ts';

type Poll = (config: Config, options?: Partial<SettleOptions>) => Promise<Cluster>;

/** Polls these services. Gives up at the first problem, and then resolves with undefined. */
const pollIfHealthy = async (
  discovered: DiscoveredTopology,
  context: CommandContext,
  poll: Poll,
): Promise<Cluster | undefined> => {
  const problemController = new AbortController();
  const stopped = AbortSignal.any([context.stopped, problemController.signal]);
  const onProblem = () => problemController.abort();
  const cluster = await poll(readConfig(context, discovered), { stopped, onProblem });
  const isHealthy = !stopped.aborted && reportedVerdict(cluster) === 'ok' && cluster.causes.length === 0;
  return isHealthy ? cluster : undefined;
};

/**
 * Polls the services of the last discovery while the nodes are compared with it, so that both share their round trips.
 * Resolves with undefined if a node has changed, or if a problem needs a newer discovery.
 */
const pollKnownServices = async (
  { discovered, isRecent, isValid }: RecalledDiscovery,
  context: CommandContext,
  poll: Poll,
): Promise<Cluster | undefined> => {
  const change = new AbortController();
  void isValid.then((isUnchanged) => isUnchanged || change.abort());
  const stopped = AbortSignal.any([context.stopped, change.signal]);
  const cluster = await (isRecent
    ? poll(readConfig(context, discovered), { stopped })
    : pollIfHealthy(discovered, { ...context, stopped }, poll));
  return (await isValid) ? cluster : undefined;
};

/**
 * Discovers and polls nodes that have no topology. Dependencies take longest to discover and matter only during a
 * fault, so an early poll runs without them, or with those of an old run. Its result is used only if the cluster is
 * healthy. A recent result needs no early poll.
 */
const discoverAndPoll = async (
  fileConfig: Config,
  connections: SshPool | undefined,
  context: CommandContext,
  poll: Poll,
): Promise<Cluster> => {
  const { recallDiscovery } = await import('../../discovery/last-result.ts');
  const known = recallDiscovery(fileConfig, context, { connections, signal: context.stopped }, 'health-only');
  const knownCluster = known && (await pollKnownServices(known, context, poll));
  if (knownCluster) return knownCluster;
  const { discoverQuickly } = await import('../discover/find-services.ts');
  let earlyPoll: Promise<Cluster | undefined> | undefined;
  const isHealthy = async (services: DiscoveredTopology): Promise<boolean> => {
    // If this poll throws, so does the last one.
    earlyPoll = pollIfHealthy(services, context, poll).catch(() => undefined);
    return (await earlyPoll) !== undefined;
  };
  // With known services, the early poll has already found a problem.
  const hasPolledKnownServices = await known?.isValid;
  const discovered = await discoverQuickly(
    fileConfig,
    connections,
    context,
    hasPolledKnownServices ? undefined : isHealthy,
  );
  return (await earlyPoll) ?? poll(readConfig(context, discovered));
};

/** Arguments that name nodes mean the same as `--nodes`. */
const withNodes = (context: CommandContext, names: readonly string[]): CommandContext =>
  names.length === 0
    ? context
    : { ...context, flags: { ...context.flags, nodes: [context.flags.nodes ?? [], names].flat().join(',') } };

/** Prints the state of the cluster or of the named services, and returns the exit code. */
const report = (
  cluster: Cluster,
  serviceArgs: readonly string[],
  { flags, stdout }: CommandContext,
): number => {
  const zone = localZone(cluster.atMs);
  // Without any service, the state of the cluster says why none was found.
  if (serviceArgs.length === 0 || cluster.services.size === 0) {
    stdout.write(flags.json ? statusJson(cluster) : statusText(cluster, zone));
    return VERDICT_EXITS[reportedVerdictWithoutMaintenance(cluster) ?? reportedVerdict(cluster)];
  }
  const selection = selectInstances(cluster, serviceArgs);
  stdout.write(flags.json ? statusJson(cluster, selection) : selectionText(cluster, selection, zone));
  return VERDICT_EXITS[selection.verdict];
};

export const command = defineCommand({
  args: { usage: '[NODE…] [SERVICE…]', type: target, many: true },
  flags: { ...nodes, ...json },
  examples: [
    ['plasmatop status', 'summary, services, causes and next steps'],
    ['plasmatop status chainfire', 'one service on all its nodes; its state decides the exit code'],
    ['plasmatop status --json | jq -r .headline.summary', 'only the summary'],
  ],
  exits: [
    ['0', 'ok, or only maintenance'],
    ['1', 'degraded, starting or late'],
    ['2', 'down or blocked'],
    ['3', 'unknown, or an anomaly: the header does not say "healthy"'],
  ],
  reportsByExitCode: true,
  takesFleet: true,
  run: async (commandContext) => {
    const serviceArgs = serviceArguments(commandContext, commandContext.args);
    const context = withNodes(
      commandContext,
      commandContext.args.filter((arg) => !serviceArgs.includes(arg)),
    );
    const fileConfig = readConfig(context);
    if (fileConfig.isFleet && fileConfig.prometheus !== undefined)
      return (await import('./fleet.ts')).fleetStatus(fileConfig, fileConfig.prometheus, context);
    // The search and the poll share one login.
    const connections = openConnections(fileConfig, context);
    try {
      const onFault = (fault: string) => context.stderr.write(`plasmatop: ${fault}\n`);
      const poll = (config: Config, options?: Partial<SettleOptions>) =>
        pollUntilSettled(config, connections, { ...context, onFault, ...options });
      // The rest of the program loads while ssh logs in.
      void connections?.preflight({ interactive: false, write: () => {}, signal: context.stopped });
      const cluster = fileConfig.needsDiscovery
        ? await discoverAndPoll(fileConfig, connections, context, poll)
        : await poll(fileConfig);
      return report(cluster, serviceArgs, context);
    } finally {
      await connections?.close();
    }
  },
});
