/** A step that would help to repair a cluster. It is only proposed, never done automatically. */
import type { ActionRequest, ActionTarget } from '../../model/action.ts';
import type { CauseId } from '../../model/cause.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { ServiceName } from '../../model/topology.ts';

export type NextStep = {
  /** Stays the same while the step is about the same thing. */
  readonly id: string;
  readonly cause: CauseId;
  /** The action that the console can run; absent if a person has to do it. */
  readonly action?: ActionRequest;
  /** For a step by hand: what it is about, so that its log can be read here. */
  readonly about?: ActionTarget;
  /** "rerun chainfire on node02", "renew the certificate of node02". */
  readonly words: string;
  /** "failed, exit 3". */
  readonly why: string;
  /** Not certain to help: to be tried when nothing else is left. */
  readonly lastResort: boolean;
  /** In the inventory's order. */
  readonly nodes: readonly NodeName[];
  /** Documented time until everything that it starts is back, ms; absent if that is not known. */
  readonly expectedMs?: number;
  /** Services that have their quorum again after this step. */
  readonly regains: readonly ServiceName[];
  /** How many instances are healthy again after this step, if all steps before it are done. */
  readonly clears: number;
};
