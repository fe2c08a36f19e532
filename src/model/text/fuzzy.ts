/**
 * Searches names for typed letters. Two libraries were tried first. One needs seconds for twelve letters that nearly
 * match, because its patterns backtrack. The other scatters a word's letters over the whole text, so that "n2" finds
 * what is on node01 and marks letters of other words. Here a typed word matches within one word, in linear time.
 */

export type Hit<Item> = {
  readonly item: Item;
  /** Indexes of the matched characters in the item's text, ascending. */
  readonly positions: readonly number[];
};

type Word = { readonly text: string; readonly start: number };
type Match = { readonly score: number; readonly at: readonly number[] };

const EXACT_SCORE = 1;
const PREFIX_SCORE = 0.9;
/** At the start of a part of the word, after `-`, `_`, `.` or `(`. */
const PART_SCORE = 0.8;
const INITIALS_SCORE = 0.7;
const SUBSTRING_SCORE = 0.6;
const SCATTERED_SCORE = 0.4;
/** Bonus for a match at the end of a word: "n2" finds node02 before node020. */
const WORD_END_BONUS = 0.05;
/** Bonus when the text has no words other than the typed ones. */
const ALL_WORDS_BONUS = 0.3;

const wordsOf = (text: string): readonly Word[] =>
  [...text.matchAll(/\S+/gu)].map((match) => ({ text: match[0], start: match.index }));

const range = (start: number, count: number): readonly number[] =>
  Array.from({ length: count }, (_, index) => start + index);

const isPartStart = (word: string, index: number): boolean =>
  index === 0 || /[-_.(]/u.test(word[index - 1] ?? '');

/** Finds the letters in order; the first one must begin a part of the word. */
const scatteredIndexes = (term: string, word: string): readonly number[] | undefined => {
  for (let start = 0; start < word.length; start += 1) {
    if (word[start] !== term[0] || !isPartStart(word, start)) continue;
    const positions = [start];
    for (const letter of term.slice(1)) {
      const next = word.indexOf(letter, (positions.at(-1) ?? 0) + 1);
      if (next < 0) break;
      positions.push(next);
    }
    if (positions.length === term.length) return positions;
  }
  return undefined;
};

/** Scores a term that is known to match the word in some way. */
const baseScore = (term: string, word: string, beginsPart: boolean): number => {
  if (word === term) return EXACT_SCORE;
  if (word.startsWith(term)) return PREFIX_SCORE;
  if (beginsPart) return PART_SCORE;
  return word.includes(term) ? SUBSTRING_SCORE : SCATTERED_SCORE;
};

const matchWord = (term: string, { text, start }: Word): Match | undefined => {
  const substringIndex = text.indexOf(term);
  const positions = substringIndex < 0 ? scatteredIndexes(term, text) : range(substringIndex, term.length);
  if (positions === undefined) return undefined;
  const partIndex = range(0, text.length).find(
    (index) => isPartStart(text, index) && text.startsWith(term, index),
  );
  const matchScore = baseScore(term, text, partIndex !== undefined);
  const indexes = partIndex !== undefined ? range(partIndex, term.length) : positions;
  const score = matchScore + (indexes.at(-1) === text.length - 1 ? WORD_END_BONUS : 0);
  return { score, at: indexes.map((index) => start + index) };
};

/** "fb" finds "first boot". */
const matchInitials = (term: string, words: readonly Word[]): Match | undefined => {
  if (term.length < 2) return undefined;
  const initials = words.map(({ text }) => text[0] ?? '').join('');
  const firstWordIndex = initials.indexOf(term);
  if (firstWordIndex < 0) return undefined;
  return {
    score: INITIALS_SCORE,
    at: words.slice(firstWordIndex, firstWordIndex + term.length).map(({ start }) => start),
  };
};

const betterMatch = (a: Match | undefined, b: Match | undefined): Match | undefined =>
  a === undefined || (b !== undefined && b.score > a.score) ? b : a;

const matchText = (terms: readonly string[], text: string): Match | undefined => {
  const words = wordsOf(text);
  const positions = new Set<number>();
  let score = 0;
  for (const term of terms) {
    const best = words.map((word) => matchWord(term, word)).reduce(betterMatch, matchInitials(term, words));
    if (best === undefined) return undefined;
    score += best.score / terms.length;
    for (const index of best.at) positions.add(index);
  }
  const coversAllWords = words.every(({ text: word }) => terms.includes(word));
  return {
    score: score + (coversAllWords ? ALL_WORDS_BONUS : 0),
    at: [...positions].toSorted((a, b) => a - b),
  };
};

/**
 * The items in which every typed word is found, in any order and case: best first, equal ones in the given order.
 * "chainfire@node02" counts as two words, because names are listed as "chainfire on node02". Returns all items when
 * nothing was typed. `weight` (above 0, at most 1) multiplies an item's score.
 */
export const fuzzySearch = <Item>(
  query: string,
  items: readonly Item[],
  textOf: (item: Item) => string,
  weight: (item: Item) => number,
): readonly Hit<Item>[] => {
  const terms = query
    .toLowerCase()
    .split(/\s+|(?<=\S)@/u)
    .filter((term) => term !== '');
  if (terms.length === 0) return items.map((item) => ({ item, positions: [] }));
  return items
    .flatMap((item) => {
      const match = matchText(terms, textOf(item).toLowerCase());
      return match === undefined ? [] : [{ item, positions: match.at, score: match.score * weight(item) }];
    })
    .toSorted((a, b) => b.score - a.score);
};
