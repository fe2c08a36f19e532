/** Writes what the program itself does to a file, for a bug report: `--debug-log`. */
import { closeSync, constants, fchmodSync, fstatSync, openSync, renameSync, writeSync } from 'node:fs';
import { arch, platform } from 'node:os';
import { type DebugNote, debugChannel } from '../lib/debug-channel.ts';
import { codeOf } from '../lib/error-code.ts';
import { redactForStorage } from '../model/text/redact.ts';
import { exitCode, refusal } from './command.ts';

const { O_APPEND, O_CREAT, O_NOFOLLOW, O_NONBLOCK, O_WRONLY } = constants;
/** The file is renamed to FILE.1 before it gets larger. */
const MAX_BYTES = 10 * 1024 ** 2;
const LINE_CHARS = 4000;

type Options = {
  readonly file: string;
  /** Wall time, ms. */
  readonly now: () => number;
  readonly maxBytes?: number;
};

/** Opens the file for its owner only, because the log names nodes and commands. Throws if it cannot be written. */
const openPrivate = (file: string): { readonly handle: number; readonly size: number } => {
  const handle = openSync(file, O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK, 0o600);
  try {
    const stats = fstatSync(handle);
    if (!stats.isFile()) throw new Error(`${file} is not a file`);
    fchmodSync(handle, 0o600);
    return { handle, size: stats.size };
  } catch (error) {
    closeSync(handle);
    throw error;
  }
};

/** Opens the log, or throws. Its writes are synchronous, so that the last lines before a crash are kept. */
const openDebugLog = ({ file, now, maxBytes = MAX_BYTES }: Options) => {
  let openFile: ReturnType<typeof openPrivate> | undefined = openPrivate(file);
  const close = (): void => {
    if (openFile !== undefined) closeSync(openFile.handle);
    openFile = undefined;
  };
  const write = (note: DebugNote): void => {
    if (openFile === undefined) return;
    const clippedFields = Object.entries(note).map(([key, value]) => [
      key,
      typeof value === 'string' ? redactForStorage(value, LINE_CHARS).slice(0, LINE_CHARS) : value,
    ]);
    const line = `${JSON.stringify({ at: new Date(now()).toISOString(), ...Object.fromEntries(clippedFields) })}\n`;
    const bytes = Buffer.byteLength(line);
    try {
      if (openFile.size > 0 && openFile.size + bytes > maxBytes) {
        close();
        renameSync(file, `${file}.1`);
        openFile = openPrivate(file);
      }
      writeSync(openFile.handle, line);
      openFile = { ...openFile, size: openFile.size + bytes };
    } catch {
      // A full disk ends the log, but must not end the command.
      close();
    }
  };
  return { write, close };
};

const errorNote = (error: unknown): DebugNote => ({
  what: 'error',
  code: codeOf(error),
  stack: error instanceof Error ? (error.stack ?? error.message) : String(error),
});

/** Logs `run` from its start to its end, and returns its exit code. Refuses to run it if the file cannot be written. */
export const withDebugLog = async (
  options: Options,
  start: { readonly command: string; readonly version: string },
  run: () => Promise<number>,
): Promise<number> => {
  let log: ReturnType<typeof openDebugLog>;
  try {
    log = openDebugLog(options);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    const remedy = 'Name a file that you may write to.';
    throw refusal(`cannot write the debug log: ${reason}`, remedy, exitCode.cannotCreate);
  }
  const onNote = (note: unknown): void => log.write(note as DebugNote);
  const logError = (error: unknown): void => log.write(errorNote(error));
  debugChannel.subscribe(onNote);
  // Unlike `uncaughtException`, this event does not change how the error is handled.
  process.on('uncaughtExceptionMonitor', logError);
  log.write({ what: 'start', ...start, node: process.version, system: `${platform()} ${arch()}` });
  try {
    const code = await run();
    log.write({ what: 'end', code });
    return code;
  } catch (error) {
    logError(error);
    throw error;
  } finally {
    debugChannel.unsubscribe(onNote);
    process.off('uncaughtExceptionMonitor', logError);
    log.close();
  }
};
