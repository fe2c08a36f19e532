/**
 * Probes a target with the method that its check requires. Each method's code is loaded at its first use, not at
 * start-up.
 */

import PQueue from 'p-queue';
import { readAnswer } from '../../diagnose/facts/answer.ts';
import { unreadResult } from '../../diagnose/facts/readable.ts';
import type { Clock } from '../../lib/clock.ts';
import { tryRead } from '../../lib/try-read.ts';
import type { Check } from '../../model/checks/kinds.ts';
import type { CheckTarget, NodeName } from '../../model/inventory.ts';
import type { ProbeResult } from '../../model/observation.ts';
import type { ServiceName } from '../../model/topology.ts';
import type { Link } from '../ssh/types.ts';
import { failureOf } from './failure.ts';
import type { Handshake } from './handshake.ts';
import type { HttpProbe } from './http.ts';
import type { Credentials, ProbeTls } from './http-connect.ts';
import type { Route } from './reach.ts';
import { createRoutes, type KnownRoutes } from './routes.ts';
import { startStopwatch } from './timing.ts';
import type { TlsProbe } from './tls.ts';

export type ProberOptions = {
  readonly tls: ProbeTls;
  readonly credentials?: ReadonlyMap<ServiceName, Credentials>;
  /** Default timeout for a whole probe, including the name lookup. */
  readonly timeoutMs: number;
  readonly clock: Clock;
  /** In [0, 1). */
  readonly random: () => number;
  /** The ssh connection of a node; undefined without ssh. */
  readonly link?: (node: NodeName) => (Route & Pick<Link, 'runLine' | 'spareChannels'>) | undefined;
  /** Given when it is to outlive this prober. */
  readonly knownRoutes?: KnownRoutes;
};

export type Prober = {
  /**
   * Polls a target once; never rejects. Takes at most its timeout, and as long again where it also has to try ssh. When
   * the signal aborts, it resolves at once with a `timeout` failure; that result says nothing about the node and must be
   * discarded.
   */
  readonly probe: (target: CheckTarget, signal: AbortSignal) => Promise<ProbeResult>;
  /** Closes all connections. No probe may follow. */
  readonly close: () => Promise<void>;
};

/** The kinds that speak a protocol of their own over one TCP connection. */
const PROTOCOLS = {
  ldap: () => import('./ldap.ts'),
  line: () => import('./line.ts'),
  mariadb: () => import('./mysql.ts'),
  mongodb: () => import('./mongodb.ts'),
  mqtt: () => import('./mqtt.ts'),
  mysql: () => import('./mysql.ts'),
  postgresql: () => import('./postgresql.ts'),
};

export type HandshakeCheck = Check<keyof typeof PROTOCOLS>;

/** What this check says, and how it reads the answer. */
export const loadHandshake = async (check: HandshakeCheck): Promise<Handshake> => {
  const { handshake } = await PROTOCOLS[check.kind]();
  // The compiler does not see that the module is the one of this check.
  return handshake(check as never);
};

const NO_SSH: Route = {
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

/** Opens and loads nothing yet. */
export const createProber = (options: ProberOptions): Prober => {
  const { clock, random } = options;
  const routeTo = ({ via, node }: CheckTarget): Route | undefined =>
    via === 'ssh' ? (options.link?.(node) ?? NO_SSH) : undefined;
  let http: Promise<HttpProbe> | undefined;
  let tls: Promise<TlsProbe> | undefined;
  // To import a module again costs more than to probe.
  let dns: Promise<typeof import('./dns.ts')> | undefined;
  let tcp: Promise<typeof import('./tcp.ts')> | undefined;

  const commands = new Map<NodeName, PQueue>();

  const dispatch = async (target: CheckTarget, signal: AbortSignal): Promise<ProbeResult> => {
    const { spec } = target;
    const { timeoutMs = options.timeoutMs } = spec;
    switch (spec.kind) {
      case 'http':
      case 'https':
      case 'grpc':
        http ??= import('./http.ts').then(({ createHttpProbe }) => createHttpProbe({ ...options, routeTo }));
        return (await http).probe(target, spec, signal);
      case 'dns':
        dns ??= import('./dns.ts');
        return (await dns).probeDns(
          target,
          spec,
          { timeoutMs, clock, random, route: routeTo(target) },
          signal,
        );
      case 'command': {
        const { probeCommand } = await import('./command.ts');
        const queue = commands.get(target.node) ?? new PQueue();
        const link = options.link?.(target.node);
        queue.concurrency = link?.spareChannels() ?? 1;
        commands.set(target.node, queue);
        return queue.add(() => probeCommand(spec, link, clock, signal));
      }
      default: {
        if (spec.kind === 'tcp' && spec.tls) {
          tls ??= import('./tls.ts').then(({ createTlsProbe }) => createTlsProbe({ ...options, routeTo }));
          return (await tls)(target, timeoutMs, signal);
        }
        tcp ??= import('./tcp.ts');
        const [{ probeTcp }, handshake] = await Promise.all([
          tcp,
          spec.kind === 'tcp' ? undefined : loadHandshake(spec),
        ]);
        return probeTcp(target, { timeoutMs, clock, route: routeTo(target), handshake }, signal);
      }
    }
  };

  const attempt = async (target: CheckTarget, signal: AbortSignal): Promise<ProbeResult> => {
    const atMs = clock.now();
    const watch = startStopwatch(clock);
    try {
      const result = await dispatch(target, signal);
      // Whoever gets the result can rely on it: the judge, the poller, the search for services.
      const read = tryRead(() => result.answer && readAnswer(target.spec, result));
      return read.ok ? result : unreadResult(result, read.why);
    } catch (error) {
      // A host or path that cannot be requested at all: the target is wrong, and the console must go on.
      return {
        ok: false,
        atMs,
        phases: watch.total(),
        failure: failureOf(error),
      };
    }
  };
  const byRoute = createRoutes({
    link: ({ node }) => options.link?.(node),
    known: options.knownRoutes ?? new WeakMap(),
  });

  return {
    probe: (target, signal) =>
      target.spec.kind === 'command'
        ? attempt(target, signal)
        : byRoute(target, (to) => attempt(to, signal), signal),
    close: async () => {
      await (await http)?.close();
    },
  };
};
