/** A blind spot is a subject that could not be read on a node, and must not be mistaken for "nothing found". */
import * as z from 'zod';
import type { Shape } from './schema.ts';

export const blindSpotSchema = z.object({
  /** The subject that could not be read: "disks and memory". */
  subject: z.string(),
  /** One sanitised line: "ss is not installed". */
  why: z.string(),
  remedy: z.string(),
  /** `faults`: a healthy verdict may miss a fault. `changes`: the list of changes is incomplete. */
  hides: z.enum(['faults', 'changes']).optional(),
});
export type BlindSpot = Shape<typeof blindSpotSchema>;
