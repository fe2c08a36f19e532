/** The row above a log that shows where in time its errors and matches are. */

import type { Tone } from '../../hooks/screen/theme.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { LogRow } from '../../logs/log-types.ts';
import { plural } from '../../model/text/phrases.ts';
import { logTime } from '../log-format.ts';
import { Row } from '../parts/boxes.tsx';
import { Span, Spans } from '../parts/text.tsx';
import { width } from '../text.ts';
import type { StripCell, TimeStrip } from './time-strip.ts';

const TONES: Readonly<Record<StripCell, Tone>> = {
  empty: 'faint',
  page: 'plain',
  error: 'down',
  match: 'key',
};
/** The margins, and the blanks around the cells. */
const MARGINS = 4;

type Props = { readonly strip: TimeStrip; readonly page: readonly LogRow[] };

export const TimeStripRow = ({ strip, page }: Props) => {
  const state = useAppState();
  const { symbols, glyph } = useTheme();
  const marks = { empty: symbols.dot, page: symbols.branch.hard, error: glyph('down'), match: symbols.match };
  const [from, to] = [strip.fromMs, strip.toMs].map((atMs) => logTime(state, { atMs }));
  const errors = strip.errorCount > 0 ? `  ${marks.error} ${plural(strip.errorCount, 'error')}` : '';
  const matches =
    strip.matchCount > 0 ? `  ${marks.match} ${plural(strip.matchCount, 'match', 'matches')}` : '';
  const columns = Math.max(1, useViewport().columns - MARGINS - width(`${from}${to}${errors}${matches}`));
  return (
    <Row paddingLeft={1}>
      <Spans>
        <Span tone="faint" gap={1} text={from} />
        {[...strip.cells(columns, page).entries()].map(([column, cell]) => (
          <Span key={column} tone={TONES[cell]} text={marks[cell]} />
        ))}
        <Span tone="faint" text={` ${to}`} />
        <Span tone={TONES.error} text={errors} />
        <Span tone={TONES.match} text={matches} />
      </Spans>
    </Row>
  );
};
