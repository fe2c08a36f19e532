/** The boxes that views are laid out with. */
import { Box, type BoxProps, Text } from 'ink';
import { type ComponentProps, type PropsWithChildren, type ReactNode, useMemo } from 'react';
import type { Size } from '../../hooks/screen/layout.ts';
import type { BarTone, Theme } from '../../hooks/screen/theme.ts';
import { ThemeContext, useTheme } from '../../hooks/use-theme.ts';
import { useSize, useViewport, ViewportContext } from '../../hooks/use-viewport.ts';

type Props = ComponentProps<typeof Box>;

/** One row of the screen. Its cells keep their widths, and its labels share what is left. */
export const Row = (props: Props) => <Box height={1} flexShrink={0} {...props} />;

/** Rows below each other, which keep their heights. */
export const Stack = (props: Props) => <Box flexDirection="column" flexShrink={0} {...props} />;

/** A box of a known size, by default that of the viewport. It cuts what does not fit, and is the viewport of its children. */
export const Area = ({ children, ...size }: PropsWithChildren<Partial<Size>>) => {
  const outer = useViewport();
  const { columns = outer.columns, rows = outer.rows } = size;
  const viewport = useMemo(() => ({ columns, rows }), [columns, rows]);
  return (
    columns > 0 &&
    rows > 0 && (
      <Stack width={columns} height={rows === Infinity ? undefined : rows} overflow="hidden">
        <ViewportContext value={viewport}>{children}</ViewportContext>
      </Stack>
    )
  );
};

/** Like `Area`, but takes the space that its neighbours leave. Measuring that space costs another frame. */
export const Region = ({ children, ...box }: Props) => {
  const [ref, size] = useSize();
  const hasUnlimitedHeight = useViewport().rows === Infinity;
  const [columns = 0, rows = 0] = [size?.columns, hasUnlimitedHeight ? Infinity : size?.rows];
  const viewport = useMemo(() => ({ columns, rows }), [columns, rows]);
  return (
    <Box
      ref={ref}
      flexDirection="column"
      flexGrow={1}
      flexBasis={hasUnlimitedHeight ? undefined : 0}
      overflow="hidden"
      {...box}
    >
      {columns > 0 && rows > 0 && <ViewportContext value={viewport}>{children}</ViewportContext>}
    </Box>
  );
};

type BarProps = Props & { readonly tone?: BarTone; readonly height?: number };

/** A row on a background from edge to edge; without a tone, a plain row. Text on it changes its colours to suit. */
export const Bar = ({ tone, height = 1, children, ...box }: BarProps) => {
  const { columns } = useViewport();
  const outer = useTheme();
  const theme = tone === undefined ? outer : outer.onBar(tone);
  const style = theme.styles.plain;
  return (
    <Row height={height} backgroundColor={style.backgroundColor} {...box}>
      {/* A box has no inverse background. */}
      {style.inverse && (
        <Box position="absolute" left={0} width="100%" height={height} overflow="hidden">
          <Text {...style} wrap="hard">
            {' '.repeat(columns * height)}
          </Text>
        </Box>
      )}
      <ThemeContext value={theme}>{children}</ThemeContext>
    </Row>
  );
};

const borderOf = ({ border, styles }: Theme): BoxProps => ({
  borderStyle: border,
  borderColor: styles.faint.color,
  borderDimColor: styles.faint.dimColor,
});

const Line = (box: BoxProps) => (
  <Box
    {...borderOf(useTheme())}
    borderBottom={false}
    borderLeft={false}
    borderRight={false}
    flexShrink={0}
    {...box}
  />
);

type RuleProps = { readonly children?: ReactNode; readonly right?: ReactNode };

/** A line from edge to edge, with a title near its left end, and a hint near its right end. The title is cut first. */
export const Rule = ({ children, right }: RuleProps) => (
  <Row>
    <Line width={1} />
    {children && <Box paddingX={1}>{children}</Box>}
    <Line flexGrow={1} />
    {right && (
      <Box paddingX={1} flexShrink={0}>
        {right}
      </Box>
    )}
    {right && <Line width={1} />}
  </Row>
);

type PanelProps = Props & { readonly title: ReactNode; readonly hint?: ReactNode };

/** A box with a border. The title stands at the left of the top border, and the hint at its right. */
export const Panel = ({ title, hint, children, ...box }: PanelProps) => (
  <Stack {...borderOf(useTheme())} {...box}>
    <Row position="absolute" top={-1} left={1} right={1} justifyContent="space-between">
      {title}
      {hint}
    </Row>
    {children}
  </Stack>
);
