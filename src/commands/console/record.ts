/** Records what an open console observes, as far as the configuration wants it. */

import type { AppOptions } from '../../app/app.ts';
import { keepIdentity } from '../../config/identity.ts';
import type { Config } from '../../config/types.ts';
import { createRecorder, type Recorder } from '../../history/recording/writer.ts';
import type { Clock } from '../../lib/clock.ts';

const MEGABYTES_A_DAY = 200;

/** The limits of one cluster's recording. Less than a day gets the space of a whole one. */
const limitsFor = (hours: number) => ({ hours, megabytes: MEGABYTES_A_DAY * Math.max(1, hours / 24) });

/**
 * `config` is first called at the first moment. `onStopped` is called once if nothing can be written, and
 * `onNews` when the disk is full and when it is no longer.
 */
export const recordConsole = (
  clock: Clock,
  config: () => Config,
  onStopped: (reason: string) => void,
  onNews: (text: string) => void,
) => {
  let recorder: Recorder | undefined;
  let place: string | undefined;
  let noted: Config['inventory'] | undefined;
  const limits = () => limitsFor(config().record.hours);
  const onMoment: NonNullable<AppOptions['onMoment']> = (observations, before, after) => {
    const { record, inventory, isFleet } = config();
    // Prometheus keeps the past of a fleet itself.
    if (!record.enabled || isFleet) return;
    if (inventory !== noted) keepIdentity({ record });
    noted = inventory;
    if (record.directory !== place) {
      // The configuration is now that of another cluster.
      void recorder?.close();
      place = record.directory;
      recorder = createRecorder({ clock, directory: place, limits, pid: process.pid, onStopped, onNews });
    }
    recorder?.record(observations, before, after);
  };
  return {
    onMoment,
    /** Resolves when everything is on the disk. */
    close: async () => recorder?.close(),
  };
};
