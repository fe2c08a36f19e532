/** Fits V8 to the number of checks. */

const set = (...flags: readonly string[]): void => {
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  for (const flag of flags) setFlagsFromString(flag);
};

/** With fewer checks there is little to save. With more, to collect the heap often would take much of a core. */
const CHECKS = { few: 100, many: 2000 };

/** Other versions of V8 may lack the flag for buffers, and would complain on the screen. */
const HAS_BUFFER_FLAG = process.versions.v8.startsWith('13.');

/** To be called before the first check, and no sooner: once a flag has changed, V8 refuses all code that was cached. */
export const fitEngine = (checks: number): void => {
  if (checks <= CHECKS.few) return;
  // To optimise undici's HTTP parser takes 13 MB, which are never given back. And a small heap doubles before it is collected.
  if (checks <= CHECKS.many) set('--no-wasm-dynamic-tiering', '--no-wasm-tier-up', '--optimize-for-size');
  // The buffers of connections have a limit of their own, which starts a full collection after every 600 new ones.
  else if (HAS_BUFFER_FLAG) set('--external-memory-accounted-in-global-limit');
};
