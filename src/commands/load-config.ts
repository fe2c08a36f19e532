/** Loads the configuration that the flags select, and discovers the services if it describes none. */
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { type LoadedConfig, loadConfig } from '../config/load.ts';
import type { LoadOptions } from '../config/load-inputs.ts';
import { requestedFile } from '../config/named-configs.ts';
import { candidateFiles } from '../config/paths.ts';
import type { Config } from '../config/types.ts';
import { pause } from '../lib/pause.ts';
import { formatProblems } from '../model/config-problem.ts';
import { sshFailureOf } from '../model/lookup.ts';
import type { SshPool } from '../observe/ssh/pool.ts';
import { type CommandContext, clusterFlagsOf, exitCode, Refusal, refusal, wrongConfig } from './command.ts';
import { openConnections, type SharedLogins } from './live.ts';

/** The folder that sd_booted(3) looks for. */
const BOOTED_BY_SYSTEMD = '/run/systemd/system';

/** Returns true if a flag or the environment names a configuration, or one exists in a default location. */
export const hasConfig = (context: CommandContext): boolean =>
  requestedFile(context.flags.config, context) !== undefined ||
  candidateFiles(context).some((path) => existsSync(path));

/**
 * Reads the configuration without throwing. For a reload, `configFile` is the file in use: searching again could switch
 * to another cluster while that file is missing for a moment.
 */
export const tryConfig = (
  { env, cwd, home, flags, stdout }: CommandContext,
  configFile?: string,
  discovered?: LoadOptions['discovered'],
  text?: string,
): LoadedConfig =>
  loadConfig({
    env,
    cwd,
    home,
    found: configFile,
    discovered,
    text,
    file: flags.config,
    nodes: flags.nodes,
    inventoryFile: flags.inventory,
    hostName: hostname(),
    // A script that has lost its configuration must neither act on the jump host nor call it healthy.
    orThisHost: stdout.isTTY === true && !('yes' in flags) && existsSync(BOOTED_BY_SYSTEMD),
    topologyFile: flags.topology,
    clusterFlags: clusterFlagsOf({ flags, env }),
    readOnly: flags['read-only'],
    insecure: flags.insecure,
    ascii: flags.ascii,
    color: flags['no-color'] ? false : undefined,
    // Ink's own variable, which other programs made with Ink use too.
    screenReader: flags['screen-reader'] || env.INK_SCREEN_READER === 'true' || undefined,
  });

/** Reads the configuration and prints its notes on stderr. Throws a `Refusal` that lists its problems. */
export const readConfig = (
  context: CommandContext,
  discovered?: LoadOptions['discovered'],
  text?: string,
): Config => {
  const loaded = tryConfig(context, undefined, discovered, text);
  if (!loaded.ok) throw wrongConfig(loaded.problems);
  // The call after a discovery reads the same files again, so it does not repeat their notes.
  const notes = discovered === undefined ? (loaded.config.notes ?? []) : [];
  for (const note of notes) context.stderr.write(`plasmatop: ${formatProblems([note])}\n`);
  if (!loaded.config.isFleet || context.takesFleet) return loaded.config;
  const remedy = 'choose the nodes with --nodes a,b,c';
  throw refusal('this configuration lists no nodes, only a Prometheus', remedy, exitCode.config);
};

const hasNoServices = (config: Config): boolean => config.topology.services.length === 0;

/** Returns the error text for an empty discovery, with the first ssh failure if there is one. */
const noServicesText = (connections: SshPool | undefined): string => {
  const failures = [...(connections?.states() ?? [])].flatMap(([node, connection]) => {
    const failure = sshFailureOf(connection);
    return failure === undefined ? [] : [`  ${node}  ${failure.detail}\n    ${failure.remedy}\n`];
  });
  return `plasmatop: no service was found on the nodes\n${failures[0] ?? '  describe the services in a topology file\n'}`;
};

/**
 * Reads the configuration, and discovers the services if needed. If none is found, prints why and retries until
 * `giveUp` is aborted (by default, at once) or all logins fail permanently. The topology is then empty. The
 * caller closes its `logins`.
 */
export const loadOrDiscoverConfig = async (
  context: CommandContext,
  giveUp = AbortSignal.abort(),
  logins?: SharedLogins,
): Promise<Config> => {
  const fileConfig = readConfig(context);
  if (!fileConfig.needsDiscovery) return fileConfig;
  const connections = logins ? logins.open(fileConfig) : openConnections(fileConfig, context);
  try {
    const { recallDiscovery } = await import('../discovery/last-result.ts');
    const last = recallDiscovery(fileConfig, context, { connections, signal: context.stopped }, 'any');
    if (last !== undefined && (await last.isValid)) return readConfig(context, last.discovered);
    const { RETRY_MS, discoverQuickly } = await import('./discover/find-services.ts');
    let config = readConfig(context, await discoverQuickly(fileConfig, connections, context));
    const firstErrorText = noServicesText(connections);
    if (hasNoServices(config)) context.stderr.write(firstErrorText);
    while (hasNoServices(config) && !giveUp.aborted) {
      if (connections?.hasGivenUp()) {
        if (noServicesText(connections) !== firstErrorText) context.stderr.write(noServicesText(connections));
        break;
      }
      await pause(RETRY_MS, giveUp);
      if (!giveUp.aborted)
        config = readConfig(context, await discoverQuickly(fileConfig, connections, context));
    }
    return config;
  } finally {
    if (logins === undefined) await connections?.close();
  }
};

/** Like `loadOrDiscoverConfig`, but throws a `Refusal` if no service is known. */
export const loadConfigWithServices = async (
  context: CommandContext,
  giveUp?: AbortSignal,
  logins?: SharedLogins,
): Promise<Config> => {
  const config = await loadOrDiscoverConfig(context, giveUp, logins);
  // The message is empty because a failed discovery has already printed its reason.
  if (hasNoServices(config)) throw new Refusal('', exitCode.config);
  return config;
};
