/** The installed versions of a node's services, and the updates that are not in effect yet. They change no verdict. */

import type { ManifestPart, UnitManifest } from './manifest.ts';
import type { UnitName } from './topology.ts';

export type UnitVersion = {
  readonly unit: UnitName;
  /** The InvocationID of the run with whose start `changed` was compared. */
  readonly invocation: string | undefined;
  /** The installed package that has the unit's program. */
  readonly package: UnitManifest['package'];
  /** The files that have changed since the unit started or, for its configuration, since it was reloaded. */
  readonly changed: readonly { readonly path: string; readonly role: ManifestPart['role'] | 'library' }[];
  /** Some of the unit's files could not be listed or compared. */
  readonly isPartial: boolean;
};

export type LibraryReading = {
  /** The last change of the node's libraries or packages before the reading, on the node's clock, ms. */
  readonly changedMs: number;
  /** The processes of services that use a replaced library, each with one such library. */
  readonly users: readonly { readonly pid: number; readonly unit: UnitName; readonly path: string }[];
};

export type NodeVersions = {
  /** The boot during which the node was read. */
  readonly bootId: string | undefined;
  /** The release of the running kernel. */
  readonly kernel: string | undefined;
  /** The evidence that the node needs a reboot: "/run/reboot-required exists". */
  readonly rebootReason: string | undefined;
  readonly units: readonly UnitVersion[];
  /** Absent if a library may have been replaced, but the processes could not be examined. */
  readonly libraries?: LibraryReading | undefined;
};

/** The version without the distribution's additions: 7.0.15 for 5:7.0.15-1~deb12u1. */
export const upstreamVersion = (version: string): string => version.replace(/^\d+:|[-+~].*/gu, '');
