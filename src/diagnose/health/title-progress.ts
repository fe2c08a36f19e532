/**
 * Derives the progress of a PostgreSQL replica from process titles, for `replication.ts`. A replica is compared with
 * what it has received, and with what its own upstream server has sent to it. That also holds for a cascading replica,
 * and for one whose primary is not watched. The titles name only the segment that is replayed, so they can show that a
 * replica is behind, but never that it is current. Pure.
 */

import type { ReplicaState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import type { ReplicaLog } from '../../model/known-lines.ts';
import { formatSize } from '../../model/text/quantities.ts';
import type { InternalFault, TitlePositions } from '../../model/unit-internals.ts';
import { DEFAULT_SEGMENT_BYTES, replayedUpTo, sizesWithoutBacklog, walPosition } from '../../model/wal.ts';
import type { EvaluatedInstance } from './evaluate-instance.ts';
import { nodeAtHost, type Observed } from './group-reports.ts';
import { knownLinesOf, titlesOf } from './inner-readings.ts';

/** Only so much is on its way to a replica. A stream that is further off belongs to another server on its node. */
const MAX_IN_FLIGHT_BYTES = 256 * 1024 ** 2;

export type TitleProgress = {
  readonly atMs: number;
  /** The replica has replayed at most up to `position`, and should have got to `target`. */
  readonly position: number;
  readonly received: number;
  readonly target: number;
  /** The node that sends to the replica, if it is watched. */
  readonly upstream: NodeName | undefined;
  /** The oldest reading whose received WAL is not replayed yet. */
  readonly backlog: ReplicaState['owes'];
  /** The replay lags on purpose, so `position` is what the replica has received. */
  readonly isDelayed: boolean;
  /** Why the replay may stand still. */
  readonly obstacle: 'paused' | 'suspended' | undefined;
};

type Replay = NonNullable<TitlePositions['replay']>;

/** A size other than the default is assumed only if it explains the whole backlog, and the log allows it. */
const segmentBytesOf = (
  replay: Replay,
  { streamStart, wasPaused }: ReplicaLog,
  isSuspended: boolean,
): number => {
  const isAllowed = (bytes: number): boolean =>
    !wasPaused && !isSuspended && (walPosition(streamStart) ?? 0) % bytes === 0;
  return replay.segmentBytes ?? sizesWithoutBacklog(replay).find(isAllowed) ?? DEFAULT_SEGMENT_BYTES;
};

/**
 * The setting of a delay is often in a file that only PostgreSQL may read. But a process that sleeps beside a backlog
 * has no other reason, if the log of its whole run shows no pause. A wait for a query has a title of its own.
 */
const isDelayedOnPurpose = ({ process }: TitlePositions, log: ReplicaLog): boolean => {
  const hasNoOtherReason = process?.state === 'S' && log.isComplete === true && !log.wasPaused;
  return process?.hasDelaySetting === true || log.isDelayed === true || hasNoOtherReason;
};

/** The streams that the other members send to this member's node. */
export const streamsTo = (
  { node }: EvaluatedInstance,
  members: readonly EvaluatedInstance[],
  observed: Observed,
): readonly { readonly sender: NodeName; readonly position: number }[] =>
  members.flatMap((sender) =>
    (titlesOf(sender, observed.facts)?.positions?.sent ?? []).flatMap(({ host, position }) =>
      sender.node !== node && nodeAtHost(observed, host, sender.node) === node
        ? { sender: sender.node, position }
        : [],
    ),
  );

/** Undefined unless the member's titles show a replica that streams. */
export const titleProgressOf = (
  member: EvaluatedInstance,
  members: readonly EvaluatedInstance[],
  observed: Observed,
): TitleProgress | undefined => {
  const positions = titlesOf(member, observed.facts)?.positions;
  const replay = positions?.replay;
  if (positions === undefined || replay === undefined || member.unreachable) return undefined;
  const { received, backlog } = replay;
  const log = knownLinesOf(member, observed.facts)?.replica ?? {};
  const isSuspended = positions.process?.state.toUpperCase() === 'T';
  const segmentBytes = segmentBytesOf(replay, log, isSuspended);
  const replayed = replayedUpTo(replay, segmentBytes);
  const isDelayed = replayed < received && !isSuspended && isDelayedOnPurpose(positions, log);
  const position = isDelayed ? received : replayed;
  const [stream] = streamsTo(member, members, observed)
    .filter((one) => Math.abs(one.position - received) < MAX_IN_FLIGHT_BYTES)
    .toSorted((a, b) => b.position - a.position);
  const pause = log.wasPaused ? 'paused' : undefined;
  return {
    atMs: positions.atMs,
    position,
    received,
    target: Math.max(received, stream?.position ?? 0),
    upstream: stream?.sender,
    backlog:
      backlog && position < backlog.received
        ? { position: backlog.received, atMs: backlog.atMs, from: replayedUpTo(backlog, segmentBytes) }
        : undefined,
    isDelayed,
    obstacle: isSuspended ? 'suspended' : pause,
  };
};

const STANDSTILLS = {
  paused: ['its replay was paused', 'resume the replay with pg_wal_replay_resume()'],
  suspended: ['its replay is suspended by a signal', "send SIGCONT to PostgreSQL's startup process"],
  unknown: ['its replay stands still', "read in PostgreSQL's log why the replay has stopped"],
} as const;

const explanationOf = (progress: TitleProgress, hasMoved: boolean): readonly [string, string] => {
  const { position, received, upstream = 'its primary', obstacle = 'unknown' } = progress;
  if (position === received)
    return [
      `it does not receive what ${upstream} sends`,
      'check the WAL receiver and the network to its primary',
    ];
  return hasMoved
    ? ['its replay is too slow', 'find what slows the replay, such as the disk, or write less']
    : STANDSTILLS[obstacle];
};

/** Describes a replica that is behind. `goal` is the position that it has not reached in time. */
export const lagFault = (progress: TitleProgress, goal: ReplicaState['owes']): InternalFault => {
  const { position, received } = progress;
  const [explanation, remedy] = explanationOf(progress, position !== goal?.from);
  const amount = received - position >= 1024 ** 2 ? `${formatSize(received - position)} ` : '';
  return {
    kind: 'behind',
    message: `the replica is ${amount}behind: ${explanation}`,
    impact: 'Reads from the replica return old data.',
    remedy,
    ...(position === received && { causedByPeer: true }),
  };
};
