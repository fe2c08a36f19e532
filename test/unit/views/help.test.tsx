/** Checks the help: its card of keys, and the sentence for each. */
import { describe, expect, it } from 'vitest';
import { press } from '../../../src/state/keys/resolve.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { HelpView } from '../../../src/views/help/help-view.tsx';
import { textOf } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

// Wide enough for one line per key.
const COLUMNS = 400;

const page = (store: AppStore, columns = COLUMNS): readonly string[] =>
  textOf(<HelpView />, store.getState(), { columns })
    .split('\n')
    .map((line) => line.trim());

describe('the card of keys', () => {
  it('is the first help screen, with short labels for the keys of this view, in columns that fit', () => {
    const store = sampleStore('healthy');
    press(store, ['?']);
    const lines = page(store);
    expect(lines[0]).toBe('HELP  enter explains keys');
    expect(lines.join(' ')).toMatch(/\br restart .*In the palette: .*reload/u);
    const narrow = page(store, 80);
    expect(narrow.length).toBeLessThanOrEqual(18);
    expect(narrow.join('')).not.toContain('…');
  });

  it('is replaced by a sentence for each key, until the help is opened again', () => {
    const store = sampleStore('healthy');
    press(store, ['?', 'enter']);
    expect(page(store).join(' ')).toContain('Follow the journal');
    press(store, ['?', '?']);
    expect(page(store).join(' ')).not.toContain('Follow the journal');
  });
});

it('says why a key is off, and what the marks mean', () => {
  const store = sampleStore('healthy', { readOnly: true });
  press(store, ['?', 'enter']);
  expect(page(store)).toContainEqual(expect.stringMatching(/^r +Restart .* Off now: read-only/u));
  expect(page(store)).toContainEqual(expect.stringMatching(/late +still starting after twice/u));
});
