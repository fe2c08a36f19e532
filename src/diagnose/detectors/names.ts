/** Detects the nodes on which names do not resolve. That is a cause, unless a watched name server has failed. */

import type { ClusterHealth, InstanceState } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { nodeSubject } from '../../model/finding.ts';
import { RESOLVED_STUB } from '../../model/name-resolution.ts';
import { listNames } from '../../model/text/name-lists.ts';
import { elapsedOnNode } from '../../model/unit-state.ts';
import { failedResolvers, type NameFault, nameFaults } from '../signals/names.ts';
import type { Detection, Detector } from './detector.ts';

/** Whether a name server is starting, or has started since the node was read. The next reading decides then. */
const awaitsResolver = ({ resolvers, names }: NameFault, { facts, nodes, atMs }: ClusterHealth): boolean =>
  resolvers.some(({ node, verdict, unit }: InstanceState) => {
    if (verdict === 'starting' || nodes.get(node)?.power === 'booting') return true;
    const snapshot = facts.units.get(node);
    const runningMs = snapshot && elapsedOnNode(snapshot, unit?.activeEnterMs, atMs);
    return verdict === 'ok' && runningMs !== undefined && atMs - runningMs > names.atMs;
  });

/** "name server 10.0.0.2 does not answer"; empty if all do. */
const serversText = ({ names }: NameFault): string => {
  const addresses = names.servers.flatMap(({ address, answers }) => (answers === false ? address : []));
  if (addresses.includes(RESOLVED_STUB)) return 'systemd-resolved does not answer';
  if (addresses.length === 0) return '';
  return addresses.length === 1
    ? `name server ${addresses[0]} does not answer`
    : `name servers ${listNames(addresses)} do not answer`;
};

const adviceOf = (fault: NameFault): Detection['advice'] => {
  const { silent, lookups, resolvers } = fault;
  const [resolver] = resolvers;
  const server = resolver ? `${resolver.service} on ${resolver.node}` : silent[0]?.address;
  if (silent[0]?.address === RESOLVED_STUB) return ({ nodes }) => `check systemd-resolved on ${nodes}`;
  if (silent.length > 0) return ({ nodes }) => `check /etc/resolv.conf on ${nodes}, and the way to ${server}`;
  return ({ nodes }) => `look for ${lookups[0]?.name} in ${server ?? 'DNS'}, and in /etc/hosts on ${nodes}`;
};

/** Describes the faults of several nodes that have the same servers to blame. */
const detectionOf = (group: readonly [NameFault, ...NameFault[]], cluster: ClusterHealth): Detection => {
  const [first] = group;
  const lookups = group.flatMap((fault) => fault.lookups);
  const names = [...new Set(lookups.map(({ name }) => name))];
  const namesText = listNames(names);
  const isDnsLost = first.silent.length > 0;
  const verb = names.length === 1 ? 'does' : 'do';
  const inTime = lookups.every(({ outcome }) => outcome === 'slow') ? ' in time' : '';
  const problem = isDnsLost ? 'Names do not resolve' : `${namesText} ${verb} not resolve${inTime}`;
  const servers = serversText(first);
  const users = group.flatMap((fault) => fault.users);
  const servedBy = [...new Set(group.flatMap((fault) => failedResolvers(fault, cluster)))];
  return {
    subjects: group.map(({ node }) => nodeSubject(node)),
    sinceMs: Math.min(...group.map((fault) => fault.names.sinceMs)),
    why: isDnsLost ? servers : problem,
    summary: ({ place }) => `${problem} on ${place}${servers && `: ${servers}`}.`,
    impact: `New connections to ${namesText || 'host names'} fail or wait there.`,
    evidence: group.flatMap((fault) =>
      fault.lookups.map(
        ({ name, outcome }) =>
          `getent ahosts ${name} on ${fault.node}: ${outcome === 'slow' ? 'no answer' : 'not found'}`,
      ),
    ),
    ...(servedBy.length > 0
      ? { role: 'symptom', servedBy }
      : {
          advice: adviceOf(first),
          coversUnexplained: users,
          isHarmlessToOthers: !isDnsLost && users.length === 0,
        }),
  };
};

export const nameFailure: Detector = {
  kind: 'dns-failure',
  title: 'Name does not resolve',
  condition:
    'A node cannot resolve a name that it could before, or that it needs and another node can. Or none of its name servers answers, although it is meant to have DNS.',
  isNetworkFault: true,
  detect: (cluster) => {
    const faults = nameFaults(cluster).filter((fault) => !awaitsResolver(fault, cluster));
    const keyOf = (fault: NameFault): string =>
      [fault.silent.length > 0, serversText(fault), failedResolvers(fault, cluster).length > 0].join();
    return groupsOf(faults, keyOf).map((group) => detectionOf(group, cluster));
  },
};
