/** An action as data: what would run, which units it affects, why it may be refused, and how it ended. */
import * as z from 'zod';
import { ALL_VERBS, type Verb } from './actions/verbs.ts';
import * as say from './schema.ts';
import { targetSchema } from './target.ts';

export type { Verb };

const units = z.array(say.unit);
const number = z.number();
const maybe = number.optional();

/** What an action is about. A step is named by its short name; a node means everything that runs there. */
export type ActionTarget = say.Shape<typeof targetSchema>;

const ownCommandSchema = z.object({
  name: say.name('text'),
  /** Empty if it is for whole nodes. */
  services: z.array(say.service),
  run: z.array(say.command),
  changes: z.boolean(),
  oneNode: z.boolean(),
  reboots: z.boolean(),
  /** For the command, and again for what must be back after it. */
  timeoutMs: z.number(),
});
/** A command that the operator has defined in the configuration. */
export type OwnCommand = say.Shape<typeof ownCommandSchema>;

export const requestSchema = z.object({
  verb: z.enum(ALL_VERBS),
  target: targetSchema,
  /** What the verb `run` runs. */
  own: ownCommandSchema.optional(),
});
export type ActionRequest = say.Shape<typeof requestSchema>;

export const forecastSchema = z.object({
  service: say.service,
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
  away: z.array(say.node).optional(),
  /** Why the votes may be too few whatever these numbers say: "no check tells who votes". Absent if they are sure. */
  doubt: say.unsaid.optional(),
});
export type QuorumForecast = say.Shape<typeof forecastSchema>;

const leftDownSchema = z.object({ unit: say.unit, why: say.unsaid });
/** A unit that is down and that the action does not start, with the reason: "failed, exit 3". */
export type LeftDown = say.Shape<typeof leftDownSchema>;

const skippedSchema = z.object({ unit: say.unit, condition: say.condition });
/** A unit that systemd would not start now, with the reason: "ConditionPathExists=/etc/iam.yaml". */
export type Skipped = say.Shape<typeof skippedSchema>;

const pendingJobSchema = z.object({
  unit: say.unit,
  id: number,
  /** `start`, `stop`, `restart`, … */
  type: say.word.optional(),
  state: z.enum(['waiting', 'running']).optional(),
});
/** A systemd job, now or soon, on a unit that the action touches. Only the id is set if systemd did not say more. */
export type PendingJob = say.Shape<typeof pendingJobSchema>;

export const riskSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('split') }),
  z.object({ kind: z.literal('quorum') }),
  z.object({ kind: z.literal('capability'), titles: z.array(say.name('text')) }),
  z.object({ kind: z.literal('unknown-votes') }),
  z.object({ kind: z.literal('system') }),
  z.object({ kind: z.literal('last-instance'), titles: z.array(say.service) }),
  z.object({ kind: z.literal('stays-down') }),
  z.object({ kind: z.literal('may-stay-down') }),
  z.object({ kind: z.literal('hazard') }),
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
export type Risk = say.Shape<typeof riskSchema>;

const turnSchema = z.object({ ...requestSchema.shape, id: say.id });
/** An action of this console that must end first. */
export type AwaitedAction = say.Shape<typeof turnSchema>;

const foreignActionSchema = z.object({
  ...requestSchema.shape,
  /** Id of the action. */
  id: say.id,
  /** Who runs it: "alice", "alice on jump2". */
  from: say.person,
  sinceMs: number,
});
/** An unfinished action of another console on the same units, or on votes that this action would take away too. */
export type ForeignAction = say.Shape<typeof foreignActionSchema>;

export const planSchema = z.object({
  ...requestSchema.shape,
  /** The first of `units`; if there are none, the target that the node boots to. */
  unit: say.unit,
  /** The units that the commands name: the instance's, the step's, those of a node, or the target that it boots to. */
  units,
  /**
   * The commands that run on the node, one after the other, each as unquoted words:
   * ['sudo','-n','systemctl','restart','--','x.service'].
   */
  commands: z.array(z.array(say.command)),
  /** The same commands as the operator could type them: `ssh node02 -- sudo -n systemctl restart …`. */
  commandLines: z.array(say.command),
  /** Units that stop with `units` because they require them, nearest first; after a restart they start again. */
  takesAlong: units,
  /**
   * Stopped units that require `units`; a restart or a start leaves them stopped. The end of a waiting start also ends
   * theirs.
   */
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
  hazards: z.array(say.unsaid).optional(),
  /** What else systemd does by the settings of the units, one sentence each. Absent if there is nothing. */
  effects: z.array(say.unsaid).optional(),
  /** Documented time until all of these units are back, ms. */
  expectedMs: number,
  quorum: z.array(forecastSchema),
  /** What users lose during the action, or from then on, in sentences; empty if nothing that works now is lost. */
  users: z.array(say.name('effect')),
  /** Why it may not run; empty if it may. */
  refusals: z.array(say.unsaid),
  /** The word that the operator must type to go on; absent if Enter is enough. */
  typed: say.unsaid.optional(),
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
export type Plan = say.Shape<typeof planSchema>;

const phaseSchema = z.enum(['waiting', 'audit', 'running', 'watching', 'done']);
/** `waiting`: nothing was sent yet, because other actions come first. */
export type ActionPhase = say.Shape<typeof phaseSchema>;

const outcomeSchema = z.enum([
  'succeeded',
  'failed',
  'not-healthy',
  'timeout',
  'refused',
  'cancelled',
  'unknown',
]);
/** How an action ended. `succeeded` needs an active unit whose health check passes and stays so. */
export type ActionOutcome = say.Shape<typeof outcomeSchema>;

const partSchema = z.object({
  rollout: say.id,
  /** Counted from 1. */
  step: number,
  of: number,
});
/** Which step of which rollout a job is. */
export type RolloutPart = say.Shape<typeof partSchema>;

export const actionSchema = z.object({
  id: say.id,
  plan: planSchema,
  /**
   * Who sent it, if it was another console, or this one before it lost track of it; absent while this console runs it.
   */
  from: say.person.optional(),
  /** The console that sent it still tracks it, so there is nothing more to find out from here. */
  isWatchedElsewhere: z.literal(true).optional(),
  /** Absent if the action is not part of a rollout. */
  part: partSchema.optional(),
  phase: phaseSchema,
  startedAtMs: number,
  endedAtMs: maybe,
  outcome: outcomeSchema.optional(),
  /** The command has returned and left systemd no job; only the recovery is still tracked. */
  isOver: z.literal(true).optional(),
  /** The action has ended, and nothing was sent to the node. */
  isUnsent: z.literal(true).optional(),
  /** InvocationIDs of the runs that the action started, by unit, added as they are seen. */
  runs: say.mapOf(say.unit, say.id).optional(),
  /** Progress or result: "recovered in 6 s: active after 2 s, healthy 4 s later". */
  words: say.unsaid,
  /** What is written to files in place of `words`, if those quote the output of an own command. */
  wordsToKeep: say.unsaid.optional(),
  /** While the action is tracked: stays the same as long as only the times in `words` change. */
  stage: say.unsaid.optional(),
  /** A shorter result, "recovered in 6 s", if `words` says more than that. */
  brief: say.unsaid.optional(),
});
export type Action = say.Shape<typeof actionSchema>;
