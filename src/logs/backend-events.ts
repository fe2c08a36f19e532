/**
 * Derives the state of HAProxy's backends from its journal entries. HAProxy logs each change of a server once, on
 * stderr and to its `log` targets. Both copies are used: there may be no target, and journald's rate limit drops the
 * copy on stderr together with the requests of a busy site. Each worker process starts with all servers up, unless
 * it restores them from a state file, so the state is kept by worker. Pure.
 */
import { type Backend, FAILOVER_MS, type LoggedDrain, type UnusableServer } from '../model/backends.ts';
import { sanitiseLine, sanitiseMessage } from '../model/text/sanitise.ts';

/** `pid` is the writer according to journald. `atMs` is by our clock. */
export type BalancerEntry = {
  readonly text: string;
  readonly pid: string;
  readonly isSyslog: boolean;
  readonly priority: number;
  readonly atMs: number;
};

/** The syslog priorities of changes of state. Requests are logged with others: info, or err if they have failed. */
export const STATE_PRIORITIES = [0, 1, 5];
/**
 * Longer lines are ignored. HAProxy cuts a line at 1024 bytes, so with a long header a visitor could make a request's
 * line look like a change of state.
 */
const LINE_CHARS = 500;
const NAME_CHARS = 60;
const REASON_CHARS = 120;
const MAX_BACKENDS = 500;
const MAX_SERVERS = 200;
const MAX_WORKERS = 4;
/** A worker takes its servers for usable until it has checked them, so a count must last this long to be usual, ms. */
const SETTLED_MS = 30_000;
/** A server that has gone down this often within `FLAP_WINDOW_MS` is flapping. */
const FAILURES_TO_FLAP = 4;
const FLAP_WINDOW_MS = 180_000;

/**
 * Versions before 2.5 put the day and the time before the process id. "config" marks the lines of a start or reload.
 */
const STDERR_PREFIX = /^\[(?:NOTICE|WARNING|ALERT)\] +(?:\d+\/\d+ )?\((\d+)\) : (?:config : )?/u;
/** "New worker (812) forked", which serves at once, or "Initializing new worker (812)", which awaits `LOADED`. */
const NEW_WORKER = /^(?:(?<isReady>New)|Initializing new) worker (?:#1 )?\((?<pid>\d+)\)(?: forked)?$/u;
const LOADED = 'Loading success.';
const RELOADING = /^(?:Reloading HAProxy|Reexecuting Master process)$/u;
/** With `load-server-state-from-file`, a server stays down across a reload. Its line does not say why. */
const RESTORED = 'is DOWN, changed from server-state';
const NO_SERVER = /^(?:backend|proxy) '?([\w.:-]+)'? has no server available!$/u;
/** Captures the backend, the server and the message of "Server web/app1 is DOWN, …, 0 remaining in queue." */
const SERVER_CHANGE =
  /^(?:Backup )?Server '?([\w.:-]+)\/([\w.:-]+)'? (.+(?: in queue|\)|maintenance|drain mode))\.$/u;
/** With `option log-health-checks`, only this line has the reason. */
const FAILED_CHECK = /^Health check for (?:backup )?server ([\w.:-]+)\/([\w.:-]+) failed(, .+ DOWN)\.$/u;
const USABLE_COUNTS = /\. (\d+) active and (\d+) backup servers /u;

/** The first matching pattern gives the new state of a server. */
const STATE_PATTERNS = [
  [
    'maintenance',
    /^(?:is going DOWN for|was \w+ and now enters|enters drain|is DRAIN|is stopping|remains in)/u,
  ],
  ['down', /^is DOWN/u],
  ['up', /^is UP/u],
] as const;

/** HAProxy repeats "remains in" whenever a drained server goes down or up, and for a drain in a state file. */
const OWN_DRAIN = /^(?:enters drain state\.|remains in forced drain)/u;
/** These lines end a drain, or replace it with a maintenance. */
const END_OF_DRAIN = /\(leaving |(?:for|enters) maintenance/u;

type Server = Omit<UnusableServer, 'state'> & {
  readonly state: (typeof STATE_PATTERNS)[number][0];
  /** The latest failures, oldest first. */
  readonly failures: readonly UnusableServer[];
};

type BackendHistory = {
  readonly servers: Map<string, Server>;
  /** When each drained server was drained, by its name. */
  readonly drainedMs: Map<string, number>;
  /** The number of usable servers; undefined until a line has given it. */
  usable?: number;
  /** When `usable` last changed. */
  changedMs: number;
  /** The highest number of usable servers that has lasted for `SETTLED_MS`. */
  usual: number;
  /** The newest line about a failed check. */
  failedCheck?: { readonly server: string; readonly text: string };
};

type Worker = { readonly backends: Map<string, BackendHistory>; startMs?: number };

/** The state of one run of the unit. `current` and `loading` are process ids of workers. */
export type BalancerLog = { readonly workers: Map<string, Worker>; current?: string; loading?: string };

export const newBalancerLog = (): BalancerLog => ({ workers: new Map() });

/** Whether a line of HAProxy's log reports the state of a server or a backend. The line may be clipped. */
export const isAboutBackend = (text: string): boolean =>
  /(?:^|: )(?:(?:Backup |Health check for (?:backup )?)?server [\w.:-]+\/|\w+ \S+ has no server available)/iu.test(
    text,
  );

const ensureWorker = ({ workers }: BalancerLog, pid: string): Worker =>
  workers.getOrInsertComputed(pid, () => ({ backends: new Map() }));

const ensureHistory = ({ backends, startMs }: Worker, name: string, atMs: number): BackendHistory => {
  const history = backends.get(name) ?? {
    servers: new Map(),
    drainedMs: new Map(),
    changedMs: startMs ?? atMs,
    usual: 0,
  };
  if (backends.size < MAX_BACKENDS) backends.set(name, history);
  return history;
};

const usualCountAt = ({ usable = 0, usual, changedMs }: BackendHistory, atMs: number): number =>
  atMs - changedMs >= SETTLED_MS ? Math.max(usual, usable) : usual;

const setUsable = (history: BackendHistory, usable: number, atMs: number): void => {
  if (usable === history.usable) return;
  history.usual = usualCountAt(history, atMs);
  history.usable = usable;
  history.changedMs = atMs;
};

/**
 * Extracts why a server is unusable from the text after its name. Its own message is left out if a code exists.
 * `declines` means that the server answers but will not serve, as a replica does when it is asked for the primary.
 */
const reasonIn = (text: string): Pick<UnusableServer, 'reason' | 'declines'> => {
  const [, check, code, info] = /, reason: ([\w /-]+)(, code: \d+)?(?:, info: "([^"]*)")?/u.exec(text) ?? [];
  if (check === undefined) {
    const reason =
      /maintenance \(([^)]{1,200})\)/u.exec(text)?.[1] ?? /^is DOWN (via [\w.:/-]*\w)/u.exec(text)?.[1];
    return reason === undefined ? {} : { reason: sanitiseLine(reason, REASON_CHARS) };
  }
  const reason = sanitiseMessage(`${check}${code ?? (info ? `: ${info}` : '')}`, REASON_CHARS);
  // Any failure above the transport layer counts, and not only a wrong status.
  // A check of a database's role over plain TCP times out or gets an invalid response where the role differs.
  return { reason, declines: /^(?:Layer7|External)/u.test(check) };
};

/** Updates the number of usable servers from the line about one server's change. */
const updateUsableCount = (
  history: BackendHistory,
  { text, wasUp, isUp }: Readonly<{ text: string; wasUp: boolean; isUp: boolean }>,
  atMs: number,
): void => {
  const [, active, backup] = USABLE_COUNTS.exec(text) ?? [];
  if (active !== undefined) {
    const usable = Number(active) + Number(backup);
    // The first line about a backend also implies the count before the change.
    history.usable ??= usable + (isUp ? -1 : 1);
    setUsable(history, usable, atMs);
  } else if (isUp && (!wasUp || history.usable === 0)) {
    // The line for the end of a maintenance has no counts.
    setUsable(history, (history.usable ?? 0) + 1, atMs);
  }
};

const changeServer = (history: BackendHistory, name: string, text: string, atMs: number): void => {
  const [state] = STATE_PATTERNS.find(([, pattern]) => pattern.test(text)) ?? [];
  if (state === undefined) return;
  const previous = history.servers.get(name);
  const wasUp = (previous?.state ?? 'up') === 'up';
  updateUsableCount(history, { text, wasUp, isUp: state === 'up' }, atMs);
  if (previous?.state === state || (!previous && history.servers.size >= MAX_SERVERS)) return;
  const checkText = state === 'down' && history.failedCheck?.server === name ? history.failedCheck.text : '';
  const server = { name: sanitiseLine(name, NAME_CHARS), ...reasonIn(text + checkText), sinceMs: atMs };
  const failures = [
    ...(previous?.failures ?? []),
    ...(state === 'down' && wasUp ? [{ ...server, state }] : []),
  ];
  history.servers.set(name, { ...server, state, failures: failures.slice(-FAILURES_TO_FLAP) });
};

/** Tracks drains apart from the state, because a drained server keeps being checked, and may go down and up. */
const changeDrain = ({ drainedMs }: BackendHistory, name: string, text: string, atMs: number): void => {
  if (END_OF_DRAIN.test(text)) drainedMs.delete(name);
  else if (OWN_DRAIN.test(text) && !drainedMs.has(name) && drainedMs.size < MAX_SERVERS)
    drainedMs.set(name, atMs);
};

/** Gives a restored server the state that it had in the previous worker, which may be a maintenance. */
const keepEarlierState = (
  history: BackendHistory,
  previousHistory: BackendHistory | undefined,
  name: string,
  atMs: number,
): void => {
  const server = previousHistory?.servers.get(name);
  if (previousHistory === undefined || server === undefined || server.state === 'up') return;
  if (history.servers.has(name)) history.servers.set(name, server);
  history.usual = usualCountAt(previousHistory, atMs);
};

/** Applies a line about a server or a backend to the state of the worker `pid`. Other lines are ignored. */
const addWorkerLine = (log: BalancerLog, pid: string, text: string, atMs: number): void => {
  const [, emptyBackend] = NO_SERVER.exec(text) ?? [];
  if (emptyBackend !== undefined) {
    setUsable(ensureHistory(ensureWorker(log, pid), emptyBackend, atMs), 0, atMs);
    return;
  }
  const serverChange = SERVER_CHANGE.exec(text);
  const [, backend, server = '', message = ''] = serverChange ?? FAILED_CHECK.exec(text) ?? [];
  if (backend === undefined) return;
  const history = ensureHistory(ensureWorker(log, pid), backend, atMs);
  // Only the text that `FAILED_CHECK` captures begins with a comma.
  const isFailedCheck = message.startsWith(',');
  if (isFailedCheck) history.failedCheck = { server, text: message };
  else changeServer(history, server, message, atMs);
  const previousHistory = log.workers.get(log.current ?? '')?.backends.get(backend);
  // A drain that a state file carries over a reload is still the same drain.
  const keptSinceMs = message.startsWith('remains in') ? previousHistory?.drainedMs.get(server) : undefined;
  if (!isFailedCheck) changeDrain(history, server, message, keptSinceMs ?? atMs);
  if (message.startsWith(RESTORED)) keepEarlierState(history, previousHistory, server, atMs);
};

/**
 * Tracks which worker is loading and which is current, from a line of the master process. Since version 3.1, a new
 * worker is announced before it is known whether its configuration loads. In earlier versions the master loads it, so
 * the worker inherits the states that the master has restored.
 */
const addMasterLine = (log: BalancerLog, master: string, text: string, atMs: number): void => {
  const { pid, isReady } = NEW_WORKER.exec(text)?.groups ?? {};
  if (pid !== undefined) {
    log.loading = pid;
    const worker = ensureWorker(log, pid);
    worker.startMs = atMs;
    const { backends } = worker;
    for (const [name, history] of log.workers.get(master)?.backends ?? [])
      if (!backends.has(name)) backends.set(name, history);
  }
  if (pid !== undefined || RELOADING.test(text)) log.workers.delete(master);
  if (log.loading !== undefined && (isReady || text === LOADED)) log.current = log.loading;
};

/**
 * Adds a journal entry of the unit. A request's line may begin with a visitor's text, so an entry counts only if the
 * whole line has a known form, and it has either a priority that requests do not have or the id of a real process.
 */
export const addBalancerEntry = (log: BalancerLog, entry: BalancerEntry): void => {
  const { text, isSyslog, priority, atMs } = entry;
  if (text.length > LINE_CHARS) return;
  const [prefix = '', pid = ''] = isSyslog ? ['', entry.pid] : (STDERR_PREFIX.exec(text) ?? []);
  // An older journald attributes all lines on stderr to the master process.
  const isGenuine = isSyslog
    ? STATE_PRIORITIES.includes(priority)
    : pid === entry.pid || log.workers.has(pid);
  if (!isGenuine || pid === '') return;
  if (!isSyslog) addMasterLine(log, pid, text.slice(prefix.length), atMs);
  addWorkerLine(log, pid, text.slice(prefix.length), atMs);
  for (const oldPid of [...log.workers.keys()].filter((one) => one !== log.current).slice(0, -MAX_WORKERS))
    log.workers.delete(oldPid);
};

/** The state of a backend; an empty list, for `flatMap`, if it has no problem or its number of servers is unknown. */
const backendAt = (name: string, history: BackendHistory, nowMs: number): Backend | [] => {
  const { usable, changedMs } = history;
  const servers = [...history.servers.values()].toSorted((a, b) => b.sinceMs - a.sinceMs);
  const unusable = servers.flatMap(({ failures: _, state, ...server }) =>
    state === 'up' ? [] : { ...server, state },
  );
  const flapping = servers
    .map(({ failures }) => failures.at(-FAILURES_TO_FLAP))
    .find((first) => first && nowMs - first.sinceMs < FLAP_WINDOW_MS);
  if (usable === undefined || (usable > 0 && unusable.length === 0 && !flapping)) return [];
  return {
    name: sanitiseLine(name, NAME_CHARS),
    usable,
    usual: usualCountAt(history, nowMs),
    unusable,
    ...(usable === 0 && nowMs - changedMs >= FAILOVER_MS && { lostMs: changedMs }),
    ...(flapping && { flapping }),
  };
};

/** The backends of the current worker. If its start was not read, the newest writer counts. */
const currentBackends = ({ workers, current }: BalancerLog): readonly [string, BackendHistory][] => {
  const newest = [...workers.values()].findLast(({ startMs }) => startMs === undefined);
  const worker = current === undefined ? newest : workers.get(current);
  return [...(worker?.backends ?? [])];
};

/** The backends with an unusable or flapping server. */
export const backendsAt = (log: BalancerLog, nowMs: number): readonly Backend[] =>
  currentBackends(log)
    .flatMap(([name, history]) => backendAt(name, history, nowMs))
    .toSorted((a, b) => a.name.localeCompare(b.name));

/** The servers that are drained, without those that only track a drained one. */
export const drainsIn = (log: BalancerLog): readonly Omit<LoggedDrain, 'hosts' | 'ports'>[] =>
  currentBackends(log).flatMap(([backend, { drainedMs }]) =>
    [...drainedMs].map(([name, sinceMs]) => ({
      backend: sanitiseLine(backend, NAME_CHARS),
      name: sanitiseLine(name, NAME_CHARS),
      sinceMs,
    })),
  );
