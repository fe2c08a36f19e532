/** Tests that the processes decide the result for a daemon whose main process systemd does not know. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { succeeded } from '../../../../src/act/outcome/goal.ts';
import { untrackedProcessVerifier } from '../../../../src/act/outcome/untracked-processes.ts';
import { runVerifier } from '../../../../src/act/outcome/verifier.ts';
import { verificationOf } from '../../../helpers/verification.ts';
import { planOn, smallCluster } from '../plan/small-cluster.ts';

const UNIT = 'app.service';
const DAY_MS = 86_400_000;

/** The result five seconds after the command. `agesMs` is undefined if the processes cannot be read. */
const resultOf = async (verb: 'restart' | 'stop', agesMs: readonly number[] | undefined) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const before = smallCluster({ units: { 'app@node01': { type: 'forking', mainPid: undefined } } });
  let cluster = before;
  const inspect = async (): Promise<void> => {
    const topProcesses = agesMs?.map((ageMs) => ({ unit: UNIT, ageMs }));
    const inspection = { units: [UNIT], atMs: Date.now(), workers: [], topProcesses };
    cluster = { ...before, facts: { ...before.facts, inspections: new Map([['node01', [inspection]]]) } };
  };
  const verification = verificationOf({ cluster: () => cluster, inspect }, planOn(before, verb));
  const result = runVerifier(verification, succeeded('done'), untrackedProcessVerifier(Date.now() - 5000));
  await vi.runAllTimersAsync();
  return result;
};

it.each([
  ['restart', 'only its old process', [DAY_MS], 'failed', 'its old process is still running'],
  ['restart', 'no process', [], 'failed', 'it has no process'],
  ['restart', 'a new process', [4000], 'succeeded', 'done'],
  ['restart', 'unreadable processes', undefined, 'unverified', 'could not be read'],
  ['stop', 'its old process', [DAY_MS], 'failed', 'its process is still running'],
  ['stop', 'no process', [], 'succeeded', 'done'],
] as const)('judges a %s that leaves a daemon with %s', async (verb, _, agesMs, outcome, text) => {
  expect(await resultOf(verb, agesMs)).toMatchObject({ outcome, message: expect.stringContaining(text) });
});
