/** Reads the lines of a page from the nodes. A new page needs a kind, a reader here, and a key. */

import PQueue from 'p-queue';
import { captureLimits, outputOf } from '../../act/run/command-output.ts';
import {
  type CommandOutput,
  type CustomCommand,
  timeLimitedArgv,
} from '../../model/actions/custom-command.ts';
import type { SudoMode } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { isContainer } from '../../model/containers.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesOf, isSshUp } from '../../model/lookup.ts';
import type { RemotePageKind, RemotePageLine, RemotePageRequest } from '../../model/remote-page.ts';
import { allNodesPhrase, listNodes } from '../../model/text/name-lists.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import type { Command } from '../../observe/collect/parts.ts';
import { catCommand, readText, statusCommand } from '../../observe/collect/read-file.ts';
import { shellOn } from '../../observe/collect/shell.ts';
import { lowPriority } from '../../observe/ssh/low-priority.ts';
import type { SshConnection } from '../../observe/ssh/types.ts';
import { asRoot } from '../../observe/sudo/as-root.ts';
import { groupedOutput, redactedLines } from './command-output.ts';
import { note, patchLines, readDifferences } from './differences.ts';

type Reader = (
  request: RemotePageRequest,
  cluster: Cluster,
  connectionTo: (node: NodeName) => SshConnection | undefined,
  sudo?: SudoMode,
) => Promise<readonly RemotePageLine[]>;

const LINE_CHARS = 2000;

/** `systemctl status` exits with this code for a unit that does not run, which is no error here. */
const INACTIVE_UNIT_EXIT_CODE = 3;

/**
 * Reads the page of a unit that is not watched: the output of `systemctl status`, and its unit file. That of a timer
 * begins with the status of its job, which says how the last run has ended.
 */
const readUnit: Reader = async ({ service: unit, job, node = '' }, _, connectionTo) => {
  const connection = connectionTo(node);
  if (connection === undefined) return [];
  const section = async (heading: string, command: Command, exitCode?: number) => {
    const result = await readText(shellOn(connection), command, exitCode);
    const lines = redactedLines('text' in result ? result.text : result.problem, LINE_CHARS);
    return [{ text: heading, as: 'heading' } as const, ...lines.map((text) => ({ text }))];
  };
  return [
    ...(job ? await section(`Last run on ${node}`, statusCommand(job), INACTIVE_UNIT_EXIT_CODE) : []),
    ...(await section(`Status on ${node}`, statusCommand(unit), INACTIVE_UNIT_EXIT_CODE)),
    ...(await section('Unit file', catCommand({ unit }))),
  ];
};

const NODES_MAX = 100;
const DIFFS_MAX = 12;

const nodeList = (nodeResults: readonly { readonly node: NodeName }[]): string =>
  listNodes(nodeResults.map(({ node }) => node));

/** Reads the unit file of a service with its drop-ins, and folds the nodes on which it is the same. */
const readUnitFile: Reader = async (request, cluster, connectionTo) => {
  const members = instancesOf(cluster, request.service).filter(
    ({ node }) => request.node === undefined || node === request.node,
  );
  if (members.some(({ unit }) => unit && isContainer(unit.unit)))
    return [
      { text: 'A container has no unit file. Its settings are not read, because they may hold secrets.' },
    ];
  const results = await Promise.all(
    members.slice(0, NODES_MAX).map(async ({ node, unit }) => {
      const connection = isSshUp(cluster, node) ? connectionTo(node) : undefined;
      return {
        node,
        unit,
        ...(connection && unit
          ? await readText(shellOn(lowPriority(connection)), catCommand(unit))
          : { problem: 'no answer' }),
      };
    }),
  );
  const files = results.filter((result) => 'text' in result);
  const failures = results.filter((result) => 'problem' in result);
  const problems = [...Map.groupBy(failures, ({ problem }) => problem)].map(([problem, nodeResults]) =>
    note(`${nodeList(nodeResults)}: ${problem}`),
  );
  const versions = [...Map.groupBy(files, ({ text }) => text)]
    .toSorted(([, a], [, b]) => b.length - a.length)
    .map(([text, nodeResults]) => ({ text, label: nodeList(nodeResults) }));
  const [commonVersion, ...otherVersions] = versions;
  if (commonVersion === undefined) return [{ text: 'The unit file could not be read.' }, ...problems];
  const scopeText =
    files.length === members.length
      ? allNodesPhrase(files.length)
      : `the ${files.length} of ${members.length} nodes that were read`;
  const summary =
    otherVersions.length === 0
      ? `The unit file is identical on ${scopeText}.`
      : `The unit file has ${versions.length} versions across ${scopeText}: ${versions.map(({ label }) => label).join(' | ')}.`;
  const unloadedFiles = files.filter(({ unit }) => unit?.needsReload);
  return [
    ...(members.length > 1 ? [{ text: summary }] : []),
    ...problems,
    ...(unloadedFiles.length === 0
      ? []
      : [
          {
            text: `On ${nodeList(unloadedFiles)}, systemd has not read this version yet. Run daemon-reload.`,
          },
        ]),
    ...otherVersions.slice(0, DIFFS_MAX).flatMap((version) => patchLines(commonVersion, version)),
    { text: commonVersion.label, as: 'heading' },
    ...redactedLines(commonVersion.text, LINE_CHARS).map(
      (text): RemotePageLine => (text.startsWith('#') ? note(text) : { text }),
    ),
  ];
};

const NODES_AT_ONCE = 32;

const runOn = async (
  connection: SshConnection,
  command: CustomCommand,
  argv = timeLimitedArgv(command),
): Promise<CommandOutput> =>
  outputOf(command, connection.node, await lowPriority(connection).run(argv, captureLimits(command)));

/** Runs `read` on each of the nodes, and groups equal outputs. */
const readOnNodes = async (
  nodes: readonly NodeName[],
  cluster: Cluster,
  connectionTo: (node: NodeName) => SshConnection | undefined,
  read: (connection: SshConnection) => Promise<CommandOutput>,
): Promise<readonly RemotePageLine[]> => {
  const readOn = async (node: NodeName): Promise<CommandOutput> => {
    const connection = isSshUp(cluster, node) ? connectionTo(node) : undefined;
    return connection ? { ...(await read(connection)), node } : { node, end: 'no ssh connection', text: '' };
  };
  const queue = new PQueue({ concurrency: NODES_AT_ONCE });
  return groupedOutput(await queue.addAll(nodes.map((node) => () => readOn(node))));
};

/** Runs a read-only command that the operator has configured. */
const readOutput: Reader = async ({ run }, cluster, connectionTo) => {
  if (run === undefined) return [];
  const lines = await readOnNodes(run.nodes, cluster, connectionTo, (connection) =>
    runOn(connection, run.customCommand),
  );
  return [note(remoteCommand(run.customCommand.run)), ...lines];
};

const WITHOUT_ROOT: Readonly<Record<SudoMode, string>> = {
  none: 'This needs root, and ssh.sudo is off.',
  asks: 'This needs sudo without a password, and ssh.sudoNeedsPassword is set.',
  silent: 'This needs root, or sudo for every command without a password. See docs/rights.md.',
};

const inspect = async (
  connection: SshConnection,
  command: CustomCommand,
  mode: SudoMode,
): Promise<CommandOutput> => {
  const rootCommand = await asRoot(shellOn(lowPriority(connection)), timeLimitedArgv(command), { mode });
  if ('argv' in rootCommand) return runOn(connection, command, rootCommand.argv);
  const text = rootCommand.isUnanswered ? rootCommand.problem : WITHOUT_ROOT[mode];
  return { node: connection.node, end: 'not run', text };
};

/** Runs a command that only reads, as root if it needs that. */
const readInspection: Reader = async ({ run }, cluster, connectionTo, sudo) => {
  if (run === undefined) return [];
  const { customCommand, nodes, needsRoot } = run;
  if (!needsRoot)
    return readOnNodes(nodes, cluster, connectionTo, (connection) => runOn(connection, customCommand));
  if (sudo === undefined) return [{ text: 'This command needs root, so it does not run in read-only mode.' }];
  return readOnNodes(nodes, cluster, connectionTo, (connection) => inspect(connection, customCommand, sudo));
};

const READERS: Readonly<Record<RemotePageKind, Reader>> = {
  differences: readDifferences,
  'unit-file': readUnitFile,
  unit: readUnit,
  output: readOutput,
  inspection: readInspection,
};

/** The length of a page is limited because all its lines are rendered, including those scrolled out of view. */
const LINES_MAX = 500;

/**
 * Reads the page of any kind. `sudo` is how an inspection becomes root, and is absent in read-only mode. Never rejects:
 * an error becomes a line.
 */
export const readPage: Reader = async (request, cluster, connectionTo, sudo) => {
  const lines = await READERS[request.kind](request, cluster, connectionTo, sudo).catch(() => [
    { text: 'The answers of the nodes could not be read.' },
  ]);
  const omittedCount = lines.length - LINES_MAX;
  return omittedCount > 0
    ? [...lines.slice(0, LINES_MAX), note(`${omittedCount} more lines are left out.`)]
    : lines;
};
