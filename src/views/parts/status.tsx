/** Shows verdicts, amounts and the environment: always by their shape, never by a colour alone. */
import { memo } from 'react';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import type { Verdict } from '../../model/cluster.ts';
import { clip } from '../text.ts';
import { Cell, Label } from './text.tsx';

/** The mark of a verdict: `●`, `✖`. */
export const Glyph = memo(({ verdict }: { readonly verdict: Verdict }) => (
  <Cell tone={verdict}>{useTheme().glyph(verdict)}</Cell>
));

type StatusProps = { readonly verdict: Verdict; readonly width?: number; readonly children?: string };

/** The mark and a word, by default the verdict's own: `● ok`, `✖ down`. */
export const Status = memo(({ verdict, width, children = verdict }: StatusProps) => (
  <Cell tone={verdict} width={width}>{`${useTheme().glyph(verdict)} ${children}`}</Cell>
));

type MeterProps = {
  /** From 0 to 1. */ readonly share: number;
  readonly width: number;
  readonly tone?: Tone;
};

/** `███░░░░░` */
export const Meter = memo(({ share, width, tone }: MeterProps) => {
  const { passed, rest } = useTheme().symbols;
  const filled = Math.round(Math.min(1, Math.max(0, share)) * width);
  return (
    <>
      <Cell tone={tone}>{passed.repeat(filled)}</Cell>
      <Cell tone="faint">{rest.repeat(width - filled)}</Cell>
    </>
  );
});

const BANNER_MIN_COLUMNS = 6;

/** Text on a coloured background, or in brackets where none can be drawn. Nothing unless it is configured. */
export const Banner = ({ maxWidth }: { readonly maxWidth: number }) => {
  const banner = useSelector(({ mode }) => mode.banner);
  const { hasGrounds, ascii } = useTheme();
  if (banner === undefined) return null;
  const text = clip(banner, Math.max(BANNER_MIN_COLUMNS, maxWidth) - 2);
  return <Label tone="banner-red">{hasGrounds && !ascii ? ` ${text} ` : `[${text}]`}</Label>;
};
