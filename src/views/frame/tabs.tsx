/** The tab bar below the header: the views with the current one highlighted, and a note on filters and marks. */

import type { Theme } from '../../hooks/screen/theme.ts';
import type { TargetAt } from '../../hooks/use-click.ts';
import { useDerived, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { splitInstanceId } from '../../model/resource-ref.ts';
import { plural } from '../../model/text/phrases.ts';
import { bindingLabel, bindingsOf } from '../../state/keys/bindings.ts';
import { MAIN_VIEW_SPECS, MAIN_VIEWS, type MainView } from '../../state/main-views.ts';
import { type AppState, topFrame } from '../../state/state.ts';
import { relativesOf } from '../../state/tree/needs.ts';
import { unreadVersionsText } from '../../state/versions.ts';
import { Rule } from '../parts/boxes.tsx';
import { Clickable, indexAtColumn } from '../parts/clickable.tsx';
import { Label, Span } from '../parts/text.tsx';
import { clip, width } from '../text.ts';
import { relativesLegend } from '../tree/needs-text.ts';

const TAB_GAP = 2;
const RULE_ENDS = 5;
const NOTE_MIN_COLUMNS = 16;

type Tab = { readonly label: string; readonly isOpen: boolean; readonly view?: MainView };

/** The mark of a node covers all its instances, whose number alone could be taken for a number of nodes. */
const marksText = (marks: AppState['ui']['marks']): string => {
  const [node, ...otherNodes] = new Set([...marks].map((id) => splitInstanceId(id).node));
  return otherNodes.length === 0
    ? `${marks.size} marked on ${node}`
    : `${plural(marks.size, 'instance')} marked`;
};

/** What narrows or explains the current list; empty if nothing does. */
const listNote = (state: AppState, { symbols: { branch } }: Theme): string => {
  const { ui } = state;
  const { view, column } = topFrame(ui);
  if (view === 'steps') return 'next steps';
  if (view !== 'tree' && view !== 'nodes' && view !== 'events' && view !== 'units') return '';
  return [
    view === 'units' && ui.unitSort !== 'state' && `by ${ui.unitSort}`,
    view !== 'events' && view !== 'units' && ui.marks.size > 0 && marksText(ui.marks),
    view === 'tree' && ui.treeMode === 'dependencies' && `${branch.hard} requires  ${branch.soft} wants`,
    view === 'nodes' && column,
    ui.filter.text !== '' && `filter ${ui.filter.text}`,
    (view === 'tree' || view === 'nodes') && unreadVersionsText(state),
  ]
    .filter(Boolean)
    .join(' · ');
};

/** A sorted tree has rows for instances only, which get no marks. */
const hasRelationMarks = ({ ui }: AppState): boolean =>
  topFrame(ui).view === 'tree' && topFrame(ui).sort === undefined;

const tabsOf = (state: AppState, { ascii }: Theme): readonly Tab[] => {
  const openView = state.ui.stack.findLast(({ view }) => view in MAIN_VIEW_SPECS)?.view;
  return bindingsOf(state)
    .filter(({ kind, when }) => kind === 'tab' && when?.(state) !== false)
    .map((tab) => ({
      label: `${bindingLabel(state, tab, ascii) ?? tab.title}${tab.chords.length > 0 ? ` ${tab.title}` : ''}`,
      view: MAIN_VIEWS.find((view) => tab.command === `view-${view}`),
      isOpen: tab.command === `view-${openView}`,
    }));
};

export const Tabs = () => {
  const theme = useTheme();
  const { columns } = useViewport();
  const tabs = useDerived((state) => tabsOf(state, theme));
  const note = useSelector((state) => listNote(state, theme));
  const legend = useSelector(
    (state) => (hasRelationMarks(state) ? relativesLegend(relativesOf(state), theme) : ''),
    'cursor',
  );
  const freeColumns = tabs.reduce(
    (remaining, { label }) => remaining - width(label) - TAB_GAP,
    columns - RULE_ENDS,
  );
  // An active filter must not go unnoticed, so in a narrow terminal the note clips the tabs.
  const clippedNote = clip(note, Math.max(NOTE_MIN_COLUMNS, freeColumns));
  const fittingLegend = width(legend) + (note === '' ? 0 : width(note) + TAB_GAP) < freeColumns ? legend : '';
  const targetAt: TargetAt = (column) => {
    const labels = tabs.map(({ label }) => `${label}${' '.repeat(TAB_GAP)}`);
    const view = tabs[indexAtColumn(labels, column)]?.view;
    return view && { kind: 'view', view };
  };
  return (
    <Rule
      right={
        `${fittingLegend}${note}` !== '' && (
          <Label>
            <Span tone="faint" gap={fittingLegend && note ? TAB_GAP : 0} text={fittingLegend} />
            <Span tone="flag" text={clippedNote} />
          </Label>
        )
      }
    >
      <Clickable targetAt={targetAt}>
        <Label>
          {tabs.map(({ label, isOpen }, index) => (
            <Span
              key={label}
              tone={isOpen ? 'key' : 'faint'}
              gap={index < tabs.length - 1 ? TAB_GAP : 0}
              text={label}
            />
          ))}
        </Label>
      </Clickable>
    </Rule>
  );
};
