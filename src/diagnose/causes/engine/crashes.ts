/** Takes the series of crashes from systemd, which counts them even if no poll sees them. Pure. */

import { instanceSubject } from '../../../model/cause.ts';
import type { InstanceState, JudgedCluster } from '../../../model/cluster.ts';
import { logLinesOn } from '../../../model/lookup.ts';
import type { CrashSeries, LogLine } from '../../../model/observation.ts';
import { APART_MS, BOOT_MS, everyMsOf, type FaultSeries, quietMsOf } from '../../../model/series.ts';
import { elapsedOnNode, isCrashing, RESTARTS_TO_LOOP } from '../../../model/unit.ts';
import { ourTimeAt } from '../../facts/node-clock.ts';
import { failedText } from '../../reasons/units.ts';

/** A series that is older than the first snapshot, with the times and the result that the journal remembers. */
const withJournal = (crashes: CrashSeries, lines: readonly LogLine[]): CrashSeries => {
  const ends = lines.flatMap(({ from, text, atMs }) => {
    const result = from === 'systemd' ? /Failed with result '([a-z-]{1,20})'/u.exec(text)?.[1] : undefined;
    return result === undefined ? [] : [{ atMs, result }];
  });
  const last = ends.at(-1);
  if (last === undefined || crashes.firstMs !== undefined) return crashes;
  const end = crashes.end ?? { result: last.result };
  const run = ends.slice(ends.findLastIndex(({ atMs }, at) => atMs - (ends[at - 1]?.atMs ?? 0) > APART_MS));
  // The earlier crashes may only be missing from the last lines.
  if (run.length === 1 && last.atMs - (lines[0]?.atMs ?? 0) <= APART_MS) return { ...crashes, end };
  return { ...crashes, end, count: run.length, firstMs: crashes.lastMs - last.atMs + (run[0]?.atMs ?? 0) };
};

const crashesOf = ({ node, unit }: InstanceState, cluster: JudgedCluster) => {
  const snapshot = cluster.facts.units.get(node);
  if (unit?.crashes === undefined || snapshot === undefined) return undefined;
  const crashes = withJournal(unit.crashes, logLinesOn(cluster, node, unit.unit));
  const upMs = elapsedOnNode(snapshot, unit.activeEnterMs, cluster.atMs) ?? 0;
  const isOver =
    !isCrashing(unit) && (crashes.lastMs < BOOT_MS || upMs >= quietMsOf(everyMsOf(crashes) ?? crashes.gapMs));
  const clock = cluster.facts.clocks.get(node) ?? [];
  const notedMs = ourTimeAt(clock, crashes.lastMs);
  if (crashes.count < RESTARTS_TO_LOOP || isOver || notedMs === undefined) return undefined;
  const lastMs = Math.min(notedMs, cluster.atMs);
  // In whole seconds, so that the cause stays the same from one reading of the node's clock to the next.
  const whole = (ms: number): number => Math.floor(ms / 1000) * 1000;
  const firstMs = crashes.firstMs && whole(lastMs) - whole(crashes.lastMs - crashes.firstMs);
  return { count: crashes.count, firstMs, lastMs: whole(lastMs), end: crashes.end ?? { result: '' } };
};

/** One series for each service that keeps crashing, with the numbers of the instance that crashed last. */
export const crashSeries = (cluster: JudgedCluster): readonly FaultSeries[] => {
  const crashed = [];
  for (const instance of cluster.instances.values()) {
    const crashes = instance.unit?.crashes && crashesOf(instance, cluster);
    if (crashes !== undefined) crashed.push({ instance, ...crashes });
  }
  return [...Map.groupBy(crashed, ({ instance }) => instance.service)].map(([service, all]) => {
    const { count, firstMs, lastMs, end } = all.reduce((one, other) =>
      other.lastMs > one.lastMs ? other : one,
    );
    return {
      kind: 'failed',
      subjects: all.map(({ instance }) => instanceSubject(instance)),
      nodes: all.map(({ instance }) => instance.node),
      services: [service],
      why: failedText({ kind: 'failed', state: 'crashing', end, restarts: 0 }),
      count,
      firstMs,
      lastMs,
    };
  });
};
