/**
 * Collects the status that programs put into their process titles, which every account may read. PostgreSQL shows its
 * role and its lock waits there. The rules come from `known/`. A title may hold a client's address, so only the results
 * of the rules, and the addresses of replicas, leave this file.
 *
 * A fault rule matches if some title matches its pattern `has`, some title matches `with` (the companion), and none
 * matches `excludes`. A rule with `blocks` also needs evidence of harm. The first rule that has matched for
 * `LASTING_MS`, or for its `afterSeconds`, gives the unit's fault.
 */

import { pause } from '../../lib/pause.ts';
import { cgroupUnitOf } from '../../model/containers.ts';
import type { LineRules } from '../../model/known-lines.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { InternalFault, TitleReading, TitleRules } from '../../model/unit-internals.ts';
import { isUp } from '../../model/unit-state.ts';
import { defineCollector } from '../collect/collector.ts';
import { linesOf } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { positionsIn, readReplayProcess } from './title-positions.ts';

/** A rule must hold for this long, ms. Most lock waits are far shorter, and a standby reconnects every 5 s. */
const LASTING_MS = 10_000;
/** The time between two readings while no rule matches, and while one does, ms. */
const IDLE_INTERVAL_MS = 10_000;
const MATCHED_INTERVAL_MS = 2000;
const TITLE_CHARS = 300;
const CAPTURE_CHARS = 40;

/** Lists the processes to which the rules apply. */
export const titlesCommand = (watchedUnits: readonly { rules: Pick<TitleRules, 'program'> }[]) => {
  const programs = new Set(watchedUnits.map(({ rules }) => rules.program));
  return ['ps', '-ww', '-o', 'pid,etimes,unit:100,args', '-C', [...programs].join(',')];
};

type Process = {
  readonly pid: string;
  readonly seconds: number;
  readonly unit: string;
  readonly title: string;
};

/**
 * Parses the output of `titlesCommand`. Leaves out processes younger than a second, because a refused standby briefly
 * has a WAL receiver at each attempt.
 */
const parseProcesses = (stdout: string): readonly Process[] =>
  linesOf(stdout).flatMap((line) => {
    const [columns, pid = '', seconds, unit = ''] =
      /^ *(\d{1,9}) +([1-9]\d{0,11}) (\S{1,100}) +/u.exec(line) ?? [];
    return columns
      ? {
          pid,
          seconds: Number(seconds),
          unit,
          title: line.slice(columns.length, columns.length + TITLE_CHARS).trimEnd(),
        }
      : [];
  });

const matchTitles = (processes: readonly Process[], source: string) => {
  const pattern = new RegExp(source, 'u');
  return processes.flatMap(({ pid, title }) => {
    const match = pattern.exec(title);
    return match ? { pid, capture: sanitiseLine(match[1] ?? '', CAPTURE_CHARS) } : [];
  });
};

type State = {
  /** Since when each process has matched each pattern without a break, by our clock, ms. */
  matchedSince: ReadonlyMap<string, number>;
  readings: readonly TitleReading[];
  /** The invocation ids of the units at the last reading, and when the next reading is due, monotonic ms. */
  invocations: string;
  dueMs: number;
};

type WatchedUnit = {
  readonly unit: UnitFacts;
  readonly rules: TitleRules;
  /** The rules for its log, whose faults a title may end. */
  readonly lineRules: LineRules | undefined;
  /** Slow requests are traced to the unit. */
  readonly delaysRequests: boolean;
};

/** The WAL segment that the server last archived, and the one that a replica waits for. */
const segmentsIn = (processes: readonly Process[], { archive }: TitleRules) => {
  const [written, awaited] = archive
    ? [archive.written, archive.awaited].map((pattern) => matchTitles(processes, pattern)[0])
    : [];
  return {
    ...(written && { writtenSegment: written.capture }),
    ...(awaited && { awaitedSegment: awaited.capture }),
  };
};

/** Two readings of the start of one process differ by less than this, ms. */
const START_JITTER_MS = 5000;

/** Dates the server's promotion. The earlier result is kept where it fits, so that an unchanged reading stays equal. */
const promotionIn = (
  processes: readonly Process[],
  { primary }: TitleRules,
  previous: TitleReading | undefined,
  nowMs: number,
): Pick<TitleReading, 'primarySinceMs'> => {
  const process = processes.find((one) => primary !== undefined && matchTitles([one], primary).length > 0);
  if (process === undefined) return {};
  const sinceMs = nowMs - 1000 * process.seconds;
  const { primarySinceMs = sinceMs } = previous ?? {};
  return { primarySinceMs: Math.abs(primarySinceMs - sinceMs) < START_JITTER_MS ? primarySinceMs : sinceMs };
};

/** A process whose title matches a pattern. `capture` is the pattern's first group. */
type TimedMatch = { readonly pid: string; readonly capture: string; readonly sinceMs: number };

/** The fault rules that match now. `track` returns the matches of a pattern, the longest-lasting first. */
const matchFaultRules = (
  { rules, delaysRequests }: WatchedUnit,
  processes: readonly Process[],
  track: (pattern: string) => readonly TimedMatch[],
) =>
  rules.faults.flatMap(
    ({
      has: pattern,
      with: companionPattern,
      excludes: excludingPattern,
      blocks,
      afterSeconds,
      ...fault
    }) => {
      if (excludingPattern !== undefined && matchTitles(processes, excludingPattern).length > 0) return [];
      const [match, secondMatch] = track(pattern);
      if (match === undefined) return [];
      const companion = companionPattern === undefined ? match : track(companionPattern)[0];
      // Slow requests always prove harm. With `blocks: 'anybody'`, so does a second matching process.
      const isHarmful =
        blocks === undefined || delaysRequests || (blocks === 'anybody' && secondMatch !== undefined);
      if (companion === undefined || !isHarmful) return [];
      const lastingMs = afterSeconds === undefined ? LASTING_MS : 1000 * afterSeconds;
      return { fault, match, companion, lastingMs, sinceMs: Math.max(match.sinceMs, companion.sinceMs) };
    },
  );

/** The first fault whose rule has matched for long enough, with the placeholders in its text filled in. */
const lastingFault = (
  candidates: ReturnType<typeof matchFaultRules>,
  previousFault: InternalFault | undefined,
  nowMs: number,
): InternalFault | undefined => {
  // A known fault continues while sessions time out and others take their place.
  const candidate = candidates.find(({ fault, sinceMs, lastingMs }) =>
    fault.kind === previousFault?.kind ? nowMs > sinceMs : nowMs - sinceMs >= lastingMs,
  );
  if (candidate === undefined) return undefined;
  const { fault, match, companion, sinceMs } = candidate;
  return {
    ...fault,
    message: fault.message
      .replace('{match}', () => match.capture)
      .replace('{other}', () => companion.capture)
      .replace('{pid}', companion.pid),
    sinceMs: fault.kind === previousFault?.kind ? previousFault.sinceMs : sinceMs,
  };
};

const endedFaultsIn = (processes: readonly Process[], rules: LineRules | undefined): readonly string[] =>
  (rules?.faults ?? []).flatMap(({ kind, untilTitle }) =>
    untilTitle !== undefined && matchTitles(processes, untilTitle).length > 0 ? kind : [],
  );

/** Whether a replica has a backlog that is too recent to show if its replay moves. */
const hasNewBacklog = ({ positions }: TitleReading, nowMs: number): boolean =>
  nowMs - (positions?.replay?.backlog?.atMs ?? -Infinity) < LASTING_MS;

/** Adds the state of the replaying process to the readings with a backlog that has lasted. */
const withReplayProcesses = (
  shell: NodeShell,
  watchedUnits: readonly WatchedUnit[],
  allProcesses: readonly Process[],
  readings: readonly TitleReading[],
): Promise<readonly TitleReading[]> =>
  Promise.all(
    readings.map(async (reading, index) => {
      const { positions } = reading;
      const { unit, rules } = watchedUnits[index] ?? {};
      if (!positions?.replay?.backlog || hasNewBacklog(reading, positions.atMs) || !unit || !rules?.positions)
        return reading;
      const processes = allProcesses.filter((process) => process.unit === cgroupUnitOf(unit));
      const process = await readReplayProcess(shell, processes, rules.positions);
      return process ? { ...reading, positions: { ...positions, process } } : reading;
    }),
  );

/**
 * Updates `state` from one listing. `isMatched`: a rule matches now. `pendingMs`: for each match or backlog that is too
 * recent to count yet, the time for which it must last.
 */
const applyRules = (
  watchedUnits: readonly WatchedUnit[],
  allProcesses: readonly Process[],
  state: State,
  nowMs: number,
) => {
  const matchedSince = new Map<string, number>();
  const results = watchedUnits.map((watchedUnit) => {
    const { rules } = watchedUnit;
    const { unit, invocation } = watchedUnit.unit;
    const processes = allProcesses.filter((process) => process.unit === cgroupUnitOf(watchedUnit.unit));
    const previous = state.readings.find(
      (reading) => reading.unit === unit && reading.invocation === invocation,
    );
    const segments = segmentsIn(processes, rules);
    const track = (pattern: string): readonly TimedMatch[] =>
      matchTitles(processes, pattern)
        .map((match) => {
          // A replica that moves on to the next segment makes progress, so its matches begin anew.
          const key = `${invocation} ${match.pid} ${pattern} ${segments.awaitedSegment}`;
          const sinceMs = state.matchedSince.get(key) ?? nowMs;
          matchedSince.set(key, sinceMs);
          return { ...match, sinceMs };
        })
        .toSorted((a, b) => a.sinceMs - b.sinceMs);
    const candidates = matchFaultRules(watchedUnit, processes, track);
    const fault = lastingFault(candidates, previous?.fault, nowMs);
    const role = rules.roles?.find(({ has }) => matchTitles(processes, has).length > 0)?.role;
    const promotion = promotionIn(processes, rules, previous, nowMs);
    const positions = rules.positions && positionsIn(processes, rules.positions, previous?.positions, nowMs);
    const endedFaults = endedFaultsIn(processes, watchedUnit.lineRules);
    const reading = {
      unit,
      invocation,
      ...segments,
      ...promotion,
      ...(positions && { positions }),
      ...(endedFaults.length > 0 && { endedFaults }),
      ...(role && { role }),
      ...(fault && { fault }),
    };
    // A warning may stand for weeks, and its end is not urgent.
    const isMatched = candidates.some((candidate) => !(candidate.fault.warning && fault));
    const pendingMs = candidates
      .filter((candidate) => fault === undefined || (fault.warning && !candidate.fault.warning))
      .map(({ lastingMs }) => lastingMs);
    return { reading, isMatched, pendingMs };
  });
  state.matchedSince = matchedSince;
  state.readings = results.map(({ reading }) => reading);
  return {
    isMatched: results.some(({ isMatched }) => isMatched),
    pendingMs: results.flatMap(({ pendingMs, reading }) =>
      hasNewBacklog(reading, nowMs) ? [...pendingMs, LASTING_MS] : pendingMs,
    ),
  };
};

export const titlesCollector = defineCollector({
  name: 'titles',
  blindSpot: { subject: 'roles and lock waits', hides: 'faults' },
  // Most runs send no command.
  everyMs: MATCHED_INTERVAL_MS,
  // A match counts only after `LASTING_MS`, so slower polling would report a lock wait too late.
  maySlowDown: ({ readings }) => readings.length === 0,
  isDue: (_, previous) => previous === undefined,
  // The risk of an action depends on which member is the primary now.
  dueAt: ['plan', 'send'],
  maxWaitMs: 5000,
  keepsState: true,
  newState: (): State => ({ matchedSince: new Map(), readings: [], invocations: '', dueMs: 0 }),
  read: async ({ shell, clock, cluster, focus, node, topology, snapshot, plans, isOnce }, state) => {
    const watchedUnits = (snapshot?.units ?? []).filter(isUp).flatMap((unit) => {
      const { titles: rules, logLines: lineRules } = serviceByUnit(topology, unit.unit) ?? {};
      const delaysRequests = focus?.delaysRequests(unit) === true;
      return rules ? { unit, rules, lineRules, delaysRequests } : [];
    });
    // An empty result means that nothing is to be watched, which is known only with a snapshot and services.
    if (watchedUnits.length === 0) return snapshot && topology.services.length > 0 ? [] : undefined;
    const invocations = watchedUnits.map(({ unit }) => unit.invocation).join();
    const hasNewInvocation = invocations !== state.invocations;
    if (!hasNewInvocation && !plans?.length && clock.monotonic() < state.dueMs) return state.readings;
    const isFirstReading = !cluster?.facts.titles.get(node.name)?.length;
    const startMs = clock.monotonic();
    // A console can leave a longer rule to its later readings, but a one-shot command has no others.
    const isWorthWaiting = (lastingMs: number): boolean =>
      (isOnce === true || lastingMs <= LASTING_MS) &&
      clock.monotonic() - startMs <= lastingMs + MATCHED_INTERVAL_MS;
    for (;;) {
      const result = await shell.run(titlesCommand(watchedUnits), { isShared: true });
      if (!result.ok) return undefined;
      const processes = parseProcesses(result.stdout);
      const { isMatched, pendingMs } = applyRules(watchedUnits, processes, state, clock.now());
      state.readings = await withReplayProcesses(shell, watchedUnits, processes, state.readings);
      state.invocations = invocations;
      // The processes of a new run may be too young to show its role.
      state.dueMs = isMatched || hasNewInvocation ? 0 : clock.monotonic() + IDLE_INTERVAL_MS;
      // A title has no timestamp, so the first reading is repeated until each match ends or has lasted long enough.
      if (!isFirstReading || !pendingMs.some(isWorthWaiting) || shell.signal.aborted) return state.readings;
      await pause(MATCHED_INTERVAL_MS / 2, shell.signal);
    }
  },
});
