/** Text in the tones of the theme: on one line, in a column, wrapped, with marked parts, or as it is typed. */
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

const penOf = ({ color, backgroundColor: ground, dimColor, ...rest }: TextStyle): ChalkInstance => {
  const indexOf = (ansi256: string): number => Number(ansi256.slice('ansi256('.length, -1));
  let pen = dimColor ? chalk.dim : chalk;
  if (color?.startsWith('ansi256')) pen = pen.ansi256(indexOf(color));
  else if (color) pen = color.startsWith('#') ? pen.hex(color) : pen[color as ForegroundColorName];
  if (ground) pen = ground.startsWith('#') ? pen.bgHex(ground) : pen.bgAnsi256(indexOf(ground));
  return (['bold', 'underline', 'inverse'] as const).reduce(
    (now, name) => (rest[name] ? now[name] : now),
    pen,
  );
};

const pens = new WeakMap<TextStyle, ChalkInstance>();

const paint = (text: string, style: TextStyle): string => {
  const pen = pens.get(style) ?? penOf(style);
  pens.set(style, pen);
  return pen(text);
};

export type SpanProps = Pick<CellProps, 'tone' | 'align'> & {
  /** The text is cut or padded to this many columns. */
  readonly width?: number;
  /** Blanks after it. */
  readonly gap?: number;
  readonly text?: string;
};

/** Styled text that renders to a plain string. It creates no Ink node, because Ink visits every node in each frame. */
export const Span = ({ tone = 'plain', width: columns, align, gap = 0, text: whole = '' }: SpanProps) => {
  const { styles } = useTheme();
  const text = columns === undefined ? whole : clip(whole, columns);
  const free = columns === undefined ? 0 : Math.max(0, columns - width(text));
  const [own, { plain }] = [styles[tone], styles];
  const before = ' '.repeat(align === 'right' ? free : 0);
  const after = ' '.repeat(free - before.length + gap);
  // Ink parses all escape codes in each frame, so padding is styled separately only if the tone would show on it.
  const showsOnBlanks = (['backgroundColor', 'inverse', 'underline'] as const).some(
    (key) => own[key] !== plain[key],
  );
  return showsOnBlanks
    ? paint(before, plain) + paint(text, own) + paint(after, plain)
    : paint(before + text + after, text === '' ? plain : own);
};

/** One line of spans and nothing else, cut where its box ends. Unlike a label, it adds no tone to theirs. */
export const Spans = ({ children }: PropsWithChildren) => <Text wrap="truncate">{children}</Text>;

const NO_BREAK = '\u00a0';
/** The blank between a number and its unit. */
const BEFORE_UNIT = /(?<=\d) (?=(?:ms|s|min|h|d)(?![\p{L}\d]))/gu;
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
