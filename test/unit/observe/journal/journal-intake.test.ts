/** Tests the bounded buffer that turns the byte stream of `journalctl -o json` into log entries. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createJournalIntake, type JournalIntake } from '../../../../src/observe/journal/journal-intake.ts';

const UNITS = new Set(['a.service', 'b.service']);
const line = (index: number, unit = 'a.service', extra: Readonly<Record<string, unknown>> = {}): string =>
  `${JSON.stringify({
    __CURSOR: `i=${index}`,
    __REALTIME_TIMESTAMP: String(1_700_000_000_000_000 + index),
    _SYSTEMD_UNIT: unit,
    MESSAGE: `line ${index} äöü`,
    ...extra,
  })}\n`;
const lines = (from: number, to: number, unit?: string): string =>
  Array.from({ length: to - from }, (_, index) => line(from + index, unit)).join('');
const feedText = (intake: JournalIntake, text: string): void => intake.take(Buffer.from(text));
const drainTexts = (intake: JournalIntake): readonly string[] =>
  intake.drain().entries.map((entry) => entry.line.text);

describe('the journal stream buffer', () => {
  it('the journal buffer reassembles lines that arrive in chunks, even if a chunk ends within a character', async () => {
    const bytes = Buffer.from(lines(0, 20));
    await fc.assert(
      fc.property(fc.array(fc.integer({ min: 1, max: 200 }), { minLength: 1 }), (sizes) => {
        const intake = createJournalIntake(UNITS, { linesPerUnit: () => 50 });
        let offset = 0;
        for (let index = 0; offset < bytes.length; index += 1) {
          const size = sizes[index % sizes.length] ?? 1;
          intake.take(bytes.subarray(offset, offset + size));
          offset += size;
        }
        const batch = intake.drain();
        expect(batch.entries.map((entry) => entry.line.text)).toEqual(
          Array.from({ length: 20 }, (_, index) => `line ${index} äöü`),
        );
        expect(batch.dropped).toBe(0);
      }),
    );
  });

  it('the journal buffer keeps the order of lines across units, and holds back an unfinished line', () => {
    const intake = createJournalIntake(UNITS, { linesPerUnit: () => 50 });
    feedText(intake, line(1, 'b.service') + line(2) + line(3, 'b.service') + line(4).trimEnd());
    expect(drainTexts(intake)).toEqual(['line 1 äöü', 'line 2 äöü', 'line 3 äöü']);
    feedText(intake, '\n');
    expect(drainTexts(intake)).toEqual(['line 4 äöü']);
    expect(drainTexts(intake)).toEqual([]);
  });

  it("when one unit floods the journal, the buffer drops and counts that unit's oldest lines and keeps the lines of other units", () => {
    const intake = createJournalIntake(UNITS, { linesPerUnit: () => 50 });
    feedText(intake, line(0, 'b.service'));
    let peakBufferedChars = 0;
    for (let from = 1; from <= 100_000; from += 1000) {
      feedText(intake, lines(from, from + 1000));
      peakBufferedChars = Math.max(peakBufferedChars, intake.bufferedChars());
    }
    const { entries, dropped } = intake.drain();
    expect(entries.map((entry) => entry.line.unit)).toEqual(['b.service', ...Array(50).fill('a.service')]);
    expect(entries.at(-1)?.line.text).toBe('line 100000 äöü');
    expect(dropped).toBe(100_000 - 50);
    expect(peakBufferedChars).toBeLessThan(1024 * 1024);
    expect(intake.drain()).toMatchObject({ entries: [], dropped: 0 });
  });

  it('the journal buffer stays below 1 MiB even if the lines are long', () => {
    const intake = createJournalIntake(UNITS, { linesPerUnit: () => 50 });
    const longMessage = { MESSAGE: 'x'.repeat(40_000) };
    let peakBufferedChars = 0;
    for (let index = 0; index < 500; index += 1) {
      feedText(intake, line(index, index % 2 === 0 ? 'a.service' : 'b.service', longMessage));
      peakBufferedChars = Math.max(peakBufferedChars, intake.bufferedChars());
    }
    expect(peakBufferedChars).toBeLessThan(1024 * 1024);
    const { entries, dropped } = intake.drain();
    expect(entries.length + dropped).toBe(500);
    expect(entries).toHaveLength(100);
  });

  it('the journal buffer drops an overlong line and continues with the next line', () => {
    const intake = createJournalIntake(UNITS, { linesPerUnit: () => 50 });
    for (let index = 0; index < 100; index += 1) {
      feedText(intake, 'x'.repeat(10_000));
      expect(intake.bufferedChars()).toBeLessThanOrEqual(64 * 1024 + 10_000);
    }
    feedText(intake, `\n${line(7)}`);
    const { entries, dropped } = intake.drain();
    expect(entries.map((entry) => entry.line.text)).toEqual(['line 7 äöü']);
    expect(dropped).toBe(1);
  });

  it('the journal buffer delivers each line once, even if a restarted stream repeats lines', () => {
    const intake = createJournalIntake(UNITS, { linesPerUnit: () => 50 });
    feedText(intake, lines(0, 40) + line(40).slice(0, 30));
    expect(intake.drain().entries).toHaveLength(40);
    intake.restart(200);
    feedText(intake, lines(10, 45));
    expect(drainTexts(intake)).toEqual([40, 41, 42, 43, 44].map((index) => `line ${index} äöü`));
  });

  it('the journal buffer does not report dropped lines when the initial backlog exceeds its line limit', () => {
    const intake = createJournalIntake(UNITS, { linesPerUnit: () => 50 });
    intake.restart(200);
    feedText(intake, lines(0, 200));
    expect(intake.drain()).toMatchObject({ dropped: 0, entries: { length: 50 } });
  });

  it('the journal buffer accepts arbitrary bytes and delivers no lines of unwatched units', async () => {
    await fc.assert(
      fc.property(fc.array(fc.oneof(fc.uint8Array({ maxLength: 300 }), fc.nat(99))), (chunks) => {
        const intake = createJournalIntake(UNITS, { linesPerUnit: () => 50 });
        for (const chunk of chunks) {
          if (typeof chunk === 'number') feedText(intake, `\n${line(chunk)}`);
          else intake.take(chunk);
        }
        for (const { line: one } of intake.drain().entries) expect(UNITS.has(one.unit)).toBe(true);
      }),
    );
  });
});
