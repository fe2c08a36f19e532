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

test('a line belongs to the run before it, unless that run failed a while ago', () => {
  const lines = withInvocations([
    fromUnit(0, 'before any run'),
    fromSystemd(1000, 'Started cron.service', 'a'),
    fromUnit(30_000, 'the error of a slow start'),
    fromSystemd(30_001, "cron.service: Failed with result 'exit-code'.", 'a'),
    fromUnit(30_050, 'read late by journald'),
    fromUnit(90_000, 'a job that has outlived the run'),
    fromSystemd(100_000, 'Started cron.service', 'b'),
    fromUnit(100_002, 'the error of the next start'),
  ]);
  const runs = lines.filter(({ from }) => from === 'unit').map(({ invocation }) => invocation);
  expect(runs).toEqual([undefined, 'a', 'a', undefined, 'b']);
});
