import { globSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { PATIENCE_MS, TEST_MS } from './test/helpers/patience.ts';

const UNIT = 'test/{unit,frames}/**/*.test.{ts,tsx}';
const SIM = 'test/sim/**/*.test.{ts,tsx}';
const root = import.meta.dirname;
/** These files run a second time, with all their cases and their long tests. */
const shortened = globSync([UNIT, SIM], { cwd: root }).filter((file) =>
  /from '(?:fast-check|[./]+helpers\/cases\.ts)'/.test(readFileSync(join(root, file), 'utf8')),
);

/** What computes gets a core each, and goes first. Of what waits for programs, more go at a time. */
const computing = {
  maxWorkers: availableParallelism(),
  sequence: { groupOrder: 0 },
  // Simulations make much short-lived garbage, and no core is free for helper threads.
  execArgv: ['--min-semi-space-size=64', '--max-semi-space-size=64', '--single-threaded-gc'],
};
const waiting = { maxWorkers: availableParallelism() + 1, sequence: { groupOrder: 1 } };

const SET_UP = [
  'test/helpers/fast-ink.ts',
  'test/helpers/cases.ts',
  'test/helpers/tidy.ts',
  'test/helpers/draw-errors.ts',
];

const tier = (test: TestProjectInlineConfiguration['test']): TestProjectInlineConfiguration => ({
  oxc: { jsx: { development: false } },
  test: {
    // A process for each file costs as much as all that the files do.
    isolate: false,
    setupFiles: SET_UP,
    testTimeout: TEST_MS,
    hookTimeout: TEST_MS,
    expect: { poll: { timeout: PATIENCE_MS } },
    ...test,
    // React as the built program has it: for development, it takes a stack trace for each element.
    env: { NODE_ENV: 'production', FORCE_COLOR: '1', TZ: 'UTC', LC_ALL: 'C.UTF-8', ...test?.env },
  },
});

/** The tiers that need no root. CONTRIBUTING.md says what belongs in which. */
export default defineConfig({
  test: {
    globalSetup: ['test/helpers/build.ts'],
    projects: [
      tier({ name: 'unit', include: [UNIT], env: { TEST_CASES: 'few', TEST_IO: 'none' }, ...computing }),
      tier({ name: 'sim', include: [SIM], env: { TEST_CASES: 'few' }, ...computing }),
      tier({
        name: 'pictures',
        include: [process.env.PICTURES_GALLERY ? 'test/pictures/gallery.ts' : 'test/pictures/*.test.ts'],
        // A process of its own: nothing that another test has left in a module can change a picture.
        isolate: true,
        setupFiles: ['test/pictures/same-machine.ts', ...SET_UP],
        env: { SUDO_USER: '', SSH_CONNECTION: '' },
        testTimeout: 900_000,
        ...computing,
      }),
      // It mostly waits, so it runs beside the unit tests instead of after them.
      tier({ name: 'smoke', include: ['test/smoke/*.test.ts'], ...computing }),
      tier({
        name: 'deep',
        include: ['test/deep/**/*.test.ts', ...shortened],
        // Whole incidents are simulated: how long that takes is the machine's affair.
        testTimeout: 900_000,
        ...computing,
      }),
      tier({ name: 'io', include: ['test/io/**/*.test.ts'], ...waiting }),
      tier({ name: 'e2e', include: ['test/e2e/**/*.test.ts'], ...waiting }),
    ],
  },
});
