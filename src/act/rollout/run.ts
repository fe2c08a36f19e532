/**
 * The entry point for running a confirmed plan, whether it has one target or several. A rollout of several steps gets a
 * scheduler, and audit records of its own that enclose those of its steps.
 */

import { targetName } from '../../model/actions/action-name.ts';
import { isAdHoc, isPatch } from '../../model/actions/custom-command.ts';
import { rolloutOfAction, singlePlanOf } from '../../model/actions/rollouts.ts';
import { isGoodOutcome } from '../../model/actions/verbs.ts';
import type { Rollout, RolloutPlan } from '../../model/rollout.ts';
import { recordHeader } from '../audit/records.ts';
import type { Audit } from '../audit-file/audit.ts';
import { displayedRolloutVerb } from '../plan/rollout-text.ts';
import type { ExecuteOptions, Runner } from '../run/run.ts';
import { dueFixStep } from './fix.ts';
import { createScheduler, type Scheduler, type SchedulerOptions } from './schedule.ts';

export type RolloutsOptions = Omit<SchedulerOptions, 'runner'> & {
  /** The cluster's name, for the audit log. */
  readonly clusterName: string;
  readonly runner: Pick<Runner, 'execute' | 'objections' | 'cancel' | 'retract'>;
  readonly audit: Pick<Audit, 'write'>;
};

export type Rollouts = ReturnType<typeof createRollouts>;

/** Whether the rollout has neither completed nor failed. A step that was only abandoned can be repeated. */
const mayContinue = ({ state, steps }: Rollout): boolean =>
  state !== 'done' &&
  steps.every(({ action }) => !action || action.outcome === 'cancelled' || isGoodOutcome(action.outcome));

export const createRollouts = (options: RolloutsOptions) => {
  const { runner, clock, audit } = options;
  const schedulers = new Map<string, Scheduler>();
  const pendingRuns = new Set<Promise<Rollout>>();
  /** The ids of the rollouts that end only because this console does. A later console offers to continue them. */
  const interruptedIds = new Set<string>();
  let rolloutCount = 0;

  /** Checks the first step, and runs the rollout between its two audit records. Nothing runs without the first. */
  const runAudited = async (scheduler: Scheduler, request: ExecuteOptions): Promise<Rollout> => {
    const { id, plan, steps } = scheduler.current();
    const auditFields = () => ({
      ...recordHeader(id, options.clusterName, clock.now(), request.reason),
      verb: plan.verb,
      ...(displayedRolloutVerb(plan) !== plan.verb && { displayedVerb: displayedRolloutVerb(plan) }),
      ...(plan.customCommand && { customCommand: plan.customCommand.name }),
      target: plan.name,
      targets: plan.steps.map((step) => targetName(step.plan.target)),
      batch: plan.batch,
      ...(plan.canaryMs !== undefined && { canaryMs: plan.canaryMs }),
    });
    const refuse = (reason: string): Rollout =>
      scheduler.close({ state: 'stopped', message: `nothing ran: ${reason}` });

    const firstPlan = (plan.verb === 'fix' && dueFixStep(options.cluster(), steps, [])) || steps[0]?.plan;
    const [objection] = [
      ...plan.refusals,
      ...(firstPlan ? runner.objections(firstPlan, request) : ['no targets']),
    ];
    if (objection !== undefined) return refuse(objection);
    const beginWrite = await audit.write({ phase: 'rollout-begin', ...auditFields() });
    if (!beginWrite.ok) return refuse(`${beginWrite.problem} – ${beginWrite.remedy}`);
    const startedAtMs = clock.monotonic();
    const endedRollout = await scheduler.run();
    const endWrite = await audit.write({
      phase: 'rollout-end',
      ...auditFields(),
      outcome: endedRollout.state === 'done' ? 'done' : 'stopped',
      message: endedRollout.message,
      durationMs: Math.round(clock.monotonic() - startedAtMs),
      interrupted: (interruptedIds.has(id) && mayContinue(endedRollout)) || undefined,
    });
    if (endWrite.ok) return endedRollout;
    return scheduler.close({
      state: endedRollout.state,
      message: `${endedRollout.message} (not in the audit: ${endWrite.problem})`,
    });
  };

  return {
    /** Runs the plan, and resolves with the ended rollout. Never rejects. */
    execute: (plan: RolloutPlan, given: Omit<ExecuteOptions, 'part'> = {}): Promise<Rollout> => {
      // The name that a patch asks for because of its command alone overrules no other console.
      const isOnlyForCommand = isPatch(plan.customCommand) && !plan.steps.some((step) => step.plan.risk);
      const hasTypedName = given.hasTypedName && !isOnlyForCommand;
      const request = { ...given, hasTypedName, uncheckedNodes: plan.uncheckedNodes };
      const singlePlan = singlePlanOf(plan);
      if (singlePlan !== undefined) return runner.execute(singlePlan, request).then(rolloutOfAction);
      rolloutCount += 1;
      const id = `rollout-${new Date(clock.now()).toISOString()}-${process.pid}-${rolloutCount}`;
      const steps = plan.steps.map((step) => ({ ...step, state: 'waiting' as const }));
      const initial: Rollout = { id, plan, steps, state: 'running', startedAtMs: clock.now(), message: '' };
      const scheduler = createScheduler(options, initial, request);
      schedulers.set(id, scheduler);
      const completion = runAudited(scheduler, request).finally(() => {
        pendingRuns.delete(completion);
        schedulers.delete(id);
      });
      pendingRuns.add(completion);
      return completion;
    },
    /**
     * After `pause` or `abort`, no further step begins, and running steps finish. A rollout of one has no further step,
     * so `abort` cancels its action. The same holds for an ad hoc command, whose steps all run at once, and for
     * the second `abort` of a patch.
     */
    steer: (id: string, request: 'pause' | 'resume' | 'abort'): void => {
      const scheduler = schedulers.get(id);
      const rollout = scheduler?.current();
      const command = rollout?.plan.customCommand;
      const cancelsActions =
        rollout === undefined || isAdHoc(command) || (isPatch(command) && rollout.pendingRequest === 'abort');
      scheduler?.steer(request);
      if (request === 'abort' && cancelsActions) runner.cancel(id);
    },
    /** Returns the unfinished rollouts that have a scheduler. */
    running: (): readonly Rollout[] => [...schedulers.values()].map((scheduler) => scheduler.current()),
    /** Aborts those rollouts, and records them as interrupted. Resolves when their running steps have ended. */
    close: async () => {
      for (const [id, scheduler] of schedulers) {
        if (scheduler.current().pendingRequest !== 'abort') interruptedIds.add(id);
        scheduler.steer('interrupt');
      }
      await Promise.all(pendingRuns);
    },
  };
};
