/** Defines the state of one unit on a simulated node, and the rules that concern only that unit. */
import { constants } from 'node:os';
import type { UnitDefinition } from './unit-definitions.ts';

/** The next step of a process, at a world time in ms. `again`: its program is called again at that time. */
export type ProcessStep =
  | { readonly kind: 'ready'; readonly atMs: number }
  | { readonly kind: 'exit'; readonly atMs: number; readonly code: number; readonly line?: string }
  | { readonly kind: 'again'; readonly atMs: number };

type UnitResult = 'success' | 'exit-code' | 'signal' | 'start-limit-hit';
export type ActiveState = 'inactive' | 'activating' | 'active' | 'deactivating' | 'failed';
export type SubState =
  'dead' | 'waiting' | 'start' | 'running' | 'exited' | 'active' | 'stop-sigterm' | 'auto-restart' | 'failed';

export type Unit = {
  /** As its manager last read it. */
  definition: UnitDefinition;
  active: ActiveState;
  sub: SubState;
  result: UnitResult;
  /** 0 when no process runs. */
  pid: number;
  /** ExecMainCode (0 none, 1 exited, 2 killed) and ExecMainStatus. */
  exit: { readonly how: 0 | 1 | 2; readonly status: number };
  restarts: number;
  /** The next start sets the number of restarts back to 0. */
  flushRestarts: boolean;
  invocation: string;
  statusText: string;
  /** The unit's port is open. With Type=simple this comes later than `active`. */
  serving: boolean;
  isEnabled: boolean;
  isFrozen: boolean;
  /** A `Condition…=` that is not met now: systemd skips every start. */
  unmet?: string;
  /** Whether the conditions were met at the last start. */
  condition: boolean;
  /** World times in ms. */
  conditionMs?: number;
  processStartedMs: number;
  inactiveExitMs?: number;
  activeEnterMs?: number;
  activeExitMs?: number;
  inactiveEnterMs?: number;
  stateChangeMs?: number;
  /** Timers, world ms. */
  next?: ProcessStep;
  stopAtMs?: number;
  restartAtMs?: number;
  /** The current window of the start limit: when it began, and the starts in it. */
  startsBeganMs: number;
  starts: number;
};

/** StartLimitBurst= of every unit. */
export const START_LIMIT_BURST = 5;
/** StartLimitIntervalSec= of every unit. Manual starts count, too. */
export const START_LIMIT_INTERVAL_MS = 300_000;

export const newUnit = (definition: UnitDefinition): Unit => ({
  definition,
  active: definition.name.endsWith('.timer') ? 'active' : 'inactive',
  sub: definition.name.endsWith('.timer') ? 'waiting' : 'dead',
  result: 'success',
  pid: 0,
  exit: { how: 0, status: 0 },
  restarts: 0,
  flushRestarts: false,
  invocation: '',
  statusText: '',
  serving: false,
  isEnabled: true,
  isFrozen: false,
  condition: false,
  processStartedMs: 0,
  startsBeganMs: 0,
  starts: 0,
});

/** The units that have an `ExecReload=`. */
export const canReload = (name: string): boolean => ['fiberlb.service', 'flashdns.service'].includes(name);

const isDown = (state: ActiveState): boolean => state === 'inactive' || state === 'failed';

export const isStoppable = (unit: Readonly<Unit>): boolean => !isDown(unit.active);

/** Active or starting: such a unit is restarted together with one that it requires. */
export const isUp = (unit: Readonly<Unit> | undefined): boolean =>
  unit?.active === 'active' || unit?.active === 'activating';

/** Changes state and stamps the times that `systemctl show` reports. */
export const setUnitState = (unit: Unit, active: ActiveState, sub: SubState, nowMs: number): void => {
  const previous = unit.active;
  unit.active = active;
  unit.sub = sub;
  unit.stateChangeMs = nowMs;
  unit.isFrozen = false;
  if (isDown(previous) && !isDown(active)) unit.inactiveExitMs = nowMs;
  if (!isDown(previous) && isDown(active)) unit.inactiveEnterMs = nowMs;
  if (previous !== 'active' && active === 'active') unit.activeEnterMs = nowMs;
  if (previous === 'active' && active !== 'active') unit.activeExitMs = nowMs;
};

/** Counts a start against systemd's rate limit, whose window opens at the first start. Returns false if refused. */
export const consumeStartLimit = (unit: Unit, nowMs: number): boolean => {
  if (unit.definition.kind === 'target') return true;
  if (unit.starts === 0 || nowMs > unit.startsBeganMs + START_LIMIT_INTERVAL_MS) {
    unit.startsBeganMs = nowMs;
    unit.starts = 0;
  }
  if (unit.starts >= START_LIMIT_BURST) return false;
  unit.starts += 1;
  return true;
};

/** World time of the unit's next event; Infinity when there is none. */
export const nextTimer = ({ next, stopAtMs, restartAtMs }: Readonly<Unit>): number =>
  Math.min(...[next?.atMs, stopAtMs, restartAtMs].filter((ms) => ms !== undefined));

const EXIT_NAMES = ['SUCCESS', 'FAILURE', 'INVALIDARGUMENT', 'NOTIMPLEMENTED', 'NOPERMISSION'];

/** systemd's name for an exit status, as in its log lines. */
export const exitName = (code: number): string => EXIT_NAMES[code] ?? 'n/a';

/** Signals that systemd counts as a clean end of a service: HUP, INT, PIPE, TERM. */
export const isCleanSignal = (signal: number): boolean => [1, 2, 13, 15].includes(signal);

const SIGNALS = Object.entries(constants.signals).map(([name, number]) => ({ name: name.slice(3), number }));

/** `KILL`, `TERM`; the number of an unknown signal. */
export const signalName = (signal: number): string =>
  SIGNALS.find(({ number }) => number === signal)?.name ?? String(signal);

/** The number of `KILL`, `SIGKILL` or `9`; undefined when unknown. */
export const signalNumber = (text: string): number | undefined => {
  const name = text.toUpperCase().replace(/^SIG/u, '');
  return SIGNALS.find((one) => one.name === name || String(one.number) === text)?.number;
};
