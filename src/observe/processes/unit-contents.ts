/**
 * Collects the programs and listening sockets of the running units, before an action interrupts one of them or relies
 * on it as a peer. No rights are needed.
 */

import { isFailedReading } from '../../model/collector-results.ts';
import { cgroupUnitOf } from '../../model/containers.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { isLoopback } from '../../model/partners.ts';
import { interruptedUnits } from '../../model/planned-change.ts';
import type { UnitContents } from '../../model/unit-contents-schema.ts';
import { hasProcesses } from '../../model/unit-state.ts';
import { defineCollector } from '../collect/collector.ts';
import { FRESH_TABLE } from '../collect/shell.ts';
import { ownerByName } from '../files/owner.ts';
import { type Listeners, readListeners, serviceOfSocket } from '../sockets/tables.ts';
import { readCommandLines } from './command-lines.ts';
import { detachedProcesses, type NodeProcess, readProcesses } from './table.ts';

const MAX_NAMES = 50;
const MAX_SOCKETS = 1000;

const socketPathsOf = ({ unix }: Listeners): readonly string[] =>
  unix.flatMap(({ path }) => /^(?:\/var)?(\/run\/.+)/u.exec(path)?.[1] ?? []).slice(0, MAX_SOCKETS);

/**
 * Finds the unit after which a socket is named. Returns no unit if the name fits several equally well, as it does the
 * instances of a template.
 */
const soleOwner = (path: string, units: readonly string[]): string | undefined => {
  const owner = ownerByName(path, units);
  // The first unit wins a tie, so the reversed order reveals one.
  return owner === ownerByName(path, units.toReversed()) ? owner : undefined;
};

const distinctNames = (processes: readonly { readonly name: string }[]): readonly string[] =>
  [...new Set(processes.map(({ name }) => name))].slice(0, MAX_NAMES);

/** Returns the contents of those units that have processes. */
export const contentsOf = (
  nodeProcesses: readonly NodeProcess[],
  nodeListeners: Listeners,
  units: readonly UnitFacts[],
): readonly UnitContents[] => {
  const runningUnits = units.filter(hasProcesses);
  const names = runningUnits.map(({ unit }) => unit);
  const processes = Map.groupBy(nodeProcesses, ({ unit }) => unit);
  const sockets = Map.groupBy(socketPathsOf(nodeListeners), (path) => soleOwner(path, names));
  const listeners = Map.groupBy(nodeListeners.tcp, ({ unit }) => serviceOfSocket(unit));
  const areOwnersUnknown = listeners.size === 1 && listeners.has(undefined);
  return runningUnits.map((facts) => {
    const { unit, invocation, mainPid } = facts;
    const id = cgroupUnitOf(facts);
    const unitProcesses = processes.get(id) ?? [];
    return {
      unit,
      invocation,
      programs: distinctNames(unitProcesses),
      detached: distinctNames(detachedProcesses(unitProcesses, mainPid)),
      listensOnNetwork: (listeners.get(id) ?? []).some((socket) => !isLoopback(socket)),
      ...(listeners.get(id)?.some(isLoopback) && { listensLocally: true }),
      ...(areOwnersUnknown && { mayListen: true }),
      sockets: sockets.get(unit) ?? [],
    };
  });
};

/** Returns an empty result if the node does not respond, so that an earlier result never outlasts a failed reading. */
export const unitContentsCollector = defineCollector({
  name: 'unitContents',
  dueAt: ['plan', 'send', 'peer-action'],
  isNeededBy: ({ changes }) => interruptedUnits(changes).length > 0,
  // The automatic fix skips the actions on a node that could not be read, so it would never ask again.
  repeatsWhile: ({ facts }, { name }) => isFailedReading(facts.unitContents.get(name)),
  read: async (run) => {
    const { shell, snapshot, cluster, node, plans = [] } = run;
    const isWanted = plans.length > 0 || isFailedReading(cluster?.facts.unitContents.get(node.name));
    if (!isWanted || snapshot === undefined) return undefined;
    const [processes, listeners] = await Promise.all([
      readProcesses(shell, FRESH_TABLE),
      readListeners(shell, FRESH_TABLE),
    ]);
    const commands = processes && listeners && (await readCommandLines(run, snapshot.units, processes));
    if (processes === undefined || listeners === undefined || commands === undefined) return {};
    return { units: contentsOf(processes, listeners, snapshot.units), commands };
  },
});
