/** Reads the lines of a page from the nodes, as the ssh account. A new page needs a kind, a reader here, and a key. */

import PQueue from 'p-queue';
import { captureLimits, outputOf } from '../../act/run/command-output.ts';
import { type CommandOutput, type OwnCommand, ownCommandWords } from '../../model/actions/own-command.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesOf, isLinkUp } from '../../model/lookup.ts';
import type { ReadLine, RemotePageKind, RemotePageRequest } from '../../model/remote-page.ts';
import { allNodes, listNodes } from '../../model/text/name-lists.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { lowPriority } from '../../observe/ssh/low-priority.ts';
import type { Link } from '../../observe/ssh/types.ts';
import { catCommand, readText, statusCommand } from '../../observe/systemd/read-file.ts';
import { shellOn } from '../../observe/systemd/shell.ts';
import { note, patchLines, readDifferences } from './differences.ts';
import { groupedOutput, redactedLines } from './output.ts';

type Reader = (
  request: RemotePageRequest,
  cluster: Cluster,
  link: (node: NodeName) => Link | undefined,
) => Promise<readonly ReadLine[]>;

const LINE_CHARS = 2000;

/** Reads the page of a unit that is not watched: the output of `systemctl status`, and its unit file. */
const readUnit: Reader = async ({ service: unit, node = '' }, _, linkTo) => {
  const link = linkTo(node);
  const read = link
    ? [
        await readText(shellOn(link), statusCommand(unit), 3),
        await readText(shellOn(link), catCommand({ unit })),
      ]
    : [];
  return read.flatMap((one, at) => [
    { text: at === 0 ? `Status on ${node}` : 'Unit file', as: 'heading' } as const,
    ...redactedLines('text' in one ? one.text : one.problem, LINE_CHARS).map((text) => ({ text })),
  ]);
};

const NODES_MAX = 100;
const DIFFS_MAX = 12;

const nodeList = (some: readonly { readonly node: NodeName }[]): string =>
  listNodes(some.map(({ node }) => node));

/** Reads the unit file of a service with its drop-ins, and folds the nodes on which it is the same. */
const readUnitFile: Reader = async (request, cluster, linkTo) => {
  const members = instancesOf(cluster, request.service).filter(({ node }) => node === (request.node ?? node));
  const answers = await Promise.all(
    members.slice(0, NODES_MAX).map(async ({ node, unit }) => {
      const link = isLinkUp(cluster, node) ? linkTo(node) : undefined;
      return {
        node,
        unit,
        ...(link && unit
          ? await readText(shellOn(lowPriority(link)), catCommand(unit))
          : { problem: 'no answer' }),
      };
    }),
  );
  const read = answers.filter((one) => 'text' in one);
  const unread = answers.filter((one) => 'problem' in one);
  const problems = [...Map.groupBy(unread, ({ problem }) => problem)].map(([problem, some]) =>
    note(`${nodeList(some)}: ${problem}`),
  );
  const groups = [...Map.groupBy(read, ({ text }) => text)]
    .toSorted(([, one], [, other]) => other.length - one.length)
    .map(([text, some]) => ({ text, label: nodeList(some) }));
  const [usual, ...others] = groups;
  if (usual === undefined) return [{ text: 'The unit file could not be read.' }, ...problems];
  const scopeText =
    read.length === members.length
      ? allNodes(read.length)
      : `the ${read.length} of ${members.length} nodes that were read`;
  const verdict =
    others.length === 0
      ? `The unit file is identical on ${scopeText}.`
      : `The unit file has ${groups.length} versions across ${scopeText}: ${groups.map(({ label }) => label).join(' | ')}.`;
  const stale = read.filter(({ unit }) => unit?.needsReload);
  return [
    ...(members.length > 1 ? [{ text: verdict }] : []),
    ...problems,
    ...(stale.length === 0
      ? []
      : [{ text: `On ${nodeList(stale)}, systemd has not read this version yet. Run daemon-reload.` }]),
    ...others.slice(0, DIFFS_MAX).flatMap((other) => patchLines(usual, other)),
    { text: usual.label, as: 'heading' },
    ...redactedLines(usual.text, LINE_CHARS).map(
      (text): ReadLine => (text.startsWith('#') ? note(text) : { text }),
    ),
  ];
};

const NODES_AT_ONCE = 32;

const runOn = async (command: OwnCommand, node: NodeName, link: Link | undefined): Promise<CommandOutput> =>
  link === undefined
    ? { node, end: 'no ssh connection', text: '' }
    : outputOf(command, node, await lowPriority(link).run(ownCommandWords(command), captureLimits(command)));

/** Runs a read-only command that the operator has configured. */
const readOutput: Reader = async ({ run }, cluster, linkTo) => {
  if (run === undefined) return [];
  const outputs = await new PQueue({ concurrency: NODES_AT_ONCE }).addAll(
    run.nodes.map((node) => () => runOn(run.own, node, isLinkUp(cluster, node) ? linkTo(node) : undefined)),
  );
  return [note(remoteCommand(run.own.run)), ...groupedOutput(outputs)];
};

const READERS: Readonly<Record<RemotePageKind, Reader>> = {
  differences: readDifferences,
  'unit-file': readUnitFile,
  unit: readUnit,
  output: readOutput,
};

/** The length of a page is limited because all its lines are rendered, including those scrolled out of view. */
const LINES_MAX = 500;

/** Reads the page of any kind. Never rejects: an error becomes a line of the page. */
export const readPage: Reader = async (request, cluster, link) => {
  const lines = await READERS[request.kind](request, cluster, link).catch(() => [
    { text: 'The answers of the nodes could not be read.' },
  ]);
  const more = lines.length - LINES_MAX;
  return more > 0 ? [...lines.slice(0, LINES_MAX), note(`${more} more lines are left out.`)] : lines;
};
