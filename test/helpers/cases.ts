/**
 * Limits the quick test run. Most cases of a property test, and tests that compute for seconds, run only in `npm run
 * test:deep`.
 */

import * as fc from 'fast-check';
import { test } from 'vitest';

const QUICK_CASES = 20;
export const isQuick = process.env.TEST_CASES === 'few';

/** The number of cases to try: `all` in `npm run test:deep`, and elsewhere the first few of them. */
export const caseCount = (all: number, few = QUICK_CASES): number => (isQuick ? Math.min(all, few) : all);

/** How many cases must have met a condition for a property to prove something. A few cases need only one. */
export const minMatchingCases = (inDeepRun: number): number => (isQuick ? 0 : inDeepRun);

/** A test that computes for seconds. Only `npm run test:deep` has it. */
export const deepTest = (name: string, body: () => void | Promise<void>): void => {
  if (!isQuick) test(name, body);
};

// Every run tries the same cases, so that a failure comes from the change. `FC_SEED=$RANDOM` tries new ones.
fc.configureGlobal({ seed: Number(process.env.FC_SEED ?? 20_261_123), numRuns: caseCount(100) });
