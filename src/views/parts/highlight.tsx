/** Marks what a search has found. */
import { Fragment } from 'react';
import type { Tone } from '../../hooks/screen/theme.ts';
import { Label } from './text.tsx';

type Props = {
  /** [start, end) in the text: in order, and without overlap. */
  readonly ranges: readonly (readonly [number, number])[];
  readonly tone: Tone;
  /** For a terminal on which no tone can be seen. */
  readonly hasBrackets?: boolean;
  readonly children: string;
};

/** Text with some parts in another tone. It must stand within a `Label`. */
export const Highlight = ({ ranges, tone, hasBrackets = false, children: text }: Props) => (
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
