/** Reaches a host by one of its addresses, in the same way for every kind of check. */
import { type LookupAddress, lookup } from 'node:dns';
import { connect, isIP, type Socket } from 'node:net';
import { codeOf } from '../../lib/error-code.ts';
import { afterServed } from '../../lib/served.ts';
import type { SshFailure } from '../../model/observation.ts';
import type { Destination } from '../ssh/forward.ts';
import type { Link } from '../ssh/types.ts';
import { NO_ROUTE_CODE } from './failure.ts';

/** After this delay the next address is tried in parallel. The first attempt continues, because it may only be slow. */
const NEXT_ADDRESS_MS = 250;
const TCP_KEEP_ALIVE_MS = 30_000;

export type Reaching = {
  /** Cancels all attempts. No callback is called afterwards. */
  readonly stop: () => void;
  /** The error of an address that refused, while others are still silent. */
  readonly refusal: () => unknown;
};

type Ends<T> = { readonly onReached: (reached: T) => void; readonly onFailed: (error: unknown) => void };

type Steps<T> = Ends<T> & {
  readonly host: string;
  /** Called when a name has been looked up; not called for an address. */
  readonly onResolved: () => void;
  /**
   * Tries one address and calls one of `ends`, but not before it has returned. The function that it returns closes the
   * attempt; it is called once, unless this attempt is the one that reached the host.
   */
  readonly attempt: (to: LookupAddress, ends: Ends<T>) => () => void;
};

const isRefusal = (error: unknown): boolean => codeOf(error) === 'ECONNREFUSED';

/** Tries the addresses of the host in the order of the resolver, until one is reached or all have failed. */
export const reach = <T>({ host, onResolved, attempt, onReached, onFailed }: Steps<T>): Reaching => {
  const running = new Set<() => void>();
  const errors: unknown[] = [];
  let untried: readonly LookupAddress[] = [];
  let hasEnded = false;
  let stopWaiting = (): void => {};

  const stop = (): void => {
    hasEnded = true;
    stopWaiting();
    for (const close of running) close();
    running.clear();
  };

  const fail = (error: unknown): void => {
    errors.push(error);
    if (untried.length > 0) tryNext();
    else if (running.size === 0) {
      hasEnded = true;
      // Other errors may come from addresses that this host cannot use, such as IPv6 without a route.
      onFailed(errors.find(isRefusal) ?? errors.at(-1));
    }
  };

  const tryNext = (): void => {
    stopWaiting();
    const [address, ...others] = untried;
    if (address === undefined) return;
    untried = others;
    if (others.length > 0) stopWaiting = afterServed(NEXT_ADDRESS_MS, tryNext);
    try {
      const close = attempt(address, {
        onReached: (reached) => {
          if (!running.delete(close)) return;
          stop();
          onReached(reached);
        },
        onFailed: (error) => {
          if (!running.delete(close)) return;
          close();
          fail(error);
        },
      });
      running.add(close);
    } catch (error) {
      fail(error);
    }
  };

  // `lookup` returns an IP address unchanged.
  lookup(host, { all: true }, (error, addresses) => {
    if (hasEnded) return;
    if (isIP(host) === 0) onResolved();
    untried = addresses ?? [];
    if (error) fail(error);
    else tryNext();
  });
  return { stop, refusal: () => (hasEnded ? undefined : errors.find(isRefusal)) };
};

/** The ssh connection of a node, for ports that only the node can reach. */
export type Route = Pick<Link, 'forward' | 'state' | 'isIndirect'>;

type TcpSteps = Omit<Steps<Socket>, 'attempt'> & Destination;

const CODE_OF: Readonly<Partial<Record<SshFailure['kind'], string>>> = {
  refused: 'ECONNREFUSED',
  timeout: 'ETIMEDOUT',
  unreachable: 'EHOSTUNREACH',
};

/**
 * Gives a network error on the node the same code as one on this host. Other failures are attributed to ssh, including
 * a dead jump host, which says nothing about the node behind it.
 */
const errorOf = ({ kind, detail, remedy, atJump }: SshFailure): Error => {
  const code = (atJump ? undefined : CODE_OF[kind]) ?? NO_ROUTE_CODE;
  const message = code === NO_ROUTE_CODE && remedy !== '' ? `${detail} – ${remedy}` : detail;
  return Object.assign(new Error(message), { code });
};

const CONNECTING = errorOf({ kind: 'busy', detail: 'ssh is still connecting', remedy: '' });

const reachFromNode = (
  route: Route,
  { host, port, needsSocket, onReached, onFailed }: TcpSteps,
): Reaching => {
  const stopping = new AbortController();
  void route.forward({ host, port, needsSocket }, stopping.signal).then((forwarded) => {
    if (stopping.signal.aborted) {
      if (forwarded.ok) forwarded.socket.destroy();
    } else if (forwarded.ok) onReached(forwarded.socket);
    else onFailed(errorOf(forwarded.failure));
  });
  return {
    stop: () => stopping.abort(),
    refusal: () => (route.state().state === 'up' ? undefined : CONNECTING),
  };
};

/** Opens a TCP connection to the first address that accepts one; with `route`, from the node and not from this host. */
export const reachTcp = ({ route, ...steps }: TcpSteps & { readonly route?: Route }): Reaching =>
  route === undefined ? reachFromHere(steps) : reachFromNode(route, steps);

const reachFromHere = ({ port, ...steps }: TcpSteps): Reaching =>
  reach({
    ...steps,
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
