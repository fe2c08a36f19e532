/**
 * The entry point for running a confirmed plan, whether it has one target or several. A rollout of several steps gets a
 * scheduler, and audit records of its own that enclose those of its steps.
 */

import { targetName } from '../../model/actions/action-name.ts';
import { rolloutOfAction, singlePlanOf } from '../../model/actions/rollouts.ts';
import type { Rollout, RolloutPlan } from '../../model/rollout.ts';
import { recordHeader } from '../audit/model.ts';
import type { Audit } from '../audit-file/audit.ts';
import type { ExecuteOptions, Runner } from '../run/run.ts';
import { dueFixStep } from './fix.ts';
import { createScheduler, type Scheduler, type SchedulerOptions } from './schedule.ts';

export type RolloutsOptions = Omit<SchedulerOptions, 'runner'> & {
  /** The cluster's name, for the audit log. */
  readonly clusterName: string;
  readonly runner: Pick<Runner, 'execute' | 'objections' | 'cancel'>;
  readonly audit: Pick<Audit, 'write'>;
};

export type Rollouts = ReturnType<typeof createRollouts>;

export const createRollouts = (options: RolloutsOptions) => {
  const { runner, clock, audit } = options;
  const schedulers = new Map<string, Scheduler>();
  const unsettled = new Set<Promise<Rollout>>();
  /** The ids of the rollouts that end only because this console does. A later console offers to continue them. */
  const interrupted = new Set<string>();
  let count = 0;

  const runAudited = async (scheduler: Scheduler, request: ExecuteOptions): Promise<Rollout> => {
    const { id, plan, steps } = scheduler.current();
    const auditFields = () => ({
      ...recordHeader(id, options.clusterName, clock.now(), request.reason),
      verb: plan.verb,
      ...(plan.own && { own: plan.own.name }),
      target: plan.name,
      targets: plan.steps.map((step) => targetName(step.plan.target)),
      batch: plan.batch,
    });
    const refuse = (why: string): Rollout =>
      scheduler.close({ state: 'stopped', words: `nothing ran: ${why}` });

    const first = (plan.verb === 'fix' && dueFixStep(options.cluster(), steps, [])) || steps[0]?.plan;
    const [objection] = [...plan.refusals, ...(first ? runner.objections(first, request) : ['no targets'])];
    if (objection !== undefined) return refuse(objection);
    const begin = await audit.write({ phase: 'rollout-begin', ...auditFields() });
    if (!begin.ok) return refuse(`${begin.problem} – ${begin.remedy}`);
    const begunMs = clock.monotonic();
    const ended = await scheduler.run();
    const end = await audit.write({
      phase: 'rollout-end',
      ...auditFields(),
      outcome: ended.state === 'done' ? 'done' : 'stopped',
      words: ended.words,
      durationMs: Math.round(clock.monotonic() - begunMs),
      ...(interrupted.has(id) && { left: true }),
    });
    if (end.ok) return ended;
    return scheduler.close({
      state: ended.state,
      words: `${ended.words} (not in the audit: ${end.problem})`,
    });
  };

  return {
    /** Runs the plan, and resolves with the ended rollout. Never rejects. */
    execute: (plan: RolloutPlan, request: Omit<ExecuteOptions, 'part'> = {}): Promise<Rollout> => {
      const single = singlePlanOf(plan);
      if (single !== undefined) return runner.execute(single, request).then(rolloutOfAction);
      count += 1;
      const id = `rollout-${new Date(clock.now()).toISOString()}-${process.pid}-${count}`;
      const steps = plan.steps.map((step) => ({ ...step, state: 'waiting' as const }));
      const initial: Rollout = { id, plan, steps, state: 'running', startedAtMs: clock.now(), words: '' };
      const scheduler = createScheduler(options, initial, request);
      schedulers.set(id, scheduler);
      const done = runAudited(scheduler, request).finally(() => {
        unsettled.delete(done);
        schedulers.delete(id);
      });
      unsettled.add(done);
      return done;
    },
    /**
     * After `pause` or `abort`, no further step begins, and running steps finish. A rollout of one has no further step,
     * so `abort` cancels its action.
     */
    steer: (id: string, how: 'pause' | 'resume' | 'abort'): void => {
      if (schedulers.has(id)) schedulers.get(id)?.steer(how);
      else if (how === 'abort') runner.cancel(id);
    },
    /** Returns the unfinished rollouts that have a scheduler. */
    running: (): readonly Rollout[] => [...schedulers.values()].map((scheduler) => scheduler.current()),
    /** Aborts those rollouts, and records them as interrupted. Resolves when their running steps have ended. */
    close: async () => {
      for (const [id, scheduler] of schedulers) {
        if (scheduler.current().asked !== 'abort') interrupted.add(id);
        scheduler.steer('abort');
      }
      await Promise.all(unsettled);
    },
  };
};
