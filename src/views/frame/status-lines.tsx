/**
 * The status line above the footer: the live status while a recording is shown, a changed configuration, an action, a
 * hint or a note. It is drawn into a horizontal line (`Rule`).
 */

import { Box } from 'ink';
import { offersKill } from '../../act/plan/stuck-stops.ts';
import { useKeyLabel } from '../../hooks/use-key-label.ts';
import { useAppState, useDerived, useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { singleActionOf } from '../../model/actions/rollouts.ts';
import { hasSucceeded, localRunningRollouts, openRollouts } from '../../state/actions.ts';
import { withKeyLabels } from '../../state/keys/bindings.ts';
import { hasQuietHeader } from '../../state/progress-banner.ts';
import { type AppState, type ConfigStatus, type LiveStatus, topFrame } from '../../state/state.ts';
import { hasActionStatus, isFailedTargetSelected, summarizeRollout } from '../actions/rollout-summary.ts';
import { configStatusText } from '../config-status.ts';
import { Rule, Stack } from '../parts/boxes.tsx';
import { KeyHint } from '../parts/key-hint.tsx';
import { Glyph } from '../parts/status.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';
import { width } from '../text.ts';
import { interruptedSentence } from './footer-keys.ts';
import { quietNotesOf } from './summary.ts';

/** Columns of the glyph and of the rule's ends. */
const MARGINS = 7;

/** Shows the newest running or unacknowledged rollout in a rule. A status that does not fit gets rows below it. */
export const ActionStatus = () => {
  const state = useAppState();
  const { columns } = useViewport();
  const backKey = useKeyLabel('back');
  const logsKey = useKeyLabel('logs');
  const actionsKey = useKeyLabel('view-events');
  const [rollout, ...otherRollouts] = openRollouts(state);
  if (rollout === undefined || !hasActionStatus(state)) return null;

  const {
    verdict,
    name,
    progress,
    tone,
    endedAtMs,
    message: fullText,
  } = summarizeRollout(rollout, state.nowMs);
  // The command is not repeated: it was in the confirmation, and is on the action's page.
  const action = singleActionOf(rollout);
  const statusText = action?.phase === 'running' && !offersKill(action) ? 'command running' : fullText;
  const moreHint = otherRollouts.length > 0 && `+${otherRollouts.length} more`;
  const canDismiss = endedAtMs !== undefined && state.ui.stack.length === 1;
  const offersLog = canDismiss && isFailedTargetSelected(state, rollout);
  const hints = [
    moreHint,
    offersLog && logsKey && `${logsKey} log`,
    canDismiss && backKey && `${backKey} dismisses`,
    actionsKey && `${actionsKey} details`,
  ];
  const fits = width([name, progress, statusText, ...hints].filter(Boolean).join('  ')) + MARGINS <= columns;
  const keys = (
    <Box gap={2}>
      {moreHint && <Label tone="faint">{moreHint}</Label>}
      {offersLog && <KeyHint command="logs">log</KeyHint>}
      {canDismiss && <KeyHint command="back">dismisses</KeyHint>}
      <KeyHint command="view-events">details</KeyHint>
    </Box>
  );
  return (
    <Stack>
      <Rule right={keys}>
        <Glyph verdict={verdict} />
        <Label>
          <Label tone="strong"> {name}</Label>
          {progress !== '' && `  ${progress}`}
          {fits && <Label tone={tone}>{`  ${statusText}`}</Label>}
        </Label>
      </Rule>
      {!fits && (
        <Paragraph tone={tone} marginLeft={3} marginRight={1} maxHeight={3} overflowY="hidden">
          {statusText}
        </Paragraph>
      )}
    </Stack>
  );
};

/** Offers to continue an interrupted rollout, except while a confirmation needs the rows. */
export const InterruptedRollout = () => {
  const sentence = useSelector((state) =>
    state.ui.dialog === undefined ? interruptedSentence(state) : undefined,
  );
  if (sentence === undefined) return null;
  return (
    <Paragraph tone="flag" paddingX={1} maxHeight={3} flexShrink={0} overflow="hidden">
      {sentence}
    </Paragraph>
  );
};

/** A changed configuration that is not in use. The help lists all of its problems. */
const ConfigLine = ({ status }: { readonly status: ConfigStatus }) => (
  <Rule right={status.kind === 'bad' && <KeyHint command="help">all</KeyHint>}>
    <Label tone={status.kind === 'bad' ? 'down' : 'flag'}>{configStatusText(status)}</Label>
  </Rule>
);

/** While the past is shown, this line has the live status and the key that returns to the present. */
const LiveStatusLine = ({ verdict, sentence }: LiveStatus) => (
  <Rule right={<KeyHint command="now">returns</KeyHint>}>
    <Box columnGap={1}>
      <Cell tone="faint">now</Cell>
      <Glyph verdict={verdict} />
      <Label tone={verdict === 'ok' ? 'plain' : 'strong'}>{sentence}</Label>
    </Box>
  </Rule>
);

const LAST_HINTS = {
  inTree: 'Try: type {palette}scenario to start another story.',
  elsewhere: 'Try: press {view-tree} to see the services.',
};

/** What to try in a demo: the hint of its scenario until the first action, and how to go on once the cluster is healthy. */
const hintOf = (state: AppState): string | undefined => {
  const { mode, rollouts, ui } = state;
  if (ui.dialog !== undefined) return undefined;
  if (rollouts.length === 0) return mode.hint;
  return mode.scenarios && hasQuietHeader(state) && localRunningRollouts(state).length === 0
    ? withKeyLabels(state, LAST_HINTS[topFrame(ui).view === 'tree' ? 'inTree' : 'elsewhere'])
    : undefined;
};

/** Shows the first note of a healthy cluster in a rule, because its short header has no room for notes. */
const NoteLine = () => {
  const [note, ...otherNotes] = useDerived((state) => (hasQuietHeader(state) ? quietNotesOf(state) : []));
  const key = useKeyLabel('blind-spots');
  const { columns } = useViewport();
  if (note === undefined) return null;
  const text = `${note.label}: ${note.text}`;
  const moreHint =
    otherNotes.length > 0
      ? `+${otherNotes.length} in ${key ?? 'the blind spots'}`
      : width(text) > columns - 4 && key;
  const hint = note.end?.trim() || moreHint;
  return (
    <Rule right={hint && <Label tone="faint">{hint}</Label>}>
      <Label tone="flag">{text}</Label>
    </Rule>
  );
};

/** Shows the most urgent status that applies, or a plain rule if none does. The others wait for their turn. */
export const StatusLine = () => {
  const config = useSelector((state) => state.config);
  const liveStatus = useSelector((state) => state.liveStatus);
  const hasAction = useSelector(hasActionStatus);
  const isActionUrgent = useSelector((state) => !openRollouts(state).every(hasSucceeded));
  const hasNote = useSelector((state) => hasQuietHeader(state) && quietNotesOf(state).length > 0);
  const hint = useSelector(hintOf);
  if (liveStatus !== undefined) return <LiveStatusLine {...liveStatus} />;
  if (config !== undefined && !(isActionUrgent && hasAction)) return <ConfigLine status={config} />;
  // The demo's hint names the next key, so it cannot wait until a result has expired.
  if (hasAction)
    return (
      <>
        <ActionStatus />
        {hint && <Label tone="key">{` ${hint}`}</Label>}
      </>
    );
  if (hint === undefined && hasNote) return <NoteLine />;
  return <Rule>{hint && <Label tone="key">{hint}</Label>}</Rule>;
};
