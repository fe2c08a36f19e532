/**
 * Finds the hazards that show only in the programs and sockets of running units: work that a healthy peer does not take
 * over, and the socket of another unit in a folder that systemd removes. Pure.
 */

import { canTakeOver, doesNoWork } from '../../diagnose/health/serving.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { isFailedReading } from '../../model/collector-results.ts';
import type { NodeName } from '../../model/inventory.ts';
import { membersOf, unitOn } from '../../model/lookup.ts';
import {
  changesOfKind,
  interruptedUnits,
  type PlannedChange,
  type UnitChange,
} from '../../model/planned-change.ts';
import { removedDirectories, settingValues } from '../../model/propagation.ts';
import { isSystemUnit } from '../../model/topology/service-units.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import type { UnitContents } from '../../model/unit-contents-schema.ts';
import { hasProcesses } from '../../model/unit-state.ts';
import type { ChangeSet } from './changes.ts';
import { unreadHazard } from './unchecked.ts';

/** Limits the commands that one action causes in a large cluster. */
const MAX_PEERS = 4;

const interruptions = (changes: readonly PlannedChange[]): readonly UnitChange[] =>
  changesOfKind(changes, 'restart', 'stop', 'kill');

/** Returns the healthy instances on other nodes with which the changed unit is compared. */
const peersOf = (cluster: Cluster, { node, unit }: UnitChange): readonly InstanceState[] =>
  instancesWithUnits(cluster, node, [unit])
    .flatMap(({ service }) => membersOf(cluster, service))
    .filter((peer) => peer.node !== node && canTakeOver(peer))
    .slice(0, MAX_PEERS);

/** Returns the other nodes whose units must be read before these changes can be evaluated. */
export const nodesToCompare = (cluster: Cluster, changes: readonly PlannedChange[]): ReadonlySet<NodeName> =>
  new Set(interruptions(changes).flatMap((change) => peersOf(cluster, change).map(({ node }) => node)));

/** Leaves out the units that have stopped or restarted since they were read. */
const currentContents = (cluster: Cluster, node: NodeName): readonly UnitContents[] =>
  (cluster.facts.unitContents.get(node)?.units ?? []).filter(({ unit, invocation }) => {
    const unitFacts = unitOn(cluster, node, unit);
    return unitFacts !== undefined && hasProcesses(unitFacts) && unitFacts.invocation === invocation;
  });

const readingFailed = ({ facts }: Cluster, node: NodeName): boolean =>
  isFailedReading(facts.unitContents.get(node));

const unreadText = (node: NodeName): string => unreadHazard(`the processes and sockets of ${node}`);

const endsAllProcesses = ({ settings }: ChangeSet, { unit, kind, origin }: UnitChange): boolean =>
  kind === 'kill' ||
  origin === 'reboot' ||
  !settingValues(settings?.get(unit), 'KillMode').includes('process');

/**
 * Warns of work that only this instance does. Many services detach a process by design, as Patroni does with
 * PostgreSQL, and many use another port on each node, so only the complete lack of a counterpart counts.
 */
const uniqueWorkHazards = (input: ChangeSet, change: UnitChange): readonly string[] => {
  const { cluster, node } = input;
  const targetContents = currentContents(cluster, node).find(({ unit }) => unit === change.unit);
  if (targetContents === undefined) return [];
  const peers = peersOf(cluster, change);
  const peerContents = peers.flatMap((peer) =>
    currentContents(cluster, peer.node).filter(
      ({ unit }) => unit === targetContents.unit || unit === peer.unit?.unit,
    ),
  );
  if (peerContents.length === 0)
    return peers.flatMap((peer) => (readingFailed(cluster, peer.node) ? unreadText(peer.node) : []));
  const name = `${unitLabel(targetContents.unit)} on ${node}`;
  const lostPrograms = (endsAllProcesses(input, change) ? targetContents.detached : [])
    .filter((program) => !peerContents.some(({ programs }) => programs.includes(program)))
    .map(
      (program) => `the detached process "${program}" would end with ${name}, and its peers do not run it`,
    );
  const isOnlyListener =
    targetContents.listensOnNetwork &&
    !peerContents.some(({ listensOnNetwork }) => listensOnNetwork) &&
    !instancesWithUnits(cluster, node, [targetContents.unit]).some(doesNoWork);
  return isOnlyListener
    ? [...lostPrograms, `${name} accepts connections from other hosts, and its peers do not`]
    : lostPrograms;
};

/** Warns of each unit that keeps running, but can no longer be reached because its socket is deleted. */
const lostSocketHazards = (input: ChangeSet, change: UnitChange): readonly string[] => {
  const { cluster, node, settings, changes } = input;
  // The runtime directory of a user unit is not directly below /run.
  if (change.origin === 'reboot' || !isSystemUnit(change.unit)) return [];
  const directories = removedDirectories(settings?.get(change.unit), change.kind);
  return currentContents(cluster, node)
    .filter(({ unit }) => !interruptedUnits(changes).includes(unit))
    .flatMap(({ unit, sockets }) =>
      directories
        .filter((directory) => sockets.some((path) => path.startsWith(`/run/${directory}/`)))
        .map(
          (directory) =>
            `${unitLabel(unit)} loses its socket in /run/${directory}, the RuntimeDirectory= of ${unitLabel(change.unit)}`,
        ),
    );
};

/** Returns one sentence for each hazard. There are none until the node has been read, which precedes every command. */
export const contentHazards = (input: ChangeSet): readonly string[] => {
  const { cluster, node, changes } = input;
  return interruptions(changes).flatMap((change) => {
    const unit = unitOn(cluster, node, change.unit);
    return unit !== undefined && hasProcesses(unit) && readingFailed(cluster, node)
      ? unreadText(node)
      : [...uniqueWorkHazards(input, change), ...lostSocketHazards(input, change)];
  });
};
