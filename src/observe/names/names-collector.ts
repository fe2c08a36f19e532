/**
 * Asks a node's own resolver for a few names: those of the nodes, those in the configurations of its web servers and
 * load balancers, and those that the diagnosis wants. While all is well, one `getent` confirms the names that resolve.
 * A name that has never resolved, such as an alias of ssh, is tried again only rarely.
 */

import { pause } from '../../lib/pause.ts';
import type { NameRequests } from '../../model/focus.ts';
import { isHostName, silentServers } from '../../model/name-resolution.ts';
import type { Lookup, NodeNames } from '../../model/names.ts';
import { hostNameOf } from '../../model/partners.ts';
import { withKillTimeout } from '../../model/text/shell-quote.ts';
import { isSystemUp, isUp, unitIn } from '../../model/unit-state.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { SCRIPT_TIMEOUT_MS } from '../collect/scripts.ts';
import { knownConfigurations, readConfiguration } from '../servers/read-configuration.ts';
import type { Syntax } from '../servers/types.ts';
import { namesCommand, parseNames } from './script.ts';

/** All nodes ask for the names of the same first nodes, so that their answers can be compared. */
const MAX_NODE_NAMES = 3;
const MAX_CONFIGURED_NAMES = 6;

const LOOKUP_S = 1;
/** A failure is confirmed after a pause, which outlasts the restart of a name server, and with more patience. */
const CONFIRMATION = { pauseMs: 1000, lookupS: 3 };

const CHECK_EVERY_MS = 20_000;
/** The intervals of a full reading: during a fault, while no checked name would show the loss of DNS, and otherwise. */
const READ_EVERY_MS = { failing: 8000, serversOnly: 60_000, quiet: 300_000 };

/** `isProven`: its unit could not have started unless the name had resolved. */
type WantedName = Pick<Lookup, 'name' | 'node' | 'unit'> & { readonly isProven?: boolean };

type State = {
  last?: NodeNames;
  /** The names and the `NameRequests.situation` of the last full reading. */
  asked: readonly string[];
  situation?: string | undefined;
  /** When the last full reading and the last check ended, monotonic ms. */
  readMs: number;
  checkedMs: number;
};

/** The configurations of running servers that discovery or the search for logs has read. */
const runningServers = ({ shell, snapshot }: CollectorRun) =>
  [...knownConfigurations(shell)].flatMap(([key, reading]) => {
    const [syntax, unit = ''] = key.split(' ');
    return isUp(unitIn(snapshot, unit)) ? { ...reading, syntax: syntax as Syntax, unit } : [];
  });

const configuredNames = (run: CollectorRun): readonly WantedName[] =>
  runningServers(run).flatMap(({ syntax, unit, configuration: { upstreams, hasOwnResolver } }) =>
    upstreams.flatMap(({ host: name = '' }) =>
      isHostName(name) ? { name, unit, isProven: syntax === 'nginx' && !hasOwnResolver } : [],
    ),
  );

/** Reads the configurations with failing names again if their files have changed: the name may have been replaced. */
const refreshConfigurations = async (run: CollectorRun, names: NodeNames | undefined): Promise<void> => {
  for (const { syntax, unit, startedMs } of run.isOnce ? [] : runningServers(run)) {
    if (names?.lookups.some((one) => one.unit === unit && one.outcome !== 'found'))
      await readConfiguration(run.shell, syntax, unit, { startedMs });
  }
};

const wantedNames = (run: CollectorRun, requests: NameRequests): readonly WantedName[] => {
  const { cluster, node: ownNode } = run;
  const firstNodes = cluster?.inventory.nodes.slice(0, MAX_NODE_NAMES).map(({ name }) => name) ?? [];
  const nodeNames = [ownNode.name, ...firstNodes, ...requests.nodes].flatMap((node) =>
    cluster ? { name: hostNameOf(cluster, node).toLowerCase(), node } : [],
  );
  const configured = [...new Map(configuredNames(run).map((one) => [one.name, one])).values()];
  const all: readonly WantedName[] = [
    ...nodeNames,
    ...configured.slice(0, MAX_CONFIGURED_NAMES),
    ...requests.names.map((name) => ({ name })),
  ];
  const validNames = all.filter(({ name }) => isHostName(name));
  return [...Map.groupBy(validNames, ({ name }) => name).values()].map((group) =>
    Object.assign({}, ...group),
  );
};

/** The names and the servers that fail. */
const failuresIn = ({ lookups, servers }: Pick<NodeNames, 'lookups' | 'servers'>): readonly string[] => [
  ...lookups.flatMap(({ name, outcome }) => (outcome === 'found' ? [] : name)),
  ...silentServers({ servers }).map(({ address }) => address),
];

const hasResolved = (name: string, names: NodeNames | undefined): boolean =>
  names?.lookups.some((one) => one.name === name && (one.outcome === 'found' || one.wasFound)) === true;

/** Runs the script once, and adds what is known from the `last` reading. Undefined if the node does not answer. */
const readOnce = async (
  { shell, clock, cluster }: CollectorRun,
  wanted: readonly WantedName[],
  seconds: number,
  last: NodeNames | undefined,
): Promise<NodeNames | undefined> => {
  const atMs = clock.now();
  const names = wanted.map(({ name }) => name);
  const stdout = await shell.stdout(namesCommand(names, seconds), { timeoutMs: SCRIPT_TIMEOUT_MS });
  const reading = parseNames(stdout, names);
  if (reading === undefined) return undefined;
  const lookups = reading.lookups.map((lookup): Lookup => {
    const { isProven, ...origin } = wanted.find(({ name }) => name === lookup.name) ?? ({} as WantedName);
    const wasFound = lookup.outcome !== 'found' && (isProven || hasResolved(lookup.name, last));
    return { ...origin, ...lookup, ...(wasFound && { wasFound }) };
  });
  const { servers, isReconfigured } = reading;
  const knownFailures = last ? failuresIn(last) : [];
  const hasNewFailure = failuresIn({ lookups, servers }).some((one) => !knownFailures.includes(one));
  const sinceMs = hasNewFailure ? atMs : last?.sinceMs;
  return {
    atMs,
    sinceMs: (last ? sinceMs : cluster?.facts.startedAtMs) ?? atMs,
    lookups,
    servers,
    ...((last?.hasAnswered || servers.some(({ answers }) => answers)) && { hasAnswered: true }),
    ...(isReconfigured && { isReconfigured }),
  };
};

/** Whether something has begun to fail that is meant to work. A node without DNS is not made to wait a second time. */
const needsConfirmation = (names: NodeNames, last: NodeNames | undefined): boolean => {
  const knownFailures = last ? failuresIn(last) : [];
  const meantToWork = [
    ...names.lookups.flatMap(({ name, wasFound, unit }) => (wasFound || unit ? name : [])),
    ...(names.hasAnswered || names.isReconfigured ? names.servers.map(({ address }) => address) : []),
  ];
  return failuresIn(names).some((one) => meantToWork.includes(one) && !knownFailures.includes(one));
};

const readInFull = async (run: CollectorRun, requests: NameRequests, { last }: State) => {
  // A lookup that only takes long must not pass and fail in turn.
  const seconds = requests.isFailing ? CONFIRMATION.lookupS : LOOKUP_S;
  if (requests.isFailing) await refreshConfigurations(run, last);
  const first = await readOnce(run, wantedNames(run, requests), seconds, last);
  if (first === undefined || !needsConfirmation(first, last)) return first;
  await Promise.all([pause(CONFIRMATION.pauseMs, run.shell.signal), refreshConfigurations(run, first)]);
  return readOnce(run, wantedNames(run, requests), CONFIRMATION.lookupS, last);
};

const readIntervalMs = (
  { lookups, servers }: NodeNames,
  { isFailing }: NameRequests,
  ownNode: string,
): number => {
  if (isFailing) return READ_EVERY_MS.failing;
  const checksDns = lookups.some(
    ({ outcome, isInHostsFile, node }) => outcome === 'found' && !isInHostsFile && node !== ownNode,
  );
  return !checksDns && servers.some(({ answers }) => answers)
    ? READ_EVERY_MS.serversOnly
    : READ_EVERY_MS.quiet;
};

/** Whether the names that have resolved still do, if their check is due. True if ssh fails, which shows nothing. */
const stillResolve = async ({ shell, clock, node }: CollectorRun, state: State): Promise<boolean> => {
  const found = state.last?.lookups.filter(({ outcome }) => outcome === 'found') ?? [];
  // Nearly every node has its own name in /etc/hosts. The next full reading is soon enough for that one.
  const isWorthChecking = found.some((one) => one.node !== node.name || !one.isInHostsFile);
  if (!isWorthChecking || clock.monotonic() - state.checkedMs < CHECK_EVERY_MS) return true;
  state.checkedMs = clock.monotonic();
  const result = await shell.run(
    withKillTimeout(LOOKUP_S, 'getent', 'ahosts', ...found.map(({ name }) => name)),
  );
  return !result.ok || result.exitCode === 0;
};

const isReadingDue = (run: CollectorRun, requests: NameRequests, state: State): boolean => {
  if (wantedNames(run, requests).some(({ name }) => !state.asked.includes(name))) return true;
  if (run.isOnce) return state.readMs === -Infinity;
  const intervalMs = state.last
    ? readIntervalMs(state.last, requests, run.node.name)
    : READ_EVERY_MS.serversOnly;
  return requests.situation !== state.situation || run.clock.monotonic() - state.readMs >= intervalMs;
};

export const namesCollector = defineCollector({
  name: 'names',
  blindSpot: { subject: 'name resolution' },
  // Most runs send no command.
  everyMs: 4000,
  maySlowDown: () => true,
  needsLogs: true,
  // A shared shell gives the commands behind a slow one sessions of their own.
  limits: { isShared: true },
  keepsState: true,
  newState: (): State => ({ asked: [], readMs: -Infinity, checkedMs: -Infinity }),
  read: async (run, state) => {
    const { focus, snapshot, clock } = run;
    // The network and the name servers are not expected to work during a boot or a shutdown.
    if (focus === undefined || snapshot === undefined || !isSystemUp(snapshot)) return state.last;
    const requests = focus.nameRequests();
    if (!isReadingDue(run, requests, state) && (await stillResolve(run, state))) return state.last;
    const asked = wantedNames(run, requests).map(({ name }) => name);
    const names = await readInFull(run, requests, state);
    const nowMs = clock.monotonic();
    Object.assign(state, { asked, situation: requests.situation, readMs: nowMs, checkedMs: nowMs });
    state.last = names ?? state.last;
    return state.last;
  },
});
