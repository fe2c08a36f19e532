/** Finds what two nodes hold although only one may, such as an address that moves. No node can see that by itself. */

import { COMMAND_INTERVAL_MS } from '../../model/checks/kinds.ts';
import type { CheckFacts, ClusterFacts } from '../../model/cluster.ts';
import type { ProbeResult } from '../../model/observation.ts';

const claimsIn = (result: ProbeResult | undefined): readonly string[] =>
  result?.answer?.kind === 'text'
    ? result.answer.body.split('\n').filter((line) => line.startsWith('holds '))
    : [];

/**
 * The result of a command, as a failure if another member prints the same line `holds …`. That one must have said so
 * between two such answers of this one: otherwise a handover between two polls would count.
 */
export const unlessHeldTwice = (
  { target, last }: CheckFacts,
  result: ProbeResult,
  checks: ClusterFacts['checks'],
): ProbeResult => {
  const { spec, service, node } = target;
  if (spec.kind !== 'command' || !result.ok || last === undefined) return result;
  const kept = claimsIn(result).filter((claim) => claimsIn(last).includes(claim));
  if (kept.length === 0) return result;
  // A failure is repeated at once, before the other is asked again.
  const sinceMs = last.ok ? last.atMs : result.atMs - 2 * (spec.intervalMs ?? COMMAND_INTERVAL_MS);
  for (const { target: other, last: said } of checks.values()) {
    if (other.service !== service || other.node === node || said === undefined || said.atMs < sinceMs)
      continue;
    const claim = claimsIn(said).find((one) => kept.includes(one));
    if (claim !== undefined)
      return {
        ...result,
        ok: false,
        failure: { kind: 'body', detail: `${claim}, and so does ${other.node}` },
      };
  }
  return result;
};
