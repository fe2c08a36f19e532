/** Reads the lines of a page from the nodes, as the ssh account. A new page needs a kind, a reader here, and a key. */

import PQueue from 'p-queue';
import { type OwnCommand, ownCommandWords, ownExitText, ownWaitMs } from '../../model/actions/own-command.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesOf, isLinkUp } from '../../model/lookup.ts';
import type { ReadLine, RemotePageKind, RemotePageRequest } from '../../model/remote-page.ts';
import { plural } from '../../model/text/durations.ts';
import { allNodes, listNodes, nodeRanges } from '../../model/text/name-lists.ts';
import { redact } from '../../model/text/redact.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';
import { remoteCommand } from '../../model/text/shell-quote.ts';
import { lowPriority } from '../../observe/ssh/low-priority.ts';
import type { Link } from '../../observe/ssh/types.ts';
import { catCommand, readText, statusCommand } from '../../observe/systemd/read-file.ts';
import { shellOn } from '../../observe/systemd/shell.ts';
import { note, patchLines, readDifferences } from './differences.ts';

type Reader = (
  request: RemotePageRequest,
  cluster: Cluster,
  link: (node: NodeName) => Link | undefined,
) => Promise<readonly ReadLine[]>;

const LINE_CHARS = 2000;

/** Texts are redacted only for display, after they were compared: nodes that differ in a password are not identical. */
const redactedLines = (text: string, lineChars: number): readonly string[] =>
  redact(text.trimEnd(), text.length)
    .split('\n')
    .map((line) => sanitiseBlock(line, lineChars));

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
const MAX_KIB = 64;
const OUTPUT_CHARS = 400;
/** Shared by the groups, so that a long output does not push the others off the page. */
const LINES = 450;

type Answer = { readonly end: string; readonly text: string };

const ask = async (own: OwnCommand, link: Link | undefined): Promise<Answer> => {
  if (link === undefined) return { end: 'no ssh connection', text: '' };
  const maxBytes = MAX_KIB * 1024;
  const ran = await lowPriority(link).run(ownCommandWords(own), {
    timeoutMs: ownWaitMs(own),
    maxBytes,
    endsWhenFull: true,
  });
  const clean = (text: string): string => sanitiseBlock(text, maxBytes).trimEnd();
  if (!ran.ok) return { end: ran.failure.detail, text: clean(ran.printed ?? '') };
  const text = [clean(ran.stdout), clean(ran.stderr)].filter(Boolean).join('\n');
  if (ran.truncated) return { end: `ended after ${MAX_KIB} KiB of output`, text };
  return { end: ownExitText(own, ran.exitCode, ran.durationMs), text };
};

/** Runs a read-only command that the operator has configured. Nodes with the same output and exit are shown once. */
const readOutput: Reader = async ({ run }, cluster, linkTo) => {
  if (run === undefined) return [];
  const answers = await new PQueue({ concurrency: NODES_AT_ONCE }).addAll(
    run.nodes.map((node) => async () => ({
      node,
      ...(await ask(run.own, isLinkUp(cluster, node) ? linkTo(node) : undefined)),
    })),
  );
  const groups = [...Map.groupBy(answers, ({ end, text }) => `${end}\n${text}`).values()];
  const linesPerGroup = Math.max(1, Math.floor(LINES / groups.length) - 2);
  const linesOf = (group: typeof answers): readonly ReadLine[] => {
    const { end = '', text = '' } = group[0] ?? {};
    const lines = text === '' ? [] : redactedLines(text, OUTPUT_CHARS);
    const more = lines.length - linesPerGroup;
    return [
      { text: `${nodeRanges(group.map(({ node }) => node))} (${group.length}): ${end}`, as: 'heading' },
      ...lines.slice(0, linesPerGroup).map((line) => ({ text: line })),
      ...(more > 0 ? [note(`${plural(more, 'more line')} left out.`)] : []),
    ];
  };
  return [
    note(remoteCommand(run.own.run)),
    ...groups.toSorted((one, other) => other.length - one.length).flatMap(linesOf),
  ];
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
