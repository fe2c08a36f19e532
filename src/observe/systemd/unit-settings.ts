/**
 * Collects the settings by which an action affects other units, such as `Requires=` and `Conflicts=`. The collector
 * follows them from the watched units to all units that a job may propagate to. No rights are needed.
 */

import { WORKLOAD_SCOPES } from '../../model/cluster-managers.ts';
import { isContainer } from '../../model/containers.ts';
import type { UnitSettings } from '../../model/observation.ts';
import {
  DEPENDENCIES,
  JOB_TYPES,
  needsSettings,
  propagate,
  settingValues,
  UNIT_SETTINGS,
} from '../../model/propagation.ts';
import { redact } from '../../model/text/redact.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { isUnitGlob, isUserUnit, userUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { hasFailed, isInactive } from '../../model/unit-state.ts';
import { type CollectorRun, defineCollector } from '../collect/collector.ts';
import { linesOf } from '../collect/parts.ts';
import { hasLocalSetup, hasLocalTeardown, isLocalFile, STOP_COMMANDS } from './own-commands.ts';
import { commandLinesIn, parseBlocks, showCommand, showUnits } from './properties.ts';

/** Units beyond these limits count as not read. */
const MAX_ROUNDS = 8;
const MAX_UNITS = 400;

/** Values are validated because they are sent back to the node as unit names, and shown on the screen. */
const VALID_VALUE = /^[\w:.@\\/%-]{1,256}$/u;
const OFF = ['no', 'none'];
/** Every unit has these by `DefaultDependencies=`, but they matter only while the node boots or shuts down. */
const DEFAULT_DEPENDENCY = /^(?:sysinit|shutdown|umount)\.target$|\.slice$/u;

/** Splits a list of values. systemctl quotes a name that has a backslash, and doubles the backslash. */
const valuesIn = (text = ''): readonly string[] =>
  text
    .split(/\s/u)
    .map((value) => (value.startsWith('"') ? value.slice(1, -1).replaceAll('\\\\', '\\') : value))
    .filter((value) => VALID_VALUE.test(value) && !OFF.includes(value) && !DEFAULT_DEPENDENCY.test(value));

/**
 * Parses the last line of a property. A setting that is printed twice must not count as off, because a plan would then
 * miss its effect.
 */
const lastValues = (_: unknown, lines: readonly string[]) => valuesIn(lines.at(-1));

const SETTINGS = [...Object.keys(DEPENDENCIES), ...UNIT_SETTINGS];
const START_COMMANDS = ['ExecStartPre', 'ExecStart', 'ExecStartPost'];
const MAX_COMMANDS = 10;
const COMMAND_CHARS = 300;

const maskedCommands = (value: unknown, values: readonly string[]): readonly string[] =>
  commandLinesIn(value, values.slice(0, MAX_COMMANDS)).map((line) =>
    sanitiseLine(redact(line, COMMAND_CHARS), COMMAND_CHARS),
  );

const PROPERTIES = Object.fromEntries(
  [
    'LoadState',
    'ActiveState',
    'ConditionResult',
    'ConditionTimestampMonotonic',
    'FragmentPath',
    'DropInPaths',
    'Restart',
    ...START_COMMANDS,
    ...STOP_COMMANDS,
    ...SETTINGS,
  ].map((name) => [name, [name, name.startsWith('Exec') ? maskedCommands : lastValues] as const]),
);

const readSettings = async ({ shell, snapshot }: SettingsRun, units: readonly UnitName[]) => {
  const runtimeDir = snapshot?.units.find(({ account }) => account)?.account?.runtimeDir;
  const { fieldsByUnit } = await showUnits(shell, PROPERTIES, units, runtimeDir);
  const unitsWithSetup = new Set<UnitName>();
  const unitsWithTeardown = new Set<UnitName>();
  for (const [unit, fields] of fieldsByUnit) {
    if (await hasLocalSetup(shell, unit, fields)) unitsWithSetup.add(unit);
    if (await hasLocalTeardown(shell, unit, fields)) unitsWithTeardown.add(unit);
  }
  const unitSettings = [...fieldsByUnit].flatMap(([unit, fields]): UnitSettings | [] => {
    const load = fields.LoadState?.[0];
    const active = fields.ActiveState?.[0];
    if (load === undefined || active === undefined) return [];
    const values = SETTINGS.flatMap((name) => {
      const list = fields[name] ?? [];
      const qualifiedValues = isUserUnit(unit) && name in DEPENDENCIES ? list.map(userUnit) : list;
      return list.length === 0 ? [] : [[name, qualifiedValues] as const];
    });
    const isActive = !isInactive({ active }) && !hasFailed({ active });
    // systemd also prints `ConditionResult=no` for a unit that it has never tried to start.
    const wasSkipped =
      fields.ConditionResult?.[0] !== 'yes' && Number(fields.ConditionTimestampMonotonic?.[0]) > 0;
    const commands = START_COMMANDS.flatMap((name) => fields[name] ?? []);
    const hasSetupCommands = unitsWithSetup.has(unit);
    const isLocalWithoutRestart = fields.Restart?.length === 0 && fields.FragmentPath?.some(isLocalFile);
    return {
      unit,
      load,
      isActive,
      ...(wasSkipped && { wasSkipped }),
      ...(commands.length > 0 && { commands }),
      ...(hasSetupCommands && { hasSetupCommands }),
      ...(unitsWithTeardown.has(unit) && { hasTeardownCommands: true }),
      ...(isLocalWithoutRestart && { isLocalWithoutRestart }),
      values: new Map(values),
    };
  });
  // Docker passes no action on from one container to another.
  const containerSettings = units
    .filter(isContainer)
    .map((unit): UnitSettings => ({ unit, load: 'loaded', isActive: true, values: new Map() }));
  return [...unitSettings, ...containerSettings];
};

type SettingsRun = Pick<CollectorRun, 'shell' | 'snapshot'>;

/** Reads the settings of the `roots` and of the units that they lead to, except unreadable ones. Never rejects. */
export const readUnitSettings = async (
  run: SettingsRun,
  roots: readonly UnitName[],
): Promise<readonly UnitSettings[]> => {
  const allJobs = roots.flatMap((unit) =>
    isUnitGlob(unit) ? [] : JOB_TYPES.map((type) => ({ unit, type })),
  );
  const settingsByUnit = new Map<UnitName, UnitSettings>();
  const queriedUnits = new Set<UnitName>();
  for (let round = 0; round < MAX_ROUNDS; round += 1) {
    const { jobs, unread } = propagate(allJobs, (unit) => settingsByUnit.get(unit));
    const neighbours = jobs.flatMap(({ unit }) =>
      (['Requisite', 'UpheldBy', 'TriggeredBy'] as const).flatMap((name) =>
        settingValues(settingsByUnit.get(unit), name),
      ),
    );
    const units = [...new Set([...unread, ...neighbours]).difference(queriedUnits)].slice(
      0,
      MAX_UNITS - queriedUnits.size,
    );
    if (units.length === 0) break;
    for (const unit of units) queriedUnits.add(unit);
    for (const settings of await readSettings(run, units)) settingsByUnit.set(settings.unit, settings);
  }
  for (const [unit, settings] of settingsByUnit) {
    const scopePattern = WORKLOAD_SCOPES.get(unit);
    if (scopePattern === undefined) continue;
    const stdout = await run.shell.stdout(showCommand({}, [scopePattern]));
    const scopes = linesOf(stdout).flatMap((line) => parseBlocks({}, [line]));
    settingsByUnit.set(unit, { ...settings, workloads: scopes.flatMap(({ id }) => valuesIn(id)).toSorted() });
  }
  return [...settingsByUnit.values()];
};

export const unitSettingsCollector = defineCollector({
  name: 'unitSettings',
  // Nothing is read before the first plan. The interval then keeps the answer current, because the next steps use it.
  everyMs: 300_000,
  dueAt: ['plan', 'send', 'reload', 'boot'],
  isNeededBy: ({ verb }) => needsSettings(verb),
  repeatsWhile: ({ facts }, { name }) => facts.unitSettings.get(name)?.length === 0,
  limits: { timeoutMs: 10_000, isShared: true },
  read: async (run) => {
    const { node, units, cluster, plans = [] } = run;
    const previous = cluster?.facts.unitSettings.get(node.name);
    if (previous === undefined && plans.length === 0) return undefined;
    const roots = [...units, ...plans.flatMap((plan) => plan.units)];
    const settings = await readUnitSettings(run, roots);
    // An empty answer lets a plan know that the settings could not be read.
    return settings.length === 0 && plans.length === 0 ? undefined : settings;
  },
});
