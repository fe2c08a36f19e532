/** Tests how a chord, the name of one key press, is converted to typed text and to a display label. */

import { describe, expect, it } from 'vitest';
import { chordLabel, textOf } from '../../../../src/state/keys/chords.ts';

describe('a chord', () => {
  it('counts as typed text if it is a single character, but not if it is a named key such as Enter', () => {
    expect(textOf('a')).toBe('a');
    expect(textOf('障')).toBe('障');
    expect(textOf('enter')).toBeUndefined();
  });

  it('has the label of its key on a keyboard, or an ASCII label', () => {
    expect(['up', 'pageup', 'ctrl-c', 'G', '/'].map((chord) => chordLabel(chord))).toEqual([
      '↑',
      'PgUp',
      'Ctrl-C',
      'G',
      '/',
    ]);
    expect(chordLabel('up', true)).toBe('up');
  });
});
