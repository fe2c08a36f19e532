/** Defines a health check that discovery has chosen, and the routes over which it may reach a node. Pure. */

import { type CheckDefinition, checkSchema } from '../config/topology/schema.ts';
import { isHttp } from '../model/checks/kinds.ts';
import type { CheckTarget, ClusterNode, NodeName } from '../model/inventory.ts';
import type { ProbeResult } from '../model/observation.ts';
import type { ServiceName } from '../model/topology.ts';

export type ChosenCheck = {
  readonly check: CheckDefinition;
  /** The reason for choosing this check, written as a comment in the topology: "answers on node01". */
  readonly source: string;
  /** This host does not know the CA of its certificate, so its health could not be checked. */
  readonly isUntrusted?: boolean;
  /** The check cannot be used yet; `source` says what it needs. */
  readonly isOff?: true;
  /** The answer shows a version whose members need a majority. */
  readonly isVoter?: true;
  /**
   * The check has not passed yet, so it may not fit. It is not saved, and is chosen again when its response changes.
   */
  readonly isProvisional?: true;
  /** The `probeSummary` of the failing response from which a provisional check was chosen; absent if there was none. */
  readonly response?: string;
  /** The port listens on all addresses, and answers neither this host nor other nodes. */
  readonly isClosed?: true;
  /** The port is checked only for its certificate, so it says nothing about a firewall. */
  readonly isForCertificate?: true;
  /** The program accepts no connections on the port. */
  readonly acceptsNoConnections?: true;
};

/** Sends one check to the member that is being probed. */
export type SendProbe = (check: CheckDefinition) => Promise<ProbeResult>;

/** Returns true if the check reads whether a member is the leader. */
export const readsRole = (check: CheckDefinition): boolean =>
  'fields' in check && check.fields?.some(({ role }) => role === 'member-role') === true;

/** Returns the check that reads the dates of the certificate at the address of a check. */
export const asDatesCheck = ({
  id,
  port,
  host,
  nodes,
  site,
}: Omit<CheckDefinition, 'kind'>): CheckDefinition => ({
  id,
  kind: 'tcp',
  port,
  ...(host !== undefined && { host }),
  ...(nodes !== undefined && { nodes }),
  ...(site !== undefined && { site }),
  tls: true,
  onlyDates: true,
});

export const LOOPBACK = '127.0.0.1';

/** The route of a check. Without `host` it is the node's usual route; with `host` it goes over ssh to that address. */
export type ProbeRoute = Pick<CheckDefinition, 'host'>;

const DEFAULT_ROUTE: ProbeRoute = {};

const SSH_ROUTES: readonly ProbeRoute[] = [{ host: LOOPBACK }, { host: '{address}' }];

export const PROBE_ROUTES: readonly ProbeRoute[] = [DEFAULT_ROUTE, ...SSH_ROUTES];

/** Returns the routes to try for a port, in order. A port on loopback can be reached only over ssh. */
export const routesToPort = (port: number, localPorts: readonly number[]): readonly ProbeRoute[] =>
  localPorts.includes(port) ? SSH_ROUTES : PROBE_ROUTES;

export type ProbedMember = Pick<ClusterNode, 'via'> & { readonly node: NodeName; readonly host: string };

/** Returns the check as a topology file has it, in which a command has no port. */
export const toTopologyCheck = (check: CheckDefinition): object => {
  const { port: _, ...portless } = check;
  return check.kind === 'command' ? portless : check;
};

/** Converts a check of a service on one node to the form that the prober takes. */
export const probeTargetOf = (
  service: ServiceName,
  { node, host, via }: ProbedMember,
  check: CheckDefinition,
): CheckTarget => {
  const spec = checkSchema.parse(toTopologyCheck(check));
  const id = `${service}@${node}#${spec.kind}${isHttp(spec) ? spec.path : ''}` as const;
  const hostOnNode = spec.host?.replace('{address}', host);
  const route = hostOnNode === undefined ? { host, via } : { host: hostOnNode, via: 'ssh' as const };
  const instance = `${service}@${node}` as const;
  return { id, instance, service, node, spec, port: spec.port, ...route, serverName: spec.site ?? host };
};
