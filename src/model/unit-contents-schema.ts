/** The programs and sockets of a node's running units, which their unit files do not reveal. */
import * as z from 'zod';
import { mapOf, type Shape } from './schema.ts';

const commandDigestSchema = z.array(z.array(z.string()));
/** For each word of a command line: its digest, and that of the word without the node's own name or address. */
export type CommandDigest = Shape<typeof commandDigestSchema>;

const unitSchema = z.object({
  unit: z.string(),
  /** The InvocationID of the run that was read. */
  invocation: z.string().optional(),
  /** The names of its processes, each once. */
  programs: z.array(z.string()),
  /** Those of `programs` that have no parent in the unit, and are not its main process. */
  detached: z.array(z.string()),
  /** It listens on a TCP port at an address other than loopback. */
  listensOnNetwork: z.boolean(),
  /** It listens on a TCP port at a loopback address. */
  listensLocally: z.literal(true).optional(),
  /** The node's TCP ports have no known owners, as with cgroup v1, so the unit may listen on any of them. */
  mayListen: z.literal(true).optional(),
  /** The paths of the listening Unix sockets that are named after it. */
  sockets: z.array(z.string()),
});
/** All texts are sanitised. */
export type UnitContents = Shape<typeof unitSchema>;

/** `units` is absent if the node did not answer. */
export const unitContentsSchema = z.object({
  units: z.array(unitSchema).optional(),
  /** The commands and the `Environment=` of each unit that is compared with its peers by these, even if it is down. */
  commands: mapOf(z.string(), z.array(commandDigestSchema)).optional(),
});
