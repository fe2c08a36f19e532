/** The confirmation before an action: the impact on users, the votes, the command, and the other affected units. */

import { useKeyLabel } from '../../hooks/use-key-label.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useUnreadable } from '../../hooks/use-unreadable.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { CONFIRMED_EARLY } from '../../state/dialog.ts';
import type { Dialog, ReasonInput } from '../../state/state.ts';
import { Keys } from '../frame/footer.tsx';
import { Panel, Row, Stack } from '../parts/boxes.tsx';
import { Banner } from '../parts/status.tsx';
import { Cell, Label, TextInput } from '../parts/text.tsx';
import { confirmationFor, dialogTitle, type NamePrompt, type Prompt } from './confirmation.ts';
import type { Entry } from './entry.ts';
import { markerSymbol } from './sentences.ts';

type Labelled = { readonly labelColumns: number };

export const Title = ({ dialog, columns }: { readonly dialog: Dialog; readonly columns: number }) => {
  const hasBanner = useSelector(({ mode }) => mode.banner !== undefined);
  return (
    <Label>
      <Banner maxWidth={Math.floor(columns / 2)} />
      {hasBanner && ' '}
      <Label tone="strong">{dialogTitle(dialog)}?</Label>
    </Label>
  );
};

const EntryRow = ({ label, text, tone, marker, labelColumns }: Entry & Labelled) => {
  const { ascii } = useTheme();
  const markerTone = marker === 'danger' ? 'down' : tone;
  // The marker alone has the colour of a check or a warning.
  const isColoured = tone === 'ok' || tone === 'degraded';
  return (
    <Row>
      <Cell tone={marker ? markerTone : 'faint'} width={labelColumns}>
        {marker ? markerSymbol(marker, ascii) : label}
      </Cell>
      <Label tone={marker && isColoured ? 'plain' : tone}>{text}</Label>
    </Row>
  );
};

/** Shows the operator's reason: its end while it is typed, and its start once it is submitted (`given`). */
const Reason = ({ text, given, labelColumns }: ReasonInput & Labelled) => (
  <Row>
    <Cell tone="faint" width={Math.max(labelColumns, 'why  '.length)}>
      why
    </Cell>
    {given ? <Label>{text}</Label> : <TextInput>{text}</TextInput>}
  </Row>
);

const NameInput = ({ name, typed, instruction }: NamePrompt) => (
  <Row gap={1}>
    <Cell>{instruction}</Cell>
    <TextInput tone={typed === name ? 'strong' : 'plain'}>{typed}</TextInput>
  </Row>
);

type PromptRowsProps = Labelled & { readonly reason: ReasonInput | undefined; readonly prompt: Prompt };

export const PromptRows = ({ reason, prompt, labelColumns }: PromptRowsProps) => (
  <Stack>
    {reason && <Reason {...reason} labelColumns={labelColumns} />}
    {prompt.kind === 'reason' && <Label tone="faint">A reason is required; the audit keeps it.</Label>}
    {prompt.kind === 'maintenance' && <Label tone="faint">Nothing is sent to a node.</Label>}
    {prompt.kind === 'refused' && <Label tone="down">It cannot run now.</Label>}
    {prompt.kind === 'confirmed' && <Label tone="key">{CONFIRMED_EARLY}</Label>}
    {prompt.kind === 'name' && <NameInput {...prompt} />}
  </Stack>
);

/** Draws what `confirmationFor` has decided, and leaves nothing out by itself. */
export const Confirm = ({ dialog }: { readonly dialog: Dialog }) => {
  const moreKey = useKeyLabel('dialog-more') ?? '';
  const viewport = useViewport();
  const confirmation = confirmationFor(useAppState(), dialog, viewport, moreKey);
  const { columns, labelColumns, height, rows, prompt, moreTitle, unreadable } = confirmation;
  useUnreadable(unreadable);
  const { ascii, styles } = useTheme();
  const isDangerous =
    dialog.kind === 'confirm' && dialog.plan.confirmationText !== undefined && prompt.kind !== 'refused';
  const dangerBorder = {
    borderStyle: ascii ? 'classic' : 'double',
    borderColor: styles.down.color,
    borderDimColor: false,
  } as const;
  const title = (
    <Label>
      {' '}
      <Title dialog={dialog} columns={columns} />{' '}
    </Label>
  );
  return (
    <Panel
      title={title}
      alignSelf="flex-start"
      marginLeft={1}
      paddingX={1}
      {...(isDangerous && dangerBorder)}
    >
      <Stack width={columns}>
        <Stack height={height}>
          {[...rows.entries()].map(([index, row]) => (
            <EntryRow key={index} {...row} labelColumns={labelColumns} />
          ))}
        </Stack>
        <PromptRows reason={dialog.why} prompt={prompt} labelColumns={labelColumns} />
      </Stack>
      <Row position="absolute" bottom={-1} left={1}>
        <Label>
          {' '}
          <Keys columns={columns - 2} titles={{ 'dialog-full': moreTitle }} />{' '}
        </Label>
      </Row>
    </Panel>
  );
};
