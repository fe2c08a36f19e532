/** The shape of actions and rollouts in a recording. */
import * as z from 'zod';
import type { Job } from '../../../model/action.ts';
import { VERBS } from '../../../model/actions/verbs.ts';
import type { OperationPlan } from '../../../model/rollout.ts';
import * as say from '../../../model/schema.ts';

const units = z.array(say.unit);
const number = z.number();
const maybe = number.optional();

const verbSchema = z.enum(VERBS);
const targetSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('instance'), service: say.service, node: say.node }),
  z.object({ kind: z.literal('step'), step: say.name('step'), node: say.node }),
  z.object({ kind: z.literal('node'), node: say.node }),
]);
const request = { verb: verbSchema, target: targetSchema };

const votesSchema = z.object({
  service: say.service,
  expected: number,
  needed: number,
  now: number,
  during: number,
  after: number,
  breaks: z.boolean(),
  away: z.array(say.node).optional(),
  doubt: say.unsaid.optional(),
});

const riskSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('split') }),
  z.object({ kind: z.literal('quorum') }),
  z.object({ kind: z.literal('capability'), titles: z.array(say.name('text')) }),
  z.object({ kind: z.literal('unknown-votes') }),
  z.object({ kind: z.literal('last-instance'), titles: z.array(say.service) }),
  z.object({ kind: z.literal('stays-down') }),
]);

const planSchema = z.object({
  ...request,
  unit: say.unit,
  units,
  commands: z.array(z.array(say.command)),
  commandLines: z.array(say.command),
  takesAlong: units,
  leavesStopped: units,
  starts: units,
  pending: z.array(
    z.object({
      unit: say.unit,
      id: number,
      type: say.word.optional(),
      state: z.enum(['waiting', 'running']).optional(),
    }),
  ),
  leftDown: z.array(z.object({ unit: say.unit, why: say.unsaid })),
  skips: z.array(z.object({ unit: say.unit, condition: say.condition })).optional(),
  expectedMs: number,
  quorum: z.array(votesSchema),
  users: z.array(say.name('effect')),
  refusals: z.array(say.unsaid),
  typed: say.unsaid.optional(),
  risk: riskSchema.optional(),
  behind: z.array(z.object({ ...request, id: say.id })).optional(),
  beside: z.array(z.object({ ...request, id: say.id, from: say.person, sinceMs: number })).optional(),
});

export const jobSchema = z.object({
  id: say.id,
  plan: planSchema,
  from: say.person.optional(),
  isWatchedElsewhere: z.literal(true).optional(),
  part: z.object({ operation: say.id, step: number, of: number }).optional(),
  phase: z.enum(['waiting', 'audit', 'running', 'watching', 'done']),
  startedAtMs: number,
  endedAtMs: maybe,
  outcome: z
    .enum(['succeeded', 'failed', 'not-healthy', 'timeout', 'refused', 'cancelled', 'unknown'])
    .optional(),
  isOver: z.literal(true).optional(),
  isUnsent: z.literal(true).optional(),
  runs: say.mapOf(say.unit, say.id).optional(),
  words: say.unsaid,
  stage: say.unsaid.optional(),
  brief: say.unsaid.optional(),
}) satisfies z.ZodType<Job>;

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

/** What a rollout has in common with its actions is written only there. */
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
