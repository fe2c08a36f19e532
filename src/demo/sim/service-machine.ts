/** Simulates the process of a unit and what systemd logs about it, with the states of systemd.service(5). */
import type { Job, JobResult } from './jobs.ts';
import type { Journal } from './journal.ts';
import { SYSLOG_PRIORITY } from './journal.ts';
import type { UnitDefinition } from './unit-definitions.ts';
import {
  type ActiveState,
  consumeStartLimit,
  exitName,
  isCleanSignal,
  type ProcessStep,
  type SubState,
  setUnitState,
  signalName,
  type Unit,
} from './unit-state.ts';

/**
 * Returns the next step of a process. Called at its start and after every `again`, whose time must be in the future.
 */
export type Program = (unit: UnitDefinition, startedAtMs: number, nowMs: number) => ProcessStep;

/** Events of a unit that end or start jobs. */
type MachineEvents = {
  readonly started: (unit: Unit) => void;
  readonly stopped: (unit: Unit) => void;
  readonly startFailed: (unit: Unit) => void;
  /** RestartSec has passed. */
  readonly restartDue: (unit: Unit) => void;
};

export type MachineOptions = {
  readonly journal: Journal;
  readonly program: Program;
  readonly random: () => number;
  readonly nowMs: () => number;
  readonly jobOf: (unit: Unit) => Job | undefined;
  readonly events: MachineEvents;
};

export type ProcessEnd =
  { readonly kind: 'exit'; readonly code: number } | { readonly kind: 'signal'; readonly signal: number };

/** The values of ExecMainCode. */
const CLD_EXITED = 1;
const CLD_KILLED = 2;

/** Time from SIGTERM until the process has ended. */
const STOP_MS = 100;

export const randomHex = (random: () => number, digits: number): string =>
  Array.from({ length: digits }, () => Math.floor(random() * 16).toString(16)).join('');

/** `iam.service - IAM: Authentication …`, as systemd's log lines name a unit. */
export const unitLogLabel = ({ definition }: Readonly<Unit>): string =>
  `${definition.name} - ${definition.description}`;

export class ServiceMachine {
  readonly #options: MachineOptions;
  #lastPid = 400;

  constructor(options: MachineOptions) {
    this.#options = options;
  }

  /** Starts a unit that is down. */
  start(unit: Unit): void {
    const { program, random, events } = this.#options;
    const now = this.#options.nowMs();
    const { name, type, kind } = unit.definition;
    if (!consumeStartLimit(unit, now)) {
      this.logSystemd(unit, SYSLOG_PRIORITY.warning, `${name}: Start request repeated too quickly.`);
      if (unit.result === 'success') unit.result = 'start-limit-hit';
      this.#fail(unit, undefined);
      return;
    }
    unit.conditionMs = now;
    unit.condition = unit.unmet === undefined;
    if (!unit.condition) {
      const reason = `because of an unmet condition check (${unit.unmet})`;
      this.logSystemd(unit, SYSLOG_PRIORITY.info, `${unitLogLabel(unit)} was skipped ${reason}.`, 'done');
      events.started(unit);
      return;
    }
    if (unit.flushRestarts) unit.restarts = 0;
    unit.flushRestarts = false;
    unit.result = 'success';
    unit.invocation = randomHex(random, 32);
    unit.processStartedMs = now;
    if (kind === 'target') {
      this.become(unit, 'active', 'active');
      this.logSystemd(unit, SYSLOG_PRIORITY.info, `Reached target ${unitLogLabel(unit)}.`, 'done');
      events.started(unit);
      return;
    }
    this.#lastPid += 1 + Math.floor(random() * 12);
    unit.pid = this.#lastPid;
    unit.exit = { how: 0, status: 0 };
    this.logSystemd(unit, SYSLOG_PRIORITY.info, `Starting ${unitLogLabel(unit)}...`);
    unit.next = program(unit.definition, now, now);
    if (type === 'simple') {
      this.#activate(unit, 'running', 'Started');
      return;
    }
    if (type === 'notify') unit.statusText = 'warming up';
    this.become(unit, 'activating', 'start');
  }

  /** Stops a unit that is not down: at once when it has no process, else with SIGTERM. */
  stop(unit: Unit): void {
    if (unit.active === 'deactivating') return;
    if (unit.pid === 0) {
      unit.restartAtMs = undefined;
      this.logSystemd(unit, SYSLOG_PRIORITY.info, `Stopped ${unitLogLabel(unit)}.`, 'done');
      this.become(unit, 'inactive', 'dead');
      this.#options.events.stopped(unit);
      return;
    }
    this.logSystemd(unit, SYSLOG_PRIORITY.info, `Stopping ${unitLogLabel(unit)}...`);
    unit.serving = false;
    unit.next = undefined;
    unit.stopAtMs = this.#options.nowMs() + STOP_MS;
    this.become(unit, 'deactivating', 'stop-sigterm');
  }

  runTimers(unit: Unit): void {
    const now = this.#options.nowMs();
    const { name } = unit.definition;
    if (unit.stopAtMs !== undefined && unit.stopAtMs <= now) this.#onTerminated(unit);
    if (unit.restartAtMs !== undefined && unit.restartAtMs <= now) {
      unit.restartAtMs = undefined;
      unit.restarts += 1;
      this.logSystemd(
        unit,
        SYSLOG_PRIORITY.info,
        `${name}: Scheduled restart job, restart counter is at ${unit.restarts}.`,
      );
      this.#options.events.restartDue(unit);
    }
    if (unit.next !== undefined && unit.next.atMs <= now) this.#runProcess(unit, unit.next);
  }

  /** The process ended by itself, or by a signal from outside. */
  processEnded(unit: Unit, end: ProcessEnd): void {
    if (unit.stopAtMs !== undefined) {
      this.#onTerminated(unit);
      return;
    }
    const { name, restartSecMs } = unit.definition;
    unit.next = undefined;
    unit.pid = 0;
    unit.serving = false;
    const signal = end.kind === 'signal' ? end.signal : 0;
    unit.exit =
      end.kind === 'exit' ? { how: CLD_EXITED, status: end.code } : { how: CLD_KILLED, status: signal };
    if (end.kind === 'exit' ? end.code === 0 : isCleanSignal(signal)) {
      this.#onCleanExit(unit, end.kind === 'exit');
      return;
    }
    unit.result = end.kind === 'exit' ? 'exit-code' : end.kind;
    const exitText =
      end.kind === 'exit'
        ? `code=exited, status=${end.code}/${exitName(end.code)}`
        : `code=killed, status=${signal}/${signalName(signal)}`;
    this.logSystemd(unit, SYSLOG_PRIORITY.notice, `${name}: Main process exited, ${exitText}`);
    this.#fail(unit, restartSecMs);
  }

  become(unit: Unit, active: ActiveState, sub: SubState): void {
    setUnitState(unit, active, sub, this.#options.nowMs());
  }

  /** Writes a journal line as systemd, about the unit and its current job. */
  logSystemd(unit: Unit, priority: number, message: string, result?: JobResult): void {
    const job = this.#options.jobOf(unit);
    this.#options.journal.append({
      atMs: this.#options.nowMs(),
      unit: unit.definition.name,
      from: 'systemd',
      identifier: 'systemd',
      pid: 1,
      priority,
      message,
      invocation: unit.invocation,
      ...(job === undefined ? {} : { job: { id: job.id, type: job.type, ...(result && { result }) } }),
    });
  }

  /** Writes a journal line as the unit's own process. */
  logProcess(unit: Unit, priority: number, message: string): void {
    const { name, identifier } = unit.definition;
    this.#options.journal.append({
      atMs: this.#options.nowMs(),
      unit: name,
      from: 'process',
      identifier,
      pid: unit.pid,
      priority,
      message,
      invocation: unit.invocation,
    });
  }

  #runProcess(unit: Unit, step: ProcessStep): void {
    unit.next = undefined;
    if (step.kind === 'ready') this.#onReady(unit);
    else if (step.kind === 'again')
      unit.next = this.#options.program(unit.definition, unit.processStartedMs, this.#options.nowMs());
    else {
      if (step.line !== undefined)
        this.logProcess(unit, step.code === 0 ? SYSLOG_PRIORITY.notice : SYSLOG_PRIORITY.error, step.line);
      this.processEnded(unit, step);
    }
  }

  #onReady(unit: Unit): void {
    const { port, type } = unit.definition;
    unit.serving = true;
    if (port !== undefined) this.logProcess(unit, SYSLOG_PRIORITY.info, `listening on :${port}`);
    if (type === 'notify') unit.statusText = port === undefined ? 'serving' : `serving on :${port}`;
    if (unit.active === 'activating') this.#activate(unit, 'running', 'Started');
  }

  #activate(unit: Unit, sub: SubState, verb: 'Started' | 'Finished'): void {
    this.become(unit, 'active', sub);
    this.logSystemd(unit, SYSLOG_PRIORITY.info, `${verb} ${unitLogLabel(unit)}.`, 'done');
    this.#options.events.started(unit);
  }

  /** The process is gone after a SIGTERM from systemd. */
  #onTerminated(unit: Unit): void {
    unit.stopAtMs = undefined;
    unit.pid = 0;
    unit.exit = { how: CLD_EXITED, status: 0 };
    unit.flushRestarts = true;
    this.logSystemd(unit, SYSLOG_PRIORITY.info, `${unit.definition.name}: Deactivated successfully.`);
    this.logSystemd(unit, SYSLOG_PRIORITY.info, `Stopped ${unitLogLabel(unit)}.`, 'done');
    this.become(unit, 'inactive', 'dead');
    this.#options.events.stopped(unit);
  }

  #onCleanExit(unit: Unit, byItself: boolean): void {
    const { name, type, remainAfterExit } = unit.definition;
    if (type === 'oneshot' && byItself) {
      if (remainAfterExit) this.#activate(unit, 'exited', 'Finished');
      else {
        this.become(unit, 'inactive', 'dead');
        this.logSystemd(unit, SYSLOG_PRIORITY.info, `Finished ${unitLogLabel(unit)}.`, 'done');
        this.#options.events.started(unit);
      }
      return;
    }
    unit.flushRestarts = true;
    this.logSystemd(unit, SYSLOG_PRIORITY.info, `${name}: Deactivated successfully.`);
    this.become(unit, 'inactive', 'dead');
    this.#options.events.startFailed(unit);
  }

  /** Waits in auto-restart for `restartInMs`; if that is undefined the unit stays `failed`. */
  #fail(unit: Unit, restartInMs: number | undefined): void {
    const wasStarting = unit.active !== 'active';
    this.logSystemd(
      unit,
      SYSLOG_PRIORITY.warning,
      `${unit.definition.name}: Failed with result '${unit.result}'.`,
    );
    if (wasStarting)
      this.logSystemd(unit, SYSLOG_PRIORITY.error, `Failed to start ${unitLogLabel(unit)}.`, 'failed');
    this.become(unit, 'failed', 'failed');
    if (restartInMs === undefined) unit.flushRestarts = true;
    else {
      unit.restartAtMs = this.#options.nowMs() + restartInMs;
      this.become(unit, 'activating', 'auto-restart');
    }
    this.#options.events.startFailed(unit);
  }
}
