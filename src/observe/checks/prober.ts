/** Probes a target with the method that its check requires. */

import PQueue from 'p-queue';
import { interpretResponse } from '../../facts/health-response.ts';
import { unreadResult } from '../../facts/unreadable-observations.ts';
import type { Clock } from '../../lib/clock.ts';
import { tryRead } from '../../lib/try-read.ts';
import type { Check } from '../../model/checks/kinds.ts';
import type { CheckId, CheckTarget, NodeName } from '../../model/inventory.ts';
import type { ProbeResult } from '../../model/observation.ts';
import type { ServiceName } from '../../model/topology.ts';
import type { SshConnection } from '../ssh/types.ts';
import { probeCommand } from './command.ts';
import type { SshForwarder } from './connect.ts';
import { type Credentials, createDialler, type ProbeTls } from './dial.ts';
import { probeDns } from './dns.ts';
import { failureOf } from './failure.ts';
import { withGroupChecks } from './group.ts';
import type { Handshake } from './handshake.ts';
import type { HttpProbe } from './http.ts';
import { handshake as ldap } from './ldap.ts';
import { handshake as line } from './line.ts';
import { handshake as mongodb } from './mongodb.ts';
import { handshake as mqtt } from './mqtt.ts';
import { handshake as mysql } from './mysql.ts';
import { handshake as postgresql } from './postgresql.ts';
import type { IsNodeStable } from './renewal.ts';
import { createRoutes, type KnownRoutes } from './routes.ts';
import { createSocketGuard, type SocketGuard } from './socket-guard.ts';
import { probeStartTls } from './starttls.ts';
import { probeTcp } from './tcp.ts';
import { startStopwatch } from './timing.ts';

export type ProberOptions = {
  readonly tls: ProbeTls;
  readonly credentials?: ReadonlyMap<ServiceName, Credentials>;
  /** Default timeout for a whole probe, including the name lookup. */
  readonly timeoutMs: number;
  readonly clock: Clock;
  /** Returns a number in [0, 1). */
  readonly random: () => number;
  /** The ssh connection of a node; undefined without ssh. */
  readonly connection?: (
    node: NodeName,
  ) => (SshForwarder & Pick<SshConnection, 'run' | 'runLine' | 'spareChannels'>) | undefined;
  readonly isStable?: IsNodeStable;
  /** Pass this to keep the detected routes beyond the life of this prober. */
  readonly knownRoutes?: KnownRoutes;
};

export type Prober = {
  /**
   * Polls a target once; never rejects. Takes at most its timeout, and as long again where it also has to try ssh. The
   * first probe of a node also waits for its socket units. When the signal aborts, it resolves at once with a `timeout` failure; that result says nothing about the node and must
   * be discarded.
   */
  readonly probe: (target: CheckTarget, signal: AbortSignal) => Promise<ProbeResult>;
  /** Closes all connections. No probe may follow. */
  readonly close: () => Promise<void>;
};

/** The kinds of check that speak a service's own protocol over one TCP connection. */
const PROTOCOLS = { ldap, line, mariadb: mysql, mongodb, mqtt, mysql, postgresql };

export type HandshakeCheck = Check<keyof typeof PROTOCOLS>;

export const handshakeOf = (check: HandshakeCheck): Handshake =>
  // The compiler cannot relate `check.kind` to the parameter type of its handler.
  PROTOCOLS[check.kind](check as never);

const NO_SSH: SshForwarder = {
  state: () => ({ state: 'none' }),
  isIndirect: async () => false,
  forward: async () => ({
    ok: false,
    failure: {
      kind: 'config',
      detail: 'this check goes over ssh, which is off for the node',
      remedy: 'remove "ssh: false" or "enabled: false" from the configuration',
    },
  }),
};

const withoutWait = (result: ProbeResult, waitMs: number | undefined): ProbeResult =>
  waitMs === undefined
    ? result
    : { ...result, phases: { ...result.phases, totalMs: Math.max(0, result.phases.totalMs - waitMs) } };

/** Creates the prober. It opens no connection before the first probe. */
export const createProber = (options: ProberOptions): Prober => {
  const { clock, random } = options;
  const routeTo = ({ via, node }: CheckTarget): SshForwarder | undefined =>
    via === 'ssh' ? (options.connection?.(node) ?? NO_SSH) : undefined;
  /** Loaded at the first use: undici is large, and many clusters have no such check. */
  let http: Promise<HttpProbe> | undefined;
  const guard = createSocketGuard((node) => options.connection?.(node), clock);
  /** How long the running probe of each check has waited for the guard, ms. That is not the latency of its service. */
  const guardWaitsMs = new Map<CheckId, number>();
  const objection: SocketGuard['objection'] = (target) => {
    const askedMs = clock.activeMs();
    return guard.objection(target)?.finally(() => {
      guardWaitsMs.set(target.id, (guardWaitsMs.get(target.id) ?? 0) + clock.activeMs() - askedMs);
    });
  };
  const dialler = createDialler({ ...options, routeTo, objection });

  /** Guards a probe that the dialler does not connect. */
  const unlessObjected = async (target: CheckTarget, probe: () => Promise<ProbeResult>) => {
    const failure = await guard.objection(target);
    return failure === undefined ? probe() : startStopwatch(clock).result({ failure });
  };

  const commandQueues = new Map<NodeName, PQueue>();

  const dispatch = async (target: CheckTarget, signal: AbortSignal): Promise<ProbeResult> => {
    const { spec } = target;
    const { timeoutMs = options.timeoutMs } = spec;
    switch (spec.kind) {
      case 'http':
      case 'https':
      case 'grpc':
        http ??= import('./http.ts').then(({ createHttpProbe }) => createHttpProbe(dialler, options));
        return (await http).probe(target, spec, signal);
      case 'dns': {
        const query = () => probeDns(target, spec, { timeoutMs, clock, random, dialler }, signal);
        // Over ssh, the query uses TCP.
        return target.via === 'ssh' ? query() : unlessObjected(target, query);
      }
      case 'command': {
        const queue = commandQueues.get(target.node) ?? new PQueue();
        const connection = options.connection?.(target.node);
        queue.concurrency = connection?.spareChannels() ?? 1;
        commandQueues.set(target.node, queue);
        return queue.add(() => unlessObjected(target, () => probeCommand(spec, connection, clock, signal)));
      }
      default: {
        if (spec.kind === 'tcp' && spec.starttls)
          return probeStartTls(target, spec.starttls, { timeoutMs, clock, dialler }, signal);
        const handshake = spec.kind === 'tcp' ? undefined : handshakeOf(spec);
        return probeTcp(target, { timeoutMs, clock, dialler, handshake }, signal);
      }
    }
  };

  const attempt = async (target: CheckTarget, signal: AbortSignal): Promise<ProbeResult> => {
    const stopwatch = startStopwatch(clock);
    try {
      guardWaitsMs.delete(target.id);
      const result = withoutWait(await dispatch(target, signal), guardWaitsMs.get(target.id));
      // Parse the response once here, so that later stages never get one that makes them throw.
      const parsed = tryRead(() => result.response && interpretResponse(target.spec, result));
      return parsed.ok ? result : unreadResult(result, parsed.why);
    } catch (error) {
      // The host or path is invalid. That is an error in the target, and must not end the console.
      return stopwatch.result({ failure: failureOf(error) });
    }
  };
  const probeByRoute = createRoutes(
    options.knownRoutes ?? new WeakMap(),
    (node) => options.connection?.(node),
    clock,
  );

  return {
    probe: withGroupChecks(async (target, signal) => {
      await guard.prepare(target, signal);
      return target.spec.kind === 'command'
        ? attempt(target, signal)
        : probeByRoute(target, (routedTarget) => attempt(routedTarget, signal), signal);
    }),
    close: async () => {
      await (await http)?.close();
    },
  };
};
