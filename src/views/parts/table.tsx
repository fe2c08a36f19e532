/** A short table whose columns are as wide as their contents. It has no cursor, and neither scrolls nor cuts. */
import { Table as InkTable } from 'ink-table';
import { createContext, type PropsWithChildren, use } from 'react';
import type { Tone } from '../../hooks/screen/theme.ts';
import { width } from '../text.ts';
import { Stack } from './boxes.tsx';
import { Cell, Paragraph } from './text.tsx';

/** Blanks between two columns. */
export const GAP = 2;

/** The widths of all columns but the last, which takes the rest. */
const WidthsContext = createContext<readonly number[]>([]);

type ValueProps = PropsWithChildren<{ readonly column?: number; readonly tone?: Tone }>;

/** ink-table pads by string length, which is wrong for wide characters. This strips its padding, and uses a box. */
const Value = ({ column = 0, tone, children }: ValueProps) => {
  const columns = use(WidthsContext)[column];
  const text = String(children).slice(1).trimEnd();
  return columns === undefined ? (
    <Paragraph tone={tone}>{text}</Paragraph>
  ) : (
    <Cell tone={tone} width={columns} marginRight={GAP}>
      {text}
    </Cell>
  );
};

const Heading = (props: ValueProps) => <Value {...props} tone="column" />;
const Nothing = () => <></>;

type Props = {
  /** The keys are the headings. The values must hold no control characters. */
  readonly rows: Record<string, string>[];
  readonly hasHeadings?: boolean;
};

/** Draws the rows below their headings. The last column wraps where space is short. */
export const Table = ({ rows, hasHeadings = true }: Props) => {
  const keys = [...new Set(rows.flatMap(Object.keys))];
  const widths = keys
    .slice(0, -1)
    .map((key) => Math.max(hasHeadings ? width(key) : 0, ...rows.map((row) => width(row[key] ?? ''))));
  return (
    <Stack>
      <WidthsContext value={widths}>
        {/* Without a skeleton, the rules between the rows have no height. */}
        <InkTable data={rows} skeleton={Nothing} header={hasHeadings ? Heading : Nothing} cell={Value} />
      </WidthsContext>
    </Stack>
  );
};
