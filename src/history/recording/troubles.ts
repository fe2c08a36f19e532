/** Finds the times of a recording in which the cluster was not well. */
import { setImmediate } from 'node:timers/promises';
import type { ClusterEvent } from '../../model/cluster.ts';
import { type HeadlineSpan, saidOf, worstOf } from '../incident/headlines.ts';
import {
  calmStretches,
  createLastTrouble,
  type OverTrouble,
  troubledTimes,
} from '../incident/troubled-times.ts';
import type { Recording } from './reader.ts';

export const troublesIn = async (recording: Recording): Promise<ReturnType<typeof troubledTimes>> => {
  const changes: Parameters<typeof troubledTimes>[0][number][] = [];
  // What was wrong when the recording began is no change in it.
  for await (const { nowMs, cluster } of recording.moments()) {
    changes.push({ atMs: nowMs, subject: { kind: 'cluster' }, to: cluster.verdict });
    break;
  }
  for await (const change of recording.changes()) changes.push(change);
  return troubledTimes(changes);
};

/** Who comes later than this asks for a report. */
export const RECENT_MS = 12 * 3_600_000;

/** A moment between two changes stands for the time between them: to judge all moments of a long trouble takes minutes. */
const JUDGED = 12;

/** The last trouble before `nowMs` that is over. */
export const lastTroubleIn = async (
  recording: Pick<Recording, 'changesBack' | 'at'>,
  nowMs: number,
): Promise<OverTrouble | undefined> => {
  const { add, found } = createLastTrouble();
  const changes: ClusterEvent[] = [];
  for await (const change of recording.changesBack(nowMs)) {
    if (change.atMs < nowMs - RECENT_MS || add(change)) break;
    changes.push(change);
  }
  const trouble = found();
  if (trouble === undefined) return undefined;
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
