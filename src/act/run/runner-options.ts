/** The dependencies of the action runner, and its timeouts. */

import type { Clock } from '../../lib/clock.ts';
import type { Action, Plan } from '../../model/action.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Inventory, NodeName } from '../../model/inventory.ts';
import type { ServiceName, Topology, UnitName } from '../../model/topology.ts';
import type { Link } from '../../observe/ssh/types.ts';
import type { Inspection, InspectOptions } from '../../observe/systemd/inspect.ts';
import type { Audit } from '../audit-file/audit.ts';
import type { Others } from './others.ts';
import type { SudoPassword } from './sudo-password.ts';

export type RunnerOptions = {
  readonly topology: Topology;
  readonly inventory: Inventory;
  readonly links: { readonly link: (node: NodeName) => Link | undefined };
  readonly audit: Pick<Audit, 'write' | 'writeOnce'>;
  /** Actions of other consoles; when absent, only this console's are considered. */
  readonly others?: Others;
  /**
   * Checks the conditions, settings and files of the plan's units and adds them to the facts; when absent, only what the
   * facts already contain counts. Never rejects.
   */
  readonly askObstacles?: (plan: Plan) => Promise<void>;
  /** Reads the ports and logs of units, to compare them before and after a restart; when absent, only checks count. */
  readonly inspect?: (link: Link, units: readonly UnitName[], how: InspectOptions) => Promise<Inspection>;
  /** sudo on the nodes asks for a password; absent when it does not. */
  readonly password?: SudoPassword;
  /** `audit.reason` is set: the operator must give a reason. */
  readonly needsReason?: boolean;
  readonly clock: Clock;
  readonly readOnly: boolean;
  /** The newest judgement, with its facts. */
  readonly cluster: () => Cluster;
  /** Calls back after new facts; returns the unsubscriber. */
  readonly subscribe: (listener: () => void) => () => void;
  /** Requests a poll of this node now. */
  readonly pollNow: (node: NodeName) => void;
  readonly onAction: (action: Action) => void;
  /** How long these services must stay healthy, ms: as many polls as it takes to detect a failure, at least two. */
  readonly stableMs: (services: readonly ServiceName[]) => number;
  /** Shortest timeout for a recovery, default 30 s; a slow service gets more. */
  readonly minWatchMs?: number;
  /** Shortest timeout for a command or a run, default 2 min. */
  readonly minCommandMs?: number;
};

const MIN_WATCH_MS = 30_000;
const MIN_COMMAND_MS = 120_000;

/** Timeout for a recovery, ms. */
export const watchMs = ({ minWatchMs = MIN_WATCH_MS }: RunnerOptions, expectedMs: number): number =>
  Math.max(3 * expectedMs, minWatchMs);

/** Timeout for a command or for a run that was handed to systemd, ms. */
export const commandMs = ({ minCommandMs = MIN_COMMAND_MS }: RunnerOptions, expectedMs: number): number =>
  Math.max(3 * expectedMs, minCommandMs);
