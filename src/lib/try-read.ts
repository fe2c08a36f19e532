/** Runs a parser on what a node has sent, so that neither its error nor its slowness reaches the rest of the console. */
import { type Context, createContext, Script } from 'node:vm';
import { codeOf } from './error-code.ts';

/** The largest honest answers take a fraction of it. */
const READ_MS = 500;

/** On a shorter text no parser of ours is slow, and to watch the time costs a thread. */
export const SHORT_BYTES = 4096;

export type Read<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly why: string };

const CALL = new Script('read()');
let context: Context | undefined;

const usedMs = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
};

/** Only the timeout of `vm` can end a pattern or a loop that is under way. */
const inTime = <T>(read: () => T, limitMs: number): T => {
  context ??= createContext();
  context.read = read;
  try {
    for (let timeout = limitMs; ; timeout *= 2) {
      const beforeMs = usedMs();
      try {
        return CALL.runInContext(context, { timeout });
      } catch (error) {
        if (codeOf(error) !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
        // If this process was kept from working meanwhile, that is no fault of the node.
        if (usedMs() - beforeMs >= limitMs / 2) throw new Error(`reading it takes more than ${limitMs} ms`);
      }
    }
  } finally {
    context.read = undefined;
  }
};

/**
 * Calls `read`, which must have no effects: it may be ended anywhere, and called again. `mayBeSlow`: its time is limited to `limitMs`.
 * `why` is not sanitised. Never throws.
 */
export const tryRead = <T>(read: () => T, mayBeSlow = false, limitMs = READ_MS): Read<T> => {
  try {
    return { ok: true, value: mayBeSlow ? inTime(read, limitMs) : read() };
  } catch (error) {
    return { ok: false, why: error instanceof Error ? error.message : String(error) };
  }
};
