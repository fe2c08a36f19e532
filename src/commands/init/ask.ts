/** Asks the questions of `init`, each again until its answer can be used. */
import { existsSync } from 'node:fs';
import { type NamedNode, nodeOfWord, nodeProblems } from '../../config/node-sources.ts';
import { isUserName } from '../../config/scalars.ts';
import { formatProblems } from '../../model/problem.ts';
import { readLine } from '../act/ask.ts';
import type { CommandContext } from '../context.ts';

/** Undefined when the input ended or a signal came: then nothing is written. */
type Answer<T> = Promise<T | undefined>;

/** Asks until `read` accepts the answer. */
const ask = async <T>(
  context: CommandContext,
  question: string,
  read: (typed: string) => { readonly value: T } | { readonly complaint: string },
): Answer<{ readonly value: T }> => {
  for (;;) {
    context.stderr.write(`${question} `);
    const typed = await readLine(context);
    if (typed === undefined || context.stopped.aborted) {
      context.stderr.write('\n');
      return undefined;
    }
    const answer = read(typed);
    if ('value' in answer) return answer;
    context.stderr.write(`${answer.complaint}\n`);
  }
};

export const askNodes = async (context: CommandContext): Answer<readonly NamedNode[]> => {
  const answer = await ask(
    context,
    'Nodes, as name or name=address, separated by spaces:\n ',
    (typed): { readonly value: readonly NamedNode[] } | { readonly complaint: string } => {
      const nodes = typed
        .split(/[\s,]+/u)
        .filter((word) => word !== '')
        .map((word, index) => nodeOfWord(word, { file: `node ${index + 1}` }));
      if (nodes.length === 0) return { complaint: 'Name at least one node, like: node01 node02=10.0.0.12' };
      const problems = nodeProblems(nodes);
      return problems.length === 0 ? { value: nodes } : { complaint: formatProblems(problems) };
    },
  );
  return answer?.value;
};

/** Asks for a text, which may be left empty; `fault` returns why an answer cannot be used. */
const askText = (
  context: CommandContext,
  question: string,
  fault: (typed: string) => string | undefined,
): Answer<{ readonly value: string | undefined }> =>
  ask<string | undefined>(context, question, (typed) => {
    if (typed === '') return { value: undefined };
    const complaint = fault(typed);
    return complaint === undefined ? { value: typed } : { complaint };
  });

export const askCluster = (context: CommandContext, otherwise: string) =>
  askText(context, `Name of the cluster [${otherwise}]:`, (typed) =>
    typed.length > 400 ? 'Too long: use at most 400 characters.' : undefined,
  );

export const askAuthority = (context: CommandContext, locate: (path: string) => string) =>
  askText(context, "CA of the certificates, a PEM file [the system's]:", (typed) =>
    existsSync(locate(typed))
      ? undefined
      : `${locate(typed)} does not exist. Name a file, or press enter for none.`,
  );

export const askUser = (context: CommandContext) =>
  askText(context, 'User on the nodes [as ssh_config says]:', (typed) =>
    isUserName(typed) ? undefined : 'Use letters, digits, "-", "_" and "."; start with a letter or "_".',
  );

const askWhether = (
  context: CommandContext,
  question: string,
  otherwise: boolean,
): Answer<{ readonly value: boolean }> =>
  ask<boolean>(context, `${question} ${otherwise ? '[Y/n]' : '[y/N]'}`, (typed) => {
    if (typed === '') return { value: otherwise };
    if (/^no?$/iu.test(typed)) return { value: false };
    return /^y(?:es)?$/iu.test(typed) ? { value: true } : { complaint: 'Type y or n.' };
  });

export const askReadOnly = (context: CommandContext) =>
  askWhether(context, 'Read-only: refuse every action?', false);

export const askSearch = (context: CommandContext) =>
  askWhether(context, 'Look over ssh which services run on the nodes, and describe them?', true);
