/** Sets V8 to use less memory. Not at the start: once a flag has changed, V8 refuses the code that Node ships compiled. */

const set = (...flags: readonly string[]): void => {
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  for (const flag of flags) setFlagsFromString(flag);
};

/** For WebAssembly that has not run yet. To optimise undici's HTTP parser takes 35 MB, which are never given back. */
export const leaveWasmUnoptimised = (): void => set('--no-wasm-dynamic-tiering', '--no-wasm-tier-up');

/** With more checks the heap is so large that to collect it often would take much of a core. */
const FEW_CHECKS = 2000;
const STARTED_MS = 2000;

/** By itself V8 lets the heap grow to four times of what is in use, and with it the buffers of closed connections. */
export const keepHeapSmall = (checks: () => number): void => {
  setTimeout(() => checks() <= FEW_CHECKS && set('--heap-growing-percent=30'), STARTED_MS).unref();
};
