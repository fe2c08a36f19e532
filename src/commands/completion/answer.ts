/**
 * `plasmatop __complete SHELL -- WORD…`: answers the shell when tab is pressed. It opens no connection and reads only
 * the configuration. It writes nothing to stderr and always exits with 0, so that it never disturbs the line being
 * typed.
 */
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { Inventory } from '../../model/inventory.ts';
import { nodesTagged, tagText } from '../../model/inventory.ts';
import type { CommandContext } from '../context.ts';
import {
  type Candidate,
  type Completion,
  complete,
  type Named,
  type Placed,
  type Sources,
} from './candidates.ts';

const PLAIN_WORD = /^[\x21-\x7e]+$/u;
const MAX_CANDIDATES = 2000;

/** Removes quotes and backslashes, which bash leaves in the words of the line. Nothing in the word is run. */
export const unquoted = (word: string): string => {
  let text = '';
  let quote = '';
  for (let index = 0; index < word.length; index += 1) {
    const char = word[index] ?? '';
    if (quote !== "'" && char === '\\') {
      index += 1;
      text += word[index] ?? '';
    } else if (quote === '' && (char === '"' || char === "'")) quote = char;
    else if (char === quote) quote = '';
    else text += char;
  }
  return text;
};

type Surroundings = Pick<CommandContext, 'env' | 'cwd' | 'home'>;

const atHome = (path: string): string => (path.startsWith('~/') ? join(homedir(), path.slice(2)) : path);

const namesFrom = async (
  { env, cwd, home }: Surroundings,
  flags: Readonly<Record<string, string>>,
): Promise<Named> => {
  const [{ loadConfig }, { builtinTopology }] = await Promise.all([
    import('../../config/load.ts'),
    import('../../config/topology/builtin.ts'),
  ]);
  const { config, topology: topologyFile, nodes } = flags;
  const loaded = loadConfig({
    env,
    cwd,
    home,
    ...(config === undefined ? {} : { file: atHome(config) }),
    ...(topologyFile === undefined ? {} : { topologyFile: atHome(topologyFile) }),
    nodes,
  });
  const topology = loaded.ok ? loaded.config.topology : builtinTopology();
  const all = loaded.ok ? loaded.config.inventory.nodes : [];
  const on = (service: string | undefined): readonly string[] =>
    all.filter((node) => service === undefined || node.services.includes(service)).map(({ name }) => name);
  const inventory: Pick<Inventory, 'nodes'> = { nodes: all };
  return {
    nodes: all.map(({ name }) => name),
    services: topology.services.map(({ name, unit }): Placed => ({ name, unit, nodes: on(name) })),
    tags: tagText(inventory).map((word) => ({ word, nodes: nodesTagged(inventory, word.slice(1)) })),
    steps: topology.firstBoot.steps.map(
      ({ name, unit, service }): Placed => ({ name, unit, nodes: on(service) }),
    ),
  };
};

const sourcesFrom = (surroundings: Surroundings): Sources => ({
  named: (flags) => namesFrom(surroundings, flags),
  targets: async (verb) => (await import('../../model/actions/verbs.ts')).verbs[verb].targets,
  words: async (of) => {
    switch (of) {
      case 'scenario': {
        const { scenarios } = await import('../../demo/sim/scenarios.ts');
        return scenarios.map(({ name, description }): Candidate => ({ word: name, about: description }));
      }
      case 'verb':
        return (await import('../../model/actions/verbs.ts')).VERBS.map((word) => ({ word }));
      case 'outcome':
        return (await import('../audit/args.ts')).OUTCOMES.map((word) => ({ word }));
      case 'priority':
        return Object.keys((await import('../logs/args.ts')).PRIORITIES).map((word) => ({ word }));
      default:
        return of satisfies never;
    }
  },
});

/**
 * The answer in the form that the shell's function reads: a line with the kind, then lines of a word, a tab and its
 * description.
 */
const linesOf = (completion: Completion): string => {
  if (completion.kind === 'files') return 'files\n';
  const lines = completion.candidates
    // Names may come from any file: only printable words without spaces are passed to the shell.
    .filter(({ word }) => PLAIN_WORD.test(word))
    .slice(0, MAX_CANDIDATES)
    .map(({ word, about }) => `${word}\t${(about ?? '').replace(/[^\x20-\x7e]/gu, '')}\n`);
  return `${completion.open === true ? 'open' : 'words'}\n${lines.join('')}`;
};

/** The answer to `argv`, the words after `__complete`. Never rejects; empty when there is nothing to offer. */
export const completionLines = async (
  argv: readonly string[],
  surroundings: Surroundings,
): Promise<string> => {
  try {
    const [shell, , ...typed] = argv;
    const completion = await complete(
      shell === 'bash' ? typed.map(unquoted) : typed,
      sourcesFrom(surroundings),
    );
    return linesOf(completion);
  } catch {
    return '';
  }
};
