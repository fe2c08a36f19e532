/** Evaluates the poll of an endpoint: connection, TLS, answer, and how long its certificate is valid. */

import { reasonText } from '../../diagnose/reasons/text.ts';
import { failureReason, interpretResponse } from '../../facts/health-response.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import type { ProbeFailureKind, ProbeResult } from '../../model/observation.ts';
import { ENTRY_POINT_SERVICE } from '../../model/topology.ts';
import { type CheckResult, failed, ok, skipped, warning } from './check-result.ts';

const DAY_MS = 86_400_000;

const remedyOf = (kind: ProbeFailureKind, target: CheckTarget): string => {
  const { node, service, serverName } = target;
  // An entry point is no service, and has no log.
  const logsCommand = `plasmatop logs ${service === ENTRY_POINT_SERVICE ? '-p err --since 10m' : `${service}@${node}`}`;
  switch (kind) {
    case 'refused':
      return `nothing listens there; correct the address or "ports:", or read the log: ${logsCommand}`;
    case 'timeout':
    case 'unreachable':
      return 'check address, route and firewall between here and the node; if only ssh gets through, set "via: ssh"';
    case 'new-connections-fail':
    case 'remote-connections-fail':
      return `the service works, but not for new clients: check the firewall of ${node} for port ${target.port}`;
    case 'dns':
      return `correct "address:" of ${node}, or add the name to DNS or /etc/hosts`;
    case 'ssh':
      return `the check goes over ssh: the login to ${node} must work, and its sshd must allow port forwarding`;
    case 'tls-expired':
      return 'renew the certificate and restart the service; or set the clock of this host';
    case 'tls-untrusted':
      return 'set tls.ca to the CA that signed it, as PEM';
    case 'tls-name':
      return `the certificate must name ${serverName}, or set tls.serverName (or serverName of the node) to the name in it`;
    case 'status':
    case 'body':
    case 'hung':
      return `the service is not healthy: ${logsCommand}`;
    case 'protocol':
    case 'too-large':
    case 'no-tls':
      return `something else may listen on port ${target.port}: correct "ports:" of ${node}`;
    case 'not-run':
    case 'not-sent':
      return `the login to ${node} must work, and the account must be able to run this command there`;
    case 'internal-error':
      return 'simplify the pattern or JSONPath of this check; if it has none, this is a bug in plasmatop';
  }
};

/** Returns a suffix like ", certificate valid for 29 more days"; empty without a certificate. */
const validityText = (result: ProbeResult, nowMs: number): string =>
  result.certificate === undefined
    ? ''
    : `, certificate valid for ${Math.floor((result.certificate.notAfterMs - nowMs) / DAY_MS)} more days`;

/** Converts the result of a probe. A certificate that expires within `warnMs` gives a warning. */
export const endpointResult = (
  target: CheckTarget,
  result: ProbeResult,
  nowMs: number,
  warnMs: number,
): CheckResult => {
  const { spec } = target;
  const service = target.service === ENTRY_POINT_SERVICE ? 'entry point' : target.service;
  const checkLabel = spec.kind === 'command' ? `${spec.id}, a command` : `${spec.id}, port ${target.port}`;
  const ms = result.phases.totalMs;
  if (!result.ok) {
    const { kind, detail, isWithheld } = result.failure;
    if (isWithheld) return skipped(service, `${checkLabel}: ${detail}`);
    const problem = detail === '' ? reasonText(failureReason(result.failure)) : detail;
    return failed(service, `${checkLabel}: ${problem}`, remedyOf(kind, target), ms);
  }
  const validity = validityText(result, nowMs);
  const remainingMs = (result.certificate?.notAfterMs ?? Number.POSITIVE_INFINITY) - nowMs;
  if (remainingMs < warnMs)
    return warning(service, `${checkLabel}${validity}`, 'renew the certificate before it expires', ms);
  const { reason } = interpretResponse(spec, result);
  if (reason?.kind === 'response')
    return warning(service, `${checkLabel}: ${reasonText(reason)}${validity}`, 'plasmatop status', ms);
  const route = result.fromNode === undefined ? '' : ', over ssh';
  if (spec.allowUnknownCa && !result.insecure) {
    const remedy = 'if the CA is private, name its certificate as tls.ca in the configuration';
    return warning(service, `${checkLabel}${route}${validity}, but its CA is not verified`, remedy, ms);
  }
  return ok(service, `${checkLabel}${route}${validity}${result.insecure ? ', not verified' : ''}`, ms);
};
