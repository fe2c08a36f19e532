/**
 * Turns the findings of many moments into the faults of an incident. A finding describes a problem at one moment. While
 * a fault spreads or is repaired, its finding changes, so the findings about the same subjects are merged here. Pure.
 */

import { type Clue, cluesOf } from '../../diagnose/clues/clues.ts';
import { detectorOf } from '../../diagnose/detectors/list.ts';
import { claimOf } from '../../diagnose/link/claims.ts';
import { causeText, isAgeUnknown } from '../../diagnose/reasons/cause-text.ts';
import { CLOCK_UNCERTAINTY_MS } from '../../facts/node-clock.ts';
import type { Cluster } from '../../model/cluster.ts';
import { type Claim, type Finding, type FindingId, subjectName } from '../../model/finding.ts';
import type { InstanceId, NodeName } from '../../model/inventory.ts';
import { sortByScores } from '../../model/sort-by-scores.ts';
import { enclosingPeriod, type Period, type TrackedPeriod } from './tracker.ts';

/** The part of a finding that a report needs. */
export type FindingSample = {
  readonly id: FindingId;
  readonly claim: Claim;
  /** One complete sentence. */
  readonly summary: string;
  /** The names of the instances, steps, nodes or services at fault: "chainfire@node02", "node03". */
  readonly subjects: readonly string[];
  readonly nodes: readonly NodeName[];
  /** The other instances that have a problem because of this finding. */
  readonly affected: readonly InstanceId[];
  /** The affected instances could not be checked, so they may have worked. */
  readonly hidesInstances: boolean;
  /** The most relevant line in the log of the subjects. */
  readonly log?: string;
  readonly clues: readonly Clue[];
  /** The fault began before the recording console was started. */
  readonly isOlder: boolean;
  /** The fault began within this period. Absent if it is older and no node has noted its time. */
  readonly onset?: Period;
};

/** A finding with the period in which it was reported. */
export type Fault = FindingSample & TrackedPeriod;

/** A state that lasted less than this was only an interim result while the responses of the nodes arrived. */
export const TRANSIENT_MS = 3000;

/** The checks that one fault affects fail within this time of each other. */
export const SPREAD_MS = 10_000;

/** A service may need this long to notice that a service it depends on is back. */
const RECOVERY_MS = 30_000;

const summaryOf = (cause: Finding): string =>
  `${cause.where}: ${detectorOf(cause).aftermath ?? causeText(cause)}.`;

/** True if the finding only describes what an earlier fault has left behind. */
export const isAftermath = (cause: Finding): boolean => detectorOf(cause).aftermath !== undefined;

/** The findings that belong in an incident, most important first. A start, a recovery or a lack of data is no fault. */
export const faultFindings = ({ causes }: Cluster): readonly Finding[] =>
  sortByScores(
    causes.filter(
      (cause) =>
        cause.verdict !== 'unknown' && !detectorOf(cause).isStarting && !detectorOf(cause).isRecovery,
    ),
    (cause) => [cause.verdict === 'down', !isAftermath(cause)],
  );

export const sampleFinding = (cause: Finding, cluster: Cluster): FindingSample => {
  // `changed.toMs` is when the first failed check was sent. The fault may have begun while that check was waiting.
  const latestMs = Math.min(cause.changeInterval.toMs + cluster.options.timeoutMs, cluster.atMs);
  const isUndated = isAgeUnknown(cause, cluster.facts);
  const observedOnset = isUndated ? undefined : { fromMs: cause.changeInterval.fromMs, toMs: latestMs };
  // systemd keeps only the last crash of a unit, whereas the journal has the first of a series.
  const { firstMs = Infinity } = cause.recurrence ?? {};
  const hasOlderEpisode = firstMs < Math.min(cluster.facts.startedAtMs, observedOnset?.fromMs ?? Infinity);
  return {
    id: cause.id,
    claim: claimOf(cause),
    summary: summaryOf(cause),
    subjects: cause.subjects.map(subjectName),
    nodes: cause.nodes,
    affected: cause.explains,
    hidesInstances: detectorOf(cause).hidesInstances === true,
    log: cause.log,
    clues: cluesOf(cause, cluster),
    isOlder: hasOlderEpisode || (cause.predatesConsole ?? isUndated),
    onset: hasOlderEpisode ? { fromMs: firstMs, toMs: firstMs } : observedOnset,
  };
};

/**
 * Samples with the same key form one phase, which keeps only the newest of them. An attempt to repair a fault renews
 * its onset and its last change, so it must begin a new phase.
 */
export const phaseKeyOf = ({ id, summary, log, isOlder, onset, clues }: FindingSample): string => {
  const changeMs = clues.find(({ label }) => label === 'change')?.observation?.sinceMs;
  return [id, summary, log, isOlder && onset && Math.round(onset.fromMs / SPREAD_MS), changeMs].join('\n');
};

const sizeOf = ({ subjects, affected }: FindingSample): number => subjects.length + affected.length;

/** True if `later` is the same fault as `earlier`: an exact repetition, or a change of it without a pause. */
const continues = (later: Fault, earlier: Fault): boolean =>
  later.summary === earlier.summary ||
  (later.fromMs - earlier.toMs < SPREAD_MS && later.subjects.some((name) => earlier.subjects.includes(name)));

/**
 * Merges the phases of one fault, which come oldest first. The fault is described by its largest phase, and among
 * equally large ones by the longest. Log lines and clues arrive late and expire, so they may come from any phase.
 */
const mergePhases = (phases: readonly Fault[], isMain: (phase: Fault) => boolean): readonly Fault[] => {
  const rankedPhases = sortByScores(phases, (phase) => [
    isMain(phase),
    sizeOf(phase),
    phase.toMs - phase.fromMs,
  ]);
  const period = enclosingPeriod(phases);
  const { isOlder = false } = phases[0] ?? {};
  // The node's own record of an older fault arrives only after the first failed checks.
  const onsets = (isOlder ? phases : phases.slice(0, 1)).flatMap((phase) => phase.onset ?? []);
  const [onset] = onsets
    .filter(({ fromMs }) => fromMs <= period.fromMs)
    .toSorted((a, b) => a.fromMs - b.fromMs);
  // A later phase begins at an attempt to repair the fault, and takes that attempt for its last change.
  const followsFault = ({ label, observation }: Clue): boolean =>
    label === 'change' && (observation?.sinceMs ?? 0) > (onset?.toMs ?? period.fromMs) + CLOCK_UNCERTAINTY_MS;
  const clues: Clue[] = [];
  for (const clue of rankedPhases.flatMap((phase) => phase.clues))
    if (!followsFault(clue) && !clues.some(({ label }) => label === clue.label)) clues.push(clue);
  return rankedPhases.slice(0, 1).map((largest) => ({
    ...largest,
    ...period,
    // The fault cannot have begun after it was detected.
    onset: onset && { ...onset, toMs: Math.max(onset.fromMs, Math.min(onset.toMs, period.fromMs)) },
    isOlder,
    log: rankedPhases.find(({ log }) => log !== undefined)?.log,
    clues,
  }));
};

/**
 * True if `cause` explains all subjects of the smaller fault `symptom`, at about the same time. Such a symptom was a
 * finding of its own only because it was detected before its cause, or outlasted it for a moment.
 */
const isSymptomOf = (symptom: Fault, cause: Fault): boolean => {
  const explainedSubjects = new Set([...cause.subjects, ...cause.affected]);
  return (
    sizeOf(symptom) < sizeOf(cause) &&
    symptom.fromMs >= cause.fromMs - SPREAD_MS &&
    symptom.fromMs <= cause.toMs + SPREAD_MS &&
    symptom.toMs <= cause.toMs + RECOVERY_MS &&
    symptom.subjects.every((name) => explainedSubjects.has(name))
  );
};

/**
 * Merges the periods of findings, oldest first, into faults. The fault with a period that `isMain` accepts comes first.
 * The others follow in the order of time, without transient ones and without symptoms of another fault.
 */
export const mergeFindings = (
  periods: readonly Fault[],
  isMain: (period: Fault) => boolean,
): readonly Fault[] => {
  const groups: Fault[][] = [];
  for (const period of periods) {
    const group = groups.find((phases) => phases.findLast((earlier) => continues(period, earlier)));
    if (group === undefined) groups.push([period]);
    else group.push(period);
  }
  const faults = groups.flatMap((phases) => mergePhases(phases, isMain));
  const isNoise = (fault: Fault): boolean =>
    fault.toMs - fault.fromMs < TRANSIENT_MS || faults.some((other) => isSymptomOf(fault, other));
  const mainFault = faults.find(isMain);
  return [
    ...(mainFault ? [mainFault] : []),
    ...faults.filter((fault) => fault !== mainFault && !isNoise(fault)),
  ];
};
