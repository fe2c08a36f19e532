import { globSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { NATIVE_MODULES } from './test/helpers/native-modules.ts';
import { TEST_TIMEOUT_MS, WAIT_TIMEOUT_MS } from './test/helpers/timeouts.ts';

const UNIT = 'test/{unit,frames}/**/*.test.{ts,tsx}';
const SIM = 'test/sim/**/*.test.{ts,tsx}';
const root = import.meta.dirname;
/**
 * The files that the quick tiers run with few cases. The `deep` tier runs them again, with all cases and their long
 * tests.
 */
const shortened = globSync([UNIT, SIM], { cwd: root }).filter((file) =>
  /from '(?:fast-check|[./]+helpers\/cases\.ts)'/.test(readFileSync(join(root, file), 'utf8')),
);

/**
 * CPU-bound tiers run first, with one worker per core. Tiers that wait for other programs run afterwards, with one more
 * worker.
 */
const computing = {
  maxWorkers: availableParallelism(),
  sequence: { groupOrder: 0 },
  // Simulations allocate many short-lived objects, and no core is free for the garbage collector's threads.
  execArgv: [
    '--min-semi-space-size=64',
    '--max-semi-space-size=64',
    '--single-threaded-gc',
    ...NATIVE_MODULES.execArgv,
  ],
};
const waiting = { maxWorkers: availableParallelism() + 1, sequence: { groupOrder: 1 } };

const SET_UP = [
  'test/helpers/fast-ink.ts',
  'test/helpers/cases.ts',
  'test/helpers/tidy.ts',
  'test/helpers/no-draw-errors.ts',
];

const tier = (test: TestProjectInlineConfiguration['test']): TestProjectInlineConfiguration => ({
  test: {
    ...NATIVE_MODULES,
    // Starting a process for each file would take as long as the tests themselves.
    isolate: false,
    setupFiles: SET_UP,
    testTimeout: TEST_TIMEOUT_MS,
    hookTimeout: TEST_TIMEOUT_MS,
    expect: { poll: { timeout: WAIT_TIMEOUT_MS } },
    ...test,
    // Use React's production build, as the bundle does. The development build captures a stack trace for each element.
    env: { NODE_ENV: 'production', FORCE_COLOR: '1', TZ: 'UTC', LC_ALL: 'C.UTF-8', ...test?.env },
  },
});

/** The tiers that need no root. CONTRIBUTING.md says what belongs in which. */
export default defineConfig({
  test: {
    globalSetup: ['test/helpers/build.ts'],
    coverage: {
      provider: 'v8',
      include: ['src/**/*.{ts,tsx}'],
      reporter: ['text-summary', 'html', 'json', 'json-summary'],
      reportOnFailure: true,
    },
    projects: [
      tier({ name: 'unit', include: [UNIT], env: { TEST_CASES: 'few', TEST_IO: 'none' }, ...computing }),
      tier({ name: 'sim', include: [SIM], env: { TEST_CASES: 'few' }, ...computing }),
      tier({
        name: 'pictures',
        include: [process.env.PICTURES_GALLERY ? 'test/pictures/gallery.ts' : 'test/pictures/*.test.ts'],
        // Each file gets its own process, so that module state from another test cannot change a picture.
        isolate: true,
        // `vi.mock` needs vitest's loader.
        experimental: { ...NATIVE_MODULES.experimental, nodeLoader: true },
        setupFiles: ['test/pictures/same-machine.ts', ...SET_UP],
        env: { SUDO_USER: '', SSH_CONNECTION: '' },
        testTimeout: 900_000,
        ...computing,
      }),
      // The smoke tests mostly wait, so they run in parallel with the unit tests instead of after them.
      tier({ name: 'smoke', include: ['test/smoke/*.test.ts'], ...computing }),
      tier({
        name: 'deep',
        include: ['test/deep/**/*.test.ts', ...shortened],
        // These tests simulate whole incidents, and their duration depends heavily on the machine.
        testTimeout: 900_000,
        ...computing,
      }),
      tier({ name: 'io', include: ['test/io/**/*.test.ts'], ...waiting }),
      tier({ name: 'e2e', include: ['test/e2e/**/*.test.ts'], ...waiting }),
    ],
  },
});
