/**
 * Collects what holds back the processes of a suspect unit: a limit of its control group, a file lock, or a signal. No
 * command needs rights, and none is sent while nothing is slow. The files are those of the kernel's cgroup-v2.rst.
 */

import { cgroupsOf } from '../../analyse/limits.ts';
import { pause } from '../../lib/pause.ts';
import type { LimitReading } from '../../model/measurement-schema.ts';
import type { UnitName } from '../../model/topology.ts';
import { isUp } from '../../model/unit-state.ts';
import { defineCollector } from '../collect/collector.ts';
import { type Lines, linesOf } from '../collect/parts.ts';
import type { NodeShell } from '../collect/shell.ts';
import { unitOfCgroup } from '../sockets/sockets.ts';
import { isTracing } from '../trace.ts';

export const LIMIT_PARTS = {
  processes: [['ps', '-e', '-ww', '-o', 'pid,stat,cgroup']],
  locks: [['cat', '/proc/locks']],
};

const CGROUP_ROOT = '/sys/fs/cgroup';
const CGROUP_FILES = [
  ...['cpu.stat', 'cpu.max', 'memory.events', 'memory.high', 'memory.pressure'],
  ...['pids.events', 'pids.max', 'io.pressure', 'cgroup.events'],
];
const MAX_UNITS = 12;
/** The time between the first two readings, which the rise of a counter needs, ms. */
const SAMPLE_MS = 1500;

/** Parses `812 Ssl 0::/system.slice/nginx.service`. Hosts with cgroup v1 list further hierarchies before that one. */
export const parseProcessGroups = (lines: Lines): LimitReading['processes'] =>
  lines.flatMap((line) => {
    const [pid = '', state = '', groups = ''] = line.slice(0, 2000).trim().split(/ +/u);
    const cgroup = /(?:0::|name=systemd:)(\/[\w@:./\\-]{1,300})$/u.exec(groups)?.[1] ?? '';
    const unit = unitOfCgroup(cgroup);
    return unit && /^\d{1,9}$/u.test(pid) && !cgroup.includes('..')
      ? { pid: Number(pid), state, cgroup, unit }
      : [];
  });

export const cgroupCommand = (cgroups: readonly string[]): readonly string[] => [
  ...['grep', '-s', '-e', '.', '--'],
  ...cgroups.flatMap((cgroup) => CGROUP_FILES.map((file) => `${CGROUP_ROOT}${cgroup}/${file}`)),
];

/** Parses the output of `cgroupCommand`, without the accumulated times and the long-term averages. */
export const parseCgroupFiles = (lines: Lines): LimitReading['files'] => {
  const byPath = Map.groupBy(
    lines.filter((line) => !line.includes('_usec ')),
    (line) => line.slice(CGROUP_ROOT.length, line.lastIndexOf(':')),
  );
  const contentOf = (line: string): string =>
    line
      .slice(line.lastIndexOf(':') + 1)
      .slice(0, 100)
      .replace(/ avg60=.*/u, '');
  return new Map([...byPath].map(([path, fileLines]) => [path, fileLines.map(contentOf)]));
};

const takeReading = async (
  shell: NodeShell,
  units: readonly UnitName[],
): Promise<LimitReading | undefined> => {
  const { status, parts } = await shell.parts(LIMIT_PARTS);
  if (status !== 'complete') return undefined;
  const processes = parseProcessGroups(parts.processes);
  const cgroups = [...new Set(units.slice(0, MAX_UNITS).flatMap((unit) => cgroupsOf(unit, processes)))];
  const result = cgroups.length > 0 ? await shell.run(cgroupCommand(cgroups)) : undefined;
  if (result?.ok && result.stdout === '' && result.stderr === '')
    shell.reportBlindSpot({
      why: 'the node has no cgroup v2',
      remedy: 'boot it with the unified cgroup hierarchy',
    });
  return { processes, locks: parts.locks, files: parseCgroupFiles(linesOf(result?.ok ? result.stdout : '')) };
};

export const limitsCollector = defineCollector({
  name: 'limits',
  blindSpot: { subject: 'the limits and locks of slow units' },
  everyMs: 4000,
  maySlowDown: (_, { analysis }) => analysis.limits.last === undefined && !isTracing(),
  dueAt: ['fault'],
  limits: { maxBytes: 1024 ** 2, isShared: true },
  read: async ({ shell, clock, cluster, node, focus, snapshot, analysis, analyse }) => {
    const tracedUnits = isTracing() ? (snapshot?.units ?? []).filter(isUp).map(({ unit }) => unit) : [];
    const units = [...new Set([...(focus?.suspectUnits() ?? []), ...tracedUnits])];
    if (units.length === 0 && !cluster?.facts.limits.has(node.name)) return undefined;
    const measure = async () => {
      const reading = units.length > 0 ? await takeReading(shell, units) : undefined;
      // The analysis outlasts a change of the configuration, so a cancelled run must not erase its last reading.
      if (shell.signal.aborted) return undefined;
      return analyse({ kind: 'limits', atMs: clock.now(), reading }).limits;
    };
    const hasEarlierReading = analysis.limits.last !== undefined;
    const limits = await measure();
    if (hasEarlierReading || analysis.limits.last === undefined) return limits;
    await pause(SAMPLE_MS, shell.signal);
    return measure();
  },
});
