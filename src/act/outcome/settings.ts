/** What a unit looks like once a verb that only changes a setting has worked. Pure. */

import type { Verb } from '../../model/action.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { isEnabled, isMissing } from '../../model/unit.ts';

type Setting = {
  readonly isReached: (unit: UnitFacts) => boolean;
  /** Continues the name of a unit that has not reached it. */
  readonly still: string;
  readonly done: string;
  /** Why it is no success although the unit has reached it; usually undefined. */
  readonly harm?: (unit: UnitFacts) => string | undefined;
};

export const SETTINGS: Readonly<Partial<Record<Verb, Setting>>> = {
  'daemon-reload': {
    isReached: (unit) => !unit.needsReload,
    still: 'still differs from its file',
    done: 'unit files read: systemd has what is on disk',
  },
  enable: { isReached: isEnabled, still: 'is still not enabled', done: 'enabled: it starts at boot' },
  disable: {
    isReached: (unit) => !isEnabled(unit),
    still: 'is still enabled',
    done: 'disabled: at boot it starts only if another unit needs it',
    harm: (unit) =>
      isMissing(unit)
        ? `systemd no longer knows ${unit.unit}: enable it by its real name, or by the path of its file`
        : undefined,
  },
  thaw: {
    isReached: (unit) => !unit.isFrozen && !unit.isSuspended,
    still: 'is still frozen or suspended',
    done: 'thawed: it goes on',
  },
};
