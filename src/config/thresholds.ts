/** Applies the `services` block, which changes the address, schedule and thresholds of a service or of one of its checks. */
import type { CheckSpec, Service, Topology } from '../model/topology.ts';
import { checkInterval, ownSchedule, type ScheduleLevel } from './check-schedule.ts';
import type { ConfigFile } from './schema.ts';
import { suggestName } from './topology/names.ts';
import type { Report } from './topology/source.ts';
import type { Config } from './types.ts';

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

/** Returns the topology with these settings. Reports services and checks that it does not have. */
export const withThresholds = (
  topology: Topology,
  { services: written = {}, poll = {} }: Pick<ConfigFile, 'services' | 'poll'>,
  read: Config['poll'],
  report: Report,
): Topology => {
  const names = topology.services.map(({ name }) => name);
  const entries = Object.entries(written);
  if (entries.length === 0) return topology;
  for (const [name] of entries) {
    if (!names.includes(name))
      report(['services', name], `there is no service ${name}`, suggestName(name, names));
  }
  const withOwn = (service: Service, own: Written): Service => {
    const path = ['services', service.name];
    const ids = service.checks.map(({ id }) => id);
    for (const id of Object.keys(own.checks ?? {})) {
      if (!ids.includes(id))
        report([...path, 'checks', id], `${service.name} has no check ${id}`, suggestName(id, ids));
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
      return {
        ...check,
        ...(slowMs === undefined ? {} : { slowMs }),
        ...(host === undefined ? {} : { host }),
        ...ownSchedule([level, common], { written: poll, read }, once),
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
