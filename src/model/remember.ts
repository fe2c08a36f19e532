/**
 * Reduces an evaluation to its `Memory`. The fields are copied, so that the next evaluation can read nothing that a
 * recording would lose. Pure.
 */

import type { ClusterHealth, InstanceState, NodeState, ServiceState } from './cluster.ts';
import { pick } from './collections.ts';
import type { InstanceMemory, Memory, NodeMemory, ServiceMemory } from './memory-schema.ts';
import { reuseIfEqual } from './structural-sharing.ts';

/** Makes the compiler ask for the optional fields, too. */
type AllFields<T> = { readonly [Name in keyof Required<T>]: T[Name] };

/** Returns a function that reduces a map of states to their memories, and reuses those in `before` that are equal. */
const rememberEach = <State extends object, Remembered>(memoryOf: (state: State) => Remembered) => {
  const cache = new WeakMap<State, Remembered>();
  return <Key>(states: ReadonlyMap<Key, State>, before: ReadonlyMap<Key, Remembered> | undefined) => {
    let isUnchanged = before?.size === states.size;
    const memories: [Key, Remembered][] = [];
    for (const [key, state] of states) {
      const earlier = before?.get(key);
      let memory = cache.get(state);
      if (memory === undefined) {
        memory = reuseIfEqual(earlier, memoryOf(state));
        cache.set(state, memory);
      }
      isUnchanged &&= memory === earlier;
      memories.push([key, memory]);
    }
    return before !== undefined && isUnchanged ? before : new Map(memories);
  };
};

const rememberInstances = rememberEach(
  (state: InstanceState): InstanceMemory =>
    ({
      id: state.id,
      verdict: state.verdict,
      sinceMs: state.sinceMs,
      downSinceMs: state.downSinceMs,
      memberRole: state.memberRole,
      fixedRole: state.fixedRole,
      roleSinceMs: state.roleSinceMs,
      clusterSize: state.clusterSize,
      replica: state.replica,
      healthyRunStartMs: state.healthyRunStartMs,
      wasNeverEnabled: state.wasNeverEnabled,
      isRetired: state.isRetired,
    }) satisfies AllFields<InstanceMemory>,
);

const rememberServices = rememberEach(
  ({
    name,
    verdict,
    sinceMs,
    quorum,
    lastLeader,
    primaries,
    lastRuns,
    placed,
  }: ServiceState): ServiceMemory =>
    ({
      name,
      verdict,
      sinceMs,
      quorum,
      lastLeader,
      primaries,
      lastRuns,
      placed,
    }) satisfies AllFields<ServiceMemory>,
);

const rememberNodes = rememberEach(
  ({ name, verdict, sinceMs, reachable, power, wokeMs, refusingSinceMs, steps }: NodeState): NodeMemory =>
    ({
      name,
      verdict,
      sinceMs,
      reachable,
      power,
      wokeMs,
      refusingSinceMs,
      steps: steps.map((step) => pick(step, 'unit', 'state', 'sinceMs')),
    }) satisfies AllFields<NodeMemory>,
);

/** What the next evaluation needs to know of these instances, services and nodes. */
export const rememberHealth = (
  { instances, services, nodes }: ClusterHealth,
  before: Memory | undefined,
): Pick<Memory, 'instances' | 'services' | 'nodes'> => ({
  instances: rememberInstances(instances, before?.instances),
  services: rememberServices(services, before?.services),
  nodes: rememberNodes(nodes, before?.nodes),
});
