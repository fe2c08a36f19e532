/**
 * Simulates the prober: the simulated world responds to each check, and the program's real parsers read the response.
 */
import { encode } from 'dns-packet';
import { dnsResponseTo } from '../../../src/demo/servers/dns.ts';
import type { Runner } from '../../../src/demo/servers/runner.ts';
import { pause } from '../../../src/lib/pause.ts';
import { isHttp } from '../../../src/model/checks/kinds.ts';
import type { CheckTarget } from '../../../src/model/inventory.ts';
import type { ProbeResult } from '../../../src/model/observation.ts';
import { readDnsResponse } from '../../../src/observe/checks/dns.ts';
import { failureOf, overdueFailure } from '../../../src/observe/checks/failure.ts';
import { exchangeOf } from '../../../src/observe/checks/http.ts';
import type { Prober, ProberOptions } from '../../../src/observe/checks/prober.ts';

const ROUND_TRIP_MS = 2;

const read = ({ world }: Runner, { node, service, spec }: CheckTarget) => {
  if (spec.kind === 'dns') {
    const query = encode({ type: 'query', id: 1, questions: [{ type: spec.type, name: spec.query }] });
    return readDnsResponse(dnsResponseTo(query, spec) ?? Buffer.alloc(0), 1, spec);
  }
  if (spec.kind === 'tcp') return { response: { kind: 'tcp' }, failure: undefined } as const;
  if (!isHttp(spec)) throw new Error(`the simulated world has no checks of the kind ${spec.kind}`);
  const { status, body } = world.response(node, service, spec);
  return exchangeOf(spec).read({ status, statusText: '', body: Buffer.from(body) });
};

export const simulatedProber = (runner: Runner, { clock, ...options }: ProberOptions): Prober => ({
  probe: async (target, signal) => {
    const atMs = clock.now();
    const { timeoutMs = options.timeoutMs } = target.spec;
    runner.sync();
    const endpoint = runner.world.endpoint(target.node, target.service);
    const delayMs = endpoint.kind === 'open' ? endpoint.delayMs : endpoint.kind === 'silent' ? timeoutMs : 0;
    const totalMs = Math.min(timeoutMs, ROUND_TRIP_MS + delayMs);
    const result = { atMs, phases: { totalMs } };
    if (delayMs > 0) await pause(totalMs, signal);
    if (signal.aborted || totalMs === timeoutMs) {
      const stage = endpoint.kind === 'open' ? 'response' : 'connect';
      return { ...result, ok: false, failure: overdueFailure('timeout', stage, timeoutMs) };
    }
    if (runner.world.endpoint(target.node, target.service).kind !== 'open') {
      const refused = Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' });
      return { ...result, ok: false, failure: failureOf(refused) };
    }
    const { response, failure } = read(runner, target) ?? {};
    return { ...result, ok: failure === undefined, response, ...(failure && { failure }) } as ProbeResult;
  },
  close: async () => {},
});
