/**
 * Encodes the request and decodes the response of grpc.health.v1. Each is one message with one field, sent with the
 * HTTP client of the other checks. A gRPC library would open its own connections, without our deadlines or ssh routes.
 */

import { type Check, GRPC_STATES, type GrpcResponse } from '../../model/checks/kinds.ts';
import { sanitiseMessage } from '../../model/text/sanitise.ts';
import { failedOutcome, type ProbeOutcome, probeFailure } from './failure.ts';
import type { HttpReply } from './http-response.ts';

/** A flag for compression and four bytes of length come before each message. */
const PREFIX_BYTES = 5;
/** The protobuf tags of field 1 as a length-delimited value, and as a varint. */
const STRING_FIELD_TAG = 0x0a;
const VARINT_FIELD_TAG = 0x08;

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
const stateOf = (body: Uint8Array): GrpcResponse['state'] | undefined => {
  if (body.length < PREFIX_BYTES || body[0] !== 0) return undefined;
  const [field, state = 0] = body.subarray(PREFIX_BYTES);
  return field === undefined || field === VARINT_FIELD_TAG ? GRPC_STATES[state] : undefined;
};

/** Returns the state that the health service reports, and a failure if that is not SERVING. */
export const readGrpcReply = (
  { service }: Check<'grpc'>,
  { status, body, fields = {}, bodyError }: HttpReply,
): ProbeOutcome<GrpcResponse> => {
  if (status !== 200 || fields['content-type']?.startsWith('application/grpc') !== true)
    return failedOutcome('protocol', `answers with HTTP ${status}, but not with gRPC`);
  if (bodyError !== undefined) return { failure: bodyError };
  const code = fields['grpc-status'];
  if (code === UNIMPLEMENTED) return failedOutcome('status', 'has no gRPC health service (UNIMPLEMENTED)');
  if (code === NOT_FOUND)
    return failedOutcome('status', `its health service does not know "${service}" (NOT_FOUND)`);
  if (code !== '0') {
    const message = sanitiseMessage(fields['grpc-message'] ?? '', 100);
    return failedOutcome('status', `gRPC status ${code ?? 'missing'}: ${message}`.replace(/: $/u, ''));
  }
  const state = stateOf(body);
  if (state === undefined) return failedOutcome('protocol', 'the answer is not a health status');
  const response: GrpcResponse = { kind: 'grpc', state };
  return state === 'SERVING'
    ? { response }
    : { response, failure: probeFailure('status', `status ${state}`) };
};
