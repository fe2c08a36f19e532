/**
 * Tells a failed join from groups that are separate on purpose. Both look the same in the members' reports, but a node
 * that has a join step was not meant to stay alone. Pure.
 */

import type { KnownSoftware } from '../config/topology/known-software.ts';
import { isJoinStep } from '../model/topology/join-steps.ts';
import type { UnitName } from '../model/topology.ts';
import type { FoundUnit } from './found-unit.ts';
import type { Groups } from './group-units.ts';
import type { DraftStep } from './steps.ts';

type Service = { readonly name: string; readonly unit: FoundUnit; readonly software?: KnownSoftware };
type Draft = { readonly services: readonly Service[]; readonly steps?: readonly DraftStep[] };

/** Whether the program generates the identity of its group. A configured name, such as a datacenter, shows intent. */
const generatesIdentity = ({ software }: Service): boolean =>
  software?.group !== undefined &&
  ('member' in software.group ||
    software.checks.some(
      (check) => 'fields' in check && check.fields?.some(({ role }) => role === 'cluster-id'),
    ));

/** The units whose groups should be one, because all groups but one consist of a single node with a join step. */
export const unitsWithFailedJoins = ({ services, steps = [] }: Draft, groups: Groups): readonly UnitName[] =>
  [...groups].flatMap(([unit, unitGroups]) => {
    const names = services
      .filter((one) => one.unit.unit === unit && generatesIdentity(one))
      .map(({ name }) => name);
    const joiningNodes = steps
      .filter(({ service = '' }) => names.includes(service))
      .filter((step) => isJoinStep({ unit: step.unit.unit, title: step.unit.description }))
      .flatMap(({ nodes }) => nodes);
    const intendedGroups = unitGroups.filter(
      ({ nodes, listsPeers }) => listsPeers || nodes.length > 1 || !joiningNodes.includes(nodes[0] ?? ''),
    );
    return intendedGroups.length > 1 ? [] : unit;
  });
