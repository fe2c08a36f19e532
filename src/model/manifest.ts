/** A manifest lists the files and packages of a node's units. Only hashes are kept, never the content of a file. */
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
  /** The running unit has not read the file since its change: neither at its start nor, for configuration, at a reload. */
  isUnloaded: z.literal(true).optional(),
  /** The unit is down, and the file has changed since its last successful start. */
  isUntried: z.literal(true).optional(),
});
export type ManifestPart = Shape<typeof partSchema>;

const unitManifestSchema = z.object({
  unit: z.string(),
  /** The unit's InvocationID when the manifest was read. */
  invocation: z.string().optional(),
  parts: z.array(partSchema),
  /** The package that contains the unit's program. */
  package: z.object({ name: z.string(), version: z.string() }).optional(),
  /** The unit's program does not exist at its path, which is still listed in `parts`. */
  isProgramMissing: z.literal(true).optional(),
  /** Configuration files may be missing: they were too many, too slow to list, or in an unreadable folder. */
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
