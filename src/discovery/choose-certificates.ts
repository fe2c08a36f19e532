/**
 * Chooses a check of the dates for each certificate of a service that its other checks do not see: those of further
 * ports, such as IMAPS beside SMTP, those behind STARTTLS, and those of further sites on one port. The dates need no CA.
 */

import type { CheckDefinition } from '../config/topology/schema.ts';
import { certificateKey, isNoResponse } from '../facts/health-response.ts';
import { withRemedyText } from '../model/blind-spot.ts';
import { expiryMsOf, isStartTlsCheck } from '../model/checks/certificates.ts';
import type { StartTlsProtocol } from '../model/checks/kinds.ts';
import { unanimous } from '../model/collections.ts';
import type { ProbeResult } from '../model/observation.ts';
import { formatDate } from '../model/text/durations.ts';
import {
  asDatesCheck,
  type ChosenCheck,
  type ProbedMember,
  type ProbeRoute,
  routesToPort,
} from './chosen-check.ts';
import { tlsSitesAt, whyUnused } from './default-certificates.ts';
import type { DraftService } from './draft.ts';
import type { NodeFindings } from './node-findings.ts';
import { isCertificateExpired, protocolOf } from './port-probing.ts';
import type { PortProtocols } from './port-protocols.ts';
import {
  FIRST_EPHEMERAL_PORT,
  isTlsByConvention,
  mayLeadToMariadb,
  NON_HTTP_PORTS,
  stablePorts,
  startTlsProtocolOf,
} from './port-rules.ts';
import { configurationOn } from './server-configuration.ts';

/** At most this many ports of a service are examined, and this many of its sites get such a check. */
const MAX_PORTS = 16;
const MAX_SITES = 64;
const MAX_MEMBERS_TRIED = 2;
/** The longest id of a check. */
const ID_CHARS = 63;

export type CertificateSearch = {
  readonly service: DraftService;
  /** The member whose ports the topology lists comes first. */
  readonly members: readonly ProbedMember[];
  readonly nodes: readonly NodeFindings[];
  /** The checks that have been chosen so far, and what their probes have shown. */
  readonly choices: readonly ChosenCheck[];
  readonly protocols: PortProtocols;
  readonly probe: (member: ProbedMember, check: CheckDefinition) => Promise<ProbeResult>;
};

/** A port, or one site on it, with the members that have it. */
type Endpoint = {
  readonly port: number;
  readonly site?: string;
  readonly starttls?: StartTlsProtocol | undefined;
  readonly address?: string | undefined;
  readonly members: readonly ProbedMember[];
};

const readsCertificate = (check: CheckDefinition): boolean =>
  check.kind === 'https' ||
  (check.kind === 'grpc' && check.tls !== false) ||
  (check.kind === 'tcp' && check.tls === true);

const checksAt = ({ choices }: CertificateSearch, port: number): readonly CheckDefinition[] =>
  choices.flatMap(({ check, isOff }) => (!isOff && check.port === port ? check : []));

const findingsOf = ({ nodes }: CertificateSearch, { node, host }: ProbedMember): NodeFindings =>
  nodes.find((one) => one.node === node) ?? { node, address: host, units: [] };

/** Whether the port may be sent a handshake. A port with another protocol may log one as an error. */
const mayUseTls = (search: CertificateSearch, port: number, member: ProbedMember): boolean => {
  const { service, protocols, nodes } = search;
  const { software, peerPorts } = service;
  if (protocols.tlsPorts.has(port)) return true;
  if (protocols.plainPorts.has(port)) return false;
  const sites = configurationOn(nodes, member.node, service)?.sites ?? [];
  if (sites.length > 0) return sites.some((site) => site.port === port && site.isTls);
  if (isTlsByConvention(port)) return true;
  // A known program may serve its own protocol inside TLS.
  if (software?.checks.some((check) => check.port === port)) return protocols.droppingPorts.has(port);
  if (NON_HTTP_PORTS.has(port) || peerPorts.includes(port)) return false;
  const speaksHttps =
    protocols.tlsPorts.size > 0 && software?.checks.some((check) => protocolOf(check) === 'web');
  return software === undefined || (speaksHttps === true && !software.isLoadBalancer);
};

const portEndpoints = (search: CertificateSearch): readonly Endpoint[] => {
  const { service, members, choices } = search;
  const portsOn = ({ node }: ProbedMember): readonly number[] => [
    ...stablePorts(service.ports, node),
    ...(service.ports.get(node) ?? []).filter((port) => port < FIRST_EPHEMERAL_PORT),
  ];
  // A port that hangs or accepts no connections would only make the search wait.
  const isStuck = (port: number): boolean =>
    choices.some(
      ({ check, acceptsNoConnections, isProvisional, response }) =>
        check.port === port && (acceptsNoConnections || (isProvisional && response === undefined)),
    );
  return [...new Set(members.flatMap(portsOn))]
    .filter((port) => !mayLeadToMariadb(service.unit, port) && !isStuck(port))
    .map((port) => ({ port, members: members.filter((member) => portsOn(member).includes(port)) }))
    .flatMap(({ port, members: portMembers }): Endpoint | [] => {
      const [first] = portMembers;
      if (first !== undefined && mayUseTls(search, port, first)) return { port, members: portMembers };
      const starttls = startTlsProtocolOf(service, port);
      return starttls === undefined ? [] : { port, members: portMembers, starttls };
    })
    .slice(0, MAX_PORTS);
};

/** The sites of a port that no check requests. */
const siteEndpoints = (search: CertificateSearch, { port, members }: Endpoint): readonly Endpoint[] => {
  const checkedNames = checksAt(search, port).flatMap(({ site }) => site ?? []);
  const sites = members.flatMap((member) =>
    tlsSitesAt(search.service, findingsOf(search, member), port).flatMap(
      ({ names, coveredName, address }) => {
        const isChecked = names.some((name) => checkedNames.includes(name));
        // Caddy has a separate certificate for a wildcard.
        return [isChecked ? undefined : names[0], coveredName].flatMap((name) =>
          name ? { name, address, member } : [],
        );
      },
    ),
  );
  return [...Map.groupBy(sites, ({ name }) => name)].map(([site, group]) => ({
    port,
    site,
    address: unanimous(group.map(({ address }) => address)),
    members: [...new Set(group.map(({ member }) => member))],
  }));
};

/** Whether a check already sees the certificate that the port presents without the name of a site. */
const isDefaultChecked = (search: CertificateSearch, { port, members }: Endpoint): boolean => {
  const hasNamedSites = members.some((member) =>
    tlsSitesAt(search.service, findingsOf(search, member), port).some(({ names }) => names.length > 0),
  );
  return checksAt(search, port).some((check) => readsCertificate(check) && !(check.site && hasNamedSites));
};

const routesTo = (search: CertificateSearch, { port, address }: Endpoint): readonly ProbeRoute[] => {
  if (address) return [{ host: address }];
  const [check] = checksAt(search, port);
  if (check !== undefined) return [check.host === undefined ? {} : { host: check.host }];
  return routesToPort(port, search.service.localPorts);
};

/** Reads the certificate of an endpoint over the first route that reaches it; undefined if it has none. */
const readEndpoint = async (search: CertificateSearch, endpoint: Endpoint) => {
  const { port, site, starttls, members } = endpoint;
  const id = site === undefined ? `tls-${port}` : `${site.slice(0, ID_CHARS - 6)}-${port}`;
  const nodes = members.length < search.members.length ? members.map(({ node }) => node) : undefined;
  for (const member of members.slice(0, MAX_MEMBERS_TRIED)) {
    for (const route of routesTo(search, endpoint)) {
      const check = { ...asDatesCheck({ id, port, site, nodes, ...route }), ...(starttls && { starttls }) };
      const result = await search.probe(member, check);
      if (result.certificate) return { check, member, result, certificate: result.certificate };
      // With STARTTLS, each member may or may not have been given a certificate.
      if (starttls && result.ok) break;
      if (result.ok || !isNoResponse(result.failure.kind) || result.phases.connectMs !== undefined)
        return undefined;
    }
  }
  return undefined;
};

const chooseFor = async (search: CertificateSearch, endpoint: Endpoint): Promise<readonly ChosenCheck[]> => {
  const reading = await readEndpoint(search, endpoint);
  if (reading === undefined) return [];
  const { check, member, result, certificate } = reading;
  const { port, site } = endpoint;
  const choice = {
    check,
    source: `${member.node} presents a certificate there`,
    isForCertificate: true,
  } as const;
  if (site !== undefined) return [choice];
  const findings = findingsOf(search, member);
  const unused = whyUnused(search.service, findings, { port, certificate, atMs: result.atMs });
  const isOfCheckedSite =
    search.protocols.siteCertificates.has(certificateKey(certificate)) &&
    checksAt(search, port).some(({ site }) => site);
  if (unused === 'other-sites' || isOfCheckedSite) return [];
  if (unused === undefined || !isCertificateExpired(result)) return [choice];
  const source = withRemedyText(
    `the self-signed certificate on port ${port} expired on ${formatDate(expiryMsOf(certificate))}, and is not watched, because no client was seen there`,
    'renew the certificate, or close the port',
  );
  return [{ check, source, isOff: true }];
};

/**
 * Returns the checks of the service with those of its certificates. Such a check takes the place of one that only
 * connects to its port, because many servers log a connection without a handshake as an error. One with STARTTLS
 * is too rare for that.
 */
export const withCertificateChecks = async (search: CertificateSearch): Promise<readonly ChosenCheck[]> => {
  const ports = portEndpoints(search);
  const endpoints = [
    ...ports.filter((endpoint) => !isDefaultChecked(search, endpoint)),
    ...ports.flatMap((endpoint) => siteEndpoints(search, endpoint)).slice(0, MAX_SITES),
  ];
  const found = (await Promise.all(endpoints.map((endpoint) => chooseFor(search, endpoint)))).flat();
  const replaces = ({ check, isOff }: ChosenCheck, other: ChosenCheck): boolean =>
    !isOff &&
    !isStartTlsCheck(check) &&
    !other.isOff &&
    other.check.kind === 'tcp' &&
    other.check.port === check.port &&
    !check.site &&
    !check.nodes &&
    !readsCertificate(other.check);
  return [
    ...search.choices.map((choice) =>
      found.some((one) => replaces(one, choice)) ? { ...choice, check: asDatesCheck(choice.check) } : choice,
    ),
    ...found.filter((one) => !search.choices.some((choice) => replaces(one, choice))),
  ];
};
