/** Reaches a host by one of its addresses, in the same way for every kind of check. */
import { type LookupAddress, lookup } from 'node:dns';
import { connect, isIP, type Socket } from 'node:net';
import { afterActiveMs } from '../../lib/active-time.ts';
import { codeOf } from '../../lib/error-code.ts';
import type { SshFailure } from '../../model/observation.ts';
import type { ForwardDestination } from '../ssh/forward.ts';
import type { SshConnection } from '../ssh/types.ts';
import { NO_ROUTE_CODE } from './failure.ts';

/** After this delay the next address is tried in parallel. The first attempt continues, because it may only be slow. */
const NEXT_ADDRESS_MS = 250;
const TCP_KEEP_ALIVE_MS = 30_000;

export type PendingConnect = {
  /** Cancels all attempts. No callback is called afterwards. */
  readonly stop: () => void;
  /** The error of an address that refused, while others are still silent. */
  readonly refusal: () => unknown;
};

type ConnectCallbacks<T> = {
  readonly onReached: (connection: T) => void;
  readonly onFailed: (error: unknown) => void;
};

type ConnectOptions<T> = ConnectCallbacks<T> & {
  readonly host: string;
  /** Called when a name has been looked up; not called for an address. */
  readonly onResolved: () => void;
  /**
   * Tries one address and calls one of `callbacks`, but not before it has returned. The function that it returns
   * closes the attempt; it is called once, unless this attempt is the one that reached the host.
   */
  readonly attempt: (to: LookupAddress, callbacks: ConnectCallbacks<T>) => () => void;
};

const isRefusal = (error: unknown): boolean => codeOf(error) === 'ECONNREFUSED';

/** Tries the addresses of the host in the order of the resolver, until one is reached or all have failed. */
export const connectToHost = <T>({
  host,
  onResolved,
  attempt,
  onReached,
  onFailed,
}: ConnectOptions<T>): PendingConnect => {
  const runningAttempts = new Set<() => void>();
  const errors: unknown[] = [];
  let untriedAddresses: readonly LookupAddress[] = [];
  let hasEnded = false;
  let cancelNextAttempt = (): void => {};

  const stop = (): void => {
    hasEnded = true;
    cancelNextAttempt();
    for (const close of runningAttempts) close();
    runningAttempts.clear();
  };

  const fail = (error: unknown): void => {
    errors.push(error);
    if (untriedAddresses.length > 0) tryNext();
    else if (runningAttempts.size === 0) {
      hasEnded = true;
      // Other errors may come from addresses that this host cannot use, such as IPv6 without a route.
      onFailed(errors.find(isRefusal) ?? errors.at(-1));
    }
  };

  const tryNext = (): void => {
    cancelNextAttempt();
    const [address, ...laterAddresses] = untriedAddresses;
    if (address === undefined) return;
    untriedAddresses = laterAddresses;
    if (laterAddresses.length > 0) cancelNextAttempt = afterActiveMs(NEXT_ADDRESS_MS, tryNext);
    try {
      const close = attempt(address, {
        onReached: (connection) => {
          if (!runningAttempts.delete(close)) return;
          stop();
          onReached(connection);
        },
        onFailed: (error) => {
          if (!runningAttempts.delete(close)) return;
          close();
          fail(error);
        },
      });
      runningAttempts.add(close);
    } catch (error) {
      fail(error);
    }
  };

  // `lookup` returns an IP address unchanged.
  lookup(host, { all: true }, (error, addresses) => {
    if (hasEnded) return;
    if (isIP(host) === 0) onResolved();
    untriedAddresses = addresses ?? [];
    if (error) fail(error);
    else tryNext();
  });
  return { stop, refusal: () => (hasEnded ? undefined : errors.find(isRefusal)) };
};

/** The ssh connection of a node, for ports that only the node can reach. */
export type SshForwarder = Pick<SshConnection, 'forward' | 'state' | 'isIndirect'>;

type TcpConnectOptions = Omit<ConnectOptions<Socket>, 'attempt'> & ForwardDestination;

const ERROR_CODES: Readonly<Partial<Record<SshFailure['kind'], string>>> = {
  refused: 'ECONNREFUSED',
  timeout: 'ETIMEDOUT',
  unreachable: 'EHOSTUNREACH',
};

/**
 * Gives a network error on the node the same code as one on this host. Other failures are attributed to ssh, including
 * a dead jump host, which says nothing about the node behind it.
 */
const errorOf = ({ kind, detail, remedy, atJump }: SshFailure): Error => {
  const code = (atJump ? undefined : ERROR_CODES[kind]) ?? NO_ROUTE_CODE;
  const message = code === NO_ROUTE_CODE && remedy !== '' ? `${detail} – ${remedy}` : detail;
  return Object.assign(new Error(message), { code });
};

const CONNECTING = errorOf({ kind: 'busy', detail: 'ssh is still connecting', remedy: '' });

/** Connects through an ssh forward. While ssh is not up, `refusal` says so, so that a timeout is blamed on ssh. */
const connectFromNode = (
  route: SshForwarder,
  { host, port, needsSocket, onReached, onFailed }: TcpConnectOptions,
): PendingConnect => {
  const cancellation = new AbortController();
  void route.forward({ host, port, needsSocket }, cancellation.signal).then((forwarded) => {
    if (cancellation.signal.aborted) {
      if (forwarded.ok) forwarded.socket.destroy();
    } else if (forwarded.ok) onReached(forwarded.socket);
    else onFailed(errorOf(forwarded.failure));
  });
  return {
    stop: () => cancellation.abort(),
    refusal: () => (route.state().state === 'up' ? undefined : CONNECTING),
  };
};

/** Opens a TCP connection to the first address that accepts one; with `route`, from the node and not from this host. */
export const openTcpConnection = ({
  route,
  ...options
}: TcpConnectOptions & { readonly route?: SshForwarder }): PendingConnect =>
  route === undefined ? connectDirectly(options) : connectFromNode(route, options);

const connectDirectly = ({ port, ...options }: TcpConnectOptions): PendingConnect =>
  connectToHost({
    ...options,
    attempt: ({ address }, { onReached, onFailed }) => {
      const socket = connect({
        host: address,
        port,
        noDelay: true,
        keepAlive: true,
        keepAliveInitialDelay: TCP_KEEP_ALIVE_MS,
      });
      socket.on('connect', () => onReached(socket)).on('error', onFailed);
      return () => socket.destroy();
    },
  });
