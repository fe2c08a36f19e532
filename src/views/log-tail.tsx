/** Shows the end of a log within another view: its last lines, remarks on them, or why there are none. */

import { useAppState, useSelector } from '../hooks/use-store.ts';
import { useViewport } from '../hooks/use-viewport.ts';
import { createEchoFilter } from '../logs/own-requests.ts';
import { readableText } from '../logs/text.ts';
import type { InstanceState } from '../model/cluster.ts';
import type { NodeName } from '../model/inventory.ts';
import type { LogLine } from '../model/observation.ts';
import { Note } from './detail/fields.tsx';
import { instanceLog, journalOf, type LogNote, logSkewMs, logTime, logTone } from './log-words.ts';
import { Stack } from './parts/boxes.tsx';
import { type Columns, StaticTable } from './parts/data-table.tsx';
import { Field } from './parts/page.tsx';
import { width } from './text.ts';

export const MissingLog = ({ node }: { readonly node: NodeName }) => {
  const journal = useSelector((state) => journalOf(state, node));
  if (journal?.state !== 'failed')
    return <Note tone="faint">{journal?.state === 'live' ? 'No lines yet.' : 'Opening the journal …'}</Note>;
  return (
    <>
      <Note tone="degraded">{`No log: ${journal.detail}`}</Note>
      <Note>{journal.remedy}</Note>
    </>
  );
};

/** A remark on a node's log, such as that its clock is off. */
export const LogRemark = ({ about, words, tone }: LogNote) => (
  <Field label={about} labelWidth={width(about) + 2} labelTone="strong" tone={tone}>
    {words}
  </Field>
);

/** A log line, and where it is from if that differs among the lines. */
type SourcedLine = LogLine & { readonly source?: string };

/** One row for each line: its time, its source and its clipped text. */
export const LogLines = ({ lines }: { readonly lines: readonly SourcedLine[] }) => {
  const state = useAppState();
  const columns: Columns<SourcedLine> = [
    { width: 'fit', gap: 2, align: 'right', tone: 'faint', cell: (line) => logTime(state, line) },
    lines.some(({ source }) => source) && {
      width: 'fit',
      gap: 2,
      tone: 'faint',
      cell: ({ source }) => source,
    },
    { tone: logTone, cell: readableText },
  ];
  return <StaticTable columns={columns} items={lines} />;
};

/** An instance, or a first-boot step in the place of its service. */
type LogSource = Pick<InstanceState, 'id' | 'service' | 'node' | 'unit'>;

type Props = { readonly instances: readonly LogSource[] };

/**
 * Merges the instances' last log lines, oldest first, with times on this host's clock. Explains an empty log. The
 * rejections of plasmatop's own requests are left out; the log view has them.
 */
export const LogTail = ({ instances }: Props) => {
  const state = useAppState();
  const count = useViewport().rows;
  const [first] = instances;
  // The source column omits what all lines have in common, because the title has that.
  const differs = (key: 'node' | 'service'): boolean => instances.some((one) => one[key] !== first?.[key]);
  const sourceKey = differs('service') ? (differs('node') ? 'id' : 'service') : 'node';
  const lines = instances
    .flatMap((instance) => {
      const skewMs = logSkewMs(state, instance.node);
      return createEchoFilter()(instanceLog(state, instance))
        .slice(-count)
        .map((line) => ({ ...line, source: instance[sourceKey], atMs: line.atMs - skewMs }));
    })
    .toSorted((one, other) => one.atMs - other.atMs)
    .slice(-count);
  return (
    <Stack paddingRight={1}>
      {lines.length === 0 && first && <MissingLog node={first.node} />}
      <LogLines lines={lines} />
    </Stack>
  );
};
