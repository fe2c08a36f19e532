/** Turns the output of `journalctl -f -o json` into a limited number of log lines, however fast it arrives. */

import { tryRead } from '../../lib/try-read.ts';
import type { UnitSet } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { type JournalEntry, parseJournalLine, unitAtGlance } from './journal-line.ts';

/** A longer line is not a valid entry, because journalctl leaves long fields out. */
const LINE_CHARS = 64 * 1024;
/** Limit for unparsed lines, in characters; beyond it they are parsed at once, which makes them much smaller. */
const WAITING_CHARS = 512 * 1024;

export type IntakeLimits = {
  /** Lines kept per unit between two drains. */
  readonly linesPerUnit: number;
  /** How many cursors are remembered: a new session begins by repeating lines that were already read. */
  readonly cursorsKept: number;
  /** Maximum length of a line's text. */
  readonly textChars?: number;
};

/** The limits for the console's facts, which keep the same number of lines per unit. */
const FACTS: IntakeLimits = { linesPerUnit: 50, cursorsKept: 256 };

/** Remembers the newest lines that were returned, by their cursors. */
export type SeenLines = {
  /** Whether this line was returned before; remembers it. */
  readonly isRepeated: (cursor: string) => boolean;
};

export const createSeenLines = (kept: number = FACTS.cursorsKept): SeenLines => {
  const cursors = new Set<string>();
  return {
    isRepeated: (cursor) => {
      if (cursor === '') return false;
      const isKnown = cursors.delete(cursor);
      cursors.add(cursor);
      for (const oldest of cursors) {
        if (cursors.size <= kept) break;
        cursors.delete(oldest);
      }
      return isKnown;
    },
  };
};

export type JournalBatch = {
  /** In the journal's order. */
  readonly entries: readonly JournalEntry[];
  /** How many lines of these units were left out because of the limits. */
  readonly dropped: number;
  /** How many lines were skipped because they had been returned before. */
  readonly repeated: number;
};

export type JournalIntake = {
  readonly take: (chunk: Uint8Array) => void;
  /** Returns everything since the last drain. */
  readonly drain: () => JournalBatch;
  /** Must be called when the next bytes belong to a new session, which begins with up to `backlog` old lines. */
  readonly restart: (backlog: number) => void;
  /** Number of buffered characters, for tests of the limit. */
  readonly held: () => number;
};

type Waiting = { readonly seq: number; readonly text: string };
type Read = { readonly seq: number; readonly entry: JournalEntry };

/** `seen` is passed in where it must outlive the intake. */
export const createJournalIntake = (
  units: UnitSet,
  { linesPerUnit, cursorsKept, textChars }: IntakeLimits = FACTS,
  seen: SeenLines = createSeenLines(cursorsKept),
): JournalIntake => {
  let decoder = new TextDecoder();
  let tail = '';
  /** Inside a line that is too long. */
  let skipping = false;
  let backlog = 0;
  let seq = 0;
  let dropped = 0;
  let repeated = 0;
  let waitingChars = 0;
  const waiting = new Map<UnitName, Waiting[]>();
  const read = new Map<UnitName, Read[]>();

  /** Parses the waiting lines, oldest first. */
  const settle = (): void => {
    const all = [...waiting.values()].flat().sort((a, b) => a.seq - b.seq);
    waiting.clear();
    waitingChars = 0;
    for (const { seq, text } of all) {
      const parsed = tryRead(() => parseJournalLine(text, units, textChars));
      if (!parsed.ok) dropped += 1;
      const entry = parsed.ok ? parsed.value : undefined;
      if (entry === undefined) continue;
      if (seen.isRepeated(entry.cursor)) {
        repeated += 1;
        continue;
      }
      const list = read.get(entry.line.unit) ?? [];
      read.set(entry.line.unit, list);
      list.push({ seq, entry });
      if (list.length > linesPerUnit) {
        list.shift();
        dropped += 1;
      }
    }
  };

  const takeLine = (text: string): void => {
    const isOld = backlog > 0;
    backlog = Math.max(0, backlog - 1);
    const unit = unitAtGlance(text, units);
    if (unit === undefined) return;
    seq += 1;
    const list = waiting.get(unit) ?? [];
    waiting.set(unit, list);
    list.push({ seq, text });
    waitingChars += text.length;
    if (list.length > linesPerUnit) {
      waitingChars -= list.shift()?.text.length ?? 0;
      // Old lines at the beginning of a session do not count as dropped.
      if (!isOld) dropped += 1;
    }
    if (waitingChars > WAITING_CHARS) settle();
  };

  return {
    take: (chunk) => {
      const parts = (tail + decoder.decode(chunk, { stream: true })).split('\n');
      tail = parts.pop() ?? '';
      for (const part of parts) {
        if (skipping || part.length > LINE_CHARS) dropped += 1;
        else takeLine(part);
        skipping = false;
      }
      if (tail.length > LINE_CHARS) {
        tail = '';
        skipping = true;
      }
    },
    drain: () => {
      settle();
      const entries = [...read.values()]
        .flat()
        .sort((a, b) => a.seq - b.seq)
        .map(({ entry }) => entry);
      const batch = { entries, dropped, repeated };
      read.clear();
      dropped = 0;
      repeated = 0;
      return batch;
    },
    restart: (lines) => {
      decoder = new TextDecoder();
      tail = '';
      skipping = false;
      backlog = lines;
    },
    held: () => tail.length + waitingChars,
  };
};
