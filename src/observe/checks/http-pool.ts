/** Keeps the HTTP connection of each health check open between its probes. */
import { Client } from 'undici';
import { expiryMsOf } from '../../model/checks/certificates.ts';
import { hostPort } from '../../model/checks/kinds.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import { type DialAttempt, type Dialler, type DiallerOptions, usesTls } from './dial.ts';

/** Longer than usual poll intervals; the server's own Keep-Alive hint may shorten it. */
const KEEP_ALIVE_MS = 120_000;

/** How long before the end of the server's hint a connection is closed. */
const KEEP_ALIVE_MARGIN_MS = 500;

/** An undici client with at most one connection, which is kept alive between the probes of one check. */
export type Channel = {
  readonly key: string;
  readonly server: string;
  readonly client: Client;
  /** The client's newest connection; absent before its first request. */
  connection?: DialAttempt;
  /** Called whenever data has arrived, before it is parsed. */
  onData?: (() => void) | undefined;
  /** The time to the first byte of the last response. */
  tripMs?: number;
};

/** A connection is used again for the same check, route, address and server name. */
const keyOf = ({ id, via, host, port, serverName }: CheckTarget): string =>
  [id, via, host, port, serverName].join(' ');

export const serverOf = ({ node, port }: CheckTarget): string => `${node}:${port}`;

/**
 * Returns the origin of the check's URL, which determines its Host header. Proxies reject a Host header that differs
 * from the TLS server name. The dialler still connects to `host`.
 */
export const originOf = ({ spec, serverName, port }: CheckTarget): string => {
  // An admin port on loopback rejects any other Host, against DNS rebinding. `spec.site` sets the Host explicitly.
  const name = !usesTls(spec) && spec.host === '127.0.0.1' && !spec.site ? spec.host : serverName;
  // A URL cannot contain the zone of a link-local address.
  return `${usesTls(spec) ? 'https' : 'http'}://${hostPort(name.replace(/%.*/, ''), port)}`;
};

/**
 * Creates an empty pool. A probe takes a channel or opens one. It releases the channel after a success, and drops it
 * after a failure.
 */
export const createChannelPool = (
  dialler: Dialler,
  { tls, clock }: Pick<DiallerOptions, 'tls' | 'clock'>,
) => {
  /** Holds connections between probes only, so that two probes of one target never share one. */
  const idleChannels = new Map<string, Channel>();
  const openChannels = new Set<Channel>();
  /** The servers that handle one connection at a time. A kept-alive connection would block their other clients. */
  const serialServers = new Set<string>();

  const openChannel = (target: CheckTarget): Channel => {
    const client = new Client(originOf(target), {
      connect: (_options, callback) => {
        channel.connection = dialler.dial(target, (socket) => {
          if (socket instanceof Error) return callback(socket, null);
          // HTTP/2 bypasses the socket's events. undici speaks it if the socket's ALPN result is `h2`, so that result
          // is faked for gRPC without TLS.
          if (target.spec.kind !== 'grpc') socket.on('readable', () => channel.onData?.());
          else if (!usesTls(target.spec)) Object.assign(socket, { alpnProtocol: 'h2' });
          callback(null, socket);
        });
      },
      keepAliveTimeout: KEEP_ALIVE_MS,
      keepAliveTimeoutThreshold: KEEP_ALIVE_MARGIN_MS,
      // The probe's own deadline replaces these timeouts, which slowly arriving bytes would extend.
      headersTimeout: 0,
      bodyTimeout: 0,
    });
    const channel: Channel = { key: keyOf(target), server: serverOf(target), client };
    openChannels.add(channel);
    return channel;
  };

  const drop = async (channel: Channel): Promise<void> => {
    openChannels.delete(channel);
    // While connecting, the client does not know its socket yet and would not close it.
    channel.connection?.pendingConnect?.stop();
    channel.connection?.socket?.destroy();
    await channel.client.destroy();
  };

  /** Removes the check's idle channel from the pool and returns it; undefined if there is no usable one. */
  const take = (target: CheckTarget): Channel | undefined => {
    const key = keyOf(target);
    const channel = idleChannels.get(key);
    idleChannels.delete(key);
    // A new client would refuse a certificate that has expired meanwhile.
    const certificate = channel?.connection?.certificate;
    const expiryMs = certificate ? expiryMsOf(certificate) : Infinity;
    if (channel === undefined || tls.insecure || expiryMs > clock.now()) return channel;
    void drop(channel);
    return undefined;
  };

  /** Keeps the channel for the next probe. Closes it if the check already has one, or its server is serial. */
  const release = (channel: Channel): void => {
    if (!openChannels.has(channel)) return;
    if (idleChannels.has(channel.key) || serialServers.has(channel.server)) void drop(channel);
    else idleChannels.set(channel.key, channel);
  };

  /** Closes the idle connections to a server; false if there are none. */
  const closeIdle = (server: string): boolean => {
    const serverChannels = [...idleChannels].filter(([, channel]) => channel.server === server);
    for (const [key, channel] of serverChannels) {
      idleChannels.delete(key);
      void drop(channel);
    }
    return serverChannels.length > 0;
  };

  return {
    openChannel,
    take,
    release,
    drop,
    closeIdle,
    isOpen: (channel: Channel): boolean => openChannels.has(channel),
    markSerial: (server: string): void => {
      serialServers.add(server);
      closeIdle(server);
    },
    close: async (): Promise<void> => {
      idleChannels.clear();
      await Promise.all([...openChannels].map(drop));
    },
  };
};
