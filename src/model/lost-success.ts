/** The schema of what a log's usual lines of success say about the work of its service. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

export const lostSuccessSchema = z.object({
  unit: z.string(),
  /**
   * - `failing`: failures have taken the place of the usual lines, or of a large share of them.
   * - `stopped`: the usual lines have stopped, and the log does not say why.
   * - `working`: failures are logged, but the usual lines go on at about their usual rate.
   */
  state: z.enum(['failing', 'stopped', 'working']),
  /** When that began, by our clock. */
  sinceMs: z.number(),
  /** The systemd invocation of the quoted failure, or else of the usual line. */
  invocation: z.string().optional(),
  /** Absent for `working`. Rates have one significant digit, so that they seldom change. */
  usual: z
    .object({
      /** A few words of the line, without its values. Empty for requests, and if it has no plain word. */
      label: z.string(),
      perMinute: z.number(),
      perMinuteNow: z.number(),
      /** Hardly any work of the log succeeds. */
      isLost: z.boolean(),
    })
    .optional(),
  /** Only for `failing`: the most frequent failure, and the rate of all. That is 0 once they are no longer logged. */
  failure: z.object({ text: z.string(), priority: z.number(), perMinute: z.number() }).optional(),
  /** Only for `stopped`: it was so long ago that it matters only beside an error in another log. */
  isOld: z.boolean().optional(),
  /** Only for `working`: the errors that cost no work. One refusal of a client stands for all. */
  harmlessErrors: z.array(z.string()).optional(),
});
export type LostSuccess = Shape<typeof lostSuccessSchema>;
