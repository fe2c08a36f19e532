/**
 * Converts the changes on the nodes, such as edited files and upgraded packages, into rows for the events view. A burst
 * of changes on one node is one row, and so is the same change on several nodes. Pure.
 */

import { changeText } from '../../diagnose/clues/changes.ts';
import { startsOrStopsUnits } from '../../logs/sudo-commands.ts';
import type { ClusterEvent, ClusterFacts } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { Change } from '../../model/node-changes.ts';

/** A change on one or more nodes, as a row. `label` names its kind: "package", "reload". */
export type ChangeEvent = ClusterEvent & {
  readonly change: { readonly id: string; readonly label: string; readonly nodes: readonly NodeName[] };
};

/** True for a `ChangeEvent`. An event from a journal also has a field `change`, but that is a string. */
export const isChange = (event: ClusterEvent): event is ChangeEvent =>
  'change' in event && typeof event.change === 'object';

/** The longest pause within a burst of changed files or packages. */
const BURST_MS = 10_000;
/** The longest pause between two nodes that receive the same change. */
const BETWEEN_NODES_MS = 60_000;
const NAMES_MAX = 3;

const LABELS: Partial<Record<Change['kind'], string>> = {
  activation: 'switch',
  'daemon-reload': 'reload',
  'failed-reload': 'reload',
  'scheduled-shutdown': 'shutdown',
};

type Group<Item> = [Item, ...Item[]];

/**
 * Groups the items with the same key. An item starts a new group unless it `belongs` to the last group with its key.
 */
const groupRuns = <Item>(
  items: readonly Item[],
  keyOf: (item: Item) => string,
  belongs: (item: Item, previous: Item, group: readonly Item[]) => boolean,
): readonly Group<Item>[] =>
  [...Map.groupBy(items, keyOf).values()].flatMap((sameKey) => {
    const groups: Group<Item>[] = [];
    for (const item of sameKey) {
      const group = groups.at(-1);
      if (group !== undefined && belongs(item, group.at(-1) ?? item, group)) group.push(item);
      else groups.push([item]);
    }
    return groups;
  });

const rowText = (change: Change): string => (change.kind === 'file' ? change.path : changeText(change));

/** Summarises one node's changes. Files or packages that changed in quick succession become one item. */
const burstsOn = (node: NodeName, changes: readonly Change[]) =>
  groupRuns(
    // A start or stop with sudo already has a row as an action.
    changes.filter((change) => !(change.kind === 'sudo' && startsOrStopsUnits(change.command))),
    ({ kind }) => kind,
    ({ kind, atMs }, previous) => ['file', 'package'].includes(kind) && atMs - previous.atMs <= BURST_MS,
  ).map((burst) => {
    const names = [...new Set(burst.map(rowText))];
    // A node reports only a part of a large burst, so the rest cannot be counted.
    const text = `${names.slice(0, NAMES_MAX).join(', ')}${names.length > NAMES_MAX ? ' and more' : ''}`;
    return { node, text, kind: burst[0].kind, atMs: burst[0].atMs };
  });

/** Returns the rows newest first. */
export const changeEvents = (changesByNode: ClusterFacts['changes']): readonly ChangeEvent[] =>
  groupRuns(
    [...changesByNode]
      .flatMap(([node, { changes }]) => burstsOn(node, changes))
      .toSorted((a, b) => a.atMs - b.atMs),
    ({ text }) => text,
    ({ node, atMs }, previous, group) =>
      atMs - previous.atMs <= BETWEEN_NODES_MS && group.every((other) => other.node !== node),
  )
    .map((group): ChangeEvent => {
      const [{ node, text, kind, atMs }] = group;
      const nodes = group.map((burst) => burst.node).toSorted();
      return {
        seq: atMs,
        atMs,
        subject: nodes.length === 1 ? { kind: 'node', name: node } : { kind: 'cluster' },
        from: undefined,
        to: 'unknown',
        reason: text,
        change: { id: `${node} ${atMs} ${text}`, label: LABELS[kind] ?? kind, nodes },
      };
    })
    .toSorted((a, b) => b.atMs - a.atMs);
