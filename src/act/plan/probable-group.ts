/**
 * Protects services whose members talk to each other, although no check tells whether they vote. That they need each
 * other is a guess, so only plans use it, and no verdict. Pure.
 */

import type { Action } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { InstanceState } from '../../model/cluster.ts';
import { membersOf } from '../../model/lookup.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import { PEER_PORT, type Service, type UnitName } from '../../model/topology.ts';
import { isUp } from '../../model/unit.ts';
import type { ActionContext, AffectedUnits } from './affected-units.ts';

/** The port on which the members of a probable group talk; undefined for other services, and for a known group. */
export const peerPortOf = ({ quorum, ports }: Service): number | undefined =>
  quorum === undefined ? ports.find(({ name }) => name === PEER_PORT)?.port : undefined;

/** The action interrupts a member that runs, while another is missing or no majority would be left. */
export const probableGroupHazards = (
  input: ActionContext & AffectedUnits & { readonly running?: readonly Action[] },
): readonly string[] => {
  const { cluster, topology, verb, target, running = [] } = input;
  if (!verbs[verb].interrupts) return [];
  return topology.services.flatMap((service) => {
    const port = peerPortOf(service);
    const isHit = ({ units, takesAlong }: Record<'units' | 'takesAlong', readonly UnitName[]>): boolean =>
      [...units, ...takesAlong].some((unit) => hasUnit(service, unit));
    if (port === undefined || !isHit(input)) return [];
    const members = membersOf(cluster, service.name);
    const own = members.find(({ node }) => node === target.node);
    if (own === undefined || (own.unit !== undefined && !isUp(own.unit))) return [];
    const isTaken = ({ node }: InstanceState): boolean =>
      running.some(
        ({ phase, plan }) =>
          phase !== 'done' && plan.target.node === node && verbs[plan.verb].interrupts && isHit(plan),
      );
    const left = members.filter((one) => one !== own && one.verdict === 'ok' && !isTaken(one)).length;
    const isSpare = 2 * left > members.length || own.verdict === 'down' || members.length === 1;
    if (left === members.length - 1 && isSpare) return [];
    return `too few members of ${service.name} would be healthy, and they may need each other (a guess: they talk on port ${port})`;
  });
};
