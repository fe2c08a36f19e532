/** Framed areas, into which a view divides a large terminal. */
import type { PropsWithChildren, ReactNode } from 'react';
import type { Size } from '../../hooks/screen/layout.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { Area, Panel } from './boxes.tsx';
import { Cell, Label } from './text.tsx';

/** The rows, and the columns, that a pane's frame takes. */
export const FRAME = 2;

type PaneProps = PropsWithChildren<Partial<Size> & { readonly title: string; readonly hint?: ReactNode }>;

/** The size includes the border, and defaults to that of the viewport. Renders nothing with 0 rows. */
export const Pane = ({ title, hint, children, ...size }: PaneProps) => {
  const viewport = useViewport();
  const { columns = viewport.columns, rows = viewport.rows } = size;
  return (
    rows > 0 && (
      <Panel
        title={<Label tone="strong">{` ${title} `}</Label>}
        hint={hint && <Cell> {hint} </Cell>}
        width={columns}
        height={rows === Infinity ? undefined : rows}
      >
        <Area columns={columns - FRAME} rows={rows - FRAME}>
          {children}
        </Area>
      </Panel>
    )
  );
};
