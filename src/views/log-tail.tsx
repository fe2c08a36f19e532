/** Shows the last log lines of several instances in the order of their times. */

import { useAppState, useSelector } from '../hooks/use-store.ts';
import { useViewport } from '../hooks/use-viewport.ts';
import type { InstanceState } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import type { AppState } from '../state/state.ts';
import { instanceLog, journalOf, logSkewMs, logTime, logTone } from './log-words.ts';
import { Stack } from './parts/boxes.tsx';
import { type Columns, StaticTable } from './parts/data-table.tsx';
import { Label, Paragraph } from './parts/text.tsx';

/** Why a node's log has no lines. */
export const MissingLog = ({ node }: { readonly node: NodeName }) => {
  const journal = useSelector((state) => journalOf(state, node));
  if (journal?.state !== 'failed') {
    return (
      <Label tone="faint">{journal?.state === 'live' ? 'No lines yet.' : 'Opening the journal …'}</Label>
    );
  }
  return (
    <>
      <Paragraph tone="degraded">{`No log: ${journal.detail}`}</Paragraph>
      {journal.remedy !== '' && <Paragraph>{journal.remedy}</Paragraph>}
    </>
  );
};

/** An instance, or a first-boot step in the place of its service. */
type LogSource = Pick<InstanceState, 'id' | 'service' | 'node' | 'unit'>;

/** The newest line is the last. The times are those of this host's clock. */
const lastLines = (state: AppState, instances: readonly LogSource[], count: number) =>
  instances
    .flatMap((instance) => {
      const skewMs = logSkewMs(state, instance.node);
      return instanceLog(state, instance)
        .slice(-count)
        .map((line) => ({ instance, line, atMs: line.atMs - skewMs }));
    })
    .toSorted((one, other) => one.atMs - other.atMs)
    .slice(-count);

type Props = {
  readonly instances: readonly LogSource[];
  /** The most lines to show; by default as many as fill the viewport. */
  readonly rows?: number;
};

/** Without lines, it says why the first instance has none. */
export const LogTail = ({ instances, rows }: Props) => {
  const state = useAppState();
  const viewport = useViewport();
  const lines = lastLines(state, instances, rows ?? viewport.rows);
  const [first] = instances;
  // What all lines have in common stands in the title.
  const differs = (key: 'node' | 'service'): boolean => instances.some((one) => one[key] !== first?.[key]);
  const source = differs('service') ? (differs('node') ? 'id' : 'service') : 'node';
  const columns: Columns<(typeof lines)[number]> = [
    { width: 'fit', gap: 2, align: 'right', tone: 'faint', cell: (one) => logTime(state, one) },
    { width: 'fit', gap: 2, tone: 'faint', cell: ({ instance }) => instance[source] },
    { tone: ({ line }) => logTone(line), cell: ({ line }) => line.text },
  ];
  return (
    <Stack paddingX={1}>
      {lines.length === 0 && first && <MissingLog node={first.node} />}
      <StaticTable columns={columns} items={lines} indent={0} />
    </Stack>
  );
};
