/** The confirmation before an action: what users lose, the votes, the exact command, and what it takes along. */
import { Spacer } from 'ink';
import { useKeyLabel } from '../../hooks/use-key-label.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { Dialog, Why } from '../../state/state.ts';
import { Panel, Row, Stack } from '../parts/boxes.tsx';
import { Banner } from '../parts/status.tsx';
import { Cell, Label, TextInput } from '../parts/text.tsx';
import type { NamePrompt, Prompt } from './confirmation.ts';
import { confirmationFor, dialogTitle } from './confirmation.ts';
import { type Entry, LABEL_COLUMNS, NARROW } from './entry.ts';

type Narrow = { readonly isNarrow?: boolean };

export const Title = ({ dialog, columns }: { readonly dialog: Dialog; readonly columns: number }) => {
  const hasBanner = useSelector(({ mode }) => mode.banner !== undefined);
  return (
    <Label>
      <Banner maxWidth={Math.floor(columns / 2)} />
      {hasBanner && ' '}
      <Label tone="strong">{dialogTitle(dialog)}</Label>
    </Label>
  );
};

const EntryRow = ({ label, text, tone, isNarrow }: Entry & Narrow) => (
  <Row>
    {!isNarrow && (
      <Cell tone="faint" width={LABEL_COLUMNS}>
        {label}
      </Cell>
    )}
    <Label tone={tone}>{text}</Label>
  </Row>
);

/** The end of the reason stays visible while it is typed, and its start once it is given. */
const Reason = ({ text, given, isNarrow }: Why & Narrow) => (
  <Row>
    <Cell tone="faint" width={isNarrow ? 5 : LABEL_COLUMNS}>
      {isNarrow ? 'why:' : 'why'}
    </Cell>
    {given ? <Label>{text}</Label> : <TextInput>{text}</TextInput>}
  </Row>
);

const YesOrNo = ({ isNarrow }: Narrow) => {
  const yes = useKeyLabel('confirm') ?? '';
  return (
    <Row gap={2}>
      <Cell tone="strong">Go on?</Cell>
      <Label tone="faint">{isNarrow ? `${yes}: yes, else no.` : `${yes} is yes, any other key is no.`}</Label>
    </Row>
  );
};

const TypeName = ({ name, typed, words, riskBeside, riskAbove }: NamePrompt) => (
  <>
    {riskAbove.length > 0 && <Cell tone="strong">{riskAbove.join('\n')}</Cell>}
    <Row gap={1}>
      {riskBeside !== '' && <Cell tone="strong">{riskBeside}</Cell>}
      <Cell>{words}</Cell>
      <TextInput tone={typed === name ? 'strong' : 'plain'}>{typed}</TextInput>
    </Row>
  </>
);

type PromptRowsProps = Narrow & { readonly reason: Why | undefined; readonly prompt: Prompt };

export const PromptRows = ({ reason, prompt, isNarrow }: PromptRowsProps) => (
  <Stack>
    {reason && <Reason {...reason} isNarrow={isNarrow} />}
    {prompt.kind === 'reason' && (
      <Label tone="faint">
        {isNarrow ? 'A reason is required.' : 'A reason is required; the audit keeps it.'}
      </Label>
    )}
    {prompt.kind === 'maintenance' && <Label tone="faint">Nothing is sent to a node.</Label>}
    {prompt.kind === 'refused' && <Label tone="down">It cannot run now.</Label>}
    {prompt.kind === 'yes-or-no' && <YesOrNo isNarrow={isNarrow} />}
    {prompt.kind === 'name' && <TypeName {...prompt} />}
  </Stack>
);

/** Draws what `confirmationFor` has decided, and leaves nothing out by itself. */
export const Confirm = ({ dialog }: { readonly dialog: Dialog }) => {
  const moreKey = useKeyLabel('dialog-more') ?? '';
  const confirmation = confirmationFor(useAppState(), dialog, useViewport(), moreKey);
  const { hasPanel, columns, height, rows, more, unsaid, reason, prompt } = confirmation;
  const isNarrow = columns < NARROW;
  const title = <Title dialog={dialog} columns={columns} />;
  const hidden = unsaid > 0 && `+${unsaid} ${moreKey}`;
  const body = (
    <Stack width={columns} gap={hasPanel ? 1 : 0}>
      <Stack height={height}>
        {[...rows.entries()].map(([place, row]) => (
          <EntryRow key={place} {...row} isNarrow={isNarrow} />
        ))}
        <Spacer />
        {more !== '' && <Label tone="faint">{more}</Label>}
      </Stack>
      <PromptRows reason={reason} prompt={prompt} isNarrow={isNarrow} />
    </Stack>
  );
  if (!hasPanel) {
    return (
      <Stack marginLeft={1} width={columns}>
        <Row gap={2}>
          {title}
          {hidden && <Cell tone="faint">{hidden}</Cell>}
        </Row>
        {body}
      </Stack>
    );
  }
  const borderTitle = (
    <>
      <Label> {title} </Label>
      {hidden && <Cell tone="faint">{` ${hidden} `}</Cell>}
    </>
  );
  return (
    <Panel title={borderTitle} alignSelf="flex-start" marginLeft={1} padding={1}>
      {body}
    </Panel>
  );
};
