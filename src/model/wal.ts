/**
 * Computes with positions in PostgreSQL's write-ahead log (WAL). A position is a number of bytes. The name of a segment
 * holds its timeline, the upper 32 bits of its position, and its index among the segments with those bits. Pure.
 */

const MIB = 1024 ** 2;
const UPPER_UNIT = 2 ** 32;
export const DEFAULT_SEGMENT_BYTES = 16 * MIB;
/** The sizes that initdb accepts, largest first. No title says which one a server has. */
const SEGMENT_SIZES = Array.from({ length: 11 }, (_, index) => (1024 * MIB) / 2 ** index);

/** Parses a position such as "16/B374D848". */
export const walPosition = (text = ''): number | undefined => {
  const [, upper, lower] = /^([\dA-F]{1,8})\/([\dA-F]{1,8})$/u.exec(text) ?? [];
  return upper && lower ? Number.parseInt(upper, 16) * UPPER_UNIT + Number.parseInt(lower, 16) : undefined;
};

/** What a replica has received, and the name of the segment that it replays. */
export type Replay = { readonly received: number; readonly segment: string };

const indexOf = (segment: string): number => Number.parseInt(segment.slice(16), 16);

const startOf = (segment: string, segmentBytes: number): number =>
  Number.parseInt(segment.slice(8, 16), 16) * UPPER_UNIT + indexOf(segment) * segmentBytes;

/** The sizes with which the segment exists and has been received, largest first. */
const possibleSizes = ({ received, segment }: Replay): readonly number[] =>
  SEGMENT_SIZES.filter(
    (bytes) => indexOf(segment) * bytes < UPPER_UNIT && startOf(segment, bytes) <= received,
  );

/** The sizes with which the replica would be replaying the newest segment that it has. */
export const sizesWithoutBacklog = (replay: Replay): readonly number[] =>
  possibleSizes(replay).filter((bytes) => startOf(replay.segment, bytes) + bytes >= replay.received);

/** The position that the replay has reached at most, if a segment has at most `segmentBytes`. */
export const replayedUpTo = (replay: Replay, segmentBytes: number): number => {
  const bytes = possibleSizes(replay).find((size) => size <= segmentBytes);
  return bytes === undefined
    ? replay.received
    : Math.min(replay.received, startOf(replay.segment, bytes) + bytes);
};

/** Whether the upper 32 bits of a position are zero, as in a cluster that has hardly been written to. */
export const isEarlyPosition = (position: number): boolean => position < UPPER_UNIT;
