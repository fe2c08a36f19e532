/** Turns the output of `journalctl --follow -o json` into a limited number of log lines, however fast it arrives. */

import { tryRead } from '../../lib/try-read.ts';
import type { UnitSet } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { type JournalEntry, parseJournalLine, unitOfRawLine } from './journal-line.ts';

/** A longer line is not a valid entry, because journalctl leaves long fields out. */
const LINE_CHARS = 64 * 1024;
/** Beyond this many unparsed characters, the lines are parsed at once, which makes them much smaller. */
const UNPARSED_CHARS = 512 * 1024;

export type SeenLines = ReturnType<typeof createSeenLines>;

/**
 * Remembers the cursors of the newest `capacity` lines, because a reopened journalctl begins by repeating old lines.
 */
export const createSeenLines = (capacity = 256) => {
  const cursors = new Set<string>();
  return {
    /** Whether the line with this cursor was seen before. The cursor is remembered. */
    isRepeated: (cursor: string): boolean => {
      const isKnown = cursors.delete(cursor);
      if (cursor !== '') cursors.add(cursor);
      if (cursors.size > capacity) cursors.delete(cursors.values().next().value ?? '');
      return isKnown;
    },
  };
};

type IntakeOptions = {
  /** Returns how many lines of each unit are kept until the next drain. The newest stay. */
  readonly linesPerUnit: () => number;
  /** The maximum length of a line's text. */
  readonly textChars?: number;
  readonly seenLines?: SeenLines;
};

/**
 * `content` is the raw JSON, later the parsed entry, or undefined if the line gave none. A line is parsed as late as
 * possible, because most lines of a flood are dropped before that.
 */
type PendingLine = { readonly order: number; content: string | JournalEntry | undefined };

export type JournalIntake = ReturnType<typeof createJournalIntake>;

/** Creates an intake for the lines of these units, which can serve one run of journalctl after another. */
export const createJournalIntake = (units: UnitSet, options: IntakeOptions) => {
  const { linesPerUnit, textChars, seenLines = createSeenLines() } = options;
  const pendingByUnit = new Map<UnitName, PendingLine[]>();
  let decoder = new TextDecoder();
  let unfinishedLine = '';
  let isInOverlongLine = false;
  /** How many old lines journalctl may still send. Negative once its lines are new. */
  let backlogLeft = 0;
  let order = 0;
  let dropped = 0;
  let unparsedChars = 0;
  let hadEntries = false;
  /** journalctl was reopened, and has not yet repeated a line from before. */
  let mayHaveGap = false;

  /** Parses the waiting lines, and returns their entries in the journal's order. */
  const parseAll = (): readonly JournalEntry[] => {
    unparsedChars = 0;
    const lines = [...pendingByUnit.values()].flat().sort((a, b) => a.order - b.order);
    return lines.flatMap((line) => {
      const { content } = line;
      if (typeof content !== 'string') return content ?? [];
      const parsed = tryRead(() => parseJournalLine(content, units, textChars));
      if (!parsed.ok) dropped += 1;
      line.content = parsed.ok ? parsed.value : undefined;
      return line.content ?? [];
    });
  };

  const takeLine = (text: string, limit: number): void => {
    backlogLeft -= 1;
    const unit = unitOfRawLine(text, units);
    if (unit === undefined) return;
    const lines = pendingByUnit.getOrInsert(unit, []);
    order += 1;
    lines.push({ order, content: text });
    unparsedChars += text.length;
    if (lines.length > limit) {
      const oldest = lines.shift()?.content;
      if (typeof oldest === 'string') unparsedChars -= oldest.length;
      // The old lines with which journalctl begins do not count as dropped.
      if (backlogLeft < 0) dropped += 1;
    }
    if (unparsedChars > UNPARSED_CHARS) parseAll();
  };

  return {
    take: (chunk: Uint8Array): void => {
      const lines = (unfinishedLine + decoder.decode(chunk, { stream: true })).split('\n');
      const limit = linesPerUnit();
      unfinishedLine = lines.pop() ?? '';
      for (const line of lines) {
        if (isInOverlongLine || line.length > LINE_CHARS) dropped += 1;
        else takeLine(line, limit);
        isInOverlongLine = false;
      }
      if (unfinishedLine.length > LINE_CHARS) {
        unfinishedLine = '';
        isInOverlongLine = true;
      }
    },
    /**
     * Returns the new entries since the last drain, in the journal's order. `dropped` counts the lines that exceeded
     * the limits. `gap` means that journalctl was reopened, and that lines may be missing before these.
     */
    drain: () => {
      const allEntries = parseAll();
      const entries = allEntries.filter(({ cursor }) => !seenLines.isRepeated(cursor));
      const batch = { entries, dropped, gap: mayHaveGap && entries.length === allEntries.length };
      if (allEntries.length + dropped > 0) {
        hadEntries = true;
        mayHaveGap = false;
      }
      pendingByUnit.clear();
      dropped = 0;
      return batch;
    },
    /** Must be called when the next bytes come from a new journalctl, which begins with up to `backlog` old lines. */
    restart: (backlog: number): void => {
      decoder = new TextDecoder();
      unfinishedLine = '';
      isInOverlongLine = false;
      backlogLeft = backlog;
      mayHaveGap = hadEntries;
    },
    /** The number of unparsed characters in memory, for tests of the limit. */
    bufferedChars: (): number => unfinishedLine.length + unparsedChars,
  };
};
