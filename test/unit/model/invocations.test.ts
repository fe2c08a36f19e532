/** Assigns the lines that journald has stored without an invocation to their runs. */
import { expect, test } from 'vitest';
import { withInvocations } from '../../../src/model/invocations.ts';
import type { LogLine } from '../../../src/model/observation.ts';

const fromUnit = (atMs: number, text: string): LogLine => ({
  unit: 'cron.service',
  atMs,
  priority: 6,
  text,
  from: 'unit',
});
const fromSystemd = (atMs: number, text: string, invocation: string): LogLine => ({
  ...fromUnit(atMs, text),
  from: 'systemd',
  invocation,
});

test('a line belongs to the run before it, unless that run ended a while ago', () => {
  const lines = withInvocations([
    fromUnit(0, 'before any run'),
    fromSystemd(1000, 'Started cron.service', 'a'),
    fromUnit(30_000, 'the error of a slow start'),
    fromSystemd(30_001, "cron.service: Failed with result 'exit-code'.", 'a'),
    fromUnit(30_050, 'read late by journald'),
    fromUnit(90_000, 'a job that has outlived the run'),
    fromUnit(99_500, 'the same job, just before the restart'),
    fromSystemd(99_990, 'cron.service: Scheduled restart job, restart counter is at 1.', 'a'),
    fromSystemd(100_000, 'Started cron.service', 'b'),
    fromUnit(100_002, 'the error of the next start'),
  ]);
  const runs = lines.filter(({ from }) => from === 'unit').map(({ invocation }) => invocation);
  expect(runs).toEqual([undefined, 'a', 'a', undefined, undefined, 'b']);
});

test('a leftover process adds nothing to a run whose message about the failure is no longer kept', () => {
  const consumed = fromSystemd(1000, 'cron.service: Consumed 1.2s CPU time.', 'a');
  expect(
    withInvocations([consumed, fromUnit(9000, 'a job that is left over')])[1]?.invocation,
  ).toBeUndefined();
});

test('lines that arrive one by one do not prolong a run that has ended cleanly', () => {
  const later = [2500, 4000, 5500].map((atMs) => fromUnit(atMs, 'a job that is left over'));
  let lines: readonly LogLine[] = [fromSystemd(1000, 'cron.service: Deactivated successfully.', 'a')];
  for (const line of later) lines = withInvocations([...lines, line]);
  expect(lines.map(({ invocation }) => invocation)).toEqual(['a', 'a', undefined, undefined]);
});
