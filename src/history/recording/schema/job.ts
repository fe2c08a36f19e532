/** The shape of actions in a recording. */
import * as z from 'zod';
import type { Job } from '../../../model/action.ts';
import { VERBS } from '../../../model/actions/verbs.ts';
import * as say from '../../../model/schema.ts';

const units = z.array(say.unit);
const number = z.number();
const maybe = number.optional();

export const verbSchema = z.enum(VERBS);
export const targetSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('instance'), service: say.service, node: say.node }),
  z.object({ kind: z.literal('step'), step: say.name('step'), node: say.node }),
  z.object({ kind: z.literal('node'), node: say.node }),
]);
const request = { verb: verbSchema, target: targetSchema };

export const votesSchema = z.object({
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

export const riskSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('split') }),
  z.object({ kind: z.literal('quorum') }),
  z.object({ kind: z.literal('capability'), titles: z.array(say.name('text')) }),
  z.object({ kind: z.literal('unknown-votes') }),
  z.object({ kind: z.literal('last-instance'), titles: z.array(say.service) }),
  z.object({ kind: z.literal('stays-down') }),
]);

export const planSchema = z.object({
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
