/** Finds the times of a recording in which the cluster was not well. */
import { setImmediate } from 'node:timers/promises';
import { type HeadlineSpan, saidOf, worstOf } from '../incident/headlines.ts';
import {
  calmStretches,
  isTrouble,
  type OverTrouble,
  SAME_MS,
  type StateChange,
  troubledTimes,
} from '../incident/troubled-times.ts';
import type { Recording } from './reader.ts';

export const troublesIn = async (recording: Recording): Promise<ReturnType<typeof troubledTimes>> => {
  const changes: StateChange[] = [];
  // What was wrong when the recording began is no change in it.
  for await (const { nowMs, cluster } of recording.moments()) {
    const reason = cluster.headline.sentence;
    changes.push({ atMs: nowMs, subject: { kind: 'cluster' }, to: cluster.verdict, reason });
    break;
  }
  for await (const change of recording.changes()) changes.push(change);
  return troubledTimes(changes);
};

/** The trouble at `atMs` or the last one before it, with the changes that were read to find it, newest first. */
export const troubleAt = async (recording: Pick<Recording, 'changesBack'>, atMs: number, sinceMs = 0) => {
  const changes: StateChange[] = [];
  let troubleMs = -Infinity;
  for await (const change of recording.changesBack(atMs)) {
    const to = change.subject.kind === 'cluster' ? change.to : 'unknown';
    if (change.atMs < sinceMs || (to === 'ok' && troubleMs - change.atMs >= SAME_MS)) break;
    if (isTrouble(to)) troubleMs = change.atMs;
    changes.push(change);
  }
  return { ...troubledTimes(changes.toReversed()).at(-1), changes };
};

/** Shorter troubles are told only if a service served nobody: a restart, too, makes a cluster worse for a moment. */
const LEAST_MS = 60_000;

/** Who comes later than this asks for a report. */
export const RECENT_MS = 12 * 3_600_000;

/** A moment between two changes stands for the time between them: to judge all moments of a long trouble takes minutes. */
const JUDGED = 12;

/** The last trouble before `nowMs` that is over. */
export const lastTroubleIn = async (
  recording: Pick<Recording, 'changesBack' | 'at'>,
  nowMs: number,
): Promise<OverTrouble | undefined> => {
  const { fromMs, toMs, changes } = await troubleAt(recording, nowMs, nowMs - RECENT_MS);
  if (fromMs === undefined || toMs === undefined) return undefined;
  const own = changes.filter(({ subject, atMs }) => subject.kind === 'cluster' && atMs >= fromMs);
  if (toMs - fromMs < LEAST_MS && own.every(({ to }) => to !== 'down')) return undefined;
  const trouble = { fromMs, toMs };
  const said: HeadlineSpan[] = [];
  for (const { fromMs, toMs } of calmStretches(changes, trouble, JUDGED)) {
    const moment = await recording.at(toMs - 1);
    if (moment !== undefined) said.push(saidOf(moment.cluster, fromMs, toMs));
    // The console goes on meanwhile.
    await setImmediate();
  }
  const worst = worstOf(said);
  return worst && { ...trouble, sentence: worst.sentence };
};
