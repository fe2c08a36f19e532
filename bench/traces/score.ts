/** Compares each second of a replay with what really happened. README.md in this folder defines the figures. Pure. */

import type { CauseLabel, Cluster, Headline, Verdict } from '../../src/model/cluster.ts';
import { type Finding, hasOnlyAnomaly, type Subject, subjectShortName } from '../../src/model/finding.ts';
import { serviceByName } from '../../src/model/topology/graph.ts';
import { systemdName } from '../../src/model/topology/service-units.ts';
import { newsOf } from '../../src/state/news.ts';
import { headerState } from '../../src/state/progress-banner.ts';
import type { AppState } from '../../src/state/state.ts';
import { withoutNumbers } from '../faults/course.ts';
import { showsEvidence } from './first-screen.ts';
import type { Timeline, Trace, Truth } from './format.ts';
import { replay } from './replay.ts';

/** The user counts as failing between two failed attempts that are each at most this far away. */
const FAILURE_REACH_MS = 5000;
/** After the repair and the user's last failure, the console has this long to end its alarm. */
const ALL_CLEAR_MS = 10_000;
/** After that repair and that failure, the header has this long to say "healthy" again. */
const GREEN_MS = 15_000;
/** After this long without a successful attempt, the header has to be red. */
const OUTAGE_MS = 10_000;

export const FIGURES = [
  'falseCalm',
  'falseAlarm',
  'wrongCause',
  'wrongSuspect',
  'untilRightCause',
  'headlines',
  'tooMild',
  'unexplained',
  'extraCauses',
  'lateGreen',
  'noEvidence',
  'quietEntries',
] as const;
/** Lower is better. README.md in this folder has the units. */
export type Score = Readonly<Record<(typeof FIGURES)[number], number>>;

/** What the console showed at one second, and how that is judged. */
export type Second = {
  readonly atMs: number;
  readonly headline: Headline;
  readonly isHealthy: boolean;
  /** The headline is about an unrelated fault. */
  readonly isDistracted: boolean;
  readonly userFails: boolean;
  readonly isFalseCalm: boolean;
  readonly isFalseAlarm: boolean;
  readonly isTooMild: boolean;
  /** The line below the headline quotes the decisive evidence or, if none is defined, names a true place. */
  readonly isExplained: boolean;
  /** The header lists a further problem that is neither true nor a distraction. */
  readonly hasExtraCause: boolean;
  readonly cause: 'right' | 'wrong' | 'none';
};

const failsAt = ({ attempts }: Timeline, atMs: number): boolean => {
  const hasFailure = (fromMs: number, toMs: number): boolean =>
    attempts.some((one) => !one.hasWorked && one.toMs >= fromMs && one.fromMs <= toMs);
  return hasFailure(atMs - FAILURE_REACH_MS, atMs) && hasFailure(atMs, atMs + FAILURE_REACH_MS);
};

/** Whether none of the user's recent attempts has worked. */
const isOutageAt = ({ attempts }: Timeline, atMs: number): boolean =>
  !attempts.some(({ hasWorked, toMs }) => hasWorked && toMs <= atMs && toMs > atMs - OUTAGE_MS);

/** `place` is `UNIT`, `UNIT:NODE,…` or `:NODE,…`. A unit has no suffix, and may end in `*`. */
const isAtPlace = (subject: Subject, place: string, { topology }: Cluster): boolean => {
  const [pattern = '', nodes] = place.split(':');
  if (nodes !== undefined && 'node' in subject && !nodes.split(',').includes(subject.node)) return false;
  if (subject.kind === 'node') return pattern === '';
  const name = subjectShortName(subject);
  const unit = systemdName(serviceByName(topology, name)?.unit ?? name).replace(/\.service$/u, '');
  return [name, unit].some((one) =>
    pattern.endsWith('*') ? one.startsWith(pattern.slice(0, -1)) : one === pattern,
  );
};

const isAbout = (finding: Finding | undefined, places: readonly string[], cluster: Cluster): boolean =>
  finding?.subjects.some((subject) => places.some((place) => isAtPlace(subject, place, cluster))) === true;

/** The subject of a failed unit that is not watched is its node, so only the sentence names it. */
const isDistraction = (finding: Finding | undefined, places: readonly string[], cluster: Cluster): boolean =>
  isAbout(finding, places, cluster) || places.some((place) => finding?.summary.startsWith(`${place} `));

/** The finding in the first line below the headline, or else that of the headline itself. */
const leadingFinding = ({ headline, findings }: Cluster): Finding | undefined =>
  findings.find(({ id }) => id === headline.causes?.[0]?.id) ?? findings[0];

/** The finding that gives the header its colour. An anomaly may have the headline, but has no colour. */
const alarmingFinding = (cluster: Cluster): Finding | undefined =>
  leadingFinding({ ...cluster, findings: cluster.findings.filter(({ role }) => role !== 'anomaly') });

const quotes = ({ summary, why, log, impact }: Finding, evidence: string): boolean =>
  new RegExp(evidence, 'i').test([`${summary} ${impact ?? ''}`, why, log].join('\n'));

const isExplained = (cluster: Cluster, { causes, evidence }: Truth): boolean => {
  const finding = leadingFinding(cluster);
  const { causeLabel = 'also' } = cluster.headline;
  if (finding === undefined || causeLabel === 'also') return false;
  return evidence === undefined
    ? causeLabel !== 'symptom' && isAbout(finding, causes, cluster)
    : quotes(finding, evidence);
};

const hasExtraCause = (cluster: Cluster, { causes, distractions }: Truth): boolean =>
  cluster.causes.some(
    (cause) =>
      cluster.headline.causes?.slice(1).some(({ id }) => id === cause.id) &&
      !isAbout(cause, causes, cluster) &&
      !isDistraction(cause, distractions, cluster),
  );

const judgeCause = (
  cluster: Cluster,
  { causes, distractions, evidence }: Truth,
  userFails: boolean,
): Second['cause'] => {
  const finding = leadingFinding(cluster);
  if (finding === undefined || finding.role === 'notice' || ['starting', 'unknown'].includes(finding.verdict))
    return 'none';
  const { causeLabel } = cluster.headline;
  if (causeLabel === 'also' && finding !== cluster.findings[0]) return 'none';
  const quotesEvidence = evidence !== undefined && quotes(finding, evidence);
  if (isAbout(finding, causes, cluster) || quotesEvidence) return 'right';
  const isBlamed = causeLabel === 'cause' || causeLabel === 'suspect';
  return isBlamed && (userFails || !isDistraction(finding, distractions, cluster)) ? 'wrong' : 'none';
};

/** The verdicts that nothing justifies at this time. */
const unjustifiedVerdicts = (timeline: Timeline, atMs: number): readonly Verdict[] => {
  const { event, repair, attempts } = timeline;
  const isWithin = (fromMs = Infinity, toMs = 0): boolean => atMs >= fromMs && atMs <= toMs + ALL_CLEAR_MS;
  if (attempts.some(({ hasWorked, fromMs, toMs }) => !hasWorked && isWithin(fromMs, toMs))) return [];
  if (isWithin(event?.fromMs, (repair ?? event)?.toMs)) return repair ? [] : ['down', 'blocked'];
  // Before the first attempt, the hosts may still be powered off.
  return atMs < (attempts[0]?.fromMs ?? 0) ? [] : ['down', 'blocked', 'degraded'];
};

/** Judges what the console shows at `atMs`. */
export const judge = (
  cluster: Cluster,
  atMs: number,
  { truth, timeline }: Omit<Trace, 'entries'>,
): Second => {
  const { headline, findings } = cluster;
  const isHealthy = headline.verdict === 'ok' && !hasOnlyAnomaly(findings);
  const userFails = failsAt(timeline, atMs);
  const hasFaultBegun = truth.causes.length > 0 && atMs >= (timeline.event?.fromMs ?? 0);
  const isDistracted = isDistraction(leadingFinding(cluster), truth.distractions, cluster);
  return {
    atMs,
    isDistracted,
    headline,
    isHealthy,
    userFails,
    isFalseCalm: userFails && (isHealthy || /no user impact/iu.test(headline.users ?? '')),
    isFalseAlarm:
      unjustifiedVerdicts(timeline, atMs).includes(headline.verdict) &&
      !isDistraction(alarmingFinding(cluster), truth.distractions, cluster),
    isTooMild: userFails && isOutageAt(timeline, atMs) && ['ok', 'degraded'].includes(headline.verdict),
    isExplained: isExplained(cluster, truth),
    hasExtraCause: hasFaultBegun && hasExtraCause(cluster, truth),
    cause: hasFaultBegun ? judgeCause(cluster, truth, userFails) : 'none',
  };
};

/** Replays the trace, and judges the header once for each second. `onFrame` gets the state after each evaluation. */
const secondsOf = (trace: Trace, onFrame?: (state: AppState) => void): readonly Second[] => {
  const seconds: Second[] = [];
  let shown: AppState | undefined;
  for (const state of replay(trace.entries)) {
    onFrame?.(state);
    shown ??= state;
    for (let atMs = Math.ceil(shown.nowMs / 1000) * 1000; atMs < state.nowMs; atMs += 1000)
      seconds.push(judge(headerState(shown).cluster, atMs, trace));
    shown = state;
  }
  return seconds;
};

type ScreenScore = Pick<Score, 'noEvidence' | 'quietEntries'>;

const NO_SCREEN: ScreenScore = { noEvidence: 0, quietEntries: 0 };

/** A console has read the past of the logs after this time, ms. */
const SETTLED_MS = 60_000;

/** Judges the first screen just before the repair, or the list of what is new in a trace without any event. */
const createScreenScore = ({ truth: { evidence }, timeline: { event, repair } }: Omit<Trace, 'entries'>) => {
  let last: AppState | undefined;
  return {
    add: (state: AppState): void => {
      if (state.nowMs <= (repair?.fromMs ?? Infinity)) last = state;
    },
    score: (): ScreenScore => {
      if (last === undefined) return NO_SCREEN;
      const settledMs = last.facts.startedAtMs + SETTLED_MS;
      return {
        noEvidence: Number(evidence !== undefined && !showsEvidence(last, evidence)),
        quietEntries: event === undefined ? newsOf(last).filter(({ atMs }) => atMs > settledMs).length : 0,
      };
    },
  };
};

/** Replays the trace, and returns its score and its judged seconds. `onFrame` gets the state after each evaluation. */
export const scoreTrace = (trace: Trace, onFrame?: (state: AppState) => void) => {
  const screen = createScreenScore(trace);
  const seconds = secondsOf(trace, (state) => {
    screen.add(state);
    onFrame?.(state);
  });
  return { seconds, score: scoreOf(seconds, trace.timeline, screen.score()) };
};

/** Counts the headlines from `fromMs` on, apart from "healthy", distractions and those of a starting console. */
const countHeadlines = (seconds: readonly Second[], fromMs: number): number => {
  const readyMs = seconds.find(({ headline }) => headline.verdict !== 'unknown')?.atMs ?? 0;
  const sentences = seconds
    .filter(({ atMs }) => atMs >= Math.max(fromMs, readyMs))
    .map(({ isHealthy, isDistracted, headline }) =>
      isHealthy || isDistracted ? '' : withoutNumbers(headline.sentence),
    );
  return sentences.filter((sentence, index) => sentence !== '' && sentence !== sentences[index - 1]).length;
};

export const scoreOf = (
  seconds: readonly Second[],
  { event, repair, attempts }: Timeline,
  screen = NO_SCREEN,
): Score => {
  const fromMs = event?.fromMs ?? 0;
  const duringFault = seconds.filter(({ atMs }) => atMs >= fromMs && atMs < (repair?.fromMs ?? 0));
  const countWrong = (label: CauseLabel): number =>
    seconds.filter(({ cause, headline }) => cause === 'wrong' && headline.causeLabel === label).length;
  const wellMs = Math.max(
    repair?.toMs ?? Infinity,
    ...attempts.flatMap(({ hasWorked, toMs }) => (hasWorked ? [] : toMs)),
  );
  const firstRight = duringFault.findIndex(({ cause }) => cause === 'right');
  return {
    falseCalm: seconds.filter(({ isFalseCalm }) => isFalseCalm).length,
    falseAlarm: seconds.filter(({ isFalseAlarm }) => isFalseAlarm).length,
    wrongCause: countWrong('cause'),
    wrongSuspect: countWrong('suspect'),
    untilRightCause: firstRight < 0 ? duringFault.length : firstRight,
    headlines: countHeadlines(seconds, fromMs),
    tooMild: seconds.filter(({ isTooMild }) => isTooMild).length,
    unexplained: duringFault.filter((second) => !second.isExplained).length,
    extraCauses: seconds.filter((second) => second.hasExtraCause).length,
    lateGreen: seconds.filter((one) => one.atMs > wellMs + GREEN_MS && !one.isHealthy && !one.isDistracted)
      .length,
    ...screen,
  };
};
