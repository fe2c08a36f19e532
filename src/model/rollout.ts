/**
 * A rollout as data: one verb run on several targets, with the order, the effect on quorums and users, and the
 * progress.
 */
import type { ActionTarget, Job, Plan, QuorumForecast, Risk, Verb } from './action.ts';

export type OperationRequest = {
  readonly verb: Verb;
  readonly targets: readonly ActionTarget[];
  /** What is rolled out, as text: "chainfire on 3 nodes", "3 marked". */
  readonly name: string;
  /** How many targets run at a time if each batch waits for the one before; at least 1. */
  readonly batch: number;
};

/**
 * What a target is to its Raft group.
 * - `down`: already down, or cut off from its group, so restarting it costs no vote.
 * - `alone`: of several leaders, the one that counts the fewest members: the others have left it.
 * - `plain`: no member of a group, or its role is unknown.
 */
export type StepRole = 'down' | 'alone' | 'follower' | 'leader' | 'plain';

export type PlannedStep = { readonly plan: Plan; readonly role: StepRole };

export type OperationPlan = OperationRequest & {
  /**
   * In the order in which they would run now. The order is worked out again before each batch, because leadership
   * moves.
   */
  readonly steps: readonly PlannedStep[];
  /** Each batch waits until the one before has recovered and every quorum has its votes back. */
  readonly gated: boolean;
  /** Why in this order: "the leader last"; empty if any order would do. */
  readonly why: string;
  /** Targets that are left out, because there is nothing to do or no way to do it, with the reason. */
  readonly leftOut: readonly { readonly target: ActionTarget; readonly why: string }[];
  /** For each quorum that the rollout touches: the votes now, at the worst moment, and after the end. */
  readonly quorum: readonly QuorumForecast[];
  /** What users lose during the rollout, in sentences. */
  readonly users: readonly string[];
  /** How long the rollout waits at a gate before it stops, ms. */
  readonly gateMs: number;
  /** Documented time of the whole rollout, ms. */
  readonly expectedMs: number;
  /** Why it may not run; empty if it may. */
  readonly refusals: readonly string[];
  /** The word that the operator must type to go on; absent if Enter is enough. */
  readonly typed?: string;
  /** Why the word must be typed. */
  readonly risk?: Risk;
};

/** `gate`: waiting until the next batch may begin. `stopped`: ended early; `words` says why. */
export type OperationState = 'running' | 'gate' | 'paused' | 'stopped' | 'done';

export type OperationStep = PlannedStep &
  (
    | { readonly state: 'waiting' }
    | { readonly state: 'running' }
    | { readonly state: 'ended'; readonly job: Job; readonly note?: string }
    /** The target was not touched. */
    | { readonly state: 'skipped' }
  );

export type Operation = {
  readonly id: string;
  readonly plan: OperationPlan;
  readonly state: OperationState;
  /** Requested while a step ran; takes effect when that step has ended. */
  readonly asked?: 'pause' | 'abort';
  /** Steps that have begun, in the order in which they began, then the others in planned order. */
  readonly steps: readonly OperationStep[];
  readonly startedAtMs: number;
  readonly endedAtMs?: number;
  /** "waiting for quorum 3/3: chainfire has 2", "stopped: node02 not healthy: …; done node01; not touched node03". */
  readonly words: string;
};
