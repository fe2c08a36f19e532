/** The pane below a list, with one tab for each kind of information about the selected row. */

import { Box } from 'ink';
import type { ComponentType, PropsWithChildren } from 'react';
import type { TargetAt } from '../../hooks/use-click.ts';
import { useKeyLabel } from '../../hooks/use-key-label.ts';
import { useDerived, useSelector } from '../../hooks/use-store.ts';
import { useTheme } from '../../hooks/use-theme.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { isPaneImportant, paneRowsOf } from '../../state/pane/layout.ts';
import { paneScopeOf } from '../../state/pane/scope.ts';
import { hasOverview, NEWS_TAB, openTabOf, paneTabsOf } from '../../state/pane/tabs.ts';
import type { PaneTab } from '../../state/state.ts';
import { Graphs } from '../curves.tsx';
import { SubjectPage } from '../detail/subject-page.tsx';
import { LogTail } from '../log-tail.tsx';
import { meterLayoutOf } from '../nodes/meter-layout.ts';
import { NodeMeters } from '../nodes/node-meters.tsx';
import { Area, Rule } from '../parts/boxes.tsx';
import { Clickable, indexAtColumn } from '../parts/clickable.tsx';
import { Preview } from '../parts/page.tsx';
import { Label, Span, Spans } from '../parts/text.tsx';
import { clip, width } from '../text.ts';
import { ChecksTable } from './checks-table.tsx';
import { ErrorsTable } from './errors-table.tsx';
import type { ScopeProps } from './fitted-table.tsx';
import { NewsList } from './news-list.tsx';
import { Overview } from './overview.tsx';
import { overviewLayoutOf } from './overview-layout.ts';
import { type PanePart, paneColumnsOf } from './pane-parts.ts';
import { ProcessTables } from './process-tables.tsx';
import { RequestsTable } from './requests-table.tsx';
import { VersionsTable } from './versions-table.tsx';

const Details = ({ scope }: ScopeProps) => (
  <Preview>
    <SubjectPage id={scope.subject} />
  </Preview>
);

const CONTENTS: Readonly<Record<PaneTab, ComponentType<ScopeProps>>> = {
  [NEWS_TAB]: NewsList,
  details: Details,
  log: LogTail,
  requests: RequestsTable,
  errors: ErrorsTable,
  checks: ChecksTable,
  processes: ProcessTables,
  graphs: Graphs,
  versions: VersionsTable,
};

/** The ends of the rule, and the key at its right. */
const TAB_BAR_MARGINS = 12;
/** The vertical line after the tab of what is new, with its gap. */
const SEPARATOR_COLUMNS = 2;

/** Drops whole tabs until the others fit into `columns`: first those after the open one, then those before it. */
const visibleTabs = (tabs: readonly PaneTab[], open: PaneTab, columns: number): readonly PaneTab[] =>
  tabs.length <= 1 || width(tabs.join('  ')) + 2 <= columns
    ? tabs
    : visibleTabs(tabs.at(-1) === open ? tabs.slice(1) : tabs.slice(0, -1), open, columns);

const TabBar = ({ name, open }: { readonly name: string; readonly open: PaneTab }) => {
  // The overview has a title of its own.
  const tabs = useDerived((state) =>
    paneTabsOf(state).filter((tab) => tab !== NEWS_TAB || !hasOverview(state)),
  );
  const key = useKeyLabel('next-tab');
  const { columns } = useViewport();
  const title = `${clip(name, Math.floor(columns / 2))}:`;
  const separator = ` ${useTheme().symbols.branch.down} `;
  const shownTabs = visibleTabs(
    tabs,
    open,
    columns - TAB_BAR_MARGINS - width(title) - (tabs[0] === NEWS_TAB ? SEPARATOR_COLUMNS : 0),
  );
  // The list of what is new is about the whole cluster, so a line separates it from the selected row's name and tabs.
  const titleIndex = Number(shownTabs[0] === NEWS_TAB);
  const parts = (shownTabs as readonly (PaneTab | undefined)[]).toSpliced(titleIndex, 0, undefined);
  const textOf = (tab: PaneTab | undefined): string => {
    if (tab === undefined) return `${separator.repeat(titleIndex)}${title} `;
    return tab === open ? `[${tab}]` : ` ${tab} `;
  };
  const toneOf = (tab: PaneTab | undefined) =>
    tab === undefined ? 'strong' : tab === open ? 'key' : 'faint';
  const targetAt: TargetAt = (column) => {
    const tab = parts[indexAtColumn(parts.map(textOf), column)];
    return tab && { kind: 'pane-tab', tab };
  };
  return (
    <Rule right={tabs.length > 1 && key && <Label tone="key">{key}</Label>}>
      <Clickable targetAt={targetAt}>
        <Spans>
          {parts.map((tab) => (
            <Span key={tab ?? title} tone={toneOf(tab)} text={textOf(tab)} />
          ))}
        </Spans>
      </Clickable>
    </Rule>
  );
};

const Content = ({ tab }: { readonly tab: PaneTab }) => {
  const Component = CONTENTS[tab];
  return (
    <Area rows={useViewport().rows - 1}>
      <Component scope={useSelector(paneScopeOf)} />
    </Area>
  );
};

/** A part of the pane. The open tab has the bar of all tabs, and the others have a title. */
const Part = ({ tab, rows }: PanePart) => {
  const { name } = useSelector(paneScopeOf);
  const isOpen = useSelector(
    (state) => openTabOf(state) === tab || (hasOverview(state) && openTabOf(state) === NEWS_TAB),
  );
  return (
    <Area rows={rows}>
      {isOpen ? (
        <TabBar name={name} open={tab} />
      ) : (
        <Rule>
          <Label tone="strong">{tab === NEWS_TAB ? tab : `${name}: ${tab}`}</Label>
        </Rule>
      )}
      <Content tab={tab} />
    </Area>
  );
};

const Tabs = () => {
  const viewport = useViewport();
  const paneColumns = useDerived((state) => paneColumnsOf(state, viewport));
  return (
    <Box columnGap={1}>
      {[...paneColumns.entries()].map(([index, { columns, parts }]) => (
        <Area key={index} columns={columns}>
          {parts.map((part) => (
            <Part key={part.tab} {...part} />
          ))}
        </Area>
      ))}
    </Box>
  );
};

/** A tab with fewer rows than this is left out below the overview. */
const TAB_MIN_ROWS = 5;

const Pane = () => {
  const viewport = useViewport();
  const overview = useDerived((state) => overviewLayoutOf(state, viewport));
  const rows = viewport.rows - (overview?.rows ?? 0);
  return (
    <>
      {overview && <Overview layout={overview} />}
      <Area rows={overview && rows < TAB_MIN_ROWS ? 0 : rows}>
        <Tabs />
      </Area>
    </>
  );
};

type ListWithPaneProps = PropsWithChildren<{ readonly listRows: number; readonly hasMeters?: boolean }>;

/** Shows a list that needs `listRows`, and below it the pane. The nodes get meters only if the whole list fits. */
export const ListWithPane = ({ listRows, hasMeters = false, children }: ListWithPaneProps) => {
  const { columns, rows } = useViewport();
  const freeRows = paneRowsOf(rows, listRows, useSelector(isPaneImportant));
  const isListComplete = listRows <= rows - freeRows;
  const meters = useDerived((state) =>
    hasMeters && isListComplete ? meterLayoutOf(state, { columns, rows: freeRows }) : undefined,
  );
  return (
    <>
      <Area rows={rows - freeRows}>{children}</Area>
      {meters && (
        <Area rows={meters.rows}>
          <NodeMeters layout={meters} />
        </Area>
      )}
      <Area rows={freeRows - (meters?.rows ?? 0)}>
        <Pane />
      </Area>
    </>
  );
};
