/** The folders that systemd erases together with a run of a unit, and that may hold files. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

const folderSchema = z.object({
  unit: z.string(),
  /** The InvocationID of the run that was read. */
  invocation: z.string().optional(),
  /** The path as the unit sees it. */
  path: z.string(),
  /** The setting that makes the folder. */
  setting: z.enum(['PrivateTmp', 'RuntimeDirectory', 'TemporaryFileSystem']),
  /** False if the folder could not be listed. */
  hasFiles: z.boolean(),
});
export type UnitFolder = Shape<typeof folderSchema>;

/** Empty folders are left out. `folders` is absent if the node did not answer. */
export const unitFoldersSchema = z.object({ folders: z.array(folderSchema).optional() });
