/** The shape of a snapshot in a recording: all facts, what the judgement remembers, changes and rollouts. */
import * as z from 'zod';
import { RULES } from '../../../diagnose/causes/rules.ts';
import { ANSWER_NAMES, type AnswerName, type LatestAnswers } from '../../../model/answers.ts';
import type { QuorumState } from '../../../model/cluster.ts';
import { hostHistorySchema } from '../../../model/host.ts';
import { linkSchema } from '../../../model/link.ts';
import { logLineSchema } from '../../../model/log.ts';
import { MANAGER_NAMES } from '../../../model/managers.ts';
import {
  conditionsSchema,
  failureKindSchema,
  feedSchema,
  jobEndSchema,
  nodeAnswersSchema,
  resultSchema,
  snapshotSchema,
  wallSchema,
} from '../../../model/observation.ts';
import { roleSchema, rolloutPlanSchema, rolloutStateSchema } from '../../../model/rollout.ts';
import * as say from '../../../model/schema.ts';
import { targetSchema } from '../../../model/target.ts';

const nodes = z.array(say.node);
const number = z.number();
const maybe = number.optional();

const verdictSchema = z.enum(['ok', 'degraded', 'starting', 'late', 'down', 'blocked', 'unknown']);

/** One check. `results` are its distinct results, and the numbers after them are places in that list. */
const checkFactsSchema = z.object({
  results: z.array(resultSchema),
  last: maybe,
  lastOk: maybe,
  lastAnswer: maybe,
  firstFailure: maybe,
  lastFailure: maybe,
  failuresInRow: number,
  passesInRow: number,
  history: z.array(
    z.object({
      atMs: number,
      ok: z.boolean(),
      totalMs: number,
      lateMs: maybe,
      failure: failureKindSchema.optional(),
    }),
  ),
});

/** An older recording lacks the answers to newer questions. */
const latestAnswers = Object.fromEntries(
  ANSWER_NAMES.map((name) => [
    name,
    say.mapOf<string, unknown>(say.node, nodeAnswersSchema.shape[name]).default(() => new Map()),
  ]),
) as unknown as { [Name in AnswerName]: z.ZodType<LatestAnswers[Name]> };

export const factsSchema = z.object({
  startedAtMs: number,
  /** In the order of the topology and its nodes. */
  checks: z.array(checkFactsSchema),
  units: say.mapOf(say.node, snapshotSchema),
  clocks: say.mapOf(say.node, z.array(z.object({ atMs: number, monotonicMs: number }))),
  links: say.mapOf(say.node, linkSchema),
  pushed: say.mapOf(
    say.node,
    z.object({
      feeds: z.object({ bus: feedSchema.optional(), journal: feedSchema.optional() }),
      logs: say.mapOf(say.unit, z.array(logLineSchema)),
      logsDropped: number,
      wall: wallSchema.optional(),
      jobEnds: say.mapOf(say.unit, jobEndSchema),
    }),
  ),
  conditions: say.mapOf(say.node, conditionsSchema),
  hosts: say.mapOf(say.node, hostHistorySchema),
  ...latestAnswers,
});

const quorumSchema = z.object({
  service: say.service,
  members: nodes,
  voteless: nodes.optional(),
  expected: number,
  needed: number,
  votes: number,
  standing: z.enum(['held', 'lost', 'forming', 'unknown']),
  everHeld: z.boolean().optional(),
  leader: say.node.optional(),
  unledSinceMs: maybe,
  begunAfterMs: maybe,
  faults: z.array(
    z.discriminatedUnion('kind', [
      z.object({ kind: z.literal('no-leader') }),
      z.object({ kind: z.literal('two-leaders'), nodes }),
      z.object({ kind: z.literal('size-disagreement'), sizes: say.mapOf(say.node, number) }),
      z.object({ kind: z.literal('beyond-inventory'), size: number, watched: number }),
      z.object({ kind: z.literal('leader-elsewhere') }),
    ]),
  ),
}) satisfies z.ZodType<QuorumState>;

const seriesSchema = z.object({
  kind: z.enum(RULES.map(({ kind }) => kind)),
  subjects: z.array(z.union([targetSchema, z.object({ kind: z.literal('service'), service: say.service })])),
  nodes,
  services: z.array(say.service),
  why: say.unsaid,
  count: number,
  firstMs: maybe,
  lastMs: number,
  endedMs: maybe,
});

const judged = { verdict: verdictSchema, sinceMs: number };

/** What the next judgement takes from the one before. Everything else follows from the facts. */
export const memorySchema = z.object({
  series: z.array(seriesSchema).optional(),
  instances: z.array(
    z.object({
      ...judged,
      id: say.instanceId,
      service: say.service,
      node: say.node,
      downSinceMs: maybe,
      raft: z.enum(['leader', 'follower', 'candidate', 'learner', 'removed']).optional(),
      raftSinceMs: maybe,
      clusterSize: maybe,
      replica: z
        .object({
          standing: z.enum(['new', 'current', 'unproved', 'behind']),
          owes: z.object({ position: number, atMs: number, from: number }).optional(),
        })
        .optional(),
      provenMs: maybe,
    }),
  ),
  services: z.array(
    z.object({
      ...judged,
      name: say.service,
      quorum: quorumSchema.optional(),
      placed: z
        .object({
          manager: z.enum(MANAGER_NAMES).optional(),
          nodes,
          isSingle: z.boolean(),
          copies: nodes.optional(),
        })
        .optional(),
      lacks: say.service.optional(),
      blockedBy: z.object({ service: say.service, node: say.node.optional() }).optional(),
      recovers: z.object({ after: say.service, sinceMs: maybe }).optional(),
    }),
  ),
  nodes: z.array(
    z.object({
      ...judged,
      name: say.node,
      reachable: z.boolean(),
      power: z.enum(['stopping', 'booting']).optional(),
      wokeMs: maybe,
      refusingSinceMs: maybe,
      steps: z.array(
        z.object({
          name: say.name('step'),
          unit: say.unit,
          state: z.enum(['failed', 'left-behind', 'held']),
          sinceMs: number,
        }),
      ),
    }),
  ),
});

export const eventSchema = z.object({
  seq: number,
  atMs: number,
  subject: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('instance'), service: say.service, node: say.node }),
    z.object({ kind: z.literal('node'), name: say.node }),
    z.object({ kind: z.literal('service'), name: say.service }),
    z.object({ kind: z.literal('cluster') }),
  ]),
  from: verdictSchema.optional(),
  to: verdictSchema,
  reason: say.unsaid,
});

export type WrittenFacts = z.infer<typeof factsSchema>;
export type WrittenCheck = z.infer<typeof checkFactsSchema>;
export type Memory = z.infer<typeof memorySchema>;

/** What a rollout has in common with its actions is written only there. */
export const rolloutSchema = z.object({
  id: say.id,
  /** Absent if it was written before. */
  plan: rolloutPlanSchema.optional(),
  state: rolloutStateSchema,
  asked: z.enum(['pause', 'abort']).optional(),
  steps: z.array(
    z.object({
      /** The place in the steps of the plan. */
      place: number,
      role: roleSchema,
      state: z.enum(['waiting', 'running', 'ended', 'skipped']),
      action: say.id.optional(),
      note: say.unsaid.optional(),
    }),
  ),
  startedAtMs: number,
  endedAtMs: number.optional(),
  words: say.unsaid,
});

export type WrittenRollout = z.infer<typeof rolloutSchema>;
