/**
 * Reads the schedule of the checks (interval, timeout, `fall`, `rise`) from `poll`, and applies the `services` block,
 * which changes the address, schedule and thresholds of a service or of one of its checks.
 */
import { COMMAND_LIMITS } from '../model/checks/kinds.ts';
import type { CheckSpec, OwnSchedule, Service, Topology } from '../model/topology.ts';
import type { ConfigFile } from './schema.ts';
import { suggestName } from './topology/names.ts';
import type { Report } from './topology/source.ts';
import type { Config } from './types.ts';

const DEFAULT_INTERVAL_MS = 2000;
const DEFAULT_TIMEOUT_MS = 1500;
const MIN_INTERVAL_MS = 100;

/** A block with schedule settings and its path in the file. Lists of levels begin with the most specific one. */
type ScheduleLevel = {
  readonly path: readonly string[];
  readonly written: {
    readonly interval?: number;
    readonly timeout?: number;
    readonly fall?: number;
    readonly rise?: number;
  };
};

const levelWith = (levels: readonly ScheduleLevel[], key: keyof ScheduleLevel['written']) => {
  for (const { path, written } of levels) {
    const value = written[key];
    if (value !== undefined) return { value, path: [...path, key] };
  }
  return undefined;
};

/** With a short interval, the default timeout is shortened to fit. */
const timeoutFor = (intervalMs: number): number =>
  Math.min(DEFAULT_TIMEOUT_MS, Math.floor(intervalMs * 0.75));

/** Reports an interval of this level that is too short. */
const checkInterval = ({ path, written: { interval } }: ScheduleLevel, report: Report): void => {
  if (interval === undefined || interval >= MIN_INTERVAL_MS) return;
  report(
    [...path, 'interval'],
    `an interval of ${interval} ms is too short`,
    `write at least ${MIN_INTERVAL_MS}ms`,
  );
};

/** The interval and timeout that result from these levels. Reports a timeout that is not shorter than the interval. */
const timesOf = (levels: readonly ScheduleLevel[], report: Report) => {
  const interval = levelWith(levels, 'interval');
  const timeout = levelWith(levels, 'timeout');
  const intervalMs = interval?.value ?? DEFAULT_INTERVAL_MS;
  const timeoutMs = timeout?.value ?? timeoutFor(intervalMs);
  if (timeout !== undefined && timeoutMs >= intervalMs) {
    const every = interval === undefined ? 'by default' : interval.path.join('.');
    // The problem is reported at the more specific of the two settings.
    const place = (interval?.path.length ?? 0) > timeout.path.length ? interval?.path : timeout.path;
    report(
      place ?? timeout.path,
      `the timeout (${timeoutMs} ms, ${timeout.path.join('.')}) must be shorter than the interval (${intervalMs} ms, ${every})`,
      'shorten the timeout or lengthen the interval',
    );
  }
  return { intervalMs, timeoutMs };
};

/** Reads the `poll` block and fills in its defaults. */
export const readPoll = (poll: NonNullable<ConfigFile['poll']>, report: Report): Config['poll'] => {
  const level: ScheduleLevel = { path: ['poll'], written: poll };
  checkInterval(level, report);
  return { ...timesOf([level], report), fall: poll.fall ?? 2, rise: poll.rise ?? 1 };
};

/** The values of a service or check that differ from `poll`. `own` holds its levels, the most specific first. */
const ownSchedule = (
  own: readonly ScheduleLevel[],
  { written, read }: { readonly written: ScheduleLevel['written']; readonly read: Config['poll'] },
  report: Report,
): OwnSchedule => {
  const saysTimes = levelWith(own, 'interval') !== undefined || levelWith(own, 'timeout') !== undefined;
  const times = saysTimes ? timesOf([...own, { path: ['poll'], written }], report) : read;
  const fall = levelWith(own, 'fall')?.value ?? read.fall;
  const rise = levelWith(own, 'rise')?.value ?? read.rise;
  return {
    ...(times.intervalMs === read.intervalMs ? {} : { intervalMs: times.intervalMs }),
    ...(times.timeoutMs === read.timeoutMs ? {} : { timeoutMs: times.timeoutMs }),
    ...(fall === read.fall ? {} : { fall }),
    ...(rise === read.rise ? {} : { rise }),
  };
};

type Written = NonNullable<ConfigFile['services']>[string];

/** Drops repeated problems: all checks of a service report the same fault in its common settings. */
const reportOnce = (report: Report): Report => {
  const reported = new Set<string>();
  return (path, message, remedy) => {
    const id = JSON.stringify([path, message]);
    if (!reported.has(id)) report(path, message, remedy);
    reported.add(id);
  };
};

/** Returns the topology with these settings. `reportUnknown` gets the services and checks that it does not have. */
export const withThresholds = (
  topology: Topology,
  { services: written = {}, poll = {} }: Pick<ConfigFile, 'services' | 'poll'>,
  read: Config['poll'],
  report: Report,
  reportUnknown = report,
): Topology => {
  const names = topology.services.map(({ name }) => name);
  const entries = Object.entries(written);
  if (entries.length === 0) return topology;
  for (const [name] of entries) {
    if (!names.includes(name))
      reportUnknown(['services', name], `there is no service ${name}`, suggestName(name, names));
  }
  const withOwn = (service: Service, own: Written): Service => {
    const path = ['services', service.name];
    const ids = service.checks.map(({ id }) => id);
    for (const id of Object.keys(own.checks ?? {})) {
      if (!ids.includes(id))
        reportUnknown([...path, 'checks', id], `${service.name} has no check ${id}`, suggestName(id, ids));
    }
    const common: ScheduleLevel = { path, written: own };
    checkInterval(common, report);
    const once = reportOnce(report);
    const checks = service.checks.map((check): CheckSpec => {
      const special = own.checks?.[check.id];
      const level: ScheduleLevel = { path: [...path, 'checks', check.id], written: special ?? {} };
      checkInterval(level, report);
      const slowMs = special?.slow ?? own.slow;
      const host = special?.host ?? own.host;
      const schedule = ownSchedule([level, common], { written: poll, read }, once);
      const { minIntervalMs, maxTimeoutMs } = COMMAND_LIMITS;
      const { intervalMs = minIntervalMs, timeoutMs = maxTimeoutMs } =
        check.kind === 'command' ? schedule : {};
      return {
        ...check,
        ...(slowMs === undefined ? {} : { slowMs }),
        ...(host === undefined ? {} : { host }),
        ...schedule,
        ...(intervalMs < minIntervalMs && { intervalMs: minIntervalMs }),
        ...(timeoutMs > maxTimeoutMs && { timeoutMs: maxTimeoutMs }),
      };
    });
    return { ...service, checks };
  };
  return {
    ...topology,
    services: topology.services.map((service) => {
      const own = written[service.name];
      return own === undefined ? service : withOwn(service, own);
    }),
  };
};
