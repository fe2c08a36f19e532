/**
 * Gets fresh systemd snapshots, just before an action is sent, of all nodes that belong to the quorum groups it
 * affects.
 */

import type { Plan } from '../../model/action.ts';
import type { NodeName } from '../../model/inventory.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { topologyAt } from '../../model/topology/same-unit.ts';
import { awaitFacts } from '../outcome/await-facts.ts';
import type { RunnerOptions } from './runner-options.ts';

/** Longest wait. Nodes that have not answered by then are judged by their last snapshot. */
const REFRESH_MS = 2000;

type Options = Pick<
  RunnerOptions,
  'topology' | 'inventory' | 'clock' | 'facts' | 'cluster' | 'subscribe' | 'nudge'
>;

/** Resolves when every node with an ssh connection has a new snapshot, or after 2 s. Never rejects. */
export const refreshSnapshots = async (options: Options, plan: Plan): Promise<void> => {
  const { inventory, clock } = options;
  const topology = topologyAt(options, plan.target.node);
  const services = [...plan.units, ...plan.takesAlong].flatMap((unit) => {
    const service = serviceByUnit(topology, unit);
    return service?.quorum === undefined ? [] : [service.name];
  });
  const nodes: readonly NodeName[] = inventory.nodes
    .filter(({ name }) => options.cluster().nodes.get(name)?.link.state === 'up')
    .filter((node) => node.services.some((service) => services.includes(service)))
    .map(({ name }) => name);
  const begunMs = clock.monotonic();
  await awaitFacts<'seen'>(
    {
      subscribe: options.subscribe,
      nudge: () => nodes.forEach(options.nudge),
      clock,
      signal: new AbortController().signal,
    },
    clock.now(),
    (nowMs, sinceMs) =>
      nowMs - begunMs >= REFRESH_MS ||
      nodes.every((node) => (options.facts().units.get(node)?.atMs ?? 0) >= sinceMs)
        ? { kind: 'end', end: 'seen' }
        : { kind: 'open', calm: false },
  );
};
