/** What a node was asked and could not tell. Without this, "could not look" would pass for "nothing there". */
import * as z from 'zod';
import type { Shape } from './schema.ts';

export const blindSpotSchema = z.object({
  /** What is not seen: "disks and memory". */
  subject: z.string(),
  /** One sanitised line: "ss is not installed". */
  why: z.string(),
  remedy: z.string(),
  /** `faults`: a healthy verdict proves less. `changes`: the list of changes lacks some. */
  hides: z.enum(['faults', 'changes']).optional(),
});
export type BlindSpot = Shape<typeof blindSpotSchema>;
