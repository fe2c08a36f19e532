/** The whole screen: header, tabs, the current view, the open dialog, footer. */

import { Box } from 'ink';
import { type PropsWithChildren, useLayoutEffect, useMemo } from 'react';
import { useFrame } from '../hooks/use-frame.ts';
import { useSelector, useStore } from '../hooks/use-store.ts';
import { useUnreadable } from '../hooks/use-unreadable.ts';
import { ViewportContext } from '../hooks/use-viewport.ts';
import { CommandInput } from './confirm/command-input.tsx';
import { Confirm } from './confirm/confirm.tsx';
import { CurrentView } from './current-view.tsx';
import { Footer } from './frame/footer.tsx';
import { Header, TinyScreen } from './frame/header.tsx';
import { InterruptedRollout, StatusLine } from './frame/status-lines.tsx';
import { Tabs } from './frame/tabs.tsx';
import { Palette } from './palette/palette.tsx';
import { Region, Stack } from './parts/boxes.tsx';
import { ErrorBoundary, REPORT_BUG } from './parts/error-boundary.tsx';
import { Paragraph } from './parts/text.tsx';

/**
 * Replaces a confirmation that failed to render, and declines it, because nobody can agree to what was not shown. Keys
 * are then ignored for a moment, so that text typed for the confirmation does not act on the view.
 */
const DeclineOnError = ({ message }: { readonly message: string }) => {
  const { dispatch } = useStore();
  const dialog = useSelector(({ ui }) => ui.dialog);
  useLayoutEffect(() => {
    if (dialog === undefined) return;
    dispatch({ kind: 'declined', ignored: 'all' });
    const text = `nothing was done: the confirmation could not be drawn (a bug to report): ${message}`;
    dispatch({ kind: 'notice', text, tone: 'bad' });
  }, [dispatch, dialog, message]);
  return null;
};

/** Wraps a part of the frame. If the part throws, an error message of `rows` rows replaces it. */
const GuardedPart = ({
  name,
  rows = 1,
  children,
}: PropsWithChildren<{ readonly name: string; readonly rows?: number }>) => {
  const fallback = (message: string) => (
    <Stack height={rows} paddingX={1} overflow="hidden">
      <Paragraph
        tone="down"
        flexShrink={0}
      >{`The ${name} could not be drawn: ${message}. ${REPORT_BUG}`}</Paragraph>
    </Stack>
  );
  return (
    <ErrorBoundary part={name} fallback={fallback}>
      {children}
    </ErrorBoundary>
  );
};

/** Shows the open confirmation, command input or palette below the view, so that the view's rows can stay visible. */
const Dialog = () => {
  const dialog = useSelector(({ ui }) => ui.dialog);
  const palette = useSelector(({ ui }) => ui.palette);
  const commandLine = useSelector(({ ui }) => ui.commandLine);
  if (dialog === undefined && commandLine !== undefined)
    return (
      <GuardedPart name="command input" rows={3}>
        <CommandInput input={commandLine} />
      </GuardedPart>
    );
  if (dialog === undefined)
    return (
      palette && (
        <GuardedPart name="palette" rows={3}>
          <Palette typed={palette.text} />
        </GuardedPart>
      )
    );
  return (
    <ErrorBoundary part="confirmation" fallback={(message) => <DeclineOnError message={message} />}>
      <Confirm dialog={dialog} />
    </ErrorBoundary>
  );
};

/** Shows only the verdict. Keys still work, but no yes counts for a confirmation that has no space. */
const TooSmall = ({ rows }: { readonly rows: number }) => {
  useUnreadable('the terminal is too small to show the confirmation');
  return (
    <GuardedPart name="header" rows={rows}>
      <TinyScreen />
    </GuardedPart>
  );
};

const Screen = ({ headerRows }: { readonly headerRows: number }) => (
  <>
    <GuardedPart name="header" rows={headerRows}>
      <Header rows={headerRows} />
      <InterruptedRollout />
    </GuardedPart>
    <GuardedPart name="tabs">
      <Tabs />
    </GuardedPart>
    <Region>
      <Region>
        <CurrentView />
      </Region>
      <Dialog />
    </Region>
    <GuardedPart name="footer">
      <StatusLine />
      <Footer />
    </GuardedPart>
  </>
);

export const App = () => {
  const { columns, rows, isTooSmall, headerRows } = useFrame();
  const viewport = useMemo(() => ({ columns, rows }), [columns, rows]);
  return (
    <Box flexDirection="column" width={columns} height={rows} overflow="hidden">
      <ViewportContext value={viewport}>
        {isTooSmall ? <TooSmall rows={rows} /> : <Screen headerRows={headerRows} />}
      </ViewportContext>
    </Box>
  );
};
