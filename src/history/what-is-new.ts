/**
 * Chooses the events for the list of what is new, which the pane, `status` and reports show. In an incident, the list
 * begins shortly before the onset. On a quiet day, it is a digest. The list claims no connection between its
 * entries. Pure.
 */

import { logErrors } from '../diagnose/detectors/log-errors.ts';
import { isAgeUnknown } from '../diagnose/reasons/cause-text.ts';
import { mutingWindow } from '../diagnose/signals/log-errors.ts';
import { templateOf } from '../logs/line-kind.ts';
import { ERROR, WARNING } from '../logs/log-types.ts';
import type { Cluster, ClusterEvent } from '../model/cluster.ts';
import { groupsOf } from '../model/collections.ts';
import { activeIncidentOf } from '../model/lookup.ts';
import { sortByScores } from '../model/sort-by-scores.ts';
import { EVIDENCE_LEAD_MS, type EvidenceEvent, evidenceEvents, isEvidence } from './evidence-events.ts';
import { digestOf } from './news-digest.ts';
import { isRepeatingLine, type NewsEntry } from './news-entry.ts';
import { BURST_MS, isMutedLine, isNodeEvent, type NodeEvent, nodeEvents } from './node-events.ts';
import { withoutRoutineLines } from './routine-lines.ts';

/** The entries that the nodes and the findings give. */
type Entry = NewsEntry<NodeEvent | EvidenceEvent>;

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

/** What follows this many characters of an error is its context, such as the client and the request. */
const SAME_QUOTE_CHARS = 100;

const severityOfLine = (priority = Infinity): Entry['severity'] => {
  if (priority <= ERROR) return 'error';
  return priority === WARNING ? 'warning' : 'info';
};

const nodeEntry = (event: NodeEvent): Entry => {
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

const evidenceEntry = (event: EvidenceEvent): Entry => {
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

const quoteOf = ({ event }: Entry): string | undefined =>
  isEvidence(event) ? event.evidence.quote : event.report.line && event.reason;

type Templates = { readonly text: string; readonly quote: string | undefined };

/** Each entry is compared with many others. */
const templatesByEntry = new WeakMap<Entry, Templates>();

const templatesOf = (entry: Entry): Templates => {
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

const hasSpreadTo = (entry: Entry, other: Entry): boolean =>
  other.nodes.length > entry.nodes.length && entry.nodes.every((node) => other.nodes.includes(node));

/** Whether `other` is a later and better description of the same finding, which has no log line. */
const isRefinedBy = (entry: Entry, other: Entry): boolean => {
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
const isCoveredBy = (entry: Entry, other: Entry): boolean => {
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

const repetitionsIn = (entries: readonly Entry[], textOf: (text: string) => string) =>
  groupsOf(
    entries.toSorted((one, other) => one.atMs - other.atMs),
    ({ source, nodes, text }) => `${source} ${nodes} ${textOf(text)}`,
  );

/** Merges the entries of one source that quote the same error, as findings and several of its logs may. */
const withEachQuoteOnce = (entries: readonly Entry[]): readonly Entry[] =>
  groupsOf(entries, (entry) => {
    const { quote } = templatesOf(entry);
    return quote === undefined ? entry : `${entry.source} ${quote.slice(0, SAME_QUOTE_CHARS)}`;
  }).map((group) => {
    if (group.length === 1) return group[0];
    const nodes = [...new Set(group.flatMap((entry) => entry.nodes))].toSorted();
    const atMs = Math.min(...group.map((entry) => entry.atMs));
    const severity = group.some((entry) => entry.severity === 'error') ? 'error' : group[0].severity;
    return { ...group[0], nodes, atMs, severity, count: group.reduce((sum, { count }) => sum + count, 0) };
  });

const withoutRepetitions = (entries: readonly Entry[]): readonly Entry[] => {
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
  const isNotCoveredBy = (others: readonly Entry[]) => (entry: Entry) =>
    !others.some((other) => other !== entry && isCoveredBy(entry, other));
  return withEachQuoteOnce([
    ...evidence.filter(isNotCoveredBy([...evidence, ...reports])),
    ...reports.filter(isNotCoveredBy(evidence)),
  ]);
};

/** How much an entry is likely to tell: what people did and errors most, and the beginnings of symptoms least. */
const weightOf = ({ event, severity }: Entry): number => {
  if (isEvidence(event))
    return ['symptom', 'anomaly', 'guess'].includes(event.evidence.label) && !event.evidence.quote ? 0 : 2;
  if (event.report.line) return severity === 'info' && !isRepeatingLine(event) ? 1 : 2;
  return event.report.unit === undefined ? 3 : 1;
};

const keyOfSource = ({ event, source }: Entry): string =>
  isNodeEvent(event) && event.report.line === undefined
    ? event.report.label
    : `${isEvidence(event)} ${source}`;

/** The entries in the order in which they get rows. `distanceMs` says how far an entry is from the time of interest. */
const byImportance = (entries: readonly Entry[], distanceMs: (entry: Entry) => number) => {
  const ranked = sortByScores(entries, (entry) => [weightOf(entry), -distanceMs(entry)]);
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
export const rankedNews = (
  cluster: Cluster,
  events: readonly ClusterEvent[],
  { window } = { window: newsWindowOf(cluster) },
): readonly NewsEntry[] => {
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
  if (window === undefined) return digestOf(cluster, withoutRoutineLines(entries, new Set()), events, fromMs);
  // A long incident may get worse at any time, so the latest entries count as much as those at the onset.
  const distanceMs = ({ atMs }: Entry): number =>
    Math.min(Math.abs(atMs - window.onsetMs), cluster.atMs - atMs);
  const suspects = new Set(cluster.findings.flatMap(({ services }) => services));
  const { near = [], early = [] } = Object.groupBy(
    withoutRoutineLines(entries, suspects),
    ({ event, atMs }) =>
      isNodeEvent(event) && event.report.unit !== undefined && window.onsetMs - atMs > LOG_LEAD_MS
        ? 'early'
        : 'near',
  );
  return [...byImportance(near, distanceMs), ...byImportance(early, distanceMs).slice(0, EARLY_ROWS)];
};

/** The `count` most important of the ranked entries, oldest first. */
export const topNews = (ranked: readonly NewsEntry[], count: number): readonly NewsEntry[] =>
  ranked.slice(0, count).toSorted((one, other) => one.atMs - other.atMs);

/** The list for a command, which has no earlier events. */
export const newsOfSnapshot = (cluster: Cluster): readonly NewsEntry[] =>
  rankedNews(cluster, [...evidenceEvents(undefined, cluster, [], 1), ...nodeEvents(cluster)]);
