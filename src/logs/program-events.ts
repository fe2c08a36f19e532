/**
 * Derives the state of programs from the log of their manager: supervisord, pm2, Docker or podman. Their control
 * sockets are closed to an account without root, but each logs when a program starts and ends. Pure.
 */
import type { Program } from '../model/inside.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';

/**
 * - `stop`: somebody has asked for a stop, so the next `exit` is no failure.
 * - `finish`: the program has ended as expected.
 * - `exit`: the program has ended, and nothing says that this was expected.
 * - `reset`: the manager has restarted, and knows none of the earlier programs.
 */
type EventKind = 'start' | 'stop' | 'finish' | 'exit' | 'give-up' | 'unhealthy' | 'reset';

const supervisord = (text: string) => new RegExp(`^[\\d-]{10} [\\d:,]{12} [A-Z]{4} ${text}`, 'u');
const pm2 = (text: string) => new RegExp(`^[\\dT:-]{19}: PM2 log: ${text}`, 'u');
/** A reload gives the old process an id such as `_old_0`, which this pattern leaves out. */
const PM2_APP = 'App \\[(?<name>[^\\]]+):\\d+\\]';
/** The matched line consists of the id of systemd's message and the unit that it is about. */
const scope = (ids: string) => new RegExp(`^(?:${ids})\\w+ docker-(?<container>[0-9a-f]{12})`, 'u');
/** The matched line consists of the event, the container's id and name, its health, exit code and labels. */
const podman = (event: string, state = '') =>
  new RegExp(`^(?:${event}) (?<container>[0-9a-f]{12})\\w* (?<name>\\S+) ${state}`, 'u');

/** The first matching pattern gives a line's event. An event that names no program is about the previous event's. */
const EVENT_RULES = {
  supervisord: [
    ['reset', supervisord('supervisord started with pid')],
    ['start', supervisord("spawned: '(?<name>[^']+)'")],
    ['stop', supervisord('stopped: (?<name>\\S+)')],
    ['exit', supervisord('exited: (?<name>\\S+) \\((?<end>[^;]+); not expected')],
    ['finish', supervisord('exited: (?<name>\\S+)')],
    ['give-up', supervisord('gave up: (?<name>\\S+)')],
  ],
  pm2: [
    ['reset', pm2('--- New PM2 Daemon started')],
    ['start', pm2(`${PM2_APP} starting in`)],
    ['stop', pm2('Stopping app:(?<name>.+) id:\\d')],
    ['finish', pm2(`${PM2_APP} exited with code \\[0\\] via signal \\[SIGINT\\]`)],
    ['exit', pm2(`${PM2_APP} exited with (?:code \\[0\\] via )?(?<end>\\w+ \\[\\w+\\])`)],
    ['give-up', pm2('Script .+ had too many unstable restarts')],
  ],
  docker: [
    ['reset', /^7d4958e8\w+ docker\.service$/u],
    ['start', scope('39f53479')],
    ['exit', scope('7ad2d189|d9b373ed')],
  ],
  podman: [
    ['unhealthy', podman('health_status', 'unhealthy')],
    ['start', podman('start|health_status')],
    ['finish', podman('remove|died', ' 0? ')],
    ['exit', podman('died', ' (?<end>\\d+)')],
  ],
} satisfies Record<string, readonly (readonly [EventKind, RegExp])[]>;

export type Manager = keyof typeof EVENT_RULES;

const LINE_CHARS = 4000;
const NAME_CHARS = 60;

/** This many failures within `CRASH_WINDOW_MS` are a crash loop. */
const CRASHES_TO_LOOP = 3;
const CRASH_WINDOW_MS = 600_000;
/** A crash loop is over after twice its usual interval without a failure, but not before this time, ms. */
const STABLE_MS = 30_000;
/** A program that is not started again within this time stays down, ms. */
const RESTART_MS = 15_000;
/** Docker's restart policy counts a container that has run for this long as started successfully, ms. */
const STARTED_MS = 10_000;
const MAX_PROGRAMS = 200;

/** The state of one program, accumulated from its events. Times are by our clock, ms. */
type History = Pick<Program, 'name' | 'container' | 'unit' | 'end'> & {
  readonly last: EventKind;
  /** When the kind of the newest event changed to `last`. */
  readonly sinceMs: number;
  /** The times of the latest failures, oldest first, and of the first one of their series. */
  readonly crashesMs: readonly number[];
  readonly firstCrashMs?: number;
  /** How long the last complete run took. */
  readonly runMs?: number;
};

/** The programs of one manager by their names or ids, the one with the newest event last. */
export type ProgramHistories = Map<string, History>;

/** Adds the event in a line of the manager's log, if it has one. `atMs` is the line's time by our clock. */
export const addLine = (histories: ProgramHistories, manager: Manager, line: string, atMs: number) => {
  const text = line.slice(0, LINE_CHARS);
  const [kind, pattern] = EVENT_RULES[manager].find(([, one]) => one.test(text)) ?? [];
  const { name, container, end } = pattern?.exec(text)?.groups ?? {};
  if (kind === 'reset') histories.clear();
  const key = container ?? name ?? [...histories.keys()].at(-1);
  if (kind === undefined || key === undefined) return;
  const before = histories.get(key);
  const last = before?.last === 'stop' && kind !== 'start' ? 'stop' : kind;
  // Whoever starts a program after a stop or a give-up has probably repaired it.
  const earlier = last === 'stop' || last === 'give-up' ? [] : (before?.crashesMs ?? []);
  const recent = earlier.filter((ms) => atMs - ms < CRASH_WINDOW_MS);
  const exit = end?.replace(/[[\]]/gu, '').replace(/^\d/u, 'exit status $&');
  histories.delete(key);
  histories.set(key, {
    name: sanitiseLine(name ?? key, NAME_CHARS),
    container,
    unit: /"PODMAN_SYSTEMD_UNIT":"([^"]+)"/u.exec(text)?.[1],
    end: last === 'stop' ? undefined : exit ? sanitiseLine(exit, NAME_CHARS) : before?.end,
    last,
    sinceMs: before?.last === last ? before.sinceMs : atMs,
    crashesMs: last === 'exit' ? [...recent, atMs].slice(-CRASHES_TO_LOOP) : recent,
    runMs: last === 'exit' && before?.last === 'start' ? atMs - before.sinceMs : before?.runMs,
    firstCrashMs: recent.length > 0 ? before?.firstCrashMs : atMs,
  });
  for (const oldest of [...histories.keys()].slice(0, -MAX_PROGRAMS)) histories.delete(oldest);
};

const isCrashing = ({ crashesMs }: History, nowMs: number): boolean => {
  const [firstMs = 0, lastMs = 0] = [crashesMs[0], crashesMs.at(-1)];
  const intervalMs = (lastMs - firstMs) / (CRASHES_TO_LOOP - 1);
  return crashesMs.length === CRASHES_TO_LOOP && nowMs - lastMs < Math.max(STABLE_MS, 2 * intervalMs);
};

const stateOf = (history: History, nowMs: number): Pick<Program, 'state' | 'sinceMs'> | undefined => {
  const { last, sinceMs, container, end, runMs = 0 } = history;
  if (last === 'give-up') return { state: 'failed', sinceMs };
  // Docker logs no exit code, so only a short run shows a crash.
  const mayBeByDesign = end === undefined && runMs >= STARTED_MS;
  if (isCrashing(history, nowMs))
    return { state: mayBeByDesign ? 'cycling' : 'crashing', sinceMs: history.firstCrashMs };
  if (last === 'unhealthy') return { state: last, sinceMs };
  if (last === 'finish') return undefined;
  if (last === 'start' || nowMs - sinceMs < RESTART_MS) return { state: 'running' };
  // A container may be meant to run only once.
  return { state: last === 'exit' && container === undefined ? 'failed' : 'stopped', sinceMs };
};

/** The state of each program at `nowMs`. Programs that have ended as expected are left out. */
export const programsAt = (histories: ProgramHistories, nowMs: number): readonly Program[] =>
  [...histories.values()].flatMap((history) => {
    const { name, container, unit, end } = history;
    const found = stateOf(history, nowMs);
    return found ? { name, container, unit, ...found, ...(found.state !== 'running' && { end }) } : [];
  });
