import { homedir } from 'node:os';
import { join } from 'node:path';

// The options are described at https://stryker-mutator.io/docs/stryker-js/configuration/.
export default {
  mutate: ['src/act/{plan,rollout}/**/*.ts'],
  mutator: { excludedMutations: ['StringLiteral'] },
  thresholds: { high: 85, low: 85, break: 85 },
  plugins: ['./test/mutation/runner.mjs', './test/mutation/reporter.mjs'],
  testRunner: 'in-process',
  testRunnerNodeArgs: ['--min-semi-space-size=64', '--max-semi-space-size=64', '--single-threaded-gc'],
  coverageAnalysis: 'perTest',
  // The runner loads each module once, so it cannot test a mutant that takes effect only while a module loads.
  ignoreStatic: true,
  // A timeout counts as a detected mutant, so a busy machine must not cause one.
  timeoutMS: 30_000,
  timeoutFactor: 4,
  dryRunTimeoutMinutes: 10,
  reporters: ['progress-append-only', 'survivors', 'clear-text', 'html'],
  clearTextReporter: { reportMutants: false, reportTests: false },
  htmlReporter: { fileName: 'coverage/mutation.html' },
  // The results are kept outside the checkout, so that a fresh clone can use them.
  incrementalFile: join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'plasmatop-mutation.json'),
  tempDirName: 'coverage/stryker',
  cleanTempDir: 'always',
  ignorePatterns: [
    // Stryker would rewrite tsconfig.json through a compiler API that TypeScript 7 no longer has.
    '/tsconfig.json',
    '/coverage',
    '/dist',
    '/release',
    '/docs',
    '/test/lab',
  ],
  disableTypeChecks: false,
};
