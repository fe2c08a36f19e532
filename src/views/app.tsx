/** The whole screen: header, tabs, the current view, the open dialog, footer. */

import { Box } from 'ink';
import { useMemo } from 'react';
import { useFrame } from '../hooks/use-frame.ts';
import { useSelector } from '../hooks/use-store.ts';
import { ViewportContext } from '../hooks/use-viewport.ts';
import { topFrame } from '../state/state.ts';
import { Confirm } from './confirm/confirm.tsx';
import { Footer } from './frame/footer.tsx';
import { Header, TinyScreen } from './frame/header.tsx';
import { CutOffRollout, StatusLines } from './frame/status-lines.tsx';
import { Tabs } from './frame/tabs.tsx';
import { Palette } from './palette/palette.tsx';
import { Region } from './parts/boxes.tsx';
import { VIEWS } from './registry.ts';

/** It is below the view, not over it, so that the rows that it is about stay visible if there is space. */
const Dialog = () => {
  const dialog = useSelector(({ ui }) => ui.dialog);
  const palette = useSelector(({ ui }) => ui.palette);
  if (dialog !== undefined) return <Confirm dialog={dialog} />;
  return palette === undefined ? null : <Palette typed={palette.text} />;
};

const CurrentView = () => {
  const { View } = VIEWS[useSelector(({ ui }) => topFrame(ui).view)];
  return <View />;
};

const Screen = ({ headerRows }: { readonly headerRows: number }) => (
  <>
    <Header rows={headerRows} />
    <CutOffRollout />
    <Tabs />
    <Region>
      <Region>
        <CurrentView />
      </Region>
      <Dialog />
    </Region>
    <StatusLines />
    <Footer />
  </>
);

export const App = () => {
  const { columns, rows, kind, headerRows } = useFrame();
  const viewport = useMemo(() => ({ columns, rows, compact: kind !== 'full' }), [columns, rows, kind]);
  return (
    <Box flexDirection="column" width={columns} height={rows} overflow="hidden">
      <ViewportContext value={viewport}>
        {kind === 'tiny' ? <TinyScreen /> : <Screen headerRows={headerRows} />}
      </ViewportContext>
    </Box>
  );
};
