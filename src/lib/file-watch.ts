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
  let known: string | undefined;
  let last: string | undefined;
  let timer: NodeJS.Timeout | undefined;
  let isClosed = false;
  let polls = 0;
  const pollOnce = async (): Promise<void> => {
    const now = (await Promise.all(files().map(fingerprintOf))).join('\n');
    if (isClosed) return;
    known ??= now;
    polls = isUnsettled() ? polls + 1 : 0;
    if ((now !== known && now === last) || polls >= UNSETTLED_POLLS) {
      if (now === last) known = now;
      polls = 0;
      onChange();
    }
    last = now;
    // Align the poll to a multiple of the interval, when other timers wake the process anyway.
    timer = setTimeout(() => void pollOnce(), everyMs * 1.5 - ((performance.now() + everyMs / 2) % everyMs));
  };
  void pollOnce();
  return () => {
    isClosed = true;
    clearTimeout(timer);
  };
};
