/** Follows sections of the guide on the screen. */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { paletteKeys } from '../../helpers/keys.ts';
import type { Screen } from './simulated.ts';

const guideSections = (headings: readonly string[]): string =>
  readFileSync('docs/guide.md', 'utf8')
    .split(/^## /mu)
    .filter((section) => headings.some((heading) => section.startsWith(`${heading}\n`)))
    .join('');

/**
 * Returns a function that presses a key, and waits for what the guide says of it. The sections with these headings
 * must name the key as it is given: `n`, `Ctrl-Y`, or `:impact` for an entry of the palette.
 */
export const documentedKeyPresser =
  (headings: readonly string[], screen: Screen) =>
  async (key: string, shows: RegExp): Promise<string> => {
    expect(guideSections(headings)).toContain(`\`${key}\``);
    await screen.press(
      ...(/^:./u.test(key) ? paletteKeys(key.slice(1)) : [key.startsWith('Ctrl-') ? key.toLowerCase() : key]),
    );
    return screen.until(shows, 30_000);
  };
