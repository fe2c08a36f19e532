/** Defines the response to a health check. Import its types from checks/kinds.ts, which does not load zod. */
import * as z from 'zod';
import type { Shape } from '../schema.ts';

const bodyKeys = {
  /** An HTTP body is truncated to BODY_KEPT_CHARS characters, and the truncation is marked. */
  body: z.string(),
  /** The check's fields by name. For HTTP, the other top-level scalars of a JSON object are included. */
  json: z.record(z.string(), z.union([z.string(), z.number(), z.boolean(), z.null()])).optional(),
};

/** A row of a load balancer's table: one server with its `name`, or the `count` of a backend's servers in one state. */
const serverSchema = z.object({
  backend: z.string(),
  name: z.string().optional(),
  state: z.string(),
  count: z.number(),
});
export type BackendServer = Shape<typeof serverSchema>;

export const checkResponseSchema = z.discriminatedUnion('kind', [
  // `quote`: the part of the body that names a fault: "db is DOWN".
  z.object({
    kind: z.literal('http'),
    status: z.number(),
    ...bodyKeys,
    quote: z.string().optional(),
    servers: z.array(serverSchema).optional(),
  }),
  // The response in any other protocol.
  z.object({ kind: z.literal('text'), ...bodyKeys }),
  z.object({ kind: z.literal('dns'), rcode: z.string(), addresses: z.array(z.string()) }),
  // `isListed`: no connection was made this time, but the node reports that the port still listens.
  z.object({ kind: z.literal('tcp'), isListed: z.literal(true).optional() }),
  z.object({
    kind: z.literal('grpc'),
    state: z.enum(['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN']),
  }),
]);
/** The response, whether or not it was the expected one. All text is sanitised and bounded. */
export type CheckResponse = Shape<typeof checkResponseSchema>;
