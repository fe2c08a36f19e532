/** Loads the configuration that the flags select, or prints its problems. */
import type { LoadedConfig, LoadOptions } from '../config/load.ts';
import type { Config } from '../config/types.ts';
import { sshFailureOf } from '../model/lookup.ts';
import { formatProblems } from '../model/problem.ts';
import type { Links } from '../observe/ssh/control.ts';
import type { CommandName } from './command-line/command-table.ts';
import { booleanFlag, type CommandContext, stringFlag } from './context.ts';
import { openLinks } from './open-links.ts';

/**
 * Returns a function that reads the configuration each time it is called; `file` overrides `--config`. If no flag names
 * a file, `found` is the one in use: a new search could switch to another cluster while that file is missing for a
 * moment.
 */
export const configLoader = async (
  context: CommandContext,
  file?: string,
): Promise<(found?: string, discovered?: LoadOptions['discovered']) => LoadedConfig> => {
  const { loadConfig } = await import('../config/load.ts');
  const { env, cwd, home } = context;
  const config = file ?? stringFlag(context, 'config');
  const nodes = context.invocation.command === 'demo' ? undefined : stringFlag(context, 'nodes');
  const topologyFile = stringFlag(context, 'topology');
  return (found, discovered) =>
    loadConfig({
      env,
      cwd,
      home,
      ...(config !== undefined && { file: config }),
      ...(found !== undefined && { found }),
      discovered,
      ...(nodes !== undefined && { nodes }),
      ...(topologyFile !== undefined && { topologyFile }),
      ...(booleanFlag(context, 'read-only') && { readOnly: true }),
      ...(booleanFlag(context, 'insecure') && { insecure: true }),
      ...(booleanFlag(context, 'ascii') && { ascii: true }),
      ...(booleanFlag(context, 'no-color') && { color: false }),
      // Ink's own variable, which other programs made with Ink use too.
      ...((booleanFlag(context, 'screen-reader') || env.INK_SCREEN_READER === 'true') && {
        screenReader: true,
      }),
    });
};

/** Commands that need no nodes, or ask Prometheus themselves. */
const FOR_FLEETS: readonly CommandName[] = ['status', 'doctor', 'audit', 'prometheus-rules'];

const accepted = (loaded: LoadedConfig, { stderr, invocation }: CommandContext): Config | undefined => {
  if (!loaded.ok) stderr.write(`${formatProblems(loaded.problems)}\n`);
  else if (!loaded.config.isFleet || FOR_FLEETS.includes(invocation.command)) return loaded.config;
  else
    stderr.write(
      'plasmatop: only Prometheus knows the nodes of this configuration\n  name those that are meant: --nodes a,b,c\n',
    );
  return undefined;
};

/** The configuration as it is written; undefined after its problems were printed. `file` overrides `--config`. */
export const readConfig = async (context: CommandContext, file?: string): Promise<Config | undefined> =>
  accepted((await configLoader(context, file))(), context);

/**
 * Adds the services that are found on nodes which nothing describes. There are none if no node could be asked.
 * Undefined after the problems of the result were printed.
 */
export const withFoundServices = async (
  config: Config,
  links: Links | undefined,
  context: CommandContext,
): Promise<Config | undefined> => {
  if (!config.isUndescribed) return config;
  const { findOnce } = await import('./discover/find-services.ts');
  const discovered = await findOnce(config, links, context);
  if (discovered === undefined) return config;
  return accepted((await configLoader(context))(undefined, discovered), context);
};

const isEmpty = (config: Config | undefined): boolean => config?.topology.services.length === 0;

/** Why no service is known, in lines for the operator. */
const noServices = (links: Links | undefined): string => {
  const failures = [...(links?.states() ?? [])].flatMap(([node, link]) => {
    const failure = sshFailureOf(link);
    return failure === undefined ? [] : [`  ${node}  ${failure.detail}\n    ${failure.remedy}\n`];
  });
  return `plasmatop: no service was found on the nodes\n${failures[0] ?? '  describe them in a topology file\n'}`;
};

/**
 * The configuration with the services of its nodes; undefined after its problems were printed. If no service is found,
 * that is printed, and the search goes on until `patience` is aborted or every login is refused for good. The topology
 * is empty then.
 */
export const searchConfig = async (
  context: CommandContext,
  patience = AbortSignal.abort(),
): Promise<Config | undefined> => {
  const written = await readConfig(context);
  if (!written?.isUndescribed) return written;
  const links = await openLinks(written, context);
  try {
    let config = await withFoundServices(written, links, context);
    const why = noServices(links);
    if (isEmpty(config)) context.stderr.write(why);
    const { pause } = await import('./discover/find-services.ts');
    while (isEmpty(config) && !patience.aborted) {
      if (links?.hasGivenUp()) {
        if (noServices(links) !== why) context.stderr.write(noServices(links));
        break;
      }
      await pause(patience);
      if (!patience.aborted) config = await withFoundServices(written, links, context);
    }
    return config;
  } finally {
    await links?.close();
  }
};

/** The configuration for a command that needs services; undefined after it was printed why there are none. */
export const loadConfigFor = async (
  context: CommandContext,
  patience?: AbortSignal,
): Promise<Config | undefined> => {
  const config = await searchConfig(context, patience);
  return isEmpty(config) ? undefined : config;
};
