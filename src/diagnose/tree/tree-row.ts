/** Defines the rows of the home view, and builds the rows of one service for both modes. */

import type { InstanceState, LevelState, NodeState, ServiceState } from '../../model/cluster.ts';
import type { Dependency } from '../../model/topology/graph.ts';
import type { Service } from '../../model/topology.ts';

/** One column of a tree's guide lines, left to right: `├─`, `└─`, `│`, or nothing. */
export type Guide = 'tee' | 'corner' | 'line' | 'blank';

type RowCommon = {
  /**
   * Does not change with the cluster's state: `level:1`, `service:chainfire`, `instance:chainfire@node01`,
   * `summary:ok`.
   */
  readonly id: string;
  readonly depth: number;
  readonly foldable: boolean;
  /** Also false when there is nothing to fold. */
  readonly folded: boolean;
  /** Guide lines to the left of the row; empty at roots. */
  readonly prefix: readonly Guide[];
};

export type TreeRow =
  | (RowCommon & { readonly kind: 'level'; readonly level: LevelState })
  | (RowCommon & {
      readonly kind: 'service';
      readonly service: Service;
      readonly state: ServiceState;
      /** One per node that runs it, in inventory order. */
      readonly instances: readonly InstanceState[];
      /** Dependency mode: how it depends on the service above it; absent at a root, or when that service is hidden. */
      readonly edge?: Dependency['by'];
      /** Dependency mode: its other dependencies, which the tree does not draw. */
      readonly also: readonly Dependency[];
    })
  | (RowCommon & {
      readonly kind: 'instance';
      readonly service: Service;
      readonly instance: InstanceState;
    })
  /** A node that is itself a cause. */
  | (RowCommon & { readonly kind: 'node'; readonly node: NodeState })
  | (RowCommon & {
      readonly kind: 'summary';
      /** How many healthy services are hidden. */
      readonly count: number;
      readonly text: string;
    });

export type ServiceRow = Extract<TreeRow, { readonly kind: 'service' }>;

/** A service with those of its instances that pass the filter. */
export type Candidate = {
  readonly service: Service;
  readonly state: ServiceState;
  readonly instances: readonly InstanceState[];
  /** Instances to show below it when it is unfolded. */
  readonly shown: readonly InstanceState[];
  /** Unfolded by the filter, because only its instances match. */
  readonly opened: boolean;
};

/** The row of a service and, when it is unfolded, the rows of its instances. */
export const serviceRows = (
  candidate: Candidate,
  unfolded: ReadonlySet<string>,
  depth: number,
  prefix: readonly Guide[],
  below: (isLast: boolean) => readonly Guide[],
  tie: Pick<ServiceRow, 'edge' | 'also'>,
): TreeRow[] => {
  const { service, state, instances, shown, opened } = candidate;
  const id = `service:${service.name}`;
  const foldable = shown.length > 0 && !opened;
  const isOpen = opened || (foldable && unfolded.has(id));
  const row: TreeRow = {
    kind: 'service',
    id,
    depth,
    foldable,
    folded: foldable && !isOpen,
    prefix,
    service,
    state,
    instances,
    ...tie,
  };
  if (!isOpen) return [row];
  return [
    row,
    ...shown.map(
      (instance, index): TreeRow => ({
        kind: 'instance',
        id: `instance:${instance.id}`,
        depth: depth + 1,
        foldable: false,
        folded: false,
        prefix: below(index === shown.length - 1),
        service,
        instance,
      }),
    ),
  ];
};
