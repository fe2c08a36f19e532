/** Collects the list of all units and timers of a node, with their CPU and memory usage. No rights are needed. */

import { wasExitAccepted } from '../../model/exit-status.ts';
import { sanitiseLine, sanitiseMessage } from '../../model/text/sanitise.ts';
import { isUnitName } from '../../model/topology/unit-name.ts';
import type { LastRun, ListedUnit, UnitList } from '../../model/unit-list.ts';
import {
  CLD_EXITED,
  hasFailed,
  hasProcesses,
  isActivating,
  isInactive,
  isMissing,
  isRunning,
} from '../../model/unit-state.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { type Lines, linesOf } from '../collect/parts.ts';
import { FROM_DISK } from '../collect/read-file.ts';
import { type NodeProcess, readProcesses } from '../processes/table.ts';
import { instancesCommand } from './instances.ts';
import {
  count,
  type Fields,
  microsecondsAsMs,
  nanosecondsAsMs,
  parseBlocks,
  parseFields,
  positive,
  propertyList,
  raw,
  spanMs,
} from './properties.ts';

/** Units of other kinds, such as devices and slices, are listed only if they have failed. */
const KINDS = ['service', 'timer', 'socket', 'mount', 'scope'];
const PATTERNS = KINDS.map((kind) => `*.${kind}`);

const dateMs = (value = ''): number | undefined => {
  const [, day, time] = /^\w{3} (\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) UTC$/u.exec(value) ?? [];
  return Date.parse(`${day}T${time}Z`) || undefined;
};

const PROPERTIES = {
  changedAtMs: ['StateChangeTimestamp', dateMs],
  changedAfterBootMs: ['StateChangeTimestampMonotonic', microsecondsAsMs],
  inactiveEnterMs: ['InactiveEnterTimestampMonotonic', microsecondsAsMs],
  bytes: ['MemoryCurrent', positive],
  cpuMs: ['CPUUsageNSec', nanosecondsAsMs],
  triggeredAtMs: ['LastTriggerUSec', dateMs],
  nextAtMs: ['NextElapseUSecRealtime', dateMs],
  nextAfterBootMs: ['NextElapseUSecMonotonic', spanMs],
  job: ['Unit', raw],
  exitCode: ['ExecMainStatus', count],
  execMainCode: ['ExecMainCode', positive],
  description: ['Description', raw],
} as const;

/**
 * The names come from `list-units`, because `show` stops at the first unit that it cannot print. TZ is set because
 * systemctl prints dates in the local time zone, whose abbreviation may be ambiguous.
 */
export const UNIT_LIST_PARTS = {
  list: [instancesCommand([])],
  details: [
    ['env', 'TZ=UTC', 'systemctl', 'show', '--all', '-p', propertyList(PROPERTIES), '--', ...PATTERNS],
  ],
};
/** systemd unloads a unit that is stopped and disabled. Static ones, such as `systemd-halt`, are not for starting. */
export const FILES_COMMAND = `env ${FROM_DISK} systemctl list-unit-files --state=disabled,enabled`.split(' ');
/** `FILES_COMMAND` takes a second of CPU, so its output is reused for this many lists, and the first list skips it. */
const UNIT_FILES_REUSES = 60;
const CPU_SAMPLES = 8;

const NAME_CHARS = 256;
const STATE_CHARS = 24;

/** When a timer elapses next. A timer may both count from the boot and follow a calendar; the earlier time applies. */
const nextElapseMs = (timer: Fields<typeof PROPERTIES>): number | undefined => {
  // The last state change is known on both clocks, so the difference is the time of the boot, or NaN if unknown.
  const bootMs = Number(timer.changedAtMs) - Number(timer.changedAfterBootMs);
  const times = [timer.nextAtMs, timer.nextAfterBootMs && bootMs + timer.nextAfterBootMs];
  return times.flatMap((atMs) => atMs || []).toSorted((a, b) => a - b)[0];
};

/**
 * How the last run of a timer's job has ended; undefined if it has not run since the boot. `Result=` would not do,
 * because it is `success` before the first run, and again after `reset-failed`.
 */
const lastRunOf = (job?: ListedUnit, fields?: Fields<typeof PROPERTIES>): LastRun | undefined => {
  if (job === undefined) return undefined;
  if (hasFailed(job)) return 'failed';
  if (isActivating(job) || hasProcesses(job)) return 'running';
  const { execMainCode, exitCode = 0, changedAfterBootMs: stateChangeMs, inactiveEnterMs } = fields ?? {};
  if (execMainCode === undefined) return undefined;
  if (execMainCode !== CLD_EXITED) return 'killed';
  return isRunning(job) || wasExitAccepted({ exitCode, stateChangeMs, inactiveEnterMs })
    ? 'ok'
    : `exit ${exitCode}`;
};

const parseUnits = (list: Lines, details: Lines): readonly ListedUnit[] => {
  const byName = new Map(parseBlocks(PROPERTIES, details).map((fields) => [fields.id, fields]));
  const units = list.flatMap((line): ListedUnit | [] => {
    const [name = '', load, active = '', sub] = line.trim().split(/\s+/u, 4);
    const kind = name.slice(name.lastIndexOf('.') + 1);
    const isFailed = hasFailed({ active });
    // systemd also lists units that do not exist, if another unit mentions them.
    const isOnlyMentioned = isMissing({ load }) && isInactive({ active });
    const isTemplate = name.endsWith(`@.${kind}`);
    const isWanted = isFailed || (KINDS.includes(kind) && !isOnlyMentioned);
    if (sub === undefined || !isWanted || isTemplate) return [];
    const fields = byName.get(name) ?? parseFields(PROPERTIES, []);
    return {
      unit: sanitiseLine(name, NAME_CHARS),
      active: sanitiseLine(active, STATE_CHARS),
      sub: sanitiseLine(sub, STATE_CHARS),
      // systemd-run uses the command line as the description.
      description: sanitiseMessage(fields.description, NAME_CHARS),
      isWatchable: isUnitName(name),
      sinceMs: kind === 'timer' && !isFailed ? fields.triggeredAtMs : fields.changedAtMs,
      nextMs: nextElapseMs(fields),
      job: kind === 'timer' && isRunning({ active }) && isUnitName(fields.job ?? '') ? fields.job : undefined,
      bytes: fields.bytes,
      // systemd keeps the CPU time of a run that has ended.
      cpuMs: isFailed || isInactive({ active }) ? undefined : fields.cpuMs,
    };
  });
  const rows = new Map(units.map((row) => [row.unit, row]));
  return [...rows.values()].map((row) =>
    row.job === undefined ? row : { ...row, lastRun: lastRunOf(rows.get(row.job), byName.get(row.job)) },
  );
};

/** Sums the resident memory of each unit's processes in bytes, for nodes on which systemd does not count memory. */
const memoryByUnit = (processes: readonly NodeProcess[]): ReadonlyMap<string, number> => {
  const sums = new Map<string, number>();
  for (const { unit, bytes } of processes) if (bytes > 0) sums.set(unit, (sums.get(unit) ?? 0) + bytes);
  return sums;
};

/** Adds the CPU usage since the previous list, and takes the memory from `rss` where systemd reports none. */
const withUsage = (
  units: readonly ListedUnit[],
  rss: ReadonlyMap<string, number>,
  lastList: UnitList | undefined,
  atMs: number,
): readonly ListedUnit[] => {
  const previousByName = new Map(lastList?.units.map((row) => [row.unit, row]));
  const elapsedMs = atMs - (lastList?.atMs ?? 0);
  return units.map((row) => {
    const { cpuMs: previousCpuMs = Number.NaN, cpu = [] } = previousByName.get(row.unit) ?? {};
    // A missing sample gives NaN, and a restart gives a negative number. Both clear the CPU history.
    const percent = (100 * ((row.cpuMs ?? Number.NaN) - previousCpuMs)) / elapsedMs;
    const bytes = row.bytes ?? rss.get(row.unit);
    return { ...row, bytes, cpu: percent >= 0 ? [...cpu, percent].slice(-CPU_SAMPLES) : undefined };
  });
};

/** Sorts failed units first, then by memory, and inactive units last. */
const byImportance = (a: ListedUnit, b: ListedUnit): number => {
  const weightOf = (unit: ListedUnit): number => (isInactive(unit) ? -1 : (unit.bytes ?? 0));
  return Number(hasFailed(b)) - Number(hasFailed(a)) || weightOf(b) - weightOf(a);
};

/** Reads the list. Above `maxUnits`, the failed units and those with the most memory are kept. Never rejects. */
export const readUnitList = async (
  run: Pick<CollectorRun, 'shell' | 'clock' | 'maxUnits' | 'lastList'>,
): Promise<UnitList> => {
  const { shell, clock, maxUnits = Infinity, lastList } = run;
  const atMs = clock.monotonic();
  const { status, parts, result } = await shell.parts(UNIT_LIST_PARTS);
  const times = { atMs, tookMs: clock.monotonic() - atMs };
  if (!result.ok || parts.list.length === 0)
    return { ...times, units: [], failure: result.ok && status === 'not-run' ? 'refused' : 'no answer' };
  const { names: cachedNames = [], reuses: reusesLeft = 1 } = lastList?.files ?? {};
  const filesResult = reusesLeft > 0 ? undefined : await shell.run(FILES_COMMAND);
  const names = filesResult?.ok
    ? linesOf(filesResult.stdout).flatMap((line) => line.split(' ', 1))
    : cachedNames;
  // Each unit file becomes an inactive row, which the real row of a loaded unit replaces. That needs a complete list,
  // which is certain once the next part has begun.
  const unloadedLines = parts.details.length > 0 ? names.map((name) => `${name} stub inactive dead`) : [];
  const listedUnits = parseUnits([...unloadedLines, ...parts.list], parts.details);
  // `isRss` is false if ps was not needed or listed nothing. After an ssh failure it is unset, so ps is tried again.
  const isPsRuledOut = lastList?.isRss === false;
  const needsPs = listedUnits.every(({ bytes }) => bytes === undefined) && !isPsRuledOut;
  const processes = needsPs ? await readProcesses(shell) : [];
  const rss = memoryByUnit(processes ?? []);
  const units = withUsage(listedUnits, rss, lastList, atMs).toSorted(byImportance);
  return {
    ...times,
    files: { names, reuses: filesResult ? UNIT_FILES_REUSES : reusesLeft - 1 },
    units: units.slice(0, maxUnits),
    isTruncated: result.truncated || units.length > maxUnits,
    ...(processes && { isRss: rss.size > 0 }),
  };
};

export const unitListCollector = defineCollector({
  name: 'unit-list',
  blindSpot: { subject: 'the list of all units' },
  dueAt: ['units-view'],
  isOptIn: true,
  priority: -1,
  limits: { timeoutMs: 30_000, maxBytes: 4 * 1024 ** 2 },
  read: async (run) => ({ kind: 'view', data: { unitList: await readUnitList(run) } }),
});
