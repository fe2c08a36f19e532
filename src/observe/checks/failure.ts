/** Maps errors of Node, undici and OpenSSL to the kinds of probe failures. All error codes are listed here. */
import { unreadText } from '../../facts/unreadable-observations.ts';
import { codeOf } from '../../lib/error-code.ts';
import { tryRead } from '../../lib/try-read.ts';
import type { CheckResponse } from '../../model/checks/kinds.ts';
import type { ProbeFailureKind, ProbeResult } from '../../model/observation.ts';
import { sanitiseMessage } from '../../model/text/sanitise.ts';

export type ProbeFailure = (ProbeResult & { readonly ok: false })['failure'];

/** The outcome of a probe: the answer, if one came, and the failure, if there is one. */
export type ProbeOutcome<KindResponse = CheckResponse> =
  | { readonly response: KindResponse; readonly failure?: undefined }
  | { readonly response?: KindResponse; readonly failure: ProbeFailure };

/** Combines an outcome with the start time, the phase durations and the TLS details of its probe. */
export const probeResult = (
  measured: Omit<ProbeResult, 'ok' | 'response'>,
  outcome: ProbeOutcome,
): ProbeResult =>
  outcome.failure === undefined
    ? { ...measured, ok: true, response: outcome.response }
    : { ...measured, ...outcome, ok: false };

/** Code of plasmatop's own error for a configured authority, certificate or key that OpenSSL cannot use. */
export const TLS_MATERIAL_CODE = 'PLASMATOP_TLS_MATERIAL';

/** Code of plasmatop's own error for a check that could not be forwarded through ssh. */
export const NO_ROUTE_CODE = 'PLASMATOP_NO_ROUTE';

const DETAIL_CHARS = 200;

/** Creates a failure with one line of detail that is safe to show. */
export const probeFailure = (kind: ProbeFailureKind, detail: string): ProbeFailure => ({
  kind,
  detail: sanitiseMessage(detail, DETAIL_CHARS),
});

/** Creates the outcome of a probe that failed without an answer. */
export const failedOutcome = (kind: ProbeFailureKind, detail: string) => ({
  failure: probeFailure(kind, detail),
});

/**
 * Returns the result of `read`, or the failure `internal-error` if it throws. With `mayBeSlow`, exceeding the time
 * limit of `tryRead` is such a failure too. `read` must have no side effects.
 */
export const readOrFail = <T>(
  read: () => T,
  mayBeSlow: boolean,
): T | { readonly response?: undefined; readonly failure: ProbeFailure } => {
  const attempt = tryRead(read, mayBeSlow);
  return attempt.ok ? attempt.value : failedOutcome('internal-error', unreadText(attempt.why));
};

type Entry = readonly [kind: ProbeFailureKind, message?: string];

/** For each code the kind and, where the library's own message does not help an operator, a better text. */
const FAILURES_BY_CODE: Readonly<Record<string, Entry>> = {
  ECONNREFUSED: ['refused'],

  ETIMEDOUT: ['timeout'],
  UND_ERR_CONNECT_TIMEOUT: ['timeout'],
  UND_ERR_HEADERS_TIMEOUT: ['timeout'],
  UND_ERR_BODY_TIMEOUT: ['timeout'],

  EHOSTUNREACH: ['unreachable'],
  ENETUNREACH: ['unreachable'],
  EHOSTDOWN: ['unreachable'],
  ENETDOWN: ['unreachable'],
  EADDRNOTAVAIL: ['unreachable'],
  EAFNOSUPPORT: ['unreachable'],
  // The next four are faults of the machine that the console runs on, so their texts must not blame the node.
  EACCES: ['unreachable', 'not sent: this host forbids it (EACCES), see its firewall'],
  EPERM: ['unreachable', 'not sent: this host forbids it (EPERM), see its firewall'],
  EMFILE: ['unreachable', 'not sent: this host has no file descriptors left (EMFILE), raise ulimit -n'],
  ENFILE: ['unreachable', 'not sent: this host has no file descriptors left (ENFILE)'],

  [NO_ROUTE_CODE]: ['ssh'],

  ENOTFOUND: ['dns'],
  EAI_AGAIN: ['dns'],
  EAI_FAIL: ['dns'],
  EAI_NODATA: ['dns'],
  EAI_NONAME: ['dns'],

  CERT_HAS_EXPIRED: ['tls-expired', 'certificate has expired'],
  CERT_NOT_YET_VALID: ['tls-expired', 'certificate is not yet valid'],

  ERR_TLS_CERT_ALTNAME_INVALID: ['tls-name'],
  HOSTNAME_MISMATCH: ['tls-name'],

  UNABLE_TO_VERIFY_LEAF_SIGNATURE: ['tls-untrusted', 'certificate of an unknown authority'],
  UNABLE_TO_GET_ISSUER_CERT: ['tls-untrusted', 'certificate of an unknown authority'],
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: ['tls-untrusted', 'certificate of an unknown authority'],
  SELF_SIGNED_CERT_IN_CHAIN: ['tls-untrusted', 'certificate of an unknown authority (self-signed in chain)'],
  DEPTH_ZERO_SELF_SIGNED_CERT: ['tls-untrusted', 'self-signed certificate'],
  CERT_SIGNATURE_FAILURE: ['tls-untrusted'],
  CERT_UNTRUSTED: ['tls-untrusted'],
  CERT_REJECTED: ['tls-untrusted'],
  CERT_REVOKED: ['tls-untrusted', 'certificate is revoked'],
  CERT_CHAIN_TOO_LONG: ['tls-untrusted'],
  INVALID_CA: ['tls-untrusted'],
  INVALID_PURPOSE: ['tls-untrusted'],
  PATH_LENGTH_EXCEEDED: ['tls-untrusted'],
  [TLS_MATERIAL_CODE]: ['tls-untrusted'],
  // Here the node does not trust the console: the client certificate is missing or from the wrong authority.
  ALERT_CERTIFICATE_REQUIRED: ['tls-untrusted', 'the node asks for a client certificate'],
  ALERT_UNKNOWN_CA: ['tls-untrusted', 'the node does not trust our client certificate'],
  ALERT_BAD_CERTIFICATE: ['tls-untrusted', 'the node rejects our client certificate'],
  ALERT_CERTIFICATE_UNKNOWN: ['tls-untrusted', 'the node rejects our client certificate'],
  ALERT_CERTIFICATE_EXPIRED: ['tls-untrusted', 'the node rejects our client certificate: expired'],
  // TLS 1.2 has no specific alert for a missing client certificate.
  ALERT_HANDSHAKE_FAILURE: [
    'protocol',
    'the node breaks off the TLS handshake: no client certificate, or no common cipher',
  ],

  ALERT_NO_APPLICATION_PROTOCOL: ['protocol', 'answers, but not with HTTP/2, which gRPC needs'],
  ERR_HTTP2_ERROR: ['protocol', 'answers, but not with HTTP/2, which gRPC needs'],
  ALERT_PROTOCOL_VERSION: ['protocol', 'offers no version of TLS that is accepted here'],
  ERR_SSL_UNSUPPORTED_PROTOCOL: ['protocol', 'offers no version of TLS that is accepted here'],
  ERR_SSL_WRONG_VERSION_NUMBER: ['no-tls', 'answers, but not with TLS'],
  ERR_SSL_PACKET_LENGTH_TOO_LONG: ['no-tls', 'answers, but not with TLS'],
  ERR_SSL_HTTP_REQUEST: ['no-tls', 'answers, but not with TLS'],
  EPROTO: ['protocol'],
  ECONNRESET: ['protocol', 'connection reset or closed without an answer'],
  EPIPE: ['protocol', 'connection reset or closed without an answer'],
  UND_ERR_SOCKET: ['protocol', 'connection reset or closed without an answer'],
  UND_ERR_RES_CONTENT_LENGTH_MISMATCH: ['protocol'],

  UND_ERR_HEADERS_OVERFLOW: ['too-large', 'header larger than 16 KiB'],
  UND_ERR_RES_EXCEEDED_MAX_SIZE: ['too-large'],
};

/** The key in the table. OpenSSL puts the name of an SSL version into the codes of TLS alerts, and that name varies. */
const keyOf = (code: string): string => code.replace(/^ERR_SSL_.*_ALERT_/, 'ALERT_');

const messageOf = (error: unknown): string => {
  // When several addresses were tried, the aggregate has no message of its own, so the first error is used.
  if (error instanceof AggregateError && error.errors.length > 0) return messageOf(error.errors[0]);
  // OpenSSL's full message contains an address, a file and a line; only its reason is readable.
  if (codeOf(error).startsWith('ERR_SSL_') && 'reason' in (error as object)) {
    return `broken TLS: ${textOf((error as { reason: unknown }).reason)}`;
  }
  // undici 8 gives parser errors no code: they are recognised by name, and the fault is in the brackets.
  if (error instanceof Error && error.name === 'HTTPParserError') {
    return `not HTTP: ${error.message.replace(/^Response does not match the HTTP\/1\.1 protocol \((.*)\)$/u, '$1')}`;
  }
  return error instanceof Error ? error.message : textOf(error);
};

/** Converts a thrown value to text, even if `String` fails on it, as on an object without a prototype. */
const textOf = (thrown: unknown): string => {
  try {
    return String(thrown);
  } catch {
    return 'failed without a reason';
  }
};

/** Carries a finished failure through code that expects an error, such as undici. */
export class ProbeError extends Error {
  readonly failure: ProbeFailure;

  constructor(failure: ProbeFailure) {
    super(failure.detail);
    this.failure = failure;
  }
}

/** Converts an error to a failure. An unknown error becomes a `protocol` failure with the original message. */
export const failureOf = (error: unknown): ProbeFailure => {
  if (error instanceof ProbeError) return error.failure;
  const code = keyOf(codeOf(error) || (error instanceof AggregateError ? codeOf(error.errors[0]) : ''));
  const entry = Object.hasOwn(FAILURES_BY_CODE, code) ? FAILURES_BY_CODE[code] : undefined;
  const [kind, message] = entry ?? (['protocol'] as const);
  // undici reports an unrequested status 100 or 101 with the same code as a closed connection; only the message
  // differs.
  const isUnrequested = error instanceof Error && /^bad (?:response|upgrade)$/u.test(error.message);
  const text = isUnrequested ? 'answers with 100 or 101, which was not asked for' : message;
  return probeFailure(kind, text ?? (messageOf(error) || code || 'failed without a reason'));
};

/** The part of a probe that was in progress. */
export type ProbeStage = keyof typeof TIMEOUT_TEXTS;

const TIMEOUT_TEXTS = {
  name: 'no answer from the resolver within',
  connect: 'no connection within',
  tls: 'connected, but no TLS within',
  response: 'no answer within',
  body: 'answer begun, but unfinished after',
};

/**
 * The failure of a probe that ended before its answer, by timeout or because it was stopped. `refusal` is the error of
 * an address that refused, while others stayed silent.
 */
export const overdueFailure = (
  cause: 'timeout' | 'aborted',
  stage: ProbeStage,
  timeoutMs: number,
  refusal?: unknown,
): ProbeFailure => {
  if (cause === 'aborted') return probeFailure('timeout', 'stopped before it was answered');
  if (refusal !== undefined) return failureOf(refusal);
  return probeFailure(stage === 'name' ? 'dns' : 'timeout', `${TIMEOUT_TEXTS[stage]} ${timeoutMs} ms`);
};
