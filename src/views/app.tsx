/** The whole screen: header, tabs, the current view, the open dialog, footer. */
import { Box } from 'ink';
import { useMemo } from 'react';
import { useFrame } from '../hooks/use-frame.ts';
import { useAppState, useSelector } from '../hooks/use-store.ts';
import { useTheme } from '../hooks/use-theme.ts';
import { ViewportContext } from '../hooks/use-viewport.ts';
import { topFrame } from '../store/state.ts';
import { bottomLines, lastLine } from './bottom.ts';
import { cutOffLines } from './cut-off-line.ts';
import { Dialog } from './dialog.tsx';
import { headerLines, tinyLines } from './header.ts';
import type { Frame } from './layout.ts';
import { Region } from './parts/boxes.tsx';
import { Lines } from './parts/lines.tsx';
import { VIEWS } from './registry.tsx';
import { ruleLine } from './rule.ts';

const CurrentView = () => {
  const { View } = VIEWS[useSelector(({ ui }) => topFrame(ui).view)];
  return <View />;
};

const Screen = ({ frame }: { readonly frame: Frame }) => {
  const state = useAppState();
  const theme = useTheme();
  if (frame.kind === 'tiny') return <Lines lines={tinyLines(state, frame, theme)} />;
  return (
    <>
      <Lines
        lines={[
          ...headerLines(state, frame, theme),
          ...cutOffLines(state, frame.columns),
          ruleLine(state, frame.columns, theme),
        ]}
      />
      <Region>
        <Region>
          <CurrentView />
        </Region>
        <Dialog />
      </Region>
      <Lines lines={[...bottomLines(state, frame, theme), lastLine(state, frame, theme)]} />
    </>
  );
};

export const App = () => {
  const frame = useFrame();
  const { columns, rows, kind } = frame;
  const viewport = useMemo(() => ({ columns, rows, compact: kind !== 'full' }), [columns, rows, kind]);
  return (
    <Box flexDirection="column" width={columns} height={rows} overflow="hidden">
      <ViewportContext value={viewport}>
        <Screen frame={frame} />
      </ViewportContext>
    </Box>
  );
};
