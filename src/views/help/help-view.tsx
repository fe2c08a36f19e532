/** The help: what each key does, why some are off now, and what the marks mean. */

import { Box } from 'ink';
import type { Theme } from '../../hooks/screen/theme.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { Verdict } from '../../model/cluster.ts';
import { problemLine } from '../../model/config-problem.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import {
  availability,
  type Binding,
  bindingLabel,
  bindingsOf,
  liveBindings,
  titleOf,
  withKeyLabels,
} from '../../state/keys/bindings.ts';
import { chordLabel } from '../../state/keys/chords.ts';
import { INPUTS } from '../../state/keys/remap.ts';
import { withoutTop, withUi } from '../../state/outcome.ts';
import { type AppState, topFrame } from '../../state/state.ts';
import { Row, Stack } from '../parts/boxes.tsx';
import { KeyHint } from '../parts/key-hint.tsx';
import { Field, Page } from '../parts/page.tsx';
import { Status } from '../parts/status.tsx';
import { Cell, Label, Paragraph } from '../parts/text.tsx';
import { width } from '../text.ts';

const VERDICT_MEANINGS: readonly (readonly [Verdict, string])[] = [
  ['ok', 'every check passes'],
  ['degraded', 'it answers, but wrongly or too slowly'],
  ['starting', 'no answer yet, within its expected start time'],
  ['late', 'still starting after twice that time'],
  ['down', 'it fails, and no dependency explains why'],
  ['blocked', 'it fails because a dependency fails; that dependency is named'],
  ['unknown', 'no data, old data, or its node does not answer'],
];

const otherMarks = ({ glyph, symbols }: Theme): readonly (readonly [label: string, meaning: string])[] => [
  [`${glyph('down')} faulty`, 'it still runs, but others fail because of it'],
  [symbols.needed, 'the selected service needs it, directly or through others'],
  [symbols.dependant, 'it needs the selected service, directly or through others'],
  ['wants', 'in the column NEEDS: the service also runs without that one'],
  ['maybe', 'in the column NEEDS: a guess'],
];

/** The state as the view beneath the help sees it. */
const withoutHelp = (state: AppState): AppState =>
  topFrame(state.ui).view === 'help' ? withUi(state, { stack: withoutTop(state.ui) }) : state;

type KeyHelp = {
  /** Unique in its section. */
  readonly id: string;
  readonly labels: readonly string[];
  /** One or two words. */
  readonly title: string;
  /** What the key does, and why it is off now. */
  readonly sentences: string;
  readonly isOn: boolean;
};

const IN_PALETTE = 'In the palette';

type KeySection = { readonly title: string; readonly keys: readonly KeyHelp[] };

const keySection = (
  title: string,
  bindings: readonly Binding[],
  state: AppState,
  ascii: boolean,
): KeySection => ({
  title,
  keys: bindings.map((binding, index) => {
    const available = availability(state, binding);
    const help = withKeyLabels(state, binding.help, ascii);
    return {
      id: `${binding.command} ${index}`,
      labels: [
        bindingLabel(state, binding, ascii) ?? '',
        ...binding.chords.slice(1).map((chord) => chordLabel(chord, ascii)),
      ],
      title: titleOf(state, binding),
      sentences: available === true ? help : `${help} Off now: ${available}.`,
      isOn: available === true,
    };
  }),
});

const sectionOf = ({ chords, scopes }: Binding): 'palette' | 'everywhere' | 'currentView' => {
  if (chords.length === 0) return 'palette';
  return scopes.includes('view') ? 'everywhere' : 'currentView';
};

/** The commands of the view beneath the help; in full, also the keys of the tabs, of inputs and of confirmations. */
const sectionsOf = (state: AppState, ascii: boolean): readonly KeySection[] => {
  const viewState = withoutHelp(state);
  const { helpInFull } = state.ui;
  const activeBindings = liveBindings(viewState).filter(({ kind }) => helpInFull || kind !== 'tab');
  const { currentView = [], everywhere = [], palette = [] } = Object.groupBy(activeBindings, sectionOf);
  const inputKeys = bindingsOf(state)
    .filter(({ scopes }) => helpInFull && scopes.every((scope) => INPUTS.includes(scope)))
    .map((binding): Binding => ({ ...binding, enabled: () => true }));
  return [
    keySection('In this view', currentView, viewState, ascii),
    keySection('Everywhere', everywhere, viewState, ascii),
    keySection(IN_PALETTE, palette, viewState, ascii),
    keySection('While typing, and when asked to confirm', inputKeys, viewState, ascii),
  ].filter(({ keys }) => keys.length > 0);
};

/** Renders nothing while the configuration is valid. */
const ConfigProblems = () => {
  const config = useSelector((state) => state.config);
  if (config?.kind !== 'bad') return null;
  return (
    <Stack marginBottom={1}>
      <Label tone="strong">The new configuration is not used</Label>
      {[...config.problems.entries()].map(([index, problem]) => (
        <Stack key={index} paddingLeft={2}>
          <Paragraph>{problemLine(problem)}</Paragraph>
          <Paragraph tone="faint" paddingLeft={2}>{`remedy: ${sanitiseLine(problem.remedy)}`}</Paragraph>
        </Stack>
      ))}
    </Stack>
  );
};

const KEY_COLUMNS = 'Shift-Tab'.length;
const GAPS = 2;

/** The keys in as many columns as fit, read downwards. Keys that are off now are faint. */
const KeyCard = () => {
  const theme = useTheme();
  const { columns } = useViewport();
  const sections = sectionsOf(useAppState(), theme.ascii);
  const keys = sections.flatMap((section) => (section.title === IN_PALETTE ? [] : section.keys));
  const paletteCommands = sections.find(({ title }) => title === IN_PALETTE)?.keys ?? [];
  // The theme for screen readers has no glyphs or colours, so the text must say that a key is disabled.
  const keyText = ({ title, isOn }: KeyHelp): string =>
    isOn || theme.glyph('ok') !== '' ? title : `${title}, off`;
  const keyWidth = KEY_COLUMNS + GAPS + Math.max(0, ...keys.map(keyText).map(width));
  const keysPerRow = Math.max(1, Math.floor((columns - 1) / keyWidth));
  return (
    <>
      <Stack flexWrap="wrap" height={Math.ceil(keys.length / keysPerRow)}>
        {keys.map((key) => (
          <Row key={key.id} width={keyWidth} gap={1}>
            <Cell width={KEY_COLUMNS} align="right" tone={key.isOn ? 'key' : 'faint'}>
              {key.labels[0]}
            </Cell>
            <Label tone={key.isOn ? 'plain' : 'faint'}>{keyText(key)}</Label>
          </Row>
        ))}
      </Stack>
      <Box flexWrap="wrap" columnGap={2} paddingLeft={1}>
        {VERDICT_MEANINGS.map(([verdict]) => (
          <Status key={verdict} verdict={verdict} />
        ))}
      </Box>
      <Paragraph
        paddingLeft={1}
      >{`${IN_PALETTE}: ${paletteCommands.map(({ title }) => title).join(', ')}`}</Paragraph>
    </>
  );
};

const FULL_HELP_LABEL_COLUMNS = 17;

const FullHelp = () => {
  const theme = useTheme();
  const { ascii, glyph } = theme;
  return (
    <Stack gap={1}>
      {sectionsOf(useAppState(), ascii).map(({ title, keys }) => (
        <Stack key={title}>
          <Label tone="strong">{title}</Label>
          {keys.map(({ id, labels, sentences, isOn }) => (
            <Field
              key={id}
              label={labels.join(' ')}
              labelWidth={FULL_HELP_LABEL_COLUMNS}
              labelTone={isOn ? 'key' : 'faint'}
              tone={isOn ? 'plain' : 'faint'}
            >
              {sentences}
            </Field>
          ))}
        </Stack>
      ))}
      <Stack>
        <Label tone="strong">Marks</Label>
        {VERDICT_MEANINGS.map(([verdict, meaning]) => (
          <Field
            key={verdict}
            label={`${glyph(verdict)} ${verdict}`}
            labelWidth={FULL_HELP_LABEL_COLUMNS}
            labelTone={verdict}
          >
            {meaning}
          </Field>
        ))}
        {otherMarks(theme).map(([label, meaning]) => (
          <Field key={meaning} label={label} labelWidth={FULL_HELP_LABEL_COLUMNS}>
            {meaning}
          </Field>
        ))}
      </Stack>
    </Stack>
  );
};

export const HelpView = () => {
  const isInFull = useSelector(({ ui }) => ui.helpInFull);
  const title = (
    <>
      <Cell tone="column" marginRight={2}>
        HELP
      </Cell>
      {!isInFull && <KeyHint command="open">explains keys</KeyHint>}
    </>
  );
  return (
    <Page title={title}>
      <ConfigProblems />
      {isInFull ? <FullHelp /> : <KeyCard />}
    </Page>
  );
};
