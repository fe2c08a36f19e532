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

/** The tables of what may be going wrong. A preview has none, because the pane has these tables as tabs. */
export const TrafficSections = () => {
  const state = useAppState();
  if (useIsPreview()) return null;
  const scope = paneScopeOf(state);
  const tabs = paneTabsOf(state);
  return (
    <>
      {tabs.includes('errors') && (
        <TableSection title="Errors">
          <ErrorsTable scope={scope} />
        </TableSection>
      )}
      {scope.instances.some((instance) => backendRows(state, instance).length > 0) && (
        <TableSection title="Backends">
          <BackendsTable scope={scope} />
        </TableSection>
      )}
      {tabs.includes('requests') && (
        <TableSection title="Requests">
          <RequestsTable scope={scope} />
        </TableSection>
      )}
    </>
  );
};

export const ProcessSection = () => {
  const state = useAppState();
  if (useIsPreview() || nodesWithVisibleProcesses(state).length === 0) return null;
  return (
    <TableSection title="Processes" rows={PROCESS_ROWS}>
      <ProcessTables scope={paneScopeOf(state)} />
    </TableSection>
  );
};

export const VersionSection = () => {
  const state = useAppState();
  if (useIsPreview() || !paneTabsOf(state).includes('versions')) return null;
  return (
    <TableSection title="Versions">
      <VersionsTable scope={paneScopeOf(state)} />
    </TableSection>
  );
};
