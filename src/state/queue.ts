/** Lists the jobs in the queues of the nodes' systemd, for the jobs view. */
import type { ActionTarget } from '../model/action.ts';
import type { NodeName } from '../model/inventory.ts';
import type { QueuedJob } from '../model/observation.ts';
import { type AppState, type ResourceId, shown } from './state.ts';
import { targetOf, unitSubject } from './subjects.ts';

export type QueueRow = {
  readonly id: ResourceId;
  readonly node: NodeName;
  readonly job: QueuedJob;
  /** Absent if the topology does not know the unit. */
  readonly target?: ActionTarget;
};

/**
 * Running jobs first, because the others wait for them. Waiting jobs of units that the topology does not know are left
 * out: a boot has hundreds.
 */
export const queueRowsOf = (state: AppState): readonly QueueRow[] => {
  const { facts, cluster } = shown(state);
  const rows = state.inventory.nodes.flatMap(({ name: node }) => {
    const snapshot = facts.units.get(node);
    if (cluster.nodes.get(node)?.link.state !== 'up') return [];
    return (snapshot?.jobs ?? []).flatMap((job): QueueRow[] => {
      // A pushed event may have ended the job since the list was read.
      const unit = snapshot?.units.find((one) => one.unit === job.unit);
      const target = targetOf(unitSubject(state, job.unit, node));
      const isOver = unit !== undefined && unit.job !== job.id;
      if (isOver || (target === undefined && job.state === 'waiting')) return [];
      return [{ id: `queued:${job.id}@${node}`, node, job, ...(target !== undefined && { target }) }];
    });
  });
  return rows.toSorted((one, other) => one.job.state.localeCompare(other.job.state));
};
