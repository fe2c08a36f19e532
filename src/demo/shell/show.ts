/** `systemctl show`: the properties of units and of the manager, in systemd's order and spelling. */

import type { UnitName } from '../../model/topology.ts';
import { propertyText } from '../../observe/systemd/unit-signals.ts';
import { TIMERS } from '../sim/unit-definitions.ts';
import { canReload, START_LIMIT_BURST, START_LIMIT_INTERVAL_MS, type Unit } from '../sim/unit-state.ts';
import { unitCpuMs, unitMemoryAt } from '../sim/usage.ts';
import { type Shell, systemdDate } from './reply.ts';
import { serviceState, type TypedProperty, unitState } from './unit-properties.ts';

const SYSTEMD_VERSION = '252.39-1~deb12u2';

const DEFAULT_TIMEOUT_MS = 90_000;

type Property = readonly [name: string, value: string];

/** Formats a time span as systemd does: `1min 30s`, `infinity`. */
const formatSpan = (ms: number | undefined): string => {
  if (ms === undefined) return 'infinity';
  const minutes = Math.floor(ms / 60_000);
  const seconds = (ms % 60_000) / 1000;
  return [minutes > 0 ? `${minutes}min` : '', seconds > 0 ? `${seconds}s` : '']
    .filter((part) => part !== '')
    .join(' ');
};

const yesOrNo = (value: boolean): string => (value ? 'yes' : 'no');

const asText = ([name, [, value]]: TypedProperty): Property =>
  name.endsWith('Timestamp')
    ? [name, value === 0 ? '' : systemdDate(Number(value) / 1000)]
    : [name, propertyText(name, value) ?? ''];

const unitFileState = ({ definition, isEnabled }: Readonly<Unit>): string => {
  if (definition.kind === 'target') return 'static';
  return isEnabled ? 'enabled' : 'disabled';
};

const serviceProperties = (unit: Readonly<Unit>): readonly Property[] => [
  ['Type', unit.definition.type ?? ''],
  ['Restart', unit.definition.restartSecMs === undefined ? 'no' : 'on-failure'],
  ['RestartUSec', formatSpan(unit.definition.restartSecMs ?? 100)],
  ['TimeoutStartUSec', formatSpan(unit.definition.timeoutStartMs)],
  ['TimeoutStopUSec', formatSpan(DEFAULT_TIMEOUT_MS)],
  ['RemainAfterExit', yesOrNo(unit.definition.remainAfterExit)],
];

const accounting = (
  { node, world }: Shell,
  { pid, definition, processStartedMs = 0 }: Readonly<Unit>,
): readonly Property[] => {
  const counterText = (value: number): string => (pid === 0 ? '[not set]' : String(Math.round(value)));
  return [
    ['MemoryCurrent', counterText(unitMemoryAt(node, definition.name, world.nowMs))],
    ['CPUUsageNSec', counterText(1e6 * unitCpuMs(node, definition.name, world.nowMs - processStartedMs))],
  ];
};

const DAY_MS = 86_400_000;
/** The dependencies that systemd adds to every service (DefaultDependencies=). */
const DEFAULT_REQUIRES = ['sysinit.target', 'system.slice'];
const DEFAULT_AFTER = ['basic.target', 'sysinit.target', 'systemd-journald.socket', 'system.slice'];

/** The timers are due once a day, three hours apart. Other units have none of these properties. */
const timerProperties = (shell: Shell, name: UnitName): readonly Property[] => {
  if (!TIMERS.includes(name)) return [];
  const offsetMs = (TIMERS.indexOf(name) * DAY_MS) / 8;
  const nextMs = Math.ceil((shell.wallMs(shell.world.nowMs) - offsetMs) / DAY_MS) * DAY_MS + offsetMs;
  return [
    ['NextElapseUSecRealtime', systemdDate(nextMs)],
    ['Unit', name.replace('.timer', '.service')],
  ];
};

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
    ['NeedDaemonReload', yesOrNo(unit !== undefined && manager.needsReload(name))],
  ];
  if (unit === undefined)
    return [
      ...(isService ? [['TimeoutStartUSec', formatSpan(DEFAULT_TIMEOUT_MS)] as const] : []),
      ...identity,
      ...state,
    ];
  const { definition } = unit;
  const wantedBy = manager.units().filter((other) => other.definition.wants.includes(name));
  const before = manager.units().filter((other) => other.definition.after.includes(name));
  const timer = name.replace('.service', '.timer');
  return [
    ...timerProperties(shell, name),
    ...(TIMERS.includes(timer) && isService ? [['TriggeredBy', timer] as const] : []),
    ...(isService ? [...serviceProperties(unit), ...accounting(shell, unit)] : []),
    ...identity,
    ['Requires', [...definition.requires, ...(isService ? DEFAULT_REQUIRES : [])].join(' ')],
    ['Requisite', ''],
    ['Wants', definition.wants.join(' ')],
    ['BindsTo', ''],
    ['PartOf', ''],
    ['RequiredBy', (manager.graph.requiredBy.get(name) ?? []).join(' ')],
    ['WantedBy', wantedBy.map((other) => other.definition.name).join(' ')],
    ['Before', before.map((other) => other.definition.name).join(' ')],
    ['After', [...definition.after, ...(isService ? DEFAULT_AFTER : [])].join(' ')],
    ...state,
    ['CanReload', yesOrNo(canReload(name))],
    ['ReloadResult', 'success'],
    ['StartLimitIntervalUSec', formatSpan(START_LIMIT_INTERVAL_MS)],
    ['StartLimitBurst', String(START_LIMIT_BURST)],
    ['AssertResult', yesOrNo(unit.invocation !== '')],
  ];
};

/** Properties of the manager itself: `systemctl show` without units. */
export const managerProperties = ({ manager }: Shell): readonly Property[] => [
  ['Version', SYSTEMD_VERSION],
  ['SystemState', manager.systemState],
];

/**
 * The lines that `show` prints for one unit. If `requestedNames` is undefined these are all properties; unknown names
 * print nothing.
 */
export const printProperties = (
  properties: readonly Property[],
  requestedNames: readonly string[] | undefined,
  valueOnly: boolean,
): string =>
  properties
    .filter(([name]) => requestedNames === undefined || requestedNames.includes(name))
    .map(([name, value]) => (valueOnly ? `${value}\n` : `${name}=${value}\n`))
    .join('');
