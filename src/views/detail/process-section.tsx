/** Shows the processes of a node or a service, and the traffic of a node. Both are read only while the page is open. */

import { useAppState, useSelector } from '../../hooks/use-store.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { ProcessInfo, Throughput } from '../../model/activity.ts';
import type { NodeName } from '../../model/inventory.ts';
import { formatAge, formatCpu, formatSize } from '../../model/text/durations.ts';
import { systemdName, unitsOf } from '../../model/topology/service-units.ts';
import type { Service } from '../../model/topology.ts';
import { nodesOfOpenPage, PAGE_NODES_MAX } from '../../state/subjects.ts';
import { type Columns, StaticTable } from '../parts/data-table.tsx';
import { Field, Section, useIsPreview } from '../parts/page.tsx';
import { Note } from './fields.tsx';

const PROCESSES_LISTED = 12;
const DEVICES_LISTED = 3;
const STATES: Readonly<Record<string, string>> = {
  R: 'running',
  S: 'sleeping',
  D: 'in I/O',
  I: 'idle',
  T: 'stopped',
  Z: 'zombie',
};

type ProcessRow = ProcessInfo & { readonly node: NodeName };

/** Without `service`, all processes of the node are listed. */
export const ProcessSection = ({ service }: { readonly service?: Service }) => {
  const state = useAppState();
  const nodes = nodesOfOpenPage(state);
  if (useIsPreview() || nodes.length === 0) return null;
  const rows = nodes
    .flatMap((node): readonly ProcessRow[] => {
      const activity = state.activities?.get(node);
      const units = service && unitsOf(service, state.facts.units.get(node));
      const names = units?.map(({ unit, id = unit }) => systemdName(id));
      const processes = typeof activity === 'object' ? activity.processes : [];
      return processes.filter(({ unit }) => names?.includes(unit) ?? true).map((one) => ({ ...one, node }));
    })
    .toSorted((a, b) => (b.cpu ?? 0) - (a.cpu ?? 0) || b.bytes - a.bytes);
  const problems = nodes.flatMap((node) => {
    const activity = state.activities?.get(node) ?? 'reading …';
    return typeof activity === 'string' ? `${node}: ${activity}` : [];
  });
  const columns: Columns<ProcessRow> = [
    nodes.length > 1 && { title: 'NODE', width: 'fit', maxWidth: 16, cell: ({ node }) => node },
    { title: 'PID', width: 7, align: 'right', cell: ({ pid }) => `${pid}` },
    { title: 'CPU', width: 6, align: 'right', cell: ({ cpu }) => (cpu === undefined ? '' : formatCpu(cpu)) },
    { title: 'MEMORY', width: 8, gap: 2, align: 'right', cell: ({ bytes }) => formatSize(bytes) },
    { title: 'STATE', width: 8, cell: (process) => STATES[process.state] ?? process.state },
    !service && { title: 'UNIT', width: 14, tone: 'faint', cell: ({ unit }) => unitLabel(unit) },
    { title: 'COMMAND', cell: ({ command }) => command },
  ];
  const count = rows.length > PROCESSES_LISTED ? `: the busiest ${PROCESSES_LISTED} of ${rows.length}` : '';
  const where = service && nodes.length === PAGE_NODES_MAX ? ` on the first ${PAGE_NODES_MAX} nodes` : '';
  return (
    <Section title={`Processes${where}${count}`}>
      {rows.length > 0 && <StaticTable columns={columns} items={rows.slice(0, PROCESSES_LISTED)} />}
      <Note tone="faint">{problems.join('\n') || (rows.length === 0 ? 'No process was found.' : '')}</Note>
    </Section>
  );
};

const throughputText = (devices: readonly Throughput[], [input, output]: readonly string[]): string =>
  devices
    .slice(0, DEVICES_LISTED)
    .map(
      (one) => `${one.device} ${input} ${formatSize(one.input)}/s and ${output} ${formatSize(one.output)}/s`,
    )
    .join('\n');

/** Renders nothing until the node has answered. */
export const ActivityFields = ({ node }: { readonly node: NodeName }) => {
  const activity = useSelector(({ activities }) => activities?.get(node));
  if (typeof activity !== 'object') return null;
  return (
    <>
      <Field label="uptime">{activity.uptimeMs !== undefined && formatAge(activity.uptimeMs)}</Field>
      <Field label="kernel">{activity.kernel}</Field>
      <Field label="network">{throughputText(activity.network, ['receives', 'sends'])}</Field>
      <Field label="disk I/O">{throughputText(activity.disks, ['reads', 'writes'])}</Field>
    </>
  );
};
