/** Opens the first-boot view by itself when the cluster boots, and leaves it again for an outage. */

import { detectorOf } from '../diagnose/detectors/list.ts';
import { isTrouble } from '../history/incident/troubled-times.ts';
import { isSystemBooting } from '../model/unit.ts';
import { ownRunningRollouts } from './actions.ts';
import { withUi } from './outcome.ts';
import { hasBootNews, show } from './stack.ts';
import type { AppState } from './state.ts';

/** systemd starts up on most nodes, and nothing else is wrong. A restarted service or one rebooted node is not that. */
const isClusterBooting = ({ cluster, facts }: AppState): boolean => {
  if (cluster.verdict !== 'starting' && cluster.verdict !== 'late') return false;
  const booting = [...facts.units.values()].filter(isSystemBooting);
  return 2 * booting.length > cluster.nodes.size;
};

/** The operator has chosen no view and no row, and is in the middle of nothing. */
const isIdle = (state: AppState): boolean => {
  const { stack, remembered, dialog, palette, filter, marks, away } = state.ui;
  const hasMoved = stack.length > 1 || remembered.size > 0 || stack[0].anchor !== undefined;
  const hasNarrowed = filter.editing || filter.text !== '' || marks.size > 0;
  const isBusy =
    away || (dialog ?? palette ?? state.held) !== undefined || ownRunningRollouts(state).length > 0;
  return !hasMoved && !hasNarrowed && !isBusy;
};

/** Something is wrong that the first-boot view does not show: the boot is over, or a node is gone. */
const hidesOutage = (state: AppState): boolean =>
  isTrouble(state.cluster.verdict) &&
  (!hasBootNews(state) || state.cluster.causes.some((cause) => detectorOf(cause).hidesInstances));

/** Changes the view if the newest facts call for it. An operator who is busy when the boot begins is left alone. */
export const followBoot = (state: AppState): AppState => {
  const { autoBoot, stack, ignored = 'text' } = state.ui;
  // A key on its way was meant for the view that goes: there `q` leads back, and in the tree it quits.
  if (autoBoot === 'open' && hidesOutage(state))
    return withUi(show(state, stack[0].view), { autoBoot: 'over', ignored });
  if (autoBoot !== 'due' || state.fleet !== undefined || !isClusterBooting(state)) return state;
  return isIdle(state)
    ? withUi(show(state, 'first-boot'), { autoBoot: 'open' })
    : withUi(state, { autoBoot: 'over' });
};

/** After a key, even a refused one, the view is the operator's own. */
export const keepView = (state: AppState): AppState =>
  state.ui.autoBoot === 'open' ? withUi(state, { autoBoot: 'over' }) : state;
