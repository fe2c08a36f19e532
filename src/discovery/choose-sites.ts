/**
 * Chooses the checks that request a site under its own name. A web server answers differently under the name of its
 * node, and presents the site's certificate only to a client that names the site.
 */

import type { CheckDefinition } from '../config/topology/schema.ts';
import { certificateNames } from '../facts/health-response.ts';
import type { ProbeResult } from '../model/observation.ts';
import type { Site } from '../observe/servers/types.ts';
import { type ChosenCheck, type ProbedMember, routesToPort, type SendProbe } from './chosen-check.ts';
import type { DraftService } from './draft.ts';
import type { NodeFindings } from './node-findings.ts';
import { isBadRequest, probeHttpStatus, probeSummary } from './port-probing.ts';
import { configurationOn, isSiteName } from './server-configuration.ts';

/** At most this many sites of a service are checked, because each costs a request every few seconds. */
const MAX_SITES = 6;
/** A certificate need not cover every alias of a site, so this many names are tried. */
const MAX_NAMES_TRIED = 3;

const MAX_MEMBERS_TRIED = 2;

/** The kind of failure; empty if the probe has passed. */
const failureOf = (result: ProbeResult): string => (result.ok ? '' : result.failure.kind);

/**
 * The sites of one member. Each is requested once, over TLS if possible, because its plain port usually only redirects.
 */
const sitesOn = (service: DraftService, node: string, nodes: readonly NodeFindings[]): readonly Site[] => {
  const ports = service.ports.get(node) ?? [];
  const listeningSites =
    configurationOn(nodes, node, service)?.sites.filter(({ port }) => ports.includes(port)) ?? [];
  const namedSites = listeningSites
    .filter(({ names }) => names.length > 0)
    .toSorted((a, b) => Number(b.isTls) - Number(a.isTls));
  const uniqueSites = [...Map.groupBy(namedSites, ({ names }) => names[0]).values()].flatMap((duplicates) =>
    duplicates.slice(0, 1),
  );
  if (uniqueSites.some(({ isTls }) => isTls)) return uniqueSites;
  // The configuration names no site with TLS, but the certificate may.
  const defaultTlsSite = ports.includes(443) ? { names: [], port: 443, isTls: true } : [];
  return uniqueSites.concat(listeningSites.find(({ isTls }) => isTls) ?? defaultTlsSite);
};

/** Sends a request, and repeats it with `allowUnknownCa` if the certificate's authority is unknown to this host. */
const probeWithAnyCa = async (check: CheckDefinition, probe: SendProbe) => {
  const result = await probe(check);
  if (!result.insecure && failureOf(result) !== 'tls-untrusted') return { check, result };
  const lenientCheck = { ...check, allowUnknownCa: true };
  return { check: lenientCheck, result: await probe(lenientCheck) };
};

/** Returns a TCP check with the first route that reaches the port of a site. */
const findTcpCheck = async (
  { port, address }: Pick<Site, 'port' | 'address'>,
  localPorts: readonly number[],
  probe: SendProbe,
): Promise<CheckDefinition | undefined> => {
  for (const route of address ? [{ host: address }] : routesToPort(port, localPorts)) {
    const check = { id: 'port', kind: 'tcp', port, ...route } as const;
    if ((await probe(check)).ok) return check;
  }
  return undefined;
};

/** Returns the check for a site; undefined if the port cannot be reached, or does not serve the site. */
const chooseSite = async (
  { port, isTls, ...site }: Site,
  { software, localPorts }: DraftService,
  probe: SendProbe,
) => {
  const tcpCheck = await findTcpCheck({ port, address: site.address }, localPorts, probe);
  const pageCheck = software?.checks.find((check) => check.kind === 'http');
  if (tcpCheck?.kind !== 'tcp' || pageCheck?.kind !== 'http') return undefined;
  const handshake = { ...tcpCheck, tls: true };

  // If the configuration gives the site no name, the names come from its certificate.
  const certificate = site.names.length === 0 ? (await probe(handshake)).certificate : undefined;
  const names = certificate ? certificateNames(certificate).filter(isSiteName) : site.names;
  const baseCheck = { ...pageCheck, ...tcpCheck, kind: isTls ? 'https' : 'http' } as const;
  const pendingAttempts = names
    .slice(0, MAX_NAMES_TRIED)
    .map((name) => probeWithAnyCa({ ...baseCheck, id: name, site: name }, probe));
  const attempts = await Promise.all(pendingAttempts);
  // A certificate may also list names that the server does not serve.
  const servesName = (result: ProbeResult) =>
    certificate ? result.ok && !isBadRequest(result) : failureOf(result) !== 'tls-name';
  const best = attempts.find(({ result }) => servesName(result)) ?? attempts[0];
  if (best === undefined) return undefined;

  const { check, result } = best;
  const status = probeHttpStatus(result);
  // The site has a fault now, which may hide an unknown authority or a page that refuses us. The check is therefore
  // provisional: it is chosen again when the response changes.
  if (status >= 500 || ['timeout', 'tls-expired', 'tls-name'].includes(failureOf(result)))
    return { check, isProvisional: true, response: probeSummary(result) } as const;
  const isLoggedAsError = software?.logsMissingPages && status > 401;
  if (result.ok && !isBadRequest(result) && !isLoggedAsError) return { check };
  // A page that refuses the console is not requested again, but its certificate is still watched.
  const authority = check.allowUnknownCa && { allowUnknownCa: true };
  const certificateOnly = { ...handshake, id: check.id, site: check.id, ...authority };
  return isTls && status > 0 ? { check: certificateOnly } : undefined;
};

/** Returns the checks for the sites of a service. A site that only some `members` serve is checked only on those. */
export const chooseSites = async (
  service: DraftService,
  members: readonly ProbedMember[],
  nodes: readonly NodeFindings[],
  probe: (member: ProbedMember, check: CheckDefinition) => Promise<ProbeResult>,
): Promise<readonly ChosenCheck[]> => {
  if (service.software?.configuration === undefined) return [];
  const memberSites = members.flatMap((member) =>
    sitesOn(service, member.node, nodes).map((site) => ({ member, site })),
  );
  const groups = [...Map.groupBy(memberSites, ({ site }) => `${site.names[0]} ${site.port}`).values()];
  const pendingChoices = groups.slice(0, MAX_SITES).map(async (group): Promise<readonly ChosenCheck[]> => {
    const nodeRestriction = group.length < members.length && {
      nodes: group.map(({ member }) => member.node),
    };
    // Members that each listen on their own address are reached like their other ports.
    const route = new Set(group.map(({ site }) => site.address)).size > 1 && { address: undefined };
    for (const { member, site } of group.slice(0, MAX_MEMBERS_TRIED)) {
      const choice = await chooseSite({ ...site, ...route }, service, (check) => probe(member, check));
      if (choice)
        return [
          { ...choice, check: { ...choice.check, ...nodeRestriction }, source: `a site of ${member.node}` },
        ];
    }
    return [];
  });
  const byName = new Map(
    (await Promise.all(pendingChoices)).flat().map((choice) => [choice.check.id, choice]),
  );
  const source = `only the first ${MAX_SITES} of its ${groups.length} sites are checked. Remedy: in the topology file, which "plasmatop discover" writes, add checks for the others, and delete this entry of "blindSpots"`;
  // This check never runs. It only carries `source`, which the topology lists as a blind spot.
  const skippedSitesNote: ChosenCheck = {
    check: { id: 'sites', kind: 'tcp', port: 443 },
    source,
    isOff: true,
  };
  return [...byName.values(), ...(groups.length > MAX_SITES ? [skippedSitesNote] : [])];
};
