/**
 * The end conditions of the actions that start, restart or reload units. A service must be running and pass its health
 * checks for a while; a one-shot unit must finish a new run.
 *
 * A status has an `outcome` and the flag `isFinal`. `REACHED` and `failed(…)` are final. `pending(outcome, …)` keeps
 * waiting, and its outcome applies only if the time runs out. `NO_DATA` is pending with the outcome `unknown`.
 * `hasJob` refers to systemd's job queue, whereas `plan.isJob` and `service.job` mark a unit that runs and then ends.
 */

import { recordToShow } from '../../logs/deciding-line.ts';
import { messageOf } from '../../logs/message.ts';
import { isJournalLive, runLog } from '../../logs/runs.ts';
import { unitLabel, unitsSummary } from '../../model/actions/action-name.ts';
import { isNonBlockingVerb } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { isSshUp } from '../../model/lookup.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { formatAge, formatElapsed } from '../../model/text/durations.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { topologyAt } from '../../model/topology/shared-unit-names.ts';
import type { UnitName } from '../../model/topology.ts';
import {
  awaitsActivation,
  awaitsAutoRestart,
  hasJob,
  hasSucceeded,
  isActivating,
  isInactive,
  isNewBoot,
  isRunning,
  isStartDone,
  isTriggeredOneshot,
  isUp,
} from '../../model/unit-state.ts';
import { commandTimeoutMs, recoveryTimeoutMs } from '../run/runner-options.ts';
import {
  failed,
  type Goal,
  type GoalEvidence,
  NO_DATA,
  pending,
  REACHED,
  type SentAction,
  succeeded,
  type UnitStatus,
} from './goal.ts';
import { reportsFailedReload } from './regression.ts';
import { healthStatus, isNewRun, readableUnitIn, runStatus, splitBrainText } from './unit-status.ts';

/** The log line that explains a failure may arrive this long after the run has ended. */
const LOG_DELAY_MS = 1500;

/** Formats a duration for an outcome: "<1 s", "6 s", "2 min". */
export const durationText = (ms: number): string =>
  ms < 500 ? '<1 s' : formatAge(Math.round(ms / 1000) * 1000);

const serviceOf = ({ options, plan }: SentAction, unit: UnitName) =>
  serviceByUnit(topologyAt(options, plan.target.node), unit);

/**
 * Whether a success must be confirmed by a new systemd snapshot. If no snapshot can come, the health checks of a single
 * instance decide, provided that systemctl waited for the job.
 */
const awaitsSnapshot = ({ plan, snapshotBefore }: SentAction, cluster: Cluster, name: UnitName): boolean =>
  plan.target.kind === 'node' ||
  isNonBlockingVerb(plan.verb) ||
  (readableUnitIn(snapshotBefore, name) !== undefined && isSshUp(cluster, plan.target.node));

/** Combines the unit's state in systemd with the `health` of its service, which is undefined if it belongs to none. */
const startedUnitStatus = (
  action: SentAction,
  unit: UnitFacts,
  health: UnitStatus | undefined,
): UnitStatus => {
  const { plan, snapshotBefore } = action;
  const service = serviceOf(action, unit.unit);
  const previous = readableUnitIn(snapshotBefore, unit.unit);
  const isRestart = plan.verb === 'restart' || plan.verb === 'rerun';
  // Only a restart replaces the run of a unit that was already up.
  const keepsRun = !isRestart && isRunning(previous);
  const run = runStatus(action, unit, keepsRun || isNewRun(unit, previous));
  // A first-boot step whose condition is not met has usually done its work earlier.
  if (service === undefined && run.isFinal && isStartDone(unit)) return REACHED;
  // A unit that was started before its dependencies were ready may succeed at systemd's next attempt.
  if (!run.isFinal || awaitsAutoRestart(unit)) return pending('not-healthy', run.detail);
  if (run.outcome !== 'succeeded' || health === undefined) return run;
  if (isRunning(unit) || service?.job || awaitsActivation(unit)) return health;
  return isUp(unit) ? pending('not-healthy', unit.active) : failed('stopped again');
};

/**
 * Requires that all `units` run, and that the services among them stay healthy. `successText` begins the message, as in
 * "recovered" + " in 6 s".
 */
export const healthGoal = (action: SentAction, units: readonly UnitName[], successText: string): Goal => {
  const { options, plan } = action;
  const services = units.flatMap((unit) => serviceOf(action, unit)?.name ?? []);
  const statusOf: Goal['statusOf'] = (name, { cluster, snapshot, sinceMs }) => {
    const service = serviceOf(action, name);
    const health = service && healthStatus(cluster, service.name, plan.target.node, sinceMs);
    const unit = readableUnitIn(snapshot, name);
    if (unit !== undefined) return startedUnitStatus(action, unit, health);
    // Without new data from systemd, the health checks can always show a problem, but not always prove a success.
    if (health === undefined) return NO_DATA;
    const needsSnapshot = units.length > 1 || awaitsSnapshot(action, cluster, name);
    return needsSnapshot && health.outcome === 'succeeded' ? NO_DATA : health;
  };
  return {
    units,
    statusOf,
    showsEffect: (current, previous) =>
      current.active !== (previous?.active ?? 'inactive') || isNewRun(current, previous),
    timeoutMs: recoveryTimeoutMs(options, plan),
    stableMs: options.stableMs(services),
    conclude: (tookMs, { cluster }) =>
      succeeded(`${successText} in ${durationText(tookMs)}${splitBrainText(cluster, services)}`),
  };
};

/** The value of `ExecMainCode` for a process that exited, as opposed to one that a signal killed. */
const CLD_EXITED = 1;

/** Returns the status of a unit that shows no run since the command. */
const statusWithoutNewRun = (action: SentAction, unit: UnitFacts): UnitStatus => {
  const hasStarted = false;
  const run = runStatus(action, unit, hasStarted);
  if (run.outcome !== 'failed') return run;
  // systemd unloads a one-shot unit that no other unit refers to as soon as it has succeeded.
  const wasUnloaded = serviceOf(action, unit.unit)?.job && isInactive(unit) && !unit.stateChangeMs;
  if (!wasUnloaded) return run;
  const detail = 'it has not failed again, and systemd no longer lists its run';
  return isNonBlockingVerb(action.plan.verb) ? { outcome: 'unknown', isFinal: true, detail } : REACHED;
};

/** Requires a new run of the plan's only unit. If the unit is a long-running service, it must then stay healthy. */
const newRunGoal = (action: SentAction): Goal => {
  const { options, plan, snapshotBefore } = action;
  const { node } = plan.target;
  const previous = readableUnitIn(snapshotBefore, plan.unit);
  let failedAtMs: number | undefined;
  /** Whether the run is still in progress. A job without `Type=oneshot` is active, not activating, meanwhile. */
  const isWorking = (unit: UnitFacts): boolean =>
    isActivating(unit) || (plan.isJob === true && unit.type !== 'oneshot' && isUp(unit));

  /** Adds the log line that explains a failed run, and waits briefly for that line if it has not arrived yet. */
  const withLogLine = (failure: UnitStatus, unit: UnitFacts, { facts }: Cluster): UnitStatus => {
    const record = recordToShow(unit, runLog(facts, node, new Map([[unit.unit, unit.invocation ?? '']])));
    if (record !== undefined) return failed(`${failure.detail}; last log: ${messageOf(record.text)}`);
    failedAtMs ??= options.clock.monotonic();
    const mayLogStillArrive = options.clock.monotonic() - failedAtMs < LOG_DELAY_MS;
    return mayLogStillArrive && isJournalLive(facts, node) ? pending('failed', failure.detail) : failure;
  };

  const statusOf = (name: UnitName, { cluster, snapshot }: GoalEvidence): UnitStatus => {
    const unit = readableUnitIn(snapshot, name);
    if (unit === undefined) return NO_DATA;
    const hasStarted = isNewRun(unit, previous);
    if (!hasStarted) return statusWithoutNewRun(action, unit);
    const run = runStatus(action, unit, hasStarted);
    // The job of a timer, such as a backup, may take hours. Unless its end is awaited, having started is a success.
    if ((plan.isJob || isTriggeredOneshot(unit)) && run.outcome !== 'failed' && isWorking(unit))
      return {
        ...pending('succeeded', run.isFinal ? 'running' : run.detail),
        suspendsTimeout: action.awaitsJobEnd,
      };
    if (plan.isJob && isInactive(unit) && !hasJob(unit) && hasSucceeded(unit)) return REACHED;
    return run.outcome === 'failed' ? withLogLine(run, unit, cluster) : run;
  };

  const conclude: Goal['conclude'] = (tookMs, { snapshot }) => {
    const unit = readableUnitIn(snapshot, plan.unit);
    if (unit !== undefined && isWorking(unit))
      return succeeded(`started; still running after ${formatElapsed(tookMs)}`);
    if (unit !== undefined && plan.target.kind !== 'step' && isUp(unit) && !isTriggeredOneshot(unit))
      return healthGoal(action, plan.units, plan.verb === 'start' ? 'up' : 'recovered');
    const exitText =
      unit?.execMainCode === CLD_EXITED && unit.exitCode !== undefined ? `, exit ${unit.exitCode}` : '';
    return succeeded(`done in ${durationText(tookMs)}${exitText}`);
  };
  const timeoutMs = commandTimeoutMs(options, plan);
  return { units: [plan.unit], statusOf, showsEffect: isNewRun, timeoutMs, conclude };
};

/** The goal of a start, a restart or a rerun, which depends on how many units it is about, and of which kind. */
export const startGoal = (action: SentAction): Goal => {
  const { options, plan, snapshotBefore } = action;
  const { verb, target, units, starts, propagatesTo } = plan;
  const isStart = verb === 'start';
  if (target.kind === 'node' || units.length > 1 || starts.length > 0) {
    const allUnits = [...units, ...(isStart ? starts : propagatesTo)];
    const names = unitsSummary(topologyAt(options, target.node), allUnits);
    return healthGoal(action, allUnits, `${isStart ? 'started' : 'restarted'} ${names}`);
  }
  const unit = readableUnitIn(snapshotBefore, plan.unit);
  const isJob = unit !== undefined && (isTriggeredOneshot(unit) || serviceOf(action, plan.unit)?.job);
  if (verb === 'rerun' || target.kind === 'step' || isJob) return newRunGoal(action);
  return healthGoal(action, units, isStart ? 'up' : 'recovered');
};

/**
 * Requires that the reloaded units stay healthy, keep their run and report no error. The best result is `unverified`,
 * because `ExecReload=` often only sends a signal, which the service may ignore. The runner then looks for proof in the
 * service's processes and log.
 */
export const reloadGoal = (action: SentAction): Goal => ({
  ...healthGoal(action, action.plan.units, 'reloaded'),
  conclude: (_, { snapshot }) => {
    for (const unit of action.plan.units.flatMap((name) => readableUnitIn(snapshot, name) ?? [])) {
      const name = unitLabel(unit.unit);
      if (unit.hasFailedReload) return { outcome: 'failed', message: `the reload of ${name} has failed` };
      if (reportsFailedReload(unit.statusText))
        return { outcome: 'failed', message: `the reload has failed; ${name} reports: ${unit.statusText}` };
      if (isNewRun(unit, readableUnitIn(action.snapshotBefore, unit.unit)))
        return { outcome: 'failed', message: `${name} ended after the reload, and was started again` };
    }
    return {
      outcome: 'unverified',
      message: 'reload sent, but its effect could not be verified; still healthy',
    };
  },
});

/**
 * After a custom command, the services that ran before must be healthy again. After one that reboots, the node
 * must also have a new boot id. The command's other effects are unknown, so only its own timeout ends the wait.
 */
export const customCommandGoal = (action: SentAction): Goal => {
  const { plan, snapshotBefore } = action;
  const { node } = plan.target;
  const { reboots = false, timeoutMs = 0 } = plan.customCommand ?? {};
  const units = [...plan.units, ...plan.propagatesTo].filter(
    (unit) => serviceOf(action, unit) && isRunning(readableUnitIn(snapshotBefore, unit)),
  );
  // The success text is empty because `conclude` is replaced below.
  const health = healthGoal(action, units, '');
  const successText = reboots ? 'rebooted' : 'exit 0';
  return {
    ...health,
    // The node itself is listed, because there may be no service to wait for.
    units: [node, ...units],
    statusOf: (name, observed) => {
      const { snapshot } = observed;
      const awaitsBoot = reboots && (snapshot?.bootId === undefined || !isNewBoot(snapshot, snapshotBefore));
      if (name === node) return awaitsBoot ? pending('timeout', 'no new boot yet') : REACHED;
      // Until the node is back, it alone is reported as pending.
      if (awaitsBoot) return REACHED;
      const status = health.statusOf(name, observed);
      // No failure is final, because the service may still recover before the timeout.
      return status.outcome === 'succeeded' ? status : { ...status, outcome: 'not-healthy', isFinal: false };
    },
    timeoutMs,
    conclude: (tookMs) =>
      succeeded(units.length === 0 ? successText : `${successText}, healthy after ${durationText(tookMs)}`),
  };
};
