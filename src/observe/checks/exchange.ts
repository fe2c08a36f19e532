/** What the probe of each HTTP check sends, how much it reads, and how it reads the answer. */
import type { GrpcCheck } from '../../model/checks/grpc.ts';
import type { Answer } from '../../model/checks/kinds.ts';
import type { OwnSchedule } from '../../model/topology.ts';
import type { ProbeFailure } from './failure.ts';
import { grpcRequest, readGrpcReply } from './grpc-answer.ts';
import { type HttpReply, type HttpSpec, readReply } from './http-answer.ts';

/** Longest body that is read. */
const BODY_MAX_BYTES = 65_536;
/** Programs report thousands of metrics in one answer. */
const METRICS_MAX_BYTES = 64 * BODY_MAX_BYTES;

export type ExchangeSpec = HttpSpec | (GrpcCheck & OwnSchedule);

export type Exchange = {
  readonly request: {
    readonly method: 'GET' | 'POST';
    readonly path: string;
    readonly headers: Readonly<Record<string, string>>;
    readonly body?: Buffer;
  };
  readonly maxBytes: number;
  readonly read: (reply: HttpReply) => { readonly answer?: Answer; readonly failure?: ProbeFailure };
};

const readsMetrics = ({ body, fields }: HttpSpec): boolean =>
  body === undefined ? fields.length > 0 : body.kind === 'samples';

export const exchangeOf = (spec: ExchangeSpec): Exchange =>
  spec.kind === 'grpc'
    ? {
        request: grpcRequest(spec),
        maxBytes: BODY_MAX_BYTES,
        read: (reply) => readGrpcReply(spec, reply),
      }
    : {
        request: { method: 'GET', path: spec.path, headers: { accept: '*/*' } },
        maxBytes: readsMetrics(spec) ? METRICS_MAX_BYTES : BODY_MAX_BYTES,
        read: (reply) => readReply(spec, reply),
      };
