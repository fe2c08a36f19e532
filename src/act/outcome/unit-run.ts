/**
 * Determines the state of a unit after its job was handed to systemd, judged only by snapshots newer than the command.
 * Pure.
 */

import type { Verb } from '../../model/action.ts';
import type { ClusterFacts } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import type { UnitName } from '../../model/topology.ts';
import {
  hasFailed,
  hasJob,
  hasSucceeded,
  isActivating,
  isEnabled,
  isInactive,
  isInRestartDelay,
  isMissing,
  isOutOfService,
  isStartDone,
  isStopping,
  isUnreadable,
  isUp,
} from '../../model/unit.ts';

export type TrackedRun = {
  readonly node: NodeName;
  readonly unit: UnitName;
  /** Wall time from which snapshots count, ms. */
  readonly sinceMs: number;
  /** Its InvocationID before the command; undefined when it had none. */
  readonly invocationBefore: string | undefined;
  /**
   * The command is known to have run. Then a snapshot with neither a job nor a new run means that there will be none.
   */
  readonly isCertain: boolean;
  /** A oneshot unit that becomes inactive once it has done its work. */
  readonly ends: boolean;
};

export type RunStatus =
  /** `words`: "queued by systemd", "runs". `unit`: absent until a snapshot since the command shows it. */
  | { readonly kind: 'open'; readonly words: string; readonly unit?: UnitFacts }
  | { readonly kind: 'done' | 'failed'; readonly unit: UnitFacts; readonly snapshot: NodeUnits }
  /** systemd cancelled, refused or skipped the job without a run. */
  | { readonly kind: 'refused'; readonly unit: UnitFacts; readonly snapshot: NodeUnits };

/** The unit in the snapshot; undefined if nothing is known about it, also because systemctl cannot show it. */
export const factsIn = (snapshot: NodeUnits | undefined, name: UnitName): UnitFacts | undefined =>
  snapshot?.units.find((one) => one.unit === name && !isUnreadable(one));

/** Whether the unit has an InvocationID that it did not have before the command. */
export const isNewRun = (unit: UnitFacts, invocationBefore: string | undefined): boolean =>
  unit.invocation !== undefined && unit.invocation !== '' && unit.invocation !== invocationBefore;

/**
 * What has become of a unit's run: it is `up`, is `done` with its work, has `failed`, was `stopped`, or is still
 * `moving`. `ends`: the topology says that it becomes inactive once it has done its work.
 */
export const runEnd = (unit: UnitFacts, ends: boolean): 'up' | 'done' | 'failed' | 'stopped' | 'moving' => {
  if (isUp(unit)) return 'up';
  if (hasFailed(unit) || isInRestartDelay(unit)) return 'failed';
  if (!isInactive(unit)) return 'moving';
  return (ends && hasSucceeded(unit)) || isStartDone(unit) ? 'done' : 'stopped';
};

/** The state of the run that the command began, from the newest snapshot. */
export const runStatus = (facts: ClusterFacts, run: TrackedRun): RunStatus => {
  const snapshot = facts.units.get(run.node);
  const unit = factsIn(snapshot, run.unit);
  if (snapshot === undefined || unit === undefined || snapshot.atMs < run.sinceMs) {
    return { kind: 'open', words: 'no systemd data since then' };
  }
  const isNew = isNewRun(unit, run.invocationBefore);
  if (hasJob(unit)) {
    const isRunning = isNew && isActivating(unit) && !isInRestartDelay(unit);
    return { kind: 'open', words: isRunning ? 'runs' : 'queued by systemd', unit };
  }
  if (isNew) {
    const end = runEnd(unit, run.ends);
    if (end === 'moving') return { kind: 'open', words: isStopping(unit) ? 'stops' : 'runs', unit };
    return { kind: end === 'up' || end === 'done' ? 'done' : 'failed', unit, snapshot };
  }
  if (run.isCertain && isOutOfService(unit)) return { kind: 'refused', unit, snapshot };
  return { kind: 'open', words: 'not started yet', unit };
};

type Setting = {
  readonly isReached: (unit: UnitFacts) => boolean;
  /** Continues the name of a unit that has not reached it. */
  readonly still: string;
  readonly done: string;
  /** Why it is no success although the unit has reached it; usually undefined. */
  readonly harm?: (unit: UnitFacts) => string | undefined;
};

/** What a unit looks like once a verb that only changes a setting has worked. */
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
