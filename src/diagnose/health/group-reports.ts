/** Reads the cluster id and the members that a member reports, and the primary that it follows. Pure. */

import { hasFault } from '../../facts/health-response.ts';
import type { BodyField } from '../../model/checks/check-kind.ts';
import { fieldsOf, responseValues } from '../../model/checks/kinds.ts';
import type { ClusterFacts, InstanceState, ObservedCluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { nodeAtAddress } from '../../model/lookup.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';

type Member = Pick<InstanceState, 'node' | 'checks' | 'memberRole' | 'verdict'>;
type Observed = Pick<ObservedCluster, 'inventory' | 'facts'>;

const MAX_ADDRESS_LENGTH = 80;
const LOOPBACK_ADDRESS = /^(?:localhost|127\.[\d.]+|\[::1\])(?::|$)/u;

/** The values of the fields with this role in the member's newest responses, without the empty ones. */
export const reportedValues = (
  { checks }: Pick<Member, 'checks'>,
  facts: ClusterFacts,
  wantedRole: BodyField['role'],
): readonly string[] =>
  checks
    .flatMap(({ id }) => facts.checks.get(id) ?? [])
    .flatMap(({ target, lastResponse }) =>
      fieldsOf(target.spec)
        .filter(({ role }) => role === wantedRole)
        .map(({ name }) => String(responseValues(lastResponse?.response)?.[name] ?? '')),
    )
    .filter((value) => value !== '');

/** Whether the member reports that it will not take the place of another one, as a paused Patroni or an arbiter does. */
export const declinesTakeover = ({ checks }: Pick<Member, 'checks'>, facts: ClusterFacts): boolean =>
  checks
    .flatMap(({ id }) => facts.checks.get(id) ?? [])
    .some(({ target, lastResponse }) =>
      fieldsOf(target.spec).some(
        (field) =>
          field.role === 'no-takeover' && hasFault(field, responseValues(lastResponse?.response) ?? {}),
      ),
    );

/** A silent member reports nothing, because it may be wiped and joined anew meanwhile. */
const currentValue = (member: Member, facts: ClusterFacts, role: BodyField['role']): string | undefined =>
  member.verdict === 'ok' || member.verdict === 'degraded'
    ? reportedValues(member, facts, role)[0]
    : undefined;

export const clusterIdOf = (member: Member, facts: ClusterFacts): string | undefined =>
  currentValue(member, facts, 'cluster-id');

/** The addresses of the members that this one knows; undefined if it reports none. */
export const listedMembersOf = (member: Member, facts: ClusterFacts): readonly string[] | undefined =>
  currentValue(member, facts, 'members')?.split(' ');

/** The members that report the same list, or overlapping ones. */
type Camp = { readonly members: readonly Member[]; readonly addresses: ReadonlySet<string> };

const hasLeader = ({ members }: Camp): boolean => members.some(({ memberRole }) => memberRole === 'leader');

/** Lists differ for a moment while a member is added, but only two clusters have a leader each. */
const areOneCluster = (one: Camp, other: Camp): boolean =>
  !one.addresses.isDisjointFrom(other.addresses) && !(hasLeader(one) && hasLeader(other));

/** Groups the members by their own lists. Equal ids would prove nothing, because defaults and clones produce them. */
const campsByList = (members: readonly Member[], facts: ClusterFacts): readonly (readonly Member[])[] => {
  // A loopback address means another host on each node.
  const addressesOf = (member: Member): readonly string[] =>
    (listedMembersOf(member, facts) ?? []).map((address) =>
      LOOPBACK_ADDRESS.test(address) ? `${member.node} ${address}` : address,
    );
  const byList = Map.groupBy(members, (member) => addressesOf(member).join());
  byList.delete('');
  const camps: Camp[] = [];
  for (const sameList of [...byList.values()].toSorted((a, b) => b.length - a.length)) {
    const camp = { members: sameList, addresses: new Set(sameList.flatMap(addressesOf)) };
    const index = camps.findIndex((other) => areOneCluster(camp, other));
    const other = camps[index];
    if (other === undefined) camps.push(camp);
    else
      camps[index] = {
        members: [...other.members, ...sameList],
        addresses: other.addresses.union(camp.addresses),
      };
  }
  return camps.map((camp) => members.filter((member) => camp.members.includes(member)));
};

const campsById = (members: readonly Member[], facts: ClusterFacts): readonly (readonly Member[])[] => {
  const byId = Map.groupBy(members, (member) => clusterIdOf(member, facts));
  byId.delete(undefined);
  return [...byId.values()];
};

/**
 * The nodes of each cluster, the largest cluster first; undefined unless the members report different ids, or lists of
 * members that do not belong to one cluster.
 */
export const clustersAmong = (
  members: readonly Member[],
  facts: ClusterFacts,
): readonly (readonly NodeName[])[] | undefined =>
  [campsById(members, facts), campsByList(members, facts)]
    .find((camps) => camps.length > 1)
    ?.map((camp) => camp.map(({ node }) => node))
    .toSorted((a, b) => b.length - a.length);

/** The server that a replica copies. `member` is undefined if that server is not known to be a watched member. */
export type Upstream<T> = { readonly name: string; readonly member: T | undefined };

export const nodeAtHost = (observed: Observed, host: string, from: NodeName): NodeName | undefined =>
  nodeAtAddress(observed, host, from) ??
  // The replica's own short name in a longer one may be its namesake at another site.
  observed.inventory.nodes.find(({ name }) => name === host || (name !== from && host.startsWith(`${name}.`)))
    ?.name;

const isCheckedOnPort = ({ checks }: Member, facts: ClusterFacts, port: string): boolean =>
  checks.some(({ id }) => String(facts.checks.get(id)?.target.port) === port);

/** Finds the server that a replica names as its primary; undefined if it is no replica, or names none. */
export const upstreamOf = <T extends Member>(
  replica: T,
  members: readonly T[],
  observed: Observed,
): Upstream<T> | undefined => {
  if (replica.memberRole === undefined || replica.memberRole === 'leader') return undefined;
  const [host] = reportedValues(replica, observed.facts, 'primary-host');
  if (host === undefined) return undefined;
  const [port] = reportedValues(replica, observed.facts, 'primary-port');
  const node = nodeAtHost(observed, host, replica.node);
  const member = members.find(
    (one) => one.node === node && (port === undefined || isCheckedOnPort(one, observed.facts, port)),
  );
  // No server receives data from itself, so a working link to its own node leads through a tunnel.
  const isTunnel = member === replica && replica.memberRole === 'follower';
  if (member !== undefined && !isTunnel) return { name: member.node, member };
  return { name: sanitiseLine(port ? `${host}:${port}` : host, MAX_ADDRESS_LENGTH), member: undefined };
};
