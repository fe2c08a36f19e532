/** Runs a parser on untrusted input, so that neither an exception nor a slow parse affects the rest of the console. */
import { type Context, createContext, Script } from 'node:vm';
import { codeOf } from './error-code.ts';

/** The largest legitimate responses take a fraction of this time. */
const DEFAULT_LIMIT_MS = 500;

/** No built-in parser is slow on shorter input, so callers skip the time limit, which costs a thread. */
export const SHORT_BYTES = 4096;

export type TryReadResult<T> =
  { readonly ok: true; readonly value: T } | { readonly ok: false; readonly why: string };

const CALL = new Script('read()');
let context: Context | undefined;

const cpuTimeMs = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
};

/**
 * Calls `read`, and throws if it takes too long. Uses `vm`, because only its timeout can interrupt a running regular
 * expression or loop.
 */
const runWithTimeLimit = <T>(read: () => T, limitMs: number): T => {
  context ??= createContext();
  context.read = read;
  try {
    for (let timeout = limitMs; ; timeout *= 2) {
      const cpuBeforeMs = cpuTimeMs();
      try {
        return CALL.runInContext(context, { timeout });
      } catch (error) {
        if (codeOf(error) !== 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw error;
        // Only CPU time counts. If this process was starved of CPU, the parse is retried with a longer timeout.
        if (cpuTimeMs() - cpuBeforeMs >= limitMs / 2)
          throw new Error(`reading it takes more than ${limitMs} ms`);
      }
    }
  } finally {
    context.read = undefined;
  }
};

/**
 * Calls `read` and returns its value or its error message (`why`, not sanitised). With `mayBeSlow`, the call is limited
 * to `limitMs`. `read` must then have no side effects, because it may be interrupted and called again. Never throws.
 */
export const tryRead = <T>(
  read: () => T,
  mayBeSlow = false,
  limitMs = DEFAULT_LIMIT_MS,
): TryReadResult<T> => {
  try {
    return { ok: true, value: mayBeSlow ? runWithTimeLimit(read, limitMs) : read() };
  } catch (error) {
    return { ok: false, why: error instanceof Error ? error.message : String(error) };
  }
};
