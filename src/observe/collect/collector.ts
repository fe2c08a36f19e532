/**
 * Defines the interface of collectors. A collector reads one subject from a node, such as its disks or the dependencies
 * of its units. Its definition says when it runs, and has the function that sends its commands and parses their output.
 * observe/poll/collectors.ts lists all collectors.
 */

import type { AnalysisResults, NodeAnalysis } from '../../analyse/analyse.ts';
import type { Clock } from '../../lib/clock.ts';
import type { UnitRecord } from '../../logs/log-types.ts';
import type { LoggedSudoCommand } from '../../logs/sudo-commands.ts';
import type { Plan } from '../../model/action.ts';
import type { BlindSpot } from '../../model/blind-spot.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Focus } from '../../model/focus.ts';
import type { ClusterNode, NodeName } from '../../model/inventory.ts';
import type { Measurement } from '../../model/measurement-schema.ts';
import type { LogObservation, NodeResults, NodeUnits, Observation } from '../../model/observation.ts';
import type { Topology, UnitName } from '../../model/topology.ts';
import type { UnitList } from '../../model/unit-list.ts';
import type { Prober } from '../checks/prober.ts';
import type { RequestLogs } from '../files/past-requests.ts';
import type { RootAccess } from '../sudo/as-root.ts';
import type { SignalFeed } from '../systemd/signal-feed.ts';
import type { NodeShell, ShellOptions } from './shell.ts';

/**
 * An event at which the console runs collectors at once.
 * - `login`, `boot`, `reload`: ssh has connected, the node has booted, or systemd has reloaded its unit files.
 * - `new-units`: a pattern matches a unit that the node did not have before.
 * - `fault`: a new fault concerns the node or a peer. One-shot commands run these collectors only at a fault.
 * - `plan`, `send`, `failed-action`: an action is planned, is about to be sent, or has failed.
 * - `outcome`: an action has ended, and its outcome depends on the requests since.
 * - `last-look`: an action on the node is about to be reported as a success.
 * - `peer-action`: an action on another node is planned or about to be sent, and relies on this node to take over.
 * - `balanced-action`: such an action interrupts a service that may be behind a load balancer on this node.
 * - `events`, `units-view`: the operator looks at the events, or the list of all units is due.
 * - `past`, `manual-actions`: a view needs the history of the units, or the commands that people ran with sudo.
 * - `request-logs`: the graphs need to know which logs have the requests of the past.
 */
export type Trigger =
  | 'login'
  | 'boot'
  | 'reload'
  | 'new-units'
  | 'failed-action'
  | 'fault'
  | 'plan'
  | 'send'
  | 'outcome'
  | 'last-look'
  | 'peer-action'
  | 'balanced-action'
  | 'events'
  | 'units-view'
  | 'past'
  | 'request-logs'
  | 'manual-actions';

export type CollectRequest = {
  /** The planned actions on this node, or for `peer-action` and `balanced-action` on other nodes. */
  readonly plans?: readonly Plan[];
  /** The operator has confirmed the plans, and their commands are about to be sent. */
  readonly isConfirmed?: boolean;
  /** How the readings for a plan may get root's rights; absent in read-only mode. */
  readonly rootAccess?: RootAccess | undefined;
  /** Sends a request as a health check does. */
  readonly probe?: Prober['probe'];
  /** How far back the journal is read, ms. */
  readonly withinMs?: number;
  /** Receives the logs whose requests are counted, and how far the node's clock is ahead of ours, ms. */
  readonly onRequestLogs?: (logs: RequestLogs, aheadMs: number) => void;
  /** The maximum length of the list of all units. */
  readonly maxUnits?: number;
  /** The previous list of all units, from which CPU usage is computed. */
  readonly lastList?: UnitList;
};

/** Results that go only to the caller of a trigger, and are neither evaluated nor recorded. */
export type ViewData = {
  /** Oldest first. Absent if the journal could not be read. */
  readonly journal?: { readonly records: readonly UnitRecord[]; readonly snapshot: NodeUnits };
  readonly sudoActions?: readonly LoggedSudoCommand[];
  readonly unitList?: UnitList;
};

export type Collected = Observation | { readonly kind: 'view'; readonly data: ViewData };

/** An action that a console has run, with the units that it affected and its duration by our clock, ms. */
export type ConsoleAction = {
  readonly units: readonly UnitName[];
  readonly isReboot: boolean;
  readonly fromMs: number;
  readonly toMs: number;
};

/** The node, and the values that are the same for all runs of its collectors. */
export type CollectorContext = {
  readonly node: ClusterNode;
  readonly topology: Topology;
  /** Commands may be run with `sudo -n`. */
  readonly sudo: boolean;
  readonly clock: Clock;
  /** True for a one-shot command such as `status`, which has no feeds. */
  readonly isOnce?: true;
  /** There are so few nodes that each can be asked for details, even without a fault. */
  readonly isSmallCluster?: boolean;
  /** The IP addresses of all nodes, as far as they are known. All nodes share this set. */
  readonly addresses?: Set<string>;
  /** Reads from the audit log the actions on a node since a time. Never rejects. */
  readonly readConsoleActions?: (node: NodeName, sinceMs: number) => Promise<readonly ConsoleAction[]>;
  /** Returns the feed of systemd's signals while it is live. */
  readonly signalFeed?: () => SignalFeed | undefined;
  /** Returns the batches that the journal feed has delivered since the last call. */
  readonly takeLogs?: () => readonly LogObservation[];
};

export type CollectorRun = CollectorContext &
  CollectRequest & {
    readonly shell: NodeShell;
    /** Passes a measurement to the analysis, which compares it with the node's past. Returns the latest results. */
    readonly analyse: (measurement: Measurement) => AnalysisResults;
    /** The node's past. A collector consults it only to decide what it reads, and how often. */
    readonly analysis: NodeAnalysis;
    /** What the newest evaluation wants to know about the node; undefined before the first. */
    readonly focus: Focus | undefined;
    /** The newest snapshot of the node's units; undefined before the first. */
    readonly snapshot: NodeUnits | undefined;
    /** The node's watched units, with those that the snapshot has found by patterns. */
    readonly units: readonly UnitName[];
    /** The newest evaluation; undefined before the first. */
    readonly cluster: Cluster | undefined;
  };

export type Collector<Name extends string = string, State = unknown, Result = unknown> = {
  /**
   * If `NodeResults` has a field of this name, the result has that field's schema and becomes the fact of this name.
   */
  readonly name: Name;
  /** The blind spot to report when a command is refused or missing. Absent if the result itself reports that. */
  readonly blindSpot?: Pick<BlindSpot, 'subject' | 'hides'>;
  /** The polling interval of the console, ms. */
  readonly everyMs?: number;
  /** While this holds and the node is stable, the collector runs only every `STABLE_INTERVAL_MS`. */
  maySlowDown?(state: State, known: Pick<CollectorRun, 'cluster' | 'analysis'>): boolean;
  /** Slows the collector down to `RARE_INTERVAL_MS` instead of `STABLE_INTERVAL_MS`. */
  readonly changesRarely?: boolean;
  /** The events at which the collector runs at once. */
  readonly dueAt?: readonly Trigger[];
  /** Whether a new snapshot makes the collector run at once. */
  readonly isDue?: (
    current: NodeUnits,
    previous: NodeUnits | undefined,
    context: CollectorContext,
  ) => boolean;
  /** Its result changes seldom and costs much, so a further fault repeats it only after a cooldown. */
  readonly isCostly?: true;
  /** While this holds, the collector is repeated, because nothing else would report the repair. */
  readonly repeatsWhile?: (cluster: Cluster, node: ClusterNode, focus: Focus) => boolean;
  /** A trigger with plans runs the collector only for the plans that this accepts. */
  readonly isNeededBy?: (plan: Plan, cluster?: Cluster, focus?: Focus) => boolean;
  /** The collector also runs while ssh is down, because its result says that the node could not be read. */
  readonly runsDisconnected?: true;
  /** The longest time that the caller of a trigger waits for the result, ms. */
  readonly maxWaitMs?: number;
  /** The name of a collector that reports data which this one reads. It runs before this one's first result is used. */
  readonly suppliesCollector?: string;
  /** What it reads depends on the logs that other collectors read, so a one-shot command repeats it after them. */
  readonly needsLogs?: true;
  /** The result differs every time, so it need not be drawn before the next tick of the clock. */
  isRoutine?(result: Collected): boolean;
  /** If the collector gets no result, a ping on the bus no longer proves that the node can run commands. */
  readonly isSignOfLife?: true;
  /**
   * The collector runs only if the program names it: only the console needs it, or it may call sudo, which logs calls.
   */
  readonly isOptIn?: true;
  /** With a priority, the commands wait until an ssh channel is free. Higher numbers go first. */
  readonly priority?: number;
  /** The default timeout and limits of the collector's commands. */
  readonly limits?: ShellOptions;
  /** Creates what the collector remembers of one node between its runs. */
  readonly newState?: () => State;
  /** The state holds a history that does not depend on the topology, so it outlasts a change of the configuration. */
  readonly keepsState?: true;
  /** Resolves with undefined if there is nothing to read, or if the node did not respond. */
  read(run: CollectorRun, state: State): Promise<Result | undefined>;
};

type ResultOf<Name> = Name extends keyof NodeResults ? NodeResults[Name] : Collected;

/** Lets the compiler check a collector's result against the schema that belongs to its name. */
export const defineCollector = <const Name extends string, State = void>(
  collector: Collector<Name, State, ResultOf<Name>>,
) => collector;

export const runsAtFault = ({ dueAt = [] }: Pick<Collector, 'dueAt'>): boolean => dueAt.includes('fault');
