/** The dependencies that the runner of actions gets from the application, and the timeouts of an action. */

import type { Clock } from '../../lib/clock.ts';
import type { Action, Plan } from '../../model/action.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';
import type { RolloutPlan, RolloutRequest } from '../../model/rollout.ts';
import type { ServiceName, Topology } from '../../model/topology.ts';
import type { Service } from '../../model/topology-schema.ts';
import type { NodeVersions } from '../../model/versions.ts';
import type { InspectionRequest } from '../../observe/processes/inspect.ts';
import type { SshConnection } from '../../observe/ssh/types.ts';
import type { Audit } from '../audit-file/audit.ts';
import type { OtherConsoles } from './other-consoles.ts';
import type { SudoPassword } from './sudo-password.ts';

export type RunnerOptions = {
  readonly topology: Topology;
  readonly inventory: Inventory;
  readonly connections: { readonly connection: (node: NodeName) => SshConnection | undefined };
  readonly audit: Pick<Audit, 'write' | 'writeIf'>;
  /** The actions of other consoles. If absent, only this console's actions are considered. */
  readonly otherConsoles?: OtherConsoles;
  /**
   * Reads the conditions, settings, files and process titles of the plan's units into the facts, and tests their
   * configuration. `sudoInput` is the password, if sudo needs one. Never rejects.
   */
  readonly readStartConditions?: (plan: Plan, sudoInput?: string) => Promise<void>;
  /** Reads the state of the load balancers in front of the plan's units into the facts. Never rejects. */
  readonly readBalancers?: (plan: Plan, sudoInput?: string) => Promise<void>;
  /** Reads what earlier actions have left behind from the audit log into the facts. Never rejects. */
  readonly readAuditFacts?: () => Promise<void>;
  /** Reads the access logs into the facts now, instead of at their next interval. Never rejects. */
  readonly readRequests?: (sinceMs: number) => Promise<void>;
  /** Reads the state of the programs that the node's process managers run into the facts. Never rejects. */
  readonly readPrograms?: (node: NodeName) => Promise<void>;
  /** Reads the ports, workers and log of units into the facts. If absent, these are not compared. Never rejects. */
  readonly inspect?: (node: NodeName, request: InspectionRequest, signal: AbortSignal) => Promise<void>;
  /** Counts into the facts how the services are connected between the nodes. Never rejects. */
  readonly readPeers?: (
    services: readonly Service[],
    nodes: readonly NodeName[],
    signal: AbortSignal,
  ) => Promise<void>;
  /** What a patch needs after its command. */
  readonly patching?: {
    /** Reads what is outdated on the node. Resolves with undefined if the node does not answer. */
    readonly readVersions: (node: NodeName, sudoInput?: string) => Promise<NodeVersions | undefined>;
    /** Plans a request as if no other action were running. */
    readonly plan: (request: RolloutRequest) => RolloutPlan;
  };
  /** Present only if sudo on the nodes asks for a password. */
  readonly password?: SudoPassword;
  /** `audit.reason` is set: the operator must give a reason. */
  readonly needsReason?: boolean;
  readonly clock: Clock;
  readonly readOnly: boolean;
  /** Returns the current state of the cluster, with the facts (poll results) that it was derived from. */
  readonly cluster: () => Cluster;
  /** Calls the listener after every update of the facts, until the returned function is called. */
  readonly subscribe: (listener: () => void) => () => void;
  readonly pollNow: (node: NodeName) => void;
  /** Receives an action after every change. */
  readonly onAction: (action: Action) => void;
  /** Returns how long these services must stay healthy after an action, ms. */
  readonly stableMs: (services: readonly ServiceName[]) => number;
  /** Shortest timeout for a recovery, default 30 s; a slow service gets more. */
  readonly minWatchMs?: number;
  /** Shortest timeout for a command or a run, default 2 min. */
  readonly minCommandMs?: number;
};

const MIN_WATCH_MS = 30_000;
const MIN_COMMAND_MS = 120_000;

/** Returns how long the plan's units get to reach their goal after the command, ms. */
export const recoveryTimeoutMs = ({ minWatchMs = MIN_WATCH_MS }: RunnerOptions, plan: Plan): number =>
  Math.max(3 * plan.expectedMs, minWatchMs);

/** Returns how long a command, or a job that it has handed to systemd, may take, ms. */
export const commandTimeoutMs = ({ minCommandMs = MIN_COMMAND_MS }: RunnerOptions, plan: Plan): number =>
  Math.max(3 * plan.expectedMs, minCommandMs);
