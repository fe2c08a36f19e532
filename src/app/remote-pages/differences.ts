/**
 * Compares a service across its nodes, and renders the files that differ as unified diffs. A trait is one compared
 * item, such as the unit file, a configuration file or the kernel version.
 */

import { structuredPatch } from 'diff';
import { ABSENT, type Trait, traitsOf, type UnitOnNode } from '../../diagnose/clues/traits.ts';
import { systemClock } from '../../lib/clock.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { withoutLinks } from '../../model/linked-files.ts';
import { isSshUp, membersOf, unitNameAt, unitOn } from '../../model/lookup.ts';
import type { RemotePageLine, RemotePageRequest } from '../../model/remote-page.ts';
import { allNodesPhrase, listNodes } from '../../model/text/name-lists.ts';
import { redact } from '../../model/text/redact.ts';
import { sanitiseBlock } from '../../model/text/sanitise.ts';
import { isUp } from '../../model/unit-state.ts';
import { type FileText, readFile } from '../../observe/collect/read-file.ts';
import { shellOn } from '../../observe/collect/shell.ts';
import { readManifest } from '../../observe/software/manifest.ts';
import { lowPriority } from '../../observe/ssh/low-priority.ts';
import type { SshConnection } from '../../observe/ssh/types.ts';

const NODES_MAX = 10;
const DIFFS_MAX = 12;
const LINE_CHARS = 400;
/** The maximum edit distance. The time that a diff takes grows with its square. */
const EDITS_MAX = 400;

type NodeSample = UnitOnNode & { readonly connection: SshConnection; readonly isRunning: boolean };
/** The nodes that share a value of a trait. `nodes` is their label; the file is read from the first of them. */
type ValueGroup = {
  readonly nodes: string;
  readonly value: string;
  readonly connection: SshConnection;
  readonly path: string | undefined;
};

export const note = (text: string): RemotePageLine => ({ text, as: 'note' });

/** Groups the nodes by their value of a trait, the largest group first. A tie goes to the group with a healthy node. */
const groupsOf = ({ values, paths }: Trait, samples: readonly NodeSample[]): readonly ValueGroup[] => {
  const valuedSamples = samples.map((sample, index) => ({
    ...sample,
    value: values[index],
    path: paths?.[index],
  }));
  return [...Map.groupBy(valuedSamples, ({ value }) => value)]
    .toSorted(([, a], [, b]) => b.length - a.length)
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

const readGroupFile = async ({ connection, path }: ValueGroup): Promise<FileText> =>
  path === undefined ? { text: '' } : readFile(shellOn(connection), path);

const diffLines = async (
  majority: ValueGroup,
  from: FileText,
  minority: ValueGroup,
): Promise<readonly RemotePageLine[]> => {
  if ('problem' in from) return [note(`${majority.connection.node}: ${from.problem}`)];
  const to = await readGroupFile(minority);
  if ('problem' in to) return [note(`${minority.connection.node}: ${to.problem}`)];
  const label = ({ nodes, value }: ValueGroup): string =>
    value === ABSENT ? `${nodes}: no such file` : nodes;
  return patchLines({ ...from, label: label(majority) }, { ...to, label: label(minority) });
};

type DiffSide = { readonly label: string; readonly text: string };

/** Renders a unified diff with secrets hidden, or a note that says why no diff is shown. */
export const patchLines = (from: DiffSide, to: DiffSide): readonly RemotePageLine[] => {
  const header: readonly RemotePageLine[] = [
    { text: `--- ${from.label}`, as: 'removed' },
    { text: `+++ ${to.label}`, as: 'added' },
  ];
  if (PRIVATE_KEY.test(from.text + to.text)) return [...header, note('A private key is not shown.')];
  const patch = structuredPatch('', '', from.text, to.text, '', '', { context: 3, maxEditLength: EDITS_MAX });
  if (patch === undefined) return [...header, note('Too many lines differ.')];
  if (patch.hunks.length === 0) return [...header, note('No visible character differs.')];
  return [
    ...header,
    ...patch.hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
      note(`@@ -${oldStart},${oldLines} +${newStart},${newLines} @@`),
      ...lines.map(
        (line): RemotePageLine => ({
          // The lines are redacted after the comparison, so that a changed password still appears as a change.
          text: line.slice(0, 1) + sanitiseBlock(redact(line.slice(1), LINE_CHARS), LINE_CHARS),
          ...(line.startsWith('+') && { as: 'added' }),
          ...(line.startsWith('-') && { as: 'removed' }),
        }),
      ),
    ]),
  ];
};

const titleOf = ({ name, paths }: Trait): string => paths?.find((path) => path !== undefined) ?? name;

/** Names the nodes that have the trait's file, but on which it could not be read. */
const unreadableNotes = (trait: Trait, samples: readonly NodeSample[]): readonly RemotePageLine[] => {
  const nodes = samples
    .filter((_, index) => trait.paths?.[index] && trait.values[index] === undefined)
    .map(({ node }) => node);
  return nodes.length === 0
    ? []
    : [note(`The account could not read ${titleOf(trait)} on ${listNodes(nodes)}.`)];
};

/** For each file that some running instance has not read since its change: which nodes have loaded it, and which not. */
const loadingLines = (samples: readonly NodeSample[]): readonly RemotePageLine[] => {
  const parts = samples.flatMap(({ node, manifest, isRunning }) =>
    isRunning ? withoutLinks(manifest.parts).map((part) => ({ ...part, node })) : [],
  );
  const lines = [...Map.groupBy(parts, ({ path }) => path)].flatMap(([path, copies]) => {
    const nodesWith = (isUnloaded: true | undefined): string =>
      listNodes(copies.flatMap((copy) => (copy.isUnloaded === isUnloaded ? copy.node : [])).toSorted());
    if (!copies.some(({ isUnloaded }) => isUnloaded)) return [];
    const loaded = nodesWith(undefined) === '' ? '' : `loaded on ${nodesWith(undefined)}, but `;
    return { text: `${path} is ${loaded}not yet loaded on ${nodesWith(true)}.` };
  });
  return lines.length > 0 || parts.length === 0
    ? lines
    : [note('Each running instance has loaded the files that are on its disk.')];
};

const summaryText = (differingTraits: readonly Trait[], scopeText: string, isIncomplete: boolean): string => {
  if (differingTraits.length > 0)
    return `Differences between ${scopeText}: ${differingTraits.map(({ name }) => name).join(', ')}.`;
  return `${isIncomplete ? 'Everything that could be compared' : 'The service'} is identical on ${scopeText}.`;
};

/** Renders a summary, each differing trait as a diff or a list of values, and the names of the identical traits. */
const comparisonLines = async (
  samples: readonly NodeSample[],
  scopeText: string,
): Promise<readonly RemotePageLine[]> => {
  const traits = traitsOf(samples).map((trait) => ({ ...trait, groups: groupsOf(trait, samples) }));
  const differingTraits = traits.filter(({ groups }) => groups.length > 1);
  const unreadableLines = traits.flatMap((trait) => unreadableNotes(trait, samples));
  const isPartial = samples.some(({ manifest }) => manifest.isPartial);
  const identicalTraits = traits.filter(
    ({ groups, values }) => groups.length === 1 && !values.includes(undefined),
  );
  const lines: RemotePageLine[] = [
    { text: summaryText(differingTraits, scopeText, unreadableLines.length > 0 || isPartial) },
    ...loadingLines(samples),
    ...unreadableLines,
    ...(isPartial ? [note('Not all files of its configuration were compared.')] : []),
  ];
  let diffCount = 0;
  for (const trait of differingTraits) {
    const [majority, ...minorities] = trait.groups;
    lines.push({ text: titleOf(trait), as: 'heading' });
    const isText = trait.paths !== undefined && trait.kind !== 'program';
    diffCount += isText ? minorities.length : 0;
    if (majority !== undefined && isText && diffCount <= DIFFS_MAX) {
      const from = await readGroupFile(majority);
      lines.push(
        ...(await Promise.all(minorities.map((minority) => diffLines(majority, from, minority)))).flat(),
      );
    } else lines.push(...trait.groups.map(({ nodes, value }) => ({ text: `${nodes}: ${value}` })));
  }
  return [
    ...lines,
    { text: 'Identical on all these nodes', as: 'heading' },
    note([...new Set(identicalTraits.map(({ name }) => name))].join(', ')),
  ];
};

const isHealthy = ({ verdict }: InstanceState): boolean => verdict === 'ok';

/**
 * Chooses the selected instance, some unhealthy ones, and healthy ones to compare them with. The healthy come first.
 */
const chooseMembers = (request: RemotePageRequest, cluster: Cluster, members: readonly InstanceState[]) => {
  const selectedMembers = members.filter(({ node }) => node === request.node);
  const faultyMembers = members.filter((member) => !isHealthy(member));
  const byPriority = new Set([
    ...selectedMembers,
    ...faultyMembers.slice(0, NODES_MAX / 2),
    ...members.filter(isHealthy),
    ...faultyMembers,
  ]);
  const chosenMembers = [...byPriority]
    .slice(0, NODES_MAX)
    .toSorted((a, b) => Number(isHealthy(b)) - Number(isHealthy(a)));
  // A service may have several units. The unit of the most relevant instance is compared wherever it exists.
  const reference = selectedMembers[0] ??
    faultyMembers[0] ?? { ...request, node: chosenMembers[0]?.node ?? '' };
  return { chosenMembers, preferredUnit: unitNameAt(cluster, reference) };
};

/** Reads the traits of the requested service from up to `NODES_MAX` nodes, and resolves with the page's lines. */
export const readDifferences = async (
  request: RemotePageRequest,
  cluster: Cluster,
  connectionTo: (node: NodeName) => SshConnection | undefined,
): Promise<readonly RemotePageLine[]> => {
  const members = membersOf(cluster, request.service);
  const { chosenMembers, preferredUnit } = chooseMembers(request, cluster, members);
  const samplesPerMember = await Promise.all(
    chosenMembers.map(async (member): Promise<readonly NodeSample[]> => {
      const { node } = member;
      const ssh = isSshUp(cluster, node) ? connectionTo(node) : undefined;
      const connection = ssh && lowPriority(ssh);
      const unit =
        preferredUnit !== undefined && unitOn(cluster, node, preferredUnit)
          ? preferredUnit
          : unitNameAt(cluster, member);
      if (connection === undefined || unit === undefined) return [];
      const snapshot = cluster.facts.units.get(node);
      const { units = [], kernel } =
        (await readManifest(shellOn(connection), [unit], systemClock, undefined, [unit], snapshot)) ?? {};
      const facts = unitOn(cluster, node, unit);
      const common = { node, connection, kernel, enablement: facts?.unitFile, isRunning: isUp(facts) };
      return units.map((manifest) => ({ ...common, manifest }));
    }),
  );
  const samples = samplesPerMember.flat();
  const silentNodes = chosenMembers
    .filter((_, index) => samplesPerMember[index]?.length === 0)
    .map(({ node }) => node);
  const noResponseNotes = silentNodes.length === 0 ? [] : [note(`No answer from ${listNodes(silentNodes)}.`)];
  if (samples.length < 2)
    return [{ text: 'At least two nodes are needed for a comparison.' }, ...noResponseNotes];
  const scopeText =
    samples.length === members.length
      ? allNodesPhrase(members.length)
      : `${samples.length} of ${members.length} nodes`;
  return [...noResponseNotes, ...(await comparisonLines(samples, scopeText))];
};
