/** Reads the unit file of a service with its drop-ins, and folds the nodes on which it is the same. */

import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesOf, isLinkUp } from '../../model/lookup.ts';
import type { ReadLine, RemotePageRequest } from '../../model/remote-page.ts';
import { allNodes, listNodes } from '../../model/text/name-lists.ts';
import { lowPriority } from '../../observe/ssh/low-priority.ts';
import type { Link } from '../../observe/ssh/types.ts';
import { catCommand, readText } from '../../observe/systemd/read-file.ts';
import { note, patchLines } from './differences.ts';

const NODES_MAX = 100;
const DIFFS_MAX = 12;
const LINE_CHARS = 2000;

const where = (some: readonly { readonly node: NodeName }[]): string =>
  listNodes(some.map(({ node }) => node));

export const readUnitFile = async (
  request: RemotePageRequest,
  cluster: Cluster,
  linkTo: (node: NodeName) => Link | undefined,
): Promise<readonly ReadLine[]> => {
  const members = instancesOf(cluster, request.service).filter(({ node }) => node === (request.node ?? node));
  const answers = await Promise.all(
    members.slice(0, NODES_MAX).map(async ({ node, unit }) => {
      const link = isLinkUp(cluster, node) ? linkTo(node) : undefined;
      return {
        node,
        unit,
        ...(link && unit ? await readText(lowPriority(link), catCommand(unit)) : { problem: 'no answer' }),
      };
    }),
  );
  const read = answers.filter((one) => 'text' in one);
  const unread = answers.filter((one) => 'problem' in one);
  const problems = [...Map.groupBy(unread, ({ problem }) => problem)].map(([problem, some]) =>
    note(`${where(some)}: ${problem}`),
  );
  const groups = [...Map.groupBy(read, ({ text }) => text)]
    .toSorted(([, one], [, other]) => other.length - one.length)
    .map(([text, some]) => ({ text, label: where(some) }));
  const [usual, ...others] = groups;
  if (usual === undefined) return [{ text: 'It could not be read.' }, ...problems];
  const whole =
    read.length === members.length
      ? allNodes(read.length)
      : `the ${read.length} of ${members.length} nodes that were read`;
  const verdict =
    others.length === 0
      ? `It is the same on ${whole}.`
      : `Not the same on ${whole}: ${groups.map(({ label }) => label).join(' | ')}.`;
  const stale = read.filter(({ unit }) => unit?.needsReload);
  return [
    ...(members.length > 1 ? [{ text: verdict }] : []),
    ...problems,
    ...(stale.length === 0
      ? []
      : [{ text: `On ${where(stale)}, systemd has not read it yet: daemon-reload.` }]),
    ...others.slice(0, DIFFS_MAX).flatMap((other) => patchLines(usual, other)),
    { text: usual.label, as: 'heading' },
    ...usual.text
      .trimEnd()
      .split('\n')
      .map((line) => (line.length > LINE_CHARS ? `${line.slice(0, LINE_CHARS)}…` : line))
      .map((text): ReadLine => (text.startsWith('#') ? note(text) : { text })),
  ];
};
