/** Reads what a real systemd 252 and a 257 wrote about the same units. */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { unitEvents } from '../../../../src/history/journals/unit-events.ts';
import { parseRecords } from '../../../../src/logs/journal-record.ts';
import type { JournalEvent } from '../../../../src/logs/log-types.ts';
import { parseChanges } from '../../../../src/observe/systemd/unit-history.ts';
import { eventSubject } from '../../../../src/state/rows.ts';
import { failedWithExit, KILLED } from '../../../helpers/screen-text.ts';

const names = ['calm', 'exits', 'ends', 'once', 'flaps', 'late', 'pre', 'missing'];
const services = names.map((name) => ({ name, unit: `${name}.service` }));
const units = services.map(({ unit }) => unit);

const recordsOf = (suite: string) =>
  parseChanges(
    parseRecords(
      readFileSync(
        new URL(`../../../fixtures/systemd/journal-unit-changes-${suite}.out`, import.meta.url),
        'utf8',
      ),
    ),
    new Set(units),
  );
const eventsOf = (suite: string, clock?: { atMs: number; monotonicMs: number; bootId: string }) =>
  unitEvents(recordsOf(suite), { node: { name: 'node01', services: names }, services, clock });
const told = (events: readonly JournalEvent[], name: string): readonly string[] =>
  events
    .filter((event) => eventSubject(event) === name)
    .toReversed()
    .map((event) => event.description);

describe.each(['bookworm', 'trixie'])('the journal of Debian %s', (suite) => {
  const events = eventsOf(suite);

  it('tells each start and each end once, with its reason', () => {
    expect(told(events, 'calm@node01')).toEqual([
      ...['started', 'stopped', 'started', `failed, ${KILLED}`, 'started', 'stopped'],
    ]);
    expect(told(events, 'exits@node01')).toEqual(['started', failedWithExit(3)]);
    expect(told(events, 'ends@node01')).toEqual(['started', 'ended by itself']);
    expect(told(events, 'once@node01')).toEqual(['finished']);
    expect(told(events, 'late@node01')).toEqual(['failed, timed out']);
    expect(told(events, 'pre@node01')).toEqual([failedWithExit(1)]);
    expect(told(events, 'missing@node01')).toEqual(['started', failedWithExit(203)]);
  });

  it('does not repeat the last failure when systemd gives up', () => {
    const run = ['started', failedWithExit(4)];
    expect(told(events, 'flaps@node01')).toEqual([...run, ...run, ...run]);
  });

  it('tells a boot, but no restart of journald', () => {
    expect(told(events, 'node01')).toEqual(['booted']);
  });

  it('names the unit where a service has several', () => {
    const several = [{ name: 'both', unit: 'exits.service', moreUnits: ['cal*.service'] }];
    const node = { name: 'node01', services: ['both'] };
    const both = unitEvents(recordsOf(suite), { node, services: several, clock: undefined });
    expect(told(both, 'both@node01')).toContain(`calm.service failed, ${KILLED}`);
  });

  it('is newest first, and each event has an id of its own', () => {
    expect(events.map(({ atMs }) => atMs)).toEqual(
      events.map(({ atMs }) => atMs).toSorted((one, other) => other - one),
    );
    expect(new Set(events.map(({ seq }) => seq)).size).toBe(events.length);
  });

  it('is on our clock where that of the node is wrong', () => {
    const last = recordsOf(suite).at(-1);
    const { atUs = 0, monotonicUs = 0, boot = '' } = last ?? {};
    const aheadMs = 3_600_000;
    const clock = { atMs: atUs / 1000 - aheadMs, monotonicMs: monotonicUs / 1000, bootId: boot };
    const right = eventsOf(suite, clock);
    const wrong = events;
    expect((wrong[0]?.atMs ?? 0) - (right[0]?.atMs ?? 0)).toBeCloseTo(aheadMs, -1);
    expect(right.map(({ seq }) => seq)).toEqual(wrong.map(({ seq }) => seq));
  });
});
