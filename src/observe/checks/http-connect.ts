/**
 * Opens the connections of the HTTP and TLS probes, with or without TLS. Measures each phase, verifies the certificate, and reads it even when it
 * is refused.
 */
import { isIP, type Socket } from 'node:net';
import {
  checkServerIdentity,
  connect,
  createSecureContext,
  getCACertificates,
  type PeerCertificate,
  type SecureContext,
} from 'node:tls';
import type { buildConnector } from 'undici';
import type { Clock } from '../../lib/clock.ts';
import type { CheckTarget } from '../../model/inventory.ts';
import type { Certificate, Phases } from '../../model/observation.ts';
import type { CheckSpec, ServiceName } from '../../model/topology.ts';
import { readCertificate } from './certificate.ts';
import { type Stage, TLS_MATERIAL_CODE } from './failure.ts';
import { type Reaching, type Route, reachTcp } from './reach.ts';

/** TLS settings for the probes. All texts are PEM. */
export type ProbeTls = {
  /** Trusted authorities, instead of those of the system and those built into Node. */
  readonly ca?: string;
  /** Client certificate and key, for nodes that require them. */
  readonly cert?: string;
  readonly key?: string;
  /** Accept any certificate. */
  readonly insecure: boolean;
};

/** What the checks of one service present: HTTP headers, and PEM texts that replace those for all services. */
export type Credentials = Pick<ProbeTls, 'ca' | 'cert' | 'key'> & {
  readonly headers?: Readonly<Record<string, string>>;
};

/** The newest connection to one target. `dials` counts all of them; the times belong to the last one. */
export type Connection = {
  dials: number;
  /** The phase of a connection attempt in progress; 'answer' once connected. */
  stage: Stage;
  dnsMs?: number | undefined;
  connectMs?: number | undefined;
  tlsMs?: number | undefined;
  certificate?: Certificate | undefined;
  /** Monotonic time at which this connection was begun. */
  begunMs?: number;
  /** Present while and after the host is reached. */
  reaching?: Reaching | undefined;
  socket?: Socket | undefined;
  /** The socket's first error. A TLS alert arrives here before undici reports its consequence ("other side closed"). */
  error?: Error | undefined;
  /** Called whenever data has arrived, before it is parsed. */
  onData?: (() => void) | undefined;
};

/** The authorities that are installed on this host, and Node's own, most of which are the same. */
const readKnownCas = (): string[] => [
  ...new Set([...getCACertificates('system'), ...getCACertificates('default')]),
];

export const usesTls = (spec: CheckSpec): boolean =>
  spec.kind === 'https' || ((spec.kind === 'grpc' || spec.kind === 'tcp') && spec.tls === true);

/** How long each step of connecting took, as far as it came. */
export const connectPhases = ({ dnsMs, connectMs, tlsMs }: Connection): Omit<Phases, 'totalMs'> => ({
  ...(dnsMs !== undefined && { dnsMs }),
  ...(connectMs !== undefined && { connectMs }),
  ...(tlsMs !== undefined && { tlsMs }),
});

/** Creates a connector for undici that connects to `target` and keeps `connection` up to date. */
export type Dialler = (target: CheckTarget, connection: Connection) => buildConnector.connector;

const refused = (code: string, message: string): Error => Object.assign(new Error(message), { code });

export type DiallerOptions = {
  readonly tls: ProbeTls;
  readonly credentials?: ReadonlyMap<ServiceName, Credentials>;
  readonly clock: Clock;
  readonly routeTo: (target: CheckTarget) => Route | undefined;
};

/** All connections that present the same share one SecureContext. */
export const createDialler = ({ tls, credentials, clock, routeTo }: DiallerOptions): Dialler => {
  const { insecure } = tls;
  const contexts = new Map<Credentials, SecureContext>();
  const secureContext = (service: ServiceName): SecureContext => {
    const presented = credentials?.get(service);
    const own = (presented?.ca ?? presented?.cert) === undefined ? tls : (presented ?? tls);
    const known = contexts.get(own);
    if (known !== undefined) return known;
    const ca = own.ca ?? tls.ca;
    const { cert, key } = own.cert === undefined ? tls : own;
    try {
      const context = createSecureContext({
        // By itself Node ignores the authorities that are installed on this host.
        ca: ca ?? (insecure ? undefined : readKnownCas()),
        cert,
        key,
        // As in curl, an authority that is trusted need not be a root.
        allowPartialTrustChain: true,
      });
      contexts.set(own, context);
      return context;
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      throw refused(TLS_MATERIAL_CODE, `configured ca, cert or key cannot be used: ${reason}`);
    }
  };

  return (target, connection) => (_options, callback) => {
    const { spec } = target;
    const isGrpc = spec.kind === 'grpc';
    Object.assign(connection, {
      dials: connection.dials + 1,
      stage: isIP(target.host) === 0 ? 'name' : 'connect',
      dnsMs: undefined,
      connectMs: undefined,
      tlsMs: undefined,
      certificate: undefined,
      begunMs: clock.monotonic(),
      socket: undefined,
      error: undefined,
    } satisfies Connection);

    let lapMs = clock.served();
    const lap = (): number => {
      const beganMs = lapMs;
      lapMs = clock.served();
      return lapMs - beganMs;
    };

    const adopt = (socket: Socket): void => {
      connection.socket = socket;
      // Stays for the life of the socket: an error without a listener would end the process.
      socket.on('error', (error) => {
        connection.error ??= error;
      });
    };

    /** Without TLS, nothing negotiates HTTP/2: undici is told as if TLS had. */
    const givePlain = (tcp: Socket): void => {
      adopt(tcp);
      connection.stage = 'answer';
      if (isGrpc) Object.assign(tcp, { alpnProtocol: 'h2' });
      else tcp.on('readable', () => connection.onData?.());
      callback(null, tcp);
    };

    const secure = (tcp: Socket, context: SecureContext): void => {
      const socket = connect({
        socket: tcp,
        // SNI does not allow IP addresses.
        servername: isIP(target.serverName) === 0 ? target.serverName : '',
        secureContext: context,
        // Only HTTP has a name that every server knows.
        ...(spec.kind !== 'tcp' && { ALPNProtocols: [isGrpc ? 'h2' : 'http/1.1'] }),
        rejectUnauthorized: !insecure,
        // The name is checked below, because Node would check it against `servername`, which cannot be an IP address.
        checkServerIdentity: () => undefined,
      });
      adopt(socket);

      let peer: PeerCertificate | undefined;
      let settled = false;
      const settle = (error?: Error): void => {
        if (settled) return;
        settled = true;
        if (error === undefined) {
          // HTTP/2 takes the data from below the socket.
          if (!isGrpc) socket.on('readable', () => connection.onData?.());
          callback(null, socket);
          return;
        }
        socket.destroy();
        callback(error, null);
      };

      // 'secure' comes before Node verifies the certificate and, if it is bad, destroys the socket. Only here can the
      // certificate of a refused node be read.
      socket.prependListener('secure', () => {
        connection.tlsMs = lap();
        peer = socket.getPeerCertificate();
        connection.certificate = readCertificate(peer);
      });
      socket.on('secureConnect', () => {
        connection.stage = 'answer';
        settle(insecure || peer === undefined ? undefined : checkServerIdentity(target.serverName, peer));
      });
      socket.on('error', settle);
    };

    // Throws if the configured certificates cannot be used.
    const context = !usesTls(spec) ? undefined : secureContext(target.service);
    connection.reaching = reachTcp({
      host: target.host,
      port: target.port,
      needsSocket: isGrpc,
      route: routeTo(target),
      onResolved: () => {
        connection.dnsMs = lap();
        connection.stage = 'connect';
      },
      onReached: (tcp) => {
        connection.connectMs = lap();
        if (context === undefined) {
          givePlain(tcp);
          return;
        }
        connection.stage = 'tls';
        secure(tcp, context);
      },
      onFailed: (error) => callback(error as Error, null),
    });
  };
};
