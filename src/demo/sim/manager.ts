/** Simulates systemd (PID 1) on one node: units, jobs, restarts and the start limit, as observed in systemd 252. */
import type { UnitName } from '../../model/topology.ts';
import { JobQueue } from './job-queue.ts';
import { type Job, type JobResult, type JobType, transaction, type UnitGraph, unitGraph } from './jobs.ts';
import { Journal, SYSLOG_PRIORITY } from './journal.ts';
import { type Program, randomHex, ServiceMachine, unitLogLabel } from './service-machine.ts';
import { MULTI_USER, type UnitDefinition, type UnitEdit } from './unit-definitions.ts';
import { isStoppable, isUp, newUnit, nextTimer, type Unit } from './unit-state.ts';

export type RequestReply =
  | { readonly kind: 'not-found'; readonly unit: UnitName }
  /** `job` is undefined when there was nothing to do. */
  | { readonly kind: 'queued'; readonly job: number | undefined };

export type ManagerOptions = {
  readonly definitions: readonly UnitDefinition[];
  readonly program: Program;
  readonly random: () => number;
  /** Returns the world time, ms. The boot begins now. */
  readonly nowMs: () => number;
  /** The boot before this one, whose journal is kept. */
  readonly before?: Manager;
};

export class Manager {
  readonly bootId: string;
  readonly bootAtMs: number;
  readonly before: Manager | undefined;
  readonly journal = new Journal();
  /** The symbolic links in the node's /dev/shm. */
  readonly shared = new Map<string, { readonly text: string; readonly atMs: number }>();
  /** When each file was last written, by its path. */
  readonly written = new Map<string, number>();
  readonly queue: JobQueue = new JobQueue(() => this.graph);
  /** The units as systemd last read them, and their dependencies. */
  graph: UnitGraph;
  /** How often unit files were reloaded since the boot. */
  reloads = 0;
  /** Increases whenever a unit or a job may have changed. */
  changes = 0;
  /** World time of the next event that happens by itself; Infinity when there is none. */
  nextMs = Number.POSITIVE_INFINITY;
  /** When the boot's last job ended, world ms; undefined while booting. */
  finishedBootAtMs: number | undefined;
  /** True after `systemctl isolate rescue.target`: the bus and sshd are stopped, too. */
  isRescue = false;
  readonly #units: ReadonlyMap<UnitName, Unit>;
  /** Changes of unit files since systemd last read them. */
  readonly #pendingEdits = new Map<UnitName, UnitEdit>();
  readonly #machine: ServiceMachine;
  readonly #nowMs: () => number;
  #sessionPid = 21_000;

  constructor(options: ManagerOptions) {
    this.graph = unitGraph(options.definitions);
    this.#units = new Map(options.definitions.map((definition) => [definition.name, newUnit(definition)]));
    this.#machine = new ServiceMachine({
      ...options,
      journal: this.journal,
      jobOf: (unit) => this.queue.of(unit.definition.name),
      events: {
        started: (unit) => this.#onStarted(unit),
        stopped: (unit) => this.#onStopped(unit),
        startFailed: (unit) => this.#onStartFailed(unit),
        restartDue: (unit) => this.#enqueue('restart', unit.definition.name),
      },
    });
    this.bootAtMs = options.nowMs();
    this.before = options.before;
    this.#nowMs = options.nowMs;
    this.bootId = [8, 4, 4, 4, 12].map((digits) => randomHex(options.random, digits)).join('-');
    this.request('start', MULTI_USER);
  }

  get systemState(): 'starting' | 'running' | 'degraded' {
    if (this.finishedBootAtMs === undefined) return 'starting';
    return this.units().some((unit) => unit.active === 'failed') ? 'degraded' : 'running';
  }

  unit(name: UnitName): Readonly<Unit> | undefined {
    return this.#units.get(name);
  }

  units(): readonly Readonly<Unit>[] {
    return [...this.#units.values()];
  }

  /** Runs everything that is due. */
  step(): void {
    for (const unit of this.#units.values()) this.#machine.runTimers(unit);
    this.#runQueuedJobs();
  }

  /** systemctl start, stop or restart of one unit. */
  request(type: JobType, name: UnitName): RequestReply {
    if (!this.graph.definitions.has(name)) return { kind: 'not-found', unit: name };
    if (type === 'start' && name === MULTI_USER) this.isRescue = false;
    this.#enqueue(type, name);
    const job = this.queue.of(name)?.id;
    this.#runQueuedJobs();
    return { kind: 'queued', job };
  }

  /** Returns the units for which a request would queue a job, without queuing any. */
  wouldTouch(type: JobType, name: UnitName): readonly UnitName[] {
    return [...this.#plan(type, name).keys()];
  }

  /** Changes a unit file. This has no effect until systemd reads the file. */
  edit(name: UnitName, edit: UnitEdit): void {
    this.#pendingEdits.set(name, { ...this.#pendingEdits.get(name), ...edit });
    this.changes += 1;
  }

  /** systemctl enable, disable, freeze and thaw, or a condition that is not met from now on. */
  set(name: UnitName, setting: Partial<Pick<Unit, 'isEnabled' | 'isFrozen' | 'unmet'>>): void {
    Object.assign(this.#units.get(name) ?? {}, setting);
    this.changes += 1;
  }

  /** NeedDaemonReload: the file on disk differs from the one that was read. */
  needsReload(name: UnitName): boolean {
    return this.#pendingEdits.has(name);
  }

  /** systemctl daemon-reload: running units go on, with their new dependencies. */
  daemonReload(): void {
    for (const [name, edit] of this.#pendingEdits) {
      const unit = this.#units.get(name);
      if (unit !== undefined) unit.definition = { ...unit.definition, ...edit };
    }
    this.#pendingEdits.clear();
    this.graph = unitGraph([...this.#units.values()].map(({ definition }) => definition));
    this.reloads += 1;
    this.changes += 1;
  }

  /** Stops everything until multi-user.target is started. */
  rescue(): void {
    this.isRescue = true;
    for (const name of this.#units.keys()) this.request('stop', name);
  }

  /** Clears a unit's failure and its start limit; false when there is no such unit. */
  resetFailed(name: UnitName): boolean {
    const unit = this.#units.get(name);
    if (unit === undefined) return false;
    this.changes += 1;
    unit.starts = 0;
    unit.restarts = 0;
    unit.result = 'success';
    if (unit.active === 'failed') this.#machine.become(unit, 'inactive', 'dead');
    return true;
  }

  /** Sends a signal to the unit's process: HUP, INT, PIPE and TERM end it cleanly, others as a failure. */
  kill(name: UnitName, signal: number): 'not-found' | 'not-running' | 'sent' {
    const unit = this.#units.get(name);
    if (unit === undefined) return 'not-found';
    if (unit.pid === 0) return 'not-running';
    this.#machine.processEnded(unit, { kind: 'signal', signal });
    this.#runQueuedJobs();
    return 'sent';
  }

  /** The unit's process writes a last line and exits by itself. Does nothing if no process runs. */
  crash(name: UnitName, code: number, line: string): void {
    const unit = this.#units.get(name);
    if (unit === undefined || unit.pid === 0) return;
    this.#machine.logProcess(unit, SYSLOG_PRIORITY.error, line);
    this.#machine.processEnded(unit, { kind: 'exit', code });
    this.#runQueuedJobs();
  }

  /** Writes a line to the journal as the unit's own process. */
  log(name: UnitName, priority: number, line: string): void {
    const unit = this.#units.get(name);
    if (unit !== undefined) this.#machine.logProcess(unit, priority, line);
  }

  /** Writes a line to the journal as a program in a login session, through syslog. */
  logSession(identifier: string, message: string): void {
    this.#sessionPid += 7;
    this.journal.append({
      atMs: this.#nowMs(),
      unit: 'session-1.scope',
      from: 'session',
      identifier,
      pid: this.#sessionPid,
      priority: SYSLOG_PRIORITY.notice,
      message,
      invocation: '',
    });
  }

  /** A transaction without the jobs that would change nothing. */
  #plan(type: JobType, anchor: UnitName): ReadonlyMap<UnitName, JobType> {
    const jobs = transaction(this.graph, anchor, type, (name) => isUp(this.#units.get(name)));
    return new Map([...jobs].filter(([name, jobType]) => !this.#isRedundant(name, jobType)));
  }

  #isRedundant(name: UnitName, jobType: JobType): boolean {
    const unit = this.#units.get(name);
    if (unit === undefined) return true;
    if (this.queue.of(name) !== undefined) return false;
    return jobType === 'start' ? unit.active === 'active' : jobType === 'stop' && !isStoppable(unit);
  }

  #enqueue(type: JobType, anchor: UnitName): void {
    for (const [name, jobType] of this.#plan(type, anchor)) this.queue.install(name, jobType);
  }

  #runQueuedJobs(): void {
    this.changes += 1;
    let progressed = true;
    while (progressed) {
      progressed = false;
      for (const job of this.queue.runnable()) {
        const unit = this.#units.get(job.unit);
        // An earlier job of this round may have changed or ended this one.
        if (unit !== undefined && this.queue.of(job.unit) === job && this.#run(unit, job)) progressed = true;
      }
    }
    if (this.queue.all().length === 0) this.finishedBootAtMs ??= this.#nowMs();
    this.nextMs = Math.min(...[...this.#units.values()].map(nextTimer));
  }

  /** Runs a job that may start now; false when the unit is not ready for it. */
  #run(unit: Unit, job: Job): boolean {
    if (job.type === 'start') return this.#runStart(unit, job);
    this.queue.begin(job);
    if (isStoppable(unit)) this.#machine.stop(unit);
    else this.#onStopped(unit);
    return true;
  }

  #runStart(unit: Unit, job: Job): boolean {
    if (unit.active === 'active') {
      this.#finish(job, 'done');
      return true;
    }
    // A start waits until the process has stopped, and between two tries until RestartSec has passed.
    if (unit.active === 'deactivating' || unit.sub === 'auto-restart') return false;
    this.queue.begin(job);
    if (unit.active !== 'activating') this.#machine.start(unit);
    return true;
  }

  #finish(job: Job, result: JobResult): void {
    this.queue.end(job, result);
    if (result !== 'done' && result !== 'canceled') this.#failDependents(job);
  }

  /** Fails the start jobs of all units that require this one, with the result `dependency`. */
  #failDependents(job: Job): void {
    for (const name of this.graph.requiredBy.get(job.unit) ?? []) {
      const dependent = this.queue.of(name);
      const unit = this.#units.get(name);
      if (dependent?.type !== 'start' || unit === undefined) continue;
      const result = `${name}: Job ${name}/start failed with result 'dependency'.`;
      this.#machine.logSystemd(
        unit,
        SYSLOG_PRIORITY.warning,
        `Dependency failed for ${unitLogLabel(unit)}.`,
        'dependency',
      );
      this.#machine.logSystemd(unit, SYSLOG_PRIORITY.notice, result, 'dependency');
      this.#finish(dependent, 'dependency');
    }
  }

  /** The stop half of a stop or restart job is over. */
  #onStopped(unit: Unit): void {
    const job = this.queue.of(unit.definition.name);
    if (job?.state !== 'running') return;
    if (job.type === 'stop') this.#finish(job, 'done');
    else if (job.type === 'restart') this.queue.turnIntoStart(job);
  }

  #onStarted(unit: Unit): void {
    const job = this.queue.of(unit.definition.name);
    if (job?.type === 'start') this.#finish(job, 'done');
  }

  #onStartFailed(unit: Unit): void {
    const job = this.queue.of(unit.definition.name);
    if (job?.type === 'start' && job.state === 'running') this.#finish(job, 'failed');
  }
}
