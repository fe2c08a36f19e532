/**
 * Reads the lines of a unit from the facts, without the kinds that are usual for it. The history of each node decides
 * which kinds those are (analyse/log-samples.ts), and a kind that is usual on one node is usual on all. Pure.
 */

import { withBacklog } from '../facts/pushed-events.ts';
import type { ClusterFacts } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import type { LogSample } from '../model/log.ts';
import type { LogLine } from '../model/observation.ts';
import type { UnitName } from '../model/topology.ts';
import { unitIn } from '../model/unit-state.ts';
import { createEchoFilter } from './console-requests.ts';
import { withContainerRuns } from './container-runs.ts';
import { isRemarkOfSystemd, severityOf, statesReason } from './error-line.ts';
import { knownRecord } from './known-errors.ts';
import { hashOf, kindOf, templateOf } from './line-kind.ts';
import { ERROR } from './log-types.ts';
import { filterRecords, type LogRecord, recordsOf } from './records.ts';

export type LogFacts = Pick<ClusterFacts, 'pushed' | 'logSamples' | 'units'>;

export const sampleOn = (facts: LogFacts, node: NodeName, unit: UnitName): LogSample | undefined =>
  facts.logSamples.get(node)?.find((sample) => sample.unit === unit);

type UsualKinds = Pick<LogSample, 'usual' | 'ofGoodStarts'>;

/** The lines of the feed are judged again at each evaluation. */
const hashesByLine = new WeakMap<LogLine, readonly string[]>();

/** The hash of a record's kind, and that of its whole text, which the recordings of earlier releases have. */
const hashesOf = (record: LogRecord): readonly string[] => {
  const hashes = (): readonly string[] => [kindOf(record).id, templateOf(record.text)].map(hashOf);
  const [line, nextLine] = record.lines;
  return line && !nextLine ? hashesByLine.getOrInsertComputed(line, hashes) : hashes();
};

/**
 * Removes the usual records of the unit's processes. A known error stays, because a unit that has survived it before
 * may fail from it this time, unless good starts have it too and its run has a new error.
 */
export const withoutUsual = (
  lines: readonly LogLine[],
  samples: readonly UsualKinds[],
): readonly LogLine[] => {
  const usual = new Set(samples.flatMap((sample) => sample.usual ?? []));
  const ofGoodStarts = new Set(samples.flatMap((sample) => sample.ofGoodStarts ?? []));
  const isIn = (hashes: ReadonlySet<string>, record: LogRecord): boolean =>
    record.from === 'unit' && hashes.size > 0 && hashesOf(record).some((hash) => hashes.has(hash));
  const isNewError = (record: LogRecord): boolean =>
    record.from === 'unit' &&
    !isIn(usual, record) &&
    !isRemarkOfSystemd(record) &&
    (kindOf(record).isError || statesReason(record.text));
  let runsWithNewError: ReadonlySet<string | undefined> | undefined;
  return filterRecords(lines, (record) => {
    if (!isIn(usual, record)) return true;
    if (knownRecord([record]) === undefined) return false;
    if (!isIn(ofGoodStarts, record)) return true;
    runsWithNewError ??= new Set(
      recordsOf(lines).flatMap((one) => (isNewError(one) ? [one.invocation] : [])),
    );
    return !runsWithNewError.has(record.invocation);
  });
};

/** `isCompared` is true if the unit's usual lines are known, and have been removed. */
export type NewLines = { readonly lines: readonly LogLine[]; readonly isCompared: boolean };

const comparedWithAllNodes = (lines: readonly LogLine[], facts: LogFacts, unit: UnitName): NewLines => {
  const samples = [...facts.logSamples.keys()].flatMap((node) => sampleOn(facts, node, unit) ?? []);
  return { lines: withoutUsual(lines, samples), isCompared: samples.some(({ usual }) => usual) };
};

/** The newest lines of a unit without the usual ones, from the feed and from the unit's sample. */
export const newLinesOn = (facts: LogFacts, node: NodeName, unit: UnitName): NewLines => {
  const streamedLines = facts.pushed.get(node)?.logs.get(unit) ?? [];
  const sampledLines = sampleOn(facts, node, unit)?.lines ?? [];
  const fileLines = sampledLines.filter(({ file }) => file);
  const mergedLines = [...new Set([...withBacklog(streamedLines, sampledLines), ...fileLines])];
  if (fileLines.length > 0) mergedLines.sort((one, other) => one.atMs - other.atMs);
  const lines = withContainerRuns(mergedLines, unitIn(facts.units.get(node), unit));
  return comparedWithAllNodes(createEchoFilter()(lines), facts, unit);
};

/**
 * The new records of a unit that still runs, around the beginning of its fault at `sinceMs`. If its usual lines are
 * unknown, they count only if they all are one and the same error, because any of several might be usual.
 */
export const newRecordsAt = (
  facts: LogFacts,
  node: NodeName,
  unit: UnitName,
  sinceMs: number,
): readonly LogRecord[] => {
  const sample = sampleOn(facts, node, unit);
  if (sample === undefined || sample.atMs < sinceMs) return [];
  const { lines, isCompared } = comparedWithAllNodes(sample.lines, facts, unit);
  const records = recordsOf(lines).filter((record) => record.from === 'unit' && !isRemarkOfSystemd(record));
  const isOneError =
    new Set(records.map((record) => kindOf(record).id)).size === 1 &&
    records.every((record) => severityOf(record) <= ERROR);
  return isCompared || isOneError ? records : [];
};
