/** Tells from the description of a service how its members form a group. Pure. */

import type { BodyField } from '../checks/check-kind.ts';
import { fieldsOf } from '../checks/kinds.ts';
import { PEER_PORT, type Service } from '../topology.ts';
import { parseMemberRole } from '../votes.ts';

/** One of the service's checks reads a field with this role. */
export const hasFieldWithRole = ({ checks }: Service, wantedRole: BodyField['role']): boolean =>
  checks.some((check) => fieldsOf(check).some(({ role }) => role === wantedRole));

/** Whether the field only identifies the members without a vote, and leaves the role of the others open. */
const isAboutNonVoters = ({ roles }: BodyField): boolean =>
  roles !== undefined && Object.values(roles).every((name) => parseMemberRole(name) === 'learner');

/** Whether the members that vote report their roles. Otherwise their health stands for their votes. */
export const reportsRoles = ({ checks }: Service): boolean =>
  checks.some((check) =>
    fieldsOf(check).some((field) => field.role === 'member-role' && !isAboutNonVoters(field)),
  );

/** Whether the members without a vote report that, while the others report no role. */
export const namesOnlyNonVoters = (service: Service): boolean =>
  hasFieldWithRole(service, 'member-role') && !reportsRoles(service);

/**
 * Returns the peer port of a service that is only guessed to be a group; undefined for other services, and for a group
 * whose votes are known. If members report no roles, a majority of them may still be too few: not all of them may vote,
 * or have the same data.
 */
export const peerPortOf = (service: Service): number | undefined =>
  service.quorum?.votes === undefined && !(service.quorum && reportsRoles(service))
    ? service.ports.find(({ name }) => name === PEER_PORT)?.port
    : undefined;

/** True if a failover may lose acknowledged writes. A majority quorum never elects a leader that lacks them. */
export const replicatesAsynchronously = (service: Service): boolean => {
  const { replication, quorum } = service;
  const needsMajority = quorum !== undefined && quorum.votes === undefined;
  return replication === undefined ? reportsRoles(service) && !needsMajority : replication === 'async';
};

/** Whether the service is a database of the kind that has one primary, with or without replicas. */
export const isDatabase = (service: Service | undefined): boolean =>
  service !== undefined && (service.supportsReplicas === true || replicatesAsynchronously(service));

/** Whether the field counts or lists the members of a group, which says nothing about the health of the one that answers. */
export const isAboutMembers = ({ role }: Pick<BodyField, 'role'>): boolean =>
  role === 'cluster-size' || role === 'members';
