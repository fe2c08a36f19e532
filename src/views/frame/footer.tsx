/** The last row: an open input, a notice, or the keys that work here. */
import { Box } from 'ink';
import { Fragment } from 'react';
import type { Tone } from '../../hooks/screen/theme.ts';
import { useDerived, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { NoticeTone } from '../../state/state.ts';
import { Row } from '../parts/boxes.tsx';
import { Cell, Label, Span, TextInput } from '../parts/text.tsx';
import { footerKeys, KEY_GAP, type KeyTitles, typedText } from './footer-keys.ts';

const NOTICE_TONES: Readonly<Record<NoticeTone, Tone>> = {
  info: 'plain',
  refused: 'degraded',
  good: 'ok',
  bad: 'down',
};

/** Renders the keys as one text, so that the gaps between them hide a border behind them. */
export const Keys = ({ columns, titles }: { readonly columns: number; readonly titles?: KeyTitles }) => {
  const { ascii } = useTheme();
  const keys = useDerived((state) => footerKeys(state, columns, ascii, titles));
  return (
    <Label>
      {keys.map(({ label, title, isEnabled }, index) => (
        <Fragment key={label}>
          {index > 0 && ' '.repeat(KEY_GAP)}
          <Span tone={isEnabled ? 'key' : 'faint'} gap={title ? 1 : 0} text={label} />
          <Span tone={isEnabled ? 'plain' : 'faint'} text={title} />
        </Fragment>
      ))}
    </Label>
  );
};

/** The input keeps this many columns before the keys get any. */
const INPUT_MIN_COLUMNS = 20;

/** Shows the filter or the log search while it is typed. A long text loses its beginning, to keep the caret visible. */
const Input = ({ text }: { readonly text: string }) => (
  <>
    <Box columnGap={1} minWidth={Math.min(INPUT_MIN_COLUMNS, text.length) + 3}>
      <Cell tone="key">/</Cell>
      <TextInput>{text}</TextInput>
    </Box>
    <Cell>
      <Keys columns={useViewport().columns - 4} />
    </Cell>
    {useSelector(({ logs }) => logs?.search.typing && text === '') && (
      <Label tone="faint">regex !exclude @03:10</Label>
    )}
  </>
);

const Content = () => {
  const { columns } = useViewport();
  const { notice, ignored } = useDerived(({ ui }) => ({ notice: ui.notice, ignored: ui.ignored }));
  const hasDialog = useSelector(({ ui }) => ui.dialog !== undefined);
  const typed = useSelector(typedText);
  if (typed !== undefined && !hasDialog) return <Input text={typed} />;
  const isIgnoring = ignored === 'all' || ignored === 'text';
  // The panel of a confirmation has its keys in its border.
  if (notice === undefined && !isIgnoring) return !hasDialog && <Keys columns={columns - 1} />;
  return (
    <>
      {isIgnoring && <Cell tone="faint">Keys are ignored until you stop typing.</Cell>}
      {notice !== undefined && <Label tone={NOTICE_TONES[notice.tone]}>{notice.text}</Label>}
    </>
  );
};

export const Footer = () => (
  <Row paddingLeft={1} columnGap={KEY_GAP}>
    <Content />
  </Row>
);
