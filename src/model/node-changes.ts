/** The changes that a node has logged, such as boots, package upgrades, edited files and sudo commands. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

const version = z.string();

const timestamp = {
  /** By our clock, ms. */
  atMs: z.number(),
};

const changeSchema = z.discriminatedUnion('kind', [
  z.object({ ...timestamp, kind: z.enum(['boot', 'shutdown', 'scheduled-shutdown', 'daemon-reload']) }),
  z.object({
    ...timestamp,
    kind: z.literal('package'),
    name: z.string(),
    /** The old version; absent if the package was newly installed. */
    from: version.optional(),
    /** The new version; absent if the package was removed. */
    to: version.optional(),
  }),
  z.object({
    ...timestamp,
    kind: z.literal('activation'),
    /** NixOS generations; 0 for a system without one, as after `nixos-rebuild test`. Absent if not known. */
    from: z.number().optional(),
    to: z.number(),
    /** The units that differ between the two systems. A switch restarts those that run, and starts the new ones. */
    units: z.object({ changed: z.array(z.string()), dropped: z.array(z.string()) }).optional(),
    /** The command with which root rolls back to the previous system; only for the last activation. */
    undo: z.string().optional(),
  }),
  z.object({ ...timestamp, kind: z.literal('file'), path: z.string() }),
  z.object({ ...timestamp, kind: z.literal('failed-reload'), unit: z.string() }),
  z.object({
    ...timestamp,
    kind: z.literal('sudo'),
    who: z.string(),
    /** The program, and the arguments that cannot be secrets. */
    command: z.string(),
    /** The command with further arguments that are plain words. Recordings omit it. */
    plainCommand: z.string().optional(),
  }),
]);
export type Change = Shape<typeof changeSchema>;
export type Activation = Extract<Change, { kind: 'activation' }>;

export const changesSchema = z.object({
  /** When the node was asked, by our clock. */
  atMs: z.number(),
  /** False if the journal could not be read. The list then lacks boots, reloads and sudo commands. */
  hasJournal: z.boolean(),
  /** Oldest first. */
  changes: z.array(changeSchema),
  /** The services that were started or reloaded out of the ordinary, newest first. */
  starts: z.array(z.object({ ...timestamp, unit: z.string(), isReload: z.boolean() })).optional(),
  /** The services that were stopped out of the ordinary, newest first. */
  stops: z.array(z.object({ ...timestamp, unit: z.string() })).optional(),
});
export type Changes = Shape<typeof changesSchema>;
