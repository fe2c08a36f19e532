/** An action as data: what would run, which units it affects, why it may be refused, and how it ended. */
import * as z from 'zod';
import { ACTION_OUTCOMES, ALL_VERBS, type Verb } from './actions/verbs.ts';
import { mapOf, type Shape, targetSchema } from './schema.ts';

export type { Verb };

const units = z.array(z.string());
const number = z.number();
const maybe = number.optional();

/** What an action is about. A step is named by its short name; a node means everything that runs there. */
export type ActionTarget = Shape<typeof targetSchema>;

const ownCommandSchema = z.object({
  name: z.string(),
  /** Empty if it is for whole nodes. */
  services: z.array(z.string()),
  run: z.array(z.string()),
  changes: z.boolean(),
  oneNode: z.boolean(),
  reboots: z.boolean(),
  /** For the command, and again for what must be back after it. */
  timeoutMs: z.number(),
});
/** A command that the operator has defined in the configuration. */
export type OwnCommand = Shape<typeof ownCommandSchema>;

export const requestSchema = z.object({
  verb: z.enum(ALL_VERBS),
  target: targetSchema,
  /** What the verb `run` runs. */
  own: ownCommandSchema.optional(),
});
export type ActionRequest = Shape<typeof requestSchema>;

export const forecastSchema = z.object({
  service: z.string(),
  expected: number,
  needed: number,
  now: number,
  during: number,
  /** Votes after the action, once everything that it starts is back. */
  after: number,
  /** True if the action takes the votes below what is needed, or keeps them there. */
  breaks: z.boolean(),
  /**
   * Nodes whose votes are missing too, because a restart there has not ended, whoever runs it; absent if there are
   * none.
   */
  away: z.array(z.string()).optional(),
  /** Why the votes may be too few whatever these numbers say: "no check reports the voting members". Absent if they are sure. */
  doubt: z.string().optional(),
});
export type QuorumForecast = Shape<typeof forecastSchema>;

const leftDownSchema = z.object({ unit: z.string(), why: z.string() });
/** A unit that is down and that the action does not start, with the reason: "failed, exit 3". */
export type LeftDown = Shape<typeof leftDownSchema>;

const skippedSchema = z.object({ unit: z.string(), condition: z.string() });
/** A unit that systemd would not start now, with the reason: "ConditionPathExists=/etc/iam.yaml". */
export type Skipped = Shape<typeof skippedSchema>;

const pendingJobSchema = z.object({
  unit: z.string(),
  id: number,
  /** `start`, `stop`, `restart`, … */
  type: z.string().optional(),
  state: z.enum(['waiting', 'running']).optional(),
});
/** A systemd job, now or soon, on a unit that the action touches. Only the id is set if systemd did not say more. */
export type PendingJob = Shape<typeof pendingJobSchema>;

export const riskSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['capability', 'last-instance']), titles: z.array(z.string()) }),
  z.object({
    kind: z.enum(['split', 'quorum', 'unknown-votes', 'system', 'stays-down', 'may-stay-down', 'hazard']),
  }),
]);
/**
 * Why the operator must type a word to confirm.
 * - `split`: the group has several leaders, and changes that only one side has accepted may be lost.
 * - `quorum`: the action breaks a quorum.
 * - `unknown-votes`: it may break one, because the votes or the size of the group are not known.
 * - `capability`: users lose something that works now.
 * - `system`: it interrupts a running unit of the operating system, such as ssh or the network.
 * - `last-instance`: no instance of these services is seen to work then.
 * - `stays-down`: nothing is lost yet, but less is left than now, and nothing comes back by itself.
 * - `may-stay-down`: the same, unless the unit has `Restart=`.
 * - `hazard`: none of these, but the plan has `hazards`.
 */
export type Risk = Shape<typeof riskSchema>;

const turnSchema = z.object({ ...requestSchema.shape, id: z.string() });

const foreignActionSchema = z.object({
  ...requestSchema.shape,
  /** Id of the action. */
  id: z.string(),
  /** Who runs it: "alice", "alice on jump2". */
  from: z.string(),
  sinceMs: number,
});
/** An unfinished action of another console on the same units, or on votes that this action would take away too. */
export type ForeignAction = Shape<typeof foreignActionSchema>;

/** The plan for one verb on one target, which is one step of a rollout. */
export const planSchema = z.object({
  ...requestSchema.shape,
  /** The action runs the job of a timer. */
  isJob: z.boolean().optional(),
  /** The first of `units`; if there are none, the target that the node boots to. */
  unit: z.string(),
  /** The units that the commands name: the instance's, the step's, those of a node, or the target that it boots to. */
  units,
  /**
   * The commands that run on the node, one after the other, each as unquoted words:
   * ['sudo','-n','systemctl','restart','--','x.service'].
   */
  commands: z.array(z.array(z.string())),
  /** The same commands as the operator could type them: `ssh node02 -- sudo -n systemctl restart …`. */
  commandLines: z.array(z.string()),
  /** Units that stop with `units` because they require them, nearest first; after a restart they start again. */
  takesAlong: units,
  /** Stopped units that require `units`; a restart or a start leaves them stopped. */
  leavesStopped: units,
  /** Units that are down and start besides `units`: everything that a bring-up starts, or what a start pulls in. */
  starts: units,
  /** Present systemd jobs on any of the units above. */
  pending: z.array(pendingJobSchema),
  leftDown: z.array(leftDownSchema),
  /** Units whose start systemd would skip. A restart stops them all the same. Absent if there are none. */
  skips: z.array(skippedSchema).optional(),
  /**
   * What the guard cannot prove harmless, one sentence each. Any of them needs the typed word. A sentence stays the same
   * while its hazard lasts, so it holds no age and no count. Absent if there are none.
   */
  hazards: z.array(z.string()).optional(),
  /** What else systemd does by the settings of the units, one sentence each. Absent if there is nothing. */
  effects: z.array(z.string()).optional(),
  /** Expected time until all of these units are back, ms. */
  expectedMs: number,
  quorum: z.array(forecastSchema),
  /** What users lose during the action, or from then on, in sentences; empty if nothing that works now is lost. */
  users: z.array(z.string()),
  /** Why it may not run; empty if it may. */
  refusals: z.array(z.string()),
  /** The word that the operator must type to go on; absent if Enter is enough. */
  typed: z.string().optional(),
  /** Why the word must be typed. */
  risk: riskSchema.optional(),
  /**
   * Actions that must end before this one begins; the forecasts above assume that they have. Absent if it begins at
   * once.
   */
  behind: z.array(turnSchema).optional(),
  /** Unfinished actions of other consoles; absent if there are none. */
  beside: z.array(foreignActionSchema).optional(),
});
export type Plan = Shape<typeof planSchema>;

const phaseSchema = z.enum(['waiting', 'audit', 'running', 'watching', 'done']);
/** `waiting`: nothing was sent yet, because other actions come first. */
export type ActionPhase = Shape<typeof phaseSchema>;

const outcomeSchema = z.enum(ACTION_OUTCOMES);
/** How an action ended. `succeeded` needs an active unit whose health check passes and stays so. */
export type ActionOutcome = Shape<typeof outcomeSchema>;

const partSchema = z.object({
  rollout: z.string(),
  /** Counted from 1. */
  step: number,
  of: number,
});
/** Which step of which rollout an action is. */
export type RolloutPart = Shape<typeof partSchema>;

export const actionSchema = z.object({
  id: z.string(),
  plan: planSchema,
  /** Who sent it, if it was another console; absent for the actions of this one. */
  from: z.string().optional(),
  /** Absent if the action is the only step of its rollout. */
  part: partSchema.optional(),
  phase: phaseSchema,
  startedAtMs: number,
  endedAtMs: maybe,
  outcome: outcomeSchema.optional(),
  /** The command has returned and left systemd no job; only the recovery is still tracked. */
  hasReturned: z.literal(true).optional(),
  /** The action has ended, and nothing was sent to the node. */
  isUnsent: z.literal(true).optional(),
  /** InvocationIDs of the runs that the action started, by unit, added as they are seen. */
  runs: mapOf(z.string(), z.string()).optional(),
  /** Progress or result: "recovered in 6 s". */
  words: z.string(),
  /** What is written to files in place of `words`, if those quote the output of an own command. */
  wordsToKeep: z.string().optional(),
  /** While the action is tracked: stays the same as long as only the times in `words` change. */
  stage: z.string().optional(),
});
export type Action = Shape<typeof actionSchema>;
