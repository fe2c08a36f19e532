/** Formats what `systemctl status`, `list-jobs` and `list-units` print. */

import { alignColumns } from '../../model/text/columns.ts';
import { formatAge } from '../../model/text/durations.ts';
import type { UnitName } from '../../model/topology.ts';
import type { Options } from './options.ts';
import { done, failed, loadedUnits, type Reply, type Shell, systemdDate } from './reply.ts';

const table = (rows: readonly (readonly string[])[]): string =>
  alignColumns(rows, ' ')
    .map((line) => `${line}\n`)
    .join('');

export const listJobs = (shell: Shell): Reply => {
  const rows = shell.manager.queue.all().map((job) => [String(job.id), job.unit, job.type, job.state]);
  if (rows.length === 0) return done('No jobs running.\n');
  return done(`${table([['JOB', 'UNIT', 'TYPE', 'STATE'], ...rows])}\n${rows.length} jobs listed.\n`);
};

/** An empty filter lets everything pass. */
const passes = (filter: readonly string[], ...values: string[]): boolean =>
  filter.length === 0 || values.some((value) => filter.includes(value));

export const listUnits = (shell: Shell, patterns: readonly UnitName[], options: Options): Reply => {
  const { manager } = shell;
  const names = loadedUnits(shell, patterns);
  const states = options.has('failed') ? ['failed'] : (options.get('state') ?? []);
  const types = options.get('type') ?? [];
  const listsIdle = options.has('all') || states.length > 0;
  const rows = manager.units().flatMap(({ definition: { name, kind, description }, active, sub }) => {
    if (!listsIdle && active === 'inactive' && manager.queue.of(name) === undefined) return [];
    if (!passes(names, name) || !passes(types, kind) || !passes(states, active, sub)) return [];
    return [[`${active === 'failed' ? '●' : ' '} ${name}`, 'loaded', active, sub, description]];
  });
  if (options.has('no-legend')) return done(table(rows));
  const heading = ['  UNIT', 'LOAD', 'ACTIVE', 'SUB', 'DESCRIPTION'];
  return done(`${table([heading, ...rows])}${rows.length} loaded units listed.\n`);
};

const GLYPHS = { active: '●', activating: '●', deactivating: '●', failed: '×', inactive: '○' };

/** `systemctl status` of one unit, without its log. Exit code: 0 active, 3 not active, 4 no such unit. */
export const statusText = (shell: Shell, [requestedUnit = '']: readonly UnitName[]): Reply => {
  const unit = shell.manager.unit(requestedUnit);
  if (unit === undefined) return failed(`Unit ${requestedUnit} could not be found.\n`, 4);
  const { name, description, kind } = unit.definition;
  const since = unit.stateChangeMs;
  const result = unit.result === 'success' ? '' : ` (Result: ${unit.result})`;
  const sinceText =
    since === undefined
      ? ''
      : ` since ${systemdDate(shell.wallMs(since))}; ${formatAge(shell.world.nowMs - since)} ago`;
  const lines = [
    `${GLYPHS[unit.active]} ${name} - ${description}`,
    `     Loaded: loaded (/etc/systemd/system/${name}; ${kind === 'target' ? 'static' : 'enabled; preset: enabled'})`,
    `     Active: ${unit.active} (${unit.sub})${result}${sinceText}`,
  ];
  if (unit.pid > 0) lines.push(`   Main PID: ${unit.pid} (${unit.definition.identifier})`);
  if (unit.statusText !== '') lines.push(`     Status: "${unit.statusText}"`);
  return done(`${lines.join('\n')}\n`, unit.active === 'active' ? 0 : 3);
};
