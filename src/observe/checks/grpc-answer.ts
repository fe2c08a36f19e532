/**
 * Encodes the request and decodes the response of grpc.health.v1. Each is one message with one field, sent with the
 * HTTP client of the other checks. A gRPC library would open its own connections, without our deadlines or ssh routes.
 */

import { type Check, GRPC_STATES, type GrpcAnswer } from '../../model/checks/kinds.ts';
import { sanitiseMessage } from '../../model/text/sanitise.ts';
import { failed, type Outcome, probeFailure } from './failure.ts';
import type { HttpReply } from './http-answer.ts';

/** A flag for compression and four bytes of length come before each message. */
const PREFIX_BYTES = 5;
/** The protobuf tags of field 1 as a length-delimited value, and as a varint. */
const [STRING_FIELD_TAG, VARINT_FIELD_TAG] = [0x0a, 0x08];

const UNIMPLEMENTED = '12';
const NOT_FOUND = '5';

/** `HealthCheckRequest { string service = 1; }` */
export const grpcRequest = ({ service }: Check<'grpc'>) => {
  const name = Buffer.from(service);
  const { length } = name;
  // The length is a protobuf varint: seven bits per byte, where the high bit announces another byte.
  const size = length < 0x80 ? [length] : [(length & 0x7f) | 0x80, length >> 7];
  const message = length === 0 ? name : Buffer.concat([Buffer.from([STRING_FIELD_TAG, ...size]), name]);
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(message.length, 1);
  return {
    method: 'POST',
    path: '/grpc.health.v1.Health/Check',
    headers: { 'content-type': 'application/grpc', te: 'trailers' },
    body: Buffer.concat([prefix, message]),
  } as const;
};

/** `HealthCheckResponse { ServingStatus status = 1; }`; a field with the value 0 is left out. */
const stateOf = (body: Uint8Array): GrpcAnswer['state'] | undefined => {
  if (body.length < PREFIX_BYTES || body[0] !== 0) return undefined;
  const [field, state = 0] = body.subarray(PREFIX_BYTES);
  return field === undefined || field === VARINT_FIELD_TAG ? GRPC_STATES[state] : undefined;
};

/** Returns the state that the health service reports, and a failure if that is not SERVING. */
export const readGrpcReply = (
  { service }: Check<'grpc'>,
  { status, body, fields = {}, broken }: HttpReply,
): Outcome<GrpcAnswer> => {
  if (status !== 200 || fields['content-type']?.startsWith('application/grpc') !== true)
    return failed('protocol', `answers with HTTP ${status}, but not with gRPC`);
  if (broken !== undefined) return { failure: broken };
  const code = fields['grpc-status'];
  if (code === UNIMPLEMENTED) return failed('status', 'has no gRPC health service (UNIMPLEMENTED)');
  if (code === NOT_FOUND)
    return failed('status', `its health service does not know "${service}" (NOT_FOUND)`);
  if (code !== '0') {
    const message = sanitiseMessage(fields['grpc-message'] ?? '', 100);
    return failed('status', `gRPC status ${code ?? 'missing'}: ${message}`.replace(/: $/u, ''));
  }
  const state = stateOf(body);
  if (state === undefined) return failed('protocol', 'the answer is not a health status');
  const response: GrpcAnswer = { kind: 'grpc', state };
  return state === 'SERVING'
    ? { answer: response }
    : { answer: response, failure: probeFailure('status', `status ${state}`) };
};
