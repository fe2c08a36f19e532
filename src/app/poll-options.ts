/** Defines what the tasks that poll a cluster need from their caller. */

import type { Config } from '../config/types.ts';
import type { Clock } from '../lib/clock.ts';
import type { Cluster } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import type { Observation } from '../model/observation.ts';
import type { Prober } from '../observe/checks/prober.ts';
import type { NodeCollector } from '../observe/poll/node-collector.ts';
import type { NodeStability } from '../observe/poll/node-stability.ts';
import type { Poller } from '../observe/poll/poller.ts';

export type PollTaskOptions = {
  readonly config: Config;
  readonly nodes: readonly NodeCollector[];
  readonly probe: Prober['probe'];
  /** True for a one-shot command such as `status`, whose tasks do not repeat by themselves. */
  readonly isOnce?: true;
  readonly clock: Clock;
  /** `isRoutine`: the result can wait for the next tick of the clock. */
  readonly observe: (observation: Observation, isRoutine?: boolean) => void;
  /** Takes observations that must be drawn at once. */
  readonly observeUrgently?: (observation: Observation) => void;
  /** Whether an action waits for the next poll, whatever its result. */
  readonly isActionWaiting?: () => boolean;
  /** Tracks which nodes are stable, and may be polled less often. Absent: every node is polled at the full rate. */
  readonly stability?: NodeStability;
  /** The newest evaluation. */
  readonly cluster: () => Cluster;
  readonly pollNow: Poller['pollNow'];
  /** Called when an unreachable node has answered a check, so that ssh can be retried at once. */
  readonly onResponse?: (node: NodeName) => void;
  /** Called when a node has a new alias, or a new unit that matches a pattern. */
  readonly onNewUnits?: (node: NodeName) => void;
};
