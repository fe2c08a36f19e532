/** Keeps the memory of a cluster in the state folder. Without it, plasmatop works as it does the first time. */

import { createHash, randomUUID } from 'node:crypto';
import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { tryRead } from '../../lib/try-read.ts';
import { memoryDirectory, type Surroundings } from '../paths.ts';
import { NO_OTHERS, readSafeText } from '../safe-file.ts';
import { describe, isAsking } from './describe.ts';
import { memorySchema, withMemory } from './memory.ts';
import type { Found } from './write-files.ts';

const MAX_KIB = 16 * 1024;

/** The same for the same nodes, in any order, and whichever of them answer. */
const fileOf = ({ nodes, silent }: Found, surroundings: Surroundings, route: unknown): string => {
  const all = [
    ...nodes.map(({ node, address }) => [node, address]),
    ...silent.map(({ name, address }) => [name, address]),
  ];
  const key = createHash('sha256')
    .update(JSON.stringify([all.toSorted(), route]))
    .digest('hex');
  return join(memoryDirectory(surroundings), `${key.slice(0, 32)}.json`);
};

/** Another console may read the file at the same moment. */
export const save = (file: string, memory: object): void => {
  const fresh = `${file}.${randomUUID()}`;
  try {
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    try {
      writeFileSync(fresh, JSON.stringify(memory), { mode: 0o600, flag: 'wx' });
      renameSync(fresh, file);
    } finally {
      rmSync(fresh, { force: true });
    }
  } catch {
    // A home that is full or read-only must not end the watch.
  }
};

/**
 * Adds what is remembered of these nodes to what was found, and saves both once the ports have been asked. `route`: how
 * ssh reaches them. Two clusters may have the same names and addresses.
 */
export const remember = (now: Found, surroundings: Surroundings, nowMs: number, route?: unknown): Found => {
  const file = fileOf(now, surroundings, route);
  const read = readSafeText(file, NO_OTHERS, MAX_KIB);
  const recalled = tryRead(() => {
    const both = withMemory(
      now,
      'text' in read ? memorySchema.parse(JSON.parse(read.text)) : undefined,
      nowMs,
    );
    // It throws if the memory makes no valid topology.
    if ('text' in read) describe(both.found);
    return both;
  });
  const { found, memory } = recalled.ok ? recalled.value : withMemory(now, undefined, nowMs);
  if (!isAsking(now) && memory.services.length > 0 && !('fault' in read)) save(file, memory);
  return found;
};
