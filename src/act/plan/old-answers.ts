/** Finds the hazard of a plan that is made from old answers. Pure. */

import type { HazardInput } from './hazards.ts';

/** The sentence names no age: a hazard whose words have changed refuses an action that was confirmed. */
export const oldAnswerHazards = ({ cluster }: HazardInput): readonly string[] =>
  cluster.oldMs === undefined ? [] : ['the answers of the nodes are too old to prove this safe'];
