/**
 * Derives from the audit log what earlier actions have left behind: servers that are still drained, and reloads that
 * have failed. All consoles and `status` thereby know the same ones. Pure.
 */

import { isGoodOutcome } from '../../model/actions/verbs.ts';
import type { FailedReload } from '../../model/attempt-schema.ts';
import type { LeftDrained } from '../../model/drain-schema.ts';
import type { NodeName } from '../../model/inventory.ts';
import {
  type AuditEntry,
  type ClusterDescription,
  isAboutMachineOf,
  personOf,
  recordedTarget,
} from './records.ts';

const lastChangeMs = ({ atMs, end }: AuditEntry): number => end?.atMs ?? atMs;

/**
 * Returns the servers whose last action has not put them back. `entries` are oldest first. `isUnderWay` tells whether
 * the console of an entry without an end still works on it. `operator` is the person who runs this console.
 */
export const leftDrainedIn = (
  entries: readonly AuditEntry[],
  { topology, inventory }: ClusterDescription,
  isUnderWay: (entry: AuditEntry) => boolean,
  operator: string,
): ReadonlyMap<NodeName, readonly LeftDrained[]> => {
  const drainedBy = new Map<string, AuditEntry>();
  const drainingEntries = entries.filter((one) => one.drains && isAboutMachineOf(one, inventory));
  // A step that loses its success is drained after the steps that began later.
  for (const entry of drainingEntries.toSorted((a, b) => lastChangeMs(a) - lastChangeMs(b))) {
    const { drains = [], verb, end } = entry;
    // A drain that was refused or cancelled has not taken over the earlier drains of its servers.
    const isAbandonedDrain = verb === 'drain' && end !== undefined && !isGoodOutcome(end.outcome);
    for (const name of drains) {
      if (end ? !end.leftDrained?.includes(name) : isUnderWay(entry)) drainedBy.delete(name);
      else if (!isAbandonedDrain || !drainedBy.has(name)) drainedBy.set(name, entry);
    }
  }
  const servers = [...drainedBy].map(([name, entry]) => ({
    name,
    target: recordedTarget(entry, topology),
    sinceMs: lastChangeMs(entry),
    ...(entry.verb === 'drain' && { isDeliberate: true as const }),
    ...(personOf(entry.user) !== operator && { by: personOf(entry.user) }),
  }));
  return Map.groupBy(servers, ({ target }) => target.node);
};

/** Returns the names of the servers that unfinished actions drain or put back, by the node of the action. */
export const drainsUnderWayIn = (
  entries: readonly AuditEntry[],
  { inventory }: ClusterDescription,
  isUnderWay: (entry: AuditEntry) => boolean,
): ReadonlyMap<NodeName, readonly string[]> => {
  const unfinished = entries.filter(
    (entry) => entry.drains && !entry.end && isAboutMachineOf(entry, inventory) && isUnderWay(entry),
  );
  return new Map(
    [...Map.groupBy(unfinished, ({ node }) => node)].map(([node, nodeEntries]) => [
      node,
      nodeEntries.flatMap(({ drains = [] }) => drains),
    ]),
  );
};

/** Returns the last reload of each unit, if its command was accepted but the program has rejected its files. */
export const failedReloadsIn = (
  entries: readonly AuditEntry[],
  { inventory }: ClusterDescription,
): ReadonlyMap<NodeName, readonly FailedReload[]> => {
  const reloads = entries.filter(
    (entry) =>
      entry.verb === 'reload' &&
      entry.end?.exitCode === 0 &&
      (entry.end.outcome === 'failed' || isGoodOutcome(entry.end.outcome)) &&
      isAboutMachineOf(entry, inventory),
  );
  const failuresOn = (nodeReloads: readonly AuditEntry[]): readonly FailedReload[] =>
    [...new Map(nodeReloads.flatMap((entry) => entry.units.map((unit) => [unit, entry])))].flatMap(
      ([unit, { end, previousRuns }]) =>
        end?.outcome === 'failed'
          ? { unit, invocation: previousRuns.get(unit) ?? '', endedMs: end.atMs, result: end.message }
          : [],
    );
  return new Map(
    [...Map.groupBy(reloads, ({ node }) => node)]
      .map(([node, nodeReloads]) => [node, failuresOn(nodeReloads)] as const)
      .filter(([, failures]) => failures.length > 0),
  );
};
