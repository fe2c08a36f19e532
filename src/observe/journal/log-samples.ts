/**
 * Collects the logs of units that have a fault: their last lines, and a sample of what they log while they are healthy.
 */

import { LOG_LINES_KEPT } from '../../facts/pushed-events.ts';
import { withContainerRuns } from '../../logs/container-runs.ts';
import { redactLogLine } from '../../logs/file-lines.ts';
import type { JournalRecord } from '../../logs/journal-record.ts';
import { withShortTraces } from '../../logs/records.ts';
import { RELAPSE_WINDOW_MS } from '../../model/incident.ts';
import { withInvocations } from '../../model/invocations.ts';
import type { LogExcerpt } from '../../model/measurement-schema.ts';
import type { NodeUnits, UnitFacts } from '../../model/observation.ts';
import { isFailing, resolveUnitAliases, withWatchedAlias } from '../../model/unit-state.ts';
import { defineCollector } from '../collect/collector.ts';
import { type LogFinderCache, logOwners } from '../files/finder.ts';
import { type FileCursor, readFiles } from '../files/read-lines.ts';
import { unhealthyUnits } from '../systemd/unit-details.ts';
import { runState } from '../systemd/unit-signals.ts';
import { entriesOf, logLinesOf } from './journal-line.ts';
import { type JournalQuery, newestOfEach, queryJournal } from './journal-query.ts';

const MAX_SAMPLED_UNITS = 8;
/** The effects of a fault appear one by one. Where the units log to is looked up only this often, ms. */
const FINDER_KEPT_MS = 60_000;
/** The same runs of the same units are sampled only this often. The feed has their newer lines, ms. */
const SAMPLE_KEPT_MS = 30_000;
const SAMPLE_QUERY = { withinMs: 7 * 86_400_000, lines: 300 };
/** The backlog reads this many more lines than are kept, because a message may precede a long stack trace. */
const TRACE_LINES = 400;

/** The lines of a unit with their times since the boot, oldest first. `records` are newest first. */
export const journalExcerptOf = (
  records: readonly JournalRecord[],
  { unit, id = unit }: Pick<UnitFacts, 'unit' | 'id'>,
  { bootId, monotonicMs }: Pick<NodeUnits, 'bootId' | 'monotonicMs'>,
): LogExcerpt['journal'] => {
  const entries = entriesOf(records.toReversed(), new Set([id]));
  return withInvocations(entries.map(({ line }) => line)).map((line, index) => {
    const { boot, monotonicUs = 0 } = entries[index] ?? {};
    const isThisBoot = monotonicMs !== undefined && boot === bootId?.replaceAll('-', '');
    return { line: { ...line, unit }, uptimeMs: isThisBoot ? monotonicUs / 1000 : undefined };
  });
};

const containerExcerptOf = (
  records: readonly JournalRecord[],
  unit: UnitFacts,
  bootMs: number,
): LogExcerpt['journal'] =>
  withContainerRuns(logLinesOf(records, [unit.unit]), unit).map((line) => ({
    line,
    uptimeMs: line.atMs > bootMs ? line.atMs - bootMs : undefined,
  }));

export const logSamplesCollector = defineCollector({
  name: 'logSamples',
  blindSpot: { subject: 'the logs of failing units' },
  dueAt: ['fault'],
  isOptIn: true,
  priority: 0,
  newState: () => ({
    isSudoRefused: false,
    finder: {} as LogFinderCache,
    finderExpiresMs: 0,
    sampled: { key: '', expiresMs: 0 },
  }),
  read: async ({ shell, node, snapshot, cluster, clock, sudo: allowsSudo, isOnce, ...run }, state) => {
    if (cluster === undefined || snapshot === undefined) return undefined;
    // sudo logs each try, and may send a mail about each refusal.
    const hasCause = cluster.causes.some(({ nodes }) => nodes.includes(node.name));
    const sudo = allowsSudo && !state.isSudoRefused && (!isOnce || hasCause);
    const onProblem: JournalQuery['onProblem'] = ({ kind }) => {
      state.isSudoRefused ||= sudo && kind === 'refused';
    };
    const atMs = clock.now();
    const excerpts: LogExcerpt[] = [];
    const targets = run.focus?.unitsToSample(snapshot).slice(0, MAX_SAMPLED_UNITS) ?? [];
    if (targets.length === 0) return undefined;
    const key = JSON.stringify([sudo, targets.map(({ unit, causeId }) => [runState(unit), causeId])]);
    if (key === state.sampled.key && clock.monotonic() < state.sampled.expiresMs)
      return run.analysis.results.logSamples;
    const fileQuery = { ...SAMPLE_QUERY, units: targets.map(({ unit }) => unit.unit) };
    if (clock.monotonic() >= state.finderExpiresMs)
      Object.assign(state, { finder: {}, finderExpiresMs: clock.monotonic() + FINDER_KEPT_MS });
    const cursor: FileCursor = Object.assign(state.finder, { offsets: undefined });
    const files = await readFiles(shell, logOwners(run.topology, run.units), fileQuery, cursor);
    // Each unit has a query of its own, so that one that floods its log hides no other.
    for (const { unit, onset } of targets) {
      const records = await queryJournal(shell, {
        ...SAMPLE_QUERY,
        units: [unit.id ?? unit.unit],
        sudo,
        onProblem,
      });
      if (records === undefined) break;
      const fileLines = files.entries.flatMap(({ line }) =>
        line.unit === unit.unit ? redactLogLine(line) : [],
      );
      excerpts.push({
        unit: unit.unit,
        journal: unit.container
          ? containerExcerptOf(records, unit, unit.container.bootMs)
          : journalExcerptOf(records, unit, snapshot),
        fileLines,
        onset,
      });
    }
    if (excerpts.length === 0) return undefined;
    if (excerpts.length === targets.length)
      state.sampled = { key, expiresMs: clock.monotonic() + SAMPLE_KEPT_MS };
    const times = {
      atMs: snapshot.atMs,
      uptimeMs: snapshot.monotonicMs ?? 0,
      wallMs: files.nowMs - (atMs - snapshot.atMs),
    };
    return run.analyse({ kind: 'log-excerpts', atMs, snapshot: times, excerpts }).logSamples;
  },
});

/** The units that systemd shows as failing, or has lately restarted after a crash. */
const failingUnits = ({ units = [], monotonicMs = 0 }: Partial<NodeUnits> = {}): readonly string[] =>
  units
    .filter(
      (unit) =>
        isFailing(unit) ||
        (Boolean(unit.restarts) && monotonicMs - (unit.activeExitMs ?? 0) < RELAPSE_WINDOW_MS),
    )
    .map(({ unit }) => unit);

/**
 * Reads the last lines of each failing, unhealthy or late unit, once. A one-shot command has no journal feed, and all
 * units share the backlog of the console's feed, so a unit that logs much may have displaced these lines.
 */
export const backlogCollector = defineCollector({
  name: 'backlog',
  dueAt: ['fault'],
  isDue: (current, previous) => failingUnits(current).some((unit) => !failingUnits(previous).includes(unit)),
  isOptIn: true,
  priority: 1,
  newState: () => new Set<string>(),
  read: async ({ shell, node, snapshot, cluster, sudo, isOnce }, alreadyRead) => {
    if (!isOnce && cluster?.facts.pushed.get(node.name)?.feeds.journal?.state !== 'live') return undefined;
    const steps = cluster?.nodes.get(node.name)?.steps ?? [];
    const lateSteps = steps.flatMap(({ unit, state }) => (state === 'late' ? unit : []));
    const wantedUnits = new Set(
      resolveUnitAliases(snapshot, [
        ...failingUnits(snapshot),
        ...unhealthyUnits(cluster, node.name),
        ...lateSteps,
      ]),
    );
    const units = [...wantedUnits.difference(alreadyRead)];
    if (units.length === 0) return undefined;
    for (const unit of units) alreadyRead.add(unit);
    const lines = LOG_LINES_KEPT * units.length + TRACE_LINES;
    const onProblem: JournalQuery['onProblem'] = (_, hasResponded) => {
      if (!hasResponded) for (const unit of units) alreadyRead.delete(unit);
    };
    const query = (subset: readonly string[]) =>
      queryJournal(shell, { units: subset, lines, boot: 0, sudo, onProblem });
    const logLines = (await newestOfEach(query, units, lines))?.map(({ line }) =>
      withWatchedAlias(snapshot, line),
    );
    return (
      logLines && {
        kind: 'log',
        node: node.name,
        lines: withShortTraces(logLines),
        dropped: 0,
        isBacklog: true,
      }
    );
  },
});
