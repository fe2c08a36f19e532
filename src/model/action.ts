/** An action as data: what would run, which units it affects, why it may be refused, and how it ended. */
import type { Verb } from './actions/verbs.ts';
import type { NodeName } from './inventory.ts';
import type { ServiceName, UnitName } from './topology.ts';

export type { Verb };

/** What an action is about. A step is named by its short name; a node means everything that runs there. */
export type ActionTarget =
  | { readonly kind: 'instance'; readonly service: ServiceName; readonly node: NodeName }
  | { readonly kind: 'step'; readonly step: string; readonly node: NodeName }
  | { readonly kind: 'node'; readonly node: NodeName };

export type ActionRequest = { readonly verb: Verb; readonly target: ActionTarget };

export type QuorumForecast = {
  readonly service: ServiceName;
  readonly expected: number;
  readonly needed: number;
  readonly now: number;
  readonly during: number;
  /** Votes after the action, once everything that it starts is back. */
  readonly after: number;
  /** True if the action takes the votes below what is needed, or keeps them there. */
  readonly breaks: boolean;
  /**
   * Nodes whose votes are missing too, because a restart there has not ended, whoever runs it; absent if there are
   * none.
   */
  readonly away?: readonly NodeName[];
  /** Why the votes may be too few whatever these numbers say: "no check tells who votes". Absent if they are sure. */
  readonly doubt?: string;
};

/** A unit that is down and that the action does not start, with the reason: "failed, exit 3". */
export type LeftDown = { readonly unit: UnitName; readonly why: string };

/** A unit that systemd would not start now, with the reason: "ConditionPathExists=/etc/iam.yaml". */
export type Skipped = { readonly unit: UnitName; readonly condition: string };

/** A systemd job, now or soon, on a unit that the action touches. Only the id is set if systemd did not say more. */
export type PendingJob = {
  readonly unit: UnitName;
  readonly id: number;
  /** `start`, `stop`, `restart`, … */
  readonly type?: string;
  readonly state?: 'waiting' | 'running';
};

/**
 * Why the operator must type a word to confirm.
 * - `split`: the group has several leaders, and changes that only one side has accepted may be lost.
 * - `quorum`: the action breaks a quorum.
 * - `unknown-votes`: it may break one, because the votes or the size of the group are not known.
 * - `capability`: users lose something that works now.
 * - `last-instance`: no instance of these services is seen to work then.
 * - `stays-down`: nothing is lost yet, but less is left than now, and nothing comes back by itself.
 */
export type Risk =
  | { readonly kind: 'split' }
  | { readonly kind: 'quorum' }
  | { readonly kind: 'unknown-votes' }
  | { readonly kind: 'capability' | 'last-instance'; readonly titles: readonly string[] }
  | { readonly kind: 'stays-down' };

/** An action of this console that must end first. */
export type Turn = ActionRequest & { readonly id: string };

/** An unfinished action of another console on the same units, or on votes that this action would take away too. */
export type Beside = ActionRequest & {
  /** Id of the job. */
  readonly id: string;
  /** Who runs it: "alice", "alice on jump2". */
  readonly from: string;
  readonly sinceMs: number;
};

export type Plan = ActionRequest & {
  /** The first of `units`; if there are none, the target that the node boots to. */
  readonly unit: UnitName;
  /** The units that the commands name: the instance's, the step's, those of a node, or the target that it boots to. */
  readonly units: readonly UnitName[];
  /**
   * The commands that run on the node, one after the other, each as unquoted words:
   * ['sudo','-n','systemctl','restart','--','x.service'].
   */
  readonly commands: readonly (readonly string[])[];
  /** The same commands as the operator could type them: `ssh node02 -- sudo -n systemctl restart …`. */
  readonly commandLines: readonly string[];
  /** Units that stop with `units` because they require them, nearest first; after a restart they start again. */
  readonly takesAlong: readonly UnitName[];
  /**
   * Stopped units that require `units`; a restart or a start leaves them stopped. The end of a waiting start also ends
   * theirs.
   */
  readonly leavesStopped: readonly UnitName[];
  /** Units that are down and start besides `units`: everything that a bring-up starts, or what a start pulls in. */
  readonly starts: readonly UnitName[];
  /** Present systemd jobs on any of the units above. */
  readonly pending: readonly PendingJob[];
  readonly leftDown: readonly LeftDown[];
  /** Units whose start systemd would skip. A restart stops them all the same. Absent if there are none. */
  readonly skips?: readonly Skipped[];
  /** Documented time until all of these units are back, ms. */
  readonly expectedMs: number;
  readonly quorum: readonly QuorumForecast[];
  /** What users lose during the action, or from then on, in sentences; empty if nothing that works now is lost. */
  readonly users: readonly string[];
  /** Why it may not run; empty if it may. */
  readonly refusals: readonly string[];
  /** The word that the operator must type to go on; absent if Enter is enough. */
  readonly typed?: string;
  /** Why the word must be typed. */
  readonly risk?: Risk;
  /**
   * Actions that must end before this one begins; the forecasts above assume that they have. Absent if it begins at
   * once.
   */
  readonly behind?: readonly Turn[];
  /** Unfinished actions of other consoles; absent if there are none. */
  readonly beside?: readonly Beside[];
};

/** `waiting`: nothing was sent yet, because other actions come first. */
export type JobPhase = 'waiting' | 'audit' | 'running' | 'watching' | 'done';

/** How an action ended. `succeeded` needs an active unit whose health check passes and stays so. */
export type JobOutcome =
  | 'succeeded'
  | 'failed'
  | 'not-healthy'
  | 'timeout'
  | 'refused'
  | 'cancelled'
  | 'unknown';

/** Which step of which rollout a job is. */
export type OperationPart = {
  readonly operation: string;
  /** Counted from 1. */
  readonly step: number;
  readonly of: number;
};

export type Job = {
  readonly id: string;
  readonly plan: Plan;
  /**
   * Who sent it, if it was another console, or this one before it lost track of it; absent while this console runs it.
   */
  readonly from?: string;
  /** The console that sent it still tracks it, so there is nothing more to find out from here. */
  readonly isWatchedElsewhere?: true;
  /** Absent if the action is not part of a rollout. */
  readonly part?: OperationPart;
  readonly phase: JobPhase;
  readonly startedAtMs: number;
  readonly endedAtMs?: number;
  readonly outcome?: JobOutcome;
  /** The command has returned and left systemd no job; only the recovery is still tracked. */
  readonly isOver?: true;
  /** The action has ended, and nothing was sent to the node. */
  readonly isUnsent?: true;
  /** InvocationIDs of the runs that the action started, by unit, added as they are seen. */
  readonly runs?: ReadonlyMap<UnitName, string>;
  /** Progress or result: "recovered in 6 s: active after 2 s, healthy 4 s later". */
  readonly words: string;
  /** While the action is tracked: stays the same as long as only the times in `words` change. */
  readonly stage?: string;
  /** A shorter result, "recovered in 6 s", if `words` says more than that. */
  readonly brief?: string;
};
