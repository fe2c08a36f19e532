/** Reads the schedule of the checks from `poll`, and applies the `services` block, which changes it for single services. */
import { COMMAND_LIMITS } from '../model/checks/kinds.ts';
import type { CheckSpec, Service, Topology } from '../model/topology.ts';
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
  return { ...timesOf([level], report), fall: poll.fall ?? 2 };
};

type ServiceSettings = NonNullable<ConfigFile['services']>[string];

/** Returns the topology with these settings. `reportUnknown` gets the services that it does not have. */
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
  const withOwn = (service: Service, own: ServiceSettings): Service => {
    const level: ScheduleLevel = { path: ['services', service.name], written: own };
    checkInterval(level, report);
    const hasOwnTimes = (own.interval ?? own.timeout) !== undefined;
    const times = hasOwnTimes ? timesOf([level, { path: ['poll'], written: poll }], report) : read;
    const checks = service.checks.map((check): CheckSpec => {
      const { minIntervalMs = 0, maxTimeoutMs = Number.POSITIVE_INFINITY } =
        check.kind === 'command' ? COMMAND_LIMITS : {};
      return {
        ...check,
        ...(own.slow !== undefined && { slowMs: own.slow }),
        ...(times.intervalMs !== read.intervalMs && {
          intervalMs: Math.max(minIntervalMs, times.intervalMs),
        }),
        ...(times.timeoutMs !== read.timeoutMs && { timeoutMs: Math.min(maxTimeoutMs, times.timeoutMs) }),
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
