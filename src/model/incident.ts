/** Defines the incident, which one evaluation of a cluster hands to the next. Times are by our clock, ms. */
import type { Finding } from './finding.ts';
import type { ServiceName } from './topology.ts';

/**
 * - `open`: the cause is present.
 * - `recovering`: the cause is gone, and its effects are given time to fade.
 * - `unresolved`: that time has passed, and they have not.
 * - `closed`: nothing is left. The incident is kept for a moment, because logs report some effects late.
 */
export const INCIDENT_PHASES = ['open', 'recovering', 'unresolved', 'closed'] as const;

export const INCIDENT_CAUSE_FIELDS = ['id', 'kind', 'subjects', 'nodes', 'services', 'where', 'why'] as const;

export type Incident = {
  readonly phase: (typeof INCIDENT_PHASES)[number];
  readonly beganMs: number;
  /** The cause in the headline, or the symptom there while no cause is known. */
  readonly cause: Pick<Finding, (typeof INCIDENT_CAUSE_FIELDS)[number]>;
  /** The services that the cause was seen to affect. */
  readonly affected: readonly ServiceName[];
  /** Since when only symptoms are reported, although the cause is not seen to be gone. */
  readonly unseenMs?: number;
  /** When the cause was first seen to be gone; absent while the incident is open. */
  readonly repairedMs?: number;
  /** The time for the recovery counts from here: from the repair, or from when the repaired units had started. */
  readonly readyMs?: number;
  /** The names of the subjects that still failed at the last evaluation. */
  readonly leftovers?: readonly string[];
};

/** For each variant of a first sign, when one last ended without a fault. */
export type DismissedSigns = Readonly<Record<string, number>>;
