/** Shows the end of a log within another view: its last lines, notes on them, or why there are none. */

import { useAppState, useSelector } from '../hooks/use-store.ts';
import { useViewport } from '../hooks/use-viewport.ts';
import { shownText } from '../logs/shown-line.ts';
import type { NodeName } from '../model/inventory.ts';
import type { LogLine } from '../model/observation.ts';
import { parseResourceRef } from '../model/resource-ref.ts';
import { listNodes } from '../model/text/name-lists.ts';
import { serviceByName } from '../model/topology/graph.ts';
import { condensedLog, instanceLog, journalOf, LOG_NODES_MAX, logOwnersIn } from '../state/pane/log.ts';
import { nodesIn } from '../state/pane/scope.ts';
import { Note } from './detail/fields.tsx';
import { type LogNote, logSkewMs, logTime, logTone } from './log-format.ts';
import type { ScopeProps } from './pane/fitted-table.tsx';
import { Row, Stack } from './parts/boxes.tsx';
import { type Columns, StaticTable } from './parts/data-table.tsx';
import { KeyHint } from './parts/key-hint.tsx';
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

/** A note on a node's log, such as that its clock is off. */
export const LogNoteField = ({ subject, message, tone }: LogNote) => (
  <Field label={subject} labelWidth={width(subject) + 2} labelTone="strong" tone={tone}>
    {message}
  </Field>
);

/** A log line, and where it is from if that differs among the lines. */
type SourcedLine = LogLine & { readonly source?: string; readonly isTrace?: boolean };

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
    { tone: logTone, cell: (line) => `${shownText(line)}${line.isTrace ? ' (stack trace folded)' : ''}` },
  ];
  return <StaticTable columns={columns} items={lines} />;
};

const HINT_FROM_ROWS = 8;

/** Chooses the field for the source column. It omits what all instances have in common, because the title has that. */
const sourceKeyFor = (
  instances: readonly Record<'node' | 'service', string>[],
): 'node' | 'service' | 'id' => {
  const differs = (key: 'node' | 'service'): boolean =>
    instances.some((instance) => instance[key] !== instances[0]?.[key]);
  if (!differs('service')) return 'node';
  return differs('node') ? 'id' : 'service';
};

/**
 * Merges the instances' last log lines, oldest first, with times on this host's clock. Explains an empty log.
 * The log view also has log files, health checks, whole stack traces and the addresses of clients.
 */
export const LogTail = ({ scope }: ScopeProps) => {
  const state = useAppState();
  const instances = logOwnersIn(state, scope);
  const { rows } = useViewport();
  const hasHint =
    rows >= HINT_FROM_ROWS &&
    state.mode.source !== 'past' &&
    parseResourceRef(scope.subject)?.kind !== 'level';
  const lineCount = rows - Number(hasHint);
  const nodeLimitText =
    nodesIn(scope.instances).length > LOG_NODES_MAX ? ` of more than ${LOG_NODES_MAX} nodes` : '';
  // The busy log of another service may have crowded a node's lines out of the few that were read at the start.
  const omittedNodes = nodesIn(scope.instances).filter((node) => !instances.some((one) => one.node === node));
  const omissionText = omittedNodes.length > 0 ? `, including that of ${listNodes(omittedNodes)}` : '';
  const [firstInstance] = instances;
  const sourceKey = sourceKeyFor(instances);
  const lines = instances
    .flatMap((instance) => {
      const skewMs = logSkewMs(state, instance.node);
      return condensedLog(instanceLog(state, instance), serviceByName(state.topology, instance.service))
        .slice(-lineCount)
        .map((line) => ({ ...line, source: instance[sourceKey], atMs: line.atMs - skewMs }));
    })
    .toSorted((one, other) => one.atMs - other.atMs)
    .slice(-lineCount);
  return (
    <Stack paddingRight={1}>
      {lines.length === 0 &&
        firstInstance &&
        (instanceLog(state, firstInstance).length > 0 ? (
          <Note tone="faint">The newest lines all look like health checks.</Note>
        ) : (
          <MissingLog node={firstInstance.node} />
        ))}
      <LogLines lines={lines} />
      {hasHint && (
        <Row paddingLeft={1}>
          <KeyHint command="logs">{`opens the whole log${nodeLimitText || omissionText}.`}</KeyHint>
        </Row>
      )}
    </Stack>
  );
};
