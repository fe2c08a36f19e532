/** The changing properties of a simulated unit, with their D-Bus types. `systemctl show` and the bus both use them. */
import type { Unit } from '../sim/unit-state.ts';
import { monotonicUs, type Shell } from './reply.ts';

/** An entry of a D-Bus dict of variants, as the marshaller takes it. */
export type TypedProperty = readonly [name: string, variant: readonly [type: string, value: unknown]];

export const jobPath = (id: number): string => `/org/freedesktop/systemd1/job/${id}`;

/** A time on both clocks of the node, in µs; 0 means never. */
const timestamps = (shell: Shell, name: string, atMs: number | undefined): readonly TypedProperty[] => [
  [name, ['t', atMs === undefined ? 0 : Math.round(shell.wallMs(atMs) * 1000)]],
  [`${name}Monotonic`, ['t', monotonicUs(shell.manager, atMs)]],
];

/** The properties of the Service interface, in the order of systemd 252. Without `unit`, those of a missing unit. */
export const serviceState = (unit?: Readonly<Unit>): readonly TypedProperty[] => [
  // A forking daemon has no main process until it has forked.
  [
    'MainPID',
    ['u', unit?.definition.type === 'forking' && unit.active === 'activating' ? 0 : (unit?.pid ?? 0)],
  ],
  ['StatusText', ['s', unit?.statusText ?? '']],
  ['Result', ['s', unit?.result ?? 'success']],
  ['NRestarts', ['u', unit?.restarts ?? 0]],
  ['ExecMainCode', ['i', unit?.exit.how ?? 0]],
  ['ExecMainStatus', ['i', unit?.exit.status ?? 0]],
];

/** The properties of the Unit interface, which every unit has. */
export const unitState = (shell: Shell, unit?: Readonly<Unit>): readonly TypedProperty[] => {
  const job = unit && shell.manager.queue.of(unit.definition.name);
  return [
    ['ActiveState', ['s', unit?.active ?? 'inactive']],
    ['FreezerState', ['s', unit?.isFrozen ? 'frozen' : 'running']],
    ['SubState', ['s', unit?.sub ?? 'dead']],
    ...timestamps(shell, 'StateChangeTimestamp', unit?.stateChangeMs),
    ...timestamps(shell, 'InactiveExitTimestamp', unit?.inactiveExitMs),
    ...timestamps(shell, 'ActiveEnterTimestamp', unit?.activeEnterMs),
    ...timestamps(shell, 'ActiveExitTimestamp', unit?.activeExitMs),
    ...timestamps(shell, 'InactiveEnterTimestamp', unit?.inactiveEnterMs),
    ['Job', ['(uo)', job === undefined ? [0, '/'] : [job.id, jobPath(job.id)]]],
    ['ConditionResult', ['b', unit?.condition ?? false]],
    ...timestamps(shell, 'ConditionTimestamp', unit?.conditionMs),
    ['InvocationID', ['ay', Buffer.from(unit?.invocation ?? '', 'hex')]],
  ];
};
