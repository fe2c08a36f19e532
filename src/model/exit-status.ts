/** Decides whether the exit code of a unit's last run means success. Pure. */

import type { UnitFacts } from './observation.ts';

type LastExit = Pick<UnitFacts, 'exitCode' | 'stateChangeMs' | 'inactiveEnterMs'>;

/**
 * Whether systemd took the exit code of an inactive unit for a success, as it does with those in `SuccessExitStatus=`
 * and with any code of an `ExecStart=-…`. `Result=` alone does not show that, because `reset-failed` sets it to
 * `success` and keeps the exit code. But that command changes the state once more after the run has ended.
 */
export const wasExitAccepted = ({ exitCode, stateChangeMs, inactiveEnterMs }: LastExit): boolean =>
  exitCode === 0 || (inactiveEnterMs !== undefined && stateChangeMs === inactiveEnterMs);
