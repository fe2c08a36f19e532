/** Shows what a node's own system reports: its disks, its memory, its load, and failed units outside of the topology. */
import { disksOf, isSilent } from '../../diagnose/facts/host-samples.ts';
import { clockHereText, HANG_REMEDY, hostFaultText, SILENT } from '../../diagnose/reasons/host-text.ts';
import { useAppState } from '../../hooks/use-store.ts';
import type { HostFacts } from '../../model/host.ts';
import type { NodeName } from '../../model/inventory.ts';
import { formatAge, plural } from '../../model/text/durations.ts';
import { shown } from '../../state/state.ts';
import { FRESH_MS } from '../host-measures.ts';
import { Field, Section } from '../parts/page.tsx';
import { ItemsField } from './fields.tsx';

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

export const HostSection = ({ node }: { readonly node: NodeName }) => {
  const { facts, cluster, nowMs } = shown(useAppState());
  const host = facts.hosts.get(node)?.now;
  if (host === undefined) return null;
  const { memoryKib, swapKib, load, clockMs = 0, softReboots = 0, failedUnits = [] } = host;
  const watched = new Set(facts.units.get(node)?.units.map(({ unit }) => unit));
  const ageMs = nowMs - host.atMs;
  const faults = cluster.nodes.get(node)?.hostFaults ?? [];
  const disks = disksOf(host).slice(0, DISKS_MAX);
  return (
    <Section title={ageMs > FRESH_MS ? `Host, ${formatAge(ageMs)} ago` : 'Host'}>
      <Field label="note" tone="degraded">
        {isSilent(host) && `${SILENT.words}; ${SILENT.remedy}`}
      </Field>
      <Field label="problem" tone="down">
        {faults.map((fault) => hostFaultText(fault)).join('\n')}
      </Field>
      <Field label="repair" tone="strong">
        {faults.some(({ kind }) => kind === 'clock') && SET_CLOCK}
      </Field>
      <Field label="repair" tone="strong">
        {faults.some(({ kind }) => kind === 'hanging') && HANG_REMEDY}
      </Field>
      <ItemsField
        label="disks"
        items={disks.map(({ mounts, freeKib, sizeKib }) => `${mounts[0]} ${freeText(freeKib, sizeKib)}`)}
      />
      <Field label="memory">{memoryKib && freeText(memoryKib.available, memoryKib.total)}</Field>
      <Field label="swap">{swapKib && swapKib.total > 0 && freeText(swapKib.free, swapKib.total)}</Field>
      <Field label="load">{load?.toString()}</Field>
      <Field label="waits for" tone="degraded">
        {pressureText(host)}
      </Field>
      <Field label="clock">{clockHereText(clockMs)}</Field>
      <Field label="boot">{softReboots > 0 && `${plural(softReboots, 'soft reboot')} since then`}</Field>
      <ItemsField
        label="also failed"
        items={failedUnits.filter((unit) => !watched.has(unit))}
        tone="degraded"
      />
    </Section>
  );
};
