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
import type { Certificate } from '../../model/observation.ts';
import type { CheckSpec, ServiceName } from '../../model/topology.ts';
import { readCertificate } from './certificate.ts';
import { failureOf, type Stage, TLS_MATERIAL_CODE } from './failure.ts';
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
  /** Monotonic time of the last full handshake: that of this connection, or of the session it resumes. */
  verifiedAtMs: number;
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

/** After this time a full handshake is made again: a resumed session hides a changed certificate. */
const SESSION_MAX_AGE_MS = 60_000;
/** The authorities that are installed on this host, and Node's own, most of which are the same. */
const readKnownCas = (): string[] => [
  ...new Set([...getCACertificates('system'), ...getCACertificates('default')]),
];

/**
 * The key exchange of checks that send no secret. Node's own first message carries a post-quantum key, which costs
 * several times the CPU. To name more groups would not do: servers then ask for the strongest, in one more round trip.
 */
const CHEAP_GROUPS = 'X25519:P-256';

/** A token may be in a header, or in the query of a path. */
const sendsSecret = (spec: CheckSpec, { headers = {} }: Credentials = {}): boolean =>
  Object.keys(headers).length > 0 || ('path' in spec && spec.path.includes('?'));

type Groups = 'cheap' | 'all';
type Verified = Pick<Connection, 'certificate' | 'verifiedAtMs'>;
type Session = Verified & { readonly ticket: Buffer };

export const usesTls = (spec: CheckSpec): boolean =>
  spec.kind === 'https' || ((spec.kind === 'grpc' || spec.kind === 'tcp') && spec.tls === true);

const keys = new WeakMap<CheckTarget, string>();

/** Key for reusing connections: the same check, route, address and server name. It is kept, because each probe needs it. */
export const keyOf = (target: CheckTarget): string => {
  const known = keys.get(target);
  if (known !== undefined) return known;
  const { id, via, host, port, serverName } = target;
  const key = [id, via, host, port, serverName].join(' ');
  keys.set(target, key);
  return key;
};

/** Whether a new client would refuse the certificate of a connection, or of a session to resume. */
export const hasExpired = ({ certificate }: Verified, clock: Clock, insecure: boolean): boolean =>
  !insecure && certificate !== undefined && certificate.notAfterMs <= clock.now();

/** Creates a connector for undici that connects to `target` and keeps `connection` up to date. */
export type Dialler = (target: CheckTarget, connection: Connection) => buildConnector.connector;

const readNothing = (): object => ({});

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
  const sessions = new Map<string, Session>();
  const contexts = {
    cheap: new Map<Credentials, SecureContext>(),
    all: new Map<Credentials, SecureContext>(),
  };
  /** The checks whose server has refused the cheap groups. */
  const needsAll = new Set<string>();
  const secureContext = (service: ServiceName, groups: Groups): SecureContext => {
    const presented = credentials?.get(service);
    const own = (presented?.ca ?? presented?.cert) === undefined ? tls : (presented ?? tls);
    const known = contexts[groups].get(own);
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
        ...(groups === 'cheap' && { ecdhCurve: CHEAP_GROUPS }),
      });
      contexts[groups].set(own, context);
      return context;
    } catch (error) {
      // In FIPS mode there is no X25519.
      if (groups === 'cheap') {
        const all = secureContext(service, 'all');
        contexts.cheap.set(own, all);
        return all;
      }
      const reason = error instanceof Error ? error.message : String(error);
      throw refused(TLS_MATERIAL_CODE, `configured ca, cert or key cannot be used: ${reason}`);
    }
  };

  const dial = (target: CheckTarget, connection: Connection, callback: buildConnector.Callback): void => {
    const key = keyOf(target);
    const begunMs = clock.monotonic();
    const known = sessions.get(key);
    const session =
      known !== undefined &&
      begunMs - known.verifiedAtMs <= SESSION_MAX_AGE_MS &&
      !hasExpired(known, clock, insecure)
        ? known
        : undefined;
    const { spec } = target;
    const isGrpc = spec.kind === 'grpc';
    const groups = needsAll.has(key) || sendsSecret(spec, credentials?.get(target.service)) ? 'all' : 'cheap';
    Object.assign(connection, {
      dials: connection.dials + 1,
      stage: isIP(target.host) === 0 ? 'name' : 'connect',
      dnsMs: undefined,
      connectMs: undefined,
      tlsMs: undefined,
      certificate: undefined,
      verifiedAtMs: begunMs,
      begunMs,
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
        ...(session !== undefined && { session: session.ticket }),
      });
      adopt(socket);

      // A session is kept only if its certificate was accepted, because the name is not checked when a session is
      // resumed.
      let ticket: Buffer | undefined;
      let passed = false;
      const keepSession = (): void => {
        const { certificate, verifiedAtMs } = connection;
        if (passed && ticket !== undefined) sessions.set(key, { ticket, certificate, verifiedAtMs });
      };

      let peer: PeerCertificate | undefined;
      let settled = false;
      const settle = (error?: Error): void => {
        if (settled) return;
        settled = true;
        if (error === undefined) {
          passed = true;
          keepSession();
          // HTTP/2 takes the data from below the socket.
          if (!isGrpc) socket.on('readable', () => connection.onData?.());
          callback(null, socket);
          return;
        }
        sessions.delete(key);
        socket.destroy();
        // The server may want another group, which it can say in many ways. Once it has, all are offered.
        if (groups === 'cheap' && failureOf(error).kind === 'protocol') {
          needsAll.add(key);
          dial(target, connection, callback);
          return;
        }
        callback(error, null);
      };

      // 'secure' comes before Node verifies the certificate and, if it is bad, destroys the socket. Only here can the
      // certificate of a refused node be read. A resumed session has none.
      socket.prependListener('secure', () => {
        connection.tlsMs = lap();
        const resumed = session !== undefined && socket.isSessionReused();
        if (resumed) {
          connection.certificate = session.certificate;
          connection.verifiedAtMs = session.verifiedAtMs;
        } else {
          peer = socket.getPeerCertificate();
          connection.certificate = readCertificate(peer);
        }
        // Node would read it again, with its whole chain, only to hand it to `checkServerIdentity` above.
        Object.assign(socket, { getPeerCertificate: readNothing });
      });
      socket.on('secureConnect', () => {
        connection.stage = 'answer';
        settle(insecure || peer === undefined ? undefined : checkServerIdentity(target.serverName, peer));
      });
      // TLS 1.2 sends its session before the verification, TLS 1.3 sends its tickets after it.
      socket.on('session', (given) => {
        ticket = given;
        keepSession();
      });
      socket.on('error', settle);
    };

    // Throws if the configured certificates cannot be used.
    const context = !usesTls(spec) ? undefined : secureContext(target.service, groups);
    connection.reaching = reachTcp({
      host: target.host,
      port: target.port,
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
      onFailed: (error) => {
        sessions.delete(key);
        // What looked like a refusal of the groups may have been the end of the server.
        needsAll.delete(key);
        callback(error as Error, null);
      },
    });
  };

  return (target, connection) => (_options, callback) => dial(target, connection, callback);
};
