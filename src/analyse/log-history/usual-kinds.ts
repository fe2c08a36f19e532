/** Finds the kinds of lines that a unit logs while it is healthy, and at its good starts. They explain no fault. Pure. */

import { redactLogLine } from '../../logs/file-lines.ts';
import { hashOf, kindOf } from '../../logs/line-kind.ts';
import type { LogSample } from '../../model/log.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Span } from '../episodes.ts';
import type { LogHistory } from './history.ts';
import type { Kind } from './kinds.ts';
import { healthySpans } from './runs.ts';

const isInOneOf = (spans: readonly Span[], atMs: number): boolean =>
  spans.some(({ fromMs, toMs }) => atMs >= fromMs && atMs < toMs);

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
  const { healthy, goodStarts } = healthySpans(runEvents);
  const kinds = [...logs.values()].flatMap((log) =>
    names.includes(log.unit) ? [...log.kinds.values()] : [],
  );
  const isHealthyAt = (atMs: number): boolean => isInOneOf([span], atMs) && isInOneOf(healthy, atMs);
  const isGoodStartAt = (atMs: number): boolean => atMs < span.toMs && isInOneOf(goodStarts, atMs);
  // Only the ends of a bin are known to be the times of lines.
  const loggedAt = (isWanted: (atMs: number) => boolean): readonly Kind[] =>
    kinds.filter(({ bins, outlines }) =>
      [...bins, ...outlines].some(({ fromMs, toMs }) => isWanted(fromMs) || isWanted(toMs)),
    );
  const startKinds = loggedAt(isGoodStartAt);
  const usual = hashesOf([...loggedAt(isHealthyAt), ...startKinds]);
  if (usual.length === 0 && !runEvents.some(({ atMs }) => isHealthyAt(atMs))) return {};
  // Only a known error is told apart by whether good starts have it.
  const ofGoodStarts = hashesOf(startKinds.filter(({ isError }) => isError));
  return { usual, ...(ofGoodStarts.length > 0 && { ofGoodStarts }) };
};
