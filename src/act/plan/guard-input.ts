/** The input that the guards of all verbs work from. */
import type { ActionRequest, Job } from '../../model/action.ts';
import type { ClusterState } from '../../model/cluster.ts';
import type { Inventory } from '../../model/inventory.ts';
import type { NodeRights, NodeUnits, UnitFacts } from '../../model/observation.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import type { Reach } from './affected-units.ts';

export type GuardInput = ActionRequest &
  Reach & {
    readonly topology: Topology;
    readonly inventory: Inventory;
    readonly cluster: ClusterState;
    /** The newest systemd data of a unit. */
    readonly factsOf: (unit: UnitName) => UnitFacts | undefined;
    readonly snapshot: NodeUnits | undefined;
    /** The commands that would run on the node. */
    readonly commands: readonly (readonly string[])[];
    /** The rights of the account on the node; undefined when they are not known. */
    readonly rights: NodeRights | undefined;
    /** Actions that have not ended yet. */
    readonly running: readonly Job[];
  };
