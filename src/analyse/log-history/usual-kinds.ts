/** Finds the kinds of lines that a unit logs while it is healthy, and at its good starts. They explain no fault. Pure. */

import { redactLogLine } from '../../logs/file-lines.ts';
import { hashOf, kindOf } from '../../logs/line-kind.ts';
import type { LogSample } from '../../model/log.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Span } from '../episodes.ts';
import type { LogHistory } from './history.ts';
import type { Kind } from './kinds.ts';
import { healthOfRuns, type RunHealth } from './runs.ts';

const isInOneOf = (spans: readonly Span[], atMs: number): boolean =>
  spans.some(({ fromMs, toMs }) => atMs >= fromMs && atMs < toMs);

/** The part of a span within limits; nothing if that is empty. */
const within = (span: Span, limits: Span): Span | [] => {
  const part = { fromMs: Math.max(span.fromMs, limits.fromMs), toMs: Math.min(span.toMs, limits.toMs) };
  return part.toMs > part.fromMs ? part : [];
};

/** Only the ends of a bin are known to be the times of lines. */
const wasLoggedIn = ({ bins, outlines }: Kind, spans: readonly Span[]): boolean =>
  [...bins, ...outlines].some(({ fromMs, toMs }) => isInOneOf(spans, fromMs) || isInOneOf(spans, toMs));

/** Whether a run has logged the kind only at its start, and has then worked for a while. */
const wasSurvived = ({ bins }: Kind, { survived }: RunHealth): boolean =>
  survived !== undefined &&
  bins.some(({ fromMs }) => isInOneOf([survived.start], fromMs)) &&
  !bins.some(({ fromMs, toMs }) => toMs >= survived.rest.fromMs && fromMs < survived.rest.toMs);

/** The lines of a file are redacted before they become facts, which may change their words. */
const hashesOf = (kinds: readonly Kind[]): readonly string[] => [
  ...new Set(
    kinds.flatMap(({ id, quote }) => (quote.file ? [id, kindOf(redactLogLine(quote)).id] : id)).map(hashOf),
  ),
];

/**
 * The hashes of the kinds that a unit has logged at a healthy time within `span`, or at any good start before its end.
 * Older lines do not count otherwise, because they may be those of an earlier fault that systemd did not notice.
 * `names` are the unit's own name and its alias.
 */
export const usualKindsOf = (
  { logs }: LogHistory,
  names: readonly [UnitName, UnitName],
  span: Span,
): Pick<LogSample, 'usual' | 'ofGoodStarts'> => {
  const runEvents = logs.get(names[0])?.runEvents ?? [];
  const runs = healthOfRuns(runEvents);
  const healthy = runs.flatMap((run) => within(run.healthy, span));
  // A run that has not failed yet may be the faulty one.
  const goodStarts = runs.flatMap(({ goodStart, hasFailed }) =>
    within(goodStart, { fromMs: -Infinity, toMs: hasFailed ? Infinity : span.toMs }),
  );
  const kinds = [...logs.values()].flatMap((log) =>
    names.includes(log.unit) ? [...log.kinds.values()] : [],
  );
  const startKinds = kinds.filter(
    (kind) => wasLoggedIn(kind, goodStarts) || runs.some((run) => wasSurvived(kind, run)),
  );
  const usual = hashesOf([...kinds.filter((kind) => wasLoggedIn(kind, healthy)), ...startKinds]);
  if (usual.length === 0 && !runEvents.some(({ atMs }) => isInOneOf(healthy, atMs))) return {};
  // Only a known error is told apart by whether good starts have it.
  const ofGoodStarts = hashesOf(startKinds.filter(({ isError }) => isError));
  return { usual, ...(ofGoodStarts.length > 0 && { ofGoodStarts }) };
};
