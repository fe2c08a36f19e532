/** Starts real servers on loopback for tests: HTTPS, raw TLS, TCP and UDP. One call closes them all. */
import { createSocket, type RemoteInfo } from 'node:dgram';
import { once } from 'node:events';
import type { RequestListener } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, createServer as createTcpServer, type Server, type Socket } from 'node:net';
import { createServer as createTlsServer, type TlsOptions } from 'node:tls';

export type ListeningServer = {
  readonly port: number;
  /** TCP connections accepted so far; for UDP, datagrams received. */
  readonly accepted: () => number;
  /** Connections open now. */
  readonly open: () => number;
  /** Cuts the open connections; the server goes on listening. */
  readonly dropConnections: () => void;
  readonly close: () => Promise<void>;
};

export type Servers = {
  readonly https: (options: TlsOptions, onRequest: RequestListener) => Promise<ListeningServer>;
  /** TLS without HTTP: the client gets only what the handler writes. */
  readonly tls: (
    options: TlsOptions,
    onSocket: (socket: Socket) => void,
    port?: number,
  ) => Promise<ListeningServer>;
  /** On any free port, unless one is named. */
  readonly tcp: (
    onSocket: (socket: Socket) => void,
    host?: string,
    port?: number,
  ) => Promise<ListeningServer>;
  /** `reply` sends datagrams back to the collector. */
  readonly udp: (
    onMessage: (message: Buffer, reply: (response: Buffer) => void) => void,
    host?: string,
  ) => Promise<ListeningServer>;
  /** A TCP and UDP port of 127.0.0.1 where nothing listens. */
  readonly closedPort: () => Promise<number>;
  readonly closeAll: () => Promise<void>;
};

const listen = async (server: Server, host = '127.0.0.1', port = 0): Promise<ListeningServer> => {
  const sockets = new Set<Socket>();
  let accepted = 0;
  server.on('connection', (socket: Socket) => {
    accepted += 1;
    sockets.add(socket);
    socket.on('error', () => {}).on('close', () => sockets.delete(socket));
  });
  // In some tests, the client refuses our certificate on purpose.
  server.on('tlsClientError', () => {});
  server.on('secureConnection', (socket: Socket) => socket.on('error', () => {}));
  server.listen(port, host);
  await once(server, 'listening');
  const cut = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  return {
    port: (server.address() as AddressInfo).port,
    accepted: () => accepted,
    open: () => sockets.size,
    dropConnections: cut,
    close: async () => {
      if (!server.listening) return;
      const closed = once(server, 'close');
      server.close();
      cut();
      await closed;
    },
  };
};

/** Creates an empty set of servers; call `closeAll` after each test. */
export const createServers = (): Servers => {
  const servers: ListeningServer[] = [];
  const track = (listening: ListeningServer): ListeningServer => {
    servers.push(listening);
    return listening;
  };
  return {
    https: async (options, onRequest) => track(await listen(createHttpsServer(options, onRequest))),
    tls: async (options, onSocket, port) =>
      track(await listen(createTlsServer(options, onSocket), undefined, port)),
    tcp: async (onSocket, host, port) => track(await listen(createTcpServer(onSocket), host, port)),
    udp: async (onMessage, host = '127.0.0.1') => {
      const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
      let received = 0;
      socket.on('message', (message: Buffer, from: RemoteInfo) => {
        received += 1;
        onMessage(message, (response) => socket.send(response, from.port, from.address));
      });
      socket.bind(0, host);
      await once(socket, 'listening');
      let closed = false;
      return track({
        port: socket.address().port,
        accepted: () => received,
        open: () => 0,
        dropConnections: () => {},
        close: async () => {
          if (closed) return;
          closed = true;
          const closeEvent = once(socket, 'close');
          socket.close();
          await closeEvent;
        },
      });
    },
    closedPort: async () => {
      const server = createTcpServer();
      const { port, close } = await listen(server);
      await close();
      return port;
    },
    closeAll: async () => {
      await Promise.all(servers.splice(0).map(({ close }) => close()));
    },
  };
};
