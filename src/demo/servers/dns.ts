/** A DNS server over UDP for one instance. It answers only for the documented health name. */
import { createSocket, type Socket } from 'node:dgram';
import { AUTHORITATIVE_ANSWER, decode, encode } from 'dns-packet';
import { tryRead } from '../../lib/try-read.ts';
import type { Check } from '../../model/checks/kinds.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { ServiceName } from '../../model/topology.ts';
import { LOOPBACK } from './free-ports.ts';
import type { Runner } from './runner.ts';
import { type PortServer, RETRY_MS } from './tcp-port.ts';

export type DnsOptions = {
  readonly runner: Runner;
  readonly node: NodeName;
  readonly service: ServiceName;
  readonly spec: Check<'dns'>;
  readonly port: number;
};

const NXDOMAIN = 3;
const TTL_SECONDS = 5;

/** Returns the response to a DNS query; undefined if the packet is not a query. */
export const dnsResponseTo = (query: Buffer, spec: Check<'dns'>): Buffer | undefined => {
  const decoded = tryRead(() => decode(query));
  if (!decoded.ok) return undefined;
  const packet = decoded.value;
  const question = packet.questions?.[0];
  if (packet.type !== 'query' || question === undefined) return undefined;
  const isKnownName = question.name.toLowerCase() === spec.query.toLowerCase();
  const hasRecord = isKnownName && question.type === spec.type;
  return encode({
    type: 'response',
    id: packet.id ?? 0,
    flags: AUTHORITATIVE_ANSWER | (isKnownName ? 0 : NXDOMAIN),
    questions: [question],
    answers: hasRecord
      ? [{ type: spec.type, name: question.name, ttl: TTL_SECONDS, data: spec.address ?? '' }]
      : [],
  });
};

/**
 * Returns the server of one DNS port, which is open while its service runs. A silent node keeps the port open, but does
 * not answer.
 */
export const dnsPort = ({ runner, node, service, spec, port }: DnsOptions): PortServer => {
  let socket: Socket | undefined;
  let retry: NodeJS.Timeout | undefined;
  let bound: Promise<unknown> = Promise.resolve();
  const state = () => runner.world.endpoint(node, service).kind;

  const close = (): void => {
    clearTimeout(retry);
    socket?.close();
    socket = undefined;
  };
  const bind = (): Socket => {
    const newSocket = createSocket('udp4', (query, from) => {
      runner.sync();
      const response = socket === newSocket && state() === 'open' && dnsResponseTo(query, spec);
      if (response) newSocket.send(response, from.port, from.address);
    });
    newSocket.on('error', () => {
      if (socket !== newSocket) return;
      close();
      retry = setTimeout(syncWithWorld, RETRY_MS);
    });
    bound = new Promise((resolve) => newSocket.once('listening', resolve).once('close', resolve));
    return newSocket.bind({ port, address: LOOPBACK, exclusive: true });
  };
  const syncWithWorld = (): void => {
    if (state() === 'closed') close();
    else socket ??= bind();
  };
  return { syncWithWorld, settled: () => bound, close };
};
