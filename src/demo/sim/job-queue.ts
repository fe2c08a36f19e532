/** The jobs of one simulated systemd: queues, merges and orders them, and keeps their results for a while. */
import type { UnitName } from '../../model/topology.ts';
import { type Job, type JobResult, type JobType, mergeJobTypes, mustWait, type UnitGraph } from './jobs.ts';

const MAX_EVENTS = 1000;

/** A job was queued, or has ended. */
export type JobEvent = {
  readonly seq: number;
  readonly id: number;
  readonly unit: UnitName;
  /** Absent if the job was queued. */
  readonly result?: JobResult;
};

export class JobQueue {
  readonly #graph: () => UnitGraph;
  readonly #jobs = new Map<UnitName, Job>();
  readonly #events: JobEvent[] = [];
  /** The number of jobs queued since boot, which is also the id of the last one. */
  installed = 0;

  /** `graph` returns the unit definitions as systemd last read them. */
  constructor(graph: () => UnitGraph) {
    this.#graph = graph;
  }

  of(unit: UnitName): Job | undefined {
    return this.#jobs.get(unit);
  }

  all(): readonly Job[] {
    return [...this.#jobs.values()];
  }

  /** How a job ended; undefined while it is queued or running, and again once it is forgotten. */
  result(id: number): JobResult | undefined {
    return this.#events.findLast((event) => event.id === id)?.result;
  }

  /** The events after `afterSeq`, oldest first. Only the newest events are kept. */
  eventsAfter(afterSeq: number): readonly JobEvent[] {
    return this.#events.filter(({ seq }) => seq > afterSeq);
  }

  /** Waiting jobs that may start now. */
  runnable(): readonly Job[] {
    return this.all().filter(
      (job) => job.state === 'waiting' && !mustWait(this.#graph(), this.#jobs.values(), job),
    );
  }

  /** Queues a job. If the unit already has one the two are merged, or the old one is cancelled when they contradict. */
  install(unit: UnitName, requestedType: JobType): void {
    const existingJob = this.#jobs.get(unit);
    const mergedType = existingJob === undefined ? undefined : mergeJobTypes(existingJob.type, requestedType);
    if (existingJob !== undefined && mergedType !== undefined) {
      // A running job that must now do more goes back to the queue.
      if (mergedType !== existingJob.type)
        this.#jobs.set(unit, { ...existingJob, type: mergedType, state: 'waiting' });
      return;
    }
    if (existingJob !== undefined) this.end(existingJob, 'canceled');
    this.installed += 1;
    this.#jobs.set(unit, { id: this.installed, unit, type: requestedType, state: 'waiting' });
    this.#recordEvent({ id: this.installed, unit });
  }

  begin(job: Job): void {
    this.#jobs.set(job.unit, { ...job, state: 'running' });
  }

  /** After the stop half of a restart, puts its start half back into the queue. */
  turnIntoStart(job: Job): void {
    this.#jobs.set(job.unit, { ...job, type: 'start', state: 'waiting' });
  }

  end(job: Job, result: JobResult): void {
    this.#jobs.delete(job.unit);
    this.#recordEvent({ id: job.id, unit: job.unit, result });
  }

  #recordEvent(event: Omit<JobEvent, 'seq'>): void {
    this.#events.push({ seq: (this.#events.at(-1)?.seq ?? 0) + 1, ...event });
    if (this.#events.length > MAX_EVENTS) this.#events.shift();
  }
}
