/**
 * Opens the TCP connection of any check, with TLS if the check uses it. Measures each phase, verifies the certificate,
 * and reads it even when it is refused.
 */
import { isIP, type Socket } from 'node:net';
import {
  connect,
  createSecureContext,
  getCACertificates,
  type SecureContext,
  type TLSSocket,
} from 'node:tls';
import type { Clock } from '../../lib/clock.ts';
import { isDatesCheck, isStartTlsCheck } from '../../model/checks/certificates.ts';
import type { CheckId, CheckTarget } from '../../model/inventory.ts';
import type { Certificate, Phases, ProbeResult } from '../../model/observation.ts';
import { type CheckSpec, ENTRY_POINT_SERVICE, type ServiceName } from '../../model/topology.ts';
import { certificateError, type Peer, readServerCertificate, withCertificate } from './certificate.ts';
import { openTcpConnection, type PendingConnect, type SshForwarder } from './connect.ts';
import {
  ProbeError,
  type ProbeFailure,
  type ProbeOutcome,
  type ProbeStage,
  probeResult,
  TLS_MATERIAL_CODE,
} from './failure.ts';
import { type SocketGuard, unansweredFailure } from './socket-guard.ts';
import { startStopwatch } from './timing.ts';

/** How long a connection stays open after its certificate was refused. */
const CLOSE_MS = 250;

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

/** The credentials of one service's checks: HTTP headers, and PEM texts that replace those for all services. */
export type Credentials = Pick<ProbeTls, 'ca' | 'cert' | 'key'> & {
  readonly headers?: Readonly<Record<string, string>>;
};

/** One attempt to connect. Its fields are filled in as it proceeds. */
export type DialAttempt = {
  /** The phase in progress; 'response' once connected. */
  stage: ProbeStage;
  /** How long each finished phase took. */
  readonly laps: { -readonly [Phase in 'dnsMs' | 'connectMs' | 'tlsMs']?: Phases[Phase] };
  /** Monotonic time at which the attempt began. */
  readonly startedMs: number;
  certificate?: Certificate | undefined;
  pendingConnect?: PendingConnect;
  socket?: Socket;
  /** The socket's first error. A TLS alert arrives here before undici reports its consequence ("other side closed"). */
  error?: Error;
};

/** Returns the CA certificates of this host and those built into Node, without duplicates. */
const readKnownCas = (): string[] => [
  ...new Set([...getCACertificates('system'), ...getCACertificates('default')]),
];

export const usesTls = (spec: CheckSpec): boolean =>
  spec.kind === 'https' || ((spec.kind === 'grpc' || spec.kind === 'tcp') && spec.tls === true);

/**
 * Whether later handshakes may offer only X25519. That needs TLS 1.3, because in earlier versions the list of curves
 * must also contain that of the server's certificate.
 */
const hasNegotiatedX25519 = (socket: TLSSocket): boolean => {
  const key = socket.getEphemeralKeyInfo() ?? {};
  return socket.getProtocol() === 'TLSv1.3' && 'name' in key && String(key.name).startsWith('X25519');
};

export type DiallerOptions = {
  readonly tls: ProbeTls;
  readonly credentials?: ReadonlyMap<ServiceName, Credentials>;
  readonly clock: Clock;
  readonly routeTo: (target: CheckTarget) => SshForwarder | undefined;
  /** Asked before each new connection. */
  readonly objection?: SocketGuard['objection'];
};

export type Dialler = ReturnType<typeof createDialler>;

/**
 * Creates the dialler, which opens the connections of all checks. All connections that present the same certificates
 * share one SecureContext.
 */
export const createDialler = ({ tls, credentials, clock, routeTo, objection }: DiallerOptions) => {
  const { insecure } = tls;
  const contextsByCurve = {
    auto: new Map<Credentials, SecureContext>(),
    X25519: new Map<Credentials, SecureContext>(),
  };
  /**
   * By default each handshake generates a post-quantum key, which doubles its cost. A check without credentials skips
   * that once its server has negotiated X25519. After an unfinished handshake, the check keeps the default for good.
   * A check thus goes from no entry to `X25519`, and from there possibly to `auto`.
   */
  const curveByCheck = new Map<CheckId, keyof typeof contextsByCurve>();
  /**
   * Whether the check may use the cheaper key exchange. A check that sends a secret keeps the stronger key exchange,
   * and an entry point gets a browser's settings.
   */
  const mayUseX25519 = ({ service, spec }: CheckTarget): boolean =>
    service !== ENTRY_POINT_SERVICE &&
    !isStartTlsCheck(spec) &&
    !credentials?.has(service) &&
    !tls.cert &&
    // A query string may hold a token.
    !('path' in spec && spec.path.includes('?'));
  /** Returns the cached TLS context for the check's certificates and curves. Throws if they cannot be used. */
  const secureContext = ({ id, service }: CheckTarget): SecureContext => {
    const ecdhCurve = curveByCheck.get(id) ?? 'auto';
    const contexts = contextsByCurve[ecdhCurve];
    const serviceCredentials = credentials?.get(service);
    const overridesTls =
      serviceCredentials !== undefined && (serviceCredentials.ca ?? serviceCredentials.cert) !== undefined;
    const material = overridesTls ? serviceCredentials : tls;
    const cachedContext = contexts.get(material);
    if (cachedContext !== undefined) return cachedContext;
    const ca = material.ca ?? tls.ca;
    const { cert, key } = material.cert === undefined ? tls : material;
    try {
      const context = createSecureContext({
        // By itself Node ignores the authorities that are installed on this host.
        ca: ca ?? (insecure ? undefined : readKnownCas()),
        cert,
        key,
        // As in curl, an authority that is trusted need not be a root.
        allowPartialTrustChain: true,
        ecdhCurve,
      });
      contexts.set(material, context);
      return context;
    } catch (error) {
      const reason = error instanceof Error ? error.message : String(error);
      const message = `configured ca, cert or key cannot be used: ${reason}`;
      throw Object.assign(new Error(message), { code: TLS_MATERIAL_CODE });
    }
  };

  /**
   * Starts to connect, and later calls `onEnd` once, unless the attempt is stopped. Throws if the configured
   * certificates cannot be used. With `negotiate`, the handshake waits until that calls for it, and the caller judges
   * the certificate, because it must end the conversation either way.
   */
  const dial = (
    target: CheckTarget,
    onEnd: (end: Socket | Error) => void,
    negotiate?: (socket: Socket, startTls: () => void) => void,
  ): DialAttempt => {
    const { spec, host, port, serverName } = target;
    let context = usesTls(spec) ? secureContext(target) : undefined;
    const { lap } = startStopwatch(clock);
    const stage = isIP(host) === 0 ? 'name' : 'connect';
    const connection: DialAttempt = { stage, laps: {}, startedMs: clock.monotonic() };

    const trackSocket = (socket: Socket): void => {
      connection.socket = socket;
      // Stays for the life of the socket: an error without a listener would end the process.
      socket.on('error', (error) => {
        connection.error ??= error;
      });
    };

    const startTls = (tcp: Socket): void => {
      connection.stage = 'tls';
      let verifiedPeer: Peer | undefined;
      const socket = connect({
        socket: tcp,
        // SNI does not allow IP addresses.
        servername: isIP(serverName) === 0 ? serverName : '',
        secureContext: context,
        // ALPN is sent only for HTTP, because servers may not know the names of other protocols.
        ...(spec.kind !== 'tcp' && { ALPNProtocols: [spec.kind === 'grpc' ? 'h2' : 'http/1.1'] }),
        // The certificate is verified below: Node would abort the handshake, and cannot match an IP address.
        rejectUnauthorized: false,
        checkServerIdentity: (_name, certificate) => {
          verifiedPeer = certificate;
          return undefined;
        },
      });
      trackSocket(socket);
      const previousCurve = curveByCheck.get(target.id);
      const offersOnlyX25519 = previousCurve === 'X25519';
      const mustKeepDefaultCurves = previousCurve === 'auto';
      // Reset to the default in advance. Only a finished handshake selects X25519 again.
      if (previousCurve !== undefined) curveByCheck.set(target.id, 'auto');

      const endHandshake = (error?: Error): void => {
        socket.off('error', endHandshake);
        if (offersOnlyX25519 && connection.stage === 'tls') {
          // The server may no longer accept X25519. That is not a fault, so reconnect with the default curves.
          context = secureContext(target);
          Object.assign(connection, { stage: 'connect', socket: undefined, error: undefined });
          connectTcp();
        } else onEnd(error ?? socket);
      };
      socket.once('secureConnect', () => {
        connection.laps.tlsMs = lap();
        const presented = readServerCertificate(socket, target, clock.now(), verifiedPeer);
        connection.certificate = presented.certificate;
        if (!mustKeepDefaultCurves && mayUseX25519(target) && hasNegotiatedX25519(socket))
          curveByCheck.set(target.id, 'X25519');
        connection.stage = 'response';
        const error =
          insecure || negotiate ? undefined : certificateError(socket, presented, target, clock.now());
        // The server gets time to finish the handshake, because it would log a broken one as an error.
        if (error) {
          connection.socket = undefined;
          socket.end().setTimeout(CLOSE_MS, () => socket.destroy());
        }
        endHandshake(error);
      });
      // With TLS 1.2, a server that wants a client certificate breaks off the handshake, but only after it has sent its
      // own. The keys are derived in between, and the socket has forgotten the certificate by the time of its error.
      if (isDatesCheck(spec))
        socket.once('keylog', () => {
          connection.certificate ??= readServerCertificate(socket, target, clock.now()).certificate;
        });
      socket.on('error', endHandshake);
    };

    const openTcp = (): void => {
      connection.pendingConnect = openTcpConnection({
        host,
        port,
        needsSocket: spec.kind === 'grpc',
        route: routeTo(target),
        onResolved: () => {
          connection.laps.dnsMs = lap();
          connection.stage = 'connect';
        },
        onReached: (tcp) => {
          connection.laps.connectMs = lap();
          if (context && !negotiate) return startTls(tcp);
          connection.stage = 'response';
          trackSocket(tcp);
          if (negotiate) negotiate(tcp, () => startTls(tcp));
          else onEnd(tcp);
        },
        onFailed: (error) => onEnd(error as Error),
      });
    };

    const connectTcp = (): void => {
      const answer = objection?.(target);
      if (answer === undefined) openTcp();
      else openTcpAfter(answer);
    };
    const openTcpAfter = (answer: Promise<ProbeFailure | undefined>): void => {
      let isStopped = false;
      connection.pendingConnect = {
        stop: () => {
          isStopped = true;
        },
        refusal: () => new ProbeError(unansweredFailure),
      };
      void answer.then((failure) => {
        if (isStopped) return;
        if (failure !== undefined) return onEnd(new ProbeError(failure));
        lap();
        openTcp();
      });
    };
    connectTcp();
    return connection;
  };

  /** Builds the result of a probe, and adds the certificate and the TLS details of its connection. */
  const resultOf = (
    target: CheckTarget,
    certificate: Certificate | undefined,
    measured: Pick<ProbeResult, 'atMs' | 'phases'>,
    outcome: ProbeOutcome,
  ): ProbeResult => {
    const failure =
      outcome.failure && withCertificate(outcome.failure, certificate, target.serverName, clock.now());
    const tlsDetails = {
      ...(certificate && { certificate }),
      ...(insecure && usesTls(target.spec) && { insecure }),
    };
    return probeResult({ ...measured, ...tlsDetails }, failure ? { ...outcome, failure } : outcome);
  };

  return { dial, resultOf, isInsecure: insecure };
};
