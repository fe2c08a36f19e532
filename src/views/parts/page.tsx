/** Pages that scroll, and what they are made of. */
import { Box, Spacer } from 'ink';
import { createContext, memo, type PropsWithChildren, type ReactNode, use } from 'react';
import type { Tone } from '../../hooks/screen/theme.ts';
import { usePageLength } from '../../hooks/use-page-length.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useSize, useViewport } from '../../hooks/use-viewport.ts';
import { topFrame } from '../../state/state.ts';
import { Row, Stack } from './boxes.tsx';
import { KeyHint } from './key-hint.tsx';
import { Cell, Label, Paragraph } from './text.tsx';

const PreviewContext = createContext(false);

/** Marks a page as a preview beside a list. A preview does not scroll, and says how many lines it leaves out. */
export const Preview = ({ children }: PropsWithChildren) => (
  <PreviewContext value={true}>{children}</PreviewContext>
);

export const useIsPreview = (): boolean => use(PreviewContext);

/** Wraps static information that a preview omits, because a preview only has space for live facts. */
export const FullPageOnly = ({ children }: PropsWithChildren) => (useIsPreview() ? null : children);

/** A title that stays, and lines that scroll below it. It fills its viewport. */
export const Page = ({ title, children }: PropsWithChildren<{ readonly title: ReactNode }>) => {
  const isPreview = useIsPreview();
  const visibleRows = useViewport().rows - 1;
  const scroll = useSelector(({ ui }) => (isPreview ? 0 : topFrame(ui).scroll), 'cursor');
  const [ref, size] = useSize();
  const contentRows = size?.rows ?? 0;
  const hiddenRows = visibleRows > 0 ? Math.max(0, contentRows - visibleRows) : 0;
  usePageLength(isPreview || size === undefined ? undefined : hiddenRows);
  const top = Math.min(scroll, hiddenRows);
  return (
    <>
      <Row paddingLeft={1}>
        {title}
        <Spacer />
        {hiddenRows > 0 && !isPreview && (
          <Cell tone="faint" marginX={1}>{`${top + 1}–${top + visibleRows} of ${contentRows}`}</Cell>
        )}
      </Row>
      <Box flexDirection="column" flexGrow={1} overflowY="hidden" contentOffsetY={top}>
        {/* With an absolute position, the box is as high as its content, even if the viewport is lower. */}
        <Stack
          ref={ref}
          position={visibleRows === Infinity ? 'relative' : 'absolute'}
          width="100%"
          paddingX={1}
        >
          {children}
        </Stack>
      </Box>
      {hiddenRows > 0 && isPreview && (
        <Row paddingLeft={2}>
          <KeyHint command="open">{`shows ${hiddenRows + 1} more lines`}</KeyHint>
        </Row>
      )}
    </>
  );
};

export const Section = ({ title, children }: PropsWithChildren<{ readonly title: string }>) => (
  <Stack marginTop={1}>
    <Label tone="strong">{title}</Label>
    {children}
  </Stack>
);

type FieldProps = PropsWithChildren<{
  readonly label: string;
  /** Columns of the label with its gap. A longer label pushes the value to the right. */
  readonly labelWidth?: number;
  readonly labelTone?: Tone;
  readonly tone?: Tone;
}>;

/** `label  value`. Text wraps below itself, and other children are stacked. Renders nothing without a value. */
export const Field = memo(({ label, labelWidth = 12, labelTone = 'faint', tone, children }: FieldProps) =>
  children ? (
    <Box flexShrink={0} paddingLeft={1}>
      <Cell minWidth={labelWidth} paddingRight={1} tone={labelTone}>
        {label}
      </Cell>
      <Box flexDirection="column" flexGrow={1} flexBasis={0}>
        {typeof children === 'string' ? <Paragraph tone={tone}>{children}</Paragraph> : children}
      </Box>
    </Box>
  ) : null,
);
