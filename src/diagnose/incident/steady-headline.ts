/**
 * Keeps the headline readable while a fault spreads from node to node, or is repaired in the same way. Only the
 * sentence waits. The colour, the impact, the causes and the steps are always current. Pure.
 */

import { templateOf } from '../../logs/line-kind.ts';
import type { Cluster, Headline } from '../../model/cluster.ts';
import { causesOf, type Finding, hasOnlyAnomaly } from '../../model/finding.ts';
import { instancesAmong } from '../../model/lookup.ts';
import { detectorOf } from '../detectors/list.ts';
import { worksBetweenEpisodes } from '../detectors/recurring.ts';
import { isWorse } from '../health/rollup.ts';
import { isDefinite, STRENGTH, strengthOf, strongestCause } from '../link/strength.ts';
import { isSideIssue } from '../rank.ts';
import { withDependencies } from '../signals/dependencies.ts';
import { haveFailuresStopped } from '../signals/requests.ts';
import { isSameKind } from './leftovers.ts';

/**
 * A new sentence is shown once it has stayed the same for this long, ms. That depends on whether it only reports
 * another sign of the problem, rewords a known fault, or brings news: a better cause, or a worse verdict.
 */
const SETTLE_MS = { sign: 10_000, wording: 6000, news: 3000 };
/** A sentence that keeps changing is shown after this many times as long. */
const MAX_WAIT_FACTOR = 2;
/** The first sentence of a problem stays for this long while the console looks for the cause, ms. */
const OPENING_MS = 15_000;

/** When the problem in the header began, and when the sentence of the latest evaluation got its wording, ms. */
export type HeadlineTimes = { readonly beganMs: number; readonly wordedMs: number };

/** An older anomaly is not the first sign of a fault that appears now, ms. */
const FIRST_SIGN_MS = 30_000;

const namesFault = ({ findings: [first] }: Cluster): boolean =>
  first !== undefined && (isDefinite(first) || detectorOf(first).isBetweenEpisodes === true);

const hasFault = ({ headline }: Cluster): boolean => ['down', 'degraded', 'late'].includes(headline.verdict);

const isStarting = ({ headline }: Cluster): boolean => headline.verdict === 'starting';

const isProblem = (cluster: Cluster): boolean =>
  hasFault(cluster) || isStarting(cluster) || hasOnlyAnomaly(cluster.findings);

/** Whether `shown` reports units as down that are all healthy in `next`. */
const areUnitsBack = (shown: Cluster, next: Cluster): boolean => {
  const cause = strongestCause(shown.findings);
  if (cause === undefined || !detectorOf(cause).hasUnitsDown) return false;
  const instances = instancesAmong(next, cause.subjects);
  return instances.length > 0 && instances.every(({ verdict }) => verdict === 'ok');
};

/** Whether the sentence of `shown` could mislead beside the colour and the lines of `next`. */
const hasOtherState = (shown: Cluster, next: Cluster): boolean => {
  // A new configuration may discard the facts behind the sentence, as when it turns ssh off.
  if (next.inventory !== shown.inventory && next.facts.units.size < shown.facts.units.size) return true;
  // A console that has just discovered more services checks everything again.
  if (next.headline.verdict === 'unknown' && next.topology !== shown.topology) return !isProblem(shown);
  const isUnconfirmed = shown.findings.slice(0, 1).some((one) => detectorOf(one).isUnconfirmed);
  // Checks that have begun to fail leave the state unknown, until the node counts as lost.
  if (next.headline.verdict === 'unknown') return !isUnconfirmed;
  // A mere sign would play down a split brain, whose damage grows with each write.
  if (isUnconfirmed && next.findings[0]?.priority === 'split-brain') return true;
  // Signs fade one by one, but a sentence such as "X is down" must not outlast its colour.
  if (hasFault(shown) && namesFault(shown)) return !hasFault(next) || areUnitsBack(shown, next);
  const reportsRequests = shown.findings.slice(0, 1).some((one) => detectorOf(one).measuresUsers);
  if (hasFault(shown) && reportsRequests && next.headline.verdict === 'ok') return true;
  return !(isProblem(shown) && isProblem(next));
};

const repairPhaseOf = ({ incident }: Cluster) =>
  incident?.phase === 'recovering' || incident?.phase === 'unresolved' ? incident.phase : undefined;

const hasBetterCause = (shown: Cluster, next: Cluster): boolean => {
  const { priority = '' } = next.findings[0] ?? {};
  if (['split-brain', 'quorum-lost'].includes(priority) && priority !== shown.findings[0]?.priority)
    return true;
  const shownCause = strongestCause(shown.findings);
  const cause = strongestCause(next.findings);
  if (cause === undefined || !isDefinite(cause)) return false;
  const hasNewReason = cause.obstacle !== undefined && cause.obstacle !== shownCause?.obstacle;
  if (!shownCause || hasNewReason) return true;
  const gain = strengthOf(cause) - strengthOf(shownCause);
  return gain > 0 || (gain === 0 && !isSameKind(cause, shownCause));
};

/** Whether a fault is known, or an alarm comes with a logged reason. */
const isExplained = (cluster: Cluster): boolean =>
  namesFault(cluster) || cluster.findings.slice(0, 1).some((one) => strengthOf(one) >= STRENGTH.loggedReason);

/** Whether `next` shows the progress of a repair: a better verdict, a fault in fewer places, or only its symptoms. */
const isReceding = (shown: Cluster, next: Cluster): boolean => {
  const [shownCause, cause] = [shown, next].map(({ findings }) => strongestCause(findings));
  const hasShrunk =
    shownCause &&
    cause &&
    isSameKind(cause, shownCause) &&
    cause.subjects.length < shownCause.subjects.length;
  const hasImproved = isWorse(shown.headline.verdict, next.headline.verdict);
  return hasShrunk || hasImproved || (namesFault(shown) && !namesFault(next));
};

const settleMsOf = (shown: Cluster, next: Cluster): number => {
  if (repairPhaseOf(shown) !== repairPhaseOf(next)) return SETTLE_MS.wording;
  if (isStarting(shown) !== isStarting(next)) return SETTLE_MS.news;
  const hasWorsened = isWorse(next.headline.verdict, shown.headline.verdict);
  if (!hasWorsened && isReceding(shown, next)) return SETTLE_MS.sign;
  if (hasBetterCause(shown, next) || (isExplained(next) && !isExplained(shown))) return SETTLE_MS.news;
  if (namesFault(next)) return hasWorsened ? SETTLE_MS.news : SETTLE_MS.wording;
  return hasWorsened ? SETTLE_MS.wording : SETTLE_MS.sign;
};

const overlaps = (one: Finding, other: Finding): boolean =>
  one.services.length > 0 && other.services.length > 0
    ? one.services.some((name) => other.services.includes(name))
    : one.nodes.some((name) => other.nodes.includes(name));

/** Whether the first findings are about services of which one may call the other. */
const mayBeRelated = (shown: Cluster, next: Cluster): boolean => {
  const [one, other] = [shown.findings[0], next.findings[0]];
  if (!one?.services.length || !other?.services.length) return true;
  const calls = (caller: Finding, { services }: Finding): boolean =>
    withDependencies(caller, next).some((name) => services.includes(name));
  return calls(one, other) || calls(other, one);
};

/** Whether the sentences are about different problems, such as two separate faults. */
const changesSubject = (shown: Cluster, next: Cluster, { beganMs }: HeadlineTimes): boolean => {
  const [shownCause, cause] = [shown, next].map(({ findings }) => strongestCause(findings));
  // Faults that appear together are one event, such as the stop of a unit with those that require it.
  if (shownCause && cause && isDefinite(shownCause) && isDefinite(cause))
    return !overlaps(shownCause, cause) && next.atMs - beganMs >= SETTLE_MS.news;
  const [first] = shown.findings;
  if (
    first?.role === 'anomaly' &&
    next.findings[0]?.role !== 'anomaly' &&
    next.atMs - first.sinceMs > FIRST_SIGN_MS
  )
    return true;
  const isAboutSideIssue = (cluster: Cluster) =>
    cluster.findings.slice(0, 1).some((one) => isSideIssue(one, cluster));
  return next.headline.verdict !== 'unknown' && isAboutSideIssue(shown) !== isAboutSideIssue(next);
};

/** Whether the two sentences differ in their figures and times at most. */
const hasSameWording = (shown: Cluster, next: Cluster): boolean =>
  shown.headline === next.headline ||
  templateOf(next.headline.sentence) === templateOf(shown.headline.sentence);

/** A recovery keeps its first sentence, whatever its colour. */
const continuesRecovery = (shown: Cluster, next: Cluster): boolean =>
  shown.incident?.beganMs === next.incident?.beganMs &&
  [shown, next].every(({ findings: [first] }) => first && detectorOf(first).isRecovery);

/** The restart loop that is the only cause of the first finding, as long as systemd keeps it going. */
const restartLoopOf = (cluster: Cluster): Finding | undefined => {
  const [first] = cluster.findings;
  const [cause, ...otherCauses] = first && first.priority !== 'split-brain' ? causesOf(first) : [];
  if (cause?.recurrence === undefined || otherCauses.length > 0) return undefined;
  const instances = instancesAmong(cluster, cause.subjects);
  return instances.length > 0 && instances.every(({ unit }) => unit?.crashes !== undefined)
    ? cause
    : undefined;
};

/**
 * A restart loop keeps its sentence, however each run ends. That a unit fails repeatedly is true while it is down, starts
 * and works. Any other sentence lasts as long as its finding.
 */
const continuesLoop = (shown: Cluster, next: Cluster): boolean => {
  const [shownLoop, loop] = [shown, next].map(restartLoopOf);
  if (shownLoop === undefined || shownLoop.id !== loop?.id) return false;
  if (shownLoop.nodes.join() !== loop.nodes.join()) return false;
  if (repairPhaseOf(shown) !== repairPhaseOf(next)) return false;
  const worksAtTimes = detectorOf(shownLoop).isBetweenEpisodes || worksBetweenEpisodes(shownLoop, shown);
  // A lost quorum or a proven obstacle has a sentence of its own, which is false while the unit works.
  if (worksAtTimes && shown.findings[0]?.priority !== 'quorum-lost' && !shownLoop.obstacle) return true;
  return shown.findings[0]?.id === next.findings[0]?.id && shownLoop.obstacle === loop.obstacle;
};

/** Whether the state of the repair has changed. A recovery may break off for a moment, unless a unit has gone down. */
const hasRepairNews = (shown: Cluster, next: Cluster): boolean => {
  if (repairPhaseOf(next) === repairPhaseOf(shown)) return false;
  const cause = strongestCause(next.findings);
  return (
    repairPhaseOf(next) !== undefined || (cause !== undefined && detectorOf(cause).hasUnitsDown === true)
  );
};

/** Whether `next` begins a problem, ends one, or reports its repair. That never waits. */
const isUrgentChange = (shown: Cluster, next: Cluster, times: HeadlineTimes): boolean =>
  hasOtherState(shown, next) || hasRepairNews(shown, next) || changesSubject(shown, next, times);

/** Whether the sentence of `next`, which only describes the same problem differently, has not settled yet. */
const isUnsettled = (shown: Cluster, next: Cluster, { beganMs, wordedMs }: HeadlineTimes): boolean => {
  const isWithin = (sinceMs: number, ms: number): boolean => Math.abs(next.atMs - sinceMs) < ms;
  const isFirstSign = !(namesFault(shown) || isStarting(shown) || repairPhaseOf(shown));
  const awaitsCause = !isExplained(next) && !isStarting(next) && mayBeRelated(shown, next);
  if (isWithin(beganMs, OPENING_MS) && isFirstSign && awaitsCause) return true;
  const settleMs = settleMsOf(shown, next);
  return isWithin(wordedMs, settleMs) && isWithin(shown.atMs, MAX_WAIT_FACTOR * settleMs);
};

/**
 * The texts of a header that keeps the sentence of `shown`. A sentence about the users' requests gets its present share,
 * and the line below it does not say the same again.
 */
export const heldTexts = (shown: Cluster, next: Cluster): Pick<Headline, 'sentence' | 'users'> => {
  const { sentence } = shown.headline;
  const { users } = next.headline;
  const current = next.findings.find(
    (one) => detectorOf(one).measuresUsers && templateOf(one.summary) === templateOf(sentence),
  );
  if (current === undefined || haveFailuresStopped(next)) return { sentence, users };
  return { sentence: current.summary, users: current.impact ?? users };
};

export type SteadyHeadline = {
  /** An earlier evaluation, whose sentence the header keeps until the new one has settled. */
  readonly sentenceSource?: Cluster;
  readonly headlineTimes?: HeadlineTimes;
};

/** Decides which sentence the header shows after the evaluation `next`, which follows `previous`. */
export const steadyHeadline = (before: SteadyHeadline, previous: Cluster, next: Cluster): SteadyHeadline => {
  const { sentenceSource: shown = previous, headlineTimes: times } = before;
  const { atMs, headline, findings } = next;
  // The state of a healthy cluster must not change with the time, so that it need not be rendered.
  if (headline.verdict === 'ok' && !hasOnlyAnomaly(findings))
    return { sentenceSource: undefined, headlineTimes: undefined };
  if (times !== undefined && (continuesRecovery(shown, next) || continuesLoop(shown, next)))
    return { sentenceSource: hasSameWording(shown, next) ? undefined : shown, headlineTimes: times };
  if (times === undefined || isUrgentChange(shown, next, times))
    return { sentenceSource: undefined, headlineTimes: { beganMs: atMs, wordedMs: atMs } };
  const headlineTimes = hasSameWording(previous, next) ? times : { ...times, wordedMs: atMs };
  const keepsSentence = !hasSameWording(shown, next) && isUnsettled(shown, next, headlineTimes);
  return { sentenceSource: keepsSentence ? shown : undefined, headlineTimes };
};
