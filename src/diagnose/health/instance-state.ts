/** Turns the reading of an instance into the state that is shown, with the times since when it has been so. */

import type { InstanceState } from '../../model/cluster.ts';
import { share } from '../../model/share.ts';
import type { JudgeInput } from './judge-input.ts';
import type { InstanceReading } from './judge-instance.ts';

/** A start attempt keeps the time when the instance went down: in a crash loop, all attempts are one outage. */
const downSince = (
  { verdict }: InstanceReading,
  before: InstanceState | undefined,
  nowMs: number,
): number | undefined => {
  if (verdict === 'down') return before?.downSinceMs ?? nowMs;
  return verdict === 'starting' || verdict === 'late' ? before?.downSinceMs : undefined;
};

type Draft = { -readonly [K in keyof InstanceState]: InstanceState[K] };

/** The state to show for a reading; the same object as before when it shows the same. */
export const toState = (reading: InstanceReading, { previous, nowMs }: JudgeInput): InstanceState => {
  const before = previous?.instances.get(reading.id);
  const next: Draft = {
    id: reading.id,
    service: reading.service,
    node: reading.node,
    verdict: reading.verdict,
    word: reading.word,
    reason: reading.reason,
    sinceMs: before?.verdict === reading.verdict ? before.sinceMs : nowMs,
    stale: reading.stale,
    checks: reading.checks,
    insecure: reading.insecure,
  };
  const downMs = downSince(reading, before, nowMs);
  if (downMs !== undefined) next.downSinceMs = downMs;
  if (reading.blockedBy !== undefined) next.blockedBy = reading.blockedBy;
  else if (reading.left !== undefined) next.left = reading.left;
  else if (reading.unmet !== undefined) next.unmet = reading.unmet;
  if (reading.split !== undefined) next.split = reading.split;
  if (reading.ageMs !== undefined) next.ageMs = reading.ageMs;
  if (reading.latencyMs !== undefined) next.latencyMs = reading.latencyMs;
  if (reading.raft !== undefined) next.raft = reading.raft;
  if (reading.voteless !== undefined) next.voteless = reading.voteless;
  if (reading.raftSinceMs !== undefined) next.raftSinceMs = reading.raftSinceMs;
  if (reading.clusterSize !== undefined) next.clusterSize = reading.clusterSize;
  if (reading.unit !== undefined) next.unit = reading.unit;
  if (reading.provenMs !== undefined) next.provenMs = reading.provenMs;
  if (reading.certificateNotAfterMs !== undefined) {
    next.certificateNotAfterMs = reading.certificateNotAfterMs;
  }
  // Keeps the old cause until the causes are computed; usually it is the same again.
  if (before?.because !== undefined && before.verdict === next.verdict) next.because = before.because;
  return share(before, next);
};
