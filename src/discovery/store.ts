/**
 * Keeps what discovery has found in one file for each cluster, in the state folder. The file has the memory, which
 * completes later results (memory.ts), and the last result, with which a command can skip discovery (last-result.ts).
 */

import { join } from 'node:path';
import * as z from 'zod';
import { type Environment, statePath } from '../config/paths.ts';
import { jsonFormat, openStateFile, type StateFile } from '../config/state-file.ts';
import { memorySchema } from './memory.ts';

/** The last result is a cache, which is valid only for the version and the settings that its seal covers. */
const cacheFields = { lastResult: z.object({ seal: z.string(), data: z.string() }).optional() };
/** A file has no memory until a discovery has been complete. */
const contentSchema = z.union([
  memorySchema.extend(cacheFields),
  z.strictObject({ version: z.undefined().optional(), ...cacheFields }),
]);

const FORMAT = jsonFormat('services', contentSchema, {
  maxKib: 32 * 1024,
  version: memorySchema.shape.version.value,
});

const discoveryStorePath = (environment: Environment, clusterId = ''): string =>
  join(statePath(environment, 'clusters'), `${clusterId}.json`);

/** Never throws. */
export const openDiscoveryStore = (
  environment: Environment,
  clusterId?: string,
): StateFile<z.output<typeof contentSchema>> =>
  openStateFile(discoveryStorePath(environment, clusterId), FORMAT);
