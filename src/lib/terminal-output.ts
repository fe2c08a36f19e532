/**
 * Keeps a terminal that nobody reads from stopping this process. Node writes to a terminal synchronously, so a silent
 * ssh connection or a Ctrl-S would otherwise halt all polling, and a rollout in the middle of its drain.
 */
import { constants, openSync, writeSync } from 'node:fs';
import { isatty } from 'node:tty';
import { codeOf } from './error-code.ts';
import { tryRead } from './try-read.ts';

/** How soon a write is tried again after the terminal's buffer was full, ms. */
const RETRY_MS = 10;

/**
 * Opens the terminal a second time, because `O_NONBLOCK` on the inherited descriptor would also apply to the shell and
 * to a pager. The first path needs Linux and the right to open the device, which an account lacks after `su`.
 */
const reopen = (fd: number): number | undefined => {
  const flags = constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY;
  for (const path of [`/proc/self/fd/${fd}`, '/dev/tty']) {
    const result = tryRead(() => openSync(path, flags));
    if (result.ok) return result.value;
  }
  return undefined;
};

/** The second descriptor of each terminal. One process may open several consoles in turn. */
const reopenedFds = new Map<number, number | undefined>();

/** Writes as much as the terminal takes now, and the rest later. */
const writeAll = (fd: number, data: Buffer, done: (error?: Error) => void): void => {
  let writtenBytes = 0;
  try {
    writtenBytes = writeSync(fd, data);
  } catch (error) {
    if (error instanceof Error && codeOf(error) !== 'EAGAIN') {
      done(error);
      return;
    }
  }
  if (writtenBytes === data.length) done();
  else setTimeout(writeAll, RETRY_MS, fd, data.subarray(writtenBytes), done);
};

/**
 * Makes all further writes to `stream` wait in its buffer while the terminal takes nothing. Any other stream stays as
 * it is, and so does a terminal that cannot be opened again. `flushed` resolves when that buffer is empty, or is lost.
 */
export const writeWithoutBlocking = (stream: NodeJS.WriteStream & { readonly fd?: number }) => {
  const fd =
    stream.fd !== undefined && isatty(stream.fd)
      ? reopenedFds.getOrInsertComputed(stream.fd, reopen)
      : undefined;
  if (fd === undefined) return { flushed: async (): Promise<void> => {} };
  stream._writev = undefined;
  stream._write = (chunk: Buffer | string, encoding, done) =>
    writeAll(fd, typeof chunk === 'string' ? Buffer.from(chunk, encoding) : chunk, done);
  return { flushed: () => new Promise<void>((resolve) => stream.write('', () => resolve())) };
};
