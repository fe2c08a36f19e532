/**
 * Chooses the route of each check: directly from this host, or from the node itself through its ssh connection. If the
 * configuration names no route, the route is detected.
 */
import { isIP } from 'node:net';
import { isUnreachable } from '../../diagnose/health/reachability.ts';
import type { Clock } from '../../lib/clock.ts';
import type { Socket } from '../../model/diagnostics.ts';
import type { CheckId, CheckTarget, NodeName } from '../../model/inventory.ts';
import type { ProbeFailureKind, ProbeResult } from '../../model/observation.ts';
import { listSockets } from '../systemd/sockets.ts';
import type { Route } from './reach.ts';

/**
 * The detected route to each node, keyed by its ssh connection. `direct`: a port has accepted a connection from this
 * host. `ssh`: the ports are closed to this host. An entry is valid as long as the node keeps its address.
 */
export type KnownRoutes = WeakMap<Route, { readonly address: string; readonly via: 'direct' | 'ssh' }>;

type LinkTo = (node: NodeName) => (Route & Parameters<typeof listSockets>[0]) | undefined;
type Probe = (target: CheckTarget) => Promise<ProbeResult>;

const LOOPBACK = '127.0.0.1';
/** A node is asked for its sockets at most this often, and has this long to answer. */
const SOCKETS_MS = 3000;

/**
 * Lists the TCP sockets that are bound to the first address of an interface. Further addresses may be floating ones, at
 * which another node would answer the check.
 */
const socketsOnOwnAddresses = async (route: NonNullable<ReturnType<LinkTo>>): Promise<readonly Socket[]> => {
  const options = { timeoutMs: SOCKETS_MS, isShared: true };
  const ran = await route.run(['ip', '-o', 'addr', 'show', 'scope', 'global'], options);
  const rows = [...(ran.ok ? ran.stdout : '').matchAll(/^(\d{1,9}: \S+ +inet6?) ([\da-f.:]+)/gmu)];
  const own = [...Map.groupBy(rows, (row) => row[1]).values()].map(([first]) => first?.[2]);
  const sockets = (await listSockets(route, options)) ?? [];
  return sockets.filter(({ protocol, address }) => protocol === 'tcp' && address && own.includes(address));
};

const isRefused = (result: ProbeResult): boolean => !result.ok && result.failure.kind === 'refused';

/** True if the port accepted the connection, even if its service hangs. A refusal may come from a firewall. */
const isAccepted = (result: ProbeResult): boolean =>
  result.ok ||
  result.phases.connectMs !== undefined ||
  !(isRefused(result) || isUnreachable(result.failure.kind));

const withRemark = (result: ProbeResult, remark: string, kind?: ProbeFailureKind): ProbeResult => {
  if (result.ok) return result;
  const { failure } = result;
  return { ...result, failure: { kind: kind ?? failure.kind, detail: `${failure.detail}; ${remark}` } };
};

/** Marks a port that answers only on its node: a firewall or the listen address keeps other clients out. */
const onlyLocal = (direct: ProbeResult, { node }: CheckTarget): ProbeResult =>
  withRemark(
    direct,
    `it answers on ${node} itself`,
    direct.ok || direct.failure.kind === 'dns' ? undefined : 'only-local',
  );

/** The last direct attempt of a check. `isSilentThere` is true if the check has since failed on the node, too. */
type Attempt = {
  readonly target: CheckTarget;
  readonly route: Route;
  readonly isAccepted: boolean;
  isSilentThere?: boolean;
};

/** Returns a function that runs one check by the right route, and calls `probe` for each attempt. */
export const createRoutes = (known: KnownRoutes, link: LinkTo, clock: Clock) => {
  /** The address on the node at which each port last accepted a connection. */
  const accepted = new Map<string, string>();
  const attempts = new Map<CheckId, Attempt>();
  const listed = new Map<NodeName, { atMs: number; sockets: Promise<readonly Socket[]> }>();

  /**
   * Whether a port behind a jump host accepted a connection from this host when it was last tried, however long ago:
   * some are checked less often than others.
   */
  const isNetworkOpen = async (): Promise<boolean> => {
    for (const last of attempts.values()) if (last.isAccepted && (await last.route.isIndirect())) return true;
    return false;
  };

  /**
   * True if only this port is blocked: another port of its node accepts direct connections or, if the node has no other
   * port, the same service does on a node with the same kind of ssh route. This is false behind a firewall that lets
   * only ssh through.
   */
  const isOnlyBlockedPort = async ({ node, port, service }: CheckTarget, route: Route): Promise<boolean> => {
    const all = [...attempts.values()];
    const otherPorts = all.filter(({ target }) => target.node === node && target.port !== port);
    if (otherPorts.length > 0) return otherPorts.some((one) => one.isAccepted);
    for (const peer of all.filter((one) => one.isAccepted && one.target.service === service))
      if (peer.target.node !== node && (await peer.route.isIndirect()) === (await route.isIndirect()))
        return true;
    return false;
  };

  /** Finds the address that the port listens on. The node's name is no substitute: Debian resolves it to 127.0.1.1. */
  const listeningAddress = async ({ node, port }: CheckTarget): Promise<string | undefined> => {
    const [route, atMs] = [link(node), clock.monotonic()];
    if (route && atMs - (listed.get(node)?.atMs ?? -Infinity) > SOCKETS_MS)
      listed.set(node, { atMs, sockets: socketsOnOwnAddresses(route) });
    return (await listed.get(node)?.sockets)?.find((one) => one.port === port)?.address;
  };

  /** Runs a check from its node. If loopback refuses, it tries the node's address, where some services listen. */
  const overSsh = async (target: CheckTarget, probe: Probe): Promise<ProbeResult> => {
    const key = `${target.instance} ${target.host} ${target.port}`;
    const attempt = async (host: string): Promise<ProbeResult> => ({
      ...(await probe({ ...target, host, via: 'ssh' })),
      fromNode: host,
    });
    const { host: written = '{address}' } = target.spec;
    if (written !== '{address}' || target.host === LOOPBACK) return attempt(target.host);
    const usual = target.spec.host === undefined ? LOOPBACK : target.host;
    const likely = accepted.get(key) ?? usual;
    const first = await attempt(likely);
    if (!isRefused(first)) return first;
    const address = (isIP(target.host) === 0 && (await listeningAddress(target))) || target.host;
    const other = address === likely ? usual : address;
    if (other === likely) return first;
    const second = await attempt(other);
    if (!isAccepted(second)) return first;
    accepted.set(key, other);
    return second;
  };

  /**
   * Repeats a timed-out direct check from the node, only to distinguish a firewall from a hanging service. After a
   * failure on the node it is not repeated again, because sshd may log each failed forward.
   */
  const explained = async (direct: ProbeResult, attempt: Attempt, probe: Probe): Promise<ProbeResult> => {
    const { target, route, isSilentThere } = attempt;
    const isDropped = !direct.ok && direct.failure.kind === 'timeout';
    // The login to a lost node never ends, and waiting for it would delay the verdict by another timeout.
    if (route.state().state === 'connecting') return direct;
    if (!isDropped || isSilentThere || !(await isOnlyBlockedPort(target, route))) return direct;
    attempt.isSilentThere = !(await overSsh(target, probe)).ok;
    return attempt.isSilentThere ? direct : onlyLocal(direct, target);
  };

  /**
   * Detects the route. Behind a jump host, ports that are closed to this host may be open to real clients, so a failed
   * direct check is repeated from the node. If that succeeds, the network is assumed to be closed to this host, for
   * example because a VPN is down. But while other ports behind a jump host still accept direct connections, a port
   * that stops doing so is reported as a fault, because its clients may be affected too.
   */
  const byDetectedRoute = async (
    target: CheckTarget,
    route: Route,
    probe: Probe,
    signal: AbortSignal,
  ): Promise<ProbeResult> => {
    const { host: address, id } = target;
    /** Called again after each `await`, because another check of the node may have detected the route meanwhile. */
    const via = (): 'direct' | 'ssh' | undefined => {
      const found = known.get(route);
      return found?.address === address ? found.via : undefined;
    };
    if (via() === 'ssh') return overSsh(target, probe);
    const direct = await probe(target);
    if (signal.aborted) return direct;
    const before = attempts.get(id);
    const attempt: Attempt = { target, route, isAccepted: isAccepted(direct) };
    attempts.set(id, attempt);
    if (isAccepted(direct)) {
      known.set(route, { address, via: 'direct' });
      return direct;
    }
    if (route.state().state === 'failed') return direct;
    // A single failure may be a lost packet or a restart.
    const isFirst = before?.isAccepted !== false;
    attempt.isSilentThere = before?.isSilentThere;
    if (!(await route.isIndirect())) return isFirst ? direct : explained(direct, attempt, probe);
    if (via() === 'direct' && isFirst) return direct;
    const forwarded = await overSsh(target, probe);
    const isNameKnown = direct.ok || direct.failure.kind !== 'dns';
    if (via() === 'direct' ? await isNetworkOpen() : isNameKnown && (await isOnlyBlockedPort(target, route)))
      return forwarded.ok ? onlyLocal(direct, target) : direct;
    if (isAccepted(forwarded) && via() === undefined) known.set(route, { address, via: 'ssh' });
    if (isAccepted(forwarded) || via() === 'ssh') return forwarded;
    // The forward itself failed, for example because sshd forbids it.
    return route.state().state === 'up' && !forwarded.ok && forwarded.failure.kind === 'ssh'
      ? withRemark(direct, `over ssh: ${forwarded.failure.detail}`)
      : direct;
  };

  return (target: CheckTarget, probe: Probe, signal: AbortSignal): Promise<ProbeResult> => {
    if (target.via === 'ssh') return overSsh(target, probe);
    const route = target.via === undefined ? link(target.node) : undefined;
    return route === undefined ? probe(target) : byDetectedRoute(target, route, probe, signal);
  };
};
