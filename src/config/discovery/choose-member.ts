/** Chooses the checks of a service from the answers of a member that does not hang. */
import { isDeepStrictEqual } from 'node:util';
import type { ProbeResult } from '../../model/observation.ts';
import type { Prober } from '../../observe/checks/prober.ts';
import { type AskedNode, type ChosenCheck, chooseChecks, lastingPorts } from './choose-checks.ts';
import type { DraftService } from './draft.ts';

/** How many more members are asked if the first one hangs. */
const OTHERS_ASKED = 2;

/** The checks from the answers of this member; undefined if it takes connections, but its first answer never comes. */
const unlessHanging = async (
  service: DraftService,
  member: AskedNode,
  prober: Prober,
  signal: AbortSignal,
): Promise<readonly ChosenCheck[] | undefined> => {
  let hasAnswered = false;
  let silence: ProbeResult | undefined;
  const probe: Prober['probe'] = async (target, stopped) => {
    // Each further question would take as long.
    if (silence !== undefined) return silence;
    const result = await prober.probe(target, stopped);
    if (target.spec.kind === 'tcp') return result;
    if (!hasAnswered && !result.ok && result.failure.kind === 'timeout') silence = result;
    hasAnswered ||= result.answer !== undefined;
    return result;
  };
  const chosen = await chooseChecks(service, member, { ...prober, probe }, signal);
  return silence === undefined ? chosen : undefined;
};

/** The usual check that tells the roles, if the program listens on its port: an open port would count as a vote. */
const usualChecks = (
  { known, ports, localPorts }: DraftService,
  { node }: AskedNode,
): readonly ChosenCheck[] => {
  const check = known?.checks.find(
    (one) =>
      ports.get(node)?.includes(one.port) &&
      'fields' in one &&
      one.fields?.some(({ role }) => role === 'raft'),
  );
  if (check === undefined || known?.quorum === undefined) return [];
  const way = localPorts.includes(check.port) ? { host: '127.0.0.1' } : {};
  const source = `its usual check; ${node} gave no answer in time`;
  return [
    { check: { ...check, ...way }, source, isGuess: true, ...(known.votesIf?.equals && { isVoter: true }) },
  ];
};

/**
 * The checks for a service, from the answers of `model` or, if that one hangs, of other `members` with the same ports.
 * Empty when only systemd can tell how it is.
 */
export const chooseAmong = async (
  service: DraftService,
  model: AskedNode,
  members: readonly AskedNode[],
  prober: Prober,
  signal: AbortSignal,
): Promise<readonly ChosenCheck[]> => {
  const { known, ports, peerPorts } = service;
  // Silence is usual where the protocol is not known, also behind a load balancer. Only a group is worth more questions.
  const isWorthIt = known === undefined ? peerPorts.length > 0 : known.balances !== true;
  if (!isWorthIt) return chooseChecks(service, model, prober, signal);
  const first = await unlessHanging(service, model, prober, signal);
  if (first !== undefined) return first;
  const others = members
    .filter(({ node }) => node !== model.node)
    .filter(({ node }) => isDeepStrictEqual(lastingPorts(ports, node), lastingPorts(ports, model.node)))
    .slice(0, OTHERS_ASKED);
  const answers = await Promise.all(others.map((member) => unlessHanging(service, member, prober, signal)));
  const answered = answers.find((chosen) => chosen !== undefined && chosen.length > 0);
  if (answered !== undefined) return answered;
  const usual = usualChecks(service, model);
  return usual.length > 0 ? usual : chooseChecks(service, model, prober, signal);
};
