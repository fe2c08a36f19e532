/**
 * Runs the steps of one rollout. Whenever the cluster or the rollout changes, the scheduler asks which step is due, and
 * starts it once the health gate is open. An ordinary rollout goes batch by batch and stops at its first failure. A fix
 * runs the steps that the cluster still needs, and continues after a failed step that interrupted no running unit.
 */

import type { ActionTarget, Plan } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { isAdHoc } from '../../model/actions/own-command.ts';
import { endedWell } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { Rollout, RolloutStep } from '../../model/rollout.ts';
import { formatAge } from '../../model/text/durations.ts';
import { awaitFacts, IDLE } from '../outcome/await-facts.ts';
import { awaitsRequests } from '../outcome/requests.ts';
import { RECOVERING, stepLabel } from '../plan/rollout-text.ts';
import type { ExecuteOptions, Runner } from '../run/run.ts';
import type { RunnerOptions } from '../run/runner-options.ts';
import { dueFixStep, fixBaseline, hasOutageEnded, isRecovering } from './fix.ts';
import { type Baseline, baselineOf, unrepairedObjection, whyGateIsClosed } from './health-gate.ts';
import { inOrder, isHarmless, roleOf } from './order.ts';
import { doneSummary, notFixedText, passedOverText, stoppedSummary } from './summary.ts';

/** After its last step, a fix waits this long for the health checks to follow, unless it sees something recover. */
const SETTLE_MS = 15_000;

export type SchedulerOptions = Pick<RunnerOptions, 'cluster' | 'subscribe' | 'pollNow' | 'clock'> & {
  readonly runner: Pick<Runner, 'execute' | 'objections'>;
  /** Receives the rollout after every change. */
  readonly onRollout: (rollout: Rollout) => void;
};

type Ending = Pick<Rollout, 'state' | 'words'>;

const isWaiting = ({ state }: RolloutStep): boolean => state === 'waiting';
const isRunning = ({ state }: RolloutStep): boolean => state === 'running';
const isStepOf = (step: { readonly plan: Plan }, { target }: Plan): boolean =>
  targetName(step.plan.target) === targetName(target);

/**
 * Returns the steps that have not begun, in the order in which they would run now. Leadership moves during a rollout,
 * so the order is worked out again between two batches.
 */
const waitingSteps = (cluster: Cluster, { plan, steps }: Rollout): readonly RolloutStep[] => {
  const waiting = steps.filter(isWaiting);
  if (plan.verb === 'fix')
    return plan.steps.flatMap((one) => waiting.filter((step) => isStepOf(step, one.plan)));
  if (steps.some(isRunning) || (steps.length - waiting.length) % plan.batch !== 0) return waiting;
  const withRoles = waiting.map((step) => ({ ...step, role: roleOf(cluster, step.plan) }));
  return plan.gated ? inOrder(cluster, withRoles, (step) => step.plan) : withRoles;
};

/** Returns the steps that may begin now. systemd has one job queue, so a node gets one action at a time. */
const dueSteps = (cluster: Cluster, rollout: Rollout): readonly Plan[] => {
  const { plan, steps } = rollout;
  const running = steps.filter(isRunning);
  const waiting = waitingSteps(cluster, rollout);
  if (plan.verb === 'fix') return [dueFixStep(cluster, waiting, running) ?? []].flat();
  const size = plan.gated ? plan.batch : steps.length;
  const begunInBatch = (steps.length - waiting.length) % size;
  if (begunInBatch === 0 && running.length > 0) return [];
  return waiting
    .slice(0, size - begunInBatch)
    .map((step) => step.plan)
    .filter(({ target }) => running.every((step) => step.plan.target.node !== target.node));
};

export type Scheduler = ReturnType<typeof createScheduler>;

/** `initial` is the rollout with all steps waiting. Nothing happens until `run` is called. */
export const createScheduler = (options: SchedulerOptions, initial: Rollout, request: ExecuteOptions) => {
  const { clock } = options;
  const { plan } = initial;
  const isFix = plan.verb === 'fix';
  const failedNodeText = isAdHoc(plan.own) ? 'ended with errors' : 'stopped after a failure';
  const begunMs = clock.monotonic();
  let rollout = initial;
  /** Aborted when a step ends or the operator intervenes, so that the current wait starts over. */
  let interruption = new AbortController();
  /** Aborted with the rollout, which then does not wait for the end of a timer's job. */
  const jobWatch = new AbortController();
  let baseline = isFix ? fixBaseline(options.cluster(), plan) : baselineOf(options.cluster());
  /** The wall time at which the last step ended; undefined before that. The gate counts only later polls. */
  let lastEndMs: number | undefined;
  /** The targets that have succeeded since the gate was last open. */
  let finished: readonly ActionTarget[] = [];
  let hasFatalFailure = false;
  let hasFailedNode = false;

  const change = (next: Partial<Rollout>): void => {
    rollout = { ...rollout, ...next };
    options.onRollout(rollout);
  };
  const changeStep = (stepPlan: Plan, next: Partial<RolloutStep>): void =>
    change({ steps: rollout.steps.map((step) => (isStepOf(step, stepPlan) ? { ...step, ...next } : step)) });
  const report = (state: Rollout['state'], words: string): void => {
    if (rollout.state !== state || rollout.words !== words) change({ state, words });
  };
  const stopped = (why: string): Ending => ({
    state: 'stopped',
    words: stoppedSummary(why, rollout, options.cluster()),
  });

  const done = (): Ending => ({
    state: 'done',
    words: doneSummary(rollout, options.cluster(), clock.monotonic() - begunMs),
  });

  const runStep = async (step: Plan): Promise<void> => {
    const cluster = options.cluster();
    const isSafe = isFix && isHarmless(cluster, step);
    const begun = rollout.steps.filter((one) => !isWaiting(one));
    const waiting = waitingSteps(cluster, rollout);
    const index = waiting.findIndex((one) => isStepOf(one, step));
    const starting = waiting
      .slice(index, index + 1)
      .map((one): RolloutStep => ({ ...one, state: 'running' }));
    change({
      state: 'running',
      words: isFix ? passedOverText(rollout, waiting.slice(0, index), cluster) : '',
      steps: [...begun, ...starting, ...waiting.toSpliced(index, 1)],
    });
    const part = { rollout: rollout.id, step: begun.length + 1, of: rollout.steps.length };
    const awaitsJobEnd = step.isJob && plan.gated && !isFix ? jobWatch.signal : undefined;
    const action = await options.runner.execute(step, { ...request, part, awaitsJobEnd });
    lastEndMs = clock.now();
    if (endedWell(action.outcome)) {
      finished = [...finished, step.target];
      baseline = baselineOf(options.cluster(), baseline, finished);
    } else if (!plan.gated && !isFix && action.outcome !== 'cancelled') {
      // Without gates, the steps on other nodes do not depend on this one.
      hasFailedNode = true;
      for (const later of rollout.steps.filter(isWaiting))
        if (later.plan.target.node === step.target.node) changeStep(later.plan, { state: 'skipped' });
    } else if (!awaitsJobEnd?.aborted) hasFatalFailure ||= !isSafe || action.outcome === 'cancelled';
    interruption.abort();
    changeStep(step, { state: 'ended', action });
  };

  const touchedNodes = (): ReadonlySet<NodeName> =>
    new Set(rollout.steps.filter((step) => !isWaiting(step)).map((step) => step.plan.target.node));

  /** Returns what the gate before the `due` steps waits for; undefined if it is open. */
  const gateObjection = (cluster: Cluster, due: readonly Plan[], sinceMs: number): string | undefined => {
    if (!plan.gated || lastEndMs === undefined) return undefined;
    // A step of a fix that stops nothing does not wait for votes, because it may be the one that brings them back.
    const isSafe = isFix && due.every((step) => isHarmless(cluster, step));
    const wanted: Baseline = isSafe
      ? { ...baseline, quorums: new Map(), healthy: new Set(), primaries: [] }
      : baseline;
    const nextNodes = due.map(({ target }) => target.node);
    return (
      whyGateIsClosed(wanted, cluster, sinceMs, touchedNodes(), nextNodes) ??
      (isSafe ? undefined : unrepairedObjection(cluster, finished, due))
    );
  };

  /**
   * Polls every node that the gate depends on. On a busy host, the regular polls may not renew stale answers in time.
   */
  const pollNow = (): void => {
    const cluster = options.cluster();
    const voters = [...cluster.services.values()].flatMap(({ quorum }) => quorum?.members ?? []);
    const stale = [...cluster.instances.values()].flatMap(({ node, stale }) => (stale ? node : []));
    const next = (isFix ? plan.steps.map((step) => step.plan) : dueSteps(cluster, rollout)).map(
      ({ target }) => target.node,
    );
    for (const node of new Set([...voters, ...touchedNodes(), ...next, ...stale])) options.pollNow(node);
  };

  /** Waits until a step may begin or the rollout is over. Resolves with `cancelled` after an interruption. */
  const awaitDecision = (): Promise<Plan | Ending | 'cancelled'> => {
    const fromMs = clock.served();
    let recoveringAtMs = fromMs;
    let gateClosedAtMs: number | undefined;
    const source = { ...options, pollNow, signal: interruption.signal };
    return awaitFacts<Plan | Ending>(source, lastEndMs ?? clock.now(), (sinceMs) => {
      const cluster = options.cluster();
      const nowMs = clock.served();
      // After the last step of an ordinary rollout there is nothing to pause.
      const isPaused = rollout.asked === 'pause' && (isFix || rollout.steps.some(isWaiting));
      const mustStop = rollout.asked === 'abort' || hasFatalFailure;
      const due = isPaused || mustStop ? [] : dueSteps(cluster, rollout);
      if (rollout.steps.some(isRunning)) return due[0] ?? IDLE;
      if (mustStop) return stopped(hasFatalFailure ? 'stopped after a failure' : 'aborted');
      if (isPaused) {
        const [next] = waitingSteps(cluster, rollout);
        report('paused', next ? `paused; ${stepLabel(plan, next.plan.target)} next` : 'paused');
        return IDLE;
      }
      if (isFix && due.length === 0) {
        if (hasOutageEnded(cluster, rollout.steps)) return done();
        report('gate', RECOVERING);
        if (isRecovering(cluster) || awaitsRequests(cluster, sinceMs)) recoveringAtMs = nowMs;
        const isLate = nowMs - recoveringAtMs >= SETTLE_MS || nowMs - fromMs >= plan.gateMs;
        return isLate ? stopped(notFixedText(cluster)) : undefined;
      }
      const objection = gateObjection(cluster, due, sinceMs);
      if (objection === undefined) return due[0] ?? (hasFailedNode ? stopped(failedNodeText) : done());
      report('gate', objection);
      gateClosedAtMs ??= nowMs;
      const isLate = nowMs - gateClosedAtMs >= plan.gateMs;
      return isLate ? stopped(`stopped after ${formatAge(plan.gateMs)} of ${objection}`) : undefined;
    });
  };

  /** Ends the rollout. Steps that have not begun are marked as skipped. */
  const close = (ending: Ending): Rollout => {
    const steps = rollout.steps.map(
      (step): RolloutStep => (isWaiting(step) ? { ...step, state: 'skipped' } : step),
    );
    change({ ...ending, steps, asked: undefined, endedAtMs: clock.now() });
    return rollout;
  };

  return {
    current: (): Rollout => rollout,
    close,
    /** Passes on a request of the operator. A pause or an abort lets the running steps finish. */
    steer: (how: 'pause' | 'resume' | 'abort'): void => {
      if (rollout.endedAtMs !== undefined || rollout.asked === 'abort') return;
      interruption.abort();
      if (how !== 'resume') change({ asked: how });
      else if (rollout.asked === 'pause') change({ asked: undefined, state: 'running', words: '' });
      if (how === 'abort') jobWatch.abort();
    },
    /** Runs the rollout, and resolves with its final state. Never rejects. */
    run: async (): Promise<Rollout> => {
      for (;;) {
        interruption = new AbortController();
        const decision = await awaitDecision();
        if (decision === 'cancelled' || interruption.signal.aborted) continue;
        const hasPassedGate =
          !rollout.steps.some(isRunning) && !('state' in decision && decision.state === 'stopped');
        if (hasPassedGate) finished = [];
        if ('state' in decision) return close(decision);
        void runStep(decision);
      }
    },
  };
};
