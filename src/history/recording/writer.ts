/** Writes a recording to disk, in compressed files of some minutes, and deletes the oldest ones. */
import { createWriteStream, type WriteStream } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { constants, createGzip, type Gzip } from 'node:zlib';
import type { Clock } from '../../lib/clock.ts';
import { reasonIn } from '../../lib/error-code.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Observation } from '../../model/observation.ts';
import { beginFile, type Encoder } from './encode.ts';
import { FILE_MS, fileName } from './format.ts';
import type { Recorded } from './moment.ts';
import { createDirectory, deleteOldest, hasRoom, isFullDisk, newestNumber, prune, remove } from './space.ts';

/** No file takes more than this share of the space. */
const FILE_SHARE = 1 / 20;
/** The most characters that may be buffered for a slow disk. */
const WAITING_CHARS = 32 * 1024 * 1024;
/** How often a full disk is checked again, and how long writing must succeed before the disk counts as usable. */
const LOOK_MS = 10_000;
const MEGABYTE = 1_000_000;

export type RecorderOptions = {
  /** The directory for this cluster only. It is created if it does not exist. */
  readonly directory: string;
  /** The retention limits (see `prune`). They are read again for each file. */
  readonly limits: () => { readonly hours: number; readonly megabytes: number };
  readonly clock: Clock;
  readonly pid: number;
  /** Called once if nothing more can be written, with the reason. */
  readonly onStopped: (reason: string) => void;
  /** Called with a sentence for the operator when the disk is full, and when recording resumes. */
  readonly onNews: (text: string) => void;
};

export type Recorder = ReturnType<typeof createRecorder>;

type OpenFile = {
  readonly gzip: Gzip;
  readonly encoder: Encoder;
  readonly startMs: number;
  /** Set once the file exists. */
  out?: WriteStream;
};

/** The recorder's state while the disk is full. */
type Full = {
  /** Nothing was deleted, or it did not help. */
  isWaiting: boolean;
  hasRoom: boolean;
  /** The monotonic time of the next check for free space. */
  lookAtMs: number;
};

/** Creates a recorder that writes nothing before the first moment. */
export const createRecorder = (options: RecorderOptions) => {
  const { directory, limits, clock, pid, onStopped, onNews } = options;
  const writer = `${pid}-${Math.floor(clock.now()).toString(36)}`;
  let number = Promise.resolve(0);
  let file: OpenFile | undefined;
  let isStopped = false;
  let full: Full | undefined;
  /** Files that are still being written. */
  const unfinished = new Set<Promise<void>>();

  const stop = (reason: string): void => {
    if (isStopped) return;
    isStopped = true;
    file?.gzip.destroy();
    file = undefined;
    onStopped(reason);
  };

  const keepLimits = (current: string): Promise<void> => {
    const { hours, megabytes } = limits();
    const bytes = megabytes * MEGABYTE;
    return prune(directory, { hours, bytes }, current, bytes * FILE_SHARE);
  };

  /** Returns a number higher than that of every existing file, and of every file that this writer has begun. */
  const nextNumber = (): Promise<number> => {
    const [before, newest] = [number, newestNumber(directory).catch(() => 0)];
    number = Promise.all([before, newest]).then((known) => Math.max(...known) + 1);
    return number;
  };

  /** Deletes old recordings only once. If the disk is full again right away, something else is filling it. */
  const giveUpOldest = async (): Promise<void> => {
    const isFirst = full === undefined;
    full ??= { isWaiting: false, hasRoom: false, lookAtMs: 0 };
    Object.assign(full, { hasRoom: false, lookAtMs: clock.monotonic() + LOOK_MS });
    if (isFirst && (await deleteOldest(directory, clock)) && (await hasRoom(directory))) {
      full.hasRoom = true;
      onNews('the disk is full: the oldest recordings were deleted');
    } else if (!full.isWaiting) {
      full.isWaiting = true;
      onNews('the disk is full: recording waits until there is space');
    }
  };
  /** Shared, because two files can hit the full disk at once: the one that is being closed, and the next. */
  let making: Promise<void> | undefined;
  const makeRoom = (): Promise<void> => {
    making ??= giveUpOldest().finally(() => {
      making = undefined;
    });
    return making;
  };

  /** True if nothing can be written now. */
  const isFull = (): boolean => {
    if (full === undefined) return false;
    if (file !== undefined) {
      if (clock.now() - file.startMs < LOOK_MS) return false;
      if (full.isWaiting) onNews('there is space again: recording continues');
      full = undefined;
      return false;
    }
    const waiting = full;
    if (!waiting.hasRoom && clock.monotonic() >= waiting.lookAtMs) {
      waiting.lookAtMs = clock.monotonic() + LOOK_MS;
      void hasRoom(directory).then(
        (room) => {
          waiting.hasRoom = room;
        },
        () => {},
      );
    }
    return !waiting.hasRoom;
  };

  const write = async (opened: OpenFile): Promise<void> => {
    const path = join(directory, fileName({ startMs: opened.startMs, writer, number: await nextNumber() }));
    try {
      await createDirectory(directory);
      const out = createWriteStream(path, { flags: 'wx', mode: 0o600 });
      opened.out = out;
      out.once('open', () => void keepLimits(path).catch(() => {}));
      await pipeline(opened.gzip, out);
    } catch (error) {
      if (!isFullDisk(error)) return stop(reasonIn(error));
      if (file === opened) file = undefined;
      if (opened.out?.bytesWritten === 0) await remove(path);
      if (!isStopped) await makeRoom().catch((reason: unknown) => stop(reasonIn(reason)));
    }
  };

  /** Starts a new file. `startMs` is the time of its first moment, which is a little earlier than now. */
  const open = (state: Recorded, startMs: number): OpenFile => {
    file?.gzip.end();
    // Each line can be read as soon as it is written, also after the process was killed.
    const gzip = createGzip({ flush: constants.Z_SYNC_FLUSH });
    const { encoder, lines } = beginFile(state);
    gzip.write(lines);
    const opened: OpenFile = { gzip, encoder, startMs };
    const written = write(opened).finally(() => unfinished.delete(written));
    unfinished.add(written);
    return opened;
  };

  let last: Cluster | undefined;
  /** True if the file has reached its age or size limit, the configuration has changed, or moments were skipped. */
  const needsNewFile = ({ startMs, out }: OpenFile, { cluster }: Recorded): boolean => {
    const ageMs = clock.now() - startMs;
    return (
      cluster !== last ||
      ageMs < 0 ||
      ageMs >= FILE_MS ||
      (out?.bytesWritten ?? 0) > limits().megabytes * MEGABYTE * FILE_SHARE
    );
  };

  return {
    /** Records one moment. `before`: the state to which these observations were added. */
    record: (observations: readonly Observation[], before: Recorded, after: Recorded): void => {
      if (isStopped || isFull()) return;
      if (file === undefined || needsNewFile(file, before)) file = open(before, after.nowMs);
      last = after.cluster;
      file.gzip.write(file.encoder.moment(observations, before, after));
      if (file.gzip.writableLength > WAITING_CHARS) stop('the disk is too slow');
    },
    /** Resolves when everything is written. Never rejects. */
    close: async () => {
      isStopped = true;
      file?.gzip.end();
      file = undefined;
      await Promise.all(unfinished);
    },
  };
};
