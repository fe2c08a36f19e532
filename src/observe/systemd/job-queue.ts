/**
 * Collects the order of systemd's queued jobs, and what the running ones are doing. A boot may wait for any unit, and
 * most of those are not watched. No rights are needed.
 */

import type { JobQueue, OrderedJob } from '../../model/boot-facts.ts';
import { CLOUD_INIT_MAIN, isCloudInit } from '../../model/cloud-init.ts';
import type { QueuedJob } from '../../model/observation.ts';
import { sanitiseLine } from '../../model/text/sanitise.ts';
import { isUnitName } from '../../model/topology/unit-name.ts';
import { isRunningJob } from '../../model/unit-state.ts';
import { defineCollector } from '../collect/collector.ts';
import { capturesIn, type Lines } from '../collect/parts.ts';
import { withoutSecrets } from '../sudo/sudo-arguments.ts';
import { microsecondsAsMs, raw, shortText, showUnits } from './properties.ts';

/** An ordinary boot passes most jobs sooner, and is not asked for their order, ms. */
const LASTING_MS = 8000;
const MAX_JOBS = 200;
const MAX_LINKS = 8;
const COMMAND_CHARS = 120;

const NO_JOBS: JobQueue = { jobs: [], unpluggedLinks: [] };

export const JOB_QUEUE_PARTS = {
  processes: [['ps', '-e', '--sort=start_time', '--width', '500', '-o', 'unit:100,args']],
  links: [['ip', '-o', 'link', 'show']],
};

const JOB_PROPERTIES = {
  after: ['After', raw],
  description: ['Description', shortText],
  startMs: ['InactiveExitTimestampMonotonic', microsecondsAsMs],
} as const;

/** The programs and arguments of the processes that do a unit's work, oldest first. */
const commandsOf = (processes: Lines, unit: string): readonly (readonly string[])[] => {
  const commandsIn = (name: string) =>
    processes.flatMap((line) => {
      const [owner, path = '', ...args] = line.trim().split(/\s+/u);
      return owner === name ? [[path.slice(path.lastIndexOf('/') + 1), ...args]] : [];
    });
  const delegated = isCloudInit(unit) ? commandsIn(CLOUD_INIT_MAIN) : [];
  return delegated.length > 0 ? delegated : commandsIn(unit);
};

const STARTING_VERB = /^(?:(?:try-)?(?:reload-or-)?restart|start|enable)$/u;

/** The units for whose start this command waits. */
const unitsStartedBy = ([program, ...args]: readonly string[]): readonly string[] => {
  const [verb = '', ...names] = args.filter((argument) => !argument.startsWith('-'));
  const waits = !args.includes('--no-block') && (verb !== 'enable' || args.includes('--now'));
  return program === 'systemctl' && STARTING_VERB.test(verb) && waits
    ? names.map((name) =>
        /\.(?:service|target|socket|mount|timer|path)$/u.test(name) ? name : `${name}.service`,
      )
    : [];
};

type JobFields = { readonly after: string; readonly description?: string; readonly startMs?: number };

/** systemd does not say when a job began. Only the start of a unit with processes leaves a time in its properties. */
const isDatedByUnit = ({ type, unit }: QueuedJob): boolean => type === 'start' && !unit.endsWith('.device');

/**
 * Builds the queue from the jobs of a snapshot, the properties of their units, and the output of `JOB_QUEUE_PARTS`.
 * `seenMs` is when a job was first seen running, on the node's monotonic clock.
 */
export const parseJobQueue = (
  queued: readonly (QueuedJob & { readonly seenMs?: number | undefined })[],
  fieldsByUnit: ReadonlyMap<string, JobFields>,
  { processes, links }: Readonly<Record<keyof typeof JOB_QUEUE_PARTS, Lines>>,
): JobQueue => {
  const units = new Set(queued.map(({ unit }) => unit));
  const jobs = queued.map((job): OrderedJob => {
    const { unit } = job;
    const { after = '', description, startMs } = fieldsByUnit.get(unit) ?? {};
    if (!isRunningJob(job)) return { unit, after: after.split(' ').filter((name) => units.has(name)) };
    const sinceMs = (isDatedByUnit(job) && startMs) || job.seenMs;
    const commands = commandsOf(processes, unit);
    const [program, ...args] = commands.at(-1) ?? [];
    const command = program && sanitiseLine(withoutSecrets(program, args), COMMAND_CHARS);
    const starts = commands.flatMap(unitsStartedBy).filter((name) => units.has(name));
    return { unit, after: [], running: { sinceMs, description, command, starts } };
  });
  const unpluggedLinks = capturesIn(links, /^\d+: ([\w.-]{1,15})[@:]\S* <NO-CARRIER,/u);
  return { jobs, unpluggedLinks: unpluggedLinks.slice(0, MAX_LINKS) };
};

/** When a job was first seen, on our monotonic clock and on that of its node, ms. */
type Sighting = { readonly ownMs: number; readonly nodeMs: number | undefined };

export const jobQueueCollector = defineCollector({
  name: 'jobQueue',
  everyMs: 5000,
  /** `sightings` are by the id of each job that holds up the others. */
  newState: () => ({ sightings: new Map<number, Sighting>(), isFirstRead: true }),
  limits: { isShared: true },
  read: async ({ shell, snapshot, clock, cluster, node }, state) => {
    const { sightings, isFirstRead } = state;
    state.isFirstRead &&= snapshot === undefined;
    const queued = (snapshot?.jobs ?? []).filter(({ unit }) => isUnitName(unit)).slice(0, MAX_JOBS);
    // If no job runs, they may wait for each other.
    const holdingIds = (queued.some(isRunningJob) ? queued.filter(isRunningJob) : queued).map(({ id }) => id);
    const nowMs = clock.monotonic();
    // A job that is there from the beginning may have lasted for any time.
    const sighting = { ownMs: isFirstRead ? -Infinity : nowMs, nodeMs: snapshot?.monotonicMs };
    for (const id of sightings.keys()) if (!holdingIds.includes(id)) sightings.delete(id);
    for (const id of holdingIds) sightings.set(id, sightings.get(id) ?? sighting);
    const isLasting = [...sightings.values()].some(({ ownMs }) => nowMs - ownMs >= LASTING_MS);
    if (!isLasting || queued.every(isRunningJob))
      return cluster?.facts.jobQueue.has(node.name) ? NO_JOBS : undefined;
    const units = queued.map(({ unit }) => unit);
    const { fieldsByUnit } = await showUnits(shell, JOB_PROPERTIES, units);
    if (fieldsByUnit.size === 0) return undefined;
    const jobs = queued.map((job) => ({ ...job, seenMs: sightings.get(job.id)?.nodeMs }));
    return parseJobQueue(jobs, fieldsByUnit, (await shell.parts(JOB_QUEUE_PARTS)).parts);
  },
});
