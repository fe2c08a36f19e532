/** Maps the states of boot entries to verdicts and texts, for all parts of the first-boot view. */

import type { BootEntry, BootState } from '../../diagnose/first-boot/boot-types.ts';
import { ON_TIME_MS } from '../../diagnose/first-boot/progress.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import type { Verdict } from '../../model/cluster.ts';
import { formatTook } from '../../model/text/durations.ts';

/** The verdict that sets the mark and colour of a state; undefined while the entry's turn has not come. */
export const BOOT_VERDICTS: Readonly<Record<BootState, Verdict | undefined>> = {
  done: 'ok',
  failed: 'down',
  'not-started': 'down',
  starting: 'starting',
  late: 'late',
  unknown: 'unknown',
  waiting: undefined,
};

export const bootTone = (state: BootState): Tone => BOOT_VERDICTS[state] ?? 'faint';

/** The text beside an entry's bar. */
export const entryText = (entry: BootEntry): string => {
  const { state, message, waitsFor, elapsedMs = 0, expectedMs = Infinity, failedAttempts } = entry;
  if (waitsFor !== undefined) return `waits for ${waitsFor}`;
  const isLate = state === 'done' && !failedAttempts && elapsedMs - expectedMs >= ON_TIME_MS;
  return isLate ? `${message}, expected ${formatTook(expectedMs)}` : message;
};
