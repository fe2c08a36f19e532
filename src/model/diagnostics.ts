/** What a node finds out about its failing instances when it is asked to look for itself. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

const connectionSchema = z.enum(['accepted', 'refused', 'silent', 'no-route']);
/** How an attempt to connect has ended. */
export type Connection = Shape<typeof connectionSchema>;

const socketSchema = z.object({
  port: z.number(),
  protocol: z.enum(['tcp', 'udp']),
  /** Absent if it listens on all addresses. */
  address: z.string().optional(),
  /** Connections, or bytes, that its process has not taken yet. */
  waiting: z.number(),
  uid: z.number(),
  /** The unit that has opened it, if `ss` tells. */
  unit: z.string().optional(),
});
export type Socket = Shape<typeof socketSchema>;

const useSchema = z.object({ used: z.number(), limit: z.number() });
export type LimitUse = Shape<typeof useSchema>;

/** What a node has found about one failing instance. Absent fields could not be read. */
const unitDiagnosticsSchema = z.object({
  service: z.string(),
  /** When it was asked, by our clock. */
  atMs: z.number(),
  /** The run that it is about; absent if the unit was failing. */
  invocation: z.string().optional(),
  /** Whatever listens on its ports. */
  sockets: z.array(socketSchema).optional(),
  /** A port on which its unit listens, if nothing does on its own. */
  otherPort: z.number().optional(),
  tasks: useSchema.optional(),
  files: useSchema.optional(),
  /** From the node to its own ports, to its peers, and to what it needs. */
  tries: z.array(
    z.object({ service: z.string(), node: z.string(), port: z.number(), end: connectionSchema }),
  ),
});
export type UnitDiagnostics = Shape<typeof unitDiagnosticsSchema>;

export const diagnosticsSchema = z.object({
  instances: z.array(unitDiagnosticsSchema),
  /** Whether the names of other nodes resolve there. */
  names: z.array(z.object({ node: z.string(), resolves: z.boolean() })),
});
export type Diagnostics = Shape<typeof diagnosticsSchema>;
