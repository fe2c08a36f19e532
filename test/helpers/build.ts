/** Vitest's global set-up: builds the program if it is stale, so that `npx vitest` never tests an old build. */
export default async (): Promise<void> => {
  const { buildIfStale } = await import(new URL('../../scripts/setup.mjs', import.meta.url).href);
  const { withLock } = await import(new URL('../../scripts/shell.mjs', import.meta.url).href);
  withLock(buildIfStale);
};
