/** Fits V8's heap to the number of checks. */

/** With fewer checks there is little to save. With more, to collect the heap often would take much of a core. */
const CHECKS = { few: 100, many: 2000 };

const flagsFor = (checks: number): readonly string[] => {
  if (checks <= CHECKS.few) return [];
  // To optimise undici's HTTP parser takes 13 MB for good, and a small heap doubles before its garbage is collected.
  if (checks <= CHECKS.many) return ['--no-wasm-dynamic-tiering', '--no-wasm-tier-up', '--optimize-for-size'];
  // The buffers of every 600 new connections would start a full collection. Another V8 may lack this flag, and complain.
  return process.versions.v8.startsWith('13.') ? ['--external-memory-accounted-in-global-limit'] : [];
};

/** To be called before the first check, and no sooner: once a flag has changed, V8 refuses all code that was cached. */
export const fitEngine = (checks: number): void => {
  for (const flag of flagsFor(checks)) process.getBuiltinModule('node:v8').setFlagsFromString(flag);
};
