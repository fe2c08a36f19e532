/**
 * Remembers when systemd has started and stopped a unit, and derives when the unit was healthy. A run is one invocation
 * of the unit. Times are on the node's wall clock, ms.
 */

import { isFailureOfRun, WORKED_MS } from '../../logs/runs.ts';
import { groupsOf } from '../../model/collections.ts';
import type { LogLine } from '../../model/observation.ts';
import type { Span } from '../episodes.ts';

export type RunEvent = Pick<LogLine, 'atMs' | 'invocation'> & {
  /** `running` is the first known line of a run of which systemd has said nothing, such as a container's. */
  readonly kind: 'starting' | 'started' | 'running' | 'finished' | 'stopping' | 'failed';
};

const MAX_EVENTS = 400;
/** A program announces its version and its settings for this long after its start, ms. */
export const STARTUP_MS = 5000;
/** A program may log errors for this long before it exits. A fault of unknown age is searched for this far back. */
export const LEAD_UP_MS = 300_000;
/** A line may come a little before the check that fails, or the stop that systemd logs. */
export const ONSET_MARGIN_MS = 5000;
/** A line may be dated this long before the start of its run, because the time in a file may lack its fraction. */
const EARLY_MS = 1000;
/** A run that has lasted this long after systemd's "Started" had a healthy start. */
const MIN_UPTIME_MS = 2000;

const OPENINGS = [
  ['Starting ', 'starting'],
  ['Started ', 'started'],
  ['Finished ', 'finished'],
  ['Stopping ', 'stopping'],
] as const;

type Run = { readonly events: RunEvent[] };

const isStart = ({ kind }: RunEvent): boolean => kind === 'starting' || kind === 'started';

const timeOf = ({ events }: Run, ...kinds: readonly RunEvent['kind'][]): number | undefined =>
  events.find(({ kind }) => kinds.includes(kind))?.atMs;

/** The node's summary of the journal has no InvocationIDs, so the order of the events counts, too. */
const continues = ({ events }: Run, { kind, invocation }: RunEvent): boolean => {
  const runId = events.find((event) => event.invocation)?.invocation;
  if (runId !== undefined && invocation !== undefined) return runId === invocation;
  if (kind === 'running') return !events.some((event) => ['stopping', 'failed'].includes(event.kind));
  return kind === 'started' ? events.at(-1)?.kind === 'starting' : kind !== 'starting';
};

const runsOf = (events: readonly RunEvent[]): readonly Run[] => {
  const runs: Run[] = [];
  for (const event of events) {
    const run = runs.at(-1);
    if (run && continues(run, event)) run.events.push(event);
    else runs.push({ events: [event] });
  }
  return runs;
};

/** Drops the oldest events. A restart loop is shortened first, so that it does not displace the last good start. */
const shortened = (events: readonly RunEvent[]): readonly RunEvent[] => {
  const runs = runsOf(events);
  const hasFailedEarly = (run: Run | undefined): boolean =>
    run !== undefined && (timeOf(run, 'failed') ?? Infinity) - (run.events[0]?.atMs ?? 0) < WORKED_MS;
  return runs
    .filter((_, index) => ![-1, 0, 1].every((offset) => hasFailedEarly(runs[index + offset])))
    .flatMap((run) => run.events)
    .slice(-MAX_EVENTS / 2);
};

const inserted = (events: readonly RunEvent[], event: RunEvent): readonly RunEvent[] => {
  const all = events.toSpliced(events.findLastIndex(({ atMs }) => atMs <= event.atMs) + 1, 0, event);
  return all.length > MAX_EVENTS ? shortened(all) : all;
};

/** Adds the event that a line of systemd reports, if there is one. A line may be read more than once. */
export const withRunEvent = (events: readonly RunEvent[], line: LogLine): readonly RunEvent[] => {
  const { atMs, invocation, text } = line;
  const kind = isFailureOfRun(line) ? 'failed' : OPENINGS.find(([start]) => text.startsWith(start))?.[1];
  if (kind === undefined) return events;
  const sameIndex = events.findLastIndex((event) => event.atMs === atMs && event.kind === kind);
  if (sameIndex >= 0) return invocation ? events.with(sameIndex, { kind, atMs, invocation }) : events;
  return inserted(events, { kind, atMs, invocation });
};

/** Adds the runs of these lines, oldest first, whose beginning is not known yet. */
export const withRunsOf = (events: readonly RunEvent[], lines: readonly LogLine[]): readonly RunEvent[] =>
  groupsOf(lines, ({ invocation }) => invocation).reduce((all, [{ atMs, invocation }]) => {
    const isKnown = all.some((one) => one.invocation === invocation && (one.atMs <= atMs || isStart(one)));
    return invocation === undefined || isKnown ? all : inserted(all, { kind: 'running', atMs, invocation });
  }, events);

/** The times at which the unit was started, oldest first. */
export const startTimesMs = (events: readonly RunEvent[]): readonly number[] =>
  events.filter(isStart).map(({ atMs }) => atMs);

export const isDuringStart = (events: readonly RunEvent[], lineMs: number): boolean =>
  events.some(
    (event) => isStart(event) && lineMs > event.atMs - EARLY_MS && lineMs - event.atMs < STARTUP_MS,
  );

/** When the unit's last run began; undefined if its start is not known. */
export const lastStartMs = (events: readonly RunEvent[]): number | undefined =>
  runsOf(events).at(-1)?.events.find(isStart)?.atMs;

/** What the times of a run say about its lines. Each span excludes its end, and may be empty. */
export type RunHealth = {
  readonly hasFailed: boolean;
  readonly healthy: Span;
  /** The lines of a start that has succeeded. */
  readonly goodStart: Span;
  /**
   * For a run that has worked and then failed: its first seconds, and the rest. Most programs begin to work only after
   * systemd's "Started", and may have met the error from which they fail at once.
   */
  readonly survived?: { readonly start: Span; readonly rest: Span };
};

/** `span` reaches from the beginning of the run to that of the next. */
const healthOf = (run: Run, { fromMs, toMs }: Span): RunHealth => {
  const until = (untilMs: number): Span => ({ fromMs, toMs: Math.min(untilMs, toMs) });
  const never = until(-Infinity);
  const readyMs = timeOf(run, 'started', 'finished');
  const failedMs = timeOf(run, 'failed');
  const hasFailed = failedMs !== undefined;
  // A start that hangs was never healthy, although its fault is dated from the moment at which it became late.
  if (readyMs === undefined && timeOf(run, 'starting') !== undefined)
    return { hasFailed, healthy: never, goodStart: never };
  const healthy = until(
    hasFailed ? failedMs - LEAD_UP_MS : (timeOf(run, 'stopping') ?? Infinity) - ONSET_MARGIN_MS,
  );
  if (readyMs === undefined || (failedMs ?? Infinity) - readyMs <= MIN_UPTIME_MS)
    return { hasFailed, healthy, goodStart: never };
  const start = until(readyMs + STARTUP_MS);
  if (!hasFailed) return { hasFailed, healthy, goodStart: healthy.toMs > readyMs ? start : until(readyMs) };
  const survived = { start, rest: { fromMs: start.toMs, toMs: failedMs + 1 } };
  return {
    hasFailed,
    healthy,
    goodStart: until(readyMs),
    ...(failedMs - readyMs >= WORKED_MS && { survived }),
  };
};

/** The health of each run, oldest first. */
export const healthOfRuns = (events: readonly RunEvent[]): readonly RunHealth[] => {
  // Nothing speaks against the time before the first known start.
  const isStartKnown = events[0] === undefined || isStart(events[0]);
  const runs = [...(isStartKnown ? [{ events: [] }] : []), ...runsOf(events)];
  const beginningsMs = runs.map(({ events: [first] }, index): number => {
    const previousEndMs = runs[index - 1]?.events.at(-1)?.atMs ?? -Infinity;
    return index === 0 || !first ? -Infinity : Math.max(first.atMs - EARLY_MS, previousEndMs + 1);
  });
  return runs.map((run, index) =>
    healthOf(run, { fromMs: beginningsMs[index] ?? 0, toMs: beginningsMs[index + 1] ?? Infinity }),
  );
};
