/**
 * Finds the mitigation that is in force for a service: the one that fits how the service fails, not the first in its
 * list.
 */
import type { ServiceState, Wording } from '../../model/cluster.ts';
import type { CapabilityId, Mitigation, Service, ServiceName } from '../../model/topology.ts';
import type { ServiceImpact } from './service-impact.ts';

/** "Raft quorum (3/5)" → "Raft quorum". The documented numbers are replaced by those of this cluster. */
const bare = (text: string): string => text.replace(/ \([^()]*\)$/u, '');

const fitting = (service: Service, when: Mitigation['when'], id: CapabilityId): string | undefined =>
  service.mitigations.find(
    (one) => one.when === when && (one.capabilities === undefined || one.capabilities.includes(id)),
  )?.text;

/** "Raft quorum: 2 of 3 hold". */
const counted = (what: string, count: number, total: number, verb: string): Wording => ({
  words: `${what}: ${count} of ${total} ${verb}`,
  brief: `${what}: ${count} of ${total}`,
  least: what,
});

/**
 * The mitigation as text with the present numbers: "Raft quorum: 2 of 3 hold", "Multiple instances: 1 of 3 works",
 * "Token cache (TTL)". Undefined while nothing fails, and if nothing helps.
 */
export const mitigationInForce = (
  service: Service,
  impact: ServiceImpact,
  id: CapabilityId,
  services: ReadonlyMap<ServiceName, ServiceState>,
): Wording | undefined => {
  const { kind, working, total, out } = impact;
  if (kind === 'lost' || kind === 'failing') {
    const text = fitting(service, 'loss', id);
    return text === undefined ? undefined : { words: text, brief: text, least: text };
  }
  if (kind === 'starting' || kind === 'unseen' || impact.risk?.kind === 'split') return undefined;
  if (out.length === 0) return undefined;
  const quorum = services.get(service.name)?.quorum;
  if (quorum !== undefined) {
    const text = fitting(service, 'quorum', id);
    if (text === undefined || quorum.votes >= quorum.expected) return undefined;
    return counted(bare(text), quorum.votes, quorum.expected, 'hold');
  }
  const text = fitting(service, 'instances', id);
  return text === undefined ? undefined : counted(text, working, total, working === 1 ? 'works' : 'work');
};
