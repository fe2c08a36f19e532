/**
 * Steps for faults on our side: this host, the network or the configuration. None of them changes anything on a node.
 */

import type { RootCause } from '../../model/cause.ts';
import type { CheckFacts } from '../../model/cluster.ts';
import type { EndFault } from '../../model/reason.ts';
import { onNodes } from '../../model/text/fit-line.ts';
import { endFaultOf } from '../this-end/fault.ts';
import type { Candidate, NextStepsInput } from './candidate.ts';

/** `check`: the first check that fails because of the fault. `isOnSsh`: ssh reaches all of these nodes. */
const remedyOf = (
  fault: EndFault,
  { services, nodes }: RootCause,
  check: CheckFacts | undefined,
  total: number,
  isOnSsh: boolean,
): readonly [words: string, why: string] => {
  const where = onNodes(nodes, total);
  const host = check?.target.host ?? '';
  const failureDetail = check?.last?.ok === false ? check.last.failure.detail : '';
  const whose = services.length === 1 ? (services[0] ?? '') : where;
  const canCarry = isOnSsh && check?.last?.fromNode === undefined;
  if (canCarry && (fault === 'name' || fault === 'route'))
    return [`set "via: ssh" for ${where}`, 'ssh reaches them, and can carry the checks'];
  switch (fault) {
    case 'name':
      return [`correct the address of ${where}, or its name in DNS`, `getent hosts ${host}`];
    case 'route':
      return [`check the route to ${where}`, `ip route get ${host}`];
    case 'ssh':
      return [`let ssh carry the checks to ${where}`, failureDetail];
    case 'silence':
      return [
        `measure the link to ${where}: ping, mtr`,
        canCarry ? 'if only ssh gets through: "via: ssh"' : 'every check starts on this host',
      ];
    case 'port':
    case 'no-tls':
      return [`correct the port of ${whose}: "ports"`, 'ss -ltnp on a node shows its ports'];
    case 'authority':
      return ['correct tls.ca, or tls.cert and tls.key', failureDetail];
    case 'server-name':
      return ['set tls.serverName to what the certificates name', failureDetail];
    case 'handshake':
      return ['set tls.cert and tls.key, if the nodes need them', failureDetail];
    case 'slow':
      return [`measure the link to ${where}: ping, mtr`, 'everything is slow from here'];
    default:
      return fault satisfies never;
  }
};

/** A single step, no matter how many services cannot be checked because of the fault. */
export const thisEndCandidates = (
  { cluster, facts, inventory }: NextStepsInput,
  cause: RootCause,
): readonly Candidate[] => {
  const { fault, nodes } = cause;
  if (fault === undefined) return [];
  const unchecked = [...cluster.instances.values()].filter((one) => endFaultOf(one.reason) === fault);
  const check = unchecked.flatMap(({ checks }) => checks.flatMap(({ id }) => facts.checks.get(id) ?? []))[0];
  const isOnSsh = nodes.every((node) => facts.links.get(node)?.state === 'up');
  const [words, why] = remedyOf(fault, cause, check, inventory.nodes.length, isOnSsh);
  return [
    {
      id: cause.id,
      cause: cause.id,
      words,
      why,
      nodes,
      lastResort: false,
      place: 0,
      brings: unchecked.map(({ id }) => id),
    },
  ];
};
