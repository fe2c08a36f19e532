/** `systemctl show`: the properties of units and of the manager, in systemd's order and spelling. */

import type { UnitName } from '../../model/topology.ts';
import { propertyText } from '../../observe/systemd/unit-signals.ts';
import { canReload, START_LIMIT_BURST, START_LIMIT_INTERVAL_MS, type Unit } from '../sim/unit-state.ts';
import { TIMERS } from '../sim/units.ts';
import { unitCpuMs, unitMemoryAt } from '../sim/usage.ts';
import { type Shell, systemdDate } from './reply.ts';
import { serviceState, type TypedProperty, unitState } from './unit-properties.ts';

const SYSTEMD_VERSION = '252.39-1~deb12u2';

type Property = readonly [name: string, value: string];

/** Formats a time span as systemd does: `1min 30s`, `infinity`. */
const span = (ms: number | undefined): string => {
  if (ms === undefined) return 'infinity';
  const minutes = Math.floor(ms / 60_000);
  const seconds = (ms % 60_000) / 1000;
  return [minutes > 0 ? `${minutes}min` : '', seconds > 0 ? `${seconds}s` : '']
    .filter((part) => part !== '')
    .join(' ');
};

const yes = (value: boolean): string => (value ? 'yes' : 'no');

const asText = ([name, [, value]]: TypedProperty): Property =>
  name.endsWith('Timestamp')
    ? [name, value === 0 ? '' : systemdDate(Number(value) / 1000)]
    : [name, propertyText(name, value) ?? ''];

const unitFileState = ({ definition, isEnabled }: Readonly<Unit>): string =>
  definition.kind === 'target' ? 'static' : isEnabled ? 'enabled' : 'disabled';

const serviceProperties = (unit: Readonly<Unit>): readonly Property[] => [
  ['Type', unit.definition.type ?? ''],
  ['Restart', unit.definition.restartSecMs === undefined ? 'no' : 'on-failure'],
  ['RestartUSec', span(unit.definition.restartSecMs ?? 100)],
  ['TimeoutStartUSec', span(unit.definition.timeoutStartMs)],
  ['TimeoutStopUSec', span(90_000)],
  ['RemainAfterExit', yes(unit.definition.remainAfterExit)],
];

const accounting = (
  { node, world }: Shell,
  { pid, definition, processStartedMs = 0 }: Readonly<Unit>,
): readonly Property[] => {
  const counted = (value: number): string => (pid === 0 ? '[not set]' : String(Math.round(value)));
  return [
    ['MemoryCurrent', counted(unitMemoryAt(node, definition.name, world.nowMs))],
    ['CPUUsageNSec', counted(1e6 * unitCpuMs(node, definition.name, world.nowMs - processStartedMs))],
  ];
};

const DAY_MS = 86_400_000;
/** The dependencies that systemd adds to every service (DefaultDependencies=). */
const DEFAULT_REQUIRES = ['sysinit.target', 'system.slice'];
const DEFAULT_AFTER = ['basic.target', 'sysinit.target', 'systemd-journald.socket', 'system.slice'];

/** Properties of a unit, whether or not it exists. */
export const unitProperties = (shell: Shell, name: UnitName): readonly Property[] => {
  const unit = shell.manager.unit(name);
  const { manager } = shell;
  const isService = name.endsWith('.service');
  const identity: readonly Property[] = [...(isService ? serviceState(unit).map(asText) : []), ['Id', name]];
  const state: readonly Property[] = [
    ['Description', unit?.definition.description ?? name],
    ['LoadState', unit ? 'loaded' : 'not-found'],
    ...unitState(shell, unit).map(asText),
    ['FragmentPath', unit ? `/etc/systemd/system/${name}` : ''],
    ['UnitFileState', unit ? unitFileState(unit) : ''],
    ['NeedDaemonReload', yes(unit !== undefined && manager.needsReload(name))],
  ];
  if (unit === undefined)
    return [...(isService ? [['TimeoutStartUSec', span(90_000)] as const] : []), ...identity, ...state];
  const { definition } = unit;
  const wantedBy = manager.units().filter((each) => each.definition.wants.includes(name));
  const before = manager.units().filter((each) => each.definition.after.includes(name));
  const timer = name.replace('.service', '.timer');
  const offsetMs = (TIMERS.indexOf(name) * DAY_MS) / 8;
  const nextMs = Math.ceil((shell.wallMs(shell.world.nowMs) - offsetMs) / DAY_MS) * DAY_MS + offsetMs;
  return [
    ...(offsetMs < 0 ? [] : [['NextElapseUSecRealtime', systemdDate(nextMs)] as const]),
    ...(offsetMs < 0 ? [] : [['Unit', name.replace('.timer', '.service')] as const]),
    ...(TIMERS.includes(timer) && isService ? [['TriggeredBy', timer] as const] : []),
    ...(isService ? [...serviceProperties(unit), ...accounting(shell, unit)] : []),
    ...identity,
    ['Requires', [...definition.requires, ...(isService ? DEFAULT_REQUIRES : [])].join(' ')],
    ['Requisite', ''],
    ['Wants', definition.wants.join(' ')],
    ['BindsTo', ''],
    ['PartOf', ''],
    ['RequiredBy', (manager.graph.requiredBy.get(name) ?? []).join(' ')],
    ['WantedBy', wantedBy.map((each) => each.definition.name).join(' ')],
    ['Before', before.map((each) => each.definition.name).join(' ')],
    ['After', [...definition.after, ...(isService ? DEFAULT_AFTER : [])].join(' ')],
    ...state,
    ['CanReload', yes(canReload(name))],
    ['ReloadResult', 'success'],
    ['StartLimitIntervalUSec', span(START_LIMIT_INTERVAL_MS)],
    ['StartLimitBurst', String(START_LIMIT_BURST)],
    ['AssertResult', yes(unit.invocation !== '')],
  ];
};

/** Properties of the manager itself: `systemctl show` without units. */
export const managerProperties = ({ manager }: Shell): readonly Property[] => [
  ['Version', SYSTEMD_VERSION],
  ['SystemState', manager.systemState],
];

/**
 * The lines that `show` prints for one unit. If `wanted` is undefined these are all properties; unknown names print
 * nothing.
 */
export const printProperties = (
  properties: readonly Property[],
  wanted: readonly string[] | undefined,
  valueOnly: boolean,
): string =>
  properties
    .filter(([name]) => wanted === undefined || wanted.includes(name))
    .map(([name, value]) => (valueOnly ? `${value}\n` : `${name}=${value}\n`))
    .join('');
