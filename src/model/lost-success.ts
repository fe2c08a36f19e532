/** The schema of a log whose usual lines of success have stopped, or have become rare. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

export const lostSuccessSchema = z.object({
  unit: z.string(),
  /** When the loss began, by our clock. */
  sinceMs: z.number(),
});
export type LostSuccess = Shape<typeof lostSuccessSchema>;
