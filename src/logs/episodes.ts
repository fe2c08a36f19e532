/**
 * Finds unusual episodes of events. A bounded histogram records when the events of one kind occurred, and the rate of
 * the current episode is compared with that of the past. All times are in ms on one clock.
 */

export type Span = { readonly fromMs: number; readonly toMs: number };

export type Bin = Span & { readonly count: number };

/** Since when the source is known, and the spans since then that were not read. */
export type Coverage = { readonly fromMs: number; readonly unread: readonly Span[] };

/** Events that follow each other without a long pause. */
export type Episode = Bin & {
  readonly perMinute: number;
  /** The episode has ended after a silence of this length. */
  readonly silenceMs: number;
  /** False if the past is too short to show that the rate is unusual. */
  readonly isNew: boolean;
};

const BIN_MS = 1000;
const MAX_BINS = 48;
/** The newest bins are never merged, because the usual pause is computed from them. */
const EXACT_BINS = 8;
/** The minimum that counts as repeating. The errors around one restart are over sooner. */
const REPEATS = { bins: 4, orEvents: 30, forMs: 12_000 };
/** An episode ends after this many of its usual pauses, within these limits. */
export const SILENCE = { pauses: 5, minMs: 10_000, maxMs: 180_000 };
/** An episode is new if its rate is this many times that of the past. */
const NEW_FACTOR = 5;
/** Only episodes older than this show that bursts are usual. More recent ones may belong to the current fault. */
const HABIT_MS = 900_000;
/** An episode that has lasted this long is the normal state. */
export const PAST_MS = 86_400_000;

export const countOf = (bins: readonly Bin[]): number => bins.reduce((sum, { count }) => sum + count, 0);

/** How much of a span was read, ms. Only there does the absence of events mean anything. */
const readMs = ({ fromMs, toMs }: Span, unread: readonly Span[]): number =>
  unread.reduce(
    (left, gap) => left - Math.max(0, Math.min(toMs, gap.toMs) - Math.max(fromMs, gap.fromMs)),
    toMs - fromMs,
  );

/** The length of the pause after each bin but the last. */
const pausesOf = (bins: readonly Bin[], unread: readonly Span[] = []): readonly number[] =>
  bins.slice(1).map(({ fromMs }, at) => readMs({ fromMs: bins[at]?.toMs ?? fromMs, toMs: fromMs }, unread));

const mergeWithNext = (bins: Bin[], at: number): void => {
  const [one, next] = bins.slice(at);
  if (one && next) bins.splice(at, 2, { fromMs: one.fromMs, toMs: next.toMs, count: one.count + next.count });
};

/**
 * Adds `count` events at `atMs`, which must not be before the last event. The bins are a streaming histogram (Ben-Haim
 * and Tom-Tov, 2010): when it is full, its two closest bins are merged.
 */
export const addEvents = (bins: Bin[], atMs: number, count = 1): void => {
  const last = bins.at(-1);
  bins.push({ fromMs: atMs, toMs: atMs, count });
  if (last !== undefined && atMs - last.fromMs < BIN_MS) mergeWithNext(bins, bins.length - 2);
  if (bins.length <= MAX_BINS) return;
  const pauses = pausesOf(bins.slice(0, -EXACT_BINS));
  mergeWithNext(bins, pauses.indexOf(Math.min(...pauses)));
};

/** The silence that ends an episode with these pauses. Bursts that keep coming count as one episode. */
const silenceMsOf = (pauses: readonly number[]): number => {
  const recent = pauses.slice(1 - EXACT_BINS).toSorted((one, other) => one - other);
  const usualMs = Math.max(SILENCE.minMs, SILENCE.pauses * (recent[Math.floor(recent.length / 2)] ?? 0));
  const breaks = pauses.filter((ms) => ms > usualMs).slice(1 - REPEATS.bins);
  const isBursty = breaks.length === REPEATS.bins - 1 && Math.max(...breaks) < SILENCE.maxMs;
  return Math.min(SILENCE.maxMs, isBursty ? 2 * Math.max(...breaks) : usualMs);
};

/**
 * The episode that is going on at `nowMs`. Undefined if the events do not repeat, or if their past shows that they are
 * usual. With `needsMany`, a few events do not count as repeating, however regular they are.
 */
export const unusualEpisode = (
  bins: readonly Bin[],
  { fromMs: knownSinceMs, unread }: Coverage,
  nowMs: number,
  needsMany = false,
): Episode | undefined => {
  const pauses = pausesOf(bins, unread);
  const silenceMs = silenceMsOf(pauses);
  const current = bins.slice(pauses.findLastIndex((ms) => ms > silenceMs) + 1);
  const [fromMs, toMs, count] = [current[0]?.fromMs ?? 0, current.at(-1)?.toMs ?? 0, countOf(current)];
  const isFrequent = count >= REPEATS.orEvents || (current.length >= REPEATS.bins && !needsMany);
  if (!isFrequent || toMs - fromMs < REPEATS.forMs || nowMs - toMs > silenceMs) return undefined;

  const perMs = (count - 1) / Math.max(1, readMs({ fromMs, toMs }, unread));
  const earlierCount = countOf(bins) - count;
  const earlierEnds = bins.filter((_, at) => (pauses[at] ?? 0) > silenceMs);
  const oldEnds = earlierEnds.filter((end) => fromMs - end.toMs > HABIT_MS);
  // Occasional events form clusters by chance, and some sources have regular bursts.
  const isUsual =
    (earlierEnds.length > 1 && count < Math.min(REPEATS.orEvents, 3 * earlierCount)) ||
    (oldEnds.length > 1 && count <= earlierCount);
  const countAtThisRate = perMs * readMs({ fromMs: knownSinceMs, toMs: fromMs }, unread);
  const isNew = countAtThisRate >= NEW_FACTOR * (earlierCount + 1);
  if (isUsual || nowMs - fromMs >= PAST_MS || (!isNew && earlierCount > 0)) return undefined;
  return { fromMs, toMs, count, perMinute: perMs * 60_000, silenceMs, isNew };
};
