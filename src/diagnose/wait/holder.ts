/** Finds what holds up the missing items, and the commands that fix a unit that will not start by itself. */

import type { Cluster } from '../../model/cluster.ts';
import { instanceId } from '../../model/inventory.ts';
import type { UnitName } from '../../model/topology.ts';
import type { BootEntry } from '../first-boot/model.ts';
import { bootProgress } from '../first-boot/progress.ts';
import { reasonText } from '../reasons/text.ts';
import { currentSnapshot } from './final.ts';
import type { FinalFailure, WaitGoal, WaitHolder, WaitItem } from './model.ts';

const holderIn = (entries: readonly BootEntry[], item: WaitItem): WaitHolder | undefined => {
  const entry = entries.find((one) => one.unit === item.unit);
  const holder = entries.find((one) => one.name === entry?.waitsFor);
  if (holder === undefined || item.node === undefined) return undefined;
  return { node: item.node, name: holder.name, words: holder.words };
};

const blockerOf = (cluster: Cluster, { node, name }: WaitItem): WaitHolder | undefined => {
  const blocker = node === undefined ? undefined : cluster.instances.get(instanceId(name, node))?.blockedBy;
  if (blocker === undefined) return undefined;
  const { service, node: at } = blocker;
  const state =
    at === undefined ? cluster.services.get(service) : cluster.instances.get(instanceId(service, at));
  return { name: service, node: at, words: reasonText(state?.reason) };
};

/** Only nodes with a fresh snapshot can hold up the boot. */
const bootHolder = (
  cluster: Cluster,
  goal: Extract<WaitGoal, { readonly kind: 'ready' }>,
): WaitHolder | undefined => {
  const progress = bootProgress(
    cluster,
    goal.nodes.filter((name) => currentSnapshot(cluster, name) !== undefined),
  );
  const { heldBy } = progress;
  const entry = progress.nodes
    .find(({ node }) => node === heldBy?.node)
    ?.entries.find(({ unit }) => unit === heldBy?.unit);
  return heldBy === undefined || entry === undefined
    ? undefined
    : { node: heldBy.node, name: entry.name, words: entry.words };
};

/**
 * What holds up the first of `missing` for which that is known; the most important items come first. Undefined when no
 * other unit holds them up.
 */
export const holderOf = (
  cluster: Cluster,
  goal: WaitGoal,
  missing: readonly WaitItem[],
): WaitHolder | undefined => {
  if (goal.kind === 'ready') return bootHolder(cluster, goal);
  for (const item of missing) {
    const { node } = item;
    if (node === undefined) continue;
    const blocker = blockerOf(cluster, item);
    if (blocker !== undefined) return blocker;
    if (currentSnapshot(cluster, node) === undefined) continue;
    const [boot] = bootProgress(cluster, [node]).nodes;
    const holder = boot === undefined ? undefined : holderIn(boot.entries, item);
    if (holder !== undefined) return holder;
  }
  return undefined;
};

/** Commands to run on the node that fix the unit or show more about it; without `sudo`. */
export const remedyFor = (
  { kind, unit }: FinalFailure,
  readyUnit: UnitName,
): readonly (readonly string[])[] => {
  switch (kind) {
    case 'failed':
      // systemd may refuse a start until the count of failed starts is reset.
      return [
        ['systemctl', 'reset-failed', unit],
        ['systemctl', 'restart', unit],
      ];
    case 'left-behind':
      return [['systemctl', 'start', readyUnit]];
    case 'masked':
      return [
        ['systemctl', 'unmask', unit],
        ['systemctl', 'start', unit],
      ];
    case 'not-found':
    case 'broken':
    case 'skipped':
      return [['systemctl', 'status', unit]];
    default:
      return kind satisfies never;
  }
};
