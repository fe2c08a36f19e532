/**
 * Keeps checks from starting a service through its socket unit, by the rule in `systemd/socket-units.ts`. Only a new
 * connection can do that, so a request on a kept-alive connection costs nothing. A node without ssh cannot be asked.
 */

import { isIP } from 'node:net';
import type { Clock } from '../../lib/clock.ts';
import { DOCKER_UNITS } from '../../model/containers.ts';
import type { CheckTarget, NodeName } from '../../model/inventory.ts';
import { SMALL_CLUSTER_NODES } from '../../model/topology/check-schedule.ts';
import { isUserUnit, unitSet } from '../../model/topology/service-units.ts';
import { shellOn } from '../collect/shell.ts';
import type { SshConnection } from '../ssh/types.ts';
import { waitAtMost } from '../ssh/wait.ts';
import {
  type Manager,
  readSocketUnits,
  type SocketAddress,
  type SocketUnit,
  wouldStartService,
} from '../systemd/socket-units.ts';
import { type ProbeFailure, probeFailure } from './failure.ts';

type Connection = Pick<SshConnection, 'run' | 'runLine' | 'state'>;

/** A node's socket units are listed again after this time, ms. Their states are never reused. */
const LIST_AGE_MS = 60_000;
/**
 * How long the first check of a node waits for the login and the list, ms. The short time applies once the same service
 * has turned out to have no such socket on another node, so that a lost node or a queue of logins delays little.
 */
const FIRST_LIST_MS = { likeItsPeer: 1500, max: 15_000 };
const STATE_LIMITS = { timeoutMs: 5000, isShared: true };

/** `units` is absent until the node has answered. `atMs` is the monotonic time at which the last request ended. */
type NodeList = { units?: readonly SocketUnit[]; request?: Promise<void>; atMs: number };

/** By the key of each connection, because discovery and every reloaded configuration have probers of their own. */
const listsByConnection = new WeakMap<object, Map<Manager, NodeList>>();

const isLoopback = (host: string): boolean => host.startsWith('127.') || host === '::1';

/** A check over ssh may fall back to another address of its node, and a name may stand for any. */
const mayReach = ({ host, port, via, spec }: CheckTarget, address: SocketAddress): boolean => {
  if (address.port !== port || (address.protocol === 'udp' && spec.kind !== 'dns')) return false;
  if (address.host === undefined) return true;
  return isIP(host) === 0 ? via === 'ssh' || !isLoopback(address.host) : host === address.host;
};

/** A command is assumed to call its own service, and Docker if it runs Docker's client. */
const socketUnitsOf = (target: CheckTarget, units: readonly SocketUnit[]): readonly SocketUnit[] => {
  const { spec, units: ownUnits = [] } = target;
  if (spec.kind !== 'command')
    return units.filter(({ addresses }) => addresses.some((address) => mayReach(target, address)));
  const runsDocker = spec.run.some((word) => /(?:^|[/ ])docker(?:-compose)?(?: |$)/u.test(word));
  const calledUnits = unitSet([...ownUnits, ...(runsDocker ? DOCKER_UNITS : [])]);
  return units.filter(({ service }) => calledUnits.has(service));
};

const withheld = ({ socket, service }: SocketUnit): ProbeFailure => ({
  ...probeFailure('not-run', `not checked, because ${socket} would start ${service}`),
  isWithheld: true,
});

export const unansweredFailure = probeFailure(
  'not-sent',
  'not checked, because the node has not said whether its socket unit would start the service',
);

export type SocketGuard = ReturnType<typeof createSocketGuard>;

const nodeOf = ({ holder, node }: CheckTarget): NodeName => holder ?? node;

const managerOf = ({ units = [] }: CheckTarget): Manager => (units.some(isUserUnit) ? 'user' : 'system');

/** What the nodes have shown about one port of a service. */
const createPeers = () => ({
  /** The first wait of each node. Later checks share it, so a lost node is waited for only once. */
  waits: new Map<NodeName, Promise<void>>(),
  /** Resolved with whether the first node whose wait has ended is known to have no socket unit there. */
  first: Promise.withResolvers<boolean>(),
  /** Resolved once any node is known to have none. */
  plain: Promise.withResolvers<void>(),
});
type Peers = ReturnType<typeof createPeers>;

export const createSocketGuard = (connectionTo: (node: NodeName) => Connection | undefined, clock: Clock) => {
  const peersByPort = new Map<string, Peers>();

  const listOf = ({ state }: Connection, target: CheckTarget): NodeList =>
    listsByConnection
      .getOrInsertComputed(state, () => new Map())
      .getOrInsert(managerOf(target), { atMs: -Infinity });

  /** Begins the node's login if that has not happened yet. */
  const requestList = (connection: Connection, target: CheckTarget): Promise<void> => {
    const list = listOf(connection, target);
    const shell = shellOn(connection, { timeoutMs: FIRST_LIST_MS.max, isShared: true });
    list.request ??= readSocketUnits(shell, managerOf(target)).then((units) => {
      Object.assign(list, { units: units ?? list.units, request: undefined, atMs: clock.monotonic() });
    });
    return list.request;
  };

  const awaitFirstList = async (
    connection: Connection,
    target: CheckTarget,
    peers: Peers,
    signal: AbortSignal,
  ): Promise<void> => {
    // The logins of a large cluster take long. Until its own has ended, a further node is taken to be like the first.
    if (peers.waits.size >= SMALL_CLUSTER_NODES && connection.state().state !== 'up') {
      const first = await waitAtMost(peers.first.promise, FIRST_LIST_MS.max, signal, clock);
      if (first.kind !== 'value' || first.value) return;
    }
    const request = requestList(connection, target);
    const { likeItsPeer, max } = FIRST_LIST_MS;
    await waitAtMost(request, likeItsPeer, signal, clock);
    await waitAtMost(Promise.race([request, peers.plain.promise]), max - likeItsPeer, signal, clock);
  };

  return {
    /** Resolves when the socket units of the target's node are known, or cannot be. Call this before each probe. */
    prepare: async (target: CheckTarget, signal: AbortSignal): Promise<void> => {
      const node = nodeOf(target);
      const connection = signal.aborted ? undefined : connectionTo(node);
      if (connection === undefined) return;
      const list = listOf(connection, target);
      const peers = peersByPort.getOrInsertComputed(`${target.service} ${target.port}`, createPeers);
      if (list.units === undefined)
        await peers.waits.getOrInsertComputed(node, () => awaitFirstList(connection, target, peers, signal));
      const maxAgeMs = list.units === undefined ? 0 : LIST_AGE_MS;
      if (connection.state().state === 'up' && clock.monotonic() - list.atMs > maxAgeMs)
        void requestList(connection, target);
      const isPlain = list.units !== undefined && socketUnitsOf(target, list.units).length === 0;
      peers.first.resolve(isPlain);
      if (isPlain) peers.plain.resolve();
    },
    /**
     * Asks the node whether the target may be called now, and resolves with the failure if not. Returns undefined at
     * once if no socket unit is involved, which is usual.
     */
    objection: (target: CheckTarget): Promise<ProbeFailure | undefined> | undefined => {
      const connection = connectionTo(nodeOf(target));
      if (connection === undefined) return undefined;
      const units = socketUnitsOf(target, listOf(connection, target).units ?? []);
      if (units.length === 0) return undefined;
      const shell = shellOn(connection, STATE_LIMITS);
      const objections = units.map(async (unit) => {
        const wouldStart = await wouldStartService(shell, unit);
        if (wouldStart === undefined) return unansweredFailure;
        return wouldStart ? withheld(unit) : undefined;
      });
      return Promise.all(objections).then((failures) => failures.find(Boolean));
    },
  };
};
