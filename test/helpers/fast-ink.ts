/** Gives the tests Ink as the built program has it. */
import { registerHooks } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { standIn } from '../../scripts/fast-ink/index.mjs';

const ONCE = Symbol.for('plasmatop.fast-ink');

// This file runs before each file of tests, and a process runs many.
if (!Reflect.has(globalThis, ONCE)) {
  Reflect.set(globalThis, ONCE, true);
  registerHooks({
    resolve: (specifier, context, next) => {
      const { parentURL = '' } = context;
      const path = standIn(specifier, parentURL.startsWith('file:') ? fileURLToPath(parentURL) : '');
      return next(path === undefined ? specifier : pathToFileURL(path).href, context);
    },
  });
}
