/** Tests the escape codes and glyphs of the theme in each colour mode, and the latency sparkline. */

import { describe, expect, it } from 'vitest';
import { colorModeFor, createTheme } from '../../../../src/hooks/screen/theme.ts';
import { sparkline } from '../../../../src/views/sparkline.ts';
import { asciiOnly } from '../../../../src/views/text.ts';
import { renderWithTone } from '../../../helpers/render-with-tone.tsx';

const plainTheme = createTheme({ ascii: false, color: 'none' });
const monoTheme = createTheme({ ascii: false, color: 'mono' });

describe('the theme', () => {
  it('the theme writes no escape code at all for a dumb terminal', () => {
    for (const tone of ['down', 'strong', 'faint', 'cursor', 'alarm', 'key'] as const) {
      expect(renderWithTone(plainTheme, tone, 'x')).toBe('x');
    }
  });

  it('the theme uses bold and inverse text, but no colour, for NO_COLOR', () => {
    expect(renderWithTone(monoTheme, 'cursor', 'x')).toBe('\u001b[7mx\u001b[27m');
    expect(renderWithTone(monoTheme, 'down', 'x')).toBe('\u001b[1mx\u001b[22m');
    for (const tone of ['ok', 'degraded', 'starting'] as const)
      expect(renderWithTone(monoTheme, tone, 'x')).toBe('x');
  });

  it('on a terminal without UTF-8, non-ASCII characters are replaced by ASCII text of the same width', () => {
    const paint = (isUtf8: boolean) => asciiOnly('Zoë → 東京 \u{1f1ef}\u{1f1f5}|', isUtf8);
    expect(paint(false)).toBe('Zoe > ???? ??|');
    expect(paint(true)).toBe('Zoë > 東京 \u{1f1ef}\u{1f1f5}|');
  });

  it('the theme has a different mark for each verdict, in Unicode and in ASCII', () => {
    const verdicts = ['ok', 'degraded', 'starting', 'late', 'down', 'blocked', 'unknown'] as const;
    for (const theme of [plainTheme, createTheme({ ascii: true, color: 'none' })]) {
      expect(new Set(verdicts.map((verdict) => theme.glyph(verdict))).size).toBe(verdicts.length);
    }
    expect(
      verdicts.map((verdict) => createTheme({ ascii: true, color: 'none' }).glyph(verdict)).join(''),
    ).toBe('+~o!X#?');
  });

  it.each(['truecolor', '256', '16'] as const)(
    'the theme has distinct colours for ok, degraded, starting, late and down in the colour mode %s',
    (color) => {
      const theme = createTheme({ ascii: false, color });
      const paintedTones = (['ok', 'degraded', 'starting', 'late', 'down'] as const).map((tone) =>
        renderWithTone(theme, tone, 'x'),
      );
      expect(new Set(paintedTones).size).toBe(paintedTones.length);
    },
  );

  it.each([
    [{ wanted: true, noColor: false, depth: 24 }, 'truecolor'],
    [{ wanted: true, noColor: false, depth: 8 }, '256'],
    [{ wanted: true, noColor: false, depth: 4 }, '16'],
    [{ wanted: true, noColor: true, depth: 24 }, 'mono'],
    [{ wanted: false, noColor: false, depth: 24 }, 'mono'],
    [{ wanted: true, noColor: false, depth: 1 }, 'none'],
  ] as const)(
    "the colour mode follows the colour setting, NO_COLOR and the terminal's colour depth: %j gives %s",
    (options, mode) => {
      expect(colorModeFor(options)).toBe(mode);
    },
  );
});

describe('sparkline', () => {
  const sample = (totalMs: number, ok = true) => ({ atMs: 0, ok, totalMs });

  it('shows the newest result at the right end, and failures with their own mark', () => {
    expect(sparkline([sample(1), sample(100), sample(1, false)], 5, plainTheme)).toBe('  ▁█✖');
    expect(sparkline([sample(1), sample(100), sample(1, false)], 2, plainTheme)).toBe('█✖');
  });

  it('draws small latencies as low bars', () => {
    expect(sparkline([sample(2), sample(3), sample(5)], 3, plainTheme)).toMatch(/^[▁▂]{3}$/u);
  });
});
