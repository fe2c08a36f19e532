/**
 * Types for the forecast of a stop, which the page of an instance and the confirmation of an action display: the units
 * that systemd stops, the votes that remain, and the capabilities (things that users can do) that are lost.
 */

import type { CapabilityState, ClusterHealth, QuorumState } from '../../model/cluster.ts';
import type { Subject } from '../../model/finding.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { ServiceName, UnitName } from '../../model/topology.ts';

/** The target of a stop: one instance, a service on all its nodes, or everything on a node. */
export type Stop = Exclude<Subject, { readonly kind: 'step' }>;

export type StoppedUnit = {
  readonly unit: UnitName;
  /** The unit without `.service`. */
  readonly name: string;
  readonly kind: 'service' | 'step';
};

/** The units that systemd stops on one node: the target, and all units that require it. */
export type Cascade = {
  readonly node: NodeName;
  /** In the order in which systemd stops them, the reverse of their start. */
  readonly stops: readonly StoppedUnit[];
  /** The stopped units that stay down when only the target is started again. */
  readonly leftDown: readonly UnitName[];
};

/** A quorum's votes during the stop, and its status now (`was`) and then (`becomes`). */
export type QuorumChange = {
  readonly service: ServiceName;
  readonly expected: number;
  readonly during: number;
  readonly was: QuorumState['status'];
  readonly becomes: QuorumState['status'];
  /** Members that may vote, but whose state is not known. */
  readonly unseen: readonly NodeName[];
};

export type CapabilityChange = Pick<CapabilityState, 'id' | 'title' | 'because' | 'isGuess' | 'isDerived'> & {
  readonly before: CapabilityState['state'];
  readonly during: CapabilityState['state'];
};

/**
 * - `nothing`: the target is already down.
 * - `unseen`: the node is unreachable.
 * - `safe`: no service, quorum or capability is lost.
 * - `risk`: no loss for users is forecast, but a service fails, or a quorum is already lost or in doubt.
 * - `harm`: users lose something, a quorum breaks, or only failing instances of a service remain.
 */
export type StopSeverity = 'nothing' | 'unseen' | 'safe' | 'risk' | 'harm';

/** The changes in the cluster while some units are stopped. */
export type Consequences = {
  readonly quorums: readonly QuorumChange[];
  readonly capabilities: readonly CapabilityChange[];
  /** Like `capabilities`, for sentences that belong to no capability: `title` is the sentence. */
  readonly effects: readonly CapabilityChange[];
  /** The services that have an instance that stops or no longer works. */
  readonly affectedServices: readonly ServiceName[];
  /** There is evidence that the stop takes nothing from users that they have now. */
  readonly isHarmless: boolean;
  /** Services that work now and fail during the stop. */
  readonly lostServiceNames: readonly ServiceName[];
  /** Unreachable nodes; instances there do not count as working. */
  readonly unreachable: readonly NodeName[];
  /** The evaluated state of the cluster during the stop. */
  readonly during: ClusterHealth;
};

export type WhatIf = Consequences & {
  readonly stop: Stop;
  readonly severity: StopSeverity;
  /** One or two short sentences. */
  readonly sentence: string;
  /** One per node, in the inventory's order; nodes on which nothing stops are left out. */
  readonly cascades: readonly Cascade[];
};
