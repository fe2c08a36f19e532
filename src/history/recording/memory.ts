/** Picks from a judgement what the next one takes from it. Everything else follows from the facts. */

import type { ClusterState, InstanceState, NodeState, ServiceState } from '../../model/cluster.ts';
import { share } from '../../model/share.ts';
import type { Memory } from './schema/facts.ts';

const ofInstance = (state: InstanceState) => {
  const { id, service, node, verdict, sinceMs, downSinceMs } = state;
  const { raft, raftSinceMs, clusterSize, provenMs } = state;
  return { id, service, node, verdict, sinceMs, downSinceMs, raft, raftSinceMs, clusterSize, provenMs };
};

const ofService = ({ name, verdict, sinceMs, quorum, lacks, blockedBy, recovers }: ServiceState) => ({
  ...{ name, verdict, sinceMs, quorum },
  ...{ lacks, blockedBy, recovers },
});

const ofNode = ({ name, verdict, sinceMs, reachable, power, wokeMs, refusingSinceMs, steps }: NodeState) => ({
  ...{ name, verdict, sinceMs, reachable, power, wokeMs, refusingSinceMs },
  steps: steps.map((step) => ({
    ...{ name: step.name, unit: step.unit, state: step.state, sinceMs: step.sinceMs },
  })),
});

type Fields = Readonly<Record<string, unknown>>;

/** All that is kept of the state is as before. */
const isKept = (kept: Fields, state: Fields): boolean => {
  for (const name in kept) if (kept[name] !== state[name]) return false;
  return true;
};

/**
 * Most of a judgement is taken over from the one before. Then the same list is returned, so that nothing in it needs to
 * be compared. This runs for every moment, so it creates objects only for what is new.
 */
const following = <State extends Fields, Kept extends Fields>(pick: (state: State) => Kept) => {
  const states: State[] = [];
  let list: readonly Kept[] = [];
  return (now: ReadonlyMap<string, State>): readonly Kept[] => {
    let next: Kept[] | undefined = now.size === list.length ? undefined : list.slice(0, now.size);
    let place = 0;
    for (const state of now.values()) {
      if (state !== states[place]) {
        states[place] = state;
        const before = list[place];
        const kept = before !== undefined && isKept(before, state) ? before : share(before, pick(state));
        if (kept !== before) {
          next ??= [...list];
          next[place] = kept;
        }
      }
      place += 1;
    }
    states.length = place;
    if (next !== undefined) list = next;
    return list;
  };
};

/** The function must be given the judgements in their order. */
export const createMemory = () => {
  const [instances, services, nodes] = [following(ofInstance), following(ofService), following(ofNode)];
  return (cluster: ClusterState) =>
    ({
      instances: instances(cluster.instances),
      services: services(cluster.services),
      nodes: nodes(cluster.nodes),
    }) satisfies Record<keyof Memory, unknown>;
};
