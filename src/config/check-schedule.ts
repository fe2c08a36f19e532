/**
 * Reads the blocks of the configuration that concern checks: `poll` has their schedule, `services` changes it for
 * single services, and `users` adds requests like those of users.
 */

import { COMMAND_LIMITS, isHttp } from '../model/checks/kinds.ts';
import { STABLE_INTERVAL_MS } from '../model/topology/check-schedule.ts';
import { isAboutMembers } from '../model/topology/replication.ts';
import {
  type CheckSpec,
  ENTRY_POINT_SCHEDULE,
  type EntryPoint,
  type Service,
  type Topology,
} from '../model/topology.ts';
import type { ConfigFile } from './schema.ts';
import type { Report } from './topology/parse-yaml.ts';
import { reportIfUnknown } from './topology/references.ts';
import type { Config } from './types.ts';

const DEFAULT_INTERVAL_MS = 2000;
const DEFAULT_TIMEOUT_MS = 1500;
const MIN_INTERVAL_MS = 100;

type Timing = { readonly interval?: number; readonly timeout?: number };

/**
 * The interval and timeout of the block at `path`; what it lacks comes from `poll`. Reports an interval that is too
 * short, and a timeout that is not shorter than the interval.
 */
const resolveTiming = (path: readonly string[], overrides: Timing, poll: Timing, report: Report) => {
  const { interval, timeout } = { ...poll, ...overrides };
  const intervalMs = interval ?? DEFAULT_INTERVAL_MS;
  // With a short interval, the default timeout is shortened to fit.
  const timeoutMs = timeout ?? Math.min(DEFAULT_TIMEOUT_MS, Math.floor(intervalMs * 0.75));
  const settingPath = (key: keyof Timing): string => [...(key in overrides ? path : ['poll']), key].join('.');
  if ('interval' in overrides && intervalMs < MIN_INTERVAL_MS)
    report(
      [...path, 'interval'],
      `an interval of ${interval} ms is too short`,
      `write at least ${MIN_INTERVAL_MS}ms`,
    );
  if (timeoutMs >= intervalMs) {
    const intervalSource = interval === undefined ? 'by default' : settingPath('interval');
    report(
      [...path, 'timeout' in overrides ? 'timeout' : 'interval'],
      `the timeout (${timeoutMs} ms, ${settingPath('timeout')}) must be shorter than the interval (${intervalMs} ms, ${intervalSource})`,
      'shorten the timeout or lengthen the interval',
    );
  }
  return { intervalMs, timeoutMs };
};

export const readPoll = (poll: NonNullable<ConfigFile['poll']>, report: Report): Config['poll'] => ({
  ...resolveTiming(['poll'], poll, {}, report),
  fall: 2,
});

/** Reads the `users` block, and reports checks with an unknown node or a duplicate id. */
export const readUserChecks = (
  { users = [] }: ConfigFile,
  nodeNames: readonly string[],
  report: Report,
): EntryPoint[] =>
  users.map(({ name, from, check }, index) => {
    const path = ['users', index];
    if ((check.kind === 'command' ? from : check.host) === undefined)
      report(path, 'does not say where the check runs', 'give a request "host:", a command "from: NODE"');
    if (from !== undefined) reportIfUnknown('node', from, nodeNames, [...path, 'from'], report);
    if (users.findIndex((other) => other.check.id === check.id) < index)
      report([...path, 'check', 'id'], `there are two checks ${check.id}`, 'give each its own id');
    return { title: name, check: { ...ENTRY_POINT_SCHEDULE, ...check }, ...(from !== undefined && { from }) };
  });

/**
 * Whether the check reads a metrics page or a member list. Both are expensive, and rarely show a fault that others
 * miss.
 */
const isCostly = (check: CheckSpec): boolean =>
  isHttp(check) &&
  (/^\/metrics\b/u.test(check.path) || (check.fields.length > 0 && check.fields.every(isAboutMembers)));

/**
 * Makes the costly checks of a service secondary, so that they run less often while its node is stable. That requires
 * another check that runs at the common interval.
 */
const withSecondaryChecks = (service: Service, { intervalMs }: Config['poll']): Service => {
  const { checks } = service;
  // A TCP check does not count, because a stable node's ports are probed less often, too.
  const hasMainCheck = checks.some(
    (check) => !isCostly(check) && check.kind !== 'tcp' && check.intervalMs === undefined,
  );
  if (!hasMainCheck || !checks.some(isCostly) || intervalMs >= STABLE_INTERVAL_MS) return service;
  const secondary = { intervalMs: STABLE_INTERVAL_MS, isSecondary: true };
  return {
    ...service,
    checks: checks.map((check) => (isCostly(check) ? { ...check, ...secondary } : check)),
  };
};

/** Applies the `services` block to the topology. `reportUnknown` is called for services that the topology lacks. */
export const applyServiceSettings = (
  topology: Topology,
  { services: serviceSettings = {}, poll = {} }: Pick<ConfigFile, 'services' | 'poll'>,
  defaults: Config['poll'],
  report: Report,
  reportUnknown = report,
): Topology => {
  const names = topology.services.map(({ name }) => name);
  const entries = Object.entries(serviceSettings);
  for (const [name] of entries) reportIfUnknown('service', name, names, ['services', name], reportUnknown);
  const services = topology.services.map((service): Service => {
    const overrides = serviceSettings[service.name];
    if (overrides === undefined) return withSecondaryChecks(service, defaults);
    const overridesTiming = (overrides.interval ?? overrides.timeout) !== undefined;
    const timing = overridesTiming
      ? resolveTiming(['services', service.name], overrides, poll, report)
      : defaults;
    const checks = service.checks.map((check): CheckSpec => {
      const { minIntervalMs = 0, maxTimeoutMs = Number.POSITIVE_INFINITY } =
        check.kind === 'command' ? COMMAND_LIMITS : {};
      return {
        ...check,
        ...(overrides.slow !== undefined && { slowMs: overrides.slow }),
        // An interval of its own turns off the cheaper polling of stable nodes, so it is set only if it differs.
        ...(overrides.interval !== undefined &&
          timing.intervalMs !== (check.intervalMs ?? defaults.intervalMs) && {
            intervalMs: Math.max(minIntervalMs, timing.intervalMs),
          }),
        // The default timeout depends on the interval, so it can change without being set.
        ...((overrides.timeout !== undefined || timing.timeoutMs !== defaults.timeoutMs) && {
          timeoutMs: Math.min(maxTimeoutMs, timing.timeoutMs),
        }),
      };
    });
    const { onlyScratchFiles } = overrides;
    return withSecondaryChecks(
      { ...service, checks, ...(onlyScratchFiles !== undefined && { onlyScratchFiles }) },
      defaults,
    );
  });
  return { ...topology, services };
};
