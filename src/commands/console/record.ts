/** Records the observations of an open console, if the configuration enables recording. */

import type { AppOptions } from '../../app/app.ts';
import { saveClusterIdentity } from '../../config/identity.ts';
import type { Config } from '../../config/types.ts';
import { createRecorder, type Recorder } from '../../history/recording/writer.ts';
import type { Clock } from '../../lib/clock.ts';

const MEGABYTES_A_DAY = 200;

/** Returns the retention limits of one cluster's recording. Less than 24 hours get the space of a whole day. */
const limitsFor = (hours: number) => ({ hours, megabytes: MEGABYTES_A_DAY * Math.max(1, hours / 24) });

/**
 * Returns the app's `onMoment` callback, and `close`. `config` is not called before the first moment. `onStopped` is
 * called once if nothing can be written, and `onNotice` when the disk fills up or has space again.
 */
export const recordConsole = (
  clock: Clock,
  config: () => Config,
  onStopped: (reason: string) => void,
  onNotice: (text: string) => void,
) => {
  let recorder: Recorder | undefined;
  let directory: string | undefined;
  let savedInventory: Config['inventory'] | undefined;
  const limits = () => limitsFor(config().record.hours);
  const onMoment: NonNullable<AppOptions['onMoment']> = (observations, before, after) => {
    const { record, inventory, isFleet } = config();
    // Prometheus keeps the past of a fleet itself.
    if (!record.enabled || isFleet) return;
    if (inventory !== savedInventory) saveClusterIdentity({ record });
    savedInventory = inventory;
    if (record.directory !== directory) {
      // The configuration is now that of another cluster.
      void recorder?.close();
      directory = record.directory;
      recorder = createRecorder({ clock, directory, limits, pid: process.pid, onStopped, onNotice });
    }
    recorder?.record(observations, before, after);
  };
  return {
    onMoment,
    /** Resolves when all moments have been written to disk. */
    close: async () => recorder?.close(),
  };
};
