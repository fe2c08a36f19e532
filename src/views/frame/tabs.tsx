/** The tab bar below the header: the views with the current one highlighted, and a note on filters and marks. */

import type { Theme } from '../../hooks/screen/theme.ts';
import type { TargetAt } from '../../hooks/use-click.ts';
import { useDerived, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { NodeName } from '../../model/inventory.ts';
import { instancesOn } from '../../model/lookup.ts';
import { splitInstanceId } from '../../model/resource-ref.ts';
import { plural } from '../../model/text/phrases.ts';
import { isSystemOrJob, serviceByName } from '../../model/topology/graph.ts';
import { bindingLabel, bindingsOf } from '../../state/keys/bindings.ts';
import { MAIN_VIEW_SPECS, MAIN_VIEWS, type MainView } from '../../state/main-views.ts';
import { type AppState, topFrame } from '../../state/state.ts';
import { unreadVersionsText } from '../../state/versions.ts';
import { Rule } from '../parts/boxes.tsx';
import { Clickable, indexAtColumn } from '../parts/clickable.tsx';
import { Label, Span } from '../parts/text.tsx';
import { clip, width } from '../text.ts';

const TAB_GAP = 2;
const RULE_ENDS = 5;
const NOTE_MIN_COLUMNS = 16;

type Tab = { readonly label: string; readonly isOpen: boolean; readonly view?: MainView };

/** Counts nodes if all their instances are marked, because that is what the operator has marked. */
const marksText = (state: AppState): string => {
  const { marks } = state.ui;
  const nodes = [...new Set([...marks].map((id) => splitInstanceId(id).node))];
  if (nodes.length === 1) return `${marks.size} marked on ${nodes[0]}`;
  const isWhole = (node: NodeName): boolean =>
    instancesOn(state.cluster, node).every(
      ({ id, service }) => marks.has(id) || isSystemOrJob(serviceByName(state.topology, service)),
    );
  return `${nodes.every(isWhole) ? plural(nodes.length, 'node') : plural(marks.size, 'instance')} marked`;
};

/** What narrows or explains the current list; empty if nothing does. */
const listNote = (state: AppState, { symbols: { branch } }: Theme): string => {
  const { ui } = state;
  const { view, column } = topFrame(ui);
  if (view === 'steps') return 'next steps';
  if (view !== 'tree' && view !== 'nodes' && view !== 'events' && view !== 'units') return '';
  return [
    view === 'units' && ui.unitSort !== 'state' && `by ${ui.unitSort}`,
    view !== 'events' && view !== 'units' && ui.marks.size > 0 && marksText(state),
    view === 'tree' && ui.treeMode === 'dependencies' && `${branch.hard} requires  ${branch.soft} wants`,
    view === 'nodes' && column,
    ui.filter.text !== '' && `filter ${ui.filter.text}`,
    (view === 'tree' || view === 'nodes') && unreadVersionsText(state),
  ]
    .filter(Boolean)
    .join(' · ');
};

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
  const freeColumns = tabs.reduce(
    (remaining, { label }) => remaining - width(label) - TAB_GAP,
    columns - RULE_ENDS,
  );
  // An active filter must not go unnoticed, so in a narrow terminal the note clips the tabs.
  const clippedNote = clip(note, Math.max(NOTE_MIN_COLUMNS, freeColumns));
  const targetAt: TargetAt = (column) => {
    const labels = tabs.map(({ label }) => `${label}${' '.repeat(TAB_GAP)}`);
    const view = tabs[indexAtColumn(labels, column)]?.view;
    return view && { kind: 'view', view };
  };
  return (
    <Rule right={note !== '' && <Label tone="flag">{clippedNote}</Label>}>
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
