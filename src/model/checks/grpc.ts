/** Asks the standard health service of a gRPC server (grpc.health.v1). */
import { hostPort } from '../text/host-port.ts';
import type { CheckBase, CheckKind } from './check-kind.ts';

export type GrpcCheck = CheckBase & {
  readonly kind: 'grpc';
  /** The name that the server has registered; empty for the server as a whole. */
  readonly service: string;
  readonly tls: boolean;
};

/** The states of the protocol, by their numbers. */
export const GRPC_STATES = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN'] as const;

export type GrpcAnswer = { readonly kind: 'grpc'; readonly state: (typeof GRPC_STATES)[number] };

export const grpc: CheckKind<GrpcCheck, GrpcAnswer> = {
  protocol: 'tcp',
  request: ({ service, tls }, host, port) =>
    [
      `grpc-health-probe -addr ${hostPort(host, port)}`,
      ...(tls ? ['-tls'] : []),
      ...(service === '' ? [] : [`-service ${service}`]),
    ].join(' '),
  expectation: ({ port, service }) =>
    `the gRPC health service on port ${port} says SERVING${service === '' ? '' : ` for ${service}`}`,
  healthyAnswer: () => ({ kind: 'grpc', state: 'SERVING' }),
  answerText: ({ state }) => state,
  errorCode: ({ state }) => (state === 'SERVING' ? undefined : state),
};
