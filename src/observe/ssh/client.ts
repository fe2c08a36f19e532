/** Finds out which settings the OpenSSH client of this host knows. */
import type { Clock } from '../../lib/clock.ts';
import { SETTINGS_OF_8_7 } from './argv.ts';
import { runProcess } from './run.ts';

/** True when the client refuses the settings that OpenSSH 8.7 has added. Never rejects. */
export const isOldClient = async (clock: Clock, signal?: AbortSignal): Promise<boolean> => {
  const argv = [...SETTINGS_OF_8_7.flatMap((setting) => ['-o', setting]), '-V'];
  const { exitCode = 0 } = await runProcess('ssh', argv, { timeoutMs: 5000, maxBytes: 1024, clock, signal });
  return exitCode !== 0;
};
