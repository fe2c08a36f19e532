/** Measures the wall time of `npm test` in each checkout. */
import { dirname } from 'node:path';
import { execa } from 'execa';
import { type Command, inTurn, type Setting } from './builds.ts';
import type { Figure } from './statistics.ts';

const secondsOf = async (build: Command): Promise<number> => {
  const inCheckout = execa({ cwd: dirname(dirname(build[1] ?? '')), stdin: 'ignore' });
  // The first run of any test installs the packages, which is not part of the figure.
  await inCheckout`npm test -- test/unit/model/text`;
  return (await inCheckout`npm test`).durationMs / 1000;
};

export const measureTests = async ({ builds }: Setting): Promise<readonly Figure[]> => [
  { values: await inTurn(builds, secondsOf) },
];
