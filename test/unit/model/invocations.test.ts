/** Tests how log lines without a systemd invocation id are assigned to a run (invocation) of their unit. */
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

test('assigns a log line without an invocation id to the latest run of its unit, but not if that run ended a minute earlier', () => {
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

test('does not assign a late log line to an invocation that ended with a "Consumed CPU time" message', () => {
  const cpuTimeLine = fromSystemd(1000, 'cron.service: Consumed 1.2s CPU time.', 'a');
  expect(
    withInvocations([cpuTimeLine, fromUnit(9000, 'a job that is left over')])[1]?.invocation,
  ).toBeUndefined();
});

test('a line logged 3 s after a unit exited cleanly is not assigned to that run, even if a leftover process kept logging in between', () => {
  const leftoverLines = [2500, 4000, 5500].map((atMs) => fromUnit(atMs, 'a job that is left over'));
  let lines: readonly LogLine[] = [fromSystemd(1000, 'cron.service: Deactivated successfully.', 'a')];
  for (const line of leftoverLines) lines = withInvocations([...lines, line]);
  expect(lines.map(({ invocation }) => invocation)).toEqual(['a', 'a', undefined, undefined]);
});
