/** Defines how a diagnosis directs the costly readings of a node, so that collectors need not know its rules. */

import type { Plan } from './action.ts';
import type { InstanceState } from './cluster.ts';
import type { Diagnostics, UnitDiagnostics } from './diagnostics.ts';
import type { FollowUpRequests } from './follow-ups.ts';
import type { LogExcerpt } from './measurement-schema.ts';
import type { NodeUnits, UnitFacts } from './observation.ts';
import type { UnitName } from './topology.ts';

/** What the diagnosis knows about the slowness of a node's services. */
export type Suspicion = 'none' | 'unusual' | 'harmful';

/** What the diagnosis wants to know about a node's name resolution. */
export type NameRequests = {
  /** Host names to look up, and nodes whose host names are. */
  readonly names: readonly string[];
  readonly nodes: readonly string[];
  /** Name resolution fails on the node, and only another reading can show its repair. */
  readonly isFailing: boolean;
  /** Changes when the node's name servers do, or its units begin to report failed lookups. */
  readonly situation: string;
};

/** What one evaluation wants to know about one node. `diagnose/focus.ts` computes each answer on demand. */
export type Focus = {
  readonly suspicion: () => Suspicion;
  /** The running units that may hold up slow requests. */
  readonly suspectUnits: () => readonly UnitName[];
  /** Whether the node is among those that are asked for the details of a fault. */
  readonly isDiagnosed: () => boolean;
  /** Whether something may have changed on the node since its changes were last read. */
  readonly hasUnreadChanges: () => boolean;
  /** Whether other instances wait for the unit for too long. */
  readonly delaysRequests: (unit: UnitFacts) => boolean;
  /** The units whose logs are wanted, the most important first. */
  readonly unitsToSample: (snapshot: NodeUnits) => readonly {
    readonly unit: UnitFacts;
    readonly causeId?: string;
    readonly onset: LogExcerpt['onset'];
  }[];
  /** The failing instances of all nodes; empty unless this node is involved in a fault. */
  readonly instancesToDiagnose: (lastResult: Diagnostics | undefined) => readonly InstanceState[];
  /** The diagnostics that still apply to an instance, and whether they show a fault. */
  readonly diagnosticsOf: (instance: InstanceState) => UnitDiagnostics | undefined;
  readonly hasDiagnosedFault: (instance: InstanceState) => boolean;
  /** The things that the errors of the node's units name, and its full disks. */
  readonly followUpRequests: () => FollowUpRequests;
  readonly nameRequests: () => NameRequests;
  /** Whether the node's recent changes must be read again: to notice a correction, or to learn who stopped a unit. */
  readonly awaitsCorrection: () => boolean;
  readonly undoesUnreadStop: (plan: Plan) => boolean;
};
