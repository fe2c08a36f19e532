/** Finds the hazard of a plan that is made from old answers. Pure. */

import type { ActionContext } from './affected-units.ts';

/** The sentence names no age: a hazard whose words have changed refuses an action that was confirmed. */
export const oldAnswerHazards = ({ cluster }: ActionContext): readonly string[] =>
  cluster.oldMs === undefined ? [] : ['the answers of the nodes are too old to prove this safe'];
