/**
 * Chooses the checks that request a site under its own name. A web server answers differently under the name of its node,
 * and presents the site's certificate only to a client that names the site.
 */

import type { WrittenCheck } from '../config/topology/schema.ts';
import { certificateNames } from '../facts/answer.ts';
import type { ProbeResult } from '../model/observation.ts';
import type { Site } from '../observe/servers/types.ts';
import {
  type Ask,
  type AskedNode,
  type ChosenCheck,
  isBadRequest,
  statusOf,
  summaryOf,
  WAYS,
} from './choose-checks.ts';
import { configurationOn, isSiteName } from './configuration.ts';
import type { DraftService, NodeFindings } from './draft.ts';

/** Each site costs a request every few seconds. */
const SITES_ASKED = 6;
/** A certificate need not cover every alias of a site, so this many names are tried. */
const NAMES_TRIED = 3;

const failureOf = (result: ProbeResult): string => (result.ok ? '' : result.failure.kind);

/** The sites of one member. Each is requested once, over TLS if possible, because its plain port usually only redirects. */
const sitesOn = (service: DraftService, node: string, nodes: readonly NodeFindings[]): readonly Site[] => {
  const ports = service.ports.get(node) ?? [];
  const open = configurationOn(nodes, node, service)?.sites.filter(({ port }) => ports.includes(port)) ?? [];
  const named = open.filter(({ names }) => names.length > 0).toSorted((a, b) => +b.isTls - +a.isTls);
  const once = [...Map.groupBy(named, ({ names }) => names[0]).values()].flatMap((same) => same.slice(0, 1));
  if (once.some(({ isTls }) => isTls)) return once;
  // The configuration names no site with TLS, but the certificate may.
  const usual = ports.includes(443) ? { names: [], port: 443, isTls: true } : [];
  return once.concat(open.find(({ isTls }) => isTls) ?? usual);
};

/** Sends a request, and repeats it with `anyAuthority` if the certificate's authority is unknown to this host. */
const request = async (check: WrittenCheck, ask: Ask) => {
  const result = await ask(check);
  if (!result.insecure && failureOf(result) !== 'tls-untrusted') return { check, result };
  const lenient = { ...check, anyAuthority: true };
  return { check: lenient, result: await ask(lenient) };
};

/** Returns the check for a site; undefined if the port cannot be reached, or does not serve the site. */
const chooseSite = async ({ port, isTls, ...site }: Site, { known, localPorts }: DraftService, ask: Ask) => {
  const usual = WAYS.filter(({ host }) => host !== undefined || !localPorts.includes(port));
  let connection: WrittenCheck | undefined;
  for (const way of site.address ? [{ host: site.address }] : usual) {
    const check = { id: 'port', kind: 'tcp', port, ...way } as const;
    connection ??= (await ask(check)).ok ? check : undefined;
  }
  const page = known?.checks.find((check) => check.kind === 'http');
  if (connection?.kind !== 'tcp' || page?.kind !== 'http') return undefined;
  const handshake = { ...connection, tls: true };
  const certificate = site.names.length === 0 ? (await ask(handshake)).certificate : undefined;
  const names = certificate ? certificateNames(certificate).filter(isSiteName) : site.names;
  const common = { ...page, ...connection, kind: isTls ? 'https' : 'http' } as const;
  const tried = names.slice(0, NAMES_TRIED).map((name) => request({ ...common, id: name, site: name }, ask));
  const all = await Promise.all(tried);
  // A certificate may also list names that the server does not serve.
  const fits = (result: ProbeResult) =>
    certificate ? result.ok && !isBadRequest(result) : failureOf(result) !== 'tls-name';
  const best = all.find(({ result }) => fits(result)) ?? all[0];
  if (best === undefined) return undefined;
  const { check, result } = best;
  const status = statusOf(result);
  // The check is chosen again after the fault, which may hide an unknown authority or a page that refuses us.
  if (status >= 500 || /^(?:timeout|tls-expired|tls-name)$/u.test(failureOf(result)))
    return { check, isProvisional: true, response: summaryOf(result) } as const;
  if (result.ok && !isBadRequest(result) && !(known?.logsMissingPages && status > 401)) return { check };
  // A page that refuses the console is not requested again, but its certificate is still watched.
  const authority = check.anyAuthority && { anyAuthority: true };
  const certificateOnly = { ...handshake, id: check.id, site: check.id, ...authority };
  return isTls && status > 0 ? { check: certificateOnly } : undefined;
};

/** Returns the checks for the sites of a service. A site that only some `members` serve is checked only on those. */
export const chooseSites = async (
  service: DraftService,
  members: readonly AskedNode[],
  nodes: readonly NodeFindings[],
  ask: (member: AskedNode, check: WrittenCheck) => Promise<ProbeResult>,
): Promise<readonly ChosenCheck[]> => {
  if (service.known?.configuration === undefined) return [];
  const served = members.flatMap((member) =>
    sitesOn(service, member.node, nodes).map((site) => ({ member, site })),
  );
  const groups = [...Map.groupBy(served, ({ site }) => `${site.names[0]} ${site.port}`).values()];
  const choosing = groups.slice(0, SITES_ASKED).map(async (group): Promise<readonly ChosenCheck[]> => {
    const only = group.length < members.length && { nodes: group.map(({ member }) => member.node) };
    // Members that each listen on their own address are reached like their other ports.
    const route = new Set(group.map(({ site }) => site.address)).size > 1 && { address: undefined };
    for (const { member, site } of group.slice(0, 2)) {
      const one = await chooseSite({ ...site, ...route }, service, (check) => ask(member, check));
      if (one) return [{ ...one, check: { ...one.check, ...only }, source: `a site of ${member.node}` }];
    }
    return [];
  });
  const byName = new Map((await Promise.all(choosing)).flat().map((one) => [one.check.id, one]));
  const source = `only the first ${SITES_ASKED} of its ${groups.length} sites are checked. Remedy: in the topology file, which "plasmatop discover" writes, add checks for the others, and delete this entry of "unanswered"`;
  const skipped: ChosenCheck = { check: { id: 'sites', kind: 'tcp', port: 443 }, source, isOff: true };
  return [...byName.values(), ...(groups.length > SITES_ASKED ? [skipped] : [])];
};
