/** Reads a node's certificate into text that is safe to show, and describes what is wrong with it. */
import { checkServerIdentity, type PeerCertificate, type TLSSocket } from 'node:tls';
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

/** Reads Node's peer certificate; undefined when there is none or its dates are invalid. */
export const readCertificate = (peer: PeerCertificate): Certificate | undefined => {
  const notBeforeMs = Date.parse(peer.valid_from ?? '');
  const notAfterMs = Date.parse(peer.valid_to ?? '');
  if (Number.isNaN(notBeforeMs) || Number.isNaN(notAfterMs)) return undefined;
  const names = alternativeNames(peer.subjectaltname);
  return {
    subject: distinguishedName(peer.subject),
    issuer: distinguishedName(peer.issuer),
    names: names.slice(0, NAMES_KEPT),
    ...(names.length > NAMES_KEPT ? { namesCut: true } : {}),
    serial: hexDigits(peer.serialNumber, SERIAL),
    fingerprint: hexDigits(peer.fingerprint256, FINGERPRINT),
    notBeforeMs,
    notAfterMs,
  };
};

/** Returns the error for a rejected certificate, if any. With `allowUnknownCa`, only the dates and the name count. */
export const certificateError = (
  socket: TLSSocket,
  peer: PeerCertificate,
  { spec, serverName }: CheckTarget,
  nowMs: number,
) => {
  const isCurrent = Date.parse(peer.valid_from) <= nowMs && nowMs < Date.parse(peer.valid_to);
  if (socket.authorized || (spec.allowUnknownCa && isCurrent)) return checkServerIdentity(serverName, peer);
  const code = spec.allowUnknownCa ? 'CERT_HAS_EXPIRED' : String(socket.authorizationError);
  return Object.assign(new Error(code.toLowerCase().replaceAll('_', ' ')), { code });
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
      return probeFailure(kind, `certificate is not valid before ${formatDate(notBeforeMs)}`);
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
