/** Sends the probes with which discovery examines one service on one node, and records what they have shown. */

import type { CheckDefinition } from '../config/topology/schema.ts';
import type { ProbeResult } from '../model/observation.ts';
import type { Prober } from '../observe/checks/prober.ts';
import {
  type ProbedMember,
  type ProbeRoute,
  probeTargetOf,
  routesToPort,
  type SendProbe,
} from './chosen-check.ts';
import type { DraftService } from './draft.ts';
import { isCertificateExpired, isProbeTimeout, probeHttpStatus } from './port-probing.ts';

const requestKey = ({ id, kind, port }: CheckDefinition): string => `${id} ${kind} ${port}`;

export class ProbeSession {
  /** For each port that accepts connections, the route that reaches it: direct, or over ssh. */
  readonly routes = new Map<number, ProbeRoute>();
  /** The ports that timed out even when probed from their own node, or after they had accepted the connection. */
  readonly timedOutPorts = new Set<number>();
  /** The checks that got HTTP 401 or 403, by id. */
  readonly unauthorisedChecks = new Map<string, CheckDefinition>();
  /** Some request, other than a bare TCP connection, has ended without a timeout. */
  hasResponded = false;
  hasUntrustedCertificate = false;
  /** By port, a request that has failed on the dates of the certificate. */
  readonly expiredResults = new Map<number, ProbeResult>();
  readonly #service: DraftService;
  readonly #send: SendProbe;
  readonly #lastResults = new Map<string, ProbeResult>();
  /** By `KIND PORT`: the failures that are returned instead of sending such a request again. */
  readonly #cachedFailures = new Map<string, ProbeResult>();

  constructor(service: DraftService, member: ProbedMember, prober: Prober, signal: AbortSignal) {
    this.#service = service;
    this.#send = (check) => prober.probe(probeTargetOf(service.name, member, check), signal);
  }

  /** Sends a check as it is. */
  readonly probe: SendProbe = async (check) => {
    const result = await this.#send(check);
    const hasReachedNode = result.fromNode !== undefined || result.phases.connectMs !== undefined;
    if (hasReachedNode && isProbeTimeout(result)) this.timedOutPorts.add(check.port);
    this.#lastResults.set(requestKey(check), result);
    this.hasResponded ||= check.kind !== 'tcp' && !isProbeTimeout(result);
    return result;
  };

  /** Sends a check over the route that `findReachablePorts` has found for its port. */
  readonly probeOverRoute: SendProbe = async (check) => {
    const key = `${check.kind} ${check.port}`;
    const cachedFailure = this.#cachedFailures.get(key);
    if (cachedFailure !== undefined) return cachedFailure;
    const result = await this.probe(this.withRoute(check));
    // A load balancer's port without HTTP may lead to a database, so it is not probed again.
    if (this.#service.software?.isLoadBalancer && result.response === undefined)
      this.#cachedFailures.set(key, result);
    this.hasUntrustedCertificate ||= !result.ok && result.failure.kind === 'tls-untrusted';
    if (isCertificateExpired(result)) this.expiredResults.set(check.port, result);
    if (!result.ok && [401, 403].includes(probeHttpStatus(result)))
      this.unauthorisedChecks.set(check.id, this.withRoute(check));
    return result;
  };

  /** Returns the ports that accept a connection, and stores the first working route to each. */
  async findReachablePorts(ports: readonly number[]): Promise<readonly number[]> {
    for (const port of ports) {
      for (const route of routesToPort(port, this.#service.localPorts)) {
        if (this.routes.has(port)) break;
        const result = await this.probe({ id: 'port', kind: 'tcp', port, ...route });
        if (result.ok) this.routes.set(port, route);
      }
    }
    return [...this.routes.keys()];
  }

  withRoute(check: CheckDefinition): CheckDefinition {
    return { ...check, ...this.routes.get(check.port) };
  }

  lastResultOf(check: CheckDefinition): ProbeResult | undefined {
    return this.#lastResults.get(requestKey(check));
  }
}
