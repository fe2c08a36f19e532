/**
 * Components for text: on one line, in a column, wrapped, with highlighted parts, or as an input. A tone is a named
 * style of the theme, such as `faint` or `down`.
 */
import chalk, { type ChalkInstance, type ForegroundColorName } from 'chalk';
import { Box, type BoxProps, Text, type TextProps, Transform } from 'ink';
import { Fragment, memo, type PropsWithChildren, type ReactNode } from 'react';
import type { TextStyle, Tone } from '../../hooks/screen/theme.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { clip, width } from '../text.ts';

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

// Disable chalk's own detection of colour support. The theme only uses colours that the terminal has.
chalk.level = 3;

const chalkFor = ({
  color,
  backgroundColor: background,
  dimColor,
  ...attributes
}: TextStyle): ChalkInstance => {
  const indexOf = (ansi256: string): number => Number(ansi256.slice('ansi256('.length, -1));
  let styler = dimColor ? chalk.dim : chalk;
  if (color?.startsWith('ansi256')) styler = styler.ansi256(indexOf(color));
  else if (color) styler = color.startsWith('#') ? styler.hex(color) : styler[color as ForegroundColorName];
  if (background)
    styler = background.startsWith('#') ? styler.bgHex(background) : styler.bgAnsi256(indexOf(background));
  return (['bold', 'underline', 'inverse'] as const).reduce(
    (styled, name) => (attributes[name] ? styled[name] : styled),
    styler,
  );
};

const stylerCache = new WeakMap<TextStyle, ChalkInstance>();

const paint = (text: string, style: TextStyle): string => {
  const styler = stylerCache.get(style) ?? chalkFor(style);
  stylerCache.set(style, styler);
  return styler(text);
};

export type SpanProps = Pick<CellProps, 'tone' | 'align'> & {
  /** The text is cut or padded to this many columns. */
  readonly width?: number;
  /** Blanks after it. */
  readonly gap?: number;
  readonly text?: string;
};

/** Styled text that renders to a plain string. It creates no Ink node, because Ink visits every node in each frame. */
export const Span = ({ tone = 'plain', width: columns, align, gap = 0, text: fullText = '' }: SpanProps) => {
  const { styles } = useTheme();
  const text = columns === undefined ? fullText : clip(fullText, columns);
  const padding = columns === undefined ? 0 : Math.max(0, columns - width(text));
  const style = styles[tone];
  const { plain } = styles;
  const leftPadding = ' '.repeat(align === 'right' ? padding : 0);
  const rightPadding = ' '.repeat(padding - leftPadding.length + gap);
  // Ink parses all escape codes in each frame, so padding is styled separately only if the tone would show on it.
  const showsOnBlanks = (['backgroundColor', 'inverse', 'underline'] as const).some(
    (key) => style[key] !== plain[key],
  );
  return showsOnBlanks
    ? paint(leftPadding, plain) + paint(text, style) + paint(rightPadding, plain)
    : paint(leftPadding + text + rightPadding, text === '' ? plain : style);
};

/** One line of spans and nothing else, cut where its box ends. Unlike a label, it adds no tone to theirs. */
export const Spans = ({ children }: PropsWithChildren) => <Text wrap="truncate">{children}</Text>;

const NO_BREAK = '\u00a0';
/** The blank between a number and its unit. */
const BEFORE_UNIT = /(?<=\d) (?=(?:ms|s|min|h|d)(?![\p{L}\d]))/gu;
/** Ink carries the blank at which it has wrapped a full line over to the next one. */
const LEADING_BLANK = /^((?:\u001b\[[\d;]*m)*) /u;

const cleanWrappedLine = (line: string, index: number): string =>
  (index === 0 ? line : line.replace(LEADING_BLANK, '$1')).replaceAll(NO_BREAK, ' ');

/** Text that wraps at blanks, but not between a number and its unit. It may hold labels in other tones. */
export const Paragraph = memo(({ tone, children, ...box }: Omit<LabelProps, 'wrap'> & BoxProps) => (
  <Box {...box}>
    <Transform transform={cleanWrappedLine}>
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
        <Span tone={tone} text={hasBrackets ? `[${text.slice(start, end)}]` : text.slice(start, end)} />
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
