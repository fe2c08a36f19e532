/** Interprets systemd's state strings. Other files use these phases and predicates instead of comparing strings. */

import { CONTAINER_TYPE } from './containers.ts';
import { wasExitAccepted } from './exit-status.ts';
import { displayedMemory } from './memory-limit.ts';
import type {
  JobEnd,
  NodeUnits,
  QueuedJob,
  TriggerUnit,
  UnitEnd,
  UnitFacts,
  UnmetConditions,
} from './observation.ts';
import type { LoadFaultKind, SkippedBy } from './reason.ts';
import type { UnitName } from './topology.ts';

/**
 * The phase of a unit's life cycle.
 * - `reloading`: it runs, and reads its configuration again.
 * - `between-tries`: it has failed or exited, and systemd waits before it starts the unit again.
 * - `unknown`: systemd could not be asked, or reports a state that is newer than this program.
 */
export type UnitPhase =
  'running' | 'reloading' | 'starting' | 'between-tries' | 'stopping' | 'failed' | 'inactive' | 'unknown';

type ActiveState = { readonly active?: string; readonly sub?: string };

export const phaseOf = ({ active, sub }: ActiveState): UnitPhase => {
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

// The following predicates are false for an undefined unit.

/** The unit runs, and does not reload. */
export const isRunning = (unit: ActiveState | undefined): boolean => unit?.active === 'active';

/** Whether the service has running processes, unlike one that stays active after its process has exited. */
export const hasProcesses = (unit: ActiveState): boolean => isRunning(unit) && unit.sub === 'running';

export const isUp = (unit: ActiveState | undefined): boolean =>
  unit !== undefined && (isRunning(unit) || phaseOf(unit) === 'reloading');

/** The unit starts, or is between two tries. */
export const isActivating = (unit: ActiveState | undefined): boolean => unit?.active === 'activating';

export const isInRestartDelay = (unit: ActiveState | undefined): boolean =>
  unit !== undefined && phaseOf(unit) === 'between-tries';

export const isStopping = (unit: ActiveState | undefined): boolean => unit?.active === 'deactivating';

/** Whether the unit is in systemd's `failed` state. See `isFailing` for one that systemd still retries. */
export const hasFailed = (unit: ActiveState | undefined): boolean => unit?.active === 'failed';

export const isInactive = (unit: ActiveState | undefined): boolean => unit?.active === 'inactive';

/** Whether an automatic restart is due. From systemd 254 on, the unit is briefly inactive or failed before it. */
export const awaitsAutoRestart = ({ sub }: UnitFacts): boolean => sub.includes('auto-restart');

/** The unit's start has got as far as `ExecStart=`. */
export const runsMainCommand = ({ sub }: UnitFacts): boolean => sub === 'start';

/** Whether systemd waits for the program's `READY=1`, which it has not sent since the boot. */
export const hasNeverBeenReady = (unit: UnitFacts): boolean =>
  runsMainCommand(unit) && unit.type?.startsWith('notify') === true && unit.activeEnterMs === undefined;

type LoadState = { readonly load?: string };

export const isLoaded = (unit: LoadState | undefined): boolean => unit?.load === 'loaded';

export const isMissing = (unit: LoadState | undefined): boolean => unit?.load === 'not-found';

export const isMasked = (unit: LoadState | undefined): boolean => unit?.load === 'masked';

/** Whether the unit was deleted or masked, as is done with a first-boot step that is no longer needed. */
export const isRemoved = (unit: LoadState): boolean => isMissing(unit) || isMasked(unit);

export const hasBrokenFile = ({ load }: LoadState): boolean => load === 'error' || load === 'bad-setting';

/** Whether `systemctl show` cannot print the unit, so that nothing is known about it. */
export const isUnreadable = (unit: LoadState | undefined): boolean => unit?.load === 'unreadable';

/** An instance of a template that systemd has dropped from its memory. */
export const isUnloaded = (unit: LoadState | undefined): boolean => unit?.load === 'unloaded';

/** The unit belongs to an account whose own systemd does not run. */
export const isUserManagerMissing = (unit: LoadState | undefined): boolean => unit?.load === 'no-manager';

/** Whether the unit exists on the node, and its state can be read. */
export const isReported = (unit: LoadState): boolean => !isMissing(unit) && !isUnreadable(unit);

/** Why systemd cannot run a unit at all; undefined when it can. */
export const loadFaultOf = ({
  load,
  isFrozen,
}: LoadState & Pick<UnitFacts, 'isFrozen'>): LoadFaultKind | undefined => {
  if (isFrozen === true) return 'frozen';
  return (['not-found', 'masked', 'bad-setting', 'error', 'no-manager'] as const).find(
    (state) => state === load,
  );
};

/** Whether the unit is enabled, permanently or until the next boot. */
export const isEnabled = ({ unitFile }: Pick<UnitFacts, 'unitFile'>): boolean =>
  unitFile?.startsWith('enabled') === true;

/** Whether only links in `/run` enable the unit. Either `systemctl enable --runtime` or a generator has made them. */
export const isEnabledUntilReboot = ({ unitFile }: Pick<UnitFacts, 'unitFile'>): boolean =>
  unitFile === 'enabled-runtime';

/** Whether the unit was created at run time, as by `systemd-run`. */
export const isTransient = ({ unitFile }: Pick<UnitFacts, 'unitFile'>): boolean => unitFile === 'transient';

/** Whether the unit is permanently enabled or disabled, as opposed to static, generated, masked and so on. */
export const isEnabledOrDisabled = ({ unitFile }: Pick<UnitFacts, 'unitFile'>): boolean =>
  unitFile === 'enabled' || unitFile === 'disabled';

/** Whether the unit file is masked. While such a unit still runs, systemd reports it as loaded. */
export const hasMaskedFile = ({ unitFile }: Pick<UnitFacts, 'unitFile'>): boolean =>
  unitFile?.startsWith('masked') === true;

/** The unit cannot be enabled: other units pull it in. */
export const isStatic = ({ unitFile }: Pick<UnitFacts, 'unitFile'>): boolean => unitFile === 'static';

/** Whether a generator made the unit file, for example from a script in `/etc/init.d`. */
export const isGenerated = ({ unitFile }: Pick<UnitFacts, 'unitFile'>): boolean => unitFile === 'generated';

export const isDisabled = ({ unitFile }: Pick<UnitFacts, 'unitFile'>): boolean => unitFile === 'disabled';

/** Whether a timer, socket or path is active, and so can start its unit. One that was not polled counts as active. */
export const isTriggerActive = ({ active = 'active' }: TriggerUnit): boolean => active === 'active';

type Result = Pick<UnitEnd, 'result' | 'exitCode' | 'execMainCode'>;

/**
 * Whether the result is `success`. Also true while the unit starts again, because systemd resets the previous result at
 * each start.
 */
export const hasSucceeded = ({ result }: Result): boolean => result === 'success';

/** The unit's last run failed because a command exited with an error. */
export const exitedWithError = ({ result }: Result): boolean => result === 'exit-code';

/**
 * Whether systemd refused a start because there were too many. From systemd 262 on this replaces the result of the last
 * run.
 */
export const hitStartLimit = ({ result }: Result): boolean => result === 'start-limit-hit';

export const ranOutOfMemory = ({ result }: Result): boolean => result === 'oom-kill';

/** Whether systemd ended the unit because its start or stop timed out, or its watchdog expired. */
export const hasTimedOut = ({ result }: Result): boolean => result === 'timeout' || result === 'watchdog';

/** Whether systemd killed the unit because it did not stop in time. Its start had succeeded. */
export const hasStopTimedOut = ({ result, activeExitMs = 0, inactiveExitMs = 0 }: UnitFacts): boolean =>
  result === 'timeout' && activeExitMs > inactiveExitMs;

/** Whether the start failed before systemd executed the program. */
export const failedBeforeProgram = ({ result }: Result): boolean => result === 'resources';

/** Whether one of the unit's commands exited with an error, was killed, or timed out. */
export const hasCommandFailed = ({ result }: Result): boolean =>
  ['exit-code', 'signal', 'core-dump', 'timeout'].includes(result);

const SIGABRT = 6;
const SIGKILL = 9;

/**
 * The values of `execMainCode`, which is systemd's `ExecMainCode`. All values above `CLD_EXITED` stand for a signal.
 */
export const CLD_EXITED = 1;
export const CLD_KILLED = 2;

/** Whether the process ended by itself. If it was killed from outside, its last log lines are not the reason. */
export const failedByItself = ({ result, exitCode, execMainCode }: Result): boolean =>
  ['core-dump', 'start-limit-hit', 'protocol', 'resources'].includes(result) ||
  (result === 'exit-code' && !(execMainCode === CLD_KILLED && exitCode === SIGKILL)) ||
  (result === 'signal' && exitCode === SIGABRT);

/** How the unit's last run ended, reduced to the displayed fields, so that equal texts are equal values. */
export const unitEndOf = ({
  result,
  exitCode,
  execMainCode,
  type,
  memory,
  failedCommand,
  container,
}: UnitFacts): UnitEnd => ({
  result,
  ...(container?.hasRestartPolicy === false && { hasNoRestartPolicy: true }),
  ...(failedCommand !== undefined && { failedCommand }),
  exitCode,
  execMainCode:
    result === 'start-limit-hit' || (result === 'exit-code' && execMainCode === CLD_KILLED)
      ? execMainCode
      : undefined,
  type: result === 'protocol' || type === CONTAINER_TYPE ? type : undefined,
  ...(result === 'oom-kill' && memory !== undefined ? { memory: displayedMemory(memory) } : {}),
});

/** Whether the unit is failing because a signal ended its last run. */
export const wasKilled = (unit: UnitFacts): boolean => {
  const { result = '', execMainCode = CLD_EXITED } =
    (isCrashing(unit) ? unit.crashes?.end : undefined) ?? unitEndOf(unit);
  return (
    isFailing(unit) && (['signal', 'core-dump', 'oom-kill'].includes(result) || execMainCode > CLD_EXITED)
  );
};

/** The exit codes with which a wrapper such as conmon or a shell reports that a signal has ended its program. */
const EXIT_OF_SIGNAL = { SIGTERM: 143, SIGKILL: 137 } as const;

/** Whether the unit is marked failed only because its program reported this signal as an exit code. */
export const exitedOnSignal = (signal: keyof typeof EXIT_OF_SIGNAL, unit: UnitFacts): boolean =>
  hasFailed(unit) &&
  exitedWithError(unit) &&
  unit.execMainCode === CLD_EXITED &&
  unit.exitCode === EXIT_OF_SIGNAL[signal];

/** A program that gives up within this time has failed to start, even if systemd called it active. */
const START_MS = 30_000;

export const hasFailedToStart = (unit: UnitFacts): boolean =>
  isFailing(unit) && (unit.activeExitMs ?? 0) - (unit.inactiveExitMs ?? 0) < START_MS;

/** A run that is shorter than this has ended at once, ms. */
export const AT_ONCE_MS = 5000;

/** Whether the unit's type expects a lasting process, but that has exited with 0 as soon as it was started. */
export const exitedAtOnce = (unit: UnitFacts): boolean => {
  const { type = '', exitCode, execMainCode, activeEnterMs, activeExitMs = -Infinity, triggers } = unit;
  const runMs = activeExitMs - (activeEnterMs ?? Infinity);
  const hasExited = exitCode === 0 && execMainCode === CLD_EXITED && runMs >= 0 && runMs < AT_ONCE_MS;
  return hasExited && !isUp(unit) && !triggers && ['simple', 'exec', 'idle', CONTAINER_TYPE].includes(type);
};

/** Whether systemd dropped the job because a required unit did not start. */
export const failedOnDependency = (end: JobEnd | undefined): boolean => end?.result === 'dependency';

export const hasJob = ({ job = 0 }: UnitFacts): boolean => job > 0;

/** Whether the unit is inactive as intended, waiting for its timer, socket or path to start it. */
export const awaitsActivation = ({ active, triggers = [] }: UnitFacts): boolean =>
  active === 'inactive' && triggers.some(isTriggerActive);

/**
 * Returns the repeating timer that will never start the unit again: it has no next elapse, or waits for the end of a
 * unit that remains active. A timer is not stalled while the unit works, or while another timer is due to start it.
 */
export const stalledTimer = (unit: UnitFacts): TriggerUnit | undefined => {
  const { triggers = [] } = unit;
  if (unit.sub === 'exited') return triggers.find(({ repeatingSub }) => repeatingSub === 'running');
  if (
    !awaitsActivation(unit) ||
    hasJob(unit) ||
    triggers.some((trigger) => trigger.nextMs ?? trigger.nextDate)
  )
    return undefined;
  return triggers.find(({ repeatingSub }) => repeatingSub === 'elapsed');
};

/** Whether the main process was killed or failed, while `ExitType=cgroup` or `RemainAfterExit=` keeps the unit up. */
export const hasLostMainProcess = (unit: UnitFacts): boolean => {
  const { type, mainPid, execMainCode = 0 } = unit;
  const hasEndedBadly = execMainCode > CLD_EXITED || (execMainCode === CLD_EXITED && !hasSucceeded(unit));
  return isRunning(unit) && type !== 'oneshot' && mainPid === undefined && hasEndedBadly;
};

/** Whether a daemon runs in the unit, and systemd does not know its main process, as with an init script. */
export const isUntrackedDaemon = (unit: UnitFacts): boolean =>
  hasProcesses(unit) && unit.type === 'forking' && unit.mainPid === undefined;

/** Whether the unit is a triggered one-shot job, such as a backup or a certificate renewal. */
export const isTriggeredOneshot = ({ type, triggers }: UnitFacts): boolean =>
  type === 'oneshot' && triggers !== undefined;

/** Whether the unit is a timer's job. A job without `Type=oneshot` is recognised only while it is inactive. */
export const isRunnableJob = (unit: UnitFacts): boolean =>
  isTriggeredOneshot(unit) ||
  (awaitsActivation(unit) && (unit.triggers ?? []).some((trigger) => trigger.unit.endsWith('.timer')));

/**
 * Whether the unit is inactive without a fault, and nothing will start it. From systemd 254 on, a unit is also briefly
 * inactive (`dead-before-auto-restart`) during an automatic restart.
 */
export const isIdle = (unit: UnitFacts): boolean =>
  unit.active === 'inactive' && !hasJob(unit) && !awaitsAutoRestart(unit) && !awaitsActivation(unit);

/** Whether systemd has unloaded this stopped, disabled template instance. That is no fault while others run. */
export const isUnloadedAndIdle = (unit: UnitFacts): boolean => unit.load === 'unloaded' && isIdle(unit);

/** The units of a service without those that systemd has forgotten; all of them if it has forgotten all. */
export const withoutUnloadedUnits = (units: readonly UnitFacts[]): readonly UnitFacts[] => {
  const loadedUnits = units.filter((unit) => !isUnloadedAndIdle(unit));
  return loadedUnits.length === 0 ? units : loadedUnits;
};

/** Whether the unit is down, and systemd will not start it, as after a stop that a dependency propagated. */
export const isDownForGood = (unit: UnitFacts): boolean =>
  isIdle(unit) || (unit.active === 'failed' && !hasJob(unit));

/** From this many automatic restarts on, another attempt does not count as a start: the verdict would flicker. */
export const RESTARTS_TO_LOOP = 2;

/** Whether systemd has restarted the unit repeatedly, so that being up now does not show that it stays up. */
export const isInRestartLoop = (unit: UnitFacts): boolean => (unit.restarts ?? 0) >= RESTARTS_TO_LOOP;

/** Whether the unit is in a crash loop. It then counts as down even while up, unless it works for a while each time. */
export const isCrashing = ({ active, crashes }: UnitFacts): boolean =>
  active !== 'failed' && (crashes?.count ?? 0) >= RESTARTS_TO_LOOP && !crashes?.isPaused;

/** The unit starts once more, after it has failed repeatedly. */
export const isRetrying = (unit: UnitFacts): boolean =>
  unit.active === 'activating' && !isInRestartDelay(unit) && isInRestartLoop(unit) && !unit.exitsCleanly;

/** systemd is running the unit's command again by itself, because the previous attempt has failed. */
export const isInAutomaticAttempt = (unit: UnitFacts | undefined): unit is UnitFacts =>
  unit !== undefined && runsMainCommand(unit) && (unit.restarts ?? 0) > 0;

/** The unit failed repeatedly, and its next attempt waits for the units in After=, which may fail as well. */
export const isRetryWaitingForUnits = (unit: UnitFacts): boolean =>
  unit.active === 'inactive' &&
  hasJob(unit) &&
  isInRestartLoop(unit) &&
  !['success', ''].includes(unit.result);

/** The unit failed, or it is in a series of failing attempts. */
export const isFailing = (unit: UnitFacts): boolean =>
  unit.active === 'failed' ||
  isCrashing(unit) ||
  (isInRestartDelay(unit) && !unit.exitsCleanly) ||
  isRetrying(unit) ||
  isRetryWaitingForUnits(unit);

/**
 * Whether the unit is enabled, but systemd never tried to start it in this boot. systemd drops a start job to break an
 * ordering cycle. A unit that was enabled after the boot looks the same.
 */
export const wasStartJobDropped = (unit: UnitFacts): boolean =>
  isIdle(unit) &&
  unit.unitFile === 'enabled' &&
  [unit.inactiveExitMs, unit.activeEnterMs, unit.inactiveEnterMs, unit.conditionMs].every((ms) => !ms);

/** Whether the unit is down, and waiting will not help: nothing starts it, or the next attempt would fail again. */
export const staysDown = (unit: UnitFacts): boolean => isDownForGood(unit) || isFailing(unit);

/** Whether the unit is in a transition, or has one queued. */
export const mayChange = (unit: UnitFacts): boolean =>
  hasJob(unit) || awaitsAutoRestart(unit) || !(isRunning(unit) || isInactive(unit) || hasFailed(unit));

/** Whether the unit is inactive or failing. systemd may still start it. */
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
export const unmetConditionOf = (
  unit: UnitFacts,
  conditions: UnmetConditions | undefined,
): string | undefined => (skippedBy(unit) === undefined ? undefined : conditions?.get(unit.unit));

/** A oneshot without `RemainAfterExit=` that has completed: it is never `active`. */
const hasRun = (unit: UnitFacts): boolean =>
  unit.type === 'oneshot' &&
  unit.active === 'inactive' &&
  unit.activeEnterMs === undefined &&
  unit.result === 'success' &&
  unit.execMainCode === CLD_EXITED &&
  wasExitAccepted(unit);

/**
 * The unit is inactive although its last start succeeded: it has done its work, or an unmet `Condition…=` says that
 * there is none. systemd then starts what requires it. An unmet `Assert…=` is a failure.
 */
export const isStartDone = (unit: UnitFacts): boolean => {
  const skipReason = skippedBy(unit);
  return skipReason === undefined ? hasRun(unit) : skipReason === 'condition';
};

/** A boot counts as over after this time, because one hanging job can keep systemd "starting" for ever, ms. */
export const BOOT_MAX_MS = 900_000;

const AFTER_BOOT_STATES: ReadonlySet<string> = new Set(['running', 'degraded', 'maintenance', 'stopping']);

/** Whether the boot has finished. If systemd reports no system state, that is when no job is queued any more. */
export const isBootOver = (snapshot: NodeUnits): boolean =>
  snapshot.systemState === undefined
    ? snapshot.units.every((unit) => !hasJob(unit) || isTriggeredOneshot(unit))
    : AFTER_BOOT_STATES.has(snapshot.systemState);

/**
 * A snapshot older than this is not used, ms. The limit is generous because systemd is polled less often than
 * endpoints, and over a connection that reconnects with backoff.
 */
export const SNAPSHOT_FRESH_MS = 45_000;

/** The snapshot, or undefined when it is too old to use. */
export const snapshotIfFresh = (snapshot: NodeUnits | undefined, nowMs: number): NodeUnits | undefined =>
  snapshot === undefined || nowMs - snapshot.atMs > SNAPSHOT_FRESH_MS ? undefined : snapshot;

/** Time from `sinceMs` (node's monotonic clock) to `nowMs` (our clock), ms; undefined if either is unknown. */
export const elapsedOnNode = (
  snapshot: NodeUnits,
  sinceMs: number | undefined,
  nowMs: number,
): number | undefined =>
  snapshot.monotonicMs === undefined || sinceMs === undefined || sinceMs <= 0
    ? undefined
    : Math.max(0, snapshot.monotonicMs + (nowMs - snapshot.atMs) - sinceMs);

/** A soft reboot counts as a boot. */
export const isNewBoot = (current: NodeUnits, previous: NodeUnits | undefined): boolean =>
  current.bootId !== previous?.bootId || (current.softReboots ?? 0) > (previous?.softReboots ?? 0);

type SystemState = Pick<NodeUnits, 'systemState'>;

export const isSystemBooting = ({ systemState }: SystemState): boolean =>
  systemState === 'initializing' || systemState === 'starting';

/** The boot is over, and no unit has failed. */
export const isSystemFaultless = ({ systemState }: SystemState): boolean => systemState === 'running';

/** The boot is over, and the node is neither in rescue mode nor shutting down. */
export const isSystemUp = ({ systemState }: SystemState): boolean =>
  systemState === 'running' || systemState === 'degraded';

/** Whether some unit has failed, watched or not. */
export const isSystemDegraded = ({ systemState }: SystemState): boolean => systemState === 'degraded';

export const isInRescueMode = ({ systemState }: SystemState): boolean => systemState === 'maintenance';

export const isSystemStopping = ({ systemState }: SystemState): boolean => systemState === 'stopping';

/**
 * Whether the unit is marked failed only because it was asked to stop. Many programs exit with an error when a shutdown
 * stops them.
 */
export const failedOnRequest = (unit: UnitFacts, snapshot: SystemState | undefined): boolean =>
  exitedOnSignal('SIGTERM', unit) || (hasFailed(unit) && isSystemStopping(snapshot ?? {}));

/** Resolves aliases to the real unit names, which are those that the journal uses. */
export const resolveUnitAliases = (
  snapshot: Pick<NodeUnits, 'units'> | undefined,
  names: readonly UnitName[],
): readonly UnitName[] => names.map((name) => unitIn(snapshot, name)?.id ?? name);

/** Replaces the real unit name in a record, such as a journal line, by the alias under which the unit is watched. */
export const withWatchedAlias = <T extends { readonly unit?: UnitName }>(
  snapshot: Pick<NodeUnits, 'units'> | undefined,
  record: T,
): T => {
  const alias = snapshot?.units.find(({ id }) => id !== undefined && id === record.unit);
  return alias === undefined ? record : { ...record, unit: alias.unit };
};

export const unitIn = (
  snapshot: Pick<NodeUnits, 'units'> | undefined,
  name: UnitName,
): UnitFacts | undefined => snapshot?.units.find(({ unit }) => unit === name);

/** Whether the unit is a container that may have been meant to run once, and has exited with 0. */
export const isFinishedOneOff = (unit: UnitFacts): boolean =>
  unit.container?.mayBeOneOff === true && isInactive(unit) && unit.exitCode === 0;

/** Whether systemd is executing the job, which then waits for no other. */
export const isRunningJob = ({ state }: QueuedJob): boolean => state === 'running';
