/** Shows the tables of the pane on a page, where they can scroll and where a screen reader finds them. */

import { useAppState } from '../../hooks/use-store.ts';
import { paneScopeOf } from '../../state/pane/scope.ts';
import { backendRows } from '../../state/pane/tables.ts';
import { nodesWithVisibleProcesses, paneTabsOf } from '../../state/pane/tabs.ts';
import { BackendsTable } from '../pane/checks-table.tsx';
import { ErrorsTable } from '../pane/errors-table.tsx';
import { TableSection } from '../pane/fitted-table.tsx';
import { ProcessTables } from '../pane/process-tables.tsx';
import { RequestsTable } from '../pane/requests-table.tsx';
import { VersionsTable } from '../pane/versions-table.tsx';
import { useIsPreview } from '../parts/page.tsx';

const PROCESS_ROWS = 24;

/** Shows each table that has content. Renders nothing in a preview, because the pane has these tables as tabs. */
export const TableSections = () => {
  const state = useAppState();
  if (useIsPreview()) return null;
  const scope = paneScopeOf(state);
  const tabs = paneTabsOf(state);
  const hasBackends = scope.instances.some((instance) => backendRows(state, instance).length > 0);
  return (
    <>
      {hasBackends && (
        <TableSection title="Backends">
          <BackendsTable scope={scope} />
        </TableSection>
      )}
      {nodesWithVisibleProcesses(state).length > 0 && (
        <TableSection title="Processes" rows={PROCESS_ROWS}>
          <ProcessTables scope={scope} />
        </TableSection>
      )}
      {tabs.includes('requests') && (
        <TableSection title="Requests">
          <RequestsTable scope={scope} />
        </TableSection>
      )}
      {tabs.includes('errors') && (
        <TableSection title="Errors">
          <ErrorsTable scope={scope} />
        </TableSection>
      )}
      {tabs.includes('versions') && (
        <TableSection title="Versions">
          <VersionsTable scope={scope} />
        </TableSection>
      )}
    </>
  );
};
