/** Finds out whether a person has stopped a service in order to keep its clients out, as for a migration. Pure. */

import { localTimeAt } from '../../facts/node-clock.ts';
import { namesUnit } from '../../logs/sudo-commands.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { membersOf } from '../../model/lookup.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import { isDatabase } from '../../model/topology/replication.ts';
import { isDownForGood, isUp } from '../../model/unit-state.ts';

/** How long before a unit began to stop its command may have been logged, and how much the clocks may differ, ms. */
const COMMAND_LEAD_MS = 15_000;

/**
 * Returns when the instance went down, by our clock, ms, if its start would let clients in again: it is a database, or
 * no instance of its service runs. Undefined otherwise.
 */
export const stoppedSinceMs = (
  cluster: Cluster,
  { service, node, unit }: InstanceState,
): number | undefined => {
  if (unit === undefined || !isDownForGood(unit) || !unit.activeExitMs) return undefined;
  // A later start has failed, so somebody wants the unit to run again.
  if ((unit.inactiveExitMs ?? 0) > unit.activeExitMs) return undefined;
  const definition = serviceByName(cluster.topology, service);
  if (definition === undefined || isSystemOrJob(definition)) return undefined;
  const isClosed = isDatabase(definition) || !membersOf(cluster, service).some((one) => isUp(one.unit));
  return isClosed ? localTimeAt(cluster.facts.clocks.get(node) ?? [], unit.activeExitMs) : undefined;
};

const stops = (command: string, { service, unit }: InstanceState): boolean => {
  const words = command.split(' ');
  const names = [unit?.unit ?? '', `${service}.service`];
  const isStop = words.includes('stop') || (words.includes('disable') && words.includes('--now'));
  return isStop && words.some((word) => namesUnit(word, names) || namesUnit(`${word}.service`, names));
};

/** Returns the account that has closed the service with sudo; undefined if the node's log shows none. */
export const stoppedBy = (cluster: Cluster, instance: InstanceState): string | undefined => {
  const sinceMs = stoppedSinceMs(cluster, instance);
  if (sinceMs === undefined) return undefined;
  return cluster.facts.changes
    .get(instance.node)
    ?.changes.filter((change) => change.kind === 'sudo')
    .findLast(({ atMs, command }) => atMs > sinceMs - COMMAND_LEAD_MS && stops(command, instance))?.who;
};
