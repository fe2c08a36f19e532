/**
 * Recognises a default certificate that no client is given, such as the "snakeoil" one of a package. A web server
 * presents it only to a client that names none of its sites, as discovery does. Its expiry is no fault. Pure.
 */

import { certificateNames } from '../facts/health-response.ts';
import { expiryMsOf, isSelfSigned } from '../model/checks/certificates.ts';
import type { Certificate } from '../model/observation.ts';
import { SSH_PORT } from '../model/partners.ts';
import type { Site } from '../observe/servers/types.ts';
import type { DraftService } from './draft.ts';
import type { NodeFindings } from './node-findings.ts';
import { configurationOn, isSiteName } from './server-configuration.ts';

/** If clients needed a certificate, somebody would have renewed it within this time, ms. */
const STALE_MS = 30 * 86_400_000;
const HTTPS_PORT = 443;

/** The sites with TLS that the configuration of the service on this node has on the port. */
export const tlsSitesAt = (service: DraftService, findings: NodeFindings, port: number): readonly Site[] =>
  configurationOn([findings], findings.node, service)?.sites.filter(
    (site) => site.isTls && site.port === port,
  ) ?? [];

/** A host that also has an ssh session may be a console, so its connections do not count. */
const hasClients = ({ sockets }: NodeFindings, port: number): boolean => {
  const { connections = [], closed = [] } = sockets ?? {};
  const consoles = new Set(
    connections.flatMap(({ local, peer }) => (local.port === SSH_PORT ? peer.host : [])),
  );
  return [...connections, ...closed].some(
    ({ local, peer }) => local.port === port && !consoles.has(peer.host),
  );
};

export type PresentedCertificate = {
  readonly port: number;
  readonly certificate: Certificate;
  readonly atMs: number;
};

/**
 * Says why no client seems to get a certificate that was presented for the node's own name; undefined if some may.
 * - `other-sites`: each site on the port has a name, and so its own choice of a certificate.
 * - `idle-port`: the server has its clients elsewhere, and still has the HTTPS port of its default configuration.
 */
export const whyUnused = (
  service: DraftService,
  findings: NodeFindings,
  { port, certificate, atMs }: PresentedCertificate,
): 'other-sites' | 'idle-port' | undefined => {
  if (service.software?.configuration === undefined) return undefined;
  const names = certificateNames(certificate);
  const namesNode = [findings.node, findings.address].some((name) => names.includes(name));
  const isStale = atMs - expiryMsOf(certificate) > STALE_MS;
  if (tlsSitesAt(service, findings, port).some((site) => site.names.length > 0))
    return isSelfSigned(certificate) || (isStale && !namesNode) ? 'other-sites' : undefined;
  const isPlaceholder = isSelfSigned(certificate) && (isStale || !(namesNode || names.some(isSiteName)));
  const hasOtherPorts = service.ports.get(findings.node)?.some((other) => other !== port);
  return isPlaceholder && port === HTTPS_PORT && hasOtherPorts && !hasClients(findings, port)
    ? 'idle-port'
    : undefined;
};
