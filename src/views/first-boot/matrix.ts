/** Chooses the columns of the matrix of a boot, and words its rows. */
import type { BootEntry, BootState, NodeBoot } from '../../diagnose/first-boot/model.ts';
import { formatAge, formatTook } from '../../model/text/durations.ts';
import { nodeRanges } from '../../model/text/name-lists.ts';
import { bootOf, type MatrixRow, problemOf } from '../../state/boot.ts';
import type { AppState } from '../../state/state.ts';
import { width } from '../text.ts';

/** `names`: the services or steps that have a mark in the column. */
export type MatrixColumn = { readonly heading: string; readonly names: readonly string[] };

const namesOf = (entries: readonly BootEntry[]): readonly string[] => [
  ...new Set(entries.map(({ name }) => name)),
];

/** A column for each link of the chain, and one for all other services. "iam-initial-setup" is headed "setup". */
export const matrixColumns = (state: AppState): readonly MatrixColumn[] => {
  const { steps, chain } = state.topology.firstBoot;
  const entries = bootOf(state)
    .nodes.flatMap((node) => node.entries)
    .filter(({ unit }) => !unit.endsWith('.target'));
  // A node may lack some links, so the first one does not give the order.
  const links = namesOf(
    entries
      .filter(({ inChain }) => inChain)
      .toSorted((a, b) => chain.indexOf(a.unit) - chain.indexOf(b.unit)),
  );
  const others = namesOf(entries.filter(({ inChain }) => !inChain));
  return [
    ...links.map((name) => ({
      heading: steps.some((step) => step.name === name) ? name.slice(name.lastIndexOf('-') + 1) : name,
      names: [name],
    })),
    ...(others.length === 0 ? [] : [{ heading: links.length === 0 ? 'services' : 'others', names: others }]),
  ];
};

const WORST: readonly BootState[] = [
  'failed',
  'left-behind',
  'late',
  'unknown',
  'starting',
  'waiting',
  'done',
];

/** The worst state of a service or step on the nodes of a row; undefined if none of them has it. */
export const stateIn = ({ nodes }: MatrixRow, name: string): BootState | undefined => {
  const states = new Set(nodes.map(({ entries }) => entries.find((entry) => entry.name === name)?.state));
  return WORST.find((state) => states.has(state));
};

/** Longer names are cut, and longer ranges are counted. */
export const NAME_COLUMNS = 18;

/** "node03", "node[062-065]", "195 others". */
export const rowName = ({ kind, nodes }: MatrixRow): string => {
  if (kind === 'rest') return `${nodes.length} others`;
  const names = nodeRanges(nodes.map(({ node }) => node));
  return kind === 'node' || width(names) <= NAME_COLUMNS ? names : `${nodes.length} nodes`;
};

const STALE_INTERVALS = 3;

const isReady = ({ done, entries }: NodeBoot): boolean => done === entries.length;

const PROBLEM_WORDS: Readonly<Partial<Record<BootState, string>>> = {
  failed: 'failed',
  'left-behind': 'not started',
  late: 'late',
};

const problemText = (boot: NodeBoot): string | undefined => {
  const entry = problemOf(boot);
  return entry && `${entry.name} ${PROBLEM_WORDS[entry.state] ?? 'unknown'}`;
};

/** The one thing to know about a row: "holds things up", "flashdns failed", "ready after 0:50", "120 ready". */
export const rowNote = (state: AppState, { kind, nodes }: MatrixRow): string => {
  const [boot] = nodes;
  const { node, seen, earlier, entries, elapsedMs, snapshotAgeMs = 0 } = boot;
  if (!seen) return 'no data yet';
  const problem = problemText(boot);
  if (kind !== 'node') return problem ?? `${nodes.filter(isReady).length} ready`;
  const { intervalMs, lag } = state.options;
  if (snapshotAgeMs > STALE_INTERVALS * intervalMs + (lag?.slackMs ?? 0))
    return `seen ${formatAge(snapshotAgeMs)} ago`;
  if (bootOf(state).heldBy?.node === node) return 'holds things up';
  if (problem !== undefined) return problem;
  if (earlier && elapsedMs !== undefined) return `booted ${formatAge(elapsedMs)} ago`;
  if (!isReady(boot)) return `${boot.done} of ${entries.length}`;
  const endMs = entries.find(({ name }) => name === 'ready')?.endMs;
  return endMs === undefined ? 'ready' : `ready after ${formatTook(endMs)}`;
};
