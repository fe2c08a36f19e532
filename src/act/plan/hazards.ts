/**
 * Lists what the guard cannot prove harmless about an action. The confirmation shows each hazard and asks for the name,
 * and the fix leaves such an action to the operator. Pure.
 */

import { reportsRoles } from '../../diagnose/health/quorum.ts';
import type { Action, Risk } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { InstanceState } from '../../model/cluster.ts';
import { membersOf } from '../../model/lookup.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import type { Service } from '../../model/topology.ts';
import { isDownForGood, isUp } from '../../model/unit.ts';
import type { ActionContext, AffectedUnits } from './affected-units.ts';
import { managedHazards } from './managed.ts';
import { probableGroupHazards } from './probable-group.ts';
import { sideEffectsOf } from './side-effects.ts';
import { untriedFileHazards } from './untried-files.ts';

/** An action with the units that it affects, and the actions that have not ended yet. */
type HazardInput = ActionContext & AffectedUnits & { readonly running?: readonly Action[] };

/** The risk of a plan that has hazards and no higher risk. */
export const HAZARD: Risk = { kind: 'hazard' };

/** The sentence names no age: a hazard whose words have changed refuses an action that was confirmed. */
const oldAnswerHazards = ({ cluster }: ActionContext): readonly string[] =>
  cluster.oldMs === undefined ? [] : ['the answers of the nodes are too old to prove this safe'];

/** A group that needs a majority acknowledges only what a majority has, and elects no leader that lacks it. */
const isAsync = (service: Service): boolean => {
  const { replication, quorum } = service;
  const needsMajority = quorum !== undefined && quorum.votes === undefined;
  return replication === undefined ? reportsRoles(service) && !needsMajority : replication === 'async';
};

const mayRun = ({ unit }: InstanceState): boolean => unit === undefined || !isDownForGood(unit);

/** One sentence for each service whose primary the action may interrupt, unless all its replicas are proved current. */
const failoverHazards = (input: ActionContext & AffectedUnits): readonly string[] => {
  const { cluster, topology, verb, target, units, takesAlong } = input;
  if (!verbs[verb].interrupts) return [];
  const interrupted = topology.services.filter(
    (service) => isAsync(service) && [...units, ...takesAlong].some((unit) => hasUnit(service, unit)),
  );
  return interrupted.flatMap(({ name, quorum }) => {
    const members = membersOf(cluster, name).filter(mayRun);
    const own = members.find(({ node }) => node === target.node);
    const hasOtherLeader = quorum !== undefined && members.some(({ raft }) => raft === 'leader');
    const mayLead =
      own?.raft === 'leader' || (own !== undefined && own.raft === undefined && !hasOtherLeader);
    const replicas = members.filter((member) => member !== own && member.raft !== 'leader');
    const isDown = own?.unit !== undefined && !isUp(own.unit);
    if (!mayLead || isDown || replicas.length === 0) return [];
    const loss = `writes that only ${target.node} has may be lost`;
    if (own.raft !== 'leader') return `${name} on ${target.node} may be the primary: ${loss}`;
    if (replicas.some(({ replica }) => replica?.standing !== 'current'))
      return `a replica of ${name} is not seen to be current: ${loss}`;
    // Only an orderly stop sends the last writes to the replicas.
    return verb === 'kill' ? `the primary of ${name} gets no time to feed its replicas: ${loss}` : [];
  });
};

/** Each returns one sentence for each hazard that it finds. */
const FINDERS: readonly ((input: HazardInput) => readonly string[])[] = [
  oldAnswerHazards,
  failoverHazards,
  managedHazards,
  (input) => sideEffectsOf(input, input).hazards,
  probableGroupHazards,
  untriedFileHazards,
];

/** Empty if the action is proved to do no more than its plan says. */
export const hazardsOf = (input: HazardInput): readonly string[] => [
  ...new Set(FINDERS.flatMap((find) => find(input))),
];
