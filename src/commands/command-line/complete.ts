/**
 * `plasmatop __complete LINE [PART]`: answers the shell when tab is pressed. It opens no connection and reads only the
 * configuration. It writes nothing to stderr and always exits with 0, so that it never disturbs the line being typed.
 */
import type { Environment } from '../../config/paths.ts';
import { tokenise } from './check-arguments.ts';
import type { ValueType } from './flags.ts';
import { COMMANDS } from './list.ts';
import { allFlags, locateCommand } from './parse.ts';

/** Names may come from any file, so only words that need no quoting in a shell are offered. */
const PLAIN_WORD = /^[\w.:@-]+$/u;

/** Returns the completions for a value. Node and service names come from the configuration that `flags` select. */
const valuesOf = async (
  type: ValueType<unknown> | undefined,
  current: string,
  flags: ReadonlyMap<string, string | undefined>,
  { env, cwd, home }: Environment,
): Promise<readonly string[]> => {
  const offers = type?.completions ?? [];
  if (typeof offers !== 'string') return offers;
  if (offers === 'clusters')
    return (await import('../../config/named-configs.ts')).clusterNames({ env, cwd, home });
  const { loadConfig } = await import('../../config/load.ts');
  const [file, topologyFile, inventoryFile] = ['config', 'topology', 'inventory'].map((name) =>
    flags.get(name)?.replace(/^~(?=\/)/u, () => home),
  );
  const loaded = loadConfig({ env, cwd, home, file, topologyFile, inventoryFile, nodes: flags.get('nodes') });
  if (!loaded.ok) return [];
  const { topology, inventory } = loaded.config;
  const nodes = inventory.nodes.map(({ name }) => name);
  if (offers === 'nodes') return nodes;
  const { nodesRunning } = await import('../../model/topology/targets.ts');
  const units = [...topology.services, ...topology.firstBoot.steps];
  return current.includes('@')
    ? units.flatMap((unit) => nodesRunning(inventory, unit).map((node) => `${unit.name}@${node}`))
    : [...units.map(({ name }) => name), ...nodes];
};

/** Returns all candidates for the word `current`. The caller filters them by its beginning. */
const candidates = async (
  previousArgs: readonly string[],
  current: string,
  environment: Environment,
): Promise<readonly string[]> => {
  const { command, at } = await locateCommand(previousArgs);
  const knownFlags = allFlags(command);
  if (current.startsWith('-')) return Object.keys(knownFlags).map((name) => `--${name}`);
  const tokens = tokenise(at === undefined ? previousArgs : previousArgs.toSpliced(at, 1), knownFlags);
  const flags = new Map(
    tokens.flatMap((token) => (token.kind === 'option' ? [[token.name, token.value]] : [])),
  );
  const lastToken = tokens.at(-1);
  const pendingValueType =
    lastToken?.kind === 'option' && lastToken.value === undefined
      ? knownFlags[lastToken.name]?.type
      : undefined;
  if (pendingValueType !== undefined) return valuesOf(pendingValueType, current, flags, environment);
  if (at === undefined) return COMMANDS;
  const { first, type, many } = command.args ?? {};
  const isFirst = !tokens.some(({ kind }) => kind === 'positional');
  if (isFirst) return valuesOf(first ?? type, current, flags, environment);
  return many ? valuesOf(type, current, flags, environment) : [];
};

/**
 * Returns one candidate per line; the shell completes file names if there is none. `line` is the command line up to the
 * cursor. `part` is the end of its last word that the shell will replace: bash splits words at `@` and `:`. Never
 * rejects.
 */
export const completionLines = async (
  [line = '', part]: readonly string[],
  environment: Environment,
): Promise<string> => {
  const [, ...args] = line.trimStart().split(/\s+/u);
  const current = args.pop() ?? '';
  const completions = await candidates(args, current, environment).catch(() => []);
  return completions
    .filter((completion) => completion.startsWith(current) && PLAIN_WORD.test(completion))
    .map((completion) => `${completion.slice(current.length - (part ?? current).length)}\n`)
    .join('');
};
