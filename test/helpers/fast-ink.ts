/** Replaces Ink's slowest modules with those of scripts/fast-ink, as the build does. */

import { registerHooks } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { standIn } from '../../scripts/fast-ink/index.mjs';

const IS_REGISTERED = Symbol.for('plasmatop.fast-ink');

// This file runs before each file of tests, and a process runs many.
if (!Reflect.has(globalThis, IS_REGISTERED)) {
  Reflect.set(globalThis, IS_REGISTERED, true);
  registerHooks({
    resolve: (specifier, context, next) => {
      const { parentURL = '' } = context;
      const path = standIn(specifier, parentURL.startsWith('file:') ? fileURLToPath(parentURL) : '');
      return next(path === undefined ? specifier : pathToFileURL(path).href, context);
    },
  });
}
