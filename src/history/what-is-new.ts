/**
 * Chooses the events for the list of what is new, which the pane, `status` and reports show. In an incident, the list
 * begins shortly before the onset. On a quiet day, it has the latest entries. The list claims no connection between its
 * entries. Pure.
 */

import { logErrors } from '../diagnose/detectors/log-errors.ts';
import { isAgeUnknown } from '../diagnose/reasons/cause-text.ts';
import { mutingWindow } from '../diagnose/signals/log-errors.ts';
import { templateOf } from '../logs/line-kind.ts';
import { ERROR, WARNING } from '../logs/log-types.ts';
import type { Cluster, ClusterEvent } from '../model/cluster.ts';
import { groupsOf } from '../model/collections.ts';
import type { NodeName } from '../model/inventory.ts';
import { activeIncidentOf } from '../model/lookup.ts';
import { sortByScores } from '../model/sort-by-scores.ts';
import { EVIDENCE_LEAD_MS, type EvidenceEvent, evidenceEvents, isEvidence } from './evidence-events.ts';
import { BURST_MS, isMutedLine, isNodeEvent, type NodeEvent, nodeEvents } from './node-events.ts';

export type NewsEntry = {
  readonly event: NodeEvent | EvidenceEvent;
  /** When it happened, which may be before the console noticed it. */
  readonly atMs: number;
  readonly nodes: readonly NodeName[];
  /** The service, unit or account; empty for a node or the cluster as a whole. */
  readonly source: string;
  readonly text: string;
  /** How often it has happened. */
  readonly count: number;
  readonly severity: 'error' | 'warning' | 'info';
};

/** The list begins this long before the onset, or before a fault of unknown age was first seen, ms. */
const LEAD_MS = { dated: EVIDENCE_LEAD_MS, undated: 3_600_000 };
/** A program logs the reason for a fault at most this long before the console notices the fault, ms. */
const LOG_LEAD_MS = 45_000;
const QUIET_DAY_MS = 86_400_000;
/** A source gets further rows only when every other source has got this many. */
const ROWS_PER_ROUND = 2;
/** What programs did earlier than `LOG_LEAD_MS` before the onset gets at most this many rows. */
const EARLY_ROWS = 4;
/** A state that gives way to an observed fault within this time was only a step towards it, ms. */
const PASSING_MS = 5000;
/** Texts that are cut at different lengths are compared only if this much is left of both. */
const ALIKE_CHARS = 20;

const severityOfLine = (priority = Infinity): NewsEntry['severity'] => {
  if (priority <= ERROR) return 'error';
  return priority === WARNING ? 'warning' : 'info';
};

const nodeEntry = (event: NodeEvent): NewsEntry => {
  const { nodes, source = '', line } = event.report;
  const { atMs, reason: text } = event;
  return {
    event,
    atMs,
    nodes,
    source,
    text,
    count: line?.count ?? 1,
    severity: severityOfLine(line?.priority),
  };
};

const evidenceEntry = (event: EvidenceEvent): NewsEntry => {
  const { sinceMs: atMs, nodes, source = '', label } = event.evidence;
  const text = label === 'guess' ? `guess: ${event.reason}` : event.reason;
  const severity = event.to === 'down' || label === 'log' ? 'error' : 'warning';
  return { event, atMs, nodes, source, text, count: 1, severity };
};

/** The time at which the present problem began, and from which on events may belong to it; undefined if there is none. */
export const newsWindowOf = (cluster: Cluster) => {
  const { findings, facts } = cluster;
  const [first] = findings.filter(({ role, verdict }) => role !== 'notice' && verdict !== 'unknown');
  const incident = activeIncidentOf(cluster);
  const onsetMs = incident?.beganMs ?? first?.sinceMs;
  if (onsetMs === undefined) return undefined;
  const isUndated = first !== undefined && isAgeUnknown(first, facts);
  // The evidence for an earlier cause of the same incident stays in the list.
  const firstMs = Math.min(onsetMs, incident?.id ?? onsetMs);
  return { onsetMs, fromMs: firstMs - (isUndated ? LEAD_MS.undated : LEAD_MS.dated) };
};

const quoteOf = ({ event }: NewsEntry): string | undefined =>
  isEvidence(event) ? event.evidence.quote : event.report.line && event.reason;

type Templates = { readonly text: string; readonly quote: string | undefined };

/** Each entry is compared with many others. */
const templatesByEntry = new WeakMap<NewsEntry, Templates>();

const templatesOf = (entry: NewsEntry): Templates => {
  const quote = quoteOf(entry);
  const templates = templatesByEntry.get(entry) ?? {
    text: templateOf(entry.text),
    quote: quote && templateOf(quote),
  };
  templatesByEntry.set(entry, templates);
  return templates;
};

/** Whether the templates are equal as far as the shorter one goes. */
const beginAlike = (one: string, other: string): boolean =>
  Math.min(one.length, other.length) < ALIKE_CHARS
    ? one === other
    : one.startsWith(other) || other.startsWith(one);

const hasSpreadTo = (entry: NewsEntry, other: NewsEntry): boolean =>
  other.nodes.length > entry.nodes.length && entry.nodes.every((node) => other.nodes.includes(node));

/** Whether `other` is a later and better description of the same finding, which has no log line. */
const isRefinedBy = (entry: NewsEntry, other: NewsEntry): boolean => {
  if (!isEvidence(entry.event) || !isEvidence(other.event)) return false;
  const [{ id }, { id: otherId, label }] = [entry.event.evidence, other.event.evidence];
  // A finding gets its log line a moment after it has begun.
  if (otherId !== id && otherId.startsWith(id)) return true;
  if (other.source !== entry.source) return false;
  if (hasSpreadTo(entry, other) && templatesOf(entry).text === templatesOf(other).text) return true;
  if (other.text.length > entry.text.length && beginAlike(templatesOf(entry).text, templatesOf(other).text))
    return true;
  // A unit that fails passes through several states.
  const isSoonAfter = other.event.seq > entry.event.seq && other.event.atMs - entry.event.atMs < PASSING_MS;
  return label === 'cause' && isSoonAfter && `${other.nodes}` === `${entry.nodes}`;
};

/** Whether `other` says the same as `entry`, and more. */
const isCoveredBy = (entry: NewsEntry, other: NewsEntry): boolean => {
  const { event } = entry;
  // An anomaly of new errors adds nothing to those errors.
  if (isEvidence(event) && event.evidence.id.startsWith(`${logErrors.kind} `))
    return other.source === entry.source && quoteOf(other) !== undefined;
  const isClue = isEvidence(event) && ['log', 'change'].includes(event.evidence.label);
  const [quote, otherQuote] = [templatesOf(entry).quote, templatesOf(other).quote];
  if (quote === undefined) {
    if (!isClue) return isRefinedBy(entry, other);
    const isChange = isNodeEvent(other.event) && other.event.report.unit === undefined;
    const sharesNode = other.nodes.some((node) => entry.nodes.includes(node));
    return isChange && sharesNode && Math.abs(other.atMs - entry.atMs) <= BURST_MS;
  }
  if (otherQuote === undefined || !beginAlike(quote, otherQuote)) return false;
  if (isEvidence(event) && isEvidence(other.event) && !isClue)
    return hasSpreadTo(entry, other) && other.source === entry.source;
  // A finding says what the line means, and the line has the exact time and the count that a clue lacks.
  const isFinding = isEvidence(other.event) && other.event.evidence.label !== 'log';
  return isClue ? isFinding || isNodeEvent(other.event) : isFinding && isNodeEvent(event);
};

const repetitionsIn = (entries: readonly NewsEntry[], textOf: (text: string) => string) =>
  groupsOf(
    entries.toSorted((one, other) => one.atMs - other.atMs),
    ({ source, nodes, text }) => `${source} ${nodes} ${textOf(text)}`,
  );

const withoutRepetitions = (entries: readonly NewsEntry[]): readonly NewsEntry[] => {
  const { evidence: allEvidence = [], reports: allReports = [] } = Object.groupBy(entries, ({ event }) =>
    isEvidence(event) ? 'evidence' : 'reports',
  );
  // Several findings may describe one observation in the same words.
  const evidence = repetitionsIn(allEvidence, templateOf).map(([first]) => first);
  // Of a command that is run again and again, the last run is listed.
  const reports = repetitionsIn(allReports, String).map((runs) => ({
    ...(runs.at(-1) ?? runs[0]),
    count: runs.reduce((sum, { count }) => sum + count, 0),
  }));
  const isNotCoveredBy = (others: readonly NewsEntry[]) => (entry: NewsEntry) =>
    !others.some((other) => other !== entry && isCoveredBy(entry, other));
  return [
    ...evidence.filter(isNotCoveredBy([...evidence, ...reports])),
    ...reports.filter(isNotCoveredBy(evidence)),
  ];
};

/** Whether the event is a new kind of log line that is still logged again and again. It counts like an error. */
export const isRepeatingLine = (event: ClusterEvent): boolean =>
  isNodeEvent(event) && event.report.line?.isRepeating === true;

/** How much an entry is likely to tell: what people did and errors most, and the beginnings of symptoms least. */
const weightOf = ({ event, severity }: NewsEntry): number => {
  if (isEvidence(event))
    return ['symptom', 'anomaly', 'guess'].includes(event.evidence.label) && !event.evidence.quote ? 0 : 2;
  if (event.report.line) return severity === 'info' && !isRepeatingLine(event) ? 1 : 2;
  return event.report.unit === undefined ? 3 : 1;
};

/** Whether the entry is a change on a node, such as an edited file, a command or a restart, and no line of a log. */
export const isChange = ({ event }: NewsEntry): boolean =>
  isNodeEvent(event) && event.report.line === undefined;

/** On a quiet day, ordinary log lines would otherwise push out the last changes, and those a line that goes on. */
const quietWeightOf = (entry: NewsEntry): number =>
  isRepeatingLine(entry.event)
    ? 2
    : Number(entry.severity !== 'info' || isChange(entry) || isEvidence(entry.event));

const keyOfSource = ({ event, source }: NewsEntry): string =>
  isNodeEvent(event) && event.report.line === undefined
    ? event.report.label
    : `${isEvidence(event)} ${source}`;

/** The entries in the order in which they get rows. `distanceMs` says how far an entry is from the time of interest. */
const byImportance = (
  entries: readonly NewsEntry[],
  weight: typeof weightOf,
  distanceMs: (entry: NewsEntry) => number,
) => {
  const ranked = sortByScores(entries, (entry) => [weight(entry), -distanceMs(entry)]);
  const rounds = new Map(
    [...Map.groupBy(ranked, keyOfSource).values()].flatMap((ofSource) =>
      ofSource.map((entry, index) => [entry, Math.floor(index / ROWS_PER_ROUND)] as const),
    ),
  );
  return sortByScores(ranked, (entry) => [-(rounds.get(entry) ?? 0)]);
};

const quotesMutedLine = (
  cluster: Cluster,
  { evidence: { quote, nodes, source = '' } }: EvidenceEvent,
): boolean =>
  quote !== undefined &&
  nodes.length > 0 &&
  nodes.every((node) => mutingWindow(cluster, { kind: 'instance', service: source, node }, quote)?.lineKinds);

/** Returns all entries of the list, the most important first. `events` are those of `cluster`, in any order. */
export const rankedNews = (cluster: Cluster, events: readonly ClusterEvent[]): readonly NewsEntry[] => {
  const window = newsWindowOf(cluster);
  const fromMs = window?.fromMs ?? cluster.atMs - QUIET_DAY_MS;
  const entries = withoutRepetitions(
    events
      .filter(({ atMs }) => atMs >= fromMs && atMs <= cluster.atMs)
      .flatMap((event) => {
        if (isEvidence(event)) return quotesMutedLine(cluster, event) ? [] : evidenceEntry(event);
        return isNodeEvent(event) && !event.report.isRoutine && !isMutedLine(cluster, event)
          ? nodeEntry(event)
          : [];
      }),
  );
  const ageMs = ({ atMs }: NewsEntry): number => cluster.atMs - atMs;
  if (window === undefined) return byImportance(entries, quietWeightOf, ageMs);
  // A long incident may get worse at any time, so the latest entries count as much as those at the onset.
  const distanceMs = (entry: NewsEntry): number =>
    Math.min(Math.abs(entry.atMs - window.onsetMs), ageMs(entry));
  const { near = [], early = [] } = Object.groupBy(entries, ({ event, atMs }) =>
    isNodeEvent(event) && event.report.unit !== undefined && window.onsetMs - atMs > LOG_LEAD_MS
      ? 'early'
      : 'near',
  );
  return [
    ...byImportance(near, weightOf, distanceMs),
    ...byImportance(early, weightOf, distanceMs).slice(0, EARLY_ROWS),
  ];
};

/** The `count` most important of the ranked entries, oldest first. */
export const topNews = (ranked: readonly NewsEntry[], count: number): readonly NewsEntry[] =>
  ranked.slice(0, count).toSorted((one, other) => one.atMs - other.atMs);

/** The list for a command, which has no earlier events. */
export const newsOfSnapshot = (cluster: Cluster): readonly NewsEntry[] =>
  rankedNews(cluster, [...evidenceEvents(undefined, cluster, [], 1), ...nodeEvents(cluster)]);
