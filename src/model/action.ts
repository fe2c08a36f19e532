/**
 * The schemas of an action, which is one change that an operator makes on one node, such as the restart of a unit. Its
 * plan says what would run, which units it affects and why it may be refused, and the action adds how it ended.
 */

import * as z from 'zod';
import { ACTION_OUTCOMES, ALL_VERBS, type Verb } from './actions/verbs.ts';
import { configTestResultSchema } from './config-test.ts';
import { drainSchema } from './drain-schema.ts';
import { assessedChangeSchema } from './planned-change.ts';
import { mapOf, type Shape, targetSchema } from './schema.ts';

export type { Verb };

const unitNames = z.array(z.string());
const number = z.number();
const optionalNumber = number.optional();

/** The target of an action. A first-boot step goes by its short name; a node means everything that runs there. */
export type ActionTarget = Shape<typeof targetSchema>;

const customCommandSchema = z.object({
  name: z.string(),
  /** Empty if the command applies to whole nodes. */
  services: z.array(z.string()),
  run: z.array(z.string()),
  changes: z.boolean(),
  oneNode: z.boolean(),
  reboots: z.boolean(),
  /** The timeout of the command. The services then get the same time again to recover. */
  timeoutMs: z.number(),
  /**
   * The shell command line that the operator has typed, which has no timeout. With `reboots`, the command is a patch:
   * see `isPatch`. Otherwise it is ad hoc: it is tied to no unit, runs on all its nodes at once, and is evaluated by its
   * exit code alone. The line may hold a password, so it must be masked before it is stored.
   */
  adHocLine: z.string().optional(),
});
/** A command that the operator has defined in the configuration, or has typed. */
export type CustomCommand = Shape<typeof customCommandSchema>;

export const requestSchema = z.object({
  verb: z.enum(ALL_VERBS),
  target: targetSchema,
  /** The user-defined command that the verb `run` runs. */
  customCommand: customCommandSchema.optional(),
  /** Limits a bring-up to these units. */
  onlyUnits: unitNames.optional(),
});
export type ActionRequest = Shape<typeof requestSchema>;

export const forecastSchema = z.object({
  service: z.string(),
  /** The number of voters, and how many of their votes a quorum needs. */
  expected: number,
  needed: number,
  /** Votes at present, and while the action runs. */
  now: number,
  during: number,
  /** Votes after the action, once everything that it starts is back. */
  after: number,
  /** True if the action takes the votes below what is needed, or keeps them there. */
  breaks: z.boolean(),
  /** Nodes whose votes are also missing, because a restart is under way there; absent if there are none. */
  away: z.array(z.string()).optional(),
  /** Why these counts may be too high: "no check reports the voting members". Absent if they are certain. */
  uncertainty: z.string().optional(),
});
export type QuorumForecast = Shape<typeof forecastSchema>;

const leftDownSchema = z.object({ unit: z.string(), why: z.string() });
/** A unit that is down and that the action does not start, with the reason: "failed, exit 3". */
export type UnitLeftDown = Shape<typeof leftDownSchema>;

const skippedUnitSchema = z.object({ unit: z.string(), condition: z.string() });
/** A unit that systemd would not start now, with the reason: "ConditionPathExists=/etc/iam.yaml". */
export type SkippedUnit = Shape<typeof skippedUnitSchema>;

const pendingJobSchema = z.object({
  unit: z.string(),
  id: number,
  /** `start`, `stop`, `restart`, … */
  type: z.string().optional(),
  state: z.enum(['waiting', 'running']).optional(),
});
/** A queued or running systemd job on an affected unit. Only `unit` and `id` are set if systemd reported no more. */
export type PendingJob = Shape<typeof pendingJobSchema>;

export const riskSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['capability', 'last-instance']), titles: z.array(z.string()) }),
  z.object({
    kind: z.enum([
      'split',
      'quorum',
      'unknown-votes',
      'system',
      'stays-down',
      'may-stay-down',
      'hazard',
      'unproved',
    ]),
  }),
]);
/**
 * Why the operator must type a word to confirm.
 * - `split`: the group has several leaders, and changes that only one side has accepted may be lost.
 * - `quorum`: the action breaks a quorum.
 * - `unknown-votes`: the action may break a quorum, because the votes or the size of the group are not known.
 * - `capability`: users lose something that works now.
 * - `system`: the action interrupts a running unit of the operating system, such as ssh or the network.
 * - `last-instance`: no instance of these services is known to work during the action.
 * - `stays-down`: nothing is lost yet, but redundancy is reduced, and the units do not start again by themselves.
 * - `may-stay-down`: the same, unless the unit has `Restart=`.
 * - `hazard`: none of these, but the plan has `hazards`.
 * - `unproved`: no harm is predicted, but one of the plan's `changes` has no reason to count as safe.
 */
export type Risk = Shape<typeof riskSchema>;

const userLossSchema = z.object({
  /** `service`: a service stops working, and nothing says what that means for users. */
  kind: z.enum(['outage', 'degraded', 'service']),
  /** What users lose, as a sentence without its full stop; absent for the kind `service`. */
  text: z.string().optional(),
  /** The sentence is only what the loss of such software usually means. */
  isGuess: z.literal(true).optional(),
  /** The titles of the services that stop working, the nearest to the users first. */
  services: z.array(z.string()),
  /** Ranks the losses of one kind: a higher number is nearer to the users. */
  weight: number,
});
/** The worst thing that users lose during an action. */
export type UserLoss = Shape<typeof userLossSchema>;

const harmSchema = z.enum(['data', 'outage', 'other']);
/** What a hazard may cause: the loss of data, an outage that outlasts the action, or something less grave. */
export type Harm = Shape<typeof harmSchema>;

const precedingActionSchema = z.object({ ...requestSchema.shape, id: z.string() });

const concurrentActionSchema = z.object({
  ...requestSchema.shape,
  id: z.string(),
  /** The operator who runs the action: "alice", "alice on jump2". */
  from: z.string(),
  sinceMs: number,
  hasTimedOut: z.literal(true).optional(),
});
/**
 * An unfinished action on the same units, or on votes that this action would take away too. It is that of another
 * console, unless it has timed out.
 */
export type ConcurrentAction = Shape<typeof concurrentActionSchema>;

/** The plan for one verb on one target, which is one step of a rollout. */
export const planSchema = z.object({
  ...requestSchema.shape,
  /** The action runs the job of a timer. */
  isJob: z.boolean().optional(),
  /** The action kills a unit that is stopping, and must not hit the run that follows. */
  endsStop: z.literal(true).optional(),
  /** The first of `units`; if there are none, the target that the node boots to. */
  unit: z.string(),
  /** The units of the instance, the step or the node. A bring-up has only `starts`, or the boot target in rescue mode. */
  units: unitNames,
  /** Everything that the action changes, and why that is safe or not. */
  changes: z.array(assessedChangeSchema),
  /** The commands that run on the node in order, each as an unquoted argv: ['sudo', '-n', 'systemctl', …]. */
  commands: z.array(z.array(z.string())),
  /** The same commands as the operator could type them: `ssh node02 -- sudo -n systemctl restart …`. */
  commandLines: z.array(z.string()),
  /** Units that stop with `units` because they require them, nearest first; after a restart they start again. */
  propagatesTo: unitNames,
  /** Stopped units that require `units`; a restart or a start leaves them stopped. */
  leavesStopped: unitNames,
  /** Units that are down and start besides `units`: everything that a bring-up starts, or what a start pulls in. */
  starts: unitNames,
  /** The queued or running systemd jobs on any of the units above. */
  pending: z.array(pendingJobSchema),
  leftDown: z.array(leftDownSchema),
  /** Units whose start systemd would skip. A restart stops them all the same. Absent if there are none. */
  skips: z.array(skippedUnitSchema).optional(),
  /**
   * Consequences that cannot be proved harmless, one sentence each; absent if there are none. Any hazard requires a
   * typed confirmation. A sentence must not change while its hazard lasts, so it contains no age and no count.
   */
  hazards: z.array(z.string()).optional(),
  /** What each of the `hazards` may cause, in the same order. */
  harms: z.array(harmSchema).optional(),
  /** Side effects that the units' settings cause in systemd, one sentence each; absent if there are none. */
  effects: z.array(z.string()).optional(),
  /** Expected time until all of these units are back, ms. */
  expectedMs: number,
  /** Expected time until the result, which includes the verification, ms; 0 if unknown. The audit log omits it. */
  estimatedMs: optionalNumber,
  /** The results of the configuration tests; absent if none applies. */
  configTests: z.array(configTestResultSchema).optional(),
  /** The servers that leave their load balancers before the commands, and return afterwards; absent if none does. */
  drains: z.array(drainSchema).optional(),
  /** Only for the action of another console: the names of the servers that it has announced to drain. */
  announcedDrains: z.array(z.string()).optional(),
  /** Why other servers get requests while they are interrupted, one clause each; absent if none does. */
  undrained: z.array(z.string()).optional(),
  quorum: z.array(forecastSchema),
  /** The user impact during or after the action, in sentences; empty if nothing that works now is lost. */
  users: z.array(z.string()),
  /** The worst of that impact; absent if no loss is forecast. */
  loss: userLossSchema.optional(),
  /** The reasons why the action may not run; empty if it may. */
  refusals: z.array(z.string()),
  /** The word that the operator must type to go on; absent if Enter is enough. */
  confirmationText: z.string().optional(),
  risk: riskSchema.optional(),
  /** Actions that must end before this one begins, as the forecasts above assume; absent if there are none. */
  precedingActions: z.array(precedingActionSchema).optional(),
  /** Actions that other consoles are running or that have just timed out; absent if there are none. */
  concurrentActions: z.array(concurrentActionSchema).optional(),
});
export type Plan = Shape<typeof planSchema>;

const phaseSchema = z.enum(['waiting', 'audit', 'running', 'watching', 'done']);
/**
 * - `waiting`: nothing was sent yet, because other actions come first.
 * - `audit`: the plan is checked on new responses from the cluster, and the intent is written to the audit log.
 * - `running`: the main command was sent, and has not returned.
 * - `watching`: the result of the command is being verified.
 * - `done`: the action has an outcome.
 */
export type ActionPhase = Shape<typeof phaseSchema>;

const outcomeSchema = z.enum(ACTION_OUTCOMES);
/** How an action ended. `succeeded` needs an active unit whose health check passes and stays so. */
export type ActionOutcome = Shape<typeof outcomeSchema>;

const rolloutPartSchema = z.object({
  rollout: z.string(),
  /** Counted from 1. */
  step: number,
  /** The number of steps in the rollout. */
  of: number,
});
/** The position of an action in its rollout. */
export type RolloutPart = Shape<typeof rolloutPartSchema>;

export const actionSchema = z.object({
  id: z.string(),
  plan: planSchema,
  /** The operator who sent the action; absent for the actions that this console is running. */
  from: z.string().optional(),
  /** Only with `from`: the audit log shows a timeout, but the command may still take effect. */
  hasTimedOut: z.literal(true).optional(),
  /** Absent if the action is the only step of its rollout. */
  part: rolloutPartSchema.optional(),
  phase: phaseSchema,
  startedAtMs: number,
  endedAtMs: optionalNumber,
  outcome: outcomeSchema.optional(),
  /** Since when the units have been healthy and in service, ms. Later requests show the result of the action. */
  servesSinceMs: optionalNumber,
  /** The command has returned and left systemd no job, except that of a timer; only the result is still tracked. */
  hasReturned: z.literal(true).optional(),
  /** The action has ended, and nothing was sent to the node. */
  isUnsent: z.literal(true).optional(),
  /** InvocationIDs of the runs that the action started, by unit, added as they are seen. */
  runs: mapOf(z.string(), z.string()).optional(),
  /** Progress or result: "recovered in 6 s". */
  message: z.string(),
  /** What happened on the way to the result, and what was not checked, one clause each. */
  notes: z.array(z.string()).optional(),
  /** The text that is stored instead of `message`, if that quotes the output of a user-defined command. */
  storedMessage: z.string().optional(),
  /** Identifies the progress of a tracked action, and stays the same while only the times in `message` change. */
  stage: z.string().optional(),
});
export type Action = Shape<typeof actionSchema>;
