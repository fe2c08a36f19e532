/**
 * Decides which of the kinds of lines in the history are new, for the list of what is new, and leaves out the routine
 * among them. Times are on the node's wall clock, ms. Pure.
 */

import { ACCESS_STATUS, reportsFailure, severityOf } from '../../logs/error-line.ts';
import { redactLogLine } from '../../logs/file-lines.ts';
import { ERROR, WARNING } from '../../logs/log-types.ts';
import { messageOf } from '../../logs/message.ts';
import { SSHD_SOURCE } from '../../logs/sshd-faults.ts';
import { type Group, groupsOf } from '../../model/collections.ts';
import type { NewLine } from '../../model/log.ts';
import type { LogLine } from '../../model/observation.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { NEW_NORMAL_MS } from '../baseline.ts';
import { type Bin, SILENCE } from '../episodes.ts';
import { LOGIN_UNITS, type Log, type LogHistory, SUDO_LINE } from './history.ts';
import { episodesIn, isRoutine, type Kind } from './kinds.ts';
import { isDuringStart, STARTUP_MS } from './runs.ts';
import { type DatedKind, unansweredMsOf } from './unanswered-errors.ts';

/** A line is new only if its log is known for at least this long before it, ms. */
const MIN_PAST_MS = 15_000;
/** A kind keeps repeating from `count` lines on, if they have outlasted a start, until `pauses` of its pauses pass. */
const REPEATING = { count: 5, forMs: STARTUP_MS, pauses: 5, minSilenceMs: 30_000 };
/** Lines that differ only in a name are one family: they share this part of their words. It is routine from `size` on. */
const FAMILY = { share: 0.7, size: 2, olderByMs: 30_000 };
/** The limits for the lines of one unit within `burstMs`, for one unit, and for the node. */
const MAX_LINES = { burstMs: 60_000, burst: 6, unit: 18, node: 60 };
/** Larger counts are rounded down to one digit. */
const EXACT_COUNT = 20;

const isFailure = (line: LogLine): boolean => reportsFailure(line) || severityOf(line) <= WARNING;

/** One kind in all logs of a unit and of the other instances of its template. */
type SourceKind = { readonly kinds: Group<Kind>; readonly episodes: readonly Bin[] };

type Candidate = {
  readonly line: LogLine;
  readonly count: number;
  readonly isRepeating: boolean;
  readonly unansweredMs?: number | undefined;
};

const byTime = (one: Candidate, other: Candidate): number => one.line.atMs - other.line.atMs;

const firstMsOf = ({ episodes }: SourceKind): number => episodes[0]?.fromMs ?? Infinity;

/** Comparing every kind with all its siblings is costly, so a result holds until their number changes. */
const familyResults = new WeakMap<Kind, { readonly siblingCount: number; readonly isInFamily: boolean }>();

const isInRoutineFamily = (sourceKind: SourceKind, siblings: readonly SourceKind[]): boolean => {
  const [kind] = sourceKind.kinds;
  const known = familyResults.get(kind);
  if (known?.siblingCount === siblings.length) return known.isInFamily;
  const words = new Set(kind.words);
  const isOlderRelative = (other: SourceKind): boolean =>
    firstMsOf(other) < firstMsOf(sourceKind) - FAMILY.olderByMs &&
    other.kinds[0].words.filter((word) => words.has(word)).length >=
      FAMILY.share * Math.max(kind.words.length, other.kinds[0].words.length);
  const isInFamily = siblings.filter(isOlderRelative).length >= FAMILY.size;
  familyResults.set(kind, { siblingCount: siblings.length, isInFamily });
  return isInFamily;
};

const keepsRepeating = ({ fromMs, toMs, count }: Bin, nowMs: number): boolean => {
  const silenceMs = Math.max(REPEATING.minSilenceMs, (REPEATING.pauses * (toMs - fromMs)) / count);
  return (
    count >= REPEATING.count &&
    toMs - fromMs >= REPEATING.forMs &&
    nowMs - toMs <= Math.min(silenceMs, SILENCE.maxMs)
  );
};

/**
 * An error is new in its latest episode, and so is a line that keeps repeating. Any other line is new only in its first
 * episode, whose count then includes both.
 */
const candidateOf = (sourceKind: SourceKind, siblings: readonly SourceKind[], nowMs: number) => {
  const { kinds, episodes } = sourceKind;
  const [first] = episodes;
  const last = episodes.at(-1);
  if (first === undefined || last === undefined || isRoutine(episodes)) return undefined;
  // All lines of a unit's first run are new, and its steady ones are its work. Of sshd, only the faults are kept.
  // A line that comes once a minute is also missing from the first minutes of a log, only by chance.
  const pauseMs = (last.toMs - last.fromMs) / last.count;
  const neededPastMs = Math.max(MIN_PAST_MS, REPEATING.pauses * pauseMs);
  const hasEarlierLines =
    kinds[0].quote.unit === SSHD_SOURCE ||
    siblings.some((other) => last.fromMs - firstMsOf(other) >= neededPastMs);
  const isRepeating = hasEarlierLines && keepsRepeating(last, nowMs);
  const isLatest = isRepeating || isFailure(kinds[0].quote) || last === first;
  const { fromMs, count } = isLatest ? last : { ...first, count: first.count + last.count };
  const line = kinds.flatMap(({ openings }) => openings).find(({ atMs }) => atMs === fromMs);
  return line && { line, count, isRepeating };
};

const dated = ({ kinds: [kind], episodes }: SourceKind): DatedKind => ({ kind, episodes });

/** Requests are counted elsewhere. */
const isListable = ({ words, quote: { text } }: Kind): boolean =>
  words.length > 0 && !ACCESS_STATUS.test(text) && !SUDO_LINE.test(text);

/** The new kinds in the logs of one source, oldest first. */
const newKindsIn = (history: LogHistory, logs: Group<Log>, nowMs: number): readonly Candidate[] => {
  const logOf = new Map(logs.flatMap((log) => [...log.kinds.values()].map((kind) => [kind, log] as const)));
  const siblings = groupsOf([...logOf.keys()], ({ id }) => id).map((kinds) => ({
    kinds,
    episodes: episodesIn(kinds),
  }));
  const isKnownBefore = (kind: Kind, line: LogLine): boolean => {
    const { isFile = true, knownSinceMs = Infinity } = logOf.get(kind) ?? {};
    const sinceMs = Math.min(knownSinceMs, isFile ? Infinity : history.journalKnownSinceMs);
    return line.atMs - sinceMs >= MIN_PAST_MS || !kind.openings.some(({ atMs }) => atMs === line.atMs);
  };
  const isAnnouncement = ({ line, isRepeating }: Candidate): boolean =>
    !isRepeating && !isFailure(line) && logs.some(({ runEvents }) => isDuringStart(runEvents, line.atMs));
  const datedSiblings = siblings.map(dated);
  return siblings
    .flatMap((sourceKind) => {
      const candidate = candidateOf(sourceKind, siblings, nowMs);
      const isNew =
        candidate !== undefined &&
        nowMs - candidate.line.atMs <= NEW_NORMAL_MS.error &&
        isListable(sourceKind.kinds[0]) &&
        sourceKind.kinds.every((kind) => isKnownBefore(kind, candidate.line)) &&
        !isAnnouncement(candidate) &&
        !isInRoutineFamily(sourceKind, siblings);
      return isNew
        ? { ...candidate, unansweredMs: unansweredMsOf(dated(sourceKind), datedSiblings, nowMs) }
        : [];
    })
    .toSorted(byTime);
};

const isNotable = ({ line, isRepeating }: Candidate): boolean => isRepeating || isFailure(line);

/**
 * Keeps the errors, the repeating lines and the first lines of each burst of one unit. `candidates` are oldest first,
 * and the result has the errors and repeating lines first, and otherwise the newest.
 */
const withShortBursts = (candidates: readonly Candidate[]): readonly Candidate[] => {
  const bursts: Candidate[][] = [];
  for (const candidate of candidates) {
    const burst = bursts.at(-1);
    if (burst?.[0] && candidate.line.atMs - burst[0].line.atMs < MAX_LINES.burstMs) burst.push(candidate);
    else bursts.push([candidate]);
  }
  const kept = bursts.flatMap((burst) =>
    sortByScores(burst, (one) => [one.isRepeating, isFailure(one.line)]).slice(0, MAX_LINES.burst),
  );
  return sortByScores(kept, (one) => [isNotable(one), one.line.atMs]).slice(0, MAX_LINES.unit);
};

const roundedCount = (count: number): number => {
  const step = count <= EXACT_COUNT ? 1 : 10 ** Math.floor(Math.log10(count));
  return Math.floor(count / step) * step;
};

const newLineOf = ({ line, count, isRepeating, unansweredMs }: Candidate): NewLine => ({
  unit: line.unit,
  atMs: line.atMs,
  text: messageOf(redactLogLine(line).text),
  priority: reportsFailure(line) ? Math.min(ERROR, severityOf(line)) : severityOf(line),
  count: roundedCount(count),
  ...(isRepeating && { isRepeating }),
  ...(unansweredMs !== undefined && { unansweredMs }),
  ...(line.file !== undefined && { file: line.file }),
});

/** The new kinds of lines at `nowMs`, oldest first. */
export const newKindsOf = (history: LogHistory, nowMs: number): readonly NewLine[] => {
  // The order decides between lines of the same time, so it must not depend on which log was written last.
  const logs = [...history.logs].toSorted(([one], [other]) => (one < other ? 1 : -1)).map(([, log]) => log);
  const sources = groupsOf(
    logs.filter(({ unit }) => !LOGIN_UNITS.test(unit)),
    ({ unit }) => unit.replace(/@.{0,255}\./u, '@.'),
  );
  const candidates = sources.flatMap((ofSource) =>
    withShortBursts(newKindsIn(history, ofSource, nowMs)).map((candidate, turn) => ({ ...candidate, turn })),
  );
  // The units take turns, so that talkative ones displace only each other's lines.
  return sortByScores(candidates, (one) => [-one.turn, isNotable(one), one.line.atMs])
    .slice(0, MAX_LINES.node)
    .toSorted(byTime)
    .map(newLineOf);
};
