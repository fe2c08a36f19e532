/**
 * Types for differences between a node's systemd dependencies and the topology. They are warnings and never change a
 * verdict.
 */
import type { NodeName } from '../../model/inventory.ts';
import type { UnitName } from '../../model/topology.ts';

/** How a unit depends on another, weakest first; `after` only sets the order. */
export type Tie = 'wants' | 'part-of' | 'requires' | 'requisite' | 'binds-to';
export type Relation = Tie | 'after';

export type DriftKind = 'missing' | 'extra' | 'weaker' | 'stronger';

/** One dependency that differs from the topology, the same on all of `nodes`. */
export type Drift = {
  readonly unit: UnitName;
  /** The unit that it depends on. */
  readonly on: UnitName;
  readonly kind: DriftKind;
  /** The dependency in the topology; absent when extra. */
  readonly expected?: Relation;
  /** The dependency on the nodes; absent when missing. */
  readonly found?: Relation;
  /** In the inventory's order. */
  readonly nodes: readonly NodeName[];
  /** How many nodes have the unit. */
  readonly of: number;
};
