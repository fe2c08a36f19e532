/** Remembers when the lines of each kind were logged, in bounded memory. Times are on the node's wall clock, ms. */

import { kindOf, type LineKind } from '../../logs/line-kind.ts';
import type { LineEpisode } from '../../model/measurement-schema.ts';
import type { LogLine } from '../../model/observation.ts';
import { addEvents, type Bin, countOf, SILENCE } from '../episodes.ts';

/** An episode is a series of lines of one kind without a pause of this length, ms. */
export const EPISODE_PAUSE_MS = 300_000;
const MAX_EPISODES = 4;
/** A shorter silence never replaces the quote of a kind, ms. */
const MIN_QUOTE_MS = 30_000;
/** A kind is routine if it has had more episodes than this. */
const RARE_EPISODES = 2;

export type Kind = LineKind & {
  /** The times of the lines that were read one by one. */
  bins: Bin[];
  /** The newest episodes of which only the ends and the count are known. They may overlap the bins. */
  outlines: readonly Bin[];
  /** The first lines of the newest episodes, oldest first. */
  openings: readonly LogLine[];
  /** The line that represents the bins. It stays while the kind recurs, so that the screen does not flicker. */
  quote: LogLine;
};

/** The kinds of one log by their ids, the least recently logged first. */
export type Kinds = Map<string, Kind>;

/** A full log gives up its `dropped` rarest kinds, apart from the `recent` ones, which need time to repeat. */
const CAPACITY = { kinds: 400, recent: 100, dropped: 100 };

export const lastMsOf = ({ bins }: { readonly bins: readonly Bin[] }): number =>
  bins.at(-1)?.toMs ?? -Infinity;

const newKind = (kind: LineKind, quote: LogLine): Kind => ({
  ...kind,
  bins: [],
  outlines: [],
  openings: [],
  quote,
});

/** Joins the spans that belong to one episode. `countOverlap` gives the count of two spans that overlap. */
const joined = (spans: readonly Bin[], countOverlap: (one: number, other: number) => number): Bin[] => {
  const episodes: Bin[] = [];
  for (const span of spans.toSorted((one, other) => one.fromMs - other.fromMs)) {
    const last = episodes.at(-1);
    if (last === undefined || span.fromMs - last.toMs >= EPISODE_PAUSE_MS) episodes.push(span);
    else {
      const count = span.fromMs > last.toMs ? last.count + span.count : countOverlap(last.count, span.count);
      episodes.splice(-1, 1, { fromMs: last.fromMs, toMs: Math.max(last.toMs, span.toMs), count });
    }
  }
  return episodes;
};

const sum = (one: number, other: number): number => one + other;

/** The episodes of a kind, oldest first. An outline and the bins that it overlaps are two readings of the same lines. */
const episodesOf = ({ bins, outlines }: Kind): readonly Bin[] =>
  joined([...outlines, ...joined(bins, sum)], Math.max);

/** The episodes of one kind in several logs, oldest first. */
export const episodesIn = (kinds: readonly Kind[]): readonly Bin[] => joined(kinds.flatMap(episodesOf), sum);

export const isRoutine = (episodes: readonly Bin[]): boolean => episodes.length > RARE_EPISODES;

/** Notes a line that may begin an episode, and returns whether it does. */
const noteOpening = (kind: Kind, line: LogLine): boolean => {
  const isContinuedBy = ({ fromMs, toMs }: Bin): boolean =>
    line.atMs >= fromMs && line.atMs - toMs < EPISODE_PAUSE_MS;
  if (kind.bins.findLast(isContinuedBy) || kind.outlines.some(isContinuedBy)) return false;
  const others = kind.openings.filter(({ atMs }) => Math.abs(atMs - line.atMs) >= EPISODE_PAUSE_MS);
  kind.openings = [...others, line].toSorted((one, other) => one.atMs - other.atMs).slice(-MAX_EPISODES);
  return true;
};

/** Whether a line after this silence begins anew: the silence is long, or longer than all earlier lines took. */
const isFreshStart = (kind: Kind, silentMs: number): boolean => {
  const earlierSpanMs = lastMsOf(kind) - (kind.bins[0]?.fromMs ?? 0);
  return silentMs > Math.min(SILENCE.maxMs, Math.max(MIN_QUOTE_MS, earlierSpanMs));
};

/** Counts a line, and returns whether it begins an episode. */
export const countLine = (kind: Kind, line: LogLine): boolean => {
  const isOpening = noteOpening(kind, line);
  const silentMs = line.atMs - lastMsOf(kind);
  if (isFreshStart(kind, silentMs) || (silentMs >= 0 && line.invocation !== kind.quote.invocation))
    kind.quote = line;
  addEvents(kind.bins, line.atMs);
  return isOpening;
};

/** Adds an episode that the node has summarised, and returns whether it is a further one. */
export const addOutline = (kind: Kind, { line, count, lastMs }: LineEpisode): boolean => {
  const isOpening = noteOpening(kind, line);
  const outline = { fromMs: line.atMs, toMs: lastMs, count };
  kind.outlines = joined([...kind.outlines, outline], Math.max).slice(-MAX_EPISODES);
  return isOpening;
};

/** Reduces the bins to outlines, so that the same lines can be counted again. */
export const reduceToOutlines = (kind: Kind): void => {
  kind.outlines = episodesOf(kind).slice(-MAX_EPISODES);
  kind.bins = [];
};

/** Adds the bins of a kind to the kind of its first words. Otherwise an old error with many endings would seem new. */
const foldIntoStem = (kinds: Kinds, { stemId, words, isError, bins, quote }: Kind): void => {
  const stem = kinds.getOrInsertComputed(stemId, () =>
    newKind({ id: stemId, stemId, words, isError }, quote),
  );
  for (const { fromMs, toMs, count } of bins) {
    addEvents(stem.bins, fromMs, Math.ceil(count / 2));
    if (count > 1) addEvents(stem.bins, toMs, Math.floor(count / 2));
  }
};

const dropRareKinds = (kinds: Kinds): void => {
  const all = [...kinds.values()];
  const byStem = Map.groupBy(all, ({ stemId }) => stemId);
  const rarest = all
    .slice(0, -CAPACITY.recent)
    .map((kind) => ({ kind, count: countOf(kind.bins) + countOf(kind.outlines) }))
    .toSorted((one, other) => one.count - other.count)
    .slice(0, CAPACITY.dropped);
  for (const { kind } of rarest) kinds.delete(kind.id);
  for (const { kind } of rarest)
    if (kind.bins.length > 0 && byStem.get(kind.stemId)?.length !== 1) foldIntoStem(kinds, kind);
};

/** Returns the kind of a line, which becomes the most recently logged one. */
export const touchKind = (kinds: Kinds, line: LogLine): Kind => {
  if (kinds.size >= CAPACITY.kinds) dropRareKinds(kinds);
  const lineKind = kindOf(line);
  const kind = kinds.get(lineKind.id) ?? newKind(lineKind, line);
  kinds.delete(kind.id);
  kinds.set(kind.id, kind);
  return kind;
};
