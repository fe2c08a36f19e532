import type { PropsWithChildren, ReactNode } from 'react';
import { Panel, Region, Row } from './boxes.tsx';
import { Cell, Label } from './text.tsx';

/** The rows, and the columns, that a pane's frame takes. */
export const FRAME = 2;

type PaneProps = PropsWithChildren<{
  readonly title: string;
  readonly hint?: ReactNode;
  /** With its frame. Without a size, it shares what is left; with 0 it is not there. */
  readonly rows?: number;
  readonly width?: number;
}>;

export const Pane = ({ title, hint, rows, width, children }: PaneProps) =>
  rows !== 0 && (
    <Panel height={rows} width={width} {...(!(rows ?? width) && { flexGrow: 1, flexBasis: 0 })}>
      <Row position="absolute" top={-1} left={1} right={1} justifyContent="space-between">
        <Label tone="strong">{` ${title} `}</Label>
        {hint && <Cell> {hint} </Cell>}
      </Row>
      <Region>{children}</Region>
    </Panel>
  );
