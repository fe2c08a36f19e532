/** The shape of what an action, or maintenance, is about. */
import * as z from 'zod';

export const targetSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('instance'), service: z.string(), node: z.string() }),
  z.object({ kind: z.literal('step'), step: z.string(), node: z.string() }),
  z.object({ kind: z.literal('node'), node: z.string() }),
]);
