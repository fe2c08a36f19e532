/** The input for finding causes, and a cause that is still being put together. */

import type { CauseKind, Changed, RootCause } from '../../model/cause.ts';
import type { ClusterFacts, InstanceState, JudgeOptions } from '../../model/cluster.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';
import type { Reason } from '../../model/reason.ts';
import type { Topology } from '../../model/topology.ts';
import type { Judged } from './judgement.ts';
import type { Root } from './trace-cause.ts';

export type CauseInput = {
  readonly topology: Topology;
  readonly inventory: Inventory;
  readonly facts: ClusterFacts;
  readonly options: JudgeOptions;
  readonly state: Judged;
};

export type Draft = {
  readonly kind: CauseKind;
  readonly subjects: readonly string[];
  readonly instances: readonly InstanceState[];
  /** The affected nodes, and when each of them changed. */
  readonly nodes: ReadonlyMap<NodeName, Changed>;
  readonly what: string;
  /** Shown instead of the names of the nodes. */
  readonly place?: string;
  readonly reason: Reason | undefined;
  readonly sinceMs: number;
  /** Set if it began before our start, and somebody else noted when. */
  readonly beforeStartMs?: number;
  readonly changed?: Changed;
  readonly roots: readonly Root[];
  readonly certificates?: number;
  readonly overdue?: RootCause['overdue'];
  readonly fault?: RootCause['fault'];
};
