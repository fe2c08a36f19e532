/** The columns that show the resource usage of services and nodes. */

import { Fragment } from 'react';
import { useTheme } from '../hooks/use-theme.ts';
import { NOTABLE_ERROR_SHARE } from '../state/figures.ts';
import type { Figure, Figures } from '../state/state.ts';
import { Row } from './parts/boxes.tsx';
import { Span, type SpanProps, Spans } from './parts/text.tsx';
import { curve, serviceSeries } from './sparkline.ts';
import { clip } from './text.ts';
import { CURVE_COLUMNS, type TreeColumns, UNIT_COLUMNS } from './tree/columns.ts';

const TITLES: Partial<Record<keyof Figures, string>> = { uptime: 'UPTIME', requests: 'REQ/S' };

type TitleProps = SpanProps & { readonly name: keyof Figures; readonly sort?: Figure };

/** The heading of a column as a `Span`, with a mark if the rows are sorted by that column. */
export const FigureTitle = ({ name, sort, ...span }: TitleProps) => {
  const { unfolded } = useTheme().symbols;
  const mark = name === sort ? unfolded : '';
  return (
    <Span tone={mark ? 'key' : 'column'} {...span} text={`${mark}${TITLES[name] ?? name.toUpperCase()}`} />
  );
};

type Props = TreeColumns & {
  readonly versionText?: string;
  readonly values?: Figures;
  readonly trend?: readonly Figures[];
  /** Only the curves of a healthy row are green. */
  readonly isHealthy?: boolean;
};

/** Shows the figures at the right edge of a tree row. Without `values`, shows their headings. */
export const FigureCells = ({
  figures,
  sort,
  curved: figuresWithCurve,
  version,
  versionText,
  values,
  trend = [],
  isHealthy,
}: Props) => {
  const theme = useTheme();
  const cells = figures.map((name) => {
    const { width, text } = UNIT_COLUMNS[name];
    const curveFigure = figuresWithCurve.find((one) => one === name);
    const value = values?.[name];
    const normalTone = sort === undefined || sort === name ? 'plain' : 'faint';
    const hasErrors = name === 'errors' && (value ?? 0) >= NOTABLE_ERROR_SHARE;
    return (
      <Fragment key={name}>
        {values ? (
          <Span
            width={width}
            align="right"
            tone={hasErrors ? 'down' : normalTone}
            text={value === undefined ? '' : clip(text(value), width - 1)}
          />
        ) : (
          <FigureTitle name={name} sort={sort} width={width} align="right" />
        )}
        {curveFigure && (
          <Span
            tone={isHealthy ? 'ok' : 'faint'}
            width={CURVE_COLUMNS}
            align="right"
            text={curve(serviceSeries(trend, curveFigure), { columns: CURVE_COLUMNS - 1, rows: 1 }, theme)}
          />
        )}
      </Fragment>
    );
  });
  return (
    cells.length > 0 && (
      <Row flexGrow={1} justifyContent="flex-end" marginRight={1}>
        <Spans>
          {cells}
          <Span
            width={version}
            align="right"
            tone={values ? 'faint' : 'column'}
            text={clip(values ? (versionText ?? '') : 'VERSION', version - 1)}
          />
        </Spans>
      </Row>
    )
  );
};
