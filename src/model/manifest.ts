/** What the units of a node are made of. Files are known by their hashes: their content is never among the facts. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

const partSchema = z.object({
  path: z.string(),
  role: z.enum(['unit', 'drop-in', 'configuration', 'program']),
  /** Absent if the account may not read the file. */
  hash: z.string().optional(),
  /** By our clock. Only for a file in a place that the list of changes does not cover, such as /opt. */
  changedMs: z.number().optional(),
  /** The file has changed since the main process of this run started. */
  isNewer: z.literal(true).optional(),
});
export type ManifestPart = Shape<typeof partSchema>;

const unitManifestSchema = z.object({
  unit: z.string(),
  /** The run of the unit when this was asked. */
  invocation: z.string().optional(),
  parts: z.array(partSchema),
  /** The package that its program is from. */
  package: z.object({ name: z.string(), version: z.string() }).optional(),
  /** There is no file at the path of its program, which is still among the parts. */
  isProgramMissing: z.literal(true).optional(),
  /** The unit may have more files of configuration: they were too many, too slow to list, or in a closed folder. */
  isPartial: z.literal(true).optional(),
});
export type UnitManifest = Shape<typeof unitManifestSchema>;

export const manifestSchema = z.object({
  /** When the node was asked, by our clock. */
  atMs: z.number(),
  kernel: z.string().optional(),
  units: z.array(unitManifestSchema),
});
export type Manifest = Shape<typeof manifestSchema>;
