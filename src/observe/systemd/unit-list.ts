/** Asks a node for all its units and timers, with what they use. Needs no rights. */

import type { Clock } from '../../lib/clock.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { isUnitName } from '../../model/topology/unit-name.ts';
import { hasFailed, isInactive, isMissing } from '../../model/unit.ts';
import type { ListedUnit, UnitList } from '../../model/unit-list.ts';
import type { Link } from '../ssh/types.ts';
import { instancesCommand } from './instances.ts';
import { askParts, type Lines, linesOf } from './parts.ts';
import { FROM_DISK } from './read-file.ts';
import { blocksIn, counter, type Properties, parseProperties, spanMs } from './show.ts';

/** Units of other kinds, such as devices and slices, are listed only if they have failed. */
const KINDS = ['service', 'timer', 'socket', 'mount', 'scope'];
const PATTERNS = KINDS.map((kind) => `*.${kind}`);
const PROPERTIES = [
  ...['Id', 'StateChangeTimestamp', 'StateChangeTimestampMonotonic', 'MemoryCurrent', 'CPUUsageNSec'],
  ...['LastTriggerUSec', 'NextElapseUSecRealtime', 'NextElapseUSecMonotonic', 'Description'],
];

/**
 * The names come from the list, because `show` ends at the first unit that it cannot print. systemctl writes dates in
 * its own time zone, whose abbreviation could mean several.
 */
export const UNIT_LIST_PARTS = {
  list: [instancesCommand([])],
  details: [['env', 'TZ=UTC', 'systemctl', 'show', '--all', '-p', PROPERTIES.join(','), '--', ...PATTERNS]],
};
export const RSS_COMMAND = ['ps', '-e', '-o', 'rss,unit:256'];
/** systemd unloads a unit that is stopped and disabled. Static ones, such as `systemd-halt`, are not for starting. */
export const FILES_COMMAND = `env ${FROM_DISK} systemctl list-unit-files --state=disabled,enabled`.split(' ');
/** It takes a second of CPU. So it runs seldom, not for the first answer, and not in systemd, which it would block. */
const FILES_REUSES = 60;
const CPU_SAMPLES = 8;

const LIMITS = { timeoutMs: 30_000, maxBytes: 4 * 1024 ** 2 };
const NAME_CHARS = 256;
const WORD_CHARS = 24;

const dateMs = (value = ''): number | undefined => {
  const [, day, time] = /^\w{3} (\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) UTC$/u.exec(value) ?? [];
  return Date.parse(`${day}T${time}Z`) || undefined;
};

/** A timer may count from the boot and follow a calendar, too: the earlier one fires. */
const nextOf = (shown: Properties): number | undefined => {
  const changedMs = dateMs(shown.get('StateChangeTimestamp'));
  const changedUs = counter(shown.get('StateChangeTimestampMonotonic'));
  const afterBootMs = spanMs(shown.get('NextElapseUSecMonotonic'));
  const times = [
    dateMs(shown.get('NextElapseUSecRealtime')),
    changedMs && changedUs && afterBootMs && changedMs - changedUs / 1000 + afterBootMs,
  ].flatMap((atMs) => atMs || []);
  return times.length === 0 ? undefined : Math.min(...times);
};

const parseUnits = (list: Lines, details: Lines): readonly ListedUnit[] => {
  const byName = new Map(
    blocksIn(details)
      .map(parseProperties)
      .map((shown) => [shown.get('Id'), shown]),
  );
  const units = list.flatMap((line): readonly ListedUnit[] => {
    const [name = '', load, active = '', sub] = line.trim().split(/\s+/u, 4);
    const kind = name.slice(name.lastIndexOf('.') + 1);
    const isFailed = hasFailed({ active });
    // systemd also lists what other units only mention, and the files of templates.
    const isWanted = isFailed || (KINDS.includes(kind) && !(isMissing({ load }) && isInactive({ active })));
    if (sub === undefined || !isWanted || name.endsWith(`@.${kind}`)) return [];
    const shown = byName.get(name) ?? new Map();
    const cpuNs = counter(shown.get('CPUUsageNSec'));
    return [
      {
        unit: sanitiseLine(name, NAME_CHARS),
        active: sanitiseLine(active, WORD_CHARS),
        sub: sanitiseLine(sub, WORD_CHARS),
        description: sanitiseLine(shown.get('Description') ?? '', NAME_CHARS),
        isWatchable: isUnitName(name),
        sinceMs: dateMs(
          shown.get(kind === 'timer' && !isFailed ? 'LastTriggerUSec' : 'StateChangeTimestamp'),
        ),
        nextMs: nextOf(shown),
        bytes: counter(shown.get('MemoryCurrent')),
        // systemd keeps the time of a run that has ended.
        cpuMs: cpuNs === undefined || isFailed || isInactive({ active }) ? undefined : cpuNs / 1e6,
      },
    ];
  });
  return [...new Map(units.map((one) => [one.unit, one])).values()];
};

const parseRss = (stdout: string): ReadonlyMap<string, number> => {
  const sums = new Map<string, number>();
  for (const line of linesOf(stdout)) {
    const [kib, unit = ''] = line.trim().split(/\s+/u, 2);
    const bytes = 1024 * (counter(kib) ?? 0);
    if (bytes > 0) sums.set(unit, (sums.get(unit) ?? 0) + bytes);
  }
  return sums;
};

type Ask = {
  /** Of more units, those that have failed and those that use the most memory are kept. */
  readonly most: number;
  readonly before: UnitList | undefined;
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly signal: AbortSignal;
};

/** Never rejects. */
export const askUnitList = async (
  link: Pick<Link, 'run' | 'runLine'>,
  { most, before, clock, signal }: Ask,
): Promise<UnitList> => {
  const atMs = clock.monotonic();
  const { status, parts, ran } = await askParts(link, UNIT_LIST_PARTS, { ...LIMITS, signal });
  const times = { atMs, tookMs: clock.monotonic() - atMs };
  if (!ran.ok || parts.list.length === 0)
    return { ...times, units: [], lack: status === 'not-run' ? 'refused' : 'no answer' };
  const { names: known = [], reuses = 1 } = before?.files ?? {};
  const read = reuses > 0 ? undefined : await link.run(FILES_COMMAND, { ...LIMITS, signal });
  const names = read?.ok ? linesOf(read.stdout).flatMap((line) => line.split(' ', 1)) : known;
  // Only a complete list proves that the others are off.
  const off = parts.details.length > 0 ? names.map((name) => `${name} stub inactive dead`) : [];
  const found = parseUnits([...off, ...parts.list], parts.details);
  // Where ps has listed nothing, it is not asked again.
  const asksPs = found.every(({ bytes }) => bytes === undefined) && before?.isRss !== false;
  const ps = asksPs ? await link.run(RSS_COMMAND, { ...LIMITS, signal }) : undefined;
  const rss = parseRss(ps?.ok && !ps.truncated ? ps.stdout : '');
  const earlier = new Map(before?.units.map((one) => [one.unit, one]));
  const units = found.map((one) => {
    const { cpuMs = Number.NaN, cpu = [] } = earlier.get(one.unit) ?? {};
    const percent = (100 * ((one.cpuMs ?? Number.NaN) - cpuMs)) / (atMs - (before?.atMs ?? 0));
    const bytes = one.bytes ?? rss.get(one.unit);
    return { ...one, bytes, cpu: percent >= 0 ? [...cpu, percent].slice(-CPU_SAMPLES) : undefined };
  });
  const weigh = (one: ListedUnit): number => (isInactive(one) ? -1 : (one.bytes ?? 0));
  units.sort((a, b) => Number(hasFailed(b)) - Number(hasFailed(a)) || weigh(b) - weigh(a));
  return {
    ...times,
    files: { names, reuses: read ? FILES_REUSES : reuses - 1 },
    units: units.slice(0, most),
    isCut: ran.truncated || units.length > most,
    ...(ps?.ok !== false && { isRss: rss.size > 0 }),
  };
};
