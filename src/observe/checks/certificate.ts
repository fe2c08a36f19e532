/** Reads a node's certificate into text that is safe to show, and describes what is wrong with it. */
import {
  checkServerIdentity,
  type DetailedPeerCertificate,
  type PeerCertificate,
  type TLSSocket,
} from 'node:tls';
import { isCurrentAt, isDatesCheck } from '../../model/checks/certificates.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import type { Certificate } from '../../model/observation.ts';
import { formatDate } from '../../model/text/durations.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { type ProbeFailure, probeFailure } from './failure.ts';

const NAME_CHARS = 200;
const NAMES_KEPT = 16;
const NAMES_DISPLAYED = 3;

/** `CN=node01, O=Plasma`: common name first, the rest in the certificate's order. */
const distinguishedName = (name: PeerCertificate['subject'] | undefined): string => {
  const parts = Object.entries(name ?? {}).flatMap(([key, value]) =>
    [value].flat().map((item) => `${key}=${String(item)}`),
  );
  parts.sort((left, right) => Number(right.startsWith('CN=')) - Number(left.startsWith('CN=')));
  return sanitiseLine(parts.join(', '), NAME_CHARS);
};

/** Extracts the names from `DNS:node01, IP Address:10.0.0.1`. A name with special characters is a JSON string. */
const alternativeNames = (subjectAltName: string | undefined): string[] =>
  [...(subjectAltName ?? '').matchAll(/(?:^|, )[A-Za-z ]+:("(?:[^"\\]|\\.)*"|[^,]*)/g)]
    .slice(0, NAMES_KEPT + 1)
    .map(([, name]) => sanitiseLine(name ?? '', NAME_CHARS));

const SERIAL = /^[0-9A-F]{1,64}$/u;
const FINGERPRINT = /^[0-9A-F]{64}$/u;

/** The hex digits without colons; undefined when the text does not have the expected form. */
const hexDigits = (text: string | undefined, shape: RegExp): string | undefined => {
  const normalised = text?.replaceAll(':', '').toUpperCase();
  return normalised !== undefined && shape.test(normalised) ? normalised : undefined;
};

/** A certificate as Node decodes it, with as much of its chain as is known. */
export type Peer = PeerCertificate & Partial<Pick<DetailedPeerCertificate, 'issuerCertificate'>>;

/**
 * The expiry of the intermediate CA that has signed the certificate; Infinity without one. The rest of the chain proves
 * nothing: servers often send an expired root or cross-certificate, for which clients have a replacement.
 */
const issuerExpiryMs = ({ issuerCertificate: issuer }: Peer): number => {
  const isIntermediate = issuer && distinguishedName(issuer.subject) !== distinguishedName(issuer.issuer);
  return (isIntermediate && Date.parse(issuer.valid_to)) || Number.POSITIVE_INFINITY;
};

/** Reads Node's peer certificate; undefined when there is none or its dates are invalid. */
export const readCertificate = (peer: Peer): Certificate | undefined => {
  const notBeforeMs = Date.parse(peer.valid_from ?? '');
  const notAfterMs = Date.parse(peer.valid_to ?? '');
  if (Number.isNaN(notBeforeMs) || Number.isNaN(notAfterMs)) return undefined;
  const names = alternativeNames(peer.subjectaltname);
  const issuerNotAfterMs = issuerExpiryMs(peer);
  return {
    subject: distinguishedName(peer.subject),
    issuer: distinguishedName(peer.issuer),
    names: names.slice(0, NAMES_KEPT),
    ...(names.length > NAMES_KEPT ? { namesCut: true } : {}),
    serial: hexDigits(peer.serialNumber, SERIAL),
    fingerprint: hexDigits(peer.fingerprint256, FINGERPRINT),
    notBeforeMs,
    notAfterMs,
    ...(issuerNotAfterMs < notAfterMs && { issuerNotAfterMs }),
  };
};

/**
 * Reads the certificate of a finished handshake. `verifiedPeer` is given if Node trusts the chain, and has therefore
 * decoded it already, which is costly.
 */
export const readServerCertificate = (
  socket: TLSSocket,
  { spec }: CheckTarget,
  nowMs: number,
  verifiedPeer?: Peer,
) => {
  const peer = verifiedPeer ?? socket.getPeerCertificate(true);
  const presented = readCertificate(peer);
  if (presented === undefined) return { peer, certificate: undefined };
  const { issuerNotAfterMs, ...leaf } = presented;
  // Node lists the CA that the server has sent, even if OpenSSL has verified the chain with a newer one.
  const isIssuerReplaced = socket.authorized && (issuerNotAfterMs ?? Infinity) <= nowMs;
  const certificate: Certificate = {
    ...(isIssuerReplaced ? leaf : presented),
    // A client learns the server's signature algorithms only from a CertificateRequest.
    ...(isDatesCheck(spec) && socket.getSharedSigalgs().length > 0 && { wantsClientCertificate: true }),
  };
  return { peer, certificate };
};

const errorWithCode = (code: string): Error =>
  Object.assign(new Error(code.toLowerCase().replaceAll('_', ' ')), { code });

/**
 * Returns the error for a rejected certificate, if any. Wrong dates come first, because they need no CA. With
 * `allowUnknownCa`, only the dates and the name count.
 */
export const certificateError = (
  socket: TLSSocket,
  { peer, certificate }: ReturnType<typeof readServerCertificate>,
  { spec, serverName }: CheckTarget,
  nowMs: number,
): Error | undefined => {
  if (!socket.authorized && !(certificate && isCurrentAt(certificate, nowMs)))
    return errorWithCode('CERT_HAS_EXPIRED');
  if (isDatesCheck(spec)) return undefined;
  if (socket.authorized || spec.allowUnknownCa) return checkServerIdentity(serverName, peer);
  return errorWithCode(String(socket.authorizationError));
};

/** Adds details from the certificate to a TLS failure; other failures are returned unchanged. */
export const withCertificate = (
  failure: ProbeFailure,
  certificate: Certificate | undefined,
  serverName: string,
  nowMs: number,
): ProbeFailure => {
  if (certificate === undefined) return failure;
  const { names, notBeforeMs, notAfterMs, issuer } = certificate;
  const { kind, detail } = failure;
  if (kind === 'tls-expired') {
    if (notBeforeMs > nowMs)
      return {
        ...probeFailure(kind, `certificate is not valid before ${formatDate(notBeforeMs)}`),
        isEarly: true,
      };
    if (notAfterMs <= nowMs) return probeFailure(kind, `certificate expired on ${formatDate(notAfterMs)}`);
    // The certificate itself is valid, so a CA certificate in its chain has expired.
    return probeFailure(kind, `${detail}: an authority of it, ${issuer}`);
  }
  if (kind === 'tls-name') {
    const nameList = names.slice(0, NAMES_DISPLAYED).join(', ') || certificate.subject;
    const more = names.length > NAMES_DISPLAYED ? ` and ${names.length - NAMES_DISPLAYED} more` : '';
    return probeFailure(kind, `certificate is for ${nameList}${more}, not for ${serverName}`);
  }
  const concernsIssuer = kind === 'tls-untrusted' && !detail.includes('client certificate');
  return concernsIssuer ? probeFailure(kind, `${detail}, issuer ${issuer}`) : failure;
};
