/**
 * `plasmatop init`: asks a few questions, or takes flags, and writes a commented plasmatop.yaml that the loader
 * accepts.
 */
import { dirname, join, resolve } from 'node:path';
import { candidateFiles } from '../../config/discover.ts';
import type { NamedNode } from '../../config/node-sources.ts';
import { configText } from '../../config/write.ts';
import { formatProblems, type Problem } from '../../model/problem.ts';
import { canAsk } from '../act/ask.ts';
import type { HelpSection } from '../command-line/help-text.ts';
import { booleanFlag, type CommandContext, type CommandRun, exitCode, stringFlag } from '../context.ts';
import { trustWritten } from '../trust.ts';
import { askAuthority, askCluster, askNodes, askReadOnly, askSearch, askUser } from './ask.ts';
import { gatherNodes } from './nodes.ts';
import { keepFile, loadText, problemOfPlace, TOPOLOGY_FILE } from './save.ts';
import { describeNodes } from './search.ts';

export const initHelp: readonly HelpSection[] = [
  {
    title: 'Where the nodes come from',
    rows: [
      ['NODE…', 'as arguments: node01, or node02=10.0.0.12'],
      ['--from-ssh-config', 'Host aliases of your ssh_config, with its Includes; ssh -G gives the real host'],
      ['--from-file', 'one node per line: name, name address, or address name as in /etc/hosts'],
    ],
    after:
      'On a terminal it asks for everything that no flag gives, and whether to look on the nodes for their services. Without a terminal, or with --yes, it uses defaults and connects to no node; plasmatop discover then describes services other than those of PlasmaCloud.',
  },
  {
    title: 'Where the file goes',
    rows: [
      ['(default)', '$XDG_CONFIG_HOME/plasmatop/plasmatop.yaml (~/.config): found from every directory'],
      ['--out FILE', 'there'],
      ['--out -', 'print it'],
    ],
    after:
      'The file contains no secrets; all users may read it (mode 0644, minus the umask). If something is wrong, nothing is written.',
  },
];

/**
 * What flags and answers set besides the nodes, by path in the configuration. Undefined if the questions were broken
 * off.
 */
const choose = async (
  context: CommandContext,
  asks: boolean,
): Promise<Map<string, string | boolean> | undefined> => {
  const { cwd } = context;
  const values = new Map<string, string | boolean>();
  const flag = (name: string): string | undefined => stringFlag(context, name);
  // Paths are made absolute: a relative one in the file would start at the file's own directory.
  const locate = (path: string): string =>
    path.startsWith('~/') ? join(context.home, path.slice(2)) : resolve(cwd, path);
  const set = (path: string, value: string | boolean | undefined): void => {
    if (value !== undefined) values.set(path, value);
  };
  const topology = flag('topology');
  set('topology', topology === undefined || topology === 'plasmacloud' ? topology : locate(topology));
  const sshConfig = flag('ssh-config');
  set('ssh.config', sshConfig === undefined ? undefined : locate(sshConfig));
  const [cluster, ca, user] = [flag('cluster'), flag('ca'), flag('user')];
  set('cluster', cluster);
  set('tls.ca', ca === undefined ? undefined : locate(ca));
  set('ssh.user', user);
  if (booleanFlag(context, 'read-only')) set('readOnly', true);
  if (!asks) return values;

  if (cluster === undefined) {
    const answer = await askCluster(context, 'the name of the topology');
    if (answer === undefined) return undefined;
    set('cluster', answer.value);
  }
  if (ca === undefined) {
    const answer = await askAuthority(context, locate);
    if (answer === undefined) return undefined;
    set('tls.ca', answer.value === undefined ? undefined : locate(answer.value));
  }
  if (user === undefined) {
    const answer = await askUser(context);
    if (answer === undefined) return undefined;
    set('ssh.user', answer.value);
  }
  if (!values.has('readOnly')) {
    const answer = await askReadOnly(context);
    if (answer === undefined) return undefined;
    if (answer.value) set('readOnly', true);
  }
  return values;
};

/** Removes the place in the file from a problem: the file is not written, so the reader can only correct flags. */
const blamed = (problem: Problem): Problem => {
  const { file: _file, line: _line, column: _column, ...rest } = problem;
  return rest;
};

/** Whether to look for the services of the nodes; undefined if the question was broken off. */
const wantsSearch = async (context: CommandContext, topologyPath: string): Promise<boolean | undefined> => {
  if (stringFlag(context, 'topology') !== undefined || stringFlag(context, 'out') === '-') return false;
  if (problemOfPlace(topologyPath, booleanFlag(context, 'force')) === undefined)
    return (await askSearch(context))?.value;
  context.stderr.write(`plasmatop: ${topologyPath} exists already, so no services are looked for\n`);
  return false;
};

export const init: CommandRun = async (context) => {
  const { stderr, stdout, stopped } = context;
  let written = 'nothing';
  const fail = (problems: readonly Problem[], code: number): number => {
    stderr.write(`${formatProblems(problems)}\n${written} was written\n`);
    return code;
  };
  const gathered = await gatherNodes(context);
  if (!gathered.ok)
    return fail(gathered.problems, gathered.kind === 'unread' ? exitCode.noInput : exitCode.usage);
  for (const note of gathered.notes) stderr.write(`plasmatop: ${note}\n`);

  const out = stringFlag(context, 'out');
  const [here = '', everywhere = ''] = candidateFiles(context);
  const path = out === undefined ? everywhere : resolve(context.cwd, out);
  const force = booleanFlag(context, 'force');
  // Checked before the questions, so that no answers are lost, and again when the file is written.
  const taken = out === '-' ? undefined : problemOfPlace(path, force);
  if (taken !== undefined) return fail([taken], exitCode.cannotCreate);

  const asks = canAsk(context) && !booleanFlag(context, 'yes');
  let nodes: readonly NamedNode[] | undefined = gathered.nodes;
  if (nodes.length === 0) {
    if (!asks) {
      const remedy =
        "plasmatop init node01 node02=10.0.0.12, or --from-ssh-config 'prod-*', or --from-file FILE";
      return fail([{ path: '', message: 'no nodes given', remedy }], exitCode.usage);
    }
    nodes = await askNodes(context);
  }
  const cancelled = (): number => {
    stderr.write('plasmatop: cancelled, nothing was written\n');
    return exitCode.noPermission;
  };
  const values = nodes === undefined ? undefined : await choose(context, asks);
  if (nodes === undefined || values === undefined || stopped.aborted) return cancelled();
  const topologyPath = join(dirname(path), TOPOLOGY_FILE);
  const seeks = asks && (await wantsSearch(context, topologyPath));
  if (seeks === undefined) return cancelled();
  let text = configText({ nodes, values });
  const loaded = loadText(text, context);
  if (!loaded.ok) return fail(loaded.problems.map(blamed), exitCode.config);
  if (seeks) {
    const described = await describeNodes(loaded.config, nodes, context);
    if (stopped.aborted) return cancelled();
    if (described === 'built-in') text = configText({ nodes, values: values.set('topology', 'plasmacloud') });
    else if (described !== undefined) {
      text = configText({ nodes: described.nodes, values: values.set('topology', TOPOLOGY_FILE) });
      const kept = keepFile(described.topology, topologyPath, force, context);
      if (!kept.ok) return fail([kept.problem], exitCode.cannotCreate);
      written = `only ${topologyPath}`;
      stdout.write(`wrote ${topologyPath}: please check what each service needs\n`);
    }
  }
  if (out === '-') {
    stdout.write(text);
    return exitCode.ok;
  }
  const kept = keepFile(text, path, force, context);
  if (!kept.ok) return fail([kept.problem], exitCode.cannotCreate);
  trustWritten(path, context);
  const count = nodes.length === 1 ? '1 node' : `${nodes.length} nodes`;
  stdout.write(`wrote ${path} (mode ${kept.mode}): ${count}\n`);
  const isFound = candidateFiles(context).includes(path);
  if (path === everywhere && kept.shadow)
    stdout.write(`  note: in this directory, ${here} is used instead\n`);
  const named = isFound && !(path === everywhere && kept.shadow) ? '' : ` --config ${path}`;
  stdout.write(`next: plasmatop doctor${named}\n`);
  return exitCode.ok;
};
