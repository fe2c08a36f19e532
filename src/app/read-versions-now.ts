/** Reads the versions of one node for a patch. */

import type { Clock } from '../lib/clock.ts';
import type { NodeUnits } from '../model/observation.ts';
import type { NodeVersions } from '../model/versions.ts';
import { shellOn } from '../observe/collect/shell.ts';
import { readVersions } from '../observe/software/versions.ts';
import type { SshConnection } from '../observe/ssh/types.ts';
import type { RootAccess } from '../observe/sudo/as-root.ts';

/** Reads a node at once, and without relying on an earlier reading. Resolves with undefined if it does not answer. */
export const readVersionsNow = async (
  connection: SshConnection | undefined,
  snapshot: NodeUnits | undefined,
  clock: Clock,
  access: RootAccess | undefined,
): Promise<NodeVersions | undefined> =>
  connection && snapshot && readVersions(shellOn(connection), snapshot, clock, { access });
