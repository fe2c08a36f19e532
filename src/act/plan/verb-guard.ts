/** Lists why a verb cannot act on its target now: nothing to do there, or a required unit is not up. Pure. */

import { readNode } from '../../diagnose/first-boot/entries.ts';
import { isMute } from '../../diagnose/health/first-poll.ts';
import { requirementsOf } from '../../model/topology/graph.ts';
import { newestFacts } from './affected-units.ts';
import { eligibility, nodeEligibility } from './eligibility.ts';
import type { GuardInput } from './guard-input.ts';

/** "flaredb on node03 is not up: starting 0:07 of 0:15", for each required unit that is not up. */
const missing = ({ topology, known, cluster, units, snapshot }: GuardInput): string[] => {
  const [unit = ''] = units;
  if (known === undefined || snapshot === undefined) return [];
  const { readings } = readNode(cluster, known);
  return requirementsOf(topology, unit).flatMap((required) => {
    const reading = readings.find((one) => one.unit === required);
    if (reading === undefined || reading.state === 'done') return [];
    const words = reading.words === '' ? '' : `: ${reading.words}`;
    return [`${reading.name} on ${known.name} is not up${words}`];
  });
};

/** All reasons that are specific to the verb. */
export const verbRefusals = (input: GuardInput): string[] => {
  const { verb, target, units, starts, leftDown, snapshot } = input;
  // A restart of one service needs no data: it applies in every state.
  if (verb === 'restart' && target.kind !== 'node') return [];
  const isBlind = verb === 'bring-up' && isMute(input.cluster.nodes.get(target.node)?.link);
  if (snapshot === undefined && !isBlind) return [`no data from systemd on ${target.node} yet`];
  if (target.kind === 'node') {
    // Units that the verb does not apply to are left out, so a node is refused only if there is nothing at all to do.
    const answer = nodeEligibility(verb, target.node, verb === 'bring-up' ? starts : units, leftDown);
    return answer === true ? [] : [answer];
  }
  const facts = newestFacts(input, units[0] ?? '');
  const answer = facts === undefined || eligibility(input, facts);
  if (answer !== true) return [answer];
  return verb === 'rerun' && facts !== undefined ? missing(input) : [];
};
