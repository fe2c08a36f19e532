/** Tests the help view, which `?` opens. It shows a compact key overview first, and full descriptions after Enter. */

import { describe, expect, it } from 'vitest';
import { press } from '../../../src/state/keys/resolve.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { HelpView } from '../../../src/views/help/help-view.tsx';
import { textOf } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

// Wide enough for one line per key.
const COLUMNS = 400;

const helpLines = (store: AppStore, columns = COLUMNS): readonly string[] =>
  textOf(<HelpView />, store.getState(), { columns })
    .split('\n')
    .map((line) => line.trim());

describe('the key overview', () => {
  it('the help opens with an overview of short key labels that fits into 80 columns', () => {
    const store = sampleStore('healthy');
    press(store, ['?']);
    const lines = helpLines(store);
    expect(lines[0]).toBe('HELP  enter explains keys');
    expect(lines[1]).toMatch(/^Find the cause +Read logs +Repair +Maintain /u);
    expect(lines[2]).toMatch(/ L logs +r restart +:drain /u);
    const narrowLines = helpLines(store, 80);
    expect(narrowLines.length).toBeLessThanOrEqual(18);
    expect(narrowLines.join('')).not.toContain('…');
  });

  it('Enter in the help shows full key descriptions, and reopening the help returns to the overview', () => {
    const store = sampleStore('healthy');
    press(store, ['?', 'enter']);
    expect(helpLines(store).join(' ')).toContain('Follow the journal');
    press(store, ['?', '?']);
    expect(helpLines(store).join(' ')).not.toContain('Follow the journal');
  });
});

it('the help explains why a key is disabled, and what the status marks mean', () => {
  const store = sampleStore('healthy', { readOnly: true });
  press(store, ['?', 'enter']);
  expect(helpLines(store)).toContainEqual(expect.stringMatching(/^r +Restart .* Off now: read-only/u));
  expect(helpLines(store)).toContainEqual(expect.stringMatching(/late +still starting after twice/u));
});
