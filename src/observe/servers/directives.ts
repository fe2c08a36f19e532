/**
 * Parses a web server's configuration, as `configuration.awk` prints it, into a tree of directives. Each line has a
 * name and arguments, separated by tabs. The name `{` opens a block, `}` closes it, and `!` reports a problem. Pure.
 */

import type { ConfigurationProblem } from '../../model/server-configuration.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import type { Lines } from '../collect/parts.ts';

/** `args` are not sanitised. `children` is empty unless the directive is a block. */
export type Directive = {
  readonly name: string;
  readonly args: readonly string[];
  readonly children: readonly Directive[];
};

/** Deeper blocks are merged into their parent, so that the recursion over the tree is bounded. */
const DEPTH_MAX = 32;
const PROBLEMS_MAX = 20;

const FIX_INCLUDE = 'correct the include that names PATH';

/** The reason and the remedy for each kind of problem. `why` completes a sentence that begins with the path. */
const PROBLEMS = {
  unreadable: ['may not be read by the account', 'let this account read PATH'],
  missing: ['does not exist', 'restore PATH, or correct the option or include that names it'],
  link: ['is a link that leads to no file', 'repair or remove the link PATH'],
  folder: ['is a folder', FIX_INCLUDE],
  special: ['is not a regular file', FIX_INCLUDE],
  name: ['has a control character in its name', 'rename PATH'],
  cycle: ['includes itself', 'remove the include or the link that leads back to PATH'],
  large: ['is larger than 8 MiB, or has a line of more than 64 KiB', 'split PATH'],
  syntax: ['has a syntax that is not understood', "check PATH with the server's own configuration test"],
  condition: [
    'has an .if, of which only the first branch is read',
    'move the logs and listeners in PATH out of .if',
  ],
  limit: [
    'was read only in part, as the configuration is too large',
    'name the logs and sites of PATH in the topology',
  ],
} as const;

type ProblemKind = keyof typeof PROBLEMS;

const isProblemKind = (kind: string): kind is ProblemKind => Object.hasOwn(PROBLEMS, kind);

export const problemOf = (kind: ProblemKind, file: string): ConfigurationProblem => {
  const [why, remedy] = PROBLEMS[kind];
  const path = sanitiseLine(file, 200);
  return { path, why, remedy: remedy.replace('PATH', () => path) };
};

const decode = (field: string): string => field.replace(/%(?:25|09|0A|0D)/gu, decodeURIComponent);

/**
 * Returns the tree and the reported problems. Blocks that are still open at the end are kept, because the output may
 * have been cut off.
 */
export const parseDirectives = (lines: Lines) => {
  const directives: Directive[] = [];
  const problems: ConfigurationProblem[] = [];
  const openBlocks = [directives];
  for (const line of lines) {
    const [name = '', ...args] = line.split('\t').map(decode);
    const [firstArg = '', ...otherArgs] = args;
    const siblings = openBlocks.at(-1) ?? directives;
    if (name === '!' && isProblemKind(firstArg)) problems.push(problemOf(firstArg, otherArgs[0] ?? ''));
    else if (name === '}') openBlocks.pop();
    else if (name !== '{') siblings.push({ name, args, children: [] });
    else if (openBlocks.length >= DEPTH_MAX) openBlocks.push(siblings);
    else {
      const children: Directive[] = [];
      siblings.push({ name: firstArg, args: otherArgs, children });
      openBlocks.push(children);
    }
  }
  return { directives, problems: problems.slice(0, PROBLEMS_MAX) };
};

export const directivesNamed = (
  directives: readonly Directive[],
  ...names: readonly string[]
): readonly Directive[] => directives.filter(({ name }) => names.includes(name));

export const hasDirective = (directives: readonly Directive[], name: string): boolean =>
  directives.some((directive) => directive.name === name);

/** The first argument of each directive with this name. */
export const valuesOf = (directives: readonly Directive[], name: string): readonly string[] =>
  directivesNamed(directives, name).map(({ args: [value = ''] }) => value);

/** The first argument of the last directive with this name. */
export const lastValue = (directives: readonly Directive[], name: string): string | undefined =>
  directives.findLast((directive) => directive.name === name)?.args[0];

/** The directives with everything in their blocks, in the order of the files. */
export const flattenDirectives = (directives: readonly Directive[]): readonly Directive[] =>
  directives.flatMap((directive) => [directive, ...flattenDirectives(directive.children)]);

/** Removes the values that equal an earlier one in content. */
export const distinct = <T>(values: readonly T[]): readonly T[] => [
  ...new Map(values.map((value) => [JSON.stringify(value), value])).values(),
];
