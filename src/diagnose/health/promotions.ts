/**
 * Finds two primaries of one group without having seen them replicate: the log of one says that it was promoted while
 * it followed another server. The log names that server only if it could not be reached. Pure.
 */

import { elapsedOnNode } from '../../model/unit-state.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';
import type { EvaluationInput } from './evaluation-input.ts';
import { nodeAtHost } from './group-reports.ts';
import { knownLinesOf } from './inner-readings.ts';
import { streamsTo } from './title-progress.ts';

type Input = Pick<EvaluationInput, 'inventory' | 'facts' | 'nowMs' | 'topology'>;

const hasRunSince = ({ node, unit }: EvaluatedInstance, atMs: number, { facts, nowMs }: Input): boolean => {
  const snapshot = facts.units.get(node);
  return ((snapshot && elapsedOnNode(snapshot, unit?.activeEnterMs, nowMs)) ?? 0) > nowMs - atMs;
};

/** The primary that `promoted` followed until its promotion, if that is still a primary. */
const formerPrimaryOf = (
  promoted: EvaluatedInstance,
  members: readonly EvaluatedInstance[],
  input: Input,
): EvaluatedInstance | undefined => {
  const promotion = knownLinesOf(promoted, input.facts)?.replica?.promotion;
  if (promotion === undefined) return undefined;
  const others = members.filter((member) => member !== promoted);
  // A server that has been set up from a backup since is not the one that was left.
  const hasSameData = (member: EvaluatedInstance): boolean =>
    (knownLinesOf(member, input.facts)?.replica?.recoveredAtMs ?? -Infinity) < promotion.atMs;
  const primaries = others.filter((member) => member.memberRole === 'leader' && hasSameData(member));
  if (promotion.upstream !== undefined) {
    const upstream = nodeAtHost(input, promotion.upstream, promoted.node);
    // A floating address may have moved to the promoted server since, and then says nothing.
    if (upstream !== promoted.node) return primaries.find(({ node }) => node === upstream);
  }
  const [primary, secondPrimary] = primaries;
  if (primary === undefined || secondPrimary !== undefined || input.topology.unreadNodes !== undefined)
    return undefined;
  // After a switch-over, the former primary is stopped, or has started anew as a replica.
  const wasReplica = (member: EvaluatedInstance): boolean =>
    member.memberRole !== undefined &&
    (hasRunSince(member, promotion.atMs, input) ||
      streamsTo(member, members, input).some(({ sender }) => sender === primary.node));
  return others.every((member) => member === primary || wasReplica(member)) ? primary : undefined;
};

/** A promoted member and the primary that it has left, in the order of `members`; empty if there is no such pair. */
export const rivalsByPromotion = (members: readonly EvaluatedInstance[], input: Input) =>
  members
    .filter(({ memberRole }) => memberRole === 'leader')
    .map((promoted): readonly EvaluatedInstance[] => {
      const former = formerPrimaryOf(promoted, members, input);
      return former ? members.filter((member) => member === promoted || member === former) : [];
    })
    .find(({ length }) => length > 0) ?? [];
