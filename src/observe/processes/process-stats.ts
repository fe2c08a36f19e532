/**
 * Collects kernel data that systemd lacks: whether the main process of a unit is suspended or out of file descriptors,
 * and whether the node's outgoing connections get an answer. No command needs rights. A suspect is an endpoint in the
 * cluster to which a program's connection was seen waiting. The node then tests it with a connection of its own.
 */

import { isIP } from 'node:net';
import type { ConnectResult, LimitUse } from '../../model/diagnostics.ts';
import type { InstanceId } from '../../model/inventory.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { SSH_PORT } from '../../model/partners.ts';
import { interruptedUnits } from '../../model/planned-change.ts';
import type { Endpoint, ProcessFault, ProcessStats } from '../../model/process-stats.ts';
import { portsOf } from '../../model/topology/graph.ts';
import { hasProcesses } from '../../model/unit-state.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { type Lines, linesOf } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { closedPeerPorts, endpointPath, peersOf } from '../sockets/peer-ports.ts';
import { parseSocketTable } from '../sockets/sockets.ts';
import { readConnections } from '../sockets/tables.ts';
import { readProcesses } from './table.ts';

const TIMEOUT_MS = 5000;
/** Each process adds three paths to the command. */
const MAX_PROCESSES = 200;
const MAX_NODE_ADDRESSES = 64;
const MAX_CLUSTER_ADDRESSES = 100_000;
const MAX_SUSPECTS = 8;
/** An endpoint that no program has tried to reach for this long is no longer tested: it may be out of use. */
const SUSPECT_EXPIRY_MS = 120_000;
/** The sockets are listed at least this often. */
const LISTING_MAX_AGE_MS = 60_000;

const filesOf = (pids: readonly number[], ...names: readonly string[]): readonly string[] =>
  pids.flatMap((pid) => names.map((name) => `/proc/${pid}/${name}`));

/**
 * The commands that read the state and the open files of these processes. From Linux 6.2 on, the size of `/proc/PID/fd`
 * is the number of open files, and every account may read it. The same `grep` reads the TCP counters, and the status of
 * process 1, whose absence shows that /proc hides processes.
 */
export const processCommands = (pids: readonly number[]): readonly (readonly string[])[] => [
  [
    ...['grep', '-s', '-e', 'State:', '-e', 'open.files', '-e', 'TcpExt:', '--', '/proc/net/netstat'],
    ...filesOf([1], 'status'),
    ...filesOf(pids, 'status', 'limits'),
  ],
  ...(pids.length === 0 ? [] : [['stat', '-c', '%n:%s', '--', ...filesOf(pids, 'fd')]]),
];

export const ADDRESS_PARTS = {
  addresses: [['ip', '-o', 'addr', 'show', 'scope', 'global']],
  client: [['printenv', 'SSH_CONNECTION']],
};

/**
 * Lists the waiting connections and those of sshd, on a node whose table of connections is too long. With a second
 * state, `ss` prints the state of each connection, as it does in that table.
 */
export const FEW_CONNECTIONS_PARTS = {
  connections: [
    'ss -H -n -o -t state syn-sent state closing'.split(' '),
    'ss -H -n -i -t state established state closing sport :22'.split(' '),
  ],
};

/** Parses `CLIENT PORT SERVER PORT`. A loopback address is the end of a tunnel, and identifies no host. */
const sshClientIn = ([line = '']: Lines): string | undefined => {
  const [address = ''] = line.split(/[ %]/u, 1);
  return isIP(address) === 0 || address.startsWith('127.') || address === '::1' ? undefined : address;
};

/** The kernel's count of retransmitted SYN packets; undefined if it is not reported. */
const synRetransmitsIn = (lines: readonly string[]): string | undefined => {
  const [names, counts] = lines.filter((line) => line.includes('TcpExt: ')).map((line) => line.split(' '));
  return counts?.[names?.indexOf('TCPSynRetrans') ?? -1];
};

/** Connects to all `HOST/PORT` at once, and prints how each attempt has ended within two seconds. */
const CONNECT_SCRIPT = `for to; do (said=$(LC_ALL=C timeout 2 bash -c ': <>"/dev/tcp/$0"' "$to" 2>&1); echo "$to $? \${said##*: }") & done; wait`;

/** Maps the exit code or error of bash to the outcome of a connection. A blackhole route gives "Invalid argument". */
const CONNECT_OUTCOMES: readonly (readonly [RegExp, ConnectResult])[] = [
  [/^0\b/u, 'accepted'],
  [/^124\b/u, 'silent'],
  [/refused$/u, 'refused'],
  [/(?:unreachable|route to host|Invalid argument)$/u, 'no-route'],
];

/** Makes the node connect to each `HOST/PORT`. The map is empty if that is not allowed; undefined if ssh fails. */
export const tryEndpoints = async (
  shell: NodeShell,
  paths: Lines,
): Promise<ReadonlyMap<string, ConnectResult> | undefined> => {
  const result = await shell.run(['bash', '-c', CONNECT_SCRIPT, 'bash', ...paths], { timeoutMs: TIMEOUT_MS });
  if (!result.ok) return undefined;
  return new Map(
    pairsIn(linesOf(result.stdout), /^(\S+) (.*)/u).flatMap(([path, message]) => {
      const [, outcome] = CONNECT_OUTCOMES.find(([pattern]) => pattern.test(message)) ?? [];
      return outcome === undefined ? [] : [[path, outcome] as const];
    }),
  );
};

/** The first two groups of the pattern, for each line that matches. */
const pairsIn = (lines: readonly string[], pattern: RegExp): readonly (readonly [string, string])[] =>
  lines.flatMap((line) => {
    const [, key, value = ''] = pattern.exec(line.slice(0, 400)) ?? [];
    return key === undefined ? [] : [[key, value] as const];
  });

/** Parses the output of `processCommands` into a lookup of the open files of a process. */
export const openFilesIn = (lines: readonly string[]): ((pid: number) => LimitUse | undefined) => {
  const limits = new Map(pairsIn(lines, /^\/proc\/(\d+)\/limits:Max open files +(\d{1,15})/u));
  // Kernels before 6.2 report the size 0.
  const files = new Map(pairsIn(lines, /^\/proc\/(\d+)\/fd:([1-9]\d{0,14})$/u));
  return (pid) => {
    const used = files.get(`${pid}`);
    const limit = limits.get(`${pid}`);
    return used && limit ? { used: Number(used), limit: Number(limit) } : undefined;
  };
};

const HIDDEN_PROCESSES = {
  subject: 'the processes of units',
  why: '/proc hides those of other accounts (hidepid)',
  remedy: 'add the ssh account to the group that gid= names in the mount options of /proc',
};

/** Finds the main processes that are suspended or can open no more files, in the output of `processCommands`. */
const processFaults = (shell: NodeShell, lines: Lines, unitsByPid: ReadonlyMap<number, UnitFacts>) => {
  const has = (file: string): boolean => lines.some((line) => line.startsWith(`/proc/${file}:`));
  if (has('net/netstat') && !has('1/status')) shell.reportBlindSpot(HIDDEN_PROCESSES);
  const states = new Map(pairsIn(lines, /^\/proc\/(\d+)\/status:State:\s+(\w)/u));
  const openFiles = openFilesIn(lines);
  return [...unitsByPid].flatMap(([pid, { unit, invocation }]): ProcessFault[] => {
    if (states.get(`${pid}`) === 'T') return [{ unit, invocation, fault: 'suspended' }];
    const files = openFiles(pid);
    return files && files.used >= files.limit
      ? [{ unit, invocation, fault: 'no-files', limit: files.limit }]
      : [];
  });
};

/** Matches the timer of a connection whose SYN was retransmitted, which happens after a second without an answer. */
const RETRANSMIT_TIMER = /^\(on,[^,]*,[1-9]/u;

const ROUND_TRIP_STEP_MS = 500;

/** The round-trip time of the fastest active ssh connection, if it is slow. Another operator may be far away. */
const slowRoundTripIn = (connections: Lines): Pick<ProcessStats, 'roundTripMs'> => {
  const isLogin = (line = ''): boolean =>
    line.startsWith('ESTAB') && parseSocketTable([line])[0]?.local.port === SSH_PORT;
  const details = connections.filter((_, index) => isLogin(connections[index - 1]));
  const roundTripsMs = details.flatMap((line) => {
    const rtt = / rtt:(\d{1,7})/u.exec(line)?.[1];
    const idleMs = / lastack:(\d+)/u.exec(line)?.[1] ?? '0';
    return rtt !== undefined && Number(idleMs) < TIMEOUT_MS ? [Number(rtt)] : [];
  });
  const steps =
    roundTripsMs.length === 0
      ? 0
      : Math.floor(roundTripsMs.reduce((a, b) => Math.min(a, b)) / ROUND_TRIP_STEP_MS);
  return steps === 0 ? {} : { roundTripMs: steps * ROUND_TRIP_STEP_MS };
};

type State = {
  /** The table of connections was cut off. */
  hasManyConnections?: boolean;
  /** The kernel has retransmitted a SYN packet since the sockets were last listed. */
  hasNewSynRetransmits?: boolean;
  /** The `HOST/PORT` of the connections that were waiting in the last run. */
  waiting: Lines;
  /** The endpoints that the node tries itself, by `HOST/PORT`, and when a program last waited for each. */
  readonly suspects: Map<string, Endpoint & { readonly lastAttemptMs: number }>;
  /** For the host of each suspect, whether a connection to its sshd timed out, too. */
  readonly sshdTimedOutByHost: Map<string, boolean>;
  /** The members of this node's groups whose peer port was closed in the last run. */
  closedPeers: readonly InstanceId[];
  /** The last listing of the sockets, if it showed nothing wrong. */
  healthyListing?: Pick<ProcessStats, 'addresses' | 'sshClient'> & {
    readonly atMs: number;
    readonly synRetransmits: string;
  };
  /** The oldest process of each unit, which stands in for a missing main process during these invocations. */
  oldestProcesses?: { readonly invocations: string; readonly pids: ReadonlyMap<string, number> };
};

/** The running units by the pid of their main process. */
const mainProcesses = async (shell: NodeShell, units: readonly UnitFacts[], state: State) => {
  const runningUnits = units.filter(hasProcesses).slice(0, MAX_PROCESSES);
  const invocations = runningUnits.flatMap(({ mainPid, invocation }) => (mainPid ? [] : [invocation])).join();
  if (invocations !== '' && invocations !== state.oldestProcesses?.invocations) {
    const processes = await readProcesses(shell);
    const pids = processes && new Map(processes.toReversed().map(({ pid, unit }) => [unit, pid]));
    if (pids) state.oldestProcesses = { invocations, pids };
  }
  return new Map(
    runningUnits.flatMap((unit) => {
      const pid = unit.mainPid || state.oldestProcesses?.pids.get(unit.unit);
      return pid === undefined ? [] : [[pid, unit] as const];
    }),
  );
};

/** Forgets old suspects, and adds the endpoints in the cluster to which a connection is waiting in SYN-SENT. */
const updateSuspects = (
  { topology, addresses }: CollectorRun,
  state: State,
  connections: Lines,
  nowMs: number,
): void => {
  const { suspects } = state;
  const ports = new Set(topology.services.flatMap(portsOf));
  for (const [path, { lastAttemptMs }] of suspects)
    if (nowMs - lastAttemptMs > SUSPECT_EXPIRY_MS) suspects.delete(path);
  const awaitedPeers = parseSocketTable(connections.filter((line) => line.startsWith('SYN-SENT')))
    .flatMap(({ peer, detail }) => (peer && RETRANSMIT_TIMER.test(detail('timer') ?? '') ? peer : []))
    .filter(({ host, port }) => isIP(host) !== 0 && addresses?.has(host) && ports.has(port));
  state.waiting = awaitedPeers.map(endpointPath);
  for (const peer of awaitedPeers)
    if (suspects.size < MAX_SUSPECTS || suspects.has(endpointPath(peer)))
      suspects.set(endpointPath(peer), { ...peer, lastAttemptMs: nowMs });
};

/**
 * Finds the endpoints in the cluster that do not answer this node; undefined if ssh fails. A connection in SYN-SENT may
 * be ordinary packet loss, so the node tests the endpoint in each run until it answers. If the node may not run that
 * test, an endpoint counts as unanswered when a connection to it is waiting in two runs in a row.
 */
const findUnanswered = async (run: CollectorRun, state: State, connections: Lines, nowMs: number) => {
  const { shell } = run;
  const { suspects, sshdTimedOutByHost, waiting: waitingBefore } = state;
  updateSuspects(run, state, connections, nowMs);
  const hosts = new Set([...suspects.values()].map(({ host }) => host));
  for (const host of sshdTimedOutByHost.keys()) if (!hosts.has(host)) sshdTimedOutByHost.delete(host);
  if (suspects.size === 0) return [];
  // The sshd of a host is tried only once, because it logs each connection.
  const newHosts = [...hosts.difference(sshdTimedOutByHost)];
  const sshOf = (host: string): string => endpointPath({ host, port: SSH_PORT });
  const outcomes = await tryEndpoints(shell, [...suspects.keys(), ...newHosts.map(sshOf)]);
  if (outcomes === undefined) return undefined;
  for (const host of newHosts) sshdTimedOutByHost.set(host, outcomes.get(sshOf(host)) === 'silent');
  const wasTestAllowed = outcomes.size > 0;
  const isUnanswered = (path: string): boolean =>
    wasTestAllowed
      ? outcomes.get(path) === 'silent'
      : state.waiting.includes(path) && waitingBefore.includes(path);
  for (const path of suspects.keys()) if (!isUnanswered(path)) suspects.delete(path);
  return [...suspects.values()].map(({ host, port }) => ({
    host,
    port,
    ...(sshdTimedOutByHost.get(host) && port !== SSH_PORT && { isHostSilent: true as const }),
  }));
};

/** Resolves with the lines of the connections that this collector needs, and maybe others; undefined if that fails. */
const connectionLines = async (shell: NodeShell, state: State): Promise<Lines | undefined> => {
  const table = state.hasManyConnections ? undefined : await readConnections(shell);
  state.hasManyConnections ||= table?.status === 'cut-off';
  // On a slow link, the short listing may still arrive when the whole table does not.
  const { status, parts } =
    table?.status === 'complete' ? table : await shell.parts(FEW_CONNECTIONS_PARTS, { isShared: true });
  return status === 'complete' ? parts.connections : undefined;
};

/**
 * Reads the processes; undefined if that fails. The costly listing of sockets and addresses is added if:
 * - the last listing showed a problem, or is too old;
 * - any node has an unanswered endpoint, because that address may have moved here;
 * - the reading of the processes was slow, or shows that the kernel has retransmitted a SYN.
 */
const readStats = async (run: CollectorRun, state: State): Promise<ProcessStats | undefined> => {
  const { shell, snapshot, cluster, addresses: clusterAddresses } = run;
  if (snapshot === undefined) return undefined;
  const nowMs = run.clock.monotonic();
  const unitsByPid = await mainProcesses(shell, snapshot.units, state);
  const processes = processCommands([...unitsByPid.keys()]);
  const hasUnansweredAnywhere = [...(cluster?.facts.processStats.values() ?? [])].some(
    (stats) => stats.unanswered.length > 0,
  );
  const { healthyListing } = state;
  if (
    healthyListing !== undefined &&
    !hasUnansweredAnywhere &&
    nowMs - healthyListing.atMs < LISTING_MAX_AGE_MS
  ) {
    const { status, parts, result } = await shell.parts({ processes }, { isShared: true });
    if (status !== 'complete') return undefined;
    state.hasNewSynRetransmits = synRetransmitsIn(parts.processes) !== healthyListing.synRetransmits;
    if (result.durationMs < ROUND_TRIP_STEP_MS && !state.hasNewSynRetransmits)
      return {
        processes: processFaults(shell, parts.processes, unitsByPid),
        addresses: healthyListing.addresses,
        sshClient: healthyListing.sshClient,
        unanswered: [],
      };
  }
  state.healthyListing = undefined;
  const [{ status, parts }, connections] = await Promise.all([
    shell.parts({ processes, ...ADDRESS_PARTS }, { isShared: true }),
    connectionLines(shell, state),
  ]);
  if (status !== 'complete' || connections === undefined) return undefined;
  const addresses = pairsIn(parts.addresses, /^\d+: \S+ +inet6? ([\da-f.:]+)/u)
    .slice(0, MAX_NODE_ADDRESSES)
    .map(([address]) => address);
  if (clusterAddresses && clusterAddresses.size < MAX_CLUSTER_ADDRESSES)
    for (const address of addresses) clusterAddresses.add(address);
  const unanswered = await findUnanswered(run, state, connections, nowMs);
  if (unanswered === undefined) return undefined;
  const sshClient = sshClientIn(parts.client);
  const synRetransmits = synRetransmitsIn(parts.processes);
  const slowRoundTrip = slowRoundTripIn(connections);
  const isNetworkHealthy =
    state.waiting.length === 0 && unanswered.length === 0 && slowRoundTrip.roundTripMs === undefined;
  if (synRetransmits !== undefined && isNetworkHealthy)
    state.healthyListing = { atMs: nowMs, synRetransmits, addresses, sshClient };
  return {
    processes: processFaults(shell, parts.processes, unitsByPid),
    addresses,
    sshClient,
    unanswered,
    ...slowRoundTrip,
  };
};

export const processStatsCollector = defineCollector({
  name: 'processStats',
  blindSpot: { subject: 'processes and connections', hides: 'faults' },
  // systemd does not report that a signal has stopped a process, and a program waits for a connection only for seconds.
  everyMs: 4000,
  maySlowDown: ({ waiting, suspects, hasNewSynRetransmits }) =>
    !hasNewSynRetransmits && waiting.length + suspects.size === 0,
  isSignOfLife: true,
  dueAt: ['plan', 'send'],
  isNeededBy: ({ changes }) => interruptedUnits(changes).length > 0,
  isDue: (_, previous) => previous === undefined,
  limits: { timeoutMs: TIMEOUT_MS },
  newState: (): State => ({
    waiting: [],
    suspects: new Map(),
    sshdTimedOutByHost: new Map(),
    closedPeers: [],
  }),
  read: async (run, state) => {
    const { cluster, shell, plans = [] } = run;
    const stats = await readStats(run, state);
    if (stats === undefined || cluster === undefined) return stats;
    // The peer ports of a group are tested for a planned action. A closed one is tested in each run until it opens.
    const peers = [...state.closedPeers, ...peersOf(cluster, plans)];
    const closedPorts = await closedPeerPorts(cluster, peers, (paths) => tryEndpoints(shell, paths));
    if (closedPorts === undefined) return undefined;
    state.closedPeers = [...closedPorts.keys()];
    return { ...stats, unanswered: [...stats.unanswered, ...closedPorts.values()] };
  },
});
