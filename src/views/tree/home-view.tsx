/** The home view: the tree and, where there is room, panes with curves, the log, a page, timers, changes and nodes. */

import { Box } from 'ink';
import { isTrouble } from '../../history/incident/troubled-times.ts';
import { PANES_FROM_ROWS, paneColumns } from '../../hooks/screen/layout.ts';
import { useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { InstanceState } from '../../model/cluster.ts';
import { instanceId } from '../../model/inventory.ts';
import { isLinkUp, unitOn } from '../../model/lookup.ts';
import { type ResourceRef, refOf } from '../../model/resource-ref.ts';
import { stepByName } from '../../model/topology/graph.ts';
import { oncePerState } from '../../state/derived.ts';
import { needsRecording } from '../../state/keys/conditions.ts';
import { selectedRow, treeRowsOf } from '../../state/rows.ts';
import { type AppState, shown } from '../../state/state.ts';
import { drawnSamples, trendOf } from '../../state/trends.ts';
import { nextTimersOf } from '../../state/units.ts';
import { CURVE_SPAN, Curves, serviceCharts } from '../curves.tsx';
import { PagePane } from '../detail/subject-page.tsx';
import { Fleet } from '../fleet/fleet-view.tsx';
import { LogTail } from '../log-tail.tsx';
import { instanceLog, journalOf } from '../log-words.ts';
import { Area } from '../parts/boxes.tsx';
import { KeyHint } from '../parts/key-hint.tsx';
import { FRAME, Pane } from '../parts/panes.tsx';
import { listRows, lowerRows, TOP_ROWS } from './home-layout.ts';
import { NextTimers, NodeBars, RecentChanges, recentChangesOf } from './home-lists.tsx';
import { Tree } from './tree.tsx';

/** From this width on, the page is always there. Below it, a healthy tree needs the width for its curves. */
const PAGE_FROM_COLUMNS = 180;
/** Where the tree leaves fewer rows than these, the page stands beside it. */
const PANE_ROWS = 7;
/** The log pane merges the logs of at most this many nodes. */
const NODES_MAX = 5;

/** The instances that a row is about: those of its level, service or node, or all. */
const instancesOf = (state: AppState, ref: ResourceRef | undefined): readonly InstanceState[] => {
  const { instances, levels } = shown(state).cluster;
  const level = ref?.kind === 'level' ? levels.find(({ number }) => number === ref.level) : undefined;
  return [...instances.values()].filter(({ service, node }) => {
    if (ref?.kind === 'service' || ref?.kind === 'instance') return service === ref.service;
    return ref?.kind === 'node' ? node === ref.node : (level?.services.includes(service) ?? true);
  });
};

const nameOf = (ref: ResourceRef | undefined): string => {
  if (ref?.kind === 'service' || ref?.kind === 'instance') return ref.service;
  return ref?.kind === 'level' ? `level ${ref.level}` : ref?.kind === 'node' ? ref.node : 'all services';
};

/** The log of the selected row, the selected and the broken nodes first. A healthy row without lines gets all logs. */
const logOf = oncePerState((state) => {
  const ref = refOf(selectedRow(state));
  const hint = <KeyHint command="logs">all lines</KeyHint>;
  if (ref?.kind === 'step') {
    const { step: service, node } = ref;
    const unit = unitOn(shown(state), node, stepByName(state.topology, service)?.unit ?? '');
    return {
      title: `log of ${service}`,
      instances: [{ id: instanceId(service, node), service, node, unit }],
      hint,
    };
  }
  const hasLog = (one: InstanceState): boolean =>
    instanceLog(state, one).length > 0 ||
    (isLinkUp(shown(state), one.node) &&
      (isTrouble(one.verdict) || journalOf(state, one.node)?.state === 'failed'));
  const own = instancesOf(state, ref).filter(hasLog);
  const all = own.length > 0 ? own : instancesOf(state, undefined).filter(hasLog);
  const rank = ({ node, verdict }: InstanceState): number =>
    ref?.kind === 'instance' && ref.node === node ? 0 : verdict === 'ok' ? 2 : 1;
  const nodes = [...new Set(all.toSorted((one, other) => rank(one) - rank(other)).map(({ node }) => node))];
  return {
    title: `log of ${nameOf(own.length > 0 ? ref : undefined)}${nodes.length > NODES_MAX ? ` on ${NODES_MAX} nodes` : ''}`,
    instances: all.filter(({ node }) => nodes.slice(0, NODES_MAX).includes(node)),
    hint: own.length > 0 && ref?.kind !== 'level' && hint,
  };
});

/** The curves of the selected service or level on all nodes; if it has none, those of all services. */
const curvesOf = oncePerState((state) => {
  const curvesFor = (ref: ResourceRef | undefined) => {
    const services = [...new Set(instancesOf(state, ref).map(({ service }) => `service:${service}`))];
    const charts = serviceCharts(trendOf(drawnSamples(state), services));
    return { title: `${nameOf(ref)}, ${CURVE_SPAN}`, charts };
  };
  const ref = refOf(selectedRow(state));
  const own = curvesFor(ref?.kind === 'node' ? undefined : ref);
  return own.charts.length > 0 ? own : curvesFor(undefined);
});

const isOutage = (state: AppState): boolean =>
  shown(state).cluster.causes.length > 0 || isTrouble(shown(state).cluster.headline.verdict);

/** The line counts of the lists of nodes, changes and timers. In an outage, the page gets the timers' rows. */
const listLinesOf = oncePerState((state): readonly [number, number, number] => [
  shown(state).facts.hosts.size && state.inventory.nodes.length + 1,
  recentChangesOf(state).length,
  isOutage(state) ? 0 : nextTimersOf(state).length,
]);

const Lists = ({ rows, isFilled }: { readonly rows: number; readonly isFilled: boolean }) => {
  const lines = useSelector(listLinesOf);
  const canShowBeginning = useSelector(
    (state) => isTrouble(shown(state).cluster.verdict) && needsRecording(state) === true,
  );
  const hint = canShowBeginning && <KeyHint command="beginning">how it began</KeyHint>;
  const [nodes = 0, changes = 0, timers = 0] = listRows(rows, lines, isFilled);
  const [listed, all] = [nodes - FRAME - 1, lines[0] - 1];
  return (
    <>
      <Pane title="next timers" rows={timers}>
        <NextTimers />
      </Pane>
      <Pane title="recent changes" rows={changes} hint={hint}>
        <RecentChanges lines={changes - FRAME} />
      </Pane>
      <Pane title={listed < all ? `nodes: the worst ${listed} of ${all}` : 'nodes'} rows={nodes}>
        <NodeBars />
      </Pane>
    </>
  );
};

const Panes = () => {
  const { columns, rows } = useViewport();
  const selected = useSelector(selectedRow);
  const isTroubled = useSelector(isOutage);
  const log = useSelector(logOf);
  const { title, charts } = useSelector(curvesOf);
  const lines = useSelector(listLinesOf);
  // Unlike the viewport, `bodyRows` does not shrink when a dialog opens.
  const bodyRows = useSelector(({ ui }) => ui.bodyRows);
  // A filter must not move the panes with every letter.
  const treeRows = useSelector((state) =>
    Math.max(treeRowsOf(state).length, state.ui.filter.text ? TOP_ROWS - FRAME : 3),
  );
  const sideColumns = paneColumns(columns);
  // The tree comes first: neither its frame nor a pane takes a row that it needs.
  const isFramed = bodyRows >= PANES_FROM_ROWS && rows > treeRows + FRAME;
  const free = Math.max(0, rows - treeRows - 1 - (isFramed ? FRAME : 0));
  // Without a column of their own, the lists stand below the log.
  const listSpace = sideColumns === 0 && free > TOP_ROWS ? Math.floor(free * 0.45) : 0;
  const lists = listRows(listSpace, lines, false).reduce((sum, one) => sum + one);
  const lower = lowerRows(rows - lists, free - lists, charts.length > 0, log.instances.length > 0);
  const below = lower.curves + lower.log;
  const isLong = bodyRows < treeRows + FRAME + PANE_ROWS;
  const hasPage = sideColumns > 0 && (isTroubled || columns >= PAGE_FROM_COLUMNS || isLong);
  const page = Math.max(TOP_ROWS, Math.ceil(rows * (isTroubled ? 0.6 : 0.45)));
  const listColumns = !hasPage && lines.some(Boolean) ? sideColumns : 0;
  const pageLists = listRows(rows - page, lines, false).reduce((sum, one) => sum + one);
  const top = rows - below - lists;
  return (
    <Box height={rows}>
      <Area columns={hasPage ? columns - sideColumns : columns}>
        {isFramed ? (
          <Pane title="services" rows={top}>
            <Tree />
          </Pane>
        ) : (
          <Area rows={top}>
            <Tree />
          </Area>
        )}
        <Box flexShrink={0}>
          <Area columns={columns - (hasPage ? sideColumns : listColumns)} rows={below}>
            <Pane title={title} rows={lower.curves}>
              <Curves charts={charts} tone={isTroubled ? 'faint' : 'ok'} />
            </Pane>
            <Pane title={log.title} rows={lower.log} hint={log.hint}>
              <LogTail instances={log.instances} />
            </Pane>
          </Area>
          <Area columns={listColumns} rows={below}>
            <Lists rows={below} isFilled />
          </Area>
        </Box>
        <Lists rows={lists} isFilled />
      </Area>
      <Area columns={hasPage ? sideColumns : 0}>
        <PagePane id={selected} rows={rows - pageLists} />
        <Lists rows={rows - page} isFilled={false} />
      </Area>
    </Box>
  );
};

export const HomeView = () => {
  const isEmpty = useSelector(({ topology }) => topology.services.length === 0);
  if (useSelector(({ fleet }) => fleet !== undefined)) return <Fleet />;
  return isEmpty ? <Tree /> : <Panes />;
};
