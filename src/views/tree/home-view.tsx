/** The home view: the tree, the hosts, log and changes below it and, in a wide terminal, a page beside it. */

import { Box } from 'ink';
import type { PropsWithChildren, ReactNode } from 'react';
import { isTrouble } from '../../history/incident/troubled-times.ts';
import { paneColumns } from '../../hooks/screen/layout.ts';
import { useSelection } from '../../hooks/use-selection.ts';
import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { useViewport } from '../../hooks/use-viewport.ts';
import type { InstanceState } from '../../model/cluster.ts';
import type { NodeName } from '../../model/inventory.ts';
import { isLinkUp } from '../../model/lookup.ts';
import { refOf } from '../../model/resource-ref.ts';
import { keyLabel } from '../../state/keys/bindings.ts';
import { needsRecording } from '../../state/keys/conditions.ts';
import { selectedRow } from '../../state/rows.ts';
import { type AppState, shown } from '../../state/state.ts';
import { SubjectPage } from '../detail/subject-page.tsx';
import { RecentEvents, recentEvents } from '../events/events-view.tsx';
import { Fleet } from '../fleet/fleet-view.tsx';
import { HourTable } from '../host-hour.tsx';
import { LogTail } from '../log-tail.tsx';
import { Panel, Region, Rule, Stack } from '../parts/boxes.tsx';
import { KeyHint } from '../parts/key-hint.tsx';
import { Preview } from '../parts/page.tsx';
import { Label } from '../parts/text.tsx';
import { Tree } from './tree.tsx';

/** With fewer rows, a pane says too little. */
const PANE_MIN_ROWS = 4;
const RECENT_MAX_ROWS = 10;
const NODES_MAX = 5;

/** The instances that the selected row is about: those of its level, service or node, or all. */
const instancesOf = (state: AppState): readonly InstanceState[] => {
  const ref = refOf(selectedRow(state));
  const { instances, levels } = shown(state).cluster;
  const level = ref?.kind === 'level' ? levels.find(({ number }) => number === ref.level) : undefined;
  return [...instances.values()].filter(({ service, node }) => {
    if (ref?.kind === 'service' || ref?.kind === 'instance') return service === ref.service;
    return ref?.kind === 'node' ? node === ref.node : (level?.services.includes(service) ?? true);
  });
};

/** The nodes to show: if there are many, the selected one and the broken ones. */
const nodesOf = (state: AppState, instances: readonly InstanceState[]): readonly NodeName[] => {
  const selected = refOf(selectedRow(state));
  const rank = ({ node, verdict }: InstanceState): number =>
    selected?.kind === 'instance' && selected.node === node ? 0 : verdict === 'ok' ? 2 : 1;
  const ranked = instances.toSorted((one, other) => rank(one) - rank(other)).map(({ node }) => node);
  const chosen = [...new Set(ranked)].slice(0, NODES_MAX);
  return state.inventory.nodes.flatMap(({ name }) => (chosen.includes(name) ? [name] : []));
};

type PaneProps = PropsWithChildren<{
  readonly title: string;
  readonly hint?: ReactNode;
  readonly rows?: number;
}>;

/** Without `rows`, it takes what is left. */
const Pane = ({ title, hint, rows, children }: PaneProps) => (
  <Stack height={rows} flexGrow={rows === undefined ? 1 : 0}>
    <Rule right={hint}>
      <Label tone="column">{title}</Label>
    </Rule>
    <Region>{children}</Region>
  </Stack>
);

const Changes = () => <RecentEvents rows={Math.min(RECENT_MAX_ROWS, useViewport().rows)} />;

/** Nothing while nothing has changed. */
export const RecentChanges = ({ rows }: { readonly rows?: number }) => {
  const state = useAppState();
  if (recentEvents(state).length === 0) return null;
  const hasBegun = isTrouble(shown(state).cluster.verdict) && needsRecording(state) === true;
  const hint = keyLabel(state, 'view-events') !== undefined && (
    <Box columnGap={2}>
      {hasBegun && <KeyHint command="beginning">how it began</KeyHint>}
      <KeyHint command="view-events">all events</KeyHint>
    </Box>
  );
  return (
    <Pane title="recent changes" hint={hint} rows={rows}>
      <Changes />
    </Pane>
  );
};

/** The log comes first, then the changes, then the hosts. Their heights depend on the free rows alone. */
const BelowTree = () => {
  const state = useAppState();
  const { rows } = useViewport();
  if (rows < PANE_MIN_ROWS) return null;
  const instances = instancesOf(state);
  const nodes = nodesOf(state, instances);
  const { facts, cluster } = shown(state);
  // Without ssh, nothing is known of a host or its logs.
  if (!nodes.some((node) => isLinkUp(shown(state), node) || facts.hosts.has(node))) return <RecentChanges />;
  const hasBoth = rows >= 2 * PANE_MIN_ROWS;
  if (!hasBoth && cluster.causes.length === 0) return <RecentChanges />;
  const hostRows = nodes.length + 2;
  const hasHosts = nodes.some((node) => facts.hosts.has(node)) && rows >= hostRows + 2.5 * PANE_MIN_ROWS;
  const changeRows = Math.min(RECENT_MAX_ROWS, Math.floor((rows - (hasHosts ? hostRows : 0)) / 2));
  // A level has no log of its own to open.
  const canOpen = refOf(selectedRow(state))?.kind !== 'level';
  return (
    <>
      {hasHosts && (
        <Stack height={hostRows}>
          <Rule />
          <HourTable nodes={nodes} />
        </Stack>
      )}
      <Pane title="last log lines" hint={canOpen && <KeyHint command="logs">all lines</KeyHint>}>
        <LogTail instances={instances.filter(({ node }) => nodes.includes(node))} />
      </Pane>
      {hasBoth && <RecentChanges rows={changeRows} />}
    </>
  );
};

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
