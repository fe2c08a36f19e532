/** Shows what a view that is no component yet returns. This file goes with the last of them. */
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { clipLine, type Line } from '../paint.ts';
import type { ListRenderer, PageRenderer } from '../renderer.ts';
import { Row, Stack } from './boxes.tsx';
import { Page } from './page.tsx';
import { Label } from './text.tsx';

const Segments = ({ line }: { readonly line: Line }) => (
  <Label>
    {line.map(({ text, tone }, at) => (
      // biome-ignore lint/suspicious/noArrayIndexKey: a segment is nothing but its place
      <Label key={at} tone={tone}>
        {text}
      </Label>
    ))}
  </Label>
);

export const Lines = ({ lines }: { readonly lines: readonly Line[] }) => {
  const { columns } = useViewport();
  return lines.map((line, row) => (
    // biome-ignore lint/suspicious/noArrayIndexKey: a line is nothing but its place
    <Row key={row}>
      <Segments line={clipLine(line, columns)} />
    </Row>
  ));
};

export const listOfLines = (draw: ListRenderer) => () => {
  const viewport = useViewport();
  return (
    <Lines lines={draw(useAppState(), { ...viewport, rows: Math.min(200, viewport.rows) }, useTheme())} />
  );
};

export const pageOfLines = (draw: PageRenderer) => () => {
  const { title, lines } = draw(useAppState(), useViewport(), useTheme());
  return (
    <Page
      title={
        <Stack marginLeft={-1} flexShrink={1}>
          <Segments line={title} />
        </Stack>
      }
    >
      <Stack marginX={-1}>
        <Lines lines={lines} />
      </Stack>
    </Page>
  );
};
