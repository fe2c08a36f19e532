/** Tells a debug log which checks have failed, and how. */

import { debugNote } from '../lib/debug-channel.ts';
import type { Observation } from '../model/observation.ts';

/** Without the detail of a failure, which may quote what the service said. */
export const noteFailedChecks = (observations: readonly Observation[]): void => {
  for (const one of observations) {
    if (one.kind !== 'probe' || one.result.ok) continue;
    const { check, result } = one;
    debugNote(() => ({
      what: 'check failed',
      check,
      kind: result.failure.kind,
      ms: Math.round(result.phases.totalMs ?? 0),
    }));
  }
};
