/** What the units of a node are made of. Files are known by their hashes: their content is never among the facts. */
import * as z from 'zod';
import * as say from './schema.ts';

const partSchema = z.object({
  path: say.path,
  role: z.enum(['unit', 'drop-in', 'configuration', 'program']),
  /** Absent if the account may not read the file. */
  hash: say.id.optional(),
  /** By our clock. Only for a file in a place that the list of changes does not cover, such as /opt. */
  changedMs: z.number().optional(),
  /** The file has changed since the main process of this run started. */
  isNewer: z.literal(true).optional(),
});
export type ManifestPart = say.Shape<typeof partSchema>;

const unitManifestSchema = z.object({
  unit: say.unit,
  /** The run of the unit when this was asked. */
  invocation: say.id.optional(),
  parts: z.array(partSchema),
  /** The package that its program is from. */
  package: z.object({ name: say.name('package'), version: say.name('version') }).optional(),
  /** There is no file at the path of its program, which is still among the parts. */
  isProgramMissing: z.literal(true).optional(),
  /** It may have more files of configuration: they were too many, too slow to list, or in a closed folder. */
  isPartial: z.literal(true).optional(),
});
export type UnitManifest = say.Shape<typeof unitManifestSchema>;

export const manifestSchema = z.object({
  /** When the node was asked, by our clock. */
  atMs: z.number(),
  kernel: say.name('version').optional(),
  units: z.array(unitManifestSchema),
});
export type Manifest = say.Shape<typeof manifestSchema>;
