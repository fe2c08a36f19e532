/**
 * Types for the progress of a cluster's boot, as the boot view and the `wait` command report it. Each node has one
 * entry per systemd target, service and step (a one-shot unit that sets a service up). The chain is the boot order that
 * the topology file documents, and a snapshot is the state of a node's units at one poll.
 */
import type { NodeName } from '../../model/inventory.ts';
import type { UnitName } from '../../model/topology.ts';

/**
 * - `waiting`: the entry has not started yet.
 * - `late`: its start has taken more than twice the expected time.
 * - `not-started`: the boot is over, the unit is down, and no job will start it.
 * - `unknown`: there is no snapshot of its node.
 */
export type BootState = 'unknown' | 'waiting' | 'starting' | 'late' | 'failed' | 'not-started' | 'done';

/** A target, service or first-boot step on one node. Times are ms since that node's boot began, on its own clock. */
export type BootEntry = {
  readonly unit: UnitName;
  /** The service's or step's name, `network-online`, or `ready` for the end of the chain. */
  readonly name: string;
  /** Part of the documented chain; the other entries start in parallel. */
  readonly inChain: boolean;
  readonly state: BootState;
  /** The times of the start during the boot, not of a later restart; absent if systemd no longer has them. */
  readonly beginMs?: number;
  readonly endMs?: number;
  /** The failed attempts before the present or last one, oldest first. `beginMs` is that of the first of them. */
  readonly failedAttempts?: readonly { readonly beginMs: number; readonly endMs: number }[];
  /** How long the entry has been starting, or how long its start took; absent if systemd does not report it. */
  readonly elapsedMs?: number;
  readonly expectedMs?: number;
  /** The expected start and end; absent once the entry is done, and while it waits for a failed entry. */
  readonly expected?: { readonly beginMs: number; readonly endMs: number };
  /** The entry that ultimately holds this one up, which need not be its direct predecessor. */
  readonly waitsFor?: string;
  /** The full text: "starting 0:07 of about 0:15", "exit 1, 3 restarts, next in 7 s", "took 0:14". */
  readonly message: string;
  /** The text without the state, for places that already show it: "0:07 of about 0:15", "exit 1, 3 restarts". */
  readonly detail: string;
};

export type NodeBoot = {
  readonly node: NodeName;
  /** There is a snapshot of the node. */
  readonly hasSnapshot: boolean;
  /** systemd has nothing more to start. */
  readonly isBootFinished: boolean;
  /** The chain first, in its order, then the other services. */
  readonly entries: readonly BootEntry[];
  readonly done: number;
  /** The entry that holds up this node; absent when all are done. */
  readonly blockingEntry?: BootEntry;
  /** Time since the boot began; absent when the node's clock is not known. */
  readonly elapsedMs?: number;
  /** Time until every entry is done; absent when an entry failed, and without a snapshot. */
  readonly remainingMs?: number;
  /** When the boot began, and when it was or will be complete; on our clock. */
  readonly begunAtMs?: number;
  readonly readyAtMs?: number;
  /** The time from the start of the first node's boot until this node was ready. */
  readonly readyAfterMs?: number;
  /** The node booted long before the most recent boot of any node, and is not compared with the others. */
  readonly isFromEarlierBoot: boolean;
  /** The cluster's readiness waits for this node: it is clearly the last. */
  readonly isLast: boolean;
  /** Age of the snapshot that these values come from. */
  readonly snapshotAgeMs?: number;
};

/** The entry that holds up the cluster; never one that is done. */
export type BootBlocker = {
  readonly node: NodeName;
  readonly unit: UnitName;
  /** "flaredb on node03: starting 0:07 of about 0:15". */
  readonly message: string;
};

/** `unfinished`: systemd has finished on every node with a snapshot, but some entries are not done. */
export type BootPhase = 'unseen' | 'booting' | 'unfinished' | 'ready';

export type BootProgress = {
  readonly phase: BootPhase;
  readonly nodes: readonly NodeBoot[];
  readonly done: number;
  readonly total: number;
  /** Time until the cluster is ready; absent when it is ready, and when something must be fixed first. */
  readonly etaMs?: number;
  readonly heldBy?: BootBlocker;
  /** The boot ended long ago, before the console started: only its duration is of interest. */
  readonly isLongPast: boolean;
  /** From the start of the first node's boot until the last node is ready; only when ready. */
  readonly tookMs?: number;
  /** The entry of the last node that has delayed the boot most; absent if all of them were on time. */
  readonly slowest?: {
    readonly name: string;
    readonly node: NodeName;
    readonly tookMs: number;
    readonly expectedMs: number;
    readonly hasFailedBefore: boolean;
  };
};
