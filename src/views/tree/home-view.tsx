/** The home view: the tree and, in a wide terminal, the selected row's page beside it. */
import { Box } from 'ink';
import { paneColumns } from '../../hooks/screen/layout.ts';
import { useSelection } from '../../hooks/use-selection.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import { SubjectPage } from '../detail/subject-page.tsx';
import { Fleet } from '../fleet/fleet-view.tsx';
import { Panel, Region } from '../parts/boxes.tsx';
import { Preview } from '../parts/page.tsx';
import { BelowTree } from './below-tree.tsx';
import { Tree } from './tree.tsx';

export const HomeView = () => {
  const { columns, rows, compact } = useViewport();
  const { selected } = useSelection();
  const isFleet = useSelector(({ fleet }) => fleet !== undefined);
  if (isFleet) return <Fleet />;
  const pane = compact || selected === undefined ? 0 : paneColumns(columns);
  return (
    <Box height={rows}>
      <Region>
        <Tree />
        {!compact && (
          <Region>
            <BelowTree />
          </Region>
        )}
      </Region>
      {pane > 0 && (
        <Panel width={pane + 1} borderTop={false} borderRight={false} borderBottom={false}>
          <Preview>
            <SubjectPage id={selected} />
          </Preview>
        </Panel>
      )}
    </Box>
  );
};
