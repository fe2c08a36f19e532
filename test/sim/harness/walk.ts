/** Follows a page of the documentation on the screen. */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { paletteKeys } from '../../helpers/keys.ts';
import type { Screen } from './simulated.ts';

/**
 * Returns a function that presses a key, and waits for what the page says of it. The page must name the key as it is
 * given: `n`, `Ctrl-Y`, or `:impact` for an entry of the palette.
 */
export const documentedKeyPresser =
  (page: string, screen: Screen) =>
  async (key: string, shows: RegExp): Promise<string> => {
    expect(readFileSync(page, 'utf8')).toContain(`\`${key}\``);
    await screen.press(...(/^:./u.test(key) ? paletteKeys(key.slice(1)) : [key.replace('Ctrl-Y', 'ctrl-y')]));
    return screen.until(shows, 30_000);
  };
