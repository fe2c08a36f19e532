/** Notes what the probes for the checks of one service show about the use of TLS on its ports. */

import { certificateKey } from '../facts/health-response.ts';
import type { CheckTarget } from '../model/inventory.ts';
import type { ProbeResult } from '../model/observation.ts';
import { usesTls } from '../observe/checks/dial.ts';
import { probeFailure } from '../observe/checks/failure.ts';
import type { Prober } from '../observe/checks/prober.ts';
import { whyUnused } from './default-certificates.ts';
import type { DraftService } from './draft.ts';
import type { NodeFindings } from './node-findings.ts';
import { isBadRequest, isCertificateExpired } from './port-probing.ts';

export class PortProtocols {
  /** The ports that have accepted a connection. */
  readonly acceptingPorts = new Set<number>();
  /** The ports that have presented a certificate. */
  readonly tlsPorts = new Set<number>();
  /** The ports that have answered a request without TLS. */
  readonly plainPorts = new Set<number>();
  /** The ports that have dropped such a request, as most servers with TLS do. */
  readonly droppingPorts = new Set<number>();
  /** The keys of the certificates that were presented for the name of a site. */
  readonly siteCertificates = new Set<string | undefined>();
  readonly #service: DraftService;
  readonly #nodes: readonly NodeFindings[];

  constructor(service: DraftService, nodes: readonly NodeFindings[]) {
    this.#service = service;
    this.#nodes = nodes;
  }

  /**
   * Returns a prober whose results are noted. For that prober, an expired default certificate that no client gets is
   * merely one for another name, so that no check is chosen that fails on it.
   */
  watch(prober: Prober): Prober {
    const probe: Prober['probe'] = async (target, signal) => {
      const result = await prober.probe(target, signal);
      this.#note(target, result);
      if (result.ok || !this.#isExpiredDefault(target, result)) return result;
      return { ...result, failure: probeFailure('tls-name', 'an unused default certificate') };
    };
    return { ...prober, probe };
  }

  #isExpiredDefault({ node, port, spec }: CheckTarget, result: ProbeResult): boolean {
    const { certificate, atMs } = result;
    const findings = this.#nodes.find((one) => one.node === node);
    if (!certificate || !findings || spec.site || !isCertificateExpired(result)) return false;
    return whyUnused(this.#service, findings, { port, certificate, atMs }) !== undefined;
  }

  #note({ port, spec }: CheckTarget, result: ProbeResult): void {
    if (result.ok) this.acceptingPorts.add(port);
    if (result.certificate) this.tlsPorts.add(port);
    if (result.certificate && spec.site) this.siteCertificates.add(certificateKey(result.certificate));
    if (spec.kind === 'tcp' || usesTls(spec)) return;
    const { response, phases } = result;
    // A TLS alert is binary, and may be read as a wrong answer.
    const isAlert = response?.kind === 'text' && !result.ok && !/[a-z]{3}/iu.test(response.body);
    const isDropped = !result.ok && result.failure.kind === 'protocol' && phases.connectMs !== undefined;
    if (isAlert || isDropped) this.droppingPorts.add(port);
    else if (response !== undefined && (result.ok || !isBadRequest(result))) this.plainPorts.add(port);
  }
}
