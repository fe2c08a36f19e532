/** Tests how a chord, the name of one key press, is converted to typed text and to a display label. */

import { describe, expect, it } from 'vitest';
import { chordLabel, textOf } from '../../../../src/state/keys/chords.ts';

describe('a chord', () => {
  it('a single character counts as typed text, but a named key such as Enter does not', () => {
    expect(textOf('a')).toBe('a');
    expect(textOf('障')).toBe('障');
    expect(textOf('enter')).toBeUndefined();
  });

  it('a chord is labelled as on a keyboard, such as PgUp or ↑, and an arrow is spelled out in ASCII mode', () => {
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
