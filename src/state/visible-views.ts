/** Decides which views have a tab. The keys of the others still work, and their views say why they are empty. */

import { isBootOver } from '../model/unit.ts';
import { MAIN_VIEWS, type MainView } from './main-views.ts';
import { type AppState, type Shown, shown } from './state.ts';

/** A node boots, or one of its first-boot steps is not done. A step that an outage has taken along is no news. */
export const hasBootNews = ({ facts, cluster }: Shown): boolean => {
  return (
    [...facts.units.values()].some((snapshot) => !isBootOver(snapshot)) ||
    [...cluster.nodes.values()].some(({ steps }) => steps.some(({ state }) => state !== 'held'))
  );
};

const hasContent = (state: AppState, view: MainView): boolean => {
  const { capabilities, flow } = state.topology;
  if (view === 'impact') return capabilities.length + flow.length > 0;
  // The summary of a boot that was watched stays.
  return view !== 'first-boot' || state.ui.autoBoot !== 'due' || hasBootNews(shown(state));
};

/** The views that have something to say, and the one that is open, in the order of their keys. */
export const visibleViews = (state: AppState): readonly MainView[] =>
  MAIN_VIEWS.filter((view) => hasContent(state, view) || state.ui.stack.some((frame) => frame.view === view));
