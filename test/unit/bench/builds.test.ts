/** Tests what the benchmark reports if one of its two builds fails. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { type Command, measureBuilds } from '../../../bench/builds.ts';

const BUILDS: readonly Command[] = [['current'], ['baseline']];

const failingFor =
  (name: string) =>
  async ([build]: Command): Promise<readonly number[]> => {
    if (build === name) throw new Error('a key drew nothing');
    return [1, 2];
  };

it('the figures of this checkout are kept if the baseline fails, and the exit code reports the failure', async () => {
  const printError = vi.spyOn(console, 'error').mockImplementation(() => {});
  onTestFinished(() => {
    printError.mockRestore();
    process.exitCode = undefined;
  });
  expect(await measureBuilds(BUILDS, failingFor('baseline'))).toEqual([[1, 2], []]);
  expect(printError).toHaveBeenCalledWith('bench: the baseline has failed: a key drew nothing');
  expect(process.exitCode).toBe(1);
});

it('the measurement fails if this checkout does', async () => {
  await expect(measureBuilds(BUILDS, failingFor('current'))).rejects.toThrow('a key drew nothing');
});
