/**
 * Decides which tabs the detail pane below a list has, and which one is open. The pane's scope is the selected row or
 * the marked rows. A tab without content is not offered. Pure.
 */

import { isSideIssue } from '../../diagnose/rank.ts';
import { isOfPresentFinding } from '../../history/evidence-events.ts';
import { newsWindowOf } from '../../history/what-is-new.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isSshUp } from '../../model/lookup.ts';
import { hasProcesses, isUp } from '../../model/unit-state.ts';
import { displayedCluster, oncePerState } from '../derived.ts';
import { dueItemsOf } from '../due.ts';
import { newsOf } from '../news.ts';
import { withTopView } from '../outcome.ts';
import { hasQuietHeader } from '../progress-banner.ts';
import { shownHealthOf } from '../shown-health.ts';
import type { AppState, Figures, PaneTab, ResourceId } from '../state.ts';
import { isOneHost, topFrame } from '../state.ts';
import { nodeRowId, nodesOfOpenPage } from '../subjects.ts';
import { drawnSamples, withNextGraphSpan } from '../trends.ts';
import { unitVersionsOf } from '../versions.ts';
import { logOwnersIn } from './log.ts';
import type { PaneScope } from './scope.ts';
import { nodesIn, paneScopeOf } from './scope.ts';
import { hasErrors, requestRows } from './tables.ts';

/** The maximum number of nodes whose processes are read. */
export const PROCESS_NODES_MAX = 10;

/** Returns the ids of the samples to graph: that of a single node, or else those of the scope's services. */
export const trendIdsOf = ({ instances, wholeNodes }: PaneScope): readonly ResourceId[] =>
  wholeNodes.length === 1
    ? wholeNodes.map(nodeRowId)
    : [...new Set(instances.map(({ service }) => `service:${service}`))];

const hasGraphs = (state: AppState, scope: PaneScope): boolean => {
  const ids = trendIdsOf(scope);
  const isMeasured = (figures: Figures = {}): boolean =>
    (figures.cpu ?? figures.memory ?? figures.requests ?? figures.latency) !== undefined;
  return (drawnSamples(state) ?? []).some((sample) => ids.some((id) => isMeasured(sample?.get(id))));
};

const processNodes = (state: AppState, { instances, wholeNodes }: PaneScope): readonly NodeName[] => {
  const nodes =
    wholeNodes.length > 0 ? wholeNodes : nodesIn(instances.filter(({ unit }) => unit && hasProcesses(unit)));
  return state.mode.source === 'past' ? [] : nodes.filter((node) => isSshUp(state, node));
};

const hasVersions = (state: AppState, { instances, wholeNodes }: PaneScope): boolean =>
  wholeNodes.some((node) => state.versions?.get(node)) ||
  instances.some((instance) =>
    unitVersionsOf(state, instance).some((unit) => unit.package || unit.changed.length > 0),
  );

/** The tabs in their order, each with the test for its content. */
const TABS: readonly (readonly [PaneTab, (state: AppState, scope: PaneScope) => boolean])[] = [
  ['log', (state, scope) => logOwnersIn(state, scope).length > 0],
  ['requests', (state, scope) => requestRows(state, scope).length > 0],
  ['errors', hasErrors],
  ['checks', (_, { instances }) => instances.some(({ checks }) => checks.length > 0)],
  ['processes', (state, scope) => processNodes(state, scope).length > 0],
  ['graphs', hasGraphs],
  ['versions', hasVersions],
];

/** The tabs about the scope. The tab `details` shows the top of the row's page, for a node, a boot step or a problem. */
const scopeTabsOf = (state: AppState): readonly PaneTab[] => {
  const scope = paneScopeOf(state);
  const tabs = TABS.flatMap(([tab, hasContent]) => (hasContent(state, scope) ? tab : []));
  if (scope.subject === undefined) return tabs;
  const hasNoDefaultTab = tabs.length === 0 || tabs[0] === 'processes';
  const { instances } = shownHealthOf(state);
  const isHealthy =
    scope.instances.length > 0 && scope.instances.every(({ id }) => instances.get(id)?.verdict === 'ok');
  return isHealthy && scope.wholeNodes.length === 0 && !hasNoDefaultTab ? tabs : ['details', ...tabs];
};

export const NEWS_TAB = 'what is new';

/** The list belongs to the home view, which on one host is that of the units. It must do more than repeat the header. */
const hasNews = (state: AppState): boolean => {
  const { view } = topFrame(state.ui);
  return (
    (view === 'tree' || (view === 'units' && isOneHost(state))) &&
    newsOf(state).some(({ event }) => !isOfPresentFinding(event, displayedCluster(state)))
  );
};

/** Whether the day is quiet, so that the pane below the tree begins with what is due and what is new. */
export const hasOverview = (state: AppState): boolean =>
  topFrame(state.ui).view === 'tree' && hasQuietHeader(state);

/** Whether the operator has neither selected a row nor filtered, so that the pane is about the whole cluster. */
const isUntouched = ({ ui }: AppState): boolean => topFrame(ui).anchor === undefined && ui.filter.text === '';

/** The pane's tabs. The list of what is new is about the whole cluster. */
export const paneTabsOf = oncePerState((state): readonly PaneTab[] =>
  hasNews(state) || (hasOverview(state) && dueItemsOf(state).length > 0)
    ? [NEWS_TAB, ...scopeTabsOf(state)]
    : scopeTabsOf(state),
);

/** Whether the cluster has a fault or an anomaly, and the list of what is new has entries for it. */
export const hasNewsOfProblem = (state: AppState): boolean => {
  const cluster = displayedCluster(state);
  const [first] = cluster.findings;
  return (
    first !== undefined &&
    !hasQuietHeader(state) &&
    !isSideIssue(first, cluster) &&
    newsWindowOf(cluster) !== undefined &&
    hasNews(state)
  );
};

/** The log explains a boot step or a stopped unit better than its details do. */
const isExplainedByLog = ({ instances, wholeNodes }: PaneScope): boolean =>
  wholeNodes.length === 0 && (instances.length === 0 || instances.some(({ unit }) => unit && !isUp(unit)));

/** The default tab about the scope. That is never `processes`, as reading it costs the nodes time. */
export const scopeTabOf = (state: AppState): PaneTab | undefined => {
  const tabs = paneTabsOf(state);
  if (hasOverview(state) && isUntouched(state) && tabs.includes('graphs')) return 'graphs';
  if (isExplainedByLog(paneScopeOf(state)) && tabs.includes('log')) return 'log';
  return tabs.find((tab) => tab !== 'processes' && tab !== NEWS_TAB);
};

/**
 * Returns the chosen tab, or else the default. That is the list of what is new during a problem, and on a quiet day until
 * the operator selects a row.
 */
export const openTabOf = (state: AppState): PaneTab | undefined => {
  const { tab: chosenTab } = topFrame(state.ui);
  const prefersNews = isUntouched(state) || hasNewsOfProblem(state);
  const preferredTabs = [chosenTab, prefersNews ? NEWS_TAB : undefined] as const;
  return preferredTabs.find((tab) => tab && paneTabsOf(state).includes(tab)) ?? scopeTabOf(state);
};

/** Opens the next (1) or the previous tab (-1), and after the last one the first. */
export const openNextTab = (state: AppState, step: 1 | -1): AppState => {
  const tabs = paneTabsOf(state);
  return withTopView(state, { tab: tabs.at((tabs.indexOf(openTabOf(state) ?? 'log') + step) % tabs.length) });
};

/** Opens the tab of the graphs or, if they are on the screen already, switches them to their next span. */
export const openGraphsOrNextSpan = (state: AppState): AppState => {
  const { view, tab } = topFrame(state.ui);
  if (view === 'detail' || !paneTabsOf(state).includes('graphs')) return withNextGraphSpan(state);
  const opened = withTopView(state, { tab: 'graphs' });
  return (tab ?? scopeTabOf(state)) === 'graphs' ? withNextGraphSpan(opened) : opened;
};

/** The nodes whose processes the open page or the pane lists. */
export const nodesWithVisibleProcesses = (state: AppState): readonly NodeName[] => {
  const isInPane = topFrame(state.ui).tab === 'processes';
  const nodes = isInPane ? processNodes(state, paneScopeOf(state)) : nodesOfOpenPage(state);
  return nodes.slice(0, PROCESS_NODES_MAX);
};
