/** Trades some CPU for a fifth of the memory, in clusters of middle size. */

/** With fewer checks there is little to save. With more, to collect the heap often would take much of a core. */
const CHECKS = { few: 100, many: 2000 };

/** To be called before the first check, and no sooner: once a flag has changed, V8 refuses all code that was cached. */
export const fitEngine = (checks: number): void => {
  if (checks <= CHECKS.few || checks > CHECKS.many) return;
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  // To optimise undici's HTTP parser takes 13 MB, which are never given back.
  for (const flag of ['--no-wasm-dynamic-tiering', '--no-wasm-tier-up']) setFlagsFromString(flag);
  // Otherwise a small heap doubles before its garbage is collected.
  setFlagsFromString('--optimize-for-size');
};
