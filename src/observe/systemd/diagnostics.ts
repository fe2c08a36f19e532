/** Collects the tasks, open files, sockets and routes of a node's failing instances. No rights are needed. */
import { isIP } from 'node:net';
import { nodesToDiagnose } from '../../diagnose/clues/clues.ts';
import {
  diagnosedFaultOf,
  hostNameOf,
  needsDiagnostics,
  partnersOf,
  SSH_PORT,
  unitDiagnosticsOf,
  unreachedBy,
} from '../../diagnose/health/diagnostics.ts';
import { kindOf } from '../../model/checks/kinds.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type { Connection, Diagnostics, Socket, UnitDiagnostics } from '../../model/diagnostics.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instanceAt, nodeByName } from '../../model/lookup.ts';
import { killedAfter } from '../../model/text/shell-quote.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import { isUserUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { isFailing, isUp } from '../../model/unit.ts';
import { type CollectorRun, defineCollector } from './collector.ts';
import { type Lines, numberedParts } from './parts.ts';
import { openFilesIn, processCommands, tryEndpoints } from './process-stats.ts';
import { count, parseBlocks, showCommand } from './properties.ts';
import { LISTENING_COMMAND, socketsIn } from './sockets.ts';

const INSTANCES_ASKED = 16;
const ENDPOINTS_TRIED = 24;
const NAMES_ASKED = 4;
const SOCKETS_KEPT = 8;
/** The delay before a node is asked again, because the first answer may predate the full effect of the fault. */
const AGAIN_MS = 10_000;
/** A unit in a crash loop is diagnosed for at most this many of its runs. */
const MAX_RUNS = 6;
/** `runs`: how many runs of an instance were diagnosed. `times`: how often the last run was. */
const UNASKED = { runs: 0, times: 0 };
const TASKS = { used: ['TasksCurrent', count], limit: ['TasksMax', count] } as const;

/** The numbered parts resolve `localhost` and then `names`. If `localhost` fails, the other results mean nothing. */
export const diagnosticsParts = (
  units: readonly UnitName[],
  pids: readonly number[],
  names: readonly string[],
) => ({
  tasks: units.length === 0 ? undefined : [showCommand(TASKS, units)],
  processes: processCommands(pids),
  sockets: [LISTENING_COMMAND],
  ...numberedParts(
    (names.length === 0 ? [] : ['localhost', ...names]).map((name) =>
      killedAfter(1, 'getent', 'ahosts', name),
    ),
  ),
});

/** The ports of an instance, those of its checks first. A check with a host of its own may be about another machine. */
const portsOn = ({ service, node }: InstanceState, { topology, inventory }: Cluster) => {
  const { checks = [], ports = [] } = serviceByName(topology, service) ?? {};
  const checked = checks.flatMap((spec) => {
    const { protocol } = kindOf(spec);
    return protocol && [undefined, '127.0.0.1', '{address}'].includes(spec.host)
      ? {
          port: spec.port,
          // A name server needs its port for both TCP and UDP.
          protocol: spec.kind === 'dns' ? undefined : protocol,
          isChecked: true,
          isOuter: protocol === 'tcp' && spec.host !== '127.0.0.1',
        }
      : [];
  });
  return [
    ...checked,
    ...ports.map((one) => ({ port: one.port, protocol: one.protocol, isChecked: false, isOuter: false })),
  ].map((one) => ({
    ...one,
    port: nodeByName(inventory, node)?.ports.get(one.port) ?? one.port,
  }));
};

/** A node's address as other nodes use it. The configured one may be that of a tunnel, which means nothing on the nodes. */
const addressOf = (node: NodeName, { inventory, facts }: Cluster): string | undefined => {
  const own = facts.processStats.get(node)?.addresses.filter((one) => isIP(one) !== 0) ?? [];
  const { address = '' } = nodeByName(inventory, node) ?? {};
  return own.includes(address) ? address : isIP(address) === 0 && own.length === 1 ? own[0] : undefined;
};

/** `path` is `HOST/PORT`. An endpoint with `ifUnreachable` is tried only if that other path cannot be reached. */
type Endpoint = {
  readonly service: string;
  readonly node: NodeName;
  readonly port: number;
  readonly path: string;
  readonly ifUnreachable?: string;
};

/**
 * The endpoints to connect to: one port of the instance itself, and for each partner one port and its sshd. A port
 * that no check uses may log an error for each connection, so it is tried only if the sshd cannot be reached.
 */
const endpointsOf = (instance: InstanceState, cluster: Cluster): readonly Endpoint[] =>
  (isUp(instance.unit) ? [instance, ...partnersOf(instance, cluster)] : []).flatMap((to) => {
    const host = addressOf(to.node, cluster);
    if (host === undefined) return [];
    const at = (port: number): Endpoint => ({
      service: to.service,
      node: to.node,
      port,
      path: `${host}/${port}`,
    });
    const ports = portsOn(to, cluster);
    const checked = ports.find((one) => one.isOuter);
    if (to === instance) return checked ? [at(checked.port)] : [];
    const sshd = at(SSH_PORT);
    if (checked) return [at(checked.port), sshd];
    // A service that is checked on loopback may not listen for other nodes at all.
    const listed = ports.some((one) => one.isChecked)
      ? undefined
      : ports.find((one) => one.protocol === 'tcp');
    return listed ? [{ ...at(listed.port), ifUnreachable: sshd.path }, sshd] : [];
  });

const isUnreached = (end: Connection | undefined): boolean => end === 'silent' || end === 'no-route';

/** Makes the node connect to the endpoints, and resolves with the result for each path that was tried. */
const connectTo = async (
  shell: CollectorRun['shell'],
  endpoints: readonly Endpoint[],
): Promise<ReadonlyMap<string, Connection>> => {
  const tryAll = async (chosen: readonly Endpoint[]) => {
    const paths = [...new Set(chosen.map(({ path }) => path))].slice(0, ENDPOINTS_TRIED);
    return new Map(paths.length === 0 ? [] : await tryEndpoints(shell, paths));
  };
  const first = await tryAll(endpoints.filter((one) => one.ifUnreachable === undefined));
  const second = await tryAll(
    endpoints.filter(({ ifUnreachable }) => ifUnreachable && isUnreached(first.get(ifUnreachable))),
  );
  return new Map([...first, ...second]);
};

const earlierEnd = (instance: InstanceState, to: { node: NodeName; port: number }, cluster: Cluster) =>
  unitDiagnosticsOf(instance, cluster)?.tries.find(({ node, port }) => node === to.node && port === to.port)
    ?.end;

/** `isSettled`: the node was asked twice about the instance's current run. Undefined if the node does not answer. */
const askDiagnostics = async (
  { shell, clock }: CollectorRun,
  cluster: Cluster,
  failing: readonly InstanceState[],
  namesToResolve: readonly NodeName[],
  isSettled: (instance: InstanceState) => boolean,
): Promise<Diagnostics | undefined> => {
  const atMs = clock.now();
  const running = failing.flatMap(({ unit }) => (unit && isUp(unit) ? unit : []));
  const asked = diagnosticsParts(
    running.flatMap(({ unit }) => (isUserUnit(unit) ? [] : unit)),
    running.flatMap(({ mainPid }) => mainPid || []),
    namesToResolve.map((node) => hostNameOf(cluster, node)),
  );
  // A server logs each connection that sends nothing, and MySQL blocks a host after a hundred of them.
  const endpoints = failing.flatMap((one) =>
    endpointsOf(one, cluster).flatMap((to) => {
      // Only a new attempt can show that the connection works again.
      if (isUnreached(earlierEnd(one, to, cluster))) return { ...to, ifUnreachable: undefined };
      return isSettled(one) ? [] : to;
    }),
  );
  const [{ ran, parts }, ends] = await Promise.all([shell.parts(asked), connectTo(shell, endpoints)]);
  if (!ran.ok) return undefined;
  const resolved: Readonly<Record<string, Lines>> = parts;
  const resolves = (index: number): boolean => resolved[`item${index}`]?.some((line) => line !== '') === true;
  const sockets = parts.sockets.some((line) => line.startsWith('Netid '))
    ? socketsIn(parts.sockets)
    : undefined;
  const files = openFilesIn(parts.processes);
  const tasks = parseBlocks(TASKS, parts.tasks);
  return {
    names: resolves(0) ? namesToResolve.map((node, at) => ({ node, resolves: resolves(at + 1) })) : [],
    instances: failing.map((instance): UnitDiagnostics => {
      const { service, unit } = instance;
      const ports = portsOn(instance, cluster);
      const isOwn = (socket: Socket): boolean =>
        ports.some(
          ({ port, protocol = socket.protocol }) => port === socket.port && protocol === socket.protocol,
        );
      const { used, limit } = tasks.find(({ id }) => id === (unit?.id ?? unit?.unit)) ?? {};
      const ownSockets = sockets?.filter(isOwn);
      const otherSocket = unit && sockets?.find((one) => one.protocol === 'tcp' && one.unit === unit.unit);
      return {
        service,
        atMs,
        invocation: isUp(unit) ? unit?.invocation : undefined,
        sockets: ownSockets?.slice(0, SOCKETS_KEPT),
        ...(otherSocket && ownSockets?.length === 0 && { otherPort: otherSocket.port }),
        tasks: used === undefined || limit === undefined ? undefined : { used, limit },
        files: files(unit?.mainPid ?? 0),
        tries: endpointsOf(instance, cluster).flatMap(({ path, ifUnreachable: _, ...to }) => {
          const end = ends.get(path) ?? earlierEnd(instance, to, cluster);
          return end === undefined ? [] : { ...to, end };
        }),
      };
    }),
  };
};

type State = {
  answer?: Diagnostics;
  askedMs: number;
  failuresInRow: number;
  /** By the id of an instance, or the name of a node that is resolved. */
  asks: Map<string, typeof UNASKED>;
};

/**
 * Diagnoses each new fault, and once more a little later. After that the node is asked only while the diagnosis is the
 * reported cause, because nothing else would show the repair. Nodes without a fault are asked only whether they resolve
 * the same names. A run that sends no command returns the part of the last answer that still applies.
 */
export const diagnosticsCollector = defineCollector({
  name: 'diagnostics',
  sees: { subject: 'ports and limits' },
  // Each run decides whether to ask. While all is well, no command is sent.
  everyMs: 4000,
  maySlowDown: () => true,
  dueAt: ['fault'],
  isDue: (now, before) => now.units.some(isFailing) && before?.units.some(isFailing) !== true,
  // The answer can change the cause, so these commands go first.
  priority: 1,
  newState: (): State => ({ askedMs: -Infinity, failuresInRow: 0, asks: new Map() }),
  read: async (run, state) => {
    const { cluster, clock } = run;
    const node = run.node.name;
    if (cluster === undefined) return undefined;
    const isExplained = (one: InstanceState | undefined): boolean =>
      one !== undefined &&
      (diagnosedFaultOf(one, cluster) !== undefined || unreachedBy(one, cluster).length > 0);
    const isAsked =
      // A failing unit is not listed as a cause while another process answers at its port.
      cluster.facts.units.get(node)?.units.some(isFailing) ||
      nodesToDiagnose(cluster.causes, cluster).has(node) ||
      // A diagnosis can move the node into a cause that has enough sample nodes without it.
      state.answer?.instances.some(({ service }) => isExplained(instanceAt(cluster, { service, node })));
    const all = isAsked ? [...cluster.instances.values()].filter(needsDiagnostics) : [];
    const failing = all.filter((one) => one.node === node).slice(0, INSTANCES_ASKED);
    const partners = [...failing, ...all]
      .slice(0, INSTANCES_ASKED)
      .flatMap((one) => (isUp(one.unit) ? partnersOf(one, cluster) : []));
    const namesToResolve = [...new Set(partners.map((one) => one.node))]
      .filter((other) => other !== node && /^[a-z\d][\w.-]*$/iu.test(hostNameOf(cluster, other)))
      .slice(0, NAMES_ASKED);
    const topics = [...failing.map(({ id }) => id), ...namesToResolve];
    const asksOf = (topic: string) => state.asks.get(topic) ?? UNASKED;
    state.asks = new Map(topics.map((topic) => [topic, asksOf(topic)]));
    const hasWaited = clock.monotonic() - state.askedMs >= AGAIN_MS;
    const isNew = (one: InstanceState): boolean => unitDiagnosticsOf(one, cluster) === undefined;
    const isSettled = (one: InstanceState): boolean => !isNew(one) && asksOf(one.id).times >= 2;
    const isDue = (one: InstanceState): boolean =>
      isNew(one) ? asksOf(one.id).runs < MAX_RUNS : hasWaited && (!isSettled(one) || isExplained(one));
    const isWanted = failing.some(isDue) || namesToResolve.some((other) => asksOf(other).times === 0);
    if (isWanted && (state.failuresInRow < 2 || hasWaited)) {
      const fresh = await askDiagnostics(run, cluster, failing, namesToResolve, isSettled);
      state.askedMs = clock.monotonic();
      state.failuresInRow = fresh === undefined ? state.failuresInRow + 1 : 0;
      state.answer = fresh ?? state.answer;
      const begun = new Set<string>(failing.filter(isNew).map(({ id }) => id));
      for (const [topic, { runs, times }] of fresh === undefined ? [] : state.asks)
        state.asks.set(topic, begun.has(topic) ? { runs: runs + 1, times: 1 } : { runs, times: times + 1 });
    }
    state.answer &&= {
      instances: state.answer.instances.filter(({ service }) =>
        failing.some((one) => one.service === service),
      ),
      names: state.answer.names.filter((one) => namesToResolve.includes(one.node)),
    };
    return state.answer;
  },
});
