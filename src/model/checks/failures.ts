/** Classifies the ways in which a check fails. Pure. */

import type { ProbeFailureKind, ProbeResult } from '../observation.ts';

/** The request never left the console's host, because name resolution or the ssh connection failed. */
export const isUnsent = (kind: ProbeFailureKind): boolean =>
  kind === 'dns' || kind === 'ssh' || kind === 'not-sent';

/** True if no response arrived, not even a refusal. */
export const isUnreachable = (kind: ProbeFailureKind): boolean =>
  kind === 'timeout' || kind === 'unreachable' || isUnsent(kind);

/** The check was not sent, because it would have started its service through a socket unit. */
export const isWithheld = (result: ProbeResult | undefined): boolean =>
  result?.ok === false && result.failure.isWithheld === true;
