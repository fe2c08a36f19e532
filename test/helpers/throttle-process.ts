/** Lets a process and its descendants run only a tenth of the time, as on a busy host. */
import { readdirSync, readFileSync } from 'node:fs';

const RUN_MS = 100;
const STOP_MS = 900;

/** The process and all its descendants, without those that have ended. */
const processTree = (pid: number): readonly number[] => {
  try {
    const threads = readdirSync(`/proc/${pid}/task`);
    const children = threads.flatMap((thread) =>
      readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8').trim().split(' ').filter(Boolean),
    );
    return [pid, ...children.flatMap((child) => processTree(Number(child)))];
  } catch {
    return [];
  }
};

const signal = (pids: readonly number[], name: 'SIGSTOP' | 'SIGCONT'): void => {
  for (const pid of pids) {
    try {
      process.kill(pid, name);
    } catch {
      // It has just ended.
    }
  }
};

/**
 * Begins at once, and returns a function that ends it. Linux only. The console treats each SIGCONT as the end of a
 * Ctrl-Z and drops what was typed before it, so tests must not type meanwhile.
 */
export const throttleProcess = (pid: number): (() => void) => {
  let suspendedPids: readonly number[] = [];
  let timer: NodeJS.Timeout | undefined;
  const suspend = (): void => {
    suspendedPids = processTree(pid);
    signal(suspendedPids, 'SIGSTOP');
    timer = setTimeout(resume, STOP_MS);
  };
  const resume = (): void => {
    signal(suspendedPids, 'SIGCONT');
    timer = setTimeout(suspend, RUN_MS);
  };
  suspend();
  return () => {
    // A second call sends nothing: the console would drop the key that comes next.
    if (timer === undefined) return;
    clearTimeout(timer);
    timer = undefined;
    signal(suspendedPids, 'SIGCONT');
  };
};
