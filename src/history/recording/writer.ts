/** Writes a recording to disk, in compressed files of some minutes, and deletes the oldest ones. */
import { createWriteStream, type WriteStream } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { constants, createGzip, type Gzip } from 'node:zlib';
import type { Clock } from '../../lib/clock.ts';
import { reasonIn } from '../../lib/error-code.ts';
import { isFullDisk, reportWrite } from '../../lib/full-disk.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { Observation } from '../../model/observation.ts';
import { beginFile, type Encoder } from './encode.ts';
import { FILE_MS, fileName } from './format.ts';
import type { RecordedConsoleState } from './moment.ts';
import { createDirectory, deleteOldest, hasRoom, newestNumber, prune, remove } from './retention.ts';

/** No file takes more than this share of the space. */
const MAX_FILE_SHARE = 1 / 20;
/** The most characters that may be buffered for a slow disk. */
const MAX_BUFFERED_CHARS = 32 * 1024 * 1024;
/** How often a full disk is checked again, and how long writing must succeed before the disk counts as usable. */
const DISK_CHECK_MS = 10_000;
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
  readonly onNotice: (text: string) => void;
};

export type Recorder = ReturnType<typeof createRecorder>;

type OpenFile = {
  readonly gzip: Gzip;
  readonly encoder: Encoder;
  readonly startMs: number;
  /** Set once the file exists. */
  stream?: WriteStream;
};

/** The recorder's state while the disk is full. */
type FullDiskState = {
  /** Deleting old files was impossible or did not help, and the operator was told that recording waits. */
  isWaiting: boolean;
  hasRoom: boolean;
  /** The monotonic time of the next check for free space. */
  nextCheckAtMs: number;
};

/** Creates a recorder that writes nothing before the first moment. */
export const createRecorder = (options: RecorderOptions) => {
  const { directory, limits, clock, pid, onStopped, onNotice } = options;
  const recorderId = `${pid}-${Math.floor(clock.now()).toString(36)}`;
  /** Only a writer's last file may be unfinished, so each file that a full disk cuts off ends its writer. */
  let writer = recorderId;
  let failedFileCount = 0;
  let lastFileNumber = Promise.resolve(0);
  let file: OpenFile | undefined;
  let isStopped = false;
  let fullDisk: FullDiskState | undefined;
  /** Files that are still being written. */
  const pendingWrites = new Set<Promise<void>>();

  const stop = (reason: string): void => {
    if (isStopped) return;
    isStopped = true;
    file?.gzip.destroy();
    file = undefined;
    onStopped(reason);
  };

  const enforceRetention = (openPath: string): Promise<void> => {
    const { hours, megabytes } = limits();
    const bytes = megabytes * MEGABYTE;
    return prune(directory, { hours, bytes }, openPath, bytes * MAX_FILE_SHARE);
  };

  /** Returns a number higher than that of every existing file, and of every file that this writer has begun. */
  const nextNumber = (): Promise<number> => {
    const lastUsed = lastFileNumber;
    const newestOnDisk = newestNumber(directory).catch(() => 0);
    lastFileNumber = Promise.all([lastUsed, newestOnDisk]).then((numbers) => Math.max(...numbers) + 1);
    return lastFileNumber;
  };

  /** Deletes the oldest recordings the first time. If that does not help, or the disk fills again, waits for space. */
  const handleFullDisk = async (): Promise<void> => {
    const isFirst = fullDisk === undefined;
    fullDisk ??= { isWaiting: false, hasRoom: false, nextCheckAtMs: 0 };
    fullDisk.hasRoom = false;
    fullDisk.nextCheckAtMs = clock.monotonic() + DISK_CHECK_MS;
    if (isFirst && (await deleteOldest(directory, clock)) && (await hasRoom(directory))) {
      fullDisk.hasRoom = true;
      onNotice('the disk is full: the oldest recordings were deleted');
    } else if (!fullDisk.isWaiting) {
      fullDisk.isWaiting = true;
      onNotice('the disk is full: recording waits until there is space');
    }
  };
  /** The running `handleFullDisk`. It is shared, because the closing file and the next one can both hit a full disk. */
  let cleanup: Promise<void> | undefined;
  const makeRoom = (): Promise<void> => {
    cleanup ??= handleFullDisk().finally(() => {
      cleanup = undefined;
    });
    return cleanup;
  };

  /**
   * True if nothing can be written now. Also polls for free space, and clears `fullDisk` once a new file has been
   * written for `DISK_CHECK_MS` without an error.
   */
  const isFull = (): boolean => {
    if (fullDisk === undefined) return false;
    if (file !== undefined) {
      if (clock.now() - file.startMs < DISK_CHECK_MS) return false;
      if (fullDisk.isWaiting) onNotice('there is space again: recording continues');
      reportWrite(directory, recorderId);
      fullDisk = undefined;
      return false;
    }
    const diskState = fullDisk;
    if (!diskState.hasRoom && clock.monotonic() >= diskState.nextCheckAtMs) {
      diskState.nextCheckAtMs = clock.monotonic() + DISK_CHECK_MS;
      void hasRoom(directory).then(
        (isEnough) => {
          diskState.hasRoom = isEnough;
        },
        () => {},
      );
    }
    return !diskState.hasRoom;
  };

  const streamToDisk = async (newFile: OpenFile): Promise<void> => {
    const path = join(directory, fileName({ startMs: newFile.startMs, writer, number: await nextNumber() }));
    try {
      await createDirectory(directory);
      const stream = createWriteStream(path, { flags: 'wx', mode: 0o600 });
      newFile.stream = stream;
      stream.once('open', () => void enforceRetention(path).catch(() => {}));
      await pipeline(newFile.gzip, stream);
    } catch (error) {
      if (!isFullDisk(error)) return stop(reasonIn(error));
      reportWrite(directory, recorderId, error);
      failedFileCount += 1;
      writer = `${recorderId}-${failedFileCount}`;
      if (file === newFile) file = undefined;
      if (newFile.stream?.bytesWritten === 0) await remove(path);
      if (!isStopped) await makeRoom().catch((reason: unknown) => stop(reasonIn(reason)));
    }
  };

  /** Starts a new file. `startMs` is the time of its first moment, which is a little earlier than now. */
  const startFile = (state: RecordedConsoleState, startMs: number): OpenFile => {
    file?.gzip.end();
    // Each line can be read as soon as it is written, also after the process was killed.
    const gzip = createGzip({ flush: constants.Z_SYNC_FLUSH });
    const { encoder, lines } = beginFile(state);
    gzip.write(lines);
    const newFile: OpenFile = { gzip, encoder, startMs };
    const pendingWrite = streamToDisk(newFile).finally(() => pendingWrites.delete(pendingWrite));
    pendingWrites.add(pendingWrite);
    return newFile;
  };

  let lastRecordedCluster: Cluster | undefined;
  /** True if the file has reached its age or size limit, the configuration has changed, or moments were skipped. */
  const needsNewFile = ({ startMs, stream }: OpenFile, { cluster }: RecordedConsoleState): boolean => {
    const ageMs = clock.now() - startMs;
    return (
      cluster !== lastRecordedCluster ||
      ageMs < 0 ||
      ageMs >= FILE_MS ||
      (stream?.bytesWritten ?? 0) > limits().megabytes * MEGABYTE * MAX_FILE_SHARE
    );
  };

  return {
    /** Records one moment. `before`: the state to which these observations were added. */
    record: (
      observations: readonly Observation[],
      before: RecordedConsoleState,
      after: RecordedConsoleState,
    ): void => {
      if (isStopped || isFull()) return;
      if (file === undefined || needsNewFile(file, before)) file = startFile(before, after.nowMs);
      lastRecordedCluster = after.cluster;
      file.gzip.write(file.encoder.moment(observations, before, after));
      if (file.gzip.writableLength > MAX_BUFFERED_CHARS) stop('the disk is too slow');
    },
    /** Resolves when everything is written. Never rejects. */
    close: async () => {
      isStopped = true;
      file?.gzip.end();
      file = undefined;
      await Promise.all(pendingWrites);
    },
  };
};
