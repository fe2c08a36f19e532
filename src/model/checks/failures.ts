/** Classifies the ways in which a check fails. Pure. */

import type { ProbeFailureKind } from '../observation.ts';

/** The request never left the console's host, because name resolution or the ssh connection failed. */
export const isUnsent = (kind: ProbeFailureKind): boolean =>
  kind === 'dns' || kind === 'ssh' || kind === 'not-sent';

/** True if no response arrived, not even a refusal. */
export const isUnreachable = (kind: ProbeFailureKind): boolean =>
  kind === 'timeout' || kind === 'unreachable' || isUnsent(kind);
