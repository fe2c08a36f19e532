/**
 * Decides what a node needs after the command of a patch: a reboot, the restart of some services, or nothing. The
 * patch was confirmed as a reboot, which covers the restart of any of the node's services. Pure.
 */

import type { ActionTarget, Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { REBOOT } from '../../model/actions/custom-command.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { changedUnits } from '../../model/planned-change.ts';
import type { RolloutRequest } from '../../model/rollout.ts';
import { shortList } from '../../model/text/phrases.ts';
import { serviceAt } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import type { NodeVersions } from '../../model/versions.ts';

const MAX_LISTED_NAMES = 5;

/** The units whose processes use a file that has changed, whether or not they are watched. */
const outdatedUnits = ({ units, libraries }: NodeVersions): readonly UnitName[] => [
  ...new Set([
    ...units.flatMap(({ unit, changed }) => (changed.length > 0 ? unit : [])),
    ...(libraries?.users ?? []).map(({ unit }) => unit),
  ]),
];

/** Returns the request that brings the node's updates into effect; undefined if no watched service needs one. */
export const followUpRequest = (
  cluster: Cluster,
  node: NodeName,
  versions: NodeVersions,
): RolloutRequest | undefined => {
  const common = { name: node, batch: 1 };
  if (versions.rebootReason !== undefined)
    return { ...common, verb: 'run', customCommand: REBOOT, targets: [{ kind: 'node', node }] };
  const targets = outdatedUnits(versions).flatMap((unit): ActionTarget | [] => {
    const service = serviceAt(cluster, node, unit);
    return service === undefined || service.job ? [] : { kind: 'instance', service: service.name, node };
  });
  return targets.length === 0 ? undefined : { ...common, verb: 'restart', targets };
};

/**
 * Whether the plan runs without a further confirmation. A reboot does not show that a part of the operating system
 * survives a restart, so that needs evidence of its own.
 */
export const isCoveredByPatch = (cluster: Cluster, { verb, target, unit, risk, refusals }: Plan): boolean =>
  verb !== 'restart' ||
  !serviceAt(cluster, target.node, unit)?.system ||
  (risk === undefined && refusals.length === 0);

/** Says what the restarts in `plans` leave outdated, and what could not be compared, one clause each. */
export const remainderTexts = (versions: NodeVersions, plans: readonly Plan[]): readonly string[] => {
  const restarted = plans.flatMap(({ changes }) => changedUnits(changes));
  const remaining = outdatedUnits(versions).filter((unit) => !restarted.includes(unit));
  return [
    ...(remaining.length === 0
      ? []
      : [`outdated, but not restarted: ${shortList(remaining.map(unitLabel), MAX_LISTED_NAMES)}`]),
    ...(versions.libraries === undefined ? ['its libraries could not be compared, which needs root'] : []),
  ];
};
