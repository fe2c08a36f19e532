/** The schema of the result of a probe, which is one run of a health check: its response or failure, and its timing. */
import * as z from 'zod';
import { checkResponseSchema } from './checks/response-schema.ts';
import type { Shape } from './schema.ts';

const number = z.number();
const optionalNumber = number.optional();

export const failureKindSchema = z.enum([
  'timeout',
  'refused',
  'unreachable',
  'dns',
  /** The check is forwarded over ssh, and the forwarding has failed. */
  'ssh',
  'tls-expired',
  'tls-untrusted',
  'tls-name',
  /** The port answers, but not with TLS. */
  'no-tls',
  /** A new connection fails, while an old one gets answers. */
  'new-connections-fail',
  /** No connection from this host, while the node itself gets answers. */
  'remote-connections-fail',
  'status',
  'body',
  'protocol',
  'too-large',
  'internal-error',
  /** A command has not ended in time. Unlike a timeout, this proves that its node is reachable. */
  'hung',
  /** The node lacks the program of a command, or does not allow it. */
  'not-run',
  /** ssh could not deliver the command to the node. */
  'not-sent',
]);
/** Every way in which a probe can fail. `internal-error`: the console itself failed while it processed the answer. */
export type ProbeFailureKind = Shape<typeof failureKindSchema>;

const phasesSchema = z.object({
  dnsMs: optionalNumber,
  connectMs: optionalNumber,
  tlsMs: optionalNumber,
  firstByteMs: optionalNumber,
  bodyMs: optionalNumber,
  totalMs: number,
  /** How long this process was stalled during the probe, ms; not included in the other times. Usually absent. */
  lateMs: optionalNumber,
});
/** How long each phase took, ms. A kept-alive connection has neither connect nor tls. */
export type Phases = Shape<typeof phasesSchema>;

const certificateSchema = z.object({
  subject: z.string(),
  issuer: z.string(),
  names: z.array(z.string()),
  /** The certificate has more names than are kept. */
  namesCut: z.literal(true).optional(),
  /** Hexadecimal; unique only together with the issuer. */
  serial: z.string().optional(),
  /** SHA-256 of the whole certificate, hexadecimal. */
  fingerprint: z.string().optional(),
  notBeforeMs: z.number(),
  notAfterMs: z.number(),
  /** The expiry of the intermediate CA that has signed it, if that is earlier than its own. */
  issuerNotAfterMs: z.number().optional(),
  /** The server has asked for a certificate of the client, too. Known only for a check of the dates. */
  wantsClientCertificate: z.literal(true).optional(),
});
export type Certificate = Shape<typeof certificateSchema>;

const probeKeys = {
  atMs: number,
  phases: phasesSchema,
  certificate: certificateSchema.optional(),
  /** TLS was not verified, because the config says so. */
  insecure: z.boolean().optional(),
  /** Set if the probe connected from the node, over ssh: the target host as the node sees it. */
  fromNode: z.string().optional(),
};

export const probeResultSchema = z.discriminatedUnion('ok', [
  z.object({ ...probeKeys, ok: z.literal(true), response: checkResponseSchema }),
  z.object({
    ...probeKeys,
    ok: z.literal(false),
    response: checkResponseSchema.optional(),
    failure: z.object({
      kind: failureKindSchema,
      /** One sanitised line: "503 Service Unavailable", "connect ECONNREFUSED 10.0.0.2:2379". */
      detail: z.string(),
      /** With `not-run`: the check would have started its service through a socket unit. */
      isWithheld: z.literal(true).optional(),
      /** With `tls-expired`: the certificate is not valid yet. */
      isEarly: z.literal(true).optional(),
    }),
  }),
]);
/**
 * The result of one probe. `ok: true` means that the answer has the expected transport shape (HTTP status, JSON or
 * text, DNS rcode and address). The fields of the body are evaluated later, in `facts/health-response.ts`.
 */
export type ProbeResult = Shape<typeof probeResultSchema>;
