/**
 * Runs a rollout batch by batch through the runner of single actions, with a health gate between batches, until it is
 * done or stopped.
 */

import { isDeepStrictEqual } from 'node:util';
import { causeText } from '../../diagnose/reasons/cause-text.ts';
import type { Action, Plan } from '../../model/action.ts';
import { targetName } from '../../model/actions/action-name.ts';
import { endedWell } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { Rollout, RolloutPlan, RolloutStep } from '../../model/rollout.ts';
import { formatAge, formatTook, plural, shortList } from '../../model/text/durations.ts';
import type { RolloutRecord } from '../audit/model.ts';
import type { Audit } from '../audit-file/audit.ts';
import { awaitFacts, IDLE } from '../outcome/await-facts.ts';
import { RECOVERING, stepLabel, unverifiedCount } from '../plan/rollout-text.ts';
import type { ExecuteOptions, Runner } from '../run/run.ts';
import type { RunnerOptions } from '../run/runner-options.ts';
import { dueStep, fixBaseline, hasOutageEnded, isRecovering, whyNotNow } from './fix.ts';
import { type Baseline, baselineOf, type Gate, gateStatus } from './health-gate.ts';
import { inOrder, isHarmless, roleOf } from './order.ts';
import { createProgress, type Progress } from './progress.ts';

const NAMED_MAX = 4;
/** How long a fix waits for the checks to follow its last step, if nothing is seen to recover. */
const SETTLE_MS = 15_000;

const firstFew = (names: readonly string[]): string =>
  names.length > NAMED_MAX ? shortList(names, NAMED_MAX) : names.join(', ');

const named = (plan: RolloutPlan, steps: readonly RolloutStep[]): string =>
  firstFew(
    steps.map(
      ({ plan: { target }, role }) => `${stepLabel(plan, target)}${role === 'leader' ? ' (leader)' : ''}`,
    ),
  );

/** "not started bring up node02 (no longer needed)": these steps of a fix, each with its reason. Empty without steps. */
const passedOver = (
  lead: string,
  { plan }: Rollout,
  steps: readonly RolloutStep[],
  cluster: Cluster,
): readonly string[] => {
  const names = steps.map((step) => {
    const why = whyNotNow(cluster, step.plan);
    return `${stepLabel(plan, step.plan.target)}${why === undefined ? '' : ` (${why})`}`;
  });
  return names.length === 0 ? [] : [`${lead} ${firstFew(names)}`];
};

const isWaiting = ({ state }: RolloutStep): boolean => state === 'waiting';

/** How a fix has ended: `lead`, the steps that failed, and those that did not run. */
const fixText = (lead: string, rollout: Rollout, cluster: Cluster): string => {
  const { plan, steps } = rollout;
  const leftOut = plan.leftOut.map(({ target, why }) => `${targetName(target)} (${why})`);
  return [
    lead,
    failedPartText(plan, steps),
    ...passedOver('not started', rollout, steps.filter(isWaiting), cluster),
    leftOut.length === 0 ? '' : `left out ${firstFew(leftOut)}`,
  ]
    .filter(Boolean)
    .join('; ');
};

const isDone = (step: RolloutStep): boolean => step.state === 'ended' && endedWell(step.action.outcome);

/** "none done", "done node01, node02". */
const doneText = ({ plan, steps }: Rollout): string =>
  steps.some(isDone) ? `done ${named(plan, steps.filter(isDone))}` : 'none done';

/** "node02: restarted, but not healthy after 30 s: down", for each step that failed or could not be verified. */
const failedPartText = (plan: RolloutPlan, steps: readonly RolloutStep[]): string =>
  steps
    .flatMap((step) =>
      step.state === 'ended' && step.action.outcome !== 'succeeded'
        ? [`${stepLabel(plan, step.plan.target)}: ${step.action.wordsToKeep ?? step.action.words}`]
        : [],
    )
    .join('; ');

/** "not fixed: chainfire on node02, failed, exit 3". */
const notFixedText = ({ causes: [cause] }: Cluster): string =>
  `not fixed: ${cause === undefined ? 'something is still down' : `${cause.where}, ${causeText(cause)}`}`;

export type RolloutsOptions = Pick<RunnerOptions, 'cluster' | 'subscribe' | 'pollNow' | 'clock'> & {
  /** The cluster's name, for the audit. */
  readonly clusterName: string;
  readonly runner: Pick<Runner, 'execute' | 'objections'>;
  readonly audit: Pick<Audit, 'write'>;
  readonly onRollout: (rollout: Rollout) => void;
};

type RolloutAsked = Pick<ExecuteOptions, 'reason' | 'hasTypedName'>;

export type Rollouts = {
  /** Runs the rollout to its end; never rejects. `reason`: given by the operator, stored in each audit record. */
  readonly execute: (plan: RolloutPlan, asked?: RolloutAsked) => Promise<Rollout>;
  /** Begins no further step until resumed; running steps continue. */
  readonly pause: (id: string) => void;
  readonly resume: (id: string) => void;
  /** Ends the rollout after the present steps: nothing more is sent. */
  readonly abort: (id: string) => void;
  /** The unfinished rollouts. */
  readonly running: () => readonly Rollout[];
  /** Aborts all, and records them as cut off; resolves when each has ended, after its present steps. */
  readonly close: () => Promise<void>;
};

export const createRollouts = (options: RolloutsOptions): Rollouts => {
  const { runner, clock, audit } = options;
  const all = new Map<string, Progress>();
  const executing = new Set<Promise<Rollout>>();
  /** Ids of the rollouts that end with this console, although the operator did not end them. */
  const cutOff = new Set<string>();
  let begun = 0;

  const leaderOf = ({ target }: Plan): NodeName | undefined =>
    target.kind === 'instance' ? options.cluster().services.get(target.service)?.quorum?.leader : undefined;

  /** On a busy host, the regular polls may not renew these nodes' answers in time. */
  const outdatedNodes = (): readonly NodeName[] =>
    [...options.cluster().instances.values()].flatMap(({ node, stale }) => (stale ? node : []));

  /** `onEnd` is called before anybody else learns of the end. */
  const runStep = async (
    progress: Progress,
    plan: Plan,
    asked: RolloutAsked,
    onEnd?: (action: Action) => void,
  ): Promise<Action> => {
    const { id, steps } = progress.now();
    const part = { rollout: id, step: progress.begin(plan), of: steps.length };
    const action = await runner.execute(plan, { ...asked, part });
    onEnd?.(action);
    progress.end(plan, action);
    return action;
  };

  /** Runs one batch to its end, on different nodes side by side. */
  const runBatch = async (
    progress: Progress,
    batch: readonly RolloutStep[],
    asked: RolloutAsked,
  ): Promise<readonly Action[]> => {
    const actions: Action[] = [];
    // systemd has one job queue, and the runner sends one action at a time to a node.
    const chains = [...Map.groupBy(batch, ({ plan }) => plan.target.node).values()].map(async (steps) => {
      for (const { plan } of steps) {
        // A step that still waits behind another one on its node does not begin after a pause or an abort.
        if (progress.asked() !== undefined) return;
        const action = await runStep(progress, plan, asked);
        actions.push(action);
        if (!endedWell(action.outcome)) return;
      }
    });
    await Promise.all(chains);
    return actions;
  };

  /** `cancelled`: the operator asked for a pause or an abort meanwhile. */
  const waitAtGate = async (
    progress: Progress,
    baseline: Baseline,
    sinceMs: number,
    next: () => readonly NodeName[],
  ): Promise<'open' | 'cancelled' | { readonly late: string }> => {
    const { plan, steps } = progress.now();
    const touched = new Set(
      steps.filter(({ state }) => state === 'ended').map((step) => step.plan.target.node),
    );
    const fromMs = clock.served();
    const pollNow = (): void => {
      const members = [...options.cluster().services.values()].flatMap(({ quorum }) => quorum?.members ?? []);
      for (const node of new Set([...members, ...touched, ...next(), ...outdatedNodes()]))
        options.pollNow(node);
    };
    const source = { ...options, signal: progress.interrupted(), pollNow };
    return awaitFacts<'open' | { readonly late: string }>(source, sinceMs, (_, since) => {
      const cluster = options.cluster();
      const status: Gate =
        cluster.oldMs === undefined
          ? gateStatus(baseline, cluster, since, touched, next())
          : { open: false, words: 'waiting for new answers' };
      if (status.open) return 'open';
      progress.say('gate', status.words);
      const isLate = clock.served() - fromMs >= plan.gateMs;
      return isLate ? { late: `${formatAge(plan.gateMs)} of ${status.words}` } : undefined;
    });
  };

  const waiting = (progress: Progress): readonly RolloutStep[] => {
    const steps = progress.now().steps.filter(isWaiting);
    const cluster = options.cluster();
    const items = steps.map((step) => {
      const { target } = step.plan;
      return { ...step, role: roleOf(cluster, target), target };
    });
    return progress.now().plan.gated ? inOrder(cluster, items) : items;
  };

  const stopped = (progress: Progress, why: string): Rollout => {
    const { plan, steps } = progress.now();
    const rest = steps.some(isWaiting) ? `; not started ${named(plan, steps.filter(isWaiting))}` : '';
    return progress.close('stopped', `${why}; ${doneText(progress.now())}${rest}`);
  };

  const runBatches = async (progress: Progress, asked: RolloutAsked): Promise<Rollout> => {
    const { plan } = progress.now();
    const begunMs = clock.monotonic();
    let baseline = baselineOf(options.cluster());
    let gateSinceMs: number | undefined;
    for (;;) {
      if (progress.asked() === 'abort') return stopped(progress, 'aborted');
      const next = (): readonly RolloutStep[] =>
        plan.gated ? waiting(progress).slice(0, plan.batch) : waiting(progress);
      const label = next().map((step) => stepLabel(plan, step.plan.target));
      if (progress.asked() === 'pause') {
        // After the last step there is nothing to pause.
        if (label.length === 0) {
          progress.resume();
        } else {
          progress.say('paused', `paused; ${label.join(', ')} next`);
          await progress.resumed();
        }
        continue;
      }
      if (plan.gated && gateSinceMs !== undefined) {
        const nodes = (): readonly NodeName[] => next().map((step) => step.plan.target.node);
        const gate = await waitAtGate(progress, baseline, gateSinceMs, nodes);
        if (gate === 'cancelled') continue;
        if (gate !== 'open') return stopped(progress, `stopped after ${gate.late}`);
        progress.note();
      }
      const batch = next();
      if (batch.length === 0) {
        const { length } = progress.now().steps;
        const unverified = unverifiedCount(progress.now().steps);
        const doubt = unverified === 0 ? '' : `; the effect of ${unverified} could not be verified`;
        return progress.close(
          'done',
          `${length} of ${length} done in ${formatTook(clock.monotonic() - begunMs)}${doubt}`,
        );
      }
      progress.reorder(waiting(progress));
      progress.say('running', '');
      const actions = await runBatch(progress, batch, asked);
      gateSinceMs = clock.now();
      if (actions.some(({ outcome }) => !endedWell(outcome))) {
        const failed = progress.now().steps.filter((step) => !isDone(step));
        return stopped(progress, `stopped: ${failedPartText(plan, failed)}`);
      }
      const fixed = actions.map((action) => action.plan.target);
      baseline = baselineOf(options.cluster(), baseline, fixed);
    }
  };

  /**
   * The next step of a fix, or why there is none: `idle` if the outage goes on all the same. `moved`: the running steps
   * are others now.
   */
  const awaitDue = (progress: Progress): Promise<Plan | 'over' | 'idle' | 'moved' | 'cancelled'> => {
    const { plan, steps } = progress.now();
    const isBusy = steps.some(({ state }) => state === 'running');
    const fromMs = clock.served();
    let recoveringMs = fromMs;
    const pollNow = (): void => {
      const nodes = [...plan.targets.map((one) => one.node), ...outdatedNodes()];
      if (!isBusy) for (const node of new Set(nodes)) options.pollNow(node);
    };
    const source = { ...options, signal: progress.interrupted(), pollNow };
    return awaitFacts<Plan | 'over' | 'idle' | 'moved'>(source, clock.now(), () => {
      if (progress.now().steps !== steps) return 'moved';
      const cluster = options.cluster();
      const due = dueStep(cluster, steps);
      if (due !== undefined) return due;
      if (isBusy) return IDLE;
      if (hasOutageEnded(cluster, steps)) return 'over';
      progress.say('gate', RECOVERING);
      const nowMs = clock.served();
      if (isRecovering(cluster)) recoveringMs = nowMs;
      const isLate = nowMs - recoveringMs >= SETTLE_MS || nowMs - fromMs >= plan.gateMs;
      return isLate ? 'idle' : undefined;
    });
  };

  /** Judges each step again at its turn. After a failure it goes on with the other steps, unless something that ran was lost. */
  const runFix = async (progress: Progress, asked: RolloutAsked): Promise<Rollout> => {
    const begunMs = clock.monotonic();
    const sent: Promise<Action>[] = [];
    let baseline = fixBaseline(options.cluster(), progress.now().plan);
    let gateSinceMs: number | undefined;
    let mustStop = false;
    const { steps: shown } = progress.now().plan;
    const placeOf = ({ target }: Plan): number =>
      shown.findIndex(({ plan }) => targetName(plan.target) === targetName(target));
    const stop = async (why: string): Promise<Rollout> => {
      await Promise.all(sent);
      const lead = `${why}; ${doneText(progress.now())}`;
      return progress.close('stopped', fixText(lead, progress.now(), options.cluster()));
    };
    for (;;) {
      if (progress.asked() === 'abort') return stop('aborted');
      if (mustStop) return stop('stopped after a failure');
      if (progress.asked() === 'pause') {
        await Promise.all(sent);
        progress.say('paused', 'paused');
        await progress.resumed();
        continue;
      }
      const due = await awaitDue(progress);
      if (due === 'cancelled' || due === 'moved' || mustStop || progress.asked() !== undefined) continue;
      const { steps } = progress.now();
      if (due === 'idle') return stop(notFixedText(options.cluster()));
      if (due === 'over') {
        const words = `${plural(steps.filter(isDone).length, 'step')} done in ${formatTook(clock.monotonic() - begunMs)}`;
        return progress.close(
          'done',
          fixText(`${words}; nothing is down`, progress.now(), options.cluster()),
        );
      }
      // The list shows the steps as they began, and then the others in the order of the confirmation.
      const rank = ({ plan }: RolloutStep): number => (placeOf(plan) === placeOf(due) ? -1 : placeOf(plan));
      progress.reorder(steps.filter(isWaiting).toSorted((a, b) => rank(a) - rank(b)));
      const isSafe = isHarmless(options.cluster(), due);
      if (gateSinceMs !== undefined && !steps.some(({ state }) => state === 'running')) {
        // A step that stops nothing does not wait for votes: it may be the one that brings them back.
        const wanted: Baseline = isSafe
          ? { ...baseline, quorums: new Map(), healthy: new Set(), primaries: [] }
          : baseline;
        const gate = await waitAtGate(progress, wanted, gateSinceMs, () => [due.target.node]);
        if (typeof gate === 'object') return stop(`stopped after ${gate.late}`);
        // The wait may have changed what is due.
        const still = dueStep(options.cluster(), progress.now().steps);
        if (gate !== 'open' || !isDeepStrictEqual(still, due) || progress.asked() !== undefined) continue;
      }
      const rest = progress.now().steps.filter(isWaiting);
      const skipped = rest.filter(
        (one) => placeOf(one.plan) < placeOf(due) && whyNotNow(options.cluster(), one.plan),
      );
      progress.say('running', passedOver('passed over', progress.now(), skipped, options.cluster()).join());
      sent.push(
        runStep(progress, due, asked, ({ outcome }) => {
          gateSinceMs = clock.now();
          if (endedWell(outcome)) baseline = baselineOf(options.cluster(), baseline, [due.target]);
          else mustStop ||= !isSafe || outcome === 'cancelled';
        }),
      );
    }
  };

  const recordOf = ({ id, plan }: Rollout, { reason }: RolloutAsked) => ({
    id,
    ts: new Date(clock.now()).toISOString(),
    cluster: options.clusterName,
    verb: plan.verb,
    ...(plan.own && { own: plan.own.name }),
    target: plan.name,
    targets: plan.steps.map((step) => targetName(step.plan.target)),
    batch: plan.batch,
    ...(reason === undefined || reason.trim() === '' ? {} : { reason }),
  });

  const execute = async (plan: RolloutPlan, asked: RolloutAsked): Promise<Rollout> => {
    begun += 1;
    const id = `rollout-${new Date(clock.now()).toISOString()}-${process.pid}-${begun}`;
    const progress = createProgress(id, plan, clock, leaderOf, options.onRollout);
    const refused = (why: string): Rollout => progress.close('stopped', `nothing ran: ${why}`);
    const due = plan.verb === 'fix' ? dueStep(options.cluster(), progress.now().steps) : undefined;
    const first = due ?? plan.steps[0]?.plan;
    const against = first === undefined ? ['no targets'] : runner.objections(first, asked);
    const [objection] = [...plan.refusals, ...against];
    if (objection !== undefined) return refused(objection);
    all.set(id, progress);
    const begin: RolloutRecord = { phase: 'rollout-begin', ...recordOf(progress.now(), asked) };
    const written = await audit.write(begin);
    if (!written.ok) return refused(`${written.problem} – ${written.remedy}`);
    const begunMs = clock.monotonic();
    const ended = await (plan.verb === 'fix' ? runFix : runBatches)(progress, asked);
    const outcome = ended.state === 'done' ? 'done' : 'stopped';
    const kept = await audit.write({
      phase: 'rollout-end',
      ...recordOf(ended, asked),
      outcome,
      words: ended.words,
      durationMs: Math.round(clock.monotonic() - begunMs),
      ...(cutOff.has(id) && { left: true }),
    });
    return kept.ok ? ended : progress.close(outcome, `${ended.words} (not in the audit: ${kept.problem})`);
  };

  return {
    execute: (plan, asked = {}) => {
      const done = execute(plan, asked);
      executing.add(done);
      void done.then((ended) => {
        executing.delete(done);
        all.delete(ended.id);
      });
      return done;
    },
    pause: (id) => all.get(id)?.ask('pause'),
    resume: (id) => all.get(id)?.resume(),
    abort: (id) => all.get(id)?.ask('abort'),
    running: () => [...all.values()].map((progress) => progress.now()),
    close: async () => {
      for (const [id, progress] of all) {
        if (progress.asked() !== 'abort') cutOff.add(id);
        progress.ask('abort');
      }
      await Promise.all(executing);
    },
  };
};
