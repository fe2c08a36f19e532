/** Types for the target that an action has on the selected row. */
import type { ActionTarget } from '../model/action.ts';
import type { NodeName } from '../model/inventory.ts';
import type { ServiceName } from '../model/topology.ts';

export type ResolvedTarget =
  | { readonly kind: 'selected'; readonly target: ActionTarget }
  /** The target is not the selected row; `why` explains the choice: "the only one of 3 that is down". */
  | { readonly kind: 'only'; readonly target: ActionTarget; readonly why: string }
  /** Several targets are possible: "2 of 3 are down: node02, node03". */
  | {
      readonly kind: 'several';
      readonly words: string;
      /** Set when all of them belong to one service, so that a rollout can cover them. */
      readonly of?: { readonly service: ServiceName; readonly nodes: readonly NodeName[] };
    }
  /** `words`: why there is no target, unless the row makes it obvious. */
  | { readonly kind: 'none'; readonly words?: string };

/** Longest list of names in such a text; longer ones are only counted. */
export const LISTED_MAX = 3;
