/**
 * Chooses the route of each check: directly from this host, or from the node itself through its ssh connection. If the
 * configuration names no route, the route is detected:
 * 1. A node that is known to need ssh is checked over ssh. Any other is tried directly, and an accepted connection
 *    marks its route as direct.
 * 2. Without a jump host, the route never changes. A repeated timeout is only explained, by `diagnoseTimeout`.
 * 3. Behind a jump host or a ProxyCommand (`isIndirect`), `retryBehindJumpHost` may use ssh instead.
 */
import { isIP } from 'node:net';
import type { Clock } from '../../lib/clock.ts';
import { isUnreachable } from '../../model/checks/failures.ts';
import { groupsOf } from '../../model/collections.ts';
import type { ListeningSocket } from '../../model/diagnostics.ts';
import type { CheckId, CheckTarget, NodeName } from '../../model/inventory.ts';
import type { ProbeFailureKind, ProbeResult } from '../../model/observation.ts';
import { type NodeShell, shellOn } from '../collect/shell.ts';
import { listSockets } from '../sockets/sockets.ts';
import type { SshForwarder } from './connect.ts';

/**
 * The detected route to each node, keyed by its ssh connection. `direct`: a port has accepted a connection from this
 * host. `ssh`: the ports are closed to this host. An entry is valid as long as the node keeps its address.
 */
export type KnownRoutes = WeakMap<SshForwarder, { readonly address: string; readonly via: 'direct' | 'ssh' }>;

type ConnectionLookup = (node: NodeName) => (SshForwarder & Parameters<typeof shellOn>[0]) | undefined;
type Probe = (target: CheckTarget) => Promise<ProbeResult>;

const LOOPBACK = '127.0.0.1';
/** A node is asked for its sockets at most this often, and has this long to answer. */
const SOCKETS_MS = 3000;
const SOCKETS_LIMITS = { timeoutMs: SOCKETS_MS, isShared: true };

/**
 * Lists the TCP sockets that are bound to the first address of an interface. Further addresses may be floating ones, at
 * which another node would answer the check.
 */
const socketsOnPrimaryAddresses = async (shell: NodeShell): Promise<readonly ListeningSocket[]> => {
  const stdout = await shell.stdout(['ip', '-o', 'addr', 'show', 'scope', 'global']);
  const rows = stdout.matchAll(/^(\d{1,9}: \S+ +inet6?) ([\da-f.:]+)/gmu);
  const rowsByInterface = groupsOf(rows, ([, interfaceAndFamily]) => interfaceAndFamily);
  const primaryAddresses = rowsByInterface.map(([firstRow]) => firstRow[2]);
  const sockets = (await listSockets(shell)) ?? [];
  return sockets.filter(
    ({ protocol, address }) => protocol === 'tcp' && address && primaryAddresses.includes(address),
  );
};

const isRefused = (result: ProbeResult): boolean => !result.ok && result.failure.kind === 'refused';

const wasNotTried = (result: ProbeResult): boolean =>
  !result.ok && (result.failure.kind === 'not-run' || result.failure.kind === 'not-sent');

/** True if the port accepted the connection, even if its service hangs. A refusal may come from a firewall. */
const isAccepted = (result: ProbeResult): boolean =>
  result.ok ||
  result.phases.connectMs !== undefined ||
  !(isRefused(result) || wasNotTried(result) || isUnreachable(result.failure.kind));

const withDetail = (result: ProbeResult, extraDetail: string, kind?: ProbeFailureKind): ProbeResult => {
  if (result.ok) return result;
  const { failure } = result;
  return { ...result, failure: { kind: kind ?? failure.kind, detail: `${failure.detail}; ${extraDetail}` } };
};

/** Marks a port that answers only on its node: a firewall or the listen address keeps other clients out. */
const asLocalOnlyFailure = (directResult: ProbeResult, { node }: CheckTarget): ProbeResult =>
  withDetail(
    directResult,
    `it answers on ${node} itself`,
    directResult.ok || directResult.failure.kind === 'dns' ? undefined : 'remote-connections-fail',
  );

/**
 * The last direct attempt of a check. `failsOnNode` is true if the check has since failed on the node, too.
 */
type DirectAttempt = {
  readonly target: CheckTarget;
  readonly ssh: SshForwarder;
  readonly isAccepted: boolean;
  failsOnNode?: boolean;
};

/** Returns a function that runs one check by the right route, and calls `probe` for each attempt. */
export const createRoutes = (knownRoutes: KnownRoutes, connectionTo: ConnectionLookup, clock: Clock) => {
  /** The address on the node at which each port last accepted a connection. */
  const acceptingAddresses = new Map<string, string>();
  const attempts = new Map<CheckId, DirectAttempt>();
  const socketCache = new Map<NodeName, { atMs: number; sockets: Promise<readonly ListeningSocket[]> }>();

  /**
   * Whether a port behind a jump host accepted a connection from this host when it was last tried, however long ago:
   * some are checked less often than others.
   */
  const reachesPortBehindJumpHost = async (): Promise<boolean> => {
    for (const attempt of attempts.values())
      if (attempt.isAccepted && (await attempt.ssh.isIndirect())) return true;
    return false;
  };

  /**
   * True if only this port is blocked: another port of its node accepts direct connections or, if the node has no other
   * port, the same service does on a node with the same kind of ssh route. This is false behind a firewall that lets
   * only ssh through.
   */
  const isOnlyBlockedPort = async (
    { node, port, service }: CheckTarget,
    ssh: SshForwarder,
  ): Promise<boolean> => {
    const lastAttempts = [...attempts.values()];
    const otherPorts = lastAttempts.filter(({ target }) => target.node === node && target.port !== port);
    if (otherPorts.length > 0) return otherPorts.some((attempt) => attempt.isAccepted);
    for (const peer of lastAttempts.filter(
      (attempt) => attempt.isAccepted && attempt.target.service === service,
    ))
      if (peer.target.node !== node && (await peer.ssh.isIndirect()) === (await ssh.isIndirect()))
        return true;
    return false;
  };

  /** Finds the address that the port listens on. The node's name is no substitute: Debian resolves it to 127.0.1.1. */
  const listeningAddress = async ({ node, port }: CheckTarget): Promise<string | undefined> => {
    const ssh = connectionTo(node);
    const atMs = clock.monotonic();
    if (ssh && atMs - (socketCache.get(node)?.atMs ?? -Infinity) > SOCKETS_MS)
      socketCache.set(node, { atMs, sockets: socketsOnPrimaryAddresses(shellOn(ssh, SOCKETS_LIMITS)) });
    return (await socketCache.get(node)?.sockets)?.find((socket) => socket.port === port)?.address;
  };

  /** Runs a check from its node. If loopback refuses, it tries the node's address, where some services listen. */
  const probeOverSsh = async (target: CheckTarget, probe: Probe): Promise<ProbeResult> => {
    const key = `${target.instance} ${target.host} ${target.port}`;
    const probeAt = async (host: string): Promise<ProbeResult> => ({
      ...(await probe({ ...target, host, via: 'ssh' })),
      fromNode: host,
    });
    // In a topology, `{address}` stands for the node's address. Any other configured host is used as it is.
    const { host: configuredHost = '{address}' } = target.spec;
    if (configuredHost !== '{address}' || target.host === LOOPBACK) return probeAt(target.host);
    const defaultHost = target.spec.host === undefined ? LOOPBACK : target.host;
    const firstHost = acceptingAddresses.get(key) ?? defaultHost;
    const firstResult = await probeAt(firstHost);
    if (!isRefused(firstResult)) return firstResult;
    const address = (isIP(target.host) === 0 && (await listeningAddress(target))) || target.host;
    const fallbackHost = address === firstHost ? defaultHost : address;
    if (fallbackHost === firstHost) return firstResult;
    const fallbackResult = await probeAt(fallbackHost);
    if (!isAccepted(fallbackResult)) return firstResult;
    acceptingAddresses.set(key, fallbackHost);
    return fallbackResult;
  };

  /**
   * Repeats a timed-out direct check from the node, only to distinguish a firewall from a hanging service. After a
   * failure on the node it is not repeated again, because sshd may log each failed forward.
   */
  const diagnoseTimeout = async (
    directResult: ProbeResult,
    attempt: DirectAttempt,
    probe: Probe,
  ): Promise<ProbeResult> => {
    const { target, ssh, failsOnNode } = attempt;
    const isDropped = !directResult.ok && directResult.failure.kind === 'timeout';
    // The login to a lost node never ends, and waiting for it would delay the verdict by another timeout.
    if (ssh.state().state === 'connecting') return directResult;
    if (!isDropped || failsOnNode || !(await isOnlyBlockedPort(target, ssh))) return directResult;
    attempt.failsOnNode = !(await probeOverSsh(target, probe)).ok;
    return attempt.failsOnNode ? directResult : asLocalOnlyFailure(directResult, target);
  };

  /**
   * Returns the known route to the target's address, if any. Read this again after each `await`, because another check
   * of the node may have detected the route meanwhile.
   */
  const detectedRoute = ({ host }: CheckTarget, ssh: SshForwarder): 'direct' | 'ssh' | undefined => {
    const entry = knownRoutes.get(ssh);
    return entry?.address === host ? entry.via : undefined;
  };

  /**
   * Repeats a failed direct check from a node behind a jump host, where ports that are closed to this host may be open
   * to real clients. If that succeeds, the network is assumed to be closed to this host, for example because a VPN is
   * down. But while other ports behind a jump host still accept direct connections, a port that stops doing so is
   * reported as a fault, because its clients may be affected too.
   */
  const retryBehindJumpHost = async (
    directResult: ProbeResult,
    { target, ssh }: DirectAttempt,
    probe: Probe,
  ): Promise<ProbeResult> => {
    const sshResult = await probeOverSsh(target, probe);
    const isNameKnown = directResult.ok || directResult.failure.kind !== 'dns';
    const shouldBeReachable =
      detectedRoute(target, ssh) === 'direct'
        ? await reachesPortBehindJumpHost()
        : isNameKnown && (await isOnlyBlockedPort(target, ssh));
    if (shouldBeReachable) return sshResult.ok ? asLocalOnlyFailure(directResult, target) : directResult;
    const via = detectedRoute(target, ssh);
    if (isAccepted(sshResult) && via === undefined)
      knownRoutes.set(ssh, { address: target.host, via: 'ssh' });
    if (isAccepted(sshResult) || via === 'ssh') return sshResult;
    // The forward itself may have failed, for example because sshd forbids it.
    const hasForwardFailed = ssh.state().state === 'up' && !sshResult.ok && sshResult.failure.kind === 'ssh';
    return hasForwardFailed
      ? withDetail(directResult, `over ssh: ${sshResult.failure.detail}`)
      : directResult;
  };

  /** Runs a check that has no configured route. It is tried directly first, unless its node is known to need ssh. */
  const probeByDetectedRoute = async (
    target: CheckTarget,
    ssh: SshForwarder,
    probe: Probe,
    signal: AbortSignal,
  ): Promise<ProbeResult> => {
    const { host: address, id } = target;
    if (detectedRoute(target, ssh) === 'ssh') return probeOverSsh(target, probe);
    const directResult = await probe(target);
    // A check that was not sent says nothing about its route.
    if (signal.aborted || wasNotTried(directResult)) return directResult;
    const previousAttempt = attempts.get(id);
    const attempt: DirectAttempt = { target, ssh, isAccepted: isAccepted(directResult) };
    attempts.set(id, attempt);
    if (isAccepted(directResult)) {
      knownRoutes.set(ssh, { address, via: 'direct' });
      return directResult;
    }
    if (ssh.state().state === 'failed') return directResult;
    // A single failure may be a lost packet or a restart.
    const isFirstFailure = previousAttempt === undefined || previousAttempt.isAccepted;
    attempt.failsOnNode = previousAttempt?.failsOnNode;
    if (!(await ssh.isIndirect()))
      return isFirstFailure ? directResult : diagnoseTimeout(directResult, attempt, probe);
    if (detectedRoute(target, ssh) === 'direct' && isFirstFailure) return directResult;
    return retryBehindJumpHost(directResult, attempt, probe);
  };

  return (target: CheckTarget, probe: Probe, signal: AbortSignal): Promise<ProbeResult> => {
    if (target.via === 'ssh') return probeOverSsh(target, probe);
    const ssh = target.via === undefined ? connectionTo(target.node) : undefined;
    return ssh === undefined ? probe(target) : probeByDetectedRoute(target, ssh, probe, signal);
  };
};
