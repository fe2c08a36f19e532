/**
 * Why things fail: root causes, the chain of evidence from a symptom to its cause, and contradictions between facts.
 */

import type { InstanceId, NodeName } from './inventory.ts';
import type { EndFault, Reason } from './reason.ts';
import type { ServiceName } from './topology.ts';

/**
 * - `unreachable`: no check of a node gets through.
 * - `booting`: the node refuses all checks, and ssh, for a moment.
 * - `path`: no check is answered in time, although ssh works and systemd reports the units as active. The network or
 *   the node as a whole is at fault.
 * - `certificate`: the endpoint answers, but cannot be trusted.
 * - `split`: members of a group contradict each other.
 * - `no-leader`: the members cannot agree on a leader.
 * - `failed`, `stopped`, `no-unit`: the state of the unit, as systemd reports it.
 * - `skipped`: systemd skipped the start, because a condition of the unit is not met.
 * - `left-behind`: the unit that took it down came back alone.
 * - `step`: a first-boot step failed.
 * - `unhealthy`: the endpoint fails, and nothing else tells why.
 * - `slow`: the endpoint answers too slowly.
 * - `late`, `starting`: the service is still starting.
 * - `this-end`: nothing is known about the service, because of a fault on this host, in the network or the
 *   configuration.
 */
export type CauseKind =
  | 'unreachable'
  | 'booting'
  | 'path'
  | 'certificate'
  | 'split'
  | 'no-leader'
  | 'failed'
  | 'stopped'
  | 'no-unit'
  | 'skipped'
  | 'left-behind'
  | 'step'
  | 'unhealthy'
  | 'slow'
  | 'late'
  | 'starting'
  | 'this-end';

export type CauseId = string;

/** Something changed between the last good poll and the first bad one; times by our clock, ms. */
export type Changed = { readonly fromMs: number; readonly toMs: number };

/** A tag that all nodes of a cause share. */
export type Shared = {
  readonly tag: string;
  /** Every node with this tag is affected. */
  readonly all: boolean;
  /** All of the nodes changed within this time, ms. */
  readonly withinMs: number;
};

export type RootCause = {
  /** Stays the same as long as the first subject does. */
  readonly id: CauseId;
  readonly kind: CauseKind;
  /** The effect on the cluster. `down`: a service serves nobody because of it. `unknown`: there is no data to tell. */
  readonly verdict: 'down' | 'degraded' | 'late' | 'starting' | 'unknown';
  /** What is at fault: instances (`iam@node02`), nodes, steps (`flaredb-cluster-join@node02`), or a service. */
  readonly subjects: readonly string[];
  /** The nodes of the subjects, in the inventory's order; empty if the place does not matter. */
  readonly nodes: readonly NodeName[];
  /** The services that the subjects are instances of, in the topology's order. */
  readonly services: readonly ServiceName[];
  /** "chainfire on node02, node03". */
  readonly where: string;
  /** Without values that change at every poll; undefined if nothing more is known. `causeText` turns it into text. */
  readonly reason: Reason | undefined;
  /** The error that the subjects' own processes logged last; absent if there is none, or if they logged different ones. */
  readonly log?: string;
  /** What that error means, if it is a known one: "another process uses its port". */
  readonly obstacle?: string;
  /** When its verdict began. */
  readonly sinceMs: number;
  /** It is older than our data. systemd or the certificate tells since when. */
  readonly isOlder?: true;
  /** When the first of its subjects changed. */
  readonly changed: Changed;
  readonly shared?: Shared;
  /** Its services lacked this one until a moment ago, and still recover. */
  readonly after?: ServiceName;
  /** The kind of fault, if it is on our side; absent if the nodes are at fault. */
  readonly fault?: EndFault;
  /** How many certificates are concerned; absent if the cause is not about certificates. */
  readonly certificates?: number;
  /** How many checks are not answered, and how long each waits; absent if the cause is not about the way to a node. */
  readonly overdue?: { readonly checks: number; readonly withinMs: number };
  /** Instances that have a problem because of this cause, and are not subjects themselves. */
  readonly explains: readonly InstanceId[];
};

export type ContradictionKind =
  | 'child-without-parent'
  | 'two-leaders'
  | 'sizes'
  | 'active-but-silent'
  | 'answers-but-stopped'
  | 'identity'
  | 'shared-certificate';

/** Two facts that contradict each other. Not a failure by itself. */
export type Contradiction = {
  readonly id: string;
  readonly kind: ContradictionKind;
  /** A sentence without a full stop. */
  readonly words: string;
  readonly instances: readonly InstanceId[];
};

/** One link of a chain of evidence: "iam@node02 · database disconnected". */
export type Evidence = {
  readonly subject: string;
  readonly words: string;
  /** Set on the link where the chain ends. */
  readonly cause?: CauseId;
};
