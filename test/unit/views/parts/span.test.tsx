/**
 * Tests `Span`, which writes its escape codes itself, against `Label`, which Ink styles. A tone is a named text
 * style.
 */

import { styledCharsFromTokens, tokenize } from '@alcalzone/ansi-tokenize';
import type { ReactNode } from 'react';
import { expect, it } from 'vitest';
import { createTheme, type Tone } from '../../../../src/hooks/screen/theme.ts';
import { Label, Span, Spans } from '../../../../src/views/parts/text.tsx';
import { textOf } from '../../../helpers/mount.tsx';
import { sampleStore } from '../../../helpers/sample-cluster.ts';

const state = sampleStore('healthy').getState();

it.each(['truecolor', '256', '16', 'mono', 'none'] as const)(
  'Span gives each tone the same styles as Ink does, in the colour mode %s',
  (color) => {
    const plain = createTheme({ ascii: false, color });
    for (const theme of [plain, plain.onBar('cursor')]) {
      const styleCodesOf = (node: ReactNode) =>
        styledCharsFromTokens(tokenize(textOf(node, state, { theme }))).map(({ styles }) =>
          styles.map(({ code }) => code).sort(),
        );
      const tones = Object.keys(theme.styles) as Tone[];
      const spans = tones.map((tone) => (
        <Spans key={tone}>
          <Span tone={tone} text="x" />
        </Spans>
      ));
      expect(styleCodesOf(spans)).toEqual(
        styleCodesOf(
          tones.map((tone) => (
            <Label key={tone} tone={tone}>
              x
            </Label>
          )),
        ),
      );
    }
  },
);

it.each(['truecolor', '16', 'mono'] as const)(
  'Span leaves its padding unstyled, in the colour mode %s',
  (color) => {
    const plain = createTheme({ ascii: false, color });
    for (const theme of [plain, plain.onBar('cursor')]) {
      /**
       * Returns the styles that are visible on spaces: underline, inverse and background, whose end codes are 24, 27
       * and 49.
       */
      const paddingStyles = (tone: Tone) => {
        const line = (
          <Spans>
            <Span tone={tone} width={2} align="right" gap={1} text="x" />.
          </Spans>
        );
        return styledCharsFromTokens(tokenize(textOf(line, state, { theme })))
          .filter(({ value }) => value === ' ')
          .map(({ styles }) =>
            styles
              .filter(({ endCode }) => /\[(?:24|27|49)m/u.test(endCode))
              .map(({ code }) => code)
              .sort(),
          );
      };
      for (const tone of Object.keys(theme.styles) as Tone[])
        expect(paddingStyles(tone), tone).toEqual(paddingStyles('plain'));
    }
  },
);

it('Span truncates and pads text by terminal columns, including wide characters', () => {
  const line = (
    <Spans>
      <Span width={4} gap={1} text="データベース" />
      <Span width={4} align="right" text="7" />
    </Spans>
  );
  expect(textOf(line, state)).toBe('デ…     7');
});
