/**
 * Detects changed files by polling: the kernel's file events miss some changes by editors, swapped links and network
 * mounts.
 */
import { stat } from 'node:fs/promises';

export type FileWatchOptions = {
  /** Called before each poll. */
  readonly files: () => readonly string[];
  readonly everyMs: number;
  /** Called once changed files have stayed the same for two polls, so that no half-written file is read. */
  readonly onChange: () => void;
  /** While this returns true, `onChange` is called every few polls, even without a change. */
  readonly isUnsettled?: () => boolean;
};

/** The number of polls between two calls of `onChange` while `isUnsettled` is true. */
const UNSETTLED_POLLS = 4;

const fingerprintOf = async (path: string): Promise<string> => {
  try {
    const { ino, size, mtimeMs, ctimeMs } = await stat(path);
    return `${path} ${ino} ${size} ${mtimeMs} ${ctimeMs}`;
  } catch (error) {
    return `${path} ${error instanceof Error && 'code' in error ? String(error.code) : 'unknown'}`;
  }
};

/** Watches until the returned function is called. */
export const watchFiles = ({
  files,
  everyMs,
  onChange,
  isUnsettled = () => false,
}: FileWatchOptions): (() => void) => {
  let reportedFingerprint: string | undefined;
  let previousFingerprint: string | undefined;
  let timer: NodeJS.Timeout | undefined;
  let isClosed = false;
  let unsettledPolls = 0;
  const pollOnce = async (): Promise<void> => {
    const fingerprint = (await Promise.all(files().map(fingerprintOf))).join('\n');
    if (isClosed) return;
    reportedFingerprint ??= fingerprint;
    unsettledPolls = isUnsettled() ? unsettledPolls + 1 : 0;
    if (
      (fingerprint !== reportedFingerprint && fingerprint === previousFingerprint) ||
      unsettledPolls >= UNSETTLED_POLLS
    ) {
      if (fingerprint === previousFingerprint) reportedFingerprint = fingerprint;
      unsettledPolls = 0;
      onChange();
    }
    previousFingerprint = fingerprint;
    // Align the poll to a multiple of the interval, when other timers wake the process anyway.
    const offsetFromMultipleMs = ((performance.now() + everyMs / 2) % everyMs) - everyMs / 2;
    timer = setTimeout(() => void pollOnce(), everyMs - offsetFromMultipleMs);
  };
  void pollOnce();
  return () => {
    isClosed = true;
    clearTimeout(timer);
  };
};
