/** Reads systemd's state strings. No other file compares them: it asks for a phase, or calls a predicate. */

import { shownMemory } from './memory-limit.ts';
import type { JobEnd, NodeUnits, TriggerUnit, UnitEnd, UnitFacts, UnmetConditions } from './observation.ts';
import type { LoadFaultKind, SkippedBy } from './reason.ts';
import type { UnitName } from './topology.ts';

/**
 * Where a unit is in its life.
 * - `reloading`: it runs, and reads its configuration again.
 * - `between-tries`: it has failed, and systemd waits before its next attempt to start it.
 * - `unknown`: systemd could not be asked, or reports a state that is newer than this program.
 */
export type UnitPhase =
  | 'running'
  | 'reloading'
  | 'starting'
  | 'between-tries'
  | 'stopping'
  | 'failed'
  | 'inactive'
  | 'unknown';

type Active = { readonly active?: string; readonly sub?: string };

export const phaseOf = ({ active, sub }: Active): UnitPhase => {
  switch (active) {
    case 'active':
      return 'running';
    case 'reloading':
    // From systemd 257 on.
    case 'refreshing':
      return 'reloading';
    case 'activating':
      return sub?.startsWith('auto-restart') ? 'between-tries' : 'starting';
    case 'deactivating':
      return 'stopping';
    case 'failed':
    case 'inactive':
      return active;
    default:
      return 'unknown';
  }
};

// Each of these is false for a unit of which nothing is known.

/** The unit runs, and does not reload. */
export const isRunning = (unit: Active | undefined): boolean => unit?.active === 'active';

/** A service that runs, and not one that stays active after its process has ended. */
export const hasProcesses = (unit: Active): boolean => isRunning(unit) && unit.sub === 'running';

/** The unit runs or reloads. */
export const isUp = (unit: Active | undefined): boolean =>
  unit !== undefined && (isRunning(unit) || phaseOf(unit) === 'reloading');

/** The unit starts, or is between two tries. */
export const isActivating = (unit: Active | undefined): boolean => unit?.active === 'activating';

export const isInRestartDelay = (unit: Active | undefined): boolean =>
  unit !== undefined && phaseOf(unit) === 'between-tries';

export const isStopping = (unit: Active | undefined): boolean => unit?.active === 'deactivating';

/** The unit has failed and systemd has marked it so. See `isFailing` for one that systemd still tries. */
export const hasFailed = (unit: Active | undefined): boolean => unit?.active === 'failed';

export const isInactive = (unit: Active | undefined): boolean => unit?.active === 'inactive';

/** systemd will start it again. From 254 on, a unit is inactive or failed for a moment before that. */
export const awaitsAutoRestart = ({ sub }: UnitFacts): boolean => sub.includes('auto-restart');

/** The unit's start has got as far as `ExecStart=`. */
export const runsMainCommand = ({ sub }: UnitFacts): boolean => sub === 'start';

type Load = { readonly load?: string };

export const isLoaded = (unit: Load | undefined): boolean => unit?.load === 'loaded';

/** The node has no such unit. */
export const isMissing = (unit: Load | undefined): boolean => unit?.load === 'not-found';

export const isMasked = (unit: Load | undefined): boolean => unit?.load === 'masked';

/** Somebody has taken it off the node, as is done with a first-boot step that is no longer needed. */
export const isRemoved = (unit: Load): boolean => isMissing(unit) || isMasked(unit);

/** systemd cannot use its unit file. */
export const hasBrokenFile = ({ load }: Load): boolean => load === 'error' || load === 'bad-setting';

/** `systemctl show` cannot print it, so that nothing is known about it. */
export const isUnreadable = (unit: Load | undefined): boolean => unit?.load === 'unreadable';

/** An instance of a template that systemd has dropped from its memory. */
export const isUnloaded = (unit: Load | undefined): boolean => unit?.load === 'unloaded';

/** The unit belongs to an account whose own systemd does not run. */
export const lacksManager = (unit: Load | undefined): boolean => unit?.load === 'no-manager';

/** The node has the unit, and tells how it is. */
export const isReported = (unit: Load): boolean => !isMissing(unit) && !isUnreadable(unit);

/** Why systemd cannot run a unit at all; undefined when it can. */
export const loadFaultOf = ({
  load,
  isFrozen,
}: Load & Pick<UnitFacts, 'isFrozen'>): LoadFaultKind | undefined => {
  if (isFrozen === true) return 'frozen';
  return (['not-found', 'masked', 'bad-setting', 'error', 'no-manager'] as const).find((one) => one === load);
};

/** Also for a unit that is enabled until the next boot only. */
export const isEnabled = ({ unitFile }: Pick<UnitFacts, 'unitFile'>): boolean =>
  unitFile?.startsWith('enabled') === true;

/** Somebody has enabled or disabled it for good; other units are static, generated, masked and so on. */
export const isChosenAtBoot = ({ unitFile }: Pick<UnitFacts, 'unitFile'>): boolean =>
  unitFile === 'enabled' || unitFile === 'disabled';

/** The unit's file is masked. If it still runs, systemd goes on calling it loaded. */
export const hasMaskedFile = ({ unitFile }: Pick<UnitFacts, 'unitFile'>): boolean =>
  unitFile?.startsWith('masked') === true;

/** The unit cannot be enabled: other units pull it in. */
export const isStatic = ({ unitFile }: Pick<UnitFacts, 'unitFile'>): boolean => unitFile === 'static';

/** systemd made its file from something else, such as a script in `/etc/init.d`. */
export const isGenerated = ({ unitFile }: Pick<UnitFacts, 'unitFile'>): boolean => unitFile === 'generated';

/** The boot does not start it. */
export const isDisabled = ({ unitFile }: Pick<UnitFacts, 'unitFile'>): boolean => unitFile === 'disabled';

/** An inactive timer, socket or path starts nothing. One that the node was not asked about counts as active. */
export const isArmed = ({ active = 'active' }: TriggerUnit): boolean => active === 'active';

type Result = Pick<UnitEnd, 'result' | 'exitCode' | 'exitHow'>;

/** Also true while it starts again: at each start systemd resets the result of the run before. */
export const hasSucceeded = ({ result }: Result): boolean => result === 'success';

/** The unit's last run failed because a command exited with an error. */
export const exitedWithError = ({ result }: Result): boolean => result === 'exit-code';

/** From systemd 262 on this replaces the result of the last run. */
export const hitStartLimit = ({ result }: Result): boolean => result === 'start-limit-hit';

export const ranOutOfMemory = ({ result }: Result): boolean => result === 'oom-kill';

/** systemd ended it, because it took too long to start or to stop, or no longer told its watchdog that it lives. */
export const hasTimedOut = ({ result }: Result): boolean => result === 'timeout' || result === 'watchdog';

/** systemd did not get as far as its program. */
export const failedBeforeProgram = ({ result }: Result): boolean => result === 'resources';

/** One of its commands exited with an error, was killed, or took too long. */
export const hasCommandFailed = ({ result }: Result): boolean =>
  ['exit-code', 'signal', 'core-dump', 'timeout'].includes(result);

const [SIGABRT, SIGKILL] = [6, 9];

/** The process ended by itself. Where something else killed it, what it logged before is not the reason. */
export const hasGivenUp = ({ result, exitCode, exitHow }: Result): boolean =>
  ['core-dump', 'start-limit-hit', 'protocol', 'resources'].includes(result) ||
  (result === 'exit-code' && !(exitHow === 2 && exitCode === SIGKILL)) ||
  (result === 'signal' && exitCode === SIGABRT);

/** How its last run ended, with no more than its text needs: equal texts must be equal values. */
export const endOf = ({ result, exitCode, exitHow, type, memory, failedCommand }: UnitFacts): UnitEnd => ({
  result,
  ...(failedCommand !== undefined && { failedCommand }),
  exitCode,
  exitHow: result === 'start-limit-hit' || (result === 'exit-code' && exitHow === 2) ? exitHow : undefined,
  type: result === 'protocol' ? type : undefined,
  ...(result === 'oom-kill' && memory !== undefined ? { memory: shownMemory(memory) } : {}),
});

/** A signal has ended its last run, not the program itself. */
export const wasKilled = (unit: UnitFacts): boolean => {
  const { result = '', exitHow = 1 } = (isCrashing(unit) ? unit.crashes?.end : undefined) ?? endOf(unit);
  return isFailing(unit) && (['signal', 'core-dump', 'oom-kill'].includes(result) || exitHow > 1);
};

/** The exit codes with which a wrapper such as conmon or a shell reports that a signal has ended its program. */
const EXIT_OF_SIGNAL = { SIGTERM: 143, SIGKILL: 137 } as const;

/** systemd calls the unit failed only because its program has passed on this signal as an exit code. */
export const hasPassedOn = (signal: keyof typeof EXIT_OF_SIGNAL, unit: UnitFacts): boolean =>
  hasFailed(unit) && exitedWithError(unit) && unit.exitHow === 1 && unit.exitCode === EXIT_OF_SIGNAL[signal];

/** A program that gives up within this time has failed to start, even if systemd called it active. */
const START_MS = 30_000;

export const hasFailedToStart = (unit: UnitFacts): boolean =>
  isFailing(unit) && (unit.activeExitMs ?? 0) - (unit.inactiveExitMs ?? 0) < START_MS;

/** systemd dropped this job, because a unit that it requires did not start. */
export const lackedDependency = (end: JobEnd | undefined): boolean => end?.result === 'dependency';

/** systemd has a job for the unit, waiting or running. */
export const hasJob = ({ job = 0 }: UnitFacts): boolean => job > 0;

/** Inactive as intended: its timer, socket or path starts it when there is something to do. */
export const isOnCall = ({ active, triggers = [] }: UnitFacts): boolean =>
  active === 'inactive' && triggers.some(isArmed);

/**
 * The timer that should start the unit again and again, and never will: it has no next time, or waits for the end of a
 * unit that remains active. While the unit works, or another timer is due to start it, a next time is yet to come.
 */
export const stalledTimer = (unit: UnitFacts): TriggerUnit | undefined => {
  const { triggers = [] } = unit;
  if (unit.sub === 'exited') return triggers.find(({ repeatingSub }) => repeatingSub === 'running');
  if (!isOnCall(unit) || hasJob(unit) || triggers.some((one) => one.nextMs ?? one.nextDate)) return undefined;
  return triggers.find(({ repeatingSub }) => repeatingSub === 'elapsed');
};

/** Its main process was killed or has failed, and `ExitType=cgroup` or `RemainAfterExit=` keeps the daemon active. */
export const hasLostMainProcess = (unit: UnitFacts): boolean => {
  const { type, mainPid, exitHow = 0 } = unit;
  const hasEndedBadly = exitHow > 1 || (exitHow === 1 && !hasSucceeded(unit));
  return isRunning(unit) && type !== 'oneshot' && mainPid === undefined && hasEndedBadly;
};

/** The unit does its work and ends, again and again: a backup, a renewal of certificates. */
export const isRecurring = ({ type, triggers }: UnitFacts): boolean =>
  type === 'oneshot' && triggers !== undefined;

/** Running the unit is the job of a timer. Many jobs have no `Type=oneshot`, which shows only while they wait. */
export const isRunnableJob = (unit: UnitFacts): boolean =>
  isRecurring(unit) || (isOnCall(unit) && (unit.triggers ?? []).some((one) => one.unit.endsWith('.timer')));

/**
 * Inactive without a fault, and nothing will start it. From systemd 254 on, a restart passes `dead-before-auto-restart`.
 */
export const isIdle = (unit: UnitFacts): boolean =>
  unit.active === 'inactive' && !hasJob(unit) && !awaitsAutoRestart(unit) && !isOnCall(unit);

/**
 * systemd has forgotten this instance of a template: it was stopped and does not start at boot. That is no fault as long as
 * others run.
 */
export const isForgotten = (unit: UnitFacts): boolean => unit.load === 'unloaded' && isIdle(unit);

/** The units of a service without those that systemd has forgotten; all of them if it has forgotten all. */
export const inService = (units: readonly UnitFacts[]): readonly UnitFacts[] => {
  const remembered = units.filter((unit) => !isForgotten(unit));
  return remembered.length === 0 ? units : remembered;
};

/** Down, and systemd will not start it: a unit that is stopped because its dependency restarts stays stopped. */
export const isDownForGood = (unit: UnitFacts): boolean =>
  isIdle(unit) || (unit.active === 'failed' && !hasJob(unit));

/** From this many automatic restarts on, another attempt does not count as a start: the verdict would flicker. */
export const RESTARTS_TO_LOOP = 2;

/** systemd has restarted it repeatedly: being up now is no sign that it stays up. */
export const isLooping = (unit: UnitFacts): boolean => (unit.restarts ?? 0) >= RESTARTS_TO_LOOP;

/** The unit comes up and crashes again and again. It counts as down while it is up, too, unless it works for a while each time. */
export const isCrashing = ({ active, crashes }: UnitFacts): boolean =>
  active !== 'failed' && (crashes?.count ?? 0) >= RESTARTS_TO_LOOP && !crashes?.isPaused;

/** The unit starts once more, after it has failed repeatedly. */
export const isRetrying = (unit: UnitFacts): boolean =>
  unit.active === 'activating' && !isInRestartDelay(unit) && isLooping(unit);

/** The unit failed repeatedly, and its next attempt waits for the units in After=, which may fail as well. */
export const isHeldBetweenTries = (unit: UnitFacts): boolean =>
  unit.active === 'inactive' && hasJob(unit) && isLooping(unit) && !['success', ''].includes(unit.result);

/** The unit failed, or it is in a series of failing attempts. */
export const isFailing = (unit: UnitFacts): boolean =>
  unit.active === 'failed' ||
  isCrashing(unit) ||
  isInRestartDelay(unit) ||
  isRetrying(unit) ||
  isHeldBetweenTries(unit);

/**
 * The boot should have started the unit, and systemd never tried: after an ordering cycle it drops a start. The same holds
 * for a unit that was enabled since.
 */
export const wasDropped = (unit: UnitFacts): boolean =>
  isIdle(unit) &&
  unit.unitFile === 'enabled' &&
  [unit.inactiveExitMs, unit.activeEnterMs, unit.inactiveEnterMs, unit.conditionMs].every((ms) => !ms);

/** The unit does no work, and waiting will not help: nothing starts it, or systemd's next attempt would fail like the last. */
export const staysDown = (unit: UnitFacts): boolean => isDownForGood(unit) || isFailing(unit);

/** systemd is working on the unit, or will. */
export const mayChange = (unit: UnitFacts): boolean =>
  hasJob(unit) || awaitsAutoRestart(unit) || !(isRunning(unit) || isInactive(unit) || hasFailed(unit));

/** Nothing of it runs for long: it is inactive, or failing. systemd may still start it. */
export const isOutOfService = (unit: UnitFacts): boolean => isInactive(unit) || isFailing(unit);

/**
 * Why the last start of an inactive unit did not happen; undefined when it ran or was never tried. A skipped start ends
 * with success and leaves the InvocationID as it was. Limit: systemd 252 forgets a unit that no loaded unit refers to
 * right after the skipped start.
 */
export const skippedBy = (unit: UnitFacts): SkippedBy | undefined => {
  if (unit.active !== 'inactive' || (unit.job ?? 0) > 0) return undefined;
  // An `ExecCondition=` runs after the other conditions are met, and has a result of its own.
  if (unit.result === 'exec-condition') return 'condition';
  if (unit.conditionMs === undefined) return undefined;
  if (unit.condition === false) return 'condition';
  return unit.assertion === false ? 'assertion' : undefined;
};

/**
 * The condition for which systemd would skip the next start, too. Undefined when it was met since or cannot be checked:
 * then only a start shows it.
 */
export const unmetNow = (unit: UnitFacts, conditions: UnmetConditions | undefined): string | undefined =>
  skippedBy(unit) === undefined ? undefined : conditions?.get(unit.unit);

/** A oneshot without `RemainAfterExit=` that has completed: it is never `active`. */
const hasRun = (unit: UnitFacts): boolean =>
  unit.type === 'oneshot' &&
  unit.active === 'inactive' &&
  unit.activeEnterMs === undefined &&
  unit.result === 'success' &&
  unit.exitHow === 1 &&
  unit.exitCode === 0;

/**
 * The unit is inactive although its last start succeeded: it has done its work, or an unmet `Condition…=` says that there
 * is none. systemd then starts what requires it. An unmet `Assert…=` is a failure.
 */
export const isStartDone = (unit: UnitFacts): boolean => {
  const by = skippedBy(unit);
  return by === undefined ? hasRun(unit) : by === 'condition';
};

const OVER_STATES: ReadonlySet<string> = new Set(['running', 'degraded', 'maintenance', 'stopping']);

/** systemd has started all that it will start. If it does not report its state: no job is queued any more. */
export const isBootOver = (snapshot: NodeUnits): boolean =>
  snapshot.systemState === undefined
    ? snapshot.units.every((unit) => !hasJob(unit) || isRecurring(unit))
    : OVER_STATES.has(snapshot.systemState);

/**
 * A snapshot older than this is not used, ms. systemd is polled less often than endpoints, and over a link that
 * reconnects with backoff.
 */
export const SNAPSHOT_FRESH_MS = 45_000;

/** The snapshot, or undefined when it is too old to use. */
export const freshPoll = (snapshot: NodeUnits | undefined, nowMs: number): NodeUnits | undefined =>
  snapshot === undefined || nowMs - snapshot.atMs > SNAPSHOT_FRESH_MS ? undefined : snapshot;

/**
 * Time from `sinceMs` on the node's monotonic clock until `nowMs` on the local clock, ms; undefined when either is
 * unknown.
 */
export const elapsedOnNode = (
  snapshot: NodeUnits,
  sinceMs: number | undefined,
  nowMs: number,
): number | undefined =>
  snapshot.monotonicMs === undefined || sinceMs === undefined || sinceMs <= 0
    ? undefined
    : Math.max(0, snapshot.monotonicMs + (nowMs - snapshot.atMs) - sinceMs);

/** A soft reboot counts as a boot. */
export const isNewBoot = (now: NodeUnits, before: NodeUnits | undefined): boolean =>
  now.bootId !== before?.bootId || (now.softReboots ?? 0) > (before?.softReboots ?? 0);

type System = Pick<NodeUnits, 'systemState'>;

export const isSystemBooting = ({ systemState }: System): boolean =>
  systemState === 'initializing' || systemState === 'starting';

/** The boot is over, and the node is neither in rescue mode nor shutting down. */
export const isSystemUp = ({ systemState }: System): boolean =>
  systemState === 'running' || systemState === 'degraded';

/** Some unit has failed, watched or not. */
export const isSystemDegraded = ({ systemState }: System): boolean => systemState === 'degraded';

export const isSystemStopping = ({ systemState }: System): boolean => systemState === 'stopping';

/** The names that the journal has for these units. */
export const realNames = (
  snapshot: Pick<NodeUnits, 'units'> | undefined,
  names: readonly UnitName[],
): readonly UnitName[] => names.map((name) => unitIn(snapshot, name)?.id ?? name);

/** Gives what the journal has told of a unit the name under which that unit is watched. */
export const asWatched = <T extends { readonly unit?: UnitName }>(
  snapshot: Pick<NodeUnits, 'units'> | undefined,
  told: T,
): T => {
  const alias = snapshot?.units.find(({ id }) => id !== undefined && id === told.unit);
  return alias === undefined ? told : { ...told, unit: alias.unit };
};

export const unitIn = (
  snapshot: Pick<NodeUnits, 'units'> | undefined,
  name: UnitName,
): UnitFacts | undefined => snapshot?.units.find(({ unit }) => unit === name);
