/** The pane below a list, with one tab for each kind of information about the selected row. */

import { Box } from 'ink';
import type { ComponentType, PropsWithChildren } from 'react';
import type { TargetAt } from '../../hooks/use-click.ts';
import { useKeyLabel } from '../../hooks/use-key-label.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { paneScopeOf } from '../../state/pane/scope.ts';
import { openTabOf, paneTabsOf } from '../../state/pane/tabs.ts';
import type { PaneTab } from '../../state/state.ts';
import { topFrame } from '../../state/state.ts';
import { Graphs } from '../curves.tsx';
import { SubjectPage } from '../detail/subject-page.tsx';
import { LogTail } from '../log-tail.tsx';
import { Area, Rule } from '../parts/boxes.tsx';
import { Clickable, indexAtColumn } from '../parts/clickable.tsx';
import { Preview } from '../parts/page.tsx';
import { Label, Span, Spans } from '../parts/text.tsx';
import { clip, width } from '../text.ts';
import { ChecksTable } from './checks-table.tsx';
import { ErrorsTable } from './errors-table.tsx';
import type { ScopeProps } from './fitted-table.tsx';
import { ProcessTables } from './process-tables.tsx';
import { RequestsTable } from './requests-table.tsx';
import { VersionsTable } from './versions-table.tsx';

const Details = ({ scope }: ScopeProps) => (
  <Preview>
    <SubjectPage id={scope.subject} />
  </Preview>
);

const CONTENTS: Readonly<Record<PaneTab, ComponentType<ScopeProps>>> = {
  details: Details,
  log: LogTail,
  requests: RequestsTable,
  errors: ErrorsTable,
  checks: ChecksTable,
  processes: ProcessTables,
  graphs: Graphs,
  versions: VersionsTable,
};

/** From this width on, a second tab stands beside the open one. */
const TWO_TABS_FROM_COLUMNS = 180;
const SECOND_TAB_COLUMNS = 70;
/** The candidates for the second tab. The details of a node already have its graphs. */
const SECOND_TABS = { usual: ['details', 'graphs', 'log'], withDetails: ['log'] } as const;
/** The ends of the rule, and the key at its right. */
const TAB_BAR_MARGINS = 11;

/** Drops whole tabs until the others fit into `columns`: first those after the open one, then those before it. */
const visibleTabs = (tabs: readonly PaneTab[], open: PaneTab, columns: number): readonly PaneTab[] =>
  tabs.length <= 1 || width(tabs.join('  ')) + 2 <= columns
    ? tabs
    : visibleTabs(tabs.at(-1) === open ? tabs.slice(1) : tabs.slice(0, -1), open, columns);

const TabBar = ({ name, open }: { readonly name: string; readonly open: PaneTab }) => {
  const tabs = useSelector(paneTabsOf);
  const key = useKeyLabel('next-tab');
  const { columns } = useViewport();
  const title = `${clip(name, Math.floor(columns / 2))}:`;
  const shownTabs = visibleTabs(tabs, open, columns - TAB_BAR_MARGINS - width(title));
  const targetAt: TargetAt = (column) => {
    const tab = shownTabs[indexAtColumn([`${title} `, ...shownTabs.map((one) => `[${one}]`)], column) - 1];
    return tab && { kind: 'pane-tab', tab };
  };
  return (
    <Rule right={tabs.length > 1 && key && <Label tone="key">{key}</Label>}>
      <Clickable targetAt={targetAt}>
        <Spans>
          <Span tone="strong" gap={1} text={title} />
          {shownTabs.map((tab) => (
            <Span
              key={tab}
              tone={tab === open ? 'key' : 'faint'}
              text={tab === open ? `[${tab}]` : ` ${tab} `}
            />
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

const Pane = () => {
  const { columns } = useViewport();
  const { name } = useSelector(paneScopeOf);
  const tabs = useSelector(paneTabsOf);
  const open = useSelector(openTabOf);
  if (open === undefined) return null;
  const secondTab =
    columns >= TWO_TABS_FROM_COLUMNS &&
    SECOND_TABS[open === 'details' ? 'withDetails' : 'usual'].find(
      (tab) => tab !== open && tabs.includes(tab),
    );
  return (
    <Box columnGap={1}>
      <Area columns={secondTab ? columns - SECOND_TAB_COLUMNS - 1 : columns}>
        <TabBar name={name} open={open} />
        <Content tab={open} />
      </Area>
      {secondTab && (
        <Area columns={SECOND_TAB_COLUMNS}>
          <Rule>
            <Label tone="strong">{secondTab}</Label>
          </Rule>
          <Content tab={secondTab} />
        </Area>
      )}
    </Box>
  );
};

/** The least useful heights: a bar with three rows below it, and a list that says why it is empty. */
const PANE_MIN_ROWS = 4;
const LIST_MIN_ROWS = 4;
/** A list gets this many rows before the pane gets any, unless the operator has chosen a tab. */
const LIST_FIRST_ROWS = 20;

/** The share of the height that a long list gets. */
const LIST_SHARE = { usual: 0.65, withChosenTab: 0.6 };

/** Shows a list that needs `listRows`, and the pane in the rows that remain. */
export const ListWithPane = ({ listRows, children }: PropsWithChildren<{ readonly listRows: number }>) => {
  const { rows } = useViewport();
  const isTabChosen = useSelector(
    ({ ui }) => topFrame(ui).tab !== undefined && (ui.dialog ?? ui.palette) === undefined,
  );
  const maxListHeight = isTabChosen
    ? Math.floor(rows * LIST_SHARE.withChosenTab)
    : Math.max(LIST_FIRST_ROWS, Math.ceil(rows * LIST_SHARE.usual));
  const listHeight = Math.max(LIST_MIN_ROWS, Math.min(listRows, maxListHeight));
  const hasPane = rows - listHeight >= PANE_MIN_ROWS && rows < Infinity;
  return (
    <>
      <Area rows={hasPane ? listHeight : rows}>{children}</Area>
      {hasPane && (
        <Area rows={rows - listHeight}>
          <Pane />
        </Area>
      )}
    </>
  );
};
