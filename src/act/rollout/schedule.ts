/**
 * Runs the steps of one rollout. Whenever the cluster or the rollout changes, the scheduler decides which step is due,
 * and starts it once the health gate is open. An ordinary rollout goes batch by batch and stops at its first failure. A
 * fix runs the steps that the cluster still needs, and continues after a failed step that interrupted no running unit.
 */

import type { Action, ActionTarget, Plan } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { isGoodOutcome } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { Rollout, RolloutStep } from '../../model/rollout.ts';
import { formatAge } from '../../model/text/durations.ts';
import { requestCostText } from '../outcome/request-cost.ts';
import { awaitsRequests } from '../outcome/requests.ts';
import { type Moment, settle, type Waiting, waiting } from '../outcome/settle.ts';
import { isCanaryBatch } from '../plan/canary.ts';
import { stopsNoRunningUnit } from '../plan/conflicts.ts';
import { hasWorkingPeers } from '../plan/drains.ts';
import { RECOVERING, stepLabel } from '../plan/rollout-text.ts';
import type { ExecuteOptions, Runner } from '../run/run.ts';
import type { RunnerOptions } from '../run/runner-options.ts';
import { dueFixStep, fixBaseline, fixStepObstacle, hasOutageEnded, isRecovering } from './fix.ts';
import { type Baseline, baselineOf, handoverObjection, whyGateIsClosed } from './health-gate.ts';
import { inRolloutOrder, roleOf } from './order.ts';
import { inheritedSteps, type ProvedStep, provedStep, relapseText, watchedDuring } from './relapse.ts';
import { doneSummary, failedSummary, notFixedText, skippedStepsText, stoppedSummary } from './summary.ts';

/** After its last step, a fix waits this long for the health checks to follow, unless it sees something recover. */
const SETTLE_MS = 15_000;
/** A start that takes longer than this may be waiting for a later step of the fix, which may then begin beside it. */
const OVERTAKE_AFTER_MS = 10_000;

export type SchedulerOptions = Pick<RunnerOptions, 'cluster' | 'subscribe' | 'pollNow' | 'clock'> & {
  readonly runner: Pick<Runner, 'execute' | 'objections' | 'retract'>;
  /** Receives the rollout after every change. */
  readonly onRollout: (rollout: Rollout) => void;
};

type Ending = Pick<Rollout, 'state' | 'message'>;

/** A step to start, or the rollout's end. Undefined keeps waiting with extra polls, and `Waiting` without them. */
type Decision = Plan | Ending | Waiting | undefined;

/** How long one wait had lasted at the last sign of a recovery, and when the gate was first closed, ms. */
type WaitTimes = { lastRecoveryAtMs: number; gateClosedAtMs?: number };

const isEnding = (decision: Plan | Ending): decision is Ending => 'state' in decision;
const isWaiting = ({ state }: RolloutStep): boolean => state === 'waiting';
const isRunning = ({ state }: RolloutStep): boolean => state === 'running';
const isStepOf = (step: { readonly plan: Plan }, { target }: Plan): boolean =>
  targetName(step.plan.target) === targetName(target);

/**
 * Returns the steps that have not begun, in the order in which they would run now. Leadership moves during a rollout,
 * so the order is worked out again between two batches.
 */
const waitingSteps = (cluster: Cluster, { plan, steps }: Rollout): readonly RolloutStep[] => {
  const unstarted = steps.filter(isWaiting);
  if (plan.verb === 'fix')
    return plan.steps.flatMap((plannedStep) => unstarted.filter((step) => isStepOf(step, plannedStep.plan)));
  const isWithinBatch = steps.some(isRunning) || (steps.length - unstarted.length) % plan.batch !== 0;
  if (isWithinBatch) return unstarted;
  const withRoles = unstarted.map((step) => ({ ...step, role: roleOf(cluster, step.plan) }));
  if (!plan.gated) return withRoles;
  const confirmedOrder =
    unstarted.length === steps.length ? steps.map((step) => targetName(step.plan.target)) : undefined;
  // The losses have decided the confirmed order already. That of a step includes the earlier steps of its batch.
  return inRolloutOrder(cluster, withRoles, (step) => ({ ...step.plan, loss: undefined }), confirmedOrder);
};

/** Returns the steps that may begin now. systemd has one job queue, so a node gets one action at a time. */
const dueSteps = (
  cluster: Cluster,
  rollout: Rollout,
  mayAwaitLaterStep?: (plan: Plan) => boolean,
): readonly Plan[] => {
  const { plan, steps } = rollout;
  const running = steps.filter(isRunning);
  const unstarted = waitingSteps(cluster, rollout);
  if (plan.verb === 'fix') {
    const fixStep = dueFixStep(cluster, unstarted, running, mayAwaitLaterStep);
    return fixStep === undefined ? [] : [fixStep];
  }
  const batchSize = plan.gated ? plan.batch : steps.length;
  const startedInBatch = (steps.length - unstarted.length) % batchSize;
  if (startedInBatch === 0 && running.length > 0) return [];
  return unstarted
    .slice(0, batchSize - startedInBatch)
    .map((step) => step.plan)
    .filter(({ target }) => running.every((step) => step.plan.target.node !== target.node));
};

/** Whether the batch of the step with this number, counted from 1, is a canary. The order may have changed by now. */
const isCanary = (cluster: Cluster, { plan, steps }: Rollout, stepNumber: number): boolean => {
  const plans = steps.map((step) => step.plan);
  const start = Math.floor((stepNumber - 1) / plan.batch) * plan.batch;
  const end = start + plan.batch;
  const position = {
    earlier: plans.slice(0, start),
    batch: plans.slice(start, end),
    later: plans.slice(end),
  };
  return isCanaryBatch(cluster, position);
};

/** Whether a requested pause applies. After the last step of an ordinary rollout there is nothing to pause. */
const mustPause = (rollout: Rollout): boolean =>
  rollout.pendingRequest === 'pause' && (rollout.plan.verb === 'fix' || rollout.steps.some(isWaiting));

export type Scheduler = ReturnType<typeof createScheduler>;

/** Creates the scheduler for `initial`, a rollout whose steps all wait. Nothing happens until `run` is called. */
export const createScheduler = (options: SchedulerOptions, initial: Rollout, request: ExecuteOptions) => {
  const { clock } = options;
  const { plan } = initial;
  const isFix = plan.verb === 'fix';
  const clusterBefore = options.cluster();
  let rollout = initial;
  /** Aborted when a step ends or the operator intervenes, so that the current wait starts over. */
  let interruption = new AbortController();
  /** Aborted with the rollout, which then does not wait for the end of a timer's job. */
  const rolloutAbort = new AbortController();
  /** Aborted only when the operator ends the rollout, which then waits neither for a canary nor for a fix's start. */
  const operatorAbort = new AbortController();
  let provedSteps = inheritedSteps(clusterBefore, plan);
  /** The steps that have lost their success, and the ids of those whose servers may still have to be drained. */
  let retractedActions: readonly Action[] = [];
  const retractingIds = new Set<string>();
  /** When each step of a fix that stops no running unit began, by the name of its target. */
  const startTimesMs = new Map<string, number>();
  const mayAwaitLaterStep = ({ target }: Plan): boolean =>
    clock.activeMs() - (startTimesMs.get(targetName(target)) ?? Infinity) >= OVERTAKE_AFTER_MS;
  let baseline = isFix ? fixBaseline(options.cluster(), plan) : baselineOf(options.cluster());
  /** The wall time at which the last step ended; undefined before that. The gate counts only later polls. */
  let lastEndMs: number | undefined;
  /** The wall time since which all ended steps have been in service. The gate counts only later requests. */
  let servesSinceMs = 0;
  /** The targets that have succeeded since the gate was last open. */
  let succeededTargets: readonly ActionTarget[] = [];
  /** A step has failed or was cancelled, and no further step may begin. */
  let hasFatalFailure = false;
  /** A step of a rollout without health gates has failed, which skips only the other steps of its node. */
  let hasFailedNode = false;

  const updateRollout = (fields: Partial<Rollout>): void => {
    rollout = { ...rollout, ...fields };
    options.onRollout(rollout);
  };
  const updateStep = (stepPlan: Plan, fields: Partial<RolloutStep>): void =>
    updateRollout({
      steps: rollout.steps.map((step) => (isStepOf(step, stepPlan) ? { ...step, ...fields } : step)),
    });
  const report = (state: Rollout['state'], message: string): void => {
    if (rollout.state !== state || rollout.message !== message) updateRollout({ state, message });
  };
  /** A fix is left out, because its requests fail in the outage that it repairs. */
  const withRequestCost = (summary: string): string => {
    const plans = rollout.steps.map((step) => step.plan);
    const cost = isFix ? undefined : requestCostText(clusterBefore, options.cluster(), plans, true);
    return cost === undefined ? summary : `${summary}; ${cost}`;
  };
  const stoppedEnding = (reason: string): Ending => ({
    state: 'stopped',
    message: stoppedSummary(reason, rollout),
  });

  const doneEnding = (): Ending => ({
    state: 'done',
    message: withRequestCost(doneSummary(rollout, options.cluster())),
  });

  /** Marks the step as running, and moves it ahead of the waiting ones. Returns its number, counted from 1. */
  const markRunning = (step: Plan, cluster: Cluster): number => {
    const startedSteps = rollout.steps.filter((other) => !isWaiting(other));
    const unstarted = waitingSteps(cluster, rollout);
    const index = unstarted.findIndex((other) => isStepOf(other, step));
    const starting = unstarted
      .slice(index, index + 1)
      .map((other): RolloutStep => ({ ...other, state: 'running' }));
    updateRollout({
      state: 'running',
      message: isFix ? skippedStepsText(rollout, unstarted.slice(0, index), cluster) : '',
      steps: [...startedSteps, ...starting, ...unstarted.toSpliced(index, 1)],
    });
    return startedSteps.length + 1;
  };

  const skipStepsOn = (node: NodeName): void => {
    for (const step of rollout.steps.filter(isWaiting)) {
      if (step.plan.target.node === node) updateStep(step.plan, { state: 'skipped' });
    }
  };

  const requestFor = (step: Plan, stepNumber: number, isNonDisruptiveFix: boolean): ExecuteOptions => ({
    ...request,
    awaitsJobEnd: step.isJob && plan.gated && !isFix ? rolloutAbort.signal : undefined,
    signal: isNonDisruptiveFix ? operatorAbort.signal : undefined,
    canary:
      plan.canaryMs && isCanary(options.cluster(), rollout, stepNumber)
        ? { ms: plan.canaryMs, signal: operatorAbort.signal }
        : undefined,
    // Missing readings were accepted for the moment of the confirmation, and not for a later interruption.
    uncheckedNodes: isNonDisruptiveFix || stepNumber <= plan.batch ? request.uncheckedNodes : undefined,
  });

  /** Runs one step, records what its result means for the rollout, and makes the scheduler decide again. */
  const runStep = async (step: Plan): Promise<void> => {
    const cluster = options.cluster();
    const isNonDisruptiveFix = isFix && stopsNoRunningUnit(cluster, step);
    const stepNumber = markRunning(step, cluster);
    const part = { rollout: rollout.id, step: stepNumber, of: rollout.steps.length };
    if (isNonDisruptiveFix) startTimesMs.set(targetName(step.target), clock.activeMs());
    const stepRequest = requestFor(step, stepNumber, isNonDisruptiveFix);
    provedSteps = provedSteps.map((proved) => watchedDuring(proved, step));
    const action = await options.runner.execute(step, { ...stepRequest, part });
    lastEndMs = clock.now();
    servesSinceMs = Math.max(servesSinceMs, action.servesSinceMs ?? lastEndMs);
    if (isGoodOutcome(action.outcome)) {
      succeededTargets = [...succeededTargets, step.target];
      if (!isFix) provedSteps = [...provedSteps, provedStep(options.cluster(), action)];
      baseline = baselineOf(options.cluster(), baseline, succeededTargets);
    } else if (!plan.gated && !isFix && action.outcome !== 'cancelled') {
      // Without gates, the steps on other nodes do not depend on this one.
      hasFailedNode = true;
      skipStepsOn(step.target.node);
    } else {
      // An abort ends the wait for a timer's job or a start, which is no failure of that step.
      const wasWaitAborted = (stepRequest.awaitsJobEnd ?? stepRequest.signal)?.aborted;
      const mayFixContinue = isNonDisruptiveFix && action.outcome !== 'cancelled';
      if (!wasWaitAborted && !mayFixContinue) hasFatalFailure = true;
    }
    interruption.abort();
    updateStep(step, { state: 'ended', action });
  };

  /** Resolves when a failed instance may leave its balancer: when a peer works, or no step can still bring one back. */
  const awaitStandIn = (failedPlan: Plan): Promise<unknown> =>
    settle({ ...options, signal: new AbortController().signal }, () => {
      const running = rollout.steps.filter(isRunning);
      return running.length === 0 || hasWorkingPeers(options.cluster(), failedPlan, running) || waiting();
    });

  /** Withdraws the success of a step, in the rollout and in the audit log, and has its servers drained again. */
  const retract = async ({ action: succeeded }: ProvedStep, text: string): Promise<void> => {
    if (plan.gated) hasFatalFailure = true;
    else hasFailedNode = true;
    const { id, plan: stepPlan } = succeeded;
    const message = `it was healthy, but ${text}`;
    const failed: Action = {
      ...succeeded,
      outcome: 'not-healthy',
      message,
      storedMessage: undefined,
      stage: undefined,
    };
    retractingIds.add(id);
    updateStep(stepPlan, { action: failed });
    const action = await options.runner.retract(failed, request, () => awaitStandIn(stepPlan));
    retractingIds.delete(id);
    retractedActions = [...retractedActions, action];
    interruption.abort();
    updateStep(stepPlan, { action });
  };

  /** Retracts the steps whose services have failed since their success. Returns whether there are any. */
  const noteRelapses = (cluster: Cluster, isOverdue = false): boolean => {
    const scope = { before: clusterBefore, touchedNodes: touchedNodes(), isOverdue };
    const relapses = provedSteps.flatMap((proved) => {
      const text = relapseText(cluster, proved, scope);
      return text === undefined ? [] : { proved, text };
    });
    provedSteps = provedSteps.filter((step) => relapses.every(({ proved }) => proved !== step));
    for (const { proved, text } of relapses) void retract(proved, text);
    return relapses.length > 0;
  };

  const touchedNodes = (): ReadonlySet<NodeName> =>
    new Set([
      ...rollout.steps.filter((step) => !isWaiting(step)).map((step) => step.plan.target.node),
      ...(plan.finished ?? []).map(({ target }) => target.node),
    ]);

  /** Returns what the gate before the `duePlans` waits for; undefined if it is open. */
  const gateObjection = (
    cluster: Cluster,
    duePlans: readonly Plan[],
    sinceMs: number,
  ): string | undefined => {
    if (!plan.gated || lastEndMs === undefined) return undefined;
    // A step of a fix that stops nothing does not wait for votes, because it may be the one that brings them back.
    const isNonDisruptiveFix = isFix && duePlans.every((step) => stopsNoRunningUnit(cluster, step));
    const requiredState: Baseline = isNonDisruptiveFix
      ? { ...baseline, quorums: new Map(), healthy: new Set(), awaitedPrimaries: [] }
      : baseline;
    const nextNodes = duePlans.map(({ target }) => target.node);
    // `sinceMs` is the earlier one if the wall clock has been set back.
    const requestsSinceMs = Math.min(servesSinceMs, sinceMs);
    return (
      whyGateIsClosed(requiredState, cluster, sinceMs, touchedNodes(), nextNodes, requestsSinceMs) ??
      (isNonDisruptiveFix ? undefined : handoverObjection(cluster, succeededTargets, duePlans))
    );
  };

  /**
   * Polls every node that the gate depends on. On a busy host, the regular polls may not renew stale responses in time.
   */
  const pollNow = (): void => {
    const cluster = options.cluster();
    const voters = [...cluster.services.values()].flatMap(({ quorum }) => quorum?.members ?? []);
    const stale = [...cluster.instances.values()].flatMap(({ node, stale }) => (stale ? node : []));
    const nextNodes = (isFix ? plan.steps.map((step) => step.plan) : dueSteps(cluster, rollout)).map(
      ({ target }) => target.node,
    );
    for (const node of new Set([...voters, ...touchedNodes(), ...nextNodes, ...stale])) options.pollNow(node);
  };

  const reportPause = (cluster: Cluster): void => {
    const [nextStep] = waitingSteps(cluster, rollout);
    report('paused', nextStep ? `paused; ${stepLabel(plan, nextStep.plan.target)} next` : 'paused');
  };

  /** A fix without a due step waits for the outage to end, as long as the cluster shows signs of recovery. */
  const decideOnRecovery = (
    cluster: Cluster,
    sinceMs: number,
    waitedMs: number,
    wait: WaitTimes,
  ): Decision => {
    if (hasOutageEnded(cluster, rollout.steps, plan.ignoredSubjects)) return doneEnding();
    report('gate', RECOVERING);
    if (isRecovering(cluster) || awaitsRequests(cluster, sinceMs)) wait.lastRecoveryAtMs = waitedMs;
    const hasTimedOut = waitedMs - wait.lastRecoveryAtMs >= SETTLE_MS || waitedMs >= plan.gateMs;
    return hasTimedOut ? stoppedEnding(notFixedText(rollout, cluster)) : undefined;
  };

  /** Stops the rollout if the gate has been closed for too long. */
  const decideAtClosedGate = (objection: string, waitedMs: number, wait: WaitTimes): Decision => {
    report('gate', objection);
    wait.gateClosedAtMs ??= waitedMs;
    const hasTimedOut = waitedMs - wait.gateClosedAtMs >= plan.gateMs;
    if (!hasTimedOut || noteRelapses(options.cluster(), true)) return undefined;
    return stoppedEnding(`stopped after ${formatAge(plan.gateMs)} of ${objection}`);
  };

  const failedEnding = (): Ending => ({
    state: 'stopped',
    message: failedSummary(rollout, retractedActions),
  });

  const earlyEnding = (): Ending => {
    // The server of an abandoned step may be left drained, which only that step's result says.
    const hasAbandonedStep = rollout.steps.some(
      ({ action }) => action?.outcome === 'cancelled' && (!isFix || action.plan.drains !== undefined),
    );
    if (hasFatalFailure || hasAbandonedStep) return failedEnding();
    if (operatorAbort.signal.aborted) return stoppedEnding('aborted');
    return isFix || rollout.steps.some(isWaiting) ? stoppedEnding('interrupted') : endingAfterLastStep();
  };

  const endingAfterLastStep = (): Ending => (hasFailedNode ? failedEnding() : doneEnding());

  /** Decides what happens next. Only polls from the wall time `sinceMs` on can open the gate. */
  const decide = ({ sinceMs, waitedMs }: Moment, wait: WaitTimes): Decision => {
    const cluster = options.cluster();
    noteRelapses(cluster);
    const isPaused = mustPause(rollout);
    const mustStop = rollout.pendingRequest === 'abort' || hasFatalFailure;
    const duePlans = isPaused || mustStop ? [] : dueSteps(cluster, rollout, mayAwaitLaterStep);
    // A step that joins running ones needs no gate, and a stop or a pause waits until they have ended.
    if (rollout.steps.some(isRunning)) return duePlans[0] ?? waiting();
    if (retractingIds.size > 0) return waiting();
    if (mustStop) return earlyEnding();
    if (isPaused) {
      reportPause(cluster);
      return waiting();
    }
    if (isFix && duePlans.length === 0) return decideOnRecovery(cluster, sinceMs, waitedMs, wait);
    const objection = gateObjection(cluster, duePlans, sinceMs);
    if (objection !== undefined) return decideAtClosedGate(objection, waitedMs, wait);
    return duePlans[0] ?? endingAfterLastStep();
  };

  /** Waits until a step may begin or the rollout is over. Resolves with `cancelled` after an interruption. */
  const awaitDecision = (): Promise<Plan | Ending | 'cancelled'> => {
    const wait: WaitTimes = { lastRecoveryAtMs: 0 };
    const look = (moment: Moment) => decide(moment, wait) ?? waiting({ refresh: pollNow });
    return settle<Plan | Ending>({ ...options, signal: interruption.signal }, look, lastEndMs);
  };

  /** Ends the rollout. Steps that have not begun are marked as skipped. */
  const close = (ending: Ending): Rollout => {
    const steps = rollout.steps.map((step): RolloutStep => {
      if (!isWaiting(step)) return step;
      const skipReason = isFix ? fixStepObstacle(options.cluster(), step.plan) : undefined;
      return { ...step, state: 'skipped', ...(skipReason !== undefined && { skipReason }) };
    });
    updateRollout({ ...ending, steps, pendingRequest: undefined, endedAtMs: clock.now() });
    return rollout;
  };

  return {
    current: (): Rollout => rollout,
    close,
    /**
     * Passes on a request. A pause or an abort still waits for the steps that interrupt a unit. `interrupt` is an abort
     * that lets a canary and the starts of a fix finish, because nobody is left to put their servers back.
     */
    steer: (request: 'pause' | 'resume' | 'abort' | 'interrupt'): void => {
      if (rollout.endedAtMs !== undefined || rollout.pendingRequest === 'abort') return;
      if (request === 'abort') operatorAbort.abort();
      const command = request === 'interrupt' ? 'abort' : request;
      interruption.abort();
      if (command !== 'resume') updateRollout({ pendingRequest: command });
      else if (rollout.pendingRequest === 'pause')
        updateRollout({ pendingRequest: undefined, state: 'running', message: '' });
      if (command === 'abort') rolloutAbort.abort();
    },
    /** Runs the rollout, and resolves with its final state. Never rejects. */
    run: async (): Promise<Rollout> => {
      for (;;) {
        interruption = new AbortController();
        const decision = await awaitDecision();
        if (decision === 'cancelled' || interruption.signal.aborted) continue;
        const hasPassedGate =
          !rollout.steps.some(isRunning) && !(isEnding(decision) && decision.state === 'stopped');
        if (hasPassedGate) succeededTargets = [];
        if (isEnding(decision)) return close(decision);
        void runStep(decision);
      }
    },
  };
};
