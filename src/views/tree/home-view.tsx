/** The home view: the tree, and below it the meters of the nodes, what is new, and the pane of the selected row. */

import { useSelector } from '../../hooks/use-store.ts';
import { treeRowsOf } from '../../state/rows.ts';
import { Fleet } from '../fleet/fleet-view.tsx';
import { ListWithPane } from '../pane/pane.tsx';
import { Tree } from './tree.tsx';

export const HomeView = () => {
  const isEmpty = useSelector(({ topology }) => topology.services.length === 0);
  const rows = useSelector((state) => treeRowsOf(state).length);
  if (useSelector(({ fleet }) => fleet !== undefined)) return <Fleet />;
  return isEmpty ? (
    <Tree />
  ) : (
    <ListWithPane listRows={rows + 1} hasMeters>
      <Tree />
    </ListWithPane>
  );
};
