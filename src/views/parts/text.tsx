/** Text in the tones of the theme: on one line, in a column, wrapped, with marked parts, or as it is typed. */
import { Box, type BoxProps, Text, type TextProps, Transform } from 'ink';
import { Fragment, memo, type ReactNode } from 'react';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useTheme } from '../../hooks/use-theme.ts';

type LabelProps = Pick<TextProps, 'wrap'> & { readonly tone?: Tone; readonly children?: ReactNode };

/** One line, cut where its box ends. Within other text, it gives a part of it another tone. */
export const Label = memo(({ tone = 'plain', wrap = 'truncate', children }: LabelProps) => (
  <Text wrap={wrap} {...useTheme().styles[tone]}>
    {children}
  </Text>
));

type CellProps = LabelProps & Omit<BoxProps, 'justifyContent'> & { readonly align?: 'left' | 'right' };

/** A label that keeps its width when its row is short of space. */
export const Cell = memo(({ tone, wrap, align, children, ...box }: CellProps) => (
  <Box flexShrink={0} justifyContent={align === 'right' ? 'flex-end' : 'flex-start'} {...box}>
    <Label tone={tone} wrap={wrap}>
      {children}
    </Label>
  </Box>
));

const NO_BREAK = '\u00a0';
/** The blank between a number and its unit. */
const BEFORE_UNIT = /(?<=\d) (?=(?:ms|s|m|h|d)(?![\p{L}\d]))/gu;
/** Ink carries the blank at which it has wrapped a full line over to the next one. */
const CARRIED = /^((?:\u001b\[[\d;]*m)*) /u;

const tidied = (line: string, index: number): string =>
  (index === 0 ? line : line.replace(CARRIED, '$1')).replaceAll(NO_BREAK, ' ');

/** Text that wraps at blanks, but not between a number and its unit. It may hold labels in other tones. */
export const Paragraph = memo(({ tone, children, ...box }: Omit<LabelProps, 'wrap'> & BoxProps) => (
  <Box {...box}>
    <Transform transform={tidied}>
      <Label tone={tone}>
        {typeof children === 'string' ? children.replace(BEFORE_UNIT, NO_BREAK) : children}
      </Label>
    </Transform>
  </Box>
));

type HighlightProps = {
  /** [start, end) in the text: in order, and without overlap. */
  readonly ranges: readonly (readonly [number, number])[];
  readonly tone: Tone;
  /** For a terminal on which no tone can be seen. */
  readonly hasBrackets?: boolean;
  readonly children: string;
};

/** Text with some parts in another tone. It must stand within a `Label`. */
export const Highlight = ({ ranges, tone, hasBrackets = false, children: text }: HighlightProps) => (
  <>
    {ranges.map(([start, end], index) => (
      <Fragment key={start}>
        {text.slice(ranges[index - 1]?.[1] ?? 0, start)}
        <Label tone={tone}>{hasBrackets ? `[${text.slice(start, end)}]` : text.slice(start, end)}</Label>
      </Fragment>
    ))}
    {text.slice(ranges.at(-1)?.[1] ?? 0)}
  </>
);

/** The text and the caret. If space is short, the end of the text stays visible. */
export const TextInput = ({ tone, children }: { readonly tone?: Tone; readonly children: string }) => (
  <Box>
    <Label tone={tone} wrap="truncate-start">
      {children}
    </Label>
    <Cell tone="key">{useTheme().symbols.caret}</Cell>
  </Box>
);
