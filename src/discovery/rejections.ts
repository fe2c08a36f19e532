/**
 * Keeps discovery from sending requests that a service will reject, because each one may be an error in its log.
 * Rejected requests are remembered in a file, and the port of an unknown program is tested for its protocol before it
 * gets HTTP.
 *
 * A request is withheld for the first of these reasons that applies:
 * 1. It is plain HTTP, and the unit's configuration or an earlier handshake says that the port uses TLS. A bare
 *    connection to such a port, or to a usual one for TLS, becomes a handshake.
 * 2. The port's protocol is unknown, and the protocol test rules the request out (`substituteResult`).
 * 3. The same request was rejected recently, or has shown that the port has another protocol (`savedRejection`).
 * 4. A program that answers empty requests does not do so in HTTP on an unusual port (`probeIfHttp`).
 *
 * A mail server logs each conversation, so the answer to STARTTLS is remembered like a rejection (`sendStartTls`).
 */

import { hash } from 'node:crypto';
import { inspect } from 'node:util';
import * as z from 'zod';
import { jsonFormat, openStateFile } from '../config/state-file.ts';
import { type KnownSoftware, knownSoftware } from '../config/topology/known-software.ts';
import { isFailureStatus, NONEXISTENT_PATH } from '../logs/console-requests.ts';
import { isDatesCheck, isStartTlsCheck } from '../model/checks/certificates.ts';
import type { CheckTarget } from '../model/inventory.ts';
import { isJsonObject } from '../model/json.ts';
import type { ProbeResult } from '../model/observation.ts';
import { probeFailure } from '../observe/checks/failure.ts';
import type { Prober } from '../observe/checks/prober.ts';
import type { FoundUnit } from './found-unit.ts';
import { isTlsByConvention } from './port-rules.ts';

type Probe = Prober['probe'];
const resultSchema = z.custom<ProbeResult>((value) => isJsonObject(value) && isJsonObject(value.phases));
/** `firstMs`: when the request was first rejected. `untilMs`: when it may be sent again. */
const rejectionSchema = z.object({ result: resultSchema, firstMs: z.int(), untilMs: z.int() });
export const REJECTIONS_FORMAT = jsonFormat('rejections', z.array(z.tuple([z.string(), rejectionSchema])), {
  maxKib: 16 * 1024,
});

/** A service may change without a restart. So a request is repeated after a pause, which grows with each rejection. */
const PAUSE = { minMs: 15 * 60_000, factor: 4, maxMs: 86_400_000 };
/** A port keeps its protocol, so that is remembered for as long as the services are. */
const PROTOCOL_MS = 30 * 86_400_000;
/** A server without a certificate may get one at a reload, so it is asked for STARTTLS again after this time. */
const NO_CERTIFICATE_MS = 3_600_000;
/** The result that stands in for a request that was withheld. */
const NOT_SENT = {
  ok: false,
  phases: { totalMs: 0 },
  failure: probeFailure('protocol', 'the port has another protocol'),
} as const;
/** How long an unknown program gets to speak first, as mail servers and some databases do. */
const GREETING_MS = 200;

/**
 * Whether the service has refused the request itself, and would do so again. Server errors, timeouts and overload are
 * only temporary faults. So is a dropped connection on a program's usual port.
 */
const isRejection = (result: ProbeResult, isUsualPort: boolean): boolean => {
  const { response } = result;
  if (result.ok && result.certificate?.wantsClientCertificate) return true;
  if (response?.kind === 'http')
    return response.status >= 400 && response.status !== 429 && !isFailureStatus(response.status);
  const kind = result.ok ? undefined : result.failure.kind;
  if (response?.kind === 'text') return kind === 'body' && response.json === undefined;
  return kind === 'no-tls' || kind === 'tls-untrusted' || (kind === 'protocol' && !isUsualPort);
};

/**
 * The first request to a port of an unknown program. The request has no headers, because a line-based protocol rejects
 * each of them, and Redis logs `Host:` as an attack.
 */
const protocolTest = (target: CheckTarget): CheckTarget => ({
  ...target,
  id: `${target.instance}#${NONEXISTENT_PATH}`,
  spec: {
    id: 'lines',
    kind: 'line',
    port: target.port,
    send: [`GET ${NONEXISTENT_PATH} HTTP/1.0`, ''],
    fields: [],
  },
  greetingMs: GREETING_MS,
});

/**
 * The kinds of request that the result of a `protocolTest` rules out. A plain-text response is neither HTTP nor TLS. A
 * port for TLS answers with a binary alert, or only closes the connection.
 */
const ruledOutBy = (result: ProbeResult): readonly string[] => {
  if (result.response?.kind !== 'text')
    return !result.ok && result.failure.kind === 'protocol' ? ['http'] : [];
  const { body } = result.response;
  if (/^HTTP\/|<html/iu.test(body)) return [];
  const isPlainText = /[a-z]{4}/iu.test(body);
  return isPlainText ? ['http', 'https'] : ['http'];
};

/** Whether the result of a `protocolTest` rules out a handshake. A web server with TLS answers the test with 400. */
const rulesOutTls = (result: ProbeResult): boolean =>
  ruledOutBy(result).includes('https') ||
  (result.response?.kind === 'text' && /^HTTP\/\S+ (?!400)/u.test(result.response.body));

/** Whether a request in HTTP or TLS has got an answer that is neither, or has been dropped. */
const showsOtherProtocol = ({ spec, greetingMs }: CheckTarget, result: ProbeResult): boolean => {
  if (greetingMs !== undefined) return ruledOutBy(result).length > 0;
  return spec.kind.startsWith('http') && !result.ok && ['protocol', 'no-tls'].includes(result.failure.kind);
};

const isUntrustedPage = ({ spec }: CheckTarget, result: ProbeResult): boolean =>
  spec.kind === 'https' && !result.ok && result.failure.kind === 'tls-untrusted';

/** Sends these lines to the port of a target, and reads until the service closes the connection. */
const sendLines = (probe: Probe, target: CheckTarget, send: readonly string[], signal: AbortSignal) =>
  probe(
    {
      ...target,
      spec: { id: 'lines', kind: 'line', port: target.port, send, fields: [] },
      greetingMs: undefined,
    },
    signal,
  );

/** Whether the request is for an unusual port of a program that answers empty requests, such as a load balancer. */
const mayNotBeHttp = ({ spec, port }: CheckTarget, software: KnownSoftware | undefined): boolean =>
  software?.rejectsEmptyRequests === true &&
  spec.kind.startsWith('http') &&
  !software.checks.some((check) => check.port === port);

/** Sends HTTP only if the port answers an empty connection in HTTP. A TLS port cannot, so 443 and 8443 are exempt. */
const probeIfHttp = async (probe: Probe, target: CheckTarget, signal: AbortSignal) => {
  if (target.port % 1000 === 443) return probe(target, signal);
  const { response, ...result } = await sendLines(probe, target, [], signal);
  if (response?.kind === 'text' && response.body.startsWith('HTTP/')) return probe(target, signal);
  return { failure: probeFailure('protocol', 'not HTTP'), ...result, ok: false } as const;
};

/**
 * Whether the `first` request timed out only because the program does not speak HTTP. A malformed request tests that: a
 * web server answers it or hangs again, while another program closes the connection.
 */
const ignoresHttp = async (probe: Probe, target: CheckTarget, first: ProbeResult, signal: AbortSignal) => {
  if (first.ok || first.failure.kind !== 'timeout' || first.phases.tlsMs !== undefined) return false;
  if (!target.id.endsWith(NONEXISTENT_PATH) || first.phases.connectMs === undefined) return false;
  const second = await sendLines(probe, target, ['plasmatop'], signal);
  return !second.ok && second.failure.kind === 'protocol';
};

/** Empties the file, so that every request is sent again. */
export const forgetRejections = (file: string): void => {
  const { value, save } = openStateFile(file, REJECTIONS_FORMAT);
  if (value !== undefined) save([]);
};

/**
 * Returns a `probe` for a port of `unit`, which gives the remembered result instead of repeating a rejected request. A
 * restart of the unit or a change of `settings` makes it a new request, unless the port has answered in another
 * protocol.
 */
export const skipRejected = (probe: Probe, file: string, now: () => number, settings: () => unknown) => {
  const { value: saved, save } = openStateFile(file, REJECTIONS_FORMAT);
  const rejections = new Map(saved);
  const keyOf = (target: CheckTarget, unit: FoundUnit | undefined): string => {
    const request = [target, unit?.unit, unit?.readyUs, settings()];
    return hash('sha256', inspect(request, { depth: null, maxStringLength: null }));
  };
  /** The key of what holds for a port in every run of its program, for a service's check and an entry point alike. */
  const portKeyOf = (
    { node, holder = node, port, spec, greetingMs }: CheckTarget,
    unit: FoundUnit | undefined,
  ): string =>
    hash('sha256', JSON.stringify([holder, port, spec.kind, greetingMs, unit?.unit, unit?.program]));
  /** The key of what holds for every HTTPS request to a port, whatever its path and route: the trust in a CA. */
  const trustKeyOf = (
    { service, node, holder = node, port, spec, serverName }: CheckTarget,
    unit: FoundUnit | undefined,
  ): string => {
    const request = [service, holder, port, spec.kind, serverName, spec.allowUnknownCa];
    return hash(
      'sha256',
      inspect([request, unit?.unit, unit?.readyUs, settings()], { depth: null, maxStringLength: null }),
    );
  };
  const requestKeyOf = (target: CheckTarget, unit: FoundUnit | undefined, result: ProbeResult): string =>
    (isUntrustedPage(target, result) ? trustKeyOf : keyOf)(target, unit);
  const resultUnder = (keys: readonly string[]): ProbeResult | undefined =>
    keys
      .flatMap((key) => rejections.get(key) ?? [])
      .find(({ firstMs, untilMs }) => firstMs <= now() && now() < untilMs)?.result;
  const savedRejection = (target: CheckTarget, unit: FoundUnit | undefined): ProbeResult | undefined =>
    resultUnder([keyOf(target, unit), portKeyOf(target, unit), trustKeyOf(target, unit)]);

  const saveRejection = (key: string, result: ProbeResult, fixedPauseMs: number | undefined): void => {
    const firstMs = Math.min(now(), rejections.get(key)?.firstMs ?? Infinity);
    // Repeated failed logins look like an attack, so they get the longest pause at once.
    const minPauseMs = result.response?.kind === 'text' ? PAUSE.maxMs : PAUSE.minMs;
    const pauseMs =
      fixedPauseMs ?? Math.min(PAUSE.maxMs, Math.max(minPauseMs, PAUSE.factor * (now() - firstMs)));
    rejections.set(key, { result, firstMs, untilMs: now() + pauseMs });
    for (const [oldKey, { untilMs }] of rejections)
      if (now() - untilMs > PAUSE.maxMs) rejections.delete(oldKey);
    save([...rejections]);
  };

  const send = async (target: CheckTarget, signal: AbortSignal, unit?: FoundUnit): Promise<ProbeResult> => {
    const earlier = savedRejection(target, unit);
    if (earlier !== undefined) return earlier;
    const software = unit && knownSoftware(unit.unit, unit.program);
    const isUsualPort = software?.checks.some((check) => check.port === target.port) === true;
    const result = await (mayNotBeHttp(target, software)
      ? probeIfHttp(probe, target, signal)
      : probe(target, signal));
    const isIgnored = await ignoresHttp(probe, target, result, signal);
    // Only a protocol test has `greetingMs`. Its answer is saved like a rejection, so that the test is not repeated.
    const isProtocolTestDone = target.greetingMs !== undefined && result.ok;
    const mustNotRepeat = isIgnored || isProtocolTestDone || isRejection(result, isUsualPort);
    if (signal.aborted || !mustNotRepeat) return result;
    const isOtherProtocol = !isUsualPort && (isIgnored || showsOtherProtocol(target, result));
    // A web server may drop connections while it starts or is broken, so only an answer is believed after a restart.
    const hasAnswered = isOtherProtocol && isProtocolTestDone;
    const isLasting = hasAnswered || (isOtherProtocol && !unit?.hasJustStarted);
    saveRejection(
      hasAnswered ? portKeyOf(target, unit) : requestKeyOf(target, unit, result),
      result,
      isLasting ? PROTOCOL_MS : undefined,
    );
    return result;
  };

  /** Tests the protocol of a port. Returns the result that stands for the request if it must not be sent. */
  const substituteResult = async (target: CheckTarget, signal: AbortSignal, unit?: FoundUnit) => {
    const test = protocolTest(target);
    const { kind } = target.spec;
    const result = kind !== 'https' ? await send(test, signal, unit) : savedRejection(test, unit);
    if (result === undefined) return undefined;
    // The request would time out as well. Only the timeout of a program that ignores HTTP is remembered.
    if (!result.ok && result.failure.kind === 'timeout' && result.phases.firstByteMs === undefined)
      return result;
    const isRuledOut = kind === 'tcp' ? rulesOutTls(result) : ruledOutBy(result).includes(kind);
    return isRuledOut ? { ...NOT_SENT, atMs: now() } : undefined;
  };

  /** The key of the fact that a port has presented a certificate in this run of its unit. */
  const tlsKeyOf = ({ node, holder = node, port }: CheckTarget, unit: FoundUnit | undefined): string =>
    hash('sha256', JSON.stringify(['tls', holder, port, unit?.unit, unit?.readyUs]));

  const hasShownCertificate = (target: CheckTarget, unit: FoundUnit | undefined): boolean =>
    now() < (rejections.get(tlsKeyOf(target, unit))?.untilMs ?? -Infinity);

  /** Tests whether a port with TLS accepts connections. Its server may log a connection without a handshake. */
  const connectWithTls = async (
    target: CheckTarget,
    signal: AbortSignal,
    unit?: FoundUnit,
  ): Promise<ProbeResult> => {
    const spec = {
      id: 'port',
      kind: 'tcp',
      port: target.port,
      host: target.spec.host,
      tls: true,
      onlyDates: true,
    } as const;
    const result = await send({ ...target, spec }, signal, unit);
    const { atMs, phases, fromNode, certificate } = result;
    if (certificate === undefined)
      return phases.connectMs === undefined ? result : send(target, signal, unit);
    return { ok: true, atMs, phases, fromNode, certificate, response: { kind: 'tcp' } };
  };

  const sendUnlessWithheld = async (
    target: CheckTarget,
    signal: AbortSignal,
    unit?: FoundUnit,
  ): Promise<ProbeResult> => {
    const { spec, port } = target;
    const hasCertificate = hasShownCertificate(target, unit);
    const isTls =
      hasCertificate || unit?.configuration?.sites.some((site) => site.isTls && site.port === port);
    // A server logs plain HTTP on a port for TLS as a failed handshake.
    if (isTls && spec.kind === 'http') return { ...NOT_SENT, atMs: now() };
    const isLikelyTls = isTls || (unit !== undefined && !unit.configuration && isTlsByConvention(port));
    if (isLikelyTls && spec.kind === 'tcp' && !spec.tls) return connectWithTls(target, signal, unit);
    const software = unit && knownSoftware(unit.unit, unit.program);
    const expectsTls =
      isTls || isTlsByConvention(port) || software?.checks.some((check) => check.port === port);
    const needsProtocolTest = isDatesCheck(spec)
      ? !expectsTls
      : (software === undefined || software.hasNoChecks) && spec.kind.startsWith('http');
    return (
      (needsProtocolTest && (await substituteResult(target, signal, unit))) || send(target, signal, unit)
    );
  };

  const sendStartTls = async (
    target: CheckTarget,
    signal: AbortSignal,
    unit?: FoundUnit,
  ): Promise<ProbeResult> => {
    const key = keyOf(target, unit);
    const earlier = resultUnder([key]);
    if (earlier !== undefined) return earlier;
    const result = await probe(target, signal);
    if (signal.aborted || result.phases.connectMs === undefined) return result;
    saveRejection(key, result, result.certificate ? PAUSE.maxMs : NO_CERTIFICATE_MS);
    return result;
  };

  return async (target: CheckTarget, signal: AbortSignal, unit?: FoundUnit): Promise<ProbeResult> => {
    if (isStartTlsCheck(target.spec)) return sendStartTls(target, signal, unit);
    const result = await sendUnlessWithheld(target, signal, unit);
    // The configuration of a web server says which ports use TLS, also after a reload has changed that.
    if (result.certificate && unit?.configuration === undefined && !hasShownCertificate(target, unit))
      saveRejection(tlsKeyOf(target, unit), { ...NOT_SENT, atMs: now() }, PAUSE.maxMs);
    return result;
  };
};
