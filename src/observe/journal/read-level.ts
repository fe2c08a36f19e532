/** Reads a journal for the operator, with the entries that have the requested level only by their text. */

import type { LogEntry } from '../../logs/log-types.ts';
import type { NodeShell } from '../collect/shell.ts';
import { logSourcesOf, readJournal } from './journal-query.ts';
import { searchTextLevels } from './journal-search.ts';
import type { JournalRequest } from './journalctl.ts';

type Problem = { readonly detail: string; readonly remedy: string };

const TOO_MANY_CANDIDATES: Problem = {
  detail: 'only its newest lines were searched for a level in their text',
  remedy: 'choose a shorter time with --since and --until',
};

/** Resolves with the entries, oldest first. `problem` says why some may be missing. Never rejects. */
export const readJournalWithLevel = async (
  shell: NodeShell,
  request: JournalRequest,
  sudo: boolean,
): Promise<{ readonly entries: readonly LogEntry[]; readonly problem?: Problem | undefined }> => {
  const { units, lines, boot, priority, since, untilMs } = request;
  const { journalUnits, needsJournal } = logSourcesOf(units);
  const withinMs = since === undefined ? undefined : -1000 * Number.parseInt(since, 10);
  const [byPriority, byText] = await Promise.all([
    readJournal(shell, request, sudo),
    needsJournal && searchTextLevels(shell, journalUnits, { lines, boot, priority, withinMs, untilMs }, sudo),
  ]);
  if (!byText) return byPriority;
  const entries = [...byPriority.entries, ...byText.entries.toReversed()];
  return {
    entries: byText.entries.length > 0 ? entries.toSorted((a, b) => a.atUs - b.atUs) : entries,
    problem: byPriority.problem ?? byText.problem ?? (byText.isFull ? TOO_MANY_CANDIDATES : undefined),
  };
};
