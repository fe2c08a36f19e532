/**
 * Sends requests to the ports of a discovered service and interprets the responses, to find where it reports its
 * health. Known software has a description with default checks; for other programs, common paths are tried.
 */

import type { KnownSoftware } from '../config/topology/known-software.ts';
import { type CheckDefinition, checkSchema } from '../config/topology/schema.ts';
import { interpretResponse } from '../facts/health-response.ts';
import {
  AMBIGUOUS_HEALTH_PATHS,
  HEALTH_PATHS,
  isFailureStatus,
  NONEXISTENT_PATH,
} from '../logs/console-requests.ts';
import { isFrontPage, responseValues } from '../model/checks/kinds.ts';
import type { ProbeResult } from '../model/observation.ts';
import { parseMemberRole } from '../model/votes.ts';
import type { SendProbe } from './chosen-check.ts';

const HEALTH_WORD = /^\W{0,3}(?:ok|pong|up)\W{0,3}$/iu;
const HEALTH_JSON = /^\{\s*"status": ?"(?:ok|up|pass|healthy)"/iu;
const RAILS_HEALTH_PAGE = /<body style="background-color: (?:green|red)"><\/body>/iu;

const isHealthBody = (body: string): boolean =>
  HEALTH_WORD.test(body) || HEALTH_JSON.test(body) || RAILS_HEALTH_PAGE.test(body);

const httpResponseOf = ({ response }: ProbeResult) => (response?.kind === 'http' ? response : undefined);

/** Returns the HTTP status, or 0 if there was no HTTP response. */
export const probeHttpStatus = (result: ProbeResult): number => httpResponseOf(result)?.status ?? 0;

/**
 * Whether the status is 400. A TLS port answers plain HTTP with it and may log each such request, so such a request
 * makes a bad check.
 */
export const isBadRequest = (result: ProbeResult): boolean => probeHttpStatus(result) === 400;

/** Whether 400 is the program's usual answer, as it is for a proxy that is asked for a page of its own. */
const expectsBadRequest = (check: CheckDefinition): boolean =>
  'status' in check && [check.status].flat()[0] === 400;

/** Summarises a response, so that a change of its outcome or status shows. */
export const probeSummary = (result: ProbeResult): string =>
  `${result.ok ? 'ok' : result.failure.kind} ${probeHttpStatus(result)}`;

export const protocolOf = ({ kind }: CheckDefinition): string =>
  /^(?:http|grpc)/u.test(kind) ? 'web' : kind;

export const isProbeTimeout = (result: ProbeResult): boolean =>
  !result.ok && result.failure.kind === 'timeout';

export const isCertificateExpired = (result: ProbeResult): boolean =>
  !result.ok && result.failure.kind === 'tls-expired';

/** The server has returned the requested page, whatever that says about its health. */
const isHttpOk = (result: ProbeResult): boolean => probeHttpStatus(result) === 200;

/** Detects a server that returns an empty page for every path when it is addressed by IP, whatever its sites do. */
const isBlankForEveryPath = async (
  check: CheckDefinition,
  result: ProbeResult,
  probe: SendProbe,
): Promise<boolean> => {
  const isEmpty = (probeResult: ProbeResult): boolean =>
    isHttpOk(probeResult) && httpResponseOf(probeResult)?.body === '';
  if (check.kind !== 'http' && check.kind !== 'https') return false;
  return (
    check.path === undefined && isEmpty(result) && isEmpty(await probe({ ...check, path: NONEXISTENT_PATH }))
  );
};

/**
 * Whether the service itself reports a fault. Such a page is still chosen, so that checks are found during an incident.
 */
const reportsFailure = (result: ProbeResult): boolean =>
  isFailureStatus(probeHttpStatus(result)) ||
  (result.response?.kind === 'text' && !result.ok && result.failure.kind === 'status');

/** The answer has the samples that the check reads, whatever their values are. */
const hasSamples = (check: CheckDefinition, result: ProbeResult): boolean =>
  'samples' in check && !!check.samples && httpResponseOf(result)?.json?.[check.samples.name] !== undefined;

/**
 * Returns true if the response comes from the expected program: it passes, fails in the expected way, or reports a
 * role, as a leaderless member does. A `line` check must pass, because only that selects the right one of several.
 */
const identifiesProgram = (check: CheckDefinition, result: ProbeResult): boolean => {
  if (result.ok) return true;
  if (check.kind === 'line') return false;
  if ('samples' in check ? hasSamples(check, result) : reportsFailure(result)) return true;
  return (
    result.response !== undefined &&
    interpretResponse(checkSchema.parse(check), result).memberRole !== undefined
  );
};

const withBothSchemes = (check: CheckDefinition): readonly CheckDefinition[] => {
  if (check.kind === 'http') return [check, { ...check, kind: 'https' }];
  return check.kind === 'https' ? [check, { ...check, kind: 'http' }] : [check];
};

/**
 * Whether the status is 3xx. A redirect, often to the server's own port for https, says nothing about the health of the
 * page behind it.
 */
const isRedirecting = (result: ProbeResult): boolean =>
  probeHttpStatus(result) >= 300 && probeHttpStatus(result) < 400;

/** After a timeout, tests for HTTP with a malformed request. A web server rejects it even if its application hangs. */
const isWebServer = async ({ kind, port }: CheckDefinition, probe: SendProbe): Promise<boolean> => {
  if (kind === 'https') return true;
  const { response } = await probe({ id: 'protocol', kind: 'line', port, send: 'plasmatop' });
  return response?.kind === 'text' && response.body.startsWith('HTTP/');
};

/** Returns true if a web check has timed out after connecting, on a port where the program is expected to serve it. */
const isHangingPage = async (
  defaultCheck: CheckDefinition,
  variant: CheckDefinition,
  result: ProbeResult,
  probe: SendProbe,
): Promise<boolean> => {
  const isSent = result.phases[variant.kind === 'https' ? 'tlsMs' : 'connectMs'] !== undefined;
  if (!isSent || !isProbeTimeout(result) || protocolOf(defaultCheck) !== 'web') return false;
  const fitsAnyPort = isFrontPage(checkSchema.parse(defaultCheck));
  return variant.port === defaultCheck.port || (fitsAnyPort && (await isWebServer(variant, probe)));
};

/**
 * Whether a web check has failed on the dates of the certificate, on a port where the program is expected to serve it.
 * That proves TLS, so the check is kept and fails, as the requests of all clients do.
 */
const isBehindExpiredCertificate = (
  defaultCheck: CheckDefinition,
  port: number,
  result: ProbeResult,
): boolean =>
  isCertificateExpired(result) &&
  (port === defaultCheck.port || isFrontPage(checkSchema.parse(defaultCheck)));

/** Tries a check of known software on one port, with both HTTP schemes; undefined if the port does not serve it. */
const tryCheckOnPort = async (
  check: CheckDefinition,
  port: number,
  software: KnownSoftware | undefined,
  probe: SendProbe,
): Promise<{ readonly check: CheckDefinition; readonly isRedirect: boolean } | undefined> => {
  for (const variant of withBothSchemes({ ...check, port })) {
    const result = await probe(variant);
    // A check that hangs must not move to another port, which would hide the fault.
    if (await isHangingPage(check, variant, result, probe)) return { check: variant, isRedirect: false };
    if (isBehindExpiredCertificate(check, port, result)) return { check: variant, isRedirect: false };
    const mayBeWrongScheme =
      (isBadRequest(result) && !expectsBadRequest(check)) ||
      (!identifiesProgram(variant, result) && probeHttpStatus(result) === 0);
    if (mayBeWrongScheme) continue;
    if (!identifiesProgram(variant, result) || (await isBlankForEveryPath(variant, result, probe)))
      return undefined;
    if (software?.logsMissingPages && [403, 404].includes(probeHttpStatus(result))) return undefined;
    return { check: variant, isRedirect: isRedirecting(result) };
  }
  return undefined;
};

/** Finds the port on which a known check responds or hangs. The default port is tried first; redirects come last. */
export const locateKnownCheck = async (
  check: CheckDefinition,
  ports: readonly number[],
  software: KnownSoftware | undefined,
  probe: SendProbe,
): Promise<readonly CheckDefinition[]> => {
  const orderedPorts = ports.toSorted((a, b) => Number(b === check.port) - Number(a === check.port));
  if (check.kind === 'tcp') return orderedPorts.slice(0, 1).map((port) => ({ ...check, port }));
  let firstRedirect: CheckDefinition | undefined;
  for (const port of orderedPorts) {
    const match = await tryCheckOnPort(check, port, software, probe);
    if (match === undefined) continue;
    if (!match.isRedirect) return [match.check];
    firstRedirect ??= match.check;
  }
  return firstRedirect === undefined ? [] : [firstRedirect];
};

/** Whether this installation is one of those whose members vote. */
export const isVotingInstallation = async (
  check: CheckDefinition,
  software: KnownSoftware | undefined,
  probe: SendProbe,
): Promise<boolean> => {
  const votesIf = software?.votesIf;
  if (votesIf?.check !== check.id || !('fields' in check)) return false;
  const { field, path, equals, exists } = votesIf;
  const { ok, response } = await probe({
    ...check,
    ...(path !== undefined && { path }),
    fields: [...(check.fields ?? []), { name: field, role: 'info' }],
  });
  const value = responseValues(response)?.[field];
  if (exists) return value !== undefined;
  // Without `exists` and `equals`, only the installations that do not vote have the field.
  if (equals === undefined) return ok && value === undefined;
  // An installation that does not say how it keeps its data may need a majority.
  return (value ?? equals) === equals;
};

type Field = { name: string; role: 'member-role' | 'status'; equals?: string };

/** Finds the fields of a JSON response that are worth watching: a status such as `healthy`, and a member role. */
const fieldsIn = (result: ProbeResult): { readonly fields?: Field[] } => {
  const values = Object.entries(httpResponseOf(result)?.json ?? {});
  const status = values.find(
    ([name, value]) => /^(?:status|health)$/iu.test(name) && /^(?:healthy|ok|up|pass)$/iu.test(String(value)),
  );
  const memberRole = values.find(
    ([name, value]) => /raft|role|state/iu.test(name) && parseMemberRole(String(value)),
  );
  const fields: Field[] = [];
  if (status) fields.push({ name: status[0], role: 'status', equals: String(status[1]) });
  if (memberRole) fields.push({ name: memberRole[0], role: 'member-role' });
  return fields.length === 0 ? {} : { fields };
};

const isAboutHealth = (result: ProbeResult): boolean =>
  probeHttpStatus(result) === 503 || isHealthBody(httpResponseOf(result)?.body ?? '');

/** Tries the usual health paths. `missingPage` is the server's response for a path that does not exist. */
const searchHealthPaths = async (
  checkForPath: (path: string) => CheckDefinition,
  missingPage: ProbeResult,
  probe: SendProbe,
): Promise<readonly CheckDefinition[]> => {
  for (const path of [...HEALTH_PATHS, ...AMBIGUOUS_HEALTH_PATHS]) {
    const result = await probe(checkForPath(path));
    // The server has answered for a missing page, so this page exists and hangs.
    if (isProbeTimeout(result) && HEALTH_PATHS.includes(path)) return [checkForPath(path)];
    // After 429 the server wants fewer requests. After a timeout, a later page would hide that this one hangs.
    if (probeHttpStatus(result) === 429 || isProbeTimeout(result)) break;
    if (AMBIGUOUS_HEALTH_PATHS.includes(path) && !isAboutHealth(result)) continue;
    if (isHttpOk(result) || (reportsFailure(result) && !reportsFailure(missingPage)))
      return [{ ...checkForPath(path), ...fieldsIn(result) }];
  }
  return [];
};

/** Searches the usual paths for the health page of an unknown program. */
export const findHealthPage = async (port: number, probe: SendProbe): Promise<readonly CheckDefinition[]> => {
  for (const kind of ['http', 'https'] as const) {
    const checkForPath = (path: string): CheckDefinition => ({ id: 'health', kind, port, path });
    const missingPage = await probe(checkForPath(NONEXISTENT_PATH));
    // A server that answers every path with 200 would seem to have any health page.
    if (isHttpOk(missingPage)) return [];
    if (httpResponseOf(missingPage) !== undefined) return searchHealthPaths(checkForPath, missingPage, probe);
  }
  return [];
};
