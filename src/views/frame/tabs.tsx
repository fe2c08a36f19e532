/** The rule below the header: the views with the current one marked, and what narrows the list. */

import type { Theme } from '../../hooks/screen/theme.ts';
import { useDerived, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { subjectName } from '../../model/cause.ts';
import { refOf } from '../../model/resource-ref.ts';
import { bindingLabel, bindingsOf } from '../../state/keys/bindings.ts';
import { MAIN_VIEW_SPECS } from '../../state/main-views.ts';
import { type AppState, type ResourceId, topFrame, type ViewState } from '../../state/state.ts';
import { Rule } from '../parts/boxes.tsx';
import { Cell, Span } from '../parts/text.tsx';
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
  return view === 'what-if'
    ? 'what if'
    : subject === undefined || view === 'action'
      ? view
      : pageName(subject);
};

/** What narrows or explains the current list; empty if nothing does. */
const listNote = ({ ui }: AppState, { symbols: { branch } }: Theme): string => {
  const { view, column } = topFrame(ui);
  if (view === 'steps') return 'next steps';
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

const tabsOf = (state: AppState, columns: number, { ascii, symbols }: Theme): readonly Tab[] => {
  const { stack } = state.ui;
  if (columns < TABS_FROM_COLUMNS) {
    const path = stack.slice(1).map(nameOf).join(` ${symbols.into} `);
    return path === '' ? [] : [{ label: path, isOpen: true }];
  }
  const open = stack.findLast(({ view }) => view in MAIN_VIEW_SPECS)?.view;
  return bindingsOf(state)
    .filter(({ kind }) => kind === 'tab')
    .map((tab) => ({
      label: `${bindingLabel(state, tab, ascii) ?? tab.title}${tab.chords.length > 0 ? ` ${tab.title}` : ''}`,
      isOpen: tab.command === `view-${open}`,
    }));
};

export const Tabs = () => {
  const theme = useTheme();
  const { columns } = useViewport();
  const tabs = useDerived((state) => tabsOf(state, columns, theme));
  const space = tabs.reduce((left, { label }) => left - width(label) - 2, columns - 5);
  const note = useSelector((state) => listNote(state, theme));
  return (
    <Rule
      right={
        note !== '' && (
          <Cell tone="flag" maxWidth={space}>
            {note}
          </Cell>
        )
      }
    >
      {tabs.length > 0 && (
        <Cell>
          {tabs.map(({ label, isOpen }, at) => (
            <Span
              key={label}
              tone={isOpen ? 'key' : 'faint'}
              gap={at < tabs.length - 1 ? 2 : 0}
              text={label}
            />
          ))}
        </Cell>
      )}
    </Rule>
  );
};
