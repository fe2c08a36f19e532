/**
 * Gives the advice for a group that plain starts cannot form again once it is down on all its members, such as Galera.
 * The software's own procedure then replaces the starts, until one member runs. That procedure is the service's
 * `bootstrap`, whose `onlyIf` lists the signs that an installation is such a group. A step is a repair step. This file
 * also decides whether a member may be started to join its group. Pure.
 */

import { sampleOn } from '../../logs/unusual-lines.ts';
import { fieldsOf } from '../../model/checks/kinds.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import { instanceSubject } from '../../model/finding.ts';
import { logLinesOn, membersOf } from '../../model/lookup.ts';
import { type Safety, safe, unproved } from '../../model/planned-change.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import type { Service } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import { canTakeOver } from '../health/serving.ts';
import { type Proposal, servicePosition } from './proposal.ts';

/**
 * Whether the member has logged a line that matches the pattern. Only the last run that has logged anything counts,
 * because the server may have left its group since an older one.
 */
const hasLogged = (cluster: Cluster, { node, unit }: InstanceState, pattern: RegExp): boolean => {
  if (unit === undefined) return false;
  const streamedLines = logLinesOn(cluster, node, unit.unit);
  const sampledLines = sampleOn(cluster.facts, node, unit.unit)?.lines ?? [];
  const lines = [...sampledLines, ...streamedLines].filter(({ from }) => from === 'unit');
  const lastRun = lines.at(-1)?.invocation;
  return lines.some(({ invocation, text }) => invocation === lastRun && pattern.test(text));
};

/**
 * Whether the checks or the ports of the service show that its members form the kind of group that needs its procedure.
 */
const isProvedGroup = (cluster: Cluster, { name, bootstrap, quorum, checks, ports }: Service): boolean => {
  if (bootstrap === undefined || membersOf(cluster, name).length < 2) return false;
  if (bootstrap.onlyIf === undefined) return quorum !== undefined;
  const { field, peerPort } = bootstrap.onlyIf;
  return (
    checks.flatMap(fieldsOf).some((one) => one.name === field) || ports.some(({ port }) => port === peerPort)
  );
};

/**
 * Whether a member's log suggests that the service is such a group. A client can put any text into a server's log, so a
 * log may lead to advice, but never proves a start safe.
 */
const isLoggedAsGroup = (cluster: Cluster, { name, bootstrap }: Service): boolean => {
  const members = membersOf(cluster, name);
  const log = bootstrap?.onlyIf?.log;
  return (
    log !== undefined &&
    members.length > 1 &&
    members.some((one) => hasLogged(cluster, one, new RegExp(log, 'u')))
  );
};

/** Whether the member certainly does not run. A bootstrap beside a running member would split the group. */
const isKnownToBeDown = ({ unit, verdict }: InstanceState): boolean =>
  unit !== undefined && !isUp(unit) && verdict !== 'unknown';

/**
 * Whether the service is such a group, and is down on all its members. False while all of them have the verdict
 * `starting`, because members that start together may still find each other.
 */
const needsBootstrap = (cluster: Cluster, service: Service): boolean => {
  if (service.bootstrap === undefined) return false;
  const members = membersOf(cluster, service.name);
  return (
    members.every(isKnownToBeDown) &&
    members.some(({ verdict }) => verdict !== 'starting') &&
    (isProvedGroup(cluster, service) || isLoggedAsGroup(cluster, service))
  );
};

/** Decides whether a member of such a group may be started; undefined if the general rules must decide. */
export const joinSafety = (cluster: Cluster, member: InstanceState): Safety | undefined => {
  const service = serviceByName(cluster.topology, member.service);
  if (service?.bootstrap === undefined || isUp(member.unit)) return undefined;
  if (needsBootstrap(cluster, service))
    return unproved(`${service.name} is down on all its members, and one of them must be bootstrapped first`);
  const members = membersOf(cluster, service.name);
  // Members that report roles have a primary, whose data a start may endanger.
  const mayJoin = members.some(canTakeOver) && members.every(({ memberRole }) => memberRole === undefined);
  return mayJoin && isProvedGroup(cluster, service) ? safe('it joins the members that run') : undefined;
};

/** One manual step for each step of the procedure. Only the last one counts as restoring the members. */
const procedureOf = (cluster: Cluster, service: Service): readonly Proposal[] => {
  const members = membersOf(cluster, service.name);
  const cause = cluster.causes.find(
    ({ services, inMaintenance }) => services.includes(service.name) && !inMaintenance,
  );
  const [first] = members;
  if (cause === undefined || first === undefined) return [];
  const position = servicePosition(cluster.topology.services.indexOf(service));
  return (service.bootstrap?.steps ?? []).map((step, index, steps) => ({
    id: `bootstrap ${service.name} ${index + 1}`,
    cause: cause.id,
    manualTarget: instanceSubject(first),
    message: step.do,
    why: step.how,
    lastResort: false,
    nodes: members.map(({ node }) => node),
    ...(index === steps.length - 1
      ? { position, restoredInstances: members }
      : { position: { ...position, phase: 'prepare' }, restoredInstances: [] }),
  }));
};

/** Whether the procedure replaces the step. The removal of a known obstacle, such as a full disk, is still needed. */
const isReplaced = (cluster: Cluster, { name }: Service, proposal: Proposal): boolean => {
  if (proposal.position.phase === 'prepare' && !proposal.isVague) return false;
  if (proposal.restoredInstances.length > 0)
    return proposal.restoredInstances.every(({ service }) => service === name);
  const cause = cluster.causes.find(({ id }) => id === proposal.cause);
  return cause?.subjects.every((subject) => 'service' in subject && subject.service === name) === true;
};

/** Replaces the steps for each group that needs its procedure with the steps of that procedure. */
export const withBootstraps = (cluster: Cluster, proposals: readonly Proposal[]): readonly Proposal[] =>
  cluster.topology.services
    .filter((service) => needsBootstrap(cluster, service))
    .reduce(
      (steps, service) => [
        ...steps.filter((one) => !isReplaced(cluster, service, one)),
        ...procedureOf(cluster, service),
      ],
      proposals,
    );
