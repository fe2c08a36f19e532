/**
 * Finds the entries of a journal that only their text gives a level. The journal gives all output of a program one
 * priority, so `journalctl --priority` misses most errors. The node preselects the candidates, and `hasLevel` decides.
 */

import { levelPattern } from '../../logs/level-pattern.ts';
import { EVERY_PRIORITY, type LogEntry } from '../../logs/log-types.ts';
import { hasLevel } from '../../logs/shown-line.ts';
import type { FeedProblem } from '../collect/feed.ts';

/** The entries of one search, newest first. `isFull`: it has reached its limit, so older matches may exist. */
export type Matches = {
  readonly entries: readonly LogEntry[];
  readonly isFull: boolean;
  readonly problem?: FeedProblem | undefined;
};

/** Searches for the newest `lines` candidates, whatever their priority. `pattern` matches all that may have the level. */
type Search = (pattern: string, lines: number) => Promise<Matches>;

/** Most candidates have the level, so a few more than are wanted usually suffice. Otherwise the most are read. */
const CANDIDATES = { spare: 200, most: 20_000 };

/**
 * Resolves with the entries whose priority is milder than `level`, but whose text is not, newest first.
 * `isFull` is set only if too many candidates hid the older ones of the wanted `lines`.
 */
export const searchByTextLevel = async (
  { level = EVERY_PRIORITY, lines }: { readonly level: number | undefined; readonly lines: number },
  search: Search,
): Promise<Matches> => {
  const candidatePattern = levelPattern(level);
  if (candidatePattern === undefined) return { entries: [], isFull: false };
  const searchAmong = async (candidates: number): Promise<Matches> => {
    const { entries, isFull, problem } = await search(candidatePattern, candidates);
    const matching = entries.filter(({ line }) => hasLevel(line, level));
    const hasEnough = matching.length > lines;
    if (isFull && !hasEnough && problem === undefined && candidates < CANDIDATES.most)
      return searchAmong(CANDIDATES.most);
    return {
      entries: matching.filter(({ line }) => line.priority > level),
      isFull: isFull && !hasEnough,
      problem,
    };
  };
  return searchAmong(lines + CANDIDATES.spare);
};
