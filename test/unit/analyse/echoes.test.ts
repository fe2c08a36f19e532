/** Tests that a program's reaction to plasmatop's own connections is recognised, and that other errors are not. */
import { expect, it } from 'vitest';
import { addMeasurement, newNodeAnalysis } from '../../../src/analyse/analyse.ts';
import type { LogLine } from '../../../src/model/observation.ts';

const START_MS = 1_800_000_000_000;
const UNIT = 'agent.service';
const REFUSAL = 'Error: host 10.0.0.9 is not allowed to talk to us';
const CONNECTIONS = [10, 20, 30, 40, 50];

/** Analyses connections and log lines, whose times are in seconds. The node's clock is `skewMs` ahead. */
const analysed = (
  connections: readonly number[],
  lines: readonly number[],
  text = REFUSAL,
  skewMs = 0,
  { laterLines = [] as readonly number[], laterText = text, writer = UNIT, priority = 3 } = {},
) => {
  const analysis = newNodeAnalysis();
  const context = { focus: undefined, snapshot: undefined };
  const lineAt = (seconds: number, lineText: string): LogLine => ({
    unit: writer,
    atMs: START_MS + seconds * 1000 + skewMs,
    priority,
    from: 'unit',
    text: lineText,
  });
  const episodes = [{ line: lineAt(-36_000, 'Started'), count: 1, lastMs: START_MS - 36_000_000 }];
  const past = { untilMs: START_MS + skewMs, pastFromMs: START_MS - 36_000_000, episodes };
  addMeasurement(analysis, { kind: 'journal-summary', ...past }, context);
  for (const seconds of connections)
    addMeasurement(analysis, { kind: 'port-check', unit: UNIT, atMs: START_MS + seconds * 1000 }, context);
  const read = (times: readonly number[], lineText: string) => {
    const logged = times.map((seconds) => lineAt(seconds + 0.1, lineText));
    addMeasurement(analysis, { kind: 'journal-lines', lines: logged, logs: new Map() }, context);
    return addMeasurement(analysis, { kind: 'logs-read', atMs: START_MS + 55_000, skewMs }, context);
  };
  read(lines, text);
  const { logErrors } = read(laterLines, laterText);
  return {
    isListed: (logErrors?.newLines ?? []).some((line) => line.text !== 'Started'),
    isSensitive: analysis.echoes.sensitiveUnits.has(UNIT),
  };
};

it.each([0, 90_000])('hides an error that follows each connection, with a clock %i ms ahead', (skewMs) => {
  expect(analysed(CONNECTIONS, CONNECTIONS, REFUSAL, skewMs)).toEqual({ isListed: false, isSensitive: true });
});

it('goes on connecting until the third echo', () => {
  expect(analysed([10, 20], [10, 20])).toEqual({ isListed: false, isSensitive: false });
});

it.each([
  ['is also logged between the connections', [...CONNECTIONS, 53], REFUSAL],
  ['coincides with only one connection', [50], REFUSAL],
  ['names no client', CONNECTIONS, 'Error: cannot start a worker'],
])('lists an error that %s', (_, lines, text) => {
  expect(analysed(CONNECTIONS, lines, text)).toEqual({ isListed: true, isSensitive: false });
});

it('lists an error that is near the connections only because they are frequent', () => {
  const everyPoll = Array.from({ length: 12 }, (_, index) => 30 + 2 * index);
  expect(analysed(everyPoll, [31, 34, 37, 40, 43, 46, 49, 52])).toEqual({
    isListed: true,
    isSensitive: false,
  });
});

it('connects again, and lists the error, if it goes on without the connections', () => {
  expect(analysed([10, 20, 30], [10, 20, 30], REFUSAL, 0, { laterLines: [40] })).toEqual({
    isListed: true,
    isSensitive: false,
  });
});

it.each([
  [CONNECTIONS, { isListed: false, isSensitive: true }],
  [[10, 20], { isListed: false, isSensitive: false }],
])('recognises an echo in the log of another unit (%j)', (times, expected) => {
  const text = "network unreachable resolving 'localhost/A/IN': 192.0.2.1#53";
  expect(analysed(times, times, text, 0, { writer: 'named.service' })).toEqual(expected);
});

it.each([
  ['Denying connection from: ::ffff:10.0.0.9', true],
  ['CONNECT: Client "::ffff:10.0.0.9"', false],
])('stops connecting only if the echo is a complaint: %s', (text, isSensitive) => {
  expect(analysed(CONNECTIONS, CONNECTIONS, text, 0, { priority: 6 })).toEqual({
    isListed: false,
    isSensitive,
  });
});

it.each([
  ['hides an error without an address that comes only with an echo', CONNECTIONS, false],
  ['lists such an error if it also comes alone', [...CONNECTIONS, 53], true],
])('%s', (_, laterLines, isListed) => {
  const options = { laterLines, laterText: 'resolver priming query complete: failure' };
  expect(analysed(CONNECTIONS, CONNECTIONS, REFUSAL, 0, options)).toEqual({ isListed, isSensitive: true });
});
