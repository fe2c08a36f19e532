/**
 * Collects the tasks, open files and sockets of a node's failing instances, and tests whether the node can
 * reach their partners, which are the instances that they talk to. No rights are needed. A run of an instance is one
 * invocation of its unit, and a query is one reading of the node.
 */
import { isIP } from 'node:net';
import { isStartTlsCheck } from '../../model/checks/certificates.ts';
import { checkKindOf } from '../../model/checks/kinds.ts';
import type { Cluster, InstanceState } from '../../model/cluster.ts';
import type {
  ConnectResult,
  Diagnostics,
  ListeningSocket,
  UnitDiagnostics,
} from '../../model/diagnostics.ts';
import type { Focus } from '../../model/focus.ts';
import type { NodeName } from '../../model/inventory.ts';
import { nodeByName } from '../../model/lookup.ts';
import { partnersOf, SSH_PORT } from '../../model/partners.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import { isSystemUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { isFailing, isUp } from '../../model/unit-state.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { LISTENING_COMMAND, socketsIn } from '../sockets/sockets.ts';
import { count, type Fields, parseBlocks, showCommand } from '../systemd/properties.ts';
import { openFilesIn, processCommands, tryEndpoints } from './process-stats.ts';

const MAX_INSTANCES = 16;
const MAX_ENDPOINTS = 24;
const MAX_SOCKETS = 8;
/** The delay before a node is asked again, because the first answer may predate the full effect of the fault. */
const REPEAT_AFTER_MS = 10_000;
/** A unit in a crash loop is diagnosed for at most this many of its runs. */
const MAX_RUNS = 6;
/** How many runs of an instance were diagnosed, and how often the last run was. */
const NO_QUERIES = { runs: 0, queriesOfLastRun: 0 };
/** Each run is diagnosed at once, and again after `REPEAT_AFTER_MS`. */
const QUERIES_PER_RUN = 2;
/** After this many failed queries in a row, the next one waits for `REPEAT_AFTER_MS`. */
const MAX_FAILURES_IN_ROW = 2;
const TASKS = { used: ['TasksCurrent', count], limit: ['TasksMax', count] } as const;

/** The commands of one query. */
export const diagnosticsParts = (units: readonly UnitName[], pids: readonly number[]) => ({
  tasks: units.length === 0 ? undefined : [showCommand(TASKS, units)],
  processes: processCommands(pids),
  sockets: [LISTENING_COMMAND],
});

/** The ports of an instance, those of its checks first. A check with a host of its own may be about another machine. */
const portsOn = ({ service, node }: InstanceState, { topology, inventory }: Cluster) => {
  const { checks = [], ports = [] } = serviceByName(topology, service) ?? {};
  const checkedPorts = checks.flatMap((spec) => {
    // Such a port logs a connection that ends without a goodbye.
    if (isStartTlsCheck(spec)) return [];
    const { protocol } = checkKindOf(spec);
    return protocol && [undefined, '127.0.0.1', '{address}'].includes(spec.host)
      ? {
          port: spec.port,
          // A name server needs its port for both TCP and UDP.
          protocol: spec.kind === 'dns' ? undefined : protocol,
          isChecked: true,
          isCheckedRemotelyByTcp: protocol === 'tcp' && spec.host !== '127.0.0.1',
        }
      : [];
  });
  return [
    ...checkedPorts,
    ...ports.map((entry) => ({
      port: entry.port,
      protocol: entry.protocol,
      isChecked: false,
      isCheckedRemotelyByTcp: false,
    })),
  ].map((entry) => ({
    ...entry,
    port: nodeByName(inventory, node)?.ports.get(entry.port) ?? entry.port,
  }));
};

/**
 * A node's address as other nodes use it. The configured one may be that of a tunnel, which means nothing on the nodes.
 */
const addressOf = (node: NodeName, { inventory, facts }: Cluster): string | undefined => {
  const nodeAddresses =
    facts.processStats.get(node)?.addresses.filter((candidate) => isIP(candidate) !== 0) ?? [];
  const { address = '' } = nodeByName(inventory, node) ?? {};
  if (nodeAddresses.includes(address)) return address;
  const isHostName = isIP(address) === 0;
  return isHostName && nodeAddresses.length === 1 ? nodeAddresses[0] : undefined;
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
  (isUp(instance.unit) ? [instance, ...partnersOf(instance, cluster)] : []).flatMap((target) => {
    const host = addressOf(target.node, cluster);
    if (host === undefined) return [];
    const endpointAt = (port: number): Endpoint => ({
      service: target.service,
      node: target.node,
      port,
      path: `${host}/${port}`,
    });
    // This node cannot ask the other one whether a connection would start its service.
    const hasSocketUnit = target.unit?.triggers?.some(({ unit }) => unit.endsWith('.socket'));
    const ports = hasSocketUnit ? [] : portsOn(target, cluster);
    const checkedPort = ports.find((entry) => entry.isCheckedRemotelyByTcp);
    if (target === instance) return checkedPort ? [endpointAt(checkedPort.port)] : [];
    const sshd = endpointAt(SSH_PORT);
    if (checkedPort) return [endpointAt(checkedPort.port), sshd];
    // A service that is checked on loopback may not listen for other nodes at all.
    const declaredPort = ports.some((entry) => entry.isChecked)
      ? undefined
      : ports.find((entry) => entry.protocol === 'tcp');
    return declaredPort ? [{ ...endpointAt(declaredPort.port), ifUnreachable: sshd.path }, sshd] : [];
  });

const isUnreachable = (outcome: ConnectResult | undefined): boolean =>
  outcome === 'silent' || outcome === 'no-route';

/** Makes the node connect to the endpoints, and resolves with the result for each path that was tried. */
const connectTo = async (
  shell: CollectorRun['shell'],
  endpoints: readonly Endpoint[],
): Promise<ReadonlyMap<string, ConnectResult>> => {
  const tryAll = async (batch: readonly Endpoint[]) => {
    const paths = [...new Set(batch.map(({ path }) => path))].slice(0, MAX_ENDPOINTS);
    return new Map(paths.length === 0 ? [] : await tryEndpoints(shell, paths));
  };
  const firstOutcomes = await tryAll(endpoints.filter((endpoint) => endpoint.ifUnreachable === undefined));
  const fallbackOutcomes = await tryAll(
    endpoints.filter(({ ifUnreachable }) => ifUnreachable && isUnreachable(firstOutcomes.get(ifUnreachable))),
  );
  return new Map([...firstOutcomes, ...fallbackOutcomes]);
};

/** How the last attempt to connect to this endpoint ended, if there was one. */
const previousOutcome = (instance: InstanceState, endpoint: { node: NodeName; port: number }, focus: Focus) =>
  focus
    .diagnosticsOf(instance)
    ?.tries.find(({ node, port }) => node === endpoint.node && port === endpoint.port)?.end;

/** The parsed output of one query, for all failing instances of the node. */
type NodeReading = {
  readonly atMs: number;
  readonly sockets: readonly ListeningSocket[] | undefined;
  readonly openFilesOf: ReturnType<typeof openFilesIn>;
  readonly tasks: readonly (Fields<typeof TASKS> & { id: string })[];
  /** By `HOST/PORT`. */
  readonly connectOutcomes: ReadonlyMap<string, ConnectResult>;
};

/** Selects the part of a reading that concerns one instance. */
const instanceDiagnostics = (
  instance: InstanceState,
  cluster: Cluster,
  focus: Focus,
  { atMs, sockets, openFilesOf, tasks, connectOutcomes }: NodeReading,
): UnitDiagnostics => {
  const { service, unit } = instance;
  const ports = portsOn(instance, cluster);
  const isAtExpectedPort = (socket: ListeningSocket): boolean =>
    ports.some(
      ({ port, protocol = socket.protocol }) => port === socket.port && protocol === socket.protocol,
    );
  const { used, limit } = tasks.find(({ id }) => id === (unit?.id ?? unit?.unit)) ?? {};
  const expectedSockets = sockets?.filter(isAtExpectedPort);
  const unitSocket =
    unit && sockets?.find((socket) => socket.protocol === 'tcp' && socket.unit === unit.unit);
  return {
    service,
    atMs,
    invocation: isUp(unit) ? unit?.invocation : undefined,
    sockets: expectedSockets?.slice(0, MAX_SOCKETS),
    ...(unitSocket && expectedSockets?.length === 0 && { otherPort: unitSocket.port }),
    tasks: used === undefined || limit === undefined ? undefined : { used, limit },
    files: openFilesOf(unit?.mainPid ?? 0),
    tries: endpointsOf(instance, cluster).flatMap(({ path, ifUnreachable: _, ...endpoint }) => {
      const outcome = connectOutcomes.get(path) ?? previousOutcome(instance, endpoint, focus);
      return outcome === undefined ? [] : { ...endpoint, end: outcome };
    }),
  };
};

/**
 * Queries the node once. Undefined if the node does not answer. For an instance whose run `wasQueriedTwice`, only the
 * unreachable endpoints are tried again.
 */
const readDiagnostics = async (
  { shell, clock, cluster, focus }: CollectorRun & { readonly cluster: Cluster; readonly focus: Focus },
  instances: readonly InstanceState[],
  wasQueriedTwice: (instance: InstanceState) => boolean,
): Promise<Diagnostics | undefined> => {
  const atMs = clock.now();
  const runningUnits = instances.flatMap(({ unit }) => (unit && isUp(unit) ? unit : []));
  const commands = diagnosticsParts(
    runningUnits.flatMap(({ unit }) => (isSystemUnit(unit) ? unit : [])),
    runningUnits.flatMap(({ mainPid }) => mainPid || []),
  );
  // A server logs each connection that sends nothing, and MySQL blocks a host after a hundred of them.
  const endpoints = instances.flatMap((instance) =>
    endpointsOf(instance, cluster).flatMap((endpoint) => {
      // Only a new attempt can show that the connection works again.
      if (isUnreachable(previousOutcome(instance, endpoint, focus)))
        return { ...endpoint, ifUnreachable: undefined };
      return wasQueriedTwice(instance) ? [] : endpoint;
    }),
  );
  const [{ result, parts }, connectOutcomes] = await Promise.all([
    shell.parts(commands),
    connectTo(shell, endpoints),
  ]);
  if (!result.ok) return undefined;
  const hasSocketTable = parts.sockets.some((line) => line.startsWith('Netid '));
  const reading: NodeReading = {
    atMs,
    sockets: hasSocketTable ? socketsIn(parts.sockets) : undefined,
    openFilesOf: openFilesIn(parts.processes),
    tasks: parseBlocks(TASKS, parts.tasks),
    connectOutcomes,
  };
  return {
    instances: instances.map((instance) => instanceDiagnostics(instance, cluster, focus, reading)),
  };
};

type State = {
  lastResult?: Diagnostics;
  /** When the last query ended, monotonic ms. */
  queriedMs: number;
  failuresInRow: number;
  /** By the id of an instance. */
  queryCounts: Map<string, typeof NO_QUERIES>;
};

const queryCountOf = ({ queryCounts }: State, key: string) => queryCounts.get(key) ?? NO_QUERIES;

const isUndiagnosed = (instance: InstanceState, focus: Focus): boolean =>
  focus.diagnosticsOf(instance) === undefined;

const wasRunQueriedTwice = (instance: InstanceState, focus: Focus, state: State): boolean =>
  !isUndiagnosed(instance, focus) && queryCountOf(state, instance.id).queriesOfLastRun >= QUERIES_PER_RUN;

const chooseTargets = (focus: Focus, node: NodeName, { lastResult }: State): readonly InstanceState[] =>
  focus
    .instancesToDiagnose(lastResult)
    .filter((instance) => instance.node === node)
    .slice(0, MAX_INSTANCES);

/** Whether a target is new, or must be diagnosed again: for the second time, or to notice its repair. */
const isQueryDue = (
  instances: readonly InstanceState[],
  focus: Focus,
  state: State,
  nowMs: number,
): boolean => {
  const hasWaited = nowMs - state.queriedMs >= REPEAT_AFTER_MS;
  const isInstanceDue = (instance: InstanceState): boolean => {
    if (isUndiagnosed(instance, focus)) return queryCountOf(state, instance.id).runs < MAX_RUNS;
    return hasWaited && (!wasRunQueriedTwice(instance, focus, state) || focus.hasDiagnosedFault(instance));
  };
  const mayRetry = state.failuresInRow < MAX_FAILURES_IN_ROW || hasWaited;
  return instances.some(isInstanceDue) && mayRetry;
};

/** Stores the result of a successful query, and counts the query for each of its targets. */
const recordResult = (
  state: State,
  result: Diagnostics,
  instances: readonly InstanceState[],
  focus: Focus,
): void => {
  state.failuresInRow = 0;
  state.lastResult = result;
  const idsWithNewRun = new Set<string>(
    instances.filter((instance) => isUndiagnosed(instance, focus)).map(({ id }) => id),
  );
  for (const [key, { runs, queriesOfLastRun }] of state.queryCounts) {
    if (idsWithNewRun.has(key)) state.queryCounts.set(key, { runs: runs + 1, queriesOfLastRun: 1 });
    else state.queryCounts.set(key, { runs, queriesOfLastRun: queriesOfLastRun + 1 });
  }
};

const restrictTo = (instances: readonly InstanceState[], result: Diagnostics): Diagnostics => ({
  instances: result.instances.filter(({ service }) =>
    instances.some((instance) => instance.service === service),
  ),
});

/**
 * Diagnoses each new fault, and once more a little later. After that the node is asked only while the diagnosis is the
 * reported cause, because nothing else would show the repair. Between queries, the collector returns the part
 * of the last result that still applies.
 */
export const diagnosticsCollector = defineCollector({
  name: 'diagnostics',
  blindSpot: { subject: 'ports and limits' },
  // `isQueryDue` decides whether to query. While all is well, no command is sent.
  everyMs: 4000,
  maySlowDown: () => true,
  dueAt: ['fault'],
  isDue: (current, previous) => current.units.some(isFailing) && previous?.units.some(isFailing) !== true,
  // The answer can change the cause, so these commands go first.
  priority: 1,
  newState: (): State => ({ queriedMs: -Infinity, failuresInRow: 0, queryCounts: new Map() }),
  read: async (run, state) => {
    const { cluster, focus, clock } = run;
    if (cluster === undefined || focus === undefined) return undefined;
    const instances = chooseTargets(focus, run.node.name, state);
    // The counts of former targets are dropped, so that their next fault is diagnosed anew.
    const keys = instances.map(({ id }) => id);
    state.queryCounts = new Map(keys.map((key) => [key, queryCountOf(state, key)]));
    if (isQueryDue(instances, focus, state, clock.monotonic())) {
      const wasQueriedTwice = (instance: InstanceState): boolean =>
        wasRunQueriedTwice(instance, focus, state);
      const result = await readDiagnostics({ ...run, cluster, focus }, instances, wasQueriedTwice);
      state.queriedMs = clock.monotonic();
      if (result === undefined) state.failuresInRow += 1;
      else recordResult(state, result, instances, focus);
    }
    state.lastResult &&= restrictTo(instances, state.lastResult);
    return state.lastResult;
  },
});
