/** Renders what a node's own system reports: its disks, its memory, its load, and failed units outside of the topology. */
import { disksOf, isSilent } from '../../core/facts/host-samples.ts';
import type { HostFacts } from '../../core/model/host.ts';
import type { NodeName } from '../../core/model/inventory.ts';
import { clockHereText, HANG_REMEDY, hostFaultText, SILENT } from '../../core/reason/host-text.ts';
import { formatAge, plural } from '../../core/text/durations.ts';
import { type AppState, shown } from '../../store/state.ts';
import { FRESH_MS } from '../old-host-hour.ts';
import type { Line } from '../paint.ts';
import { labelled, labelledItems, section } from './page.ts';

const KIB_PER_GIB = 1024 ** 2;
/** Below this share of time, waiting is normal. */
const PRESSURE_PERCENT = 10;
const DISKS_MAX = 6;
const SET_CLOCK = 'see why its time is not synchronised: timedatectl status';

/** "5.7 of 7.7 GiB free" */
const freeText = (free: number, total: number): string =>
  `${(free / KIB_PER_GIB).toFixed(1)} of ${(total / KIB_PER_GIB).toFixed(1)} GiB free`;

const pressureText = ({ pressure = {} }: HostFacts): string =>
  Object.entries(pressure)
    .filter(([, percent]) => percent >= PRESSURE_PERCENT)
    .map(([what, percent]) => `${what} ${Math.round(percent)} % of the time`)
    .join(', ');

export const hostSection = (state: AppState, node: NodeName, columns: number): readonly Line[] => {
  const { facts, cluster, nowMs } = shown(state);
  const host = facts.hosts.get(node)?.now;
  if (host === undefined) return [];
  const { memoryKib, swapKib, load, clockMs = 0, softReboots = 0, failedUnits = [] } = host;
  const own = new Set(facts.units.get(node)?.units.map(({ unit }) => unit));
  const ageMs = nowMs - host.atMs;
  const faults = cluster.nodes.get(node)?.hostFaults ?? [];
  const isClockWrong = faults.some(({ kind }) => kind === 'clock');
  return [
    ...section(ageMs > FRESH_MS ? `Host, ${formatAge(ageMs)} ago` : 'Host'),
    ...(isSilent(host) ? labelled('note', `${SILENT.words}; ${SILENT.remedy}`, columns, 'degraded') : []),
    ...faults.flatMap((fault) => labelled('problem', hostFaultText(fault), columns, 'down')),
    ...labelled('repair', isClockWrong ? SET_CLOCK : '', columns, 'strong'),
    ...labelled(
      'repair',
      faults.some(({ kind }) => kind === 'hanging') ? HANG_REMEDY : '',
      columns,
      'strong',
    ),
    ...labelledItems(
      'disks',
      disksOf(host)
        .slice(0, DISKS_MAX)
        .map(({ mounts, freeKib, sizeKib }) => `${mounts[0]} ${freeText(freeKib, sizeKib)}`),
      columns,
    ),
    ...labelled(
      'memory',
      memoryKib === undefined ? '' : freeText(memoryKib.available, memoryKib.total),
      columns,
    ),
    ...labelled(
      'swap',
      swapKib === undefined || swapKib.total === 0 ? '' : freeText(swapKib.free, swapKib.total),
      columns,
    ),
    ...labelled('load', load === undefined ? '' : String(load), columns),
    ...labelled('waits for', pressureText(host), columns, 'degraded'),
    ...labelled('clock', clockHereText(clockMs), columns),
    ...labelled('boot', softReboots === 0 ? '' : `${plural(softReboots, 'soft reboot')} since then`, columns),
    ...labelledItems(
      'also failed',
      failedUnits.filter((unit) => !own.has(unit)),
      columns,
      'degraded',
    ),
  ];
};
