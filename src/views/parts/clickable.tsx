/** A box that the mouse can click on. */
import { Box } from 'ink';
import type { ComponentProps } from 'react';
import { type TargetAt, useClick } from '../../hooks/use-click.ts';
import { width } from '../text.ts';

type Props = ComponentProps<typeof Box> & { readonly targetAt: TargetAt };

export const Clickable = ({ targetAt, ...box }: Props) => <Box ref={useClick(targetAt)} {...box} />;

/** The index of the text that covers this column, if the texts stand side by side; -1 beyond them. */
export const indexAtColumn = (texts: readonly string[], column: number): number =>
  texts.findIndex((_, index) => column < width(texts.slice(0, index + 1).join('')));
