/** Serves the health endpoints of one node: one HTTPS server with the node's certificate, behind a port per service. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { Socket } from 'node:net';
import type { Check } from '../../model/checks/kinds.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { ServiceName } from '../../model/topology.ts';
import type { IssuedCertificate } from './pki.ts';
import type { Runner } from './runner.ts';
import { type PortServer, tcpPort } from './tcp-port.ts';

type HttpsEndpoint = {
  readonly service: ServiceName;
  readonly port: number;
  /** The checks that are answered on this port. */
  readonly specs: readonly Check<'http'>[];
};

export type HttpsOptions = {
  readonly runner: Runner;
  readonly node: NodeName;
  readonly endpoints: readonly HttpsEndpoint[];
  /** Called once, at the first connection. */
  readonly certificate: () => Promise<IssuedCertificate>;
};

/** Longer than any poll interval, so that the console keeps its connections. */
const KEEP_ALIVE_MS = 75_000;

const NOT_FOUND = { status: 404, contentType: 'application/json', body: '{"error":"not found"}' };

export const httpsPorts = ({ runner, node, endpoints, certificate }: HttpsOptions): readonly PortServer[] => {
  const { world } = runner;
  const handleRequest = (request: IncomingMessage, response: ServerResponse): void => {
    runner.sync();
    const { service = '', specs } = endpoints.find(({ port }) => port === request.socket.localPort) ?? {};
    const reply = (): void => {
      // The connections of a closed port were dropped already; a silent one never answers.
      if (world.endpoint(node, service).kind !== 'open') return;
      const spec = specs?.find(({ path }) => path === request.url);
      const { status, contentType, body } = spec ? world.response(node, service, spec) : NOT_FOUND;
      const headers = {
        'content-type': contentType,
        'content-length': Buffer.byteLength(body),
        server: service,
      };
      response.writeHead(status, headers).end(body);
    };
    const state = world.endpoint(node, service);
    const delay = state.kind === 'open' && state.delayMs > 0 ? setTimeout(reply, state.delayMs) : undefined;
    if (delay === undefined) reply();
    response.on('close', () => clearTimeout(delay));
  };

  let server: Promise<Server> | undefined;
  const serve = (socket: Socket): void => {
    server ??= certificate().then((keyPair) =>
      createServer({ ...keyPair, keepAliveTimeout: KEEP_ALIVE_MS }, handleRequest)
        .on('tlsClientError', (_, client) => client.destroy())
        .on('clientError', (_, client) => client.destroy()),
    );
    server
      .then((https) => socket.destroyed || https.emit('connection', socket))
      .catch(() => socket.destroy());
  };
  return endpoints.map(({ port, service }) => tcpPort(port, () => world.endpoint(node, service).kind, serve));
};
