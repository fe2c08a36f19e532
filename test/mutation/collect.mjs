// The test files import this module instead of vitest, so that runner.mjs can call each test many times. The
// assertions are those of vitest. A test file that imports anything else from vitest fails the first run.
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { transformSync } from 'rolldown/utils';

export { expect, vi } from 'vitest';

const tests = [];
let suite;
let cleanUps = [];

const withEach = (define) =>
  Object.assign(define, {
    each: (rows) => (title, body) => {
      for (const [index, row] of rows.entries())
        define(`${title} [${index}]`, () => (rows.every(Array.isArray) ? body(...row) : body(row)));
    },
  });

export const describe = withEach((title, body) => {
  const outer = suite;
  suite = { ...outer, name: `${outer.name} > ${title}`, before: [...outer.before], after: [...outer.after] };
  body();
  suite = outer;
});

export const it = withEach((title, body) => {
  const { fileName, name, before, after } = suite;
  const run = async () => {
    cleanUps = [];
    try {
      for (const step of [...before, body]) await step();
    } finally {
      for (const step of [...after, ...cleanUps]) await step();
    }
  };
  tests.push({ id: String(tests.length), name: `${name} > ${title}`, fileName, run });
});

export { it as test };
export const beforeEach = (hook) => suite.before.push(hook);
export const afterEach = (hook) => suite.after.unshift(hook);
export const onTestFinished = (hook) => cleanUps.unshift(hook);

/** Node cannot load JSX by itself, and strips types more slowly. */
const load = (url, context, next) => {
  if (!/\.tsx?$/u.test(url)) return next(url, context);
  const file = fileURLToPath(url);
  return {
    format: 'module',
    source: transformSync(file, readFileSync(file, 'utf8')).code,
    shortCircuit: true,
  };
};

/** Loads the files, and returns their tests as `{ id, name, fileName, run }`. */
export const collect = async (files) => {
  registerHooks({
    load,
    resolve: (specifier, context, next) =>
      next(specifier === 'vitest' ? import.meta.url : specifier, context),
  });
  for (const fileName of files) {
    suite = { fileName, name: fileName, before: [], after: [] };
    await import(pathToFileURL(fileName).href);
  }
  return tests;
};
