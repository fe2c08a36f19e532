/**
 * A rollout is what the operator confirms and watches: one verb on one or several targets, or a fix. Each target is a
 * step, and running a step is an action. This file has the request, the plan and the progress of a rollout.
 */
import * as z from 'zod';
import {
  type Action,
  type ActionRequest,
  forecastSchema,
  planSchema,
  requestSchema,
  riskSchema,
} from './action.ts';
import { ALL_VERBS } from './actions/verbs.ts';
import { type Shape, targetSchema } from './schema.ts';

const number = z.number();

const finishedStepSchema = z.object({
  /** The id of the step in the audit log, and when it began. */
  id: z.string(),
  startedAtMs: number,
  target: targetSchema,
  /** Only in a plan: the step as it would run now, which says what must keep working, and which servers it has. */
  plan: planSchema.optional(),
});
/** A step that an interrupted rollout has finished, and whose processes have run ever since. */
export type FinishedStep = Shape<typeof finishedStepSchema>;

const rolloutRequestSchema = z.object({
  verb: requestSchema.shape.verb,
  customCommand: requestSchema.shape.customCommand,
  targets: z.array(targetSchema),
  /** The targets as text: "chainfire on 3 nodes", "3 marked". */
  name: z.string(),
  /** How many targets run at a time if each batch waits for the one before; at least 1. */
  batch: number,
  /**
   * How long the first instance of a service must work before the others follow, ms. A request may omit it for the
   * default. A plan has it only if the rollout could spread a bad version.
   */
  canaryMs: number.optional(),
  /** Set if the rollout continues an interrupted one, whose steps it watches as if they were its own. */
  finished: z.array(finishedStepSchema).optional(),
});
export type RolloutRequest = Shape<typeof rolloutRequestSchema> & {
  /** The names of the targets in the order of an open confirmation, which only a change of their roles overrules. */
  readonly shownOrder?: readonly string[];
};

/** Requests the repair of the present outage, without the steps that the operator has `dropped`. */
export type FixRequest = Pick<RolloutPlan, 'dropped'> & { readonly verb: 'fix' };

export type PlanRequest = ActionRequest | RolloutRequest | FixRequest;

export const roleSchema = z.enum([
  'down',
  'alone',
  'follower',
  'leader',
  'plain',
  'jump-host',
  'console-host',
]);
/**
 * The role that decides a target's place in the order, usually its role in a replicated group.
 * - `down`: already down, or cut off from its group, so restarting it costs no vote.
 * - `alone`: of several leaders, the one that counts the fewest members, because the others have left it.
 * - `plain`: no member of a group, or its role is unknown.
 * - `jump-host`, `console-host`: a node that reboots, and through which the console connects, or on which it runs.
 */
export type StepRole = Shape<typeof roleSchema>;

const stepSchema = z.object({
  plan: planSchema,
  role: roleSchema,
  /** Only in a fix, from 1. Steps with the same number start together, on one node one after the other. */
  stage: number.optional(),
});
export type PlannedStep = Shape<typeof stepSchema>;

export const rolloutPlanSchema = z.object({
  ...rolloutRequestSchema.shape,
  verb: z.enum([...ALL_VERBS, 'fix']),
  /** The steps in their present order, which is recomputed before each batch because leadership moves. */
  steps: z.array(stepSchema),
  /** Each batch waits until the one before has recovered and every quorum has its votes back. */
  gated: z.boolean(),
  /** The reason for the order: "the leader last"; empty if any order would do. */
  why: z.string(),
  /** Targets that are left out, because there is nothing to do or no way to do it, with the reason. */
  leftOut: z.array(z.object({ target: targetSchema, why: z.string() })),
  /** Only in a fix: the targets of the steps that the operator has removed. */
  dropped: z.array(targetSchema).optional(),
  /** Only in a fix: the names of the failing subjects that it is not meant to repair. */
  ignoredSubjects: z.array(z.string()).optional(),
  /** For each quorum that the rollout touches: the votes now, at the worst moment, and after the end. */
  quorum: z.array(forecastSchema),
  /** The user impact during the rollout, in sentences. */
  users: z.array(z.string()),
  /** How long the rollout waits at a gate before it stops, ms. */
  gateMs: number,
  /** Expected time of the whole rollout with its verification, ms; 0 if it is not known. */
  expectedMs: number,
  /** The reasons why the rollout may not run; empty if it may. */
  refusals: z.array(z.string()),
  /** The word that the operator must type to go on; absent if Enter is enough. */
  confirmationText: z.string().optional(),
  risk: riskSchema.optional(),
  /** The nodes that were not read in time for the confirmation; absent if there are none. */
  uncheckedNodes: z.array(z.string()).optional(),
});
export type RolloutPlan = Shape<typeof rolloutPlanSchema>;

/** `gate`: waiting until the next batch may begin. `stopped`: ended early; `message` says why. */
export const rolloutStateSchema = z.enum(['running', 'gate', 'paused', 'stopped', 'done']);

export type RolloutStep = PlannedStep & {
  /** `skipped`: the rollout ended before this step began. */
  readonly state: 'waiting' | 'running' | 'ended' | 'skipped';
  /** Why a fix has skipped the step. */
  readonly skipReason?: string;
  /** Absent until the step has begun. */
  readonly action?: Action;
};

export type Rollout = {
  readonly id: string;
  readonly plan: RolloutPlan;
  readonly state: Shape<typeof rolloutStateSchema>;
  /** Requested while a step ran; takes effect when that step has ended. */
  readonly pendingRequest?: 'pause' | 'abort';
  /** Steps that have begun, in the order in which they began, then the others in planned order. */
  readonly steps: readonly RolloutStep[];
  readonly startedAtMs: number;
  readonly endedAtMs?: number;
  /** "waiting for quorum 3/3: chainfire has 2", "aborted; node03 was not touched". */
  readonly message: string;
};
