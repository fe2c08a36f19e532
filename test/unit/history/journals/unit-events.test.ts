/**
 * Tests the history events derived from the real journals of systemd 252 (bookworm) and 257 (trixie). The recorded
 * units are named after their behaviour: `calm` runs until it is stopped, `late` times out, and `pre` fails in
 * ExecStartPre.
 */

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

const recordsOf = (release: string) =>
  parseChanges(
    parseRecords(
      readFileSync(
        new URL(`../../../fixtures/systemd/journal-unit-changes-${release}.out`, import.meta.url),
        'utf8',
      ),
    ),
    new Set(units),
  );
const eventsOf = (release: string, clock?: { atMs: number; monotonicMs: number; bootId: string }) =>
  unitEvents(recordsOf(release), { node: { name: 'node01', services: names }, services, clock });
const descriptionsFor = (events: readonly JournalEvent[], name: string): readonly string[] =>
  events
    .filter((event) => eventSubject(event) === name)
    .toReversed()
    .map((event) => event.description);

describe.each(['bookworm', 'trixie'])('the journal of Debian %s', (release) => {
  const events = eventsOf(release);

  it('the journal yields one event for each start and each end of a unit, with the reason', () => {
    expect(descriptionsFor(events, 'calm@node01')).toEqual([
      ...['started', 'stopped', 'started', `failed, ${KILLED}`, 'started', 'stopped'],
    ]);
    expect(descriptionsFor(events, 'exits@node01')).toEqual(['started', failedWithExit(3)]);
    expect(descriptionsFor(events, 'ends@node01')).toEqual(['started', 'ended by itself']);
    expect(descriptionsFor(events, 'once@node01')).toEqual(['finished']);
    expect(descriptionsFor(events, 'late@node01')).toEqual(['failed, timed out']);
    expect(descriptionsFor(events, 'pre@node01')).toEqual([failedWithExit(1)]);
    expect(descriptionsFor(events, 'missing@node01')).toEqual(['started', failedWithExit(203)]);
  });

  it('a crash loop yields one failure event per run, and no extra event when systemd gives up', () => {
    const run = ['started', failedWithExit(4)];
    expect(descriptionsFor(events, 'flaps@node01')).toEqual([...run, ...run, ...run]);
  });

  it('the journal yields an event for a boot, but not for a restart of journald', () => {
    expect(descriptionsFor(events, 'node01')).toEqual(['booted']);
  });

  it('the journal yields events that name the unit if the service has several units', () => {
    const multiUnitServices = [{ name: 'both', unit: 'exits.service', moreUnits: ['cal*.service'] }];
    const node = { name: 'node01', services: ['both'] };
    const both = unitEvents(recordsOf(release), { node, services: multiUnitServices, clock: undefined });
    expect(descriptionsFor(both, 'both@node01')).toContain(`calm.service failed, ${KILLED}`);
  });

  it('the journal yields events newest first, with unique ids', () => {
    expect(events.map(({ atMs }) => atMs)).toEqual(
      events.map(({ atMs }) => atMs).toSorted((one, other) => other - one),
    );
    expect(new Set(events.map(({ seq }) => seq)).size).toBe(events.length);
  });

  it("if a node's clock is an hour ahead, journal event times are corrected to the local clock", () => {
    const last = recordsOf(release).at(-1);
    const { atUs = 0, monotonicUs = 0, boot = '' } = last ?? {};
    const aheadMs = 3_600_000;
    const clock = { atMs: atUs / 1000 - aheadMs, monotonicMs: monotonicUs / 1000, bootId: boot };
    const corrected = eventsOf(release, clock);
    const uncorrected = events;
    expect((uncorrected[0]?.atMs ?? 0) - (corrected[0]?.atMs ?? 0)).toBeCloseTo(aheadMs, -1);
    expect(corrected.map(({ seq }) => seq)).toEqual(uncorrected.map(({ seq }) => seq));
  });
});
