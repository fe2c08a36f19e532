/**
 * Gathers what happened from moments that were judged again: what users lost and for how long, the causes, and what the
 * cluster was said to be.
 */
import { judgeEffects } from '../../diagnose/impact/capabilities.ts';
import { hasNoUserImpact } from '../../diagnose/impact/evidence.ts';
import type { CapabilityState, Cluster, Verdict } from '../../model/cluster.ts';
import { createBlame, sentenceOf } from './blame.ts';
import { createSeenCauses, isFirstLook, type Judged, type SeenCause } from './seen-causes.ts';
import { createTracker, type Span } from './tracker.ts';
import { brokenIn, isTrouble } from './troubled-times.ts';

type Gap = { readonly fromMs: number; readonly toMs: number };

/** Something that users could not do, or not well. */
export type Loss = Span & {
  readonly title: string;
  readonly state: 'lost' | 'degraded';
  /** It was there before anybody watched, so it began earlier. */
  readonly isOld?: true;
  /** It belongs to no capability, and its title is a whole sentence. */
  readonly isSentence?: true;
};

/** What the first lines of the screen said from a moment on. */
export type Said = {
  readonly atMs: number;
  readonly verdict: Verdict;
  readonly sentence: string;
};

export type Incident = Span & {
  /** What the first lines said of the first cause: see `createBlame`. */
  readonly sentence: string;
  /** What was said of users then; empty if nothing was. */
  readonly users: string;
  /** The last moment that is known of it. */
  readonly seenMs: number;
  /** False if nothing is down any more, and something is still wrong. */
  readonly isMended: boolean;
  /** There was evidence all the time that users noticed nothing. */
  readonly isHarmless: boolean;
  /** Oldest first. */
  readonly said: readonly Said[];
  /** Oldest first. */
  readonly losses: readonly Loss[];
  /** The one that was blamed for most of the time in which most was lost, then the others, oldest first. */
  readonly causes: readonly SeenCause[];
  /** When nothing was recorded. What was wrong before counts until then. */
  readonly gaps: readonly Gap[];
};

/** What was said or blamed for a shorter time was a guess while the data came in. */
const GUESS_MS = 3000;
/** Moments are a second apart, or some seconds on a busy host. */
const GAP_MS = 60_000;

/** A capability that was lost and later degraded has two rows. */
const lossesIn = (
  capabilities: readonly (CapabilityState & Pick<Loss, 'isSentence'>)[],
  isOld: boolean,
): ReadonlyMap<string, Omit<Loss, keyof Span>> =>
  new Map(
    capabilities.flatMap(({ id, title, state, isSentence }) =>
      state === 'lost' || state === 'degraded'
        ? [[`${state} ${id}`, { title, state, ...(isOld && { isOld }), ...(isSentence && { isSentence }) }]]
        : [],
    ),
  );

/** In the first moments, something is wrong that began before anybody watched. */
const isOld = ({ nowMs, facts, cluster }: Judged): boolean =>
  nowMs - facts.startedAtMs < GAP_MS &&
  cluster.causes.some(({ changed }) => changed.fromMs <= facts.startedAtMs);

/** Takes the moments of one incident, oldest first; `incident` is what they tell together. */
export const createIncident = () => {
  const losses = createTracker<Omit<Loss, keyof Span>>();
  const causes = createSeenCauses();
  const said: Said[] = [];
  const gaps: Gap[] = [];
  let lastMs: number | undefined;
  let fromMs: number | undefined;
  let endMs: number | undefined;
  /** Since when nothing is down or starts, if something was. */
  let calmMs: number | undefined;
  let wasBroken = false;
  const blame = createBlame();
  let wasWell = false;
  let doubtfulMs = 0;
  let before: Cluster | undefined;
  return {
    add: (moment: Judged): void => {
      const { nowMs, cluster } = moment;
      const { verdict } = cluster;
      const effects = judgeEffects(cluster).map((effect) => ({ ...effect, isSentence: true as const }));
      const capabilities = [...cluster.capabilities, ...effects];
      const sentence = sentenceOf(cluster);
      if (lastMs !== undefined && nowMs - lastMs > GAP_MS) {
        gaps.push({ fromMs: lastMs, toMs: nowMs });
        losses.end();
        causes.end();
        wasWell = false;
      } else if (before !== undefined && lastMs !== undefined) {
        blame.add(before, nowMs - lastMs);
        if (isTrouble(before.verdict) && !hasNoUserImpact(before)) doubtfulMs += nowMs - lastMs;
      }
      before = cluster;
      lastMs = nowMs;
      if (isTrouble(verdict)) {
        fromMs ??= nowMs;
        endMs = undefined;
      } else if (verdict === 'ok') endMs ??= nowMs;
      const isBroken = brokenIn(cluster) > 0;
      if (isBroken || cluster.counts.starting > 0) calmMs = undefined;
      else if (wasBroken) calmMs ??= nowMs;
      wasBroken ||= isBroken;
      wasWell ||= verdict === 'ok' && !isFirstLook(moment);
      const unclear = capabilities.flatMap(({ id, state }) =>
        state === 'unknown' ? [`lost ${id}`, `degraded ${id}`] : [],
      );
      losses.at(
        nowMs,
        lossesIn(capabilities, !wasWell && isOld(moment)),
        (old) => old,
        (id) => unclear.includes(id),
      );
      causes.add(moment);
      if (said.at(-1)?.sentence !== sentence) said.push({ atMs: nowMs, verdict, sentence });
    },
    /** Undefined if nothing was wrong. `within`: when the worst began and was over, if something was broken before or later. */
    incident: (within?: Span): Incident | undefined => {
      if (fromMs === undefined || lastMs === undefined) return undefined;
      const toMs = lastMs;
      const overMs = within?.toMs ?? calmMs;
      const beganMs = fromMs;
      const isFirstPoll = ({ verdict, atMs }: Said): boolean => verdict === 'unknown' && atMs < beganMs;
      const isGuess = (from: number, to = toMs): boolean => to - from < GUESS_MS;
      const sentence = blame.sentence() ?? said.find(({ verdict }) => isTrouble(verdict))?.sentence ?? '';
      return {
        isHarmless: doubtfulMs < Math.min(GUESS_MS, toMs - fromMs),
        sentence,
        users: blame.users(sentence),
        fromMs: Math.max(fromMs, within?.fromMs ?? fromMs),
        seenMs: lastMs,
        gaps,
        losses: losses.all(),
        said: said
          .filter(
            (one, index) =>
              !isFirstPoll(one) &&
              (one.sentence === sentence ||
                index === said.length - 1 ||
                !isGuess(one.atMs, said[index + 1]?.atMs)),
          )
          .filter(({ sentence: what }, index, all) => what !== all[index - 1]?.sentence),
        causes: causes.all(blame.cause(), GUESS_MS, toMs),
        isMended: endMs !== undefined || overMs === undefined,
        ...((endMs ?? overMs) === undefined ? {} : { toMs: endMs ?? overMs }),
      };
    },
  };
};
