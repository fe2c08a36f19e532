/**
 * Finds the lines that `known/` gives a meaning in the logs of a node, and derives the faults and the history of a
 * replica from the newest line of each pattern. A line may be added twice, and older lines after newer ones.
 */

import { redactLogLine } from '../logs/file-lines.ts';
import { type KnownLines, type LineRules, patternsOf, type ReplicaLog } from '../model/known-lines.ts';
import type { Measurement, MeasurementOf } from '../model/measurement-schema.ts';
import type { LogLine } from '../model/observation.ts';
import { sanitiseLine } from '../model/text/sanitise.ts';
import { serviceByUnit } from '../model/topology/graph.ts';
import type { UnitName } from '../model/topology.ts';
import type { InternalFault } from '../model/unit-internals.ts';
import { elapsedOnNode, isUp, resolveUnitAliases } from '../model/unit-state.ts';
import type { AnalysisContext } from './context.ts';

const DEFAULT_LASTS_MS = 600_000;
/** A log may have only whole seconds, and the offset of its node's clock is not exact, ms. */
const START_TOLERANCE_MS = 2000;
const LINE_CHARS = 1000;
const CAPTURE_CHARS = 80;

/** The newest line of a pattern. `order` decides between lines with the same time. */
type Match = {
  readonly line: LogLine;
  readonly capture: string | undefined;
  readonly order: number;
  /** For a fault: the time of the first line of its present episode, on the node's wall clock. */
  readonly firstMs: number;
};
type Matches = Map<string, Match>;

export type KnownLineHistory = { readonly matchesByUnit: Map<UnitName, Matches>; count: number };

export const newKnownLineHistory = (): KnownLineHistory => ({ matchesByUnit: new Map(), count: 0 });

type FaultRule = NonNullable<LineRules['faults']>[number];

const isLater = (match: Match | undefined, other: Match | undefined): boolean =>
  match !== undefined &&
  (other === undefined || (match.line.atMs - other.line.atMs || match.order - other.order) > 0);

/** Whether the fault of a rule is over at `nodeMs`, a time on the node's wall clock. */
const hasEnded = ({ has, until, lasts }: FaultRule, matches: Matches, nodeMs: number): boolean => {
  const match = matches.get(has);
  const lastsMs = lasts ?? (until === undefined ? DEFAULT_LASTS_MS : Infinity);
  const end = until === undefined ? undefined : matches.get(until);
  return match === undefined || isLater(end, match) || nodeMs - match.line.atMs > lastsMs;
};

const addUnitLines = (
  history: KnownLineHistory,
  unit: UnitName,
  rules: LineRules,
  lines: readonly LogLine[],
): void => {
  const matches = history.matchesByUnit.get(unit) ?? new Map<string, Match>();
  history.matchesByUnit.set(unit, matches);
  const excluded = rules.excludes === undefined ? undefined : new RegExp(rules.excludes, 'u');
  const patterns = patternsOf(rules).map((source) => ({ source, expression: new RegExp(source, 'u') }));
  for (const line of lines) {
    const text = line.text.slice(0, LINE_CHARS);
    for (const { source, expression } of patterns) {
      const result = expression.exec(text);
      const previous = matches.get(source);
      if (result === null || excluded?.test(text) || line.atMs < (previous?.line.atMs ?? 0)) continue;
      const rule = rules.faults?.find(({ has }) => has === source);
      const continues = previous && rule && !hasEnded(rule, matches, line.atMs);
      history.count += 1;
      matches.set(source, {
        line,
        capture: result[1] && sanitiseLine(result[1], CAPTURE_CHARS),
        order: history.count,
        firstMs: continues ? previous.firstMs : line.atMs,
      });
    }
  }
};

/** Notes the known lines of any measurement that has lines. */
export const addKnownLines = (
  history: KnownLineHistory,
  measurement: Measurement,
  { topology, snapshot }: AnalysisContext,
): void => {
  if (!('lines' in measurement) || topology === undefined) return;
  for (const [name, lines] of Map.groupBy(measurement.lines, ({ unit }) => unit)) {
    const [unit = name] = resolveUnitAliases(snapshot, [name]);
    const rules = serviceByUnit(topology, unit)?.logLines;
    if (rules !== undefined) addUnitLines(history, unit, rules, lines);
  }
};

/** The present run of a unit. `skewMs` is how far the node's wall clock is ahead of ours. */
type Run = { readonly startMs: number; readonly nowMs: number; readonly skewMs: number };

const isOfRun = (match: Match | undefined, { startMs, skewMs }: Run): match is Match =>
  match !== undefined && match.line.atMs - skewMs >= startMs - START_TOLERANCE_MS;

const faultOf = (rule: FaultRule, matches: Matches, run: Run): InternalFault | readonly [] => {
  const { has, until: _until, untilTitle: _untilTitle, lasts: _lasts, ...fault } = rule;
  const match = matches.get(has);
  if (!isOfRun(match, run) || hasEnded(rule, matches, run.nowMs + run.skewMs)) return [];
  const sinceMs = match.firstMs - run.skewMs;
  return { ...fault, sinceMs, log: redactLogLine(match.line).text };
};

const replicaLogOf = (rules: NonNullable<LineRules['replica']>, matches: Matches, run: Run): ReplicaLog => {
  const newest = (name: keyof typeof rules): Match | undefined => matches.get(rules[name]);
  const [begins, promoted, streams, upstream] = [
    newest('begins'),
    newest('promoted'),
    newest('streams'),
    newest('upstream'),
  ];
  const recovery = isLater(newest('restores'), begins) ? newest('restores') : begins;
  // The start of the replica may have been rotated out of the log long ago.
  const hasFollowed = isLater(newest('follows'), begins) && recovery === begins;
  const host = isLater(upstream, streams) && isLater(upstream, begins) ? upstream?.capture : undefined;
  const isPromoted = promoted !== undefined && hasFollowed && isLater(promoted, newest('follows'));
  return {
    ...(isPromoted && {
      promotion: { atMs: promoted.line.atMs - run.skewMs, ...(host && { upstream: host }) },
    }),
    ...(recovery && { recoveredAtMs: recovery.line.atMs - run.skewMs }),
    ...(streams?.capture && { streamStart: streams.capture }),
    ...(isOfRun(begins, run) && { isComplete: true }),
    ...(isOfRun(newest('paused'), run) && { wasPaused: true }),
    ...(newest('delay')?.capture && { isDelayed: true }),
  };
};

/** What the known lines say about each running unit. `known` is absent if they say nothing. */
export const analyseKnownLines = (
  { matchesByUnit }: KnownLineHistory,
  { atMs: nowMs, skewMs }: MeasurementOf<'logs-read'>,
  { topology, snapshot }: AnalysisContext,
): { readonly known?: readonly KnownLines[] } => {
  if (topology === undefined || snapshot === undefined) return {};
  const known = snapshot.units.filter(isUp).flatMap(({ unit, invocation, inactiveExitMs }) => {
    const rules = serviceByUnit(topology, unit)?.logLines;
    const matches = matchesByUnit.get(unit);
    if (rules === undefined || !matches?.size) return [];
    const startMs = nowMs - (elapsedOnNode(snapshot, inactiveExitMs, nowMs) ?? Infinity);
    const run = { startMs, nowMs, skewMs };
    const faults = (rules.faults ?? []).flatMap((rule) => faultOf(rule, matches, run));
    const replica = rules.replica && replicaLogOf(rules.replica, matches, run);
    return { unit, ...(invocation && { invocation }), faults, ...(replica && { replica }) };
  });
  return known.length === 0 ? {} : { known };
};
