/** Fits V8 to the work. Not at the start: once a flag has changed, V8 refuses the code that Node ships compiled. */

const set = (...flags: readonly string[]): void => {
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  for (const flag of flags) setFlagsFromString(flag);
};

/** For WebAssembly that has not run yet. To optimise undici's HTTP parser takes 13 MB, which are never given back. */
export const leaveWasmUnoptimised = (): void => set('--no-wasm-dynamic-tiering', '--no-wasm-tier-up');

/** With fewer checks there is little to save. With more, to collect the heap often would take much of a core. */
const CHECKS = { few: 100, many: 2000 };
const STARTED_MS = 1500;

/**
 * By itself V8 lets a small heap double before it collects, and the buffers of closed connections wait as long. A large
 * one it collects after every 600 new connections, for their buffers, although all are in use.
 */
export const fitHeap = (checks: () => number): void => {
  const fit = (): void => {
    if (checks() > CHECKS.many) set('--external-memory-accounted-in-global-limit');
    else if (checks() > CHECKS.few) set('--optimize-for-size');
  };
  setTimeout(fit, STARTED_MS).unref();
};
