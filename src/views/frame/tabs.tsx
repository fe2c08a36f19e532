/** The rule below the header: the views with the current one marked, and what narrows the list. */

import { Box } from 'ink';
import type { Theme } from '../../hooks/screen/theme.ts';
import { useAppState } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { subjectName } from '../../model/cause.ts';
import { refOf } from '../../model/resource-ref.ts';
import { nextStepsOf } from '../../state/derived.ts';
import { bindingsOf } from '../../state/keys/bindings.ts';
import { chordLabel } from '../../state/keys/chords.ts';
import { visibleViews } from '../../state/stack.ts';
import { type AppState, isPage, type ResourceId, topFrame, type ViewState } from '../../state/state.ts';
import { Rule } from '../parts/boxes.tsx';
import { Cell, Label } from '../parts/text.tsx';
import { width } from '../text.ts';

type Tab = { readonly label: string; readonly isOpen: boolean };

const pageName = (id: ResourceId): string => {
  const ref = refOf(id);
  if (ref === undefined || !('node' in ref || ref.kind === 'service')) return id.replace(':', ' ');
  return ref.kind === 'step' ? `step ${subjectName(ref)}` : subjectName(ref);
};

/** Name of a view on the stack: the subject of a page without its kind, or the view's own name. */
const nameOf = ({ view, subject }: ViewState): string => {
  if (view === 'remote-page') return 'files';
  return view === 'what-if' ? 'what if' : subject === undefined || !isPage(view) ? view : pageName(subject);
};

/** What narrows or explains the current list; empty if nothing does. */
const listNote = ({ ui }: AppState, { symbols: { branch } }: Theme): string => {
  const { view, column } = topFrame(ui);
  if (view !== 'tree' && view !== 'nodes' && view !== 'events' && view !== 'units') return '';
  return [
    view === 'units' && ui.unitSort !== 'state' && `by ${ui.unitSort}`,
    view !== 'events' && view !== 'units' && ui.marks.size > 0 && `${ui.marks.size} marked`,
    view === 'tree' && ui.treeMode === 'dependencies' && `${branch.hard} requires  ${branch.soft} wants`,
    view === 'nodes' && column,
    ui.filter.text !== '' && `filter ${ui.filter.text}`,
    view !== 'units' && ui.onlyBroken && 'only broken',
  ]
    .filter(Boolean)
    .join(' · ');
};

/** Below this width, there is only space for the path to the current view. */
const TABS_FROM_COLUMNS = 60;

/**
 * The views that have a key and something to say. If they do not fit beside the note, first the next steps go, then all
 * make way for the path to the current view.
 */
const tabsOf = (state: AppState, columns: number, theme: Theme): readonly Tab[] => {
  const { stack } = state.ui;
  const open = (stack.findLast(({ view }) => !isPage(view)) ?? stack[0]).view;
  const tabFor = (wanted: string, isOpen: boolean): readonly Tab[] =>
    bindingsOf(state)
      .filter(({ command }) => command === wanted)
      .map(({ chords, title }) => ({
        label: `${chordLabel(chords[0] ?? '', theme.ascii)} ${title}`,
        isOpen,
      }));
  const views = visibleViews(state).flatMap((view) => tabFor(`view-${view}`, view === open));
  const steps =
    open === 'steps' || nextStepsOf(state).length > 0 ? tabFor('next-steps', open === 'steps') : [];
  const path = stack.slice(1).map(nameOf).join(` ${theme.symbols.into} `);
  const note = listNote(state, theme);
  const space = columns - 3 - (note === '' ? 0 : width(note) + 4);
  const choices = [
    ...(columns < TABS_FROM_COLUMNS ? [] : [[...views, ...steps], views]),
    path === '' ? [] : [{ label: path, isOpen: true }],
  ];
  return choices.find((tabs) => tabs.reduce((sum, { label }) => sum + width(label) + 2, 0) <= space) ?? [];
};

export const Tabs = () => {
  const state = useAppState();
  const theme = useTheme();
  const tabs = tabsOf(state, useViewport().columns, theme);
  const note = listNote(state, theme);
  return (
    <Rule right={note !== '' && <Label tone="flag">{note}</Label>}>
      {tabs.length > 0 && (
        <Box columnGap={2}>
          {tabs.map(({ label, isOpen }) => (
            <Cell key={label} tone={isOpen ? 'key' : 'faint'}>
              {label}
            </Cell>
          ))}
        </Box>
      )}
    </Rule>
  );
};
