/** Diagnostics are what a node reports about the ports, limits and connections of its failing instances. */
import * as z from 'zod';
import type { Shape } from './schema.ts';

const connectResultSchema = z.enum(['accepted', 'refused', 'silent', 'no-route']);
/** The result of a connection attempt. */
export type ConnectResult = Shape<typeof connectResultSchema>;

export const socketSchema = z.object({
  port: z.number(),
  protocol: z.enum(['tcp', 'udp']),
  /** Absent if the socket listens on all addresses. */
  address: z.string().optional(),
  /** The length of the receive queue: connections that are not accepted yet (TCP), or unread bytes (UDP). */
  waiting: z.number(),
  uid: z.number(),
  /** The unit that owns the socket, if `ss` reports it. */
  unit: z.string().optional(),
});
export type ListeningSocket = Shape<typeof socketSchema>;

const limitUseSchema = z.object({ used: z.number(), limit: z.number() });
export type LimitUse = Shape<typeof limitUseSchema>;

/** The diagnostics of one failing instance. Absent fields could not be read. */
const unitDiagnosticsSchema = z.object({
  service: z.string(),
  /** When the node was queried, by our clock. */
  atMs: z.number(),
  /** The InvocationID of the unit's run; absent if the unit was failing. */
  invocation: z.string().optional(),
  /** The sockets that listen on the service's ports, whichever process owns them. */
  sockets: z.array(socketSchema).optional(),
  /** Another port on which the unit listens, if nothing listens on its configured ports. */
  otherPort: z.number().optional(),
  tasks: limitUseSchema.optional(),
  files: limitUseSchema.optional(),
  /** Connection attempts from the node to the instance's own ports, to its peers, and to its dependencies. */
  tries: z.array(
    z.object({ service: z.string(), node: z.string(), port: z.number(), end: connectResultSchema }),
  ),
});
export type UnitDiagnostics = Shape<typeof unitDiagnosticsSchema>;

export const diagnosticsSchema = z.object({
  instances: z.array(unitDiagnosticsSchema),
  /** Only older recordings have this. The fact `names` has replaced it. */
  names: z.array(z.object({ node: z.string(), resolves: z.boolean() })).optional(),
});
export type Diagnostics = Shape<typeof diagnosticsSchema>;
