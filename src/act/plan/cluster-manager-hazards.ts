/**
 * Finds the hazards of acting on a unit whose placement somebody else decides: a cluster manager such as Pacemaker or
 * Keepalived, or an administrator who has disabled the unit on this node. A start may then run the service twice, and a
 * stop may trigger a failover. Pure.
 */

import { clusterManagerOf } from '../../diagnose/steps/cluster-managers.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { MANAGER_NAMES, MANAGERS, runsManager } from '../../model/cluster-managers.ts';
import { membersOf } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { changesOfKind, interruptedUnits, type UnitChange } from '../../model/planned-change.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import {
  isDisabled,
  isDownForGood,
  isInactive,
  isStatic,
  isTriggerActive,
  isUp,
} from '../../model/unit-state.ts';
import { newestUnitFacts } from './affected-units.ts';
import type { ChangeSet } from './changes.ts';

/** Returns one sentence if somebody else decides, or may decide, where the changed unit runs; otherwise none. */
const unitHazard = (
  { cluster, topology, node }: ChangeSet,
  { kind, origin }: UnitChange,
  unit: UnitFacts,
): readonly string[] => {
  const name = unitLabel(unit.unit);
  const isDown = isDownForGood(unit);
  // A custom command is not known to start what is down.
  if (isDown && (origin === 'custom-command' || kind === 'stop' || kind === 'kill')) return [];
  const placement = clusterManagerOf(cluster, node, unit);
  if (placement !== undefined) {
    const managerText = `${placement.manager} ${placement.isGuess ? 'may decide' : 'decides'} where ${name} runs`;
    return [
      `${managerText}: ${isDown ? 'a start from here may run it twice' : 'it may take this for a failure, and move it'}`,
    ];
  }
  // The boot does not start a static unit by itself, so somebody may have chosen its node.
  const isStandby =
    isInactive(unit) &&
    isStatic(unit) &&
    unit.triggers === undefined &&
    kind === 'restart' &&
    origin === 'named';
  const peers = membersOf(cluster, serviceByUnit(topology, unit.unit)?.name ?? '');
  if (isStandby && peers.some((peer) => isUp(peer.unit)))
    return [`${name} is stopped on ${node}, and runs elsewhere: it may be meant to run once`];
  if (!isDisabled(unit) || unit.triggers?.some(isTriggerActive)) return [];
  if (isDown) return [`${name} is disabled on ${node}: it may be meant to stay down, or to run elsewhere`];
  const { placed } = cluster.services.get(serviceByUnit(topology, unit.unit)?.name ?? '') ?? {};
  return placed?.isSingle
    ? [`something else decides where ${name} runs: it may start a second copy meanwhile`]
    : [];
};

/**
 * Warns if the action stops a cluster manager, which takes down all its resources on the node, including those without
 * a unit.
 */
const managerHazards = ({ cluster, snapshot, node, changes }: ChangeSet): readonly string[] =>
  MANAGER_NAMES.flatMap((name) => {
    const { units: managerUnits, supportingUnits = [], dropIn } = MANAGERS[name];
    const managedUnits = (snapshot?.units ?? []).filter(
      (unit) => !isDownForGood(unit) && clusterManagerOf(cluster, node, unit)?.manager === name,
    );
    const stopsAnyOf = (names: readonly string[]) =>
      interruptedUnits(changes).some((unit) => names.includes(unit));
    const isManagerRunning =
      runsManager(snapshot, name) ?? (stopsAnyOf(managerUnits) || managedUnits.length > 0);
    // Keepalived mostly moves nothing but an address, and that is its purpose.
    if (
      !isManagerRunning ||
      !stopsAnyOf([...managerUnits, ...supportingUnits]) ||
      (dropIn === undefined && managedUnits.length === 0)
    )
      return [];
    return [`${name} stops or moves what it runs on ${node}`];
  });

/** Returns one sentence for each hazard that the action has because of a cluster manager or a disabled unit. */
export const managedHazards = (input: ChangeSet): readonly string[] => [
  ...changesOfKind(input.changes, 'start', 'restart', 'stop', 'kill').flatMap((change) => {
    const unit = newestUnitFacts(input, change.unit);
    return unit === undefined ? [] : unitHazard(input, change, unit);
  }),
  ...managerHazards(input),
];
