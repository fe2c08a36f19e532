/** The shape of rollouts in a recording. What they have in common with their actions is written only there. */
import * as z from 'zod';
import type { OperationPlan } from '../../../model/rollout.ts';
import * as say from '../../../model/schema.ts';
import { planSchema, riskSchema, targetSchema, verbSchema, votesSchema } from './job.ts';

const number = z.number();
const role = z.enum(['down', 'alone', 'follower', 'leader', 'plain']);

const operationPlanSchema = z.object({
  verb: verbSchema,
  targets: z.array(targetSchema),
  name: say.name('rollout'),
  batch: number,
  steps: z.array(z.object({ plan: planSchema, role })),
  gated: z.boolean(),
  why: say.unsaid,
  leftOut: z.array(z.object({ target: targetSchema, why: say.unsaid })),
  quorum: z.array(votesSchema),
  users: z.array(say.name('effect')),
  gateMs: number,
  expectedMs: number,
  refusals: z.array(say.unsaid),
  typed: say.unsaid.optional(),
  risk: riskSchema.optional(),
}) satisfies z.ZodType<OperationPlan>;

export const operationSchema = z.object({
  id: say.id,
  /** Absent if it was written before. */
  plan: operationPlanSchema.optional(),
  state: z.enum(['running', 'gate', 'paused', 'stopped', 'done']),
  asked: z.enum(['pause', 'abort']).optional(),
  steps: z.array(
    z.object({
      /** The place in the steps of the plan. */
      place: number,
      role,
      state: z.enum(['waiting', 'running', 'ended', 'skipped']),
      job: say.id.optional(),
      note: say.unsaid.optional(),
    }),
  ),
  startedAtMs: number,
  endedAtMs: number.optional(),
  words: say.unsaid,
});

export type WrittenOperation = z.infer<typeof operationSchema>;
