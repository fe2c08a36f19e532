/** Reads the cluster id that a member reports, and the primary that it follows. Pure. */

import type { BodyField } from '../../model/checks/check-kind.ts';
import { fieldsOf, responseValues } from '../../model/checks/kinds.ts';
import type { ClusterFacts, InstanceState, ObservedCluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { nodeAtAddress } from '../../model/lookup.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';

type Member = Pick<InstanceState, 'node' | 'checks' | 'memberRole' | 'verdict'>;
type Observed = Pick<ObservedCluster, 'inventory' | 'facts'>;

const MAX_ADDRESS_LENGTH = 80;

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

/** The member's cluster id. A silent member has none, because it may be wiped and joined anew meanwhile. */
export const clusterIdOf = (member: Member, facts: ClusterFacts): string | undefined =>
  member.verdict === 'ok' || member.verdict === 'degraded'
    ? reportedValues(member, facts, 'cluster-id')[0]
    : undefined;

/** The nodes of each cluster, the largest cluster first; undefined unless the members report different ids. */
export const clustersAmong = (
  members: readonly Member[],
  facts: ClusterFacts,
): readonly (readonly NodeName[])[] | undefined => {
  const byId = Map.groupBy(members, (member) => clusterIdOf(member, facts));
  byId.delete(undefined);
  if (byId.size < 2) return undefined;
  return [...byId.values()]
    .map((group) => group.map(({ node }) => node))
    .toSorted((a, b) => b.length - a.length);
};

/** The server that a replica copies. `member` is undefined if that server is not known to be a watched member. */
export type Upstream<T> = { readonly name: string; readonly member: T | undefined };

const nodeAtHost = (observed: Observed, host: string, from: NodeName): NodeName | undefined =>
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
