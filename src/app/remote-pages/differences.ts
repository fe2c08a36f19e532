/** Compares a service across its nodes, and renders the files that differ as unified diffs. */

import { structuredPatch } from 'diff';
import { ABSENT, type Trait, traitsOf, type UnitOnNode } from '../../diagnose/clues/traits.ts';
import { systemClock } from '../../lib/clock.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isLinkUp, membersOf, unitNameAt, unitOn } from '../../model/lookup.ts';
import type { ReadLine, RemotePageRequest } from '../../model/remote-page.ts';
import { allNodes, listNodes } from '../../model/text/name-lists.ts';
import { sanitiseOutput } from '../../model/text/sanitise.ts';
import { lowPriority } from '../../observe/ssh/low-priority.ts';
import type { Link } from '../../observe/ssh/types.ts';
import { readManifest } from '../../observe/systemd/manifest.ts';
import { type FileText, readFile } from '../../observe/systemd/read-file.ts';
import { shellOn } from '../../observe/systemd/shell.ts';

const NODES_MAX = 10;
const DIFFS_MAX = 12;
const LINE_CHARS = 400;
/** The maximum edit distance. The time that a diff takes grows with its square. */
const EDITS_MAX = 400;

type Reached = UnitOnNode & { readonly link: Link };
/** The nodes that have the same value of a trait, and the first of them. */
type Group = {
  readonly nodes: string;
  readonly value: string;
  readonly link: Link;
  readonly path: string | undefined;
};

export const note = (text: string): ReadLine => ({ text, as: 'note' });

/** Groups the nodes by their value of a trait, the largest group first. A tie goes to the group with a healthy node. */
const groupsOf = ({ values, paths }: Trait, samples: readonly Reached[]): readonly Group[] => {
  const all = samples.map((one, index) => ({ ...one, value: values[index], path: paths?.[index] }));
  return [...Map.groupBy(all, ({ value }) => value)]
    .toSorted(([, one], [, other]) => other.length - one.length)
    .flatMap(([value, [first, ...rest]]) =>
      value === undefined || first === undefined
        ? []
        : [{ ...first, value, nodes: listNodes([first, ...rest].map(({ node }) => node).toSorted()) }],
    );
};

/**
 * A diff of two private keys is useless, and must not be on a screen that others may see. The pattern matches the
 * armour of PEM, OpenSSH, PGP and ssh.com, then the formats of OpenVPN, NATS, PuTTY, age and BIND.
 */
const PRIVATE_KEY =
  /(?:PRIVATE|SECRET) KEY(?: BLOCK)? ?----|-BEGIN OpenVPN |NKEY SEED-|PuTTY-User-Key-File-|AGE-SECRET-KEY-|Private-key-format:/u;

const read = async ({ link, path }: Group): Promise<FileText> =>
  path === undefined ? { text: '' } : readFile(shellOn(link), path);

const diffLines = async (usual: Group, from: FileText, other: Group): Promise<readonly ReadLine[]> => {
  if ('problem' in from) return [note(`${usual.link.node}: ${from.problem}`)];
  const to = await read(other);
  if ('problem' in to) return [note(`${other.link.node}: ${to.problem}`)];
  const label = ({ nodes, value }: Group): string => (value === ABSENT ? `${nodes}: no such file` : nodes);
  return patchLines({ ...from, label: label(usual) }, { ...to, label: label(other) });
};

type Side = { readonly label: string; readonly text: string };

export const patchLines = (from: Side, to: Side): readonly ReadLine[] => {
  const head: readonly ReadLine[] = [
    { text: `--- ${from.label}`, as: 'removed' },
    { text: `+++ ${to.label}`, as: 'added' },
  ];
  if (PRIVATE_KEY.test(from.text + to.text)) return [...head, note('A private key is not shown.')];
  const patch = structuredPatch('', '', from.text, to.text, '', '', { context: 3, maxEditLength: EDITS_MAX });
  if (patch === undefined) return [...head, note('Too many lines differ.')];
  if (patch.hunks.length === 0) return [...head, note('No visible character differs.')];
  return [
    ...head,
    ...patch.hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
      note(`@@ -${oldStart},${oldLines} +${newStart},${newLines} @@`),
      ...lines.map(
        (line): ReadLine => ({
          // The lines are redacted after the comparison, so that a changed password still appears as a change.
          text: line.slice(0, 1) + sanitiseOutput(line.slice(1), LINE_CHARS),
          ...(line.startsWith('+') && { as: 'added' }),
          ...(line.startsWith('-') && { as: 'removed' }),
        }),
      ),
    ]),
  ];
};

const titleOf = ({ name, paths }: Trait): string => paths?.find((path) => path !== undefined) ?? name;

const comparison = async (samples: readonly Reached[], scopeText: string): Promise<readonly ReadLine[]> => {
  const traits = traitsOf(samples).map((trait) => ({ ...trait, groups: groupsOf(trait, samples) }));
  const differing = traits.filter(({ groups }) => groups.length > 1);
  const unread = traits.flatMap((trait) => {
    const nodes = samples.filter((_, index) => trait.paths?.[index] && trait.values[index] === undefined);
    const where = listNodes(nodes.map(({ node }) => node));
    return nodes.length === 0 ? [] : [note(`The account could not read ${titleOf(trait)} on ${where}.`)];
  });
  const isPartial = samples.some(({ manifest }) => manifest.isPartial);
  const same = traits.filter(({ groups, values }) => groups.length === 1 && !values.includes(undefined));
  const lines: ReadLine[] = [
    differing.length > 0
      ? { text: `Differences between ${scopeText}: ${differing.map(({ name }) => name).join(', ')}.` }
      : {
          text: `${unread.length > 0 || isPartial ? 'Everything that could be compared' : 'The service'} is identical on ${scopeText}.`,
        },
    ...unread,
    ...(isPartial ? [note('Not all files of its configuration were compared.')] : []),
  ];
  let diffs = 0;
  for (const trait of differing) {
    const [usual, ...others] = trait.groups;
    lines.push({ text: titleOf(trait), as: 'heading' });
    const isText = trait.paths !== undefined && trait.kind !== 'program';
    diffs += isText ? others.length : 0;
    if (usual !== undefined && isText && diffs <= DIFFS_MAX) {
      const from = await read(usual);
      lines.push(...(await Promise.all(others.map((other) => diffLines(usual, from, other)))).flat());
    } else lines.push(...trait.groups.map(({ nodes, value }) => ({ text: `${nodes}: ${value}` })));
  }
  return [
    ...lines,
    { text: 'Identical on all these nodes', as: 'heading' },
    note([...new Set(same.map(({ name }) => name))].join(', ')),
  ];
};

export const readDifferences = async (
  request: RemotePageRequest,
  cluster: Cluster,
  linkTo: (node: NodeName) => Link | undefined,
): Promise<readonly ReadLine[]> => {
  const members = membersOf(cluster, request.service);
  const isHealthy = ({ verdict }: InstanceState): boolean => verdict === 'ok';
  const selected = members.filter(({ node }) => node === request.node);
  const faulty = members.filter((member) => !isHealthy(member));
  // The selected node, some unhealthy ones, and healthy ones to compare them with.
  const chosen = [
    ...new Set([...selected, ...faulty.slice(0, NODES_MAX / 2), ...members.filter(isHealthy), ...faulty]),
  ]
    .slice(0, NODES_MAX)
    .toSorted((one, other) => Number(isHealthy(other)) - Number(isHealthy(one)));
  const wanted = unitNameAt(cluster, selected[0] ?? faulty[0] ?? { ...request, node: chosen[0]?.node ?? '' });
  const answers = await Promise.all(
    chosen.map(async (member): Promise<readonly Reached[]> => {
      const { node } = member;
      const direct = isLinkUp(cluster, node) ? linkTo(node) : undefined;
      const link = direct && lowPriority(direct);
      const unit =
        wanted !== undefined && unitOn(cluster, node, wanted) ? wanted : unitNameAt(cluster, member);
      if (link === undefined || unit === undefined) return [];
      const { units = [], kernel } = (await readManifest(shellOn(link), [unit], systemClock)) ?? {};
      const enablement = unitOn(cluster, node, unit)?.unitFile;
      return units.map((manifest) => ({ node, link, manifest, kernel, enablement }));
    }),
  );
  const samples = answers.flat();
  const silent = chosen.filter((_, index) => answers[index]?.length === 0).map(({ node }) => node);
  const unasked = silent.length === 0 ? [] : [note(`No answer from ${listNodes(silent)}.`)];
  if (samples.length < 2) return [{ text: 'At least two nodes are needed for a comparison.' }, ...unasked];
  const scopeText =
    samples.length === members.length
      ? allNodes(members.length)
      : `${samples.length} of ${members.length} nodes`;
  return [...unasked, ...(await comparison(samples, scopeText))];
};
