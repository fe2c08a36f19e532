/**
 * Sorts the kinds of lines of one log into flows, for lost-success.ts. A flow is a set of kinds with one outcome that
 * are counted together, because a name or a size in a line splits one message into many kinds. Pure.
 */

import { templateOf } from '../logs/line-kind.ts';
import { type Outcome, outcomeOf } from '../logs/line-outcome.ts';
import { messageOf } from '../logs/message.ts';
import { isContainer } from '../model/containers.ts';
import type { LogLine } from '../model/observation.ts';
import type { Bin, Coverage, Span } from './episodes.ts';
import { firstMsOf, lastMsOf } from './line-rates.ts';

/** One kind of line of a log: when it was logged, the line that represents it, and whether it reports a failure. */
export type LoggedKind = {
  readonly bins: readonly Bin[];
  readonly line: LogLine;
  readonly isError: boolean;
  /** The parts of the kind, if it stands for several that begin with the same words. */
  readonly kinds?: readonly { readonly bins: readonly Bin[]; readonly quote: LogLine }[];
};

export type Flow = {
  readonly outcome: Outcome;
  readonly kinds: readonly LoggedKind[];
  /** Those of all its kinds, in no order. */
  readonly bins: readonly Bin[];
};

/** A log as flows. Its times are on a clock that stands still during the spans that were not read. */
export type FlowLog = {
  /** The flows that may stand for work that was done. */
  readonly results: readonly Flow[];
  readonly failures: readonly Flow[];
  readonly chatter: readonly Flow[];
  /** From the beginning of the known past until the time up to which all lines have surely arrived. */
  readonly known: Span;
  /** Converts a time back to the node's wall clock. */
  readonly wallMsOf: (ms: number) => number;
};

/** How late lines may arrive, ms. On a quiet node, files and containers are read only now and then. */
const DELAY_MS = { journal: 2000, file: 20_000, container: 60_000 };

const delayMsOf = ({ line }: LoggedKind): number => {
  if (isContainer(line.unit)) return DELAY_MS.container;
  return line.file === undefined ? DELAY_MS.journal : DELAY_MS.file;
};

export const isFailure = (outcome: Outcome): boolean => ['error', 'setback', 'refusal'].includes(outcome);

type Family = { readonly outcome: Outcome; readonly key: string; readonly isError: boolean };

/** Every log is judged every few seconds, but the line that represents a kind seldom changes. */
const families = new WeakMap<LogLine, Family>();

/** All lines of success are one family. Other lines belong together if they begin with the same word. */
export const familyOf = ({ line, isError }: LoggedKind): Family => {
  const known = families.get(line);
  if (known?.isError === isError) return known;
  const outcome = outcomeOf(line, isError);
  const [firstWord] = outcome === 'success' ? [] : templateOf(messageOf(line.text)).split(' ', 1);
  const family = { outcome, key: `${outcome} ${firstWord}`, isError };
  families.set(line, family);
  return family;
};

/** Takes apart the kinds whose lines begin alike, but end with different outcomes: `status=sent`, `status=bounced`. */
export const byOutcome = (kinds: readonly LoggedKind[]): readonly LoggedKind[] =>
  kinds.flatMap((kind) => {
    if (kind.isError || kind.kinds === undefined || kind.kinds.length === 1) return kind;
    const parts = kind.kinds.map(({ bins, quote }) => ({ bins, line: quote, isError: false }));
    return parts.every((part) => familyOf(part).outcome === familyOf(kind).outcome) ? kind : parts;
  });

export const binsOf = (parts: readonly { readonly bins: readonly Bin[] }[]): readonly Bin[] =>
  parts.flatMap(({ bins }) => bins);

export const flowOf = (outcome: Outcome, kinds: readonly LoggedKind[]): Flow => ({
  outcome,
  kinds,
  bins: binsOf(kinds),
});

/** The spans in order, without their overlaps. */
const disjoint = (spans: readonly Span[]): readonly Span[] => {
  let endMs = -Infinity;
  return spans
    .toSorted((one, other) => one.fromMs - other.fromMs)
    .flatMap(({ fromMs, toMs }) => {
      const rest = { fromMs: Math.max(fromMs, endMs), toMs };
      endMs = Math.max(endMs, toMs);
      return rest.toMs > rest.fromMs ? rest : [];
    });
};

/** `kinds` must not be empty. `past` is undefined while only the recent lines have been read. */
export const flowLogOf = (
  kinds: readonly LoggedKind[],
  past: Coverage | undefined,
  nowMs: number,
): FlowLog => {
  const unread = disjoint(past?.unread ?? []);
  const readMsOf = (ms: number): number =>
    unread.reduce((rest, { fromMs, toMs }) => rest - Math.max(0, Math.min(ms, toMs) - fromMs), ms);
  const wallMsOf = (ms: number): number =>
    unread.reduce((wallMs, { fromMs, toMs }) => (wallMs >= fromMs ? wallMs + toMs - fromMs : wallMs), ms);
  const onReadClock = (kind: LoggedKind): LoggedKind => ({
    ...kind,
    bins: kind.bins.map(({ fromMs, toMs, count }) => ({
      fromMs: readMsOf(fromMs),
      toMs: readMsOf(toMs),
      count,
    })),
  });
  const byFamily = Map.groupBy(
    unread.length > 0 ? kinds.map(onReadClock) : kinds,
    (kind) => familyOf(kind).key,
  );
  const flows = [...byFamily.values()].flatMap((members) =>
    members[0] ? flowOf(familyOf(members[0]).outcome, members) : [],
  );
  const arrivedMs = readMsOf(nowMs) - Math.max(...kinds.map(delayMsOf));
  return {
    results: flows.filter(({ outcome }) => outcome === 'success' || outcome === 'neutral'),
    failures: flows.filter(({ outcome }) => isFailure(outcome)),
    chatter: flows.filter(({ outcome }) => outcome === 'chatter'),
    known: {
      fromMs: Math.min(readMsOf(past?.fromMs ?? nowMs), ...flows.map(({ bins }) => firstMsOf(bins))),
      toMs: Math.max(arrivedMs, ...flows.map(({ bins }) => lastMsOf(bins))),
    },
    wallMsOf,
  };
};
