// A Stryker test runner that loads the tests once. Stryker's own runner for vitest loads all modules again for each
// mutant, which takes seconds, whereas most of these tests take milliseconds.
import { createHook } from 'node:async_hooks';
import { globSync, readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { collect } from './collect.mjs';

/** The exhaustive test is left out, because it would run for each surviving mutant. */
const testFiles = () => [
  ...globSync('test/unit/act/{plan,rollout}/**/*.test.ts').toSorted(),
  ...globSync('test/unit/{diagnose,act/run}/**/*.test.ts')
    .filter((file) => /src\/act\/(?:plan|rollout)\//u.test(readFileSync(file, 'utf8')))
    .toSorted(),
];

/** Unit tests do no I/O and never sleep, so a test hangs if the process is idle for this long. */
const MAX_IDLE_MS = 1000;

/** A mutant counts as a survivor once its tests have used this much CPU time. A limit can only lower the score. */
const MUTANT_MS = Number(process.env.MUTANT_MS ?? Number.POSITIVE_INFINITY);

/** A test of the mutated file is tried as early as the test at this place among the recent killers. */
const MATCHING_TEST_RANK = 5;

const cpuMs = () => process.cpuUsage().user / 1000;

/** The instrumented code reads the active mutant from this object, and writes its coverage to it. */
globalThis.__stryker__ ??= {};
const stryker = globalThis.__stryker__;

/** Returns a function that cancels all timers set from now on. A failed test may leave its rollout running. */
const trackTimers = () => {
  const timers = [];
  const hook = createHook({
    trackPromises: false,
    init: (_id, type, _trigger, resource) => {
      if (type === 'Timeout' || type === 'Immediate') timers.push(resource);
    },
  }).enable();
  return () => {
    hook.disable();
    for (const timer of timers) if (timer.hasRef()) timer[Symbol.dispose]();
  };
};

/** Runs a test, and returns why it has failed, or undefined. A test that still waits at `untilCpuMs` hangs. */
const failureOf = async (test, untilCpuMs) => {
  const cancelTimers = trackTimers();
  const { promise: crashed, reject } = Promise.withResolvers();
  const utilizationAtStart = performance.eventLoopUtilization();
  setInterval(() => {
    if (performance.eventLoopUtilization(utilizationAtStart).idle > MAX_IDLE_MS || cpuMs() > untilCpuMs)
      reject(new Error('the test hangs'));
  }, 250);
  process.on('uncaughtException', reject).on('unhandledRejection', reject);
  try {
    await Promise.race([test.run(), crashed]);
    return undefined;
  } catch (error) {
    return String(error);
  } finally {
    cancelTimers();
    process.off('uncaughtException', reject).off('unhandledRejection', reject);
  }
};

class Runner {
  tests = [];
  /** The CPU time of each test's last pass, ms. */
  durations = new Map();
  /** The tests that have killed a mutant, the latest first. One test often kills neighbouring mutants. */
  killers = [];

  /** With `ignoreStatic`, no mutant needs a reload. Stryker would start a new process for many if this were false. */
  capabilities() {
    return { reloadEnvironment: true };
  }

  async init() {
    this.tests = await collect(['test/helpers/cases.ts', ...testFiles()]);
    fc.configureGlobal({ ...fc.readConfigureGlobal(), endOnFailure: true });
  }

  async run(test) {
    const beganMs = cpuMs();
    const failure = await failureOf(test, beganMs + 1500 + 10 * (this.durations.get(test) ?? 500));
    if (failure === undefined) this.durations.set(test, cpuMs() - beganMs);
    return failure;
  }

  async dryRun() {
    const results = [];
    for (const test of this.tests) {
      const { id, name, fileName } = test;
      stryker.currentTestId = id;
      const beganMs = performance.now();
      const failureMessage = await this.run(test);
      // These are the values of Stryker's TestStatus.
      const status = failureMessage === undefined ? 0 : 1;
      results.push({
        id,
        name,
        fileName,
        status,
        failureMessage,
        timeSpentMs: performance.now() - beganMs,
      });
    }
    stryker.currentTestId = undefined;
    return { status: 'complete', tests: results, mutantCoverage: stryker.mutantCoverage };
  }

  /** Returns the tests, beginning with those that are fast, have killed recently, or are named after the mutated file. */
  ordered(ids, mutatedFile) {
    const matchingTestFile = mutatedFile.replace(/^.*src\/(.*)\.ts$/u, 'test/unit/$1.test.ts');
    const rank = (test) =>
      Math.min(
        this.killers.indexOf(test) + 1 || this.tests.length,
        test.fileName === matchingTestFile ? MATCHING_TEST_RANK : Infinity,
      );
    const cost = (test) => (this.durations.get(test) ?? 10) * rank(test);
    return ids.map((id) => this.tests[id]).toSorted((one, other) => cost(one) - cost(other));
  }

  async mutantRun({ activeMutant, testFilter, hitLimit }) {
    Object.assign(stryker, { activeMutant: activeMutant.id, hitCount: 0, hitLimit });
    const untilMs = cpuMs() + MUTANT_MS;
    for (const [index, test] of this.ordered(testFilter, activeMutant.fileName).entries()) {
      if (cpuMs() > untilMs) return { status: 'survived', nrOfTests: index };
      const failureMessage = await this.run(test);
      if (failureMessage === undefined) continue;
      stryker.activeMutant = undefined;
      // An earlier mutant may have damaged shared state. After an error, Stryker tries again in a new process.
      if ((await this.run(test)) !== undefined) throw new Error(`${test.name} also fails without the mutant`);
      this.killers = [...new Set([test, ...this.killers])];
      return { status: 'killed', killedBy: [test.id], failureMessage, nrOfTests: index + 1 };
    }
    return { status: 'survived', nrOfTests: testFilter.length };
  }
}

export const strykerPlugins = [{ kind: 'TestRunner', name: 'in-process', injectableClass: Runner }];
