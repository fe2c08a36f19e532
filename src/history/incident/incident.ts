/**
 * Gathers what happened from moments that were judged again: what users lost and for how long, the causes, and what the
 * cluster was said to be.
 */

import { hasNoUserImpact } from '../../diagnose/impact/evidence.ts';
import { presentEffects } from '../../diagnose/impact/user-impact.ts';
import type { Change, Changes } from '../../model/change.ts';
import type { CapabilityState, Cluster } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { GUESS_MS, type HeadlineSpan, isSaidAlike, saidOf, spanOf, worstOf } from './headlines.ts';
import { createSeenCauses, isFirstLook, type Judged, type SeenCause } from './seen-causes.ts';
import { createTracker, type Span } from './tracker.ts';
import { isTrouble } from './troubled-times.ts';

type Gap = { readonly fromMs: number; readonly toMs: number };

/** Something that users could not do, or not well. */
export type Loss = Span & {
  readonly title: string;
  readonly state: 'lost' | 'degraded';
  /** It was there before anybody watched, so it began earlier. */
  readonly isOld?: true;
  /** It belongs to no capability, and its title is a whole sentence. */
  readonly isSentence?: true;
  readonly isGuess?: boolean;
};

/** Its span is that of the worst headline: see `spanOf`. */
export type Incident = Span & {
  readonly worst: HeadlineSpan;
  /** The last moment that is known of it. */
  readonly seenMs: number;
  /** When the cluster was well again. Later than `toMs`, or absent, if something less serious was still wrong then. */
  readonly wellMs?: number;
  /** There was evidence all the time that users noticed nothing. */
  readonly isHarmless: boolean;
  /** Oldest first. */
  readonly headlines: readonly HeadlineSpan[];
  /** What the nodes remember from `BEFORE_MS` before its cause on, oldest first. */
  readonly changes: readonly (Change & { readonly node: NodeName })[];
  /** The nodes that have told their changes since its cause began, and those of them that could not read their journal. */
  readonly asked: readonly NodeName[];
  readonly withoutJournal: readonly NodeName[];
  /** Oldest first. */
  readonly losses: readonly Loss[];
  /** The one that the worst headline named, then the others, oldest first. */
  readonly causes: readonly SeenCause[];
  /** When nothing was recorded. What was wrong before counts until then. */
  readonly gaps: readonly Gap[];
};

/** Changes so long before an incident are told with it. */
export const BEFORE_MS = 3_600_000;
/** Moments are a second apart, or some seconds on a busy host. */
const GAP_MS = 60_000;

/** A capability that was lost and later degraded has two rows. */
const lossesIn = (
  capabilities: readonly (CapabilityState & Pick<Loss, 'isSentence'>)[],
  isOld: boolean,
): ReadonlyMap<string, Omit<Loss, keyof Span>> =>
  new Map(
    capabilities.flatMap(({ id, title, state, isSentence, isGuess }) =>
      state === 'lost' || state === 'degraded'
        ? [[`${state} ${id}`, { title, state, ...(isOld && { isOld }), isSentence, isGuess }]]
        : [],
    ),
  );

/** In the first moments, something is wrong that began before anybody watched. */
const isOld = ({ nowMs, facts, cluster }: Judged): boolean =>
  nowMs - facts.startedAtMs < GAP_MS &&
  cluster.causes.some(({ changed }) => changed.fromMs <= facts.startedAtMs);

/** When nothing was down or started any more, if something was. */
const calmIn = (headlines: readonly HeadlineSpan[]): number | undefined =>
  headlines.some(({ broken }) => broken > 0)
    ? headlines[headlines.findLastIndex((one) => one.verdict === 'down' || one.broken + one.starting > 0) + 1]
        ?.fromMs
    : undefined;

/** Takes the moments of one incident, oldest first; `incident` is what they tell together. */
export const createIncident = () => {
  const losses = createTracker<Omit<Loss, keyof Span>>();
  const causes = createSeenCauses();
  const headlines: HeadlineSpan[] = [];
  const gaps: Gap[] = [];
  /** A console that is opened anew has not asked yet. */
  const changes = new Map<NodeName, Changes>();
  let wasWell = false;
  let doubtfulMs = 0;
  let before: Cluster | undefined;
  return {
    add: (moment: Judged): void => {
      const { nowMs, cluster, facts } = moment;
      const effects = presentEffects(cluster).map((effect) => ({ ...effect, isSentence: true as const }));
      const capabilities = [...cluster.capabilities, ...effects];
      const said = saidOf(cluster, nowMs, nowMs);
      const last = headlines.at(-1);
      if (last === undefined || before === undefined) headlines.push(said);
      else if (nowMs - last.toMs > GAP_MS) {
        gaps.push({ fromMs: last.toMs, toMs: nowMs });
        headlines.push(said);
        losses.end();
        causes.end();
        wasWell = false;
      } else {
        headlines.splice(-1, 1, { ...last, toMs: nowMs }, ...(isSaidAlike(last, said) ? [] : [said]));
        if (isTrouble(before.verdict) && !hasNoUserImpact(before)) doubtfulMs += nowMs - last.toMs;
      }
      before = cluster;
      wasWell ||= cluster.verdict === 'ok' && !isFirstLook(moment);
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
      for (const [node, own] of facts.changes) changes.set(node, own);
    },
    /** Undefined if nothing was wrong. `within`: when it began and was over, if something was broken before or later. */
    incident: (within?: Span): Incident | undefined => {
      const worst = worstOf(headlines);
      const seenMs = headlines.at(-1)?.toMs;
      if (worst === undefined || seenMs === undefined) return undefined;
      const span = spanOf(headlines, worst);
      const fromMs = Math.max(span.fromMs, within?.fromMs ?? span.fromMs);
      const toMs = span.toMs ?? within?.toMs ?? calmIn(headlines.filter((one) => one.fromMs >= fromMs));
      const seen = causes.all(worst.blamed?.id, worst, GUESS_MS, seenMs);
      const beganMs = Math.min(fromMs, seen[0]?.began?.fromMs ?? fromMs);
      const asked = [...changes].flatMap(([node, { atMs }]) => (atMs >= beganMs ? node : [])).toSorted();
      return {
        worst,
        fromMs,
        toMs,
        wellMs: headlines.find((one) => one.verdict === 'ok' && one.fromMs >= (toMs ?? Infinity))?.fromMs,
        seenMs,
        isHarmless: doubtfulMs < Math.min(GUESS_MS, seenMs - fromMs),
        gaps,
        headlines,
        losses: losses.all(),
        causes: seen,
        changes: [...changes]
          .flatMap(([node, own]) => own.changes.map((change) => ({ ...change, node })))
          .filter(({ atMs }) => atMs >= beganMs - BEFORE_MS && atMs <= seenMs)
          .toSorted((one, other) => one.atMs - other.atMs),
        asked,
        withoutJournal: asked.filter((node) => !changes.get(node)?.hasJournal),
      };
    },
  };
};
