/** Shows verdicts and the environment: always by their shape, never by a colour alone. */
import { Box } from 'ink';
import { memo } from 'react';
import { useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import type { Verdict } from '../../model/cluster.ts';
import { clip } from '../text.ts';
import { Cell, Label, Paragraph } from './text.tsx';

type StatusProps = {
  /** Undefined for something that waits for its turn, which gets a faint dot. */
  readonly verdict: Verdict | undefined;
  readonly children?: string;
};

/** The mark and a word, by default the verdict's own: `● ok`, `✖ down`. */
export const Status = memo(({ verdict, children = verdict }: StatusProps) => {
  const { glyph, symbols } = useTheme();
  return (
    <Cell tone={verdict ?? 'faint'}>
      {[verdict ? glyph(verdict) : symbols.dot, children].filter(Boolean).join(' ')}
    </Cell>
  );
});

/** The mark alone: `●`, `✖`. */
export const Glyph = ({ verdict }: Pick<StatusProps, 'verdict'>) => <Status verdict={verdict}>{''}</Status>;

type StatementProps = { readonly verdict: Verdict; readonly children: string };

/** A verdict's mark and a sentence that wraps. The sentence is bold unless the verdict is `ok`. */
export const Statement = ({ verdict, children }: StatementProps) => (
  <Box columnGap={1}>
    <Glyph verdict={verdict} />
    <Paragraph tone={verdict === 'ok' ? 'plain' : 'strong'}>{children}</Paragraph>
  </Box>
);

const BANNER_MIN_COLUMNS = 6;

/** Text on a coloured background, or in brackets where none can be drawn. Nothing unless it is configured. */
export const Banner = ({ maxWidth }: { readonly maxWidth: number }) => {
  const banner = useSelector(({ mode }) => mode.banner);
  const { hasBackgrounds, ascii } = useTheme();
  if (banner === undefined) return null;
  const text = clip(banner, Math.max(BANNER_MIN_COLUMNS, maxWidth) - 2);
  return <Label tone="environment">{hasBackgrounds && !ascii ? ` ${text} ` : `[${text}]`}</Label>;
};
