/** The options with which vitest lets Node load the tests and the sources. Only the configurations import this file. */
import { join } from 'node:path';

/** Vite's module runner turns every use of an import into a call of a getter, which slows down the simulations. */
export const NATIVE_MODULES = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: ['--import', join(import.meta.dirname, 'compile.ts')],
};
