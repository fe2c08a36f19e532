/** The view on top of the stack or, if drawing it throws, what went wrong. */
import { useSelector } from '../hooks/use-store.ts';
import { topFrame } from '../state/state.ts';
import { Stack } from './parts/boxes.tsx';
import { ErrorBoundary, REPORT_BUG } from './parts/error-boundary.tsx';
import { KeyHint } from './parts/key-hint.tsx';
import { Paragraph } from './parts/text.tsx';
import { VIEWS } from './registry.ts';

export const CurrentView = () => {
  const view = useSelector(({ ui }) => topFrame(ui).view);
  const { name, View } = VIEWS[view];
  const fallback = (message: string) => (
    <Stack paddingX={1}>
      <Paragraph tone="down">{`The view "${name}" could not be drawn: ${message}`}</Paragraph>
      <Paragraph>{`The console goes on watching. ${REPORT_BUG}`}</Paragraph>
      <KeyHint command="palette" tone="plain">
        finds another view.
      </KeyHint>
    </Stack>
  );
  return (
    <ErrorBoundary part={view} fallback={fallback}>
      <View />
    </ErrorBoundary>
  );
};
