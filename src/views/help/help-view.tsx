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
  liveScopes,
  titleOf,
  withKeyLabels,
} from '../../state/keys/bindings.ts';
import { chordLabel } from '../../state/keys/chords.ts';
import { INPUTS } from '../../state/keys/remap.ts';
import { withoutTop, withUi } from '../../state/outcome.ts';
import { type AppState, topFrame } from '../../state/state.ts';
import { Stack } from '../parts/boxes.tsx';
import { KeyHint } from '../parts/key-hint.tsx';
import { Field, Page } from '../parts/page.tsx';
import { Status } from '../parts/status.tsx';
import { Cell, Label, Paragraph, Span } from '../parts/text.tsx';
import { width } from '../text.ts';
import { inColumns, type Task, tasksOf } from './tasks.ts';

const VERDICT_MEANINGS: readonly (readonly [Verdict, string])[] = [
  ['ok', 'every check passes'],
  ['degraded', 'it answers, but wrongly or too slowly'],
  ['starting', 'no answer yet, within its expected start time'],
  ['late', 'still starting after twice that time'],
  ['down', 'it fails, and no dependency explains why'],
  ['blocked', 'it fails because a dependency fails; that dependency is named'],
  ['unknown', 'no data, old data, or its node does not answer'],
];

const otherMarks = ({ glyph }: Theme): readonly (readonly [label: string, meaning: string])[] => [
  [`${glyph('down')} faulty`, 'it still runs, but others fail because of it'],
];

/** The state as the view beneath the help sees it. */
const withoutHelp = (state: AppState): AppState =>
  topFrame(state.ui).view === 'help' ? withUi(state, { stack: withoutTop(state.ui) }) : state;

type KeyHelp = {
  /** Unique in its section. */
  readonly id: string;
  readonly labels: readonly string[];
  /** What the key does, and why it is off now. */
  readonly sentences: string;
  readonly isOn: boolean;
};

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
      sentences: available === true ? help : `${help} Off now: ${available}.`,
      isOn: available === true,
    };
  }),
});

const sectionOf = ({ chords, scopes }: Binding): 'palette' | 'everywhere' | 'currentView' => {
  if (chords.length === 0) return 'palette';
  return scopes.includes('view') ? 'everywhere' : 'currentView';
};

/** The commands of the view beneath the help, and the keys of inputs and of confirmations. */
const sectionsOf = (state: AppState, ascii: boolean): readonly KeySection[] => {
  const viewState = withoutHelp(state);
  const activeBindings = liveBindings(viewState);
  const { currentView = [], everywhere = [], palette = [] } = Object.groupBy(activeBindings, sectionOf);
  const inputKeys = bindingsOf(state)
    .filter(({ scopes }) => scopes.every((scope) => INPUTS.includes(scope)))
    .map((binding): Binding => ({ ...binding, enabled: () => true }));
  return [
    keySection('In this view', currentView, viewState, ascii),
    keySection('Everywhere', everywhere, viewState, ascii),
    keySection('In the palette', palette, viewState, ascii),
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

/** These keys are the usual ones, or always in the footer. The full help explains them. */
const OBVIOUS_COMMANDS = /^(?:move-|page-|previous-tab$|back$|help$|palette$|suspend$)/u;

const TASK_GAP = 2;
/** A narrower card is too long for blank rows between its tasks. */
const GAPS_FROM_COLUMNS = 100;

/** Lists the commands of the view beneath the help, and all of the palette, also those that have no use now. */
const cardBindings = (state: AppState): readonly Binding[] => {
  const live = liveBindings(state).filter(
    ({ kind, command }) => kind !== 'tab' && !OBVIOUS_COMMANDS.test(command),
  );
  const scopes = liveScopes(state);
  const isHiddenNow = (binding: Binding): boolean =>
    binding.chords.length === 0 &&
    binding.kind === undefined &&
    binding.scopes.some((scope) => scopes.includes(scope));
  return [...new Set([...live, ...bindingsOf(state).filter(isHiddenNow)])];
};

/** The label of a command without a key is its title. */
const keyTexts = (
  state: AppState,
  binding: Binding,
  ascii: boolean,
): readonly [key: string, title: string] => [
  bindingLabel(state, binding, ascii) ?? '',
  binding.chords.length > 0 ? ` ${titleOf(state, binding)}` : '',
];

const TaskKeys = ({ task, state }: { readonly task: Task; readonly state: AppState }) => {
  const { ascii, glyph } = useTheme();
  return (
    <Stack>
      <Label tone="strong">{task.title}</Label>
      {task.bindings.map((binding) => {
        const isOn = availability(state, binding) === true && binding.when?.(state) !== false;
        const [key, title] = keyTexts(state, binding, ascii);
        // The theme for screen readers has no glyphs or colours, so the text must say that a key is disabled.
        const note = isOn || glyph('ok') !== '' ? '' : ', off';
        return (
          <Label key={`${binding.command} ${binding.title}`}>
            <Span tone={isOn ? 'key' : 'faint'} text={key} />
            <Span tone={isOn ? 'plain' : 'faint'} text={`${title}${note}`} />
          </Label>
        );
      })}
    </Stack>
  );
};

/** The commands by task, in as many columns as fit. Those that are off now are faint. */
const KeyCard = () => {
  const { columns } = useViewport();
  const gap = Number(columns >= GAPS_FROM_COLUMNS);
  const state = withoutHelp(useAppState());
  const { ascii, glyph } = useTheme();
  const tasks = tasksOf(cardBindings(state));
  const widthOf = ({ title, bindings }: Task): number =>
    Math.max(width(title), ...bindings.map((binding) => width(keyTexts(state, binding, ascii).join(''))));
  const fits = (layout: readonly (readonly Task[])[]): boolean =>
    layout.reduce((sum, column) => sum + Math.max(...column.map(widthOf)) + TASK_GAP, 0) <= columns;
  // A screen reader reads row by row.
  const layouts = glyph('ok') === '' ? [] : tasks.map((_, index) => inColumns(tasks, index + 1));
  const taskColumns = layouts.findLast(fits) ?? [tasks];
  return (
    <Stack paddingLeft={1}>
      <Box columnGap={TASK_GAP}>
        {taskColumns.map((column) => (
          <Stack key={column[0]?.title} rowGap={gap}>
            {column.map((task) => (
              <TaskKeys key={task.title} task={task} state={state} />
            ))}
          </Stack>
        ))}
      </Box>
      <Box flexWrap="wrap" columnGap={2} marginTop={gap}>
        {VERDICT_MEANINGS.map(([verdict]) => (
          <Status key={verdict} verdict={verdict} />
        ))}
      </Box>
    </Stack>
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
