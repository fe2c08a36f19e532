/** Keeps discovery from sending requests that a service will reject, because each one may be an error in its log. */

import { hash } from 'node:crypto';
import { inspect } from 'node:util';
import * as z from 'zod';
import { NO_OTHERS, readSafeText, saveState } from '../config/safe-file.ts';
import { knownSoftware } from '../config/topology/known.ts';
import { tryRead } from '../lib/try-read.ts';
import { NO_PAGE } from '../logs/own-requests.ts';
import type { CheckTarget } from '../model/inventory.ts';
import { isJsonObject } from '../model/json.ts';
import type { ProbeResult } from '../model/observation.ts';
import { probeFailure } from '../observe/checks/failure.ts';
import type { Prober } from '../observe/checks/prober.ts';
import type { FoundUnit } from './found-unit.ts';

type Probe = Prober['probe'];
const resultSchema = z.custom<ProbeResult>((one) => isJsonObject(one) && isJsonObject(one.phases));
/** `firstMs`: when the request was first rejected. `untilMs`: when it may be sent again. */
const fileSchema = z.map(z.string(), z.object({ result: resultSchema, firstMs: z.int(), untilMs: z.int() }));
/** A service may change without a restart. So a request is repeated after a pause, which grows with each rejection. */
const PAUSE = { minMs: 15 * 60_000, factor: 4, maxMs: 86_400_000 };
const NOT_SENT = { ok: false, phases: { totalMs: 0 }, failure: probeFailure('protocol', 'TLS') } as const;

/** Server errors, timeouts and overload are temporary faults. So is a dropped connection on a program's usual port. */
const isRejection = (result: ProbeResult, isUsualPort: boolean): boolean => {
  const { answer } = result;
  if (answer?.kind === 'http') return Math.floor(answer.status / 100) === 4 && answer.status !== 429;
  const kind = result.ok ? undefined : result.failure.kind;
  if (answer?.kind === 'text') return kind === 'body' && answer.json === undefined;
  return kind === 'no-tls' || kind === 'tls-untrusted' || (kind === 'protocol' && !isUsualPort);
};

/** Sends these lines to the port of a target, and reads until the service closes the connection. */
const sendLines = (probe: Probe, target: CheckTarget, send: readonly string[], signal: AbortSignal) =>
  probe({ ...target, spec: { id: 'lines', kind: 'line', port: target.port, send, fields: [] } }, signal);

/** Sends HTTP only if the port answers an empty connection in HTTP. A TLS port cannot, so 443 and 8443 are exempt. */
const probeIfHttp = async (probe: Probe, target: CheckTarget, signal: AbortSignal) => {
  if (target.port % 1000 === 443) return probe(target, signal);
  const { answer, ...result } = await sendLines(probe, target, [], signal);
  if (answer?.kind === 'text' && answer.body.startsWith('HTTP/')) return probe(target, signal);
  return { failure: probeFailure('protocol', 'not HTTP'), ...result, ok: false } as const;
};

/** After a timeout: a web server that hangs answers a malformed request, or hangs again. Another program just closes. */
const ignoresHttp = async (probe: Probe, target: CheckTarget, first: ProbeResult, signal: AbortSignal) => {
  if (first.ok || first.failure.kind !== 'timeout' || first.phases.tlsMs !== undefined) return false;
  if (!target.id.endsWith(NO_PAGE) || first.phases.connectMs === undefined) return false;
  const second = await sendLines(probe, target, ['plasmatop'], signal);
  return !second.ok && second.failure.kind === 'protocol';
};

/**
 * Returns a `probe` for a port of `unit`, which gives the remembered result instead of repeating a rejected request. A
 * restart of the unit or a change of `settings` makes it a new request. An invalid `file` counts as empty.
 */
export const skipRejected = (probe: Probe, file: string, now: () => number, settings: () => unknown) => {
  const read = readSafeText(file, NO_OTHERS, 16 * 1024);
  const saved = tryRead(() => fileSchema.parse(new Map('text' in read ? JSON.parse(read.text) : [])));
  const rejections: z.infer<typeof fileSchema> = saved.ok ? saved.value : new Map();
  return async (target: CheckTarget, signal: AbortSignal, unit?: FoundUnit): Promise<ProbeResult> => {
    // A server logs plain HTTP on a port for TLS as a failed handshake.
    const isTls = unit?.configuration?.sites.some((site) => site.isTls && site.port === target.port);
    if (isTls && target.spec.kind === 'http') return { ...NOT_SENT, atMs: now() };
    const request = [target, unit?.unit, unit?.readyUs, settings()];
    const key = hash('sha256', inspect(request, { depth: null, maxStringLength: null }));
    const before = rejections.get(key);
    if (before !== undefined && before.firstMs <= now() && now() < before.untilMs) return before.result;
    const known = unit && knownSoftware(unit.unit, unit.program);
    const isUsualPort = known?.checks.some((check) => check.port === target.port) === true;
    const mayBeForeign = known?.rejectsEmptyRequests && target.spec.kind.startsWith('http') && !isUsualPort;
    const result = await (mayBeForeign ? probeIfHttp(probe, target, signal) : probe(target, signal));
    const isRejected = isRejection(result, isUsualPort) || (await ignoresHttp(probe, target, result, signal));
    if (signal.aborted || !isRejected) return result;
    const firstMs = Math.min(now(), before?.firstMs ?? Infinity);
    // Repeated failed logins look like an attack, so a login gets the longest pause at once.
    const leastMs = result.answer?.kind === 'text' ? PAUSE.maxMs : PAUSE.minMs;
    const pauseMs = Math.min(PAUSE.maxMs, Math.max(leastMs, PAUSE.factor * (now() - firstMs)));
    rejections.set(key, { result, firstMs, untilMs: now() + pauseMs });
    for (const [old, { untilMs }] of rejections) if (now() - untilMs > PAUSE.maxMs) rejections.delete(old);
    saveState(file, [...rejections]);
    return result;
  };
};
