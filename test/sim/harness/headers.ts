/** Records the headers that a console shows while time passes. */

import { FIRST_STEP, pattern } from '../../helpers/screen-text.ts';
import type { Screen, Simulation } from './simulated.ts';

/** A sentence as `watchHeader` records it: without its numbers and its progress bar. */
export const withoutNumbers = (line: string): string =>
  line
    .replace(/(?<![a-z\d])\d+|[█░]/gu, '')
    .replace(/ +/gu, ' ')
    .trim();

const withoutRepeats = (all: readonly string[]): readonly string[] =>
  all.filter((one, index) => one !== all[index - 1]);

/**
 * Samples the header four times a second, for `seconds` or until the screen matches `until`. With `lagMs`, the console's host is frozen
 * for so long between two samples.
 */
export const watchHeader = async (
  { clock, screen }: Pick<Simulation, 'clock'> & { readonly screen: Screen },
  {
    seconds,
    until,
    lagMs = 0,
  }: { readonly seconds: number; readonly until?: RegExp; readonly lagMs?: number },
) => {
  const headers: (readonly string[])[] = [];
  for (const endMs = clock.now() + seconds * 1000; clock.now() < endMs;) {
    const text = screen.text();
    const lines = text.split('\n');
    const tabs = lines.findIndex((line) => line.includes('2 nodes  3 '));
    if (text.trim() !== '') headers.push(lines.slice(0, tabs));
    if (until?.test(text)) break;
    if (lagMs > 0) await clock.freezeProcess(lagMs);
    await clock.advance(250);
  }
  return {
    /** The header's heights in rows, without consecutive repeats. */
    heights: withoutRepeats(headers.map(({ length }) => `${length}`)).map(Number),
    /** The headlines without glyph, bar and numbers, and without consecutive repeats. */
    sentences: withoutRepeats(headers.map(([, sentence = '']) => withoutNumbers(sentence.slice(3)))),
    firstSteps: withoutRepeats(
      headers.flatMap((lines) => pattern`${FIRST_STEP}((?:\S+ )*\S+)`.exec(lines.join('\n'))?.[1] ?? []),
    ),
    texts: headers.map((lines) => lines.join('\n')),
  };
};
