/** Creates one polling task for each collector of each node, and runs collectors when their trigger fires. */

import { isDeepStrictEqual } from 'node:util';
import PQueue from 'p-queue';
import { nodesToDiagnose } from '../diagnose/clues/clues.ts';
import type { Finding } from '../model/finding.ts';
import type { NodeName } from '../model/inventory.ts';
import type { NodeUnits, Observation } from '../model/observation.ts';
import { CALM_INTERVAL_MS, RARE_INTERVAL_MS } from '../model/topology/check-schedule.ts';
import type { NodeCollector } from '../observe/poll/node-collector.ts';
import type { PollTask } from '../observe/poll/poller.ts';
import { waitAtMost } from '../observe/ssh/wait.ts';
import {
  type Collected,
  type CollectRequest,
  isAboutFault,
  type Trigger,
  type ViewData,
} from '../observe/systemd/collector.ts';
import type { PollTaskOptions } from './poll-options.ts';

/** The id of a collector's task. The task of the snapshot has the name `units`. */
export const taskId = (node: NodeName, collector: string): string => `${node}#${collector}`;

/** A fault collector that gets no answer is retried this many times, once after each later snapshot. */
const RETRIES = 3;

/** The shortest time between two runs of a fault collector that a daemon-reload or `againWhile` repeats. */
const COLLECTOR_REST_MS = 15_000;

/** These triggers ask all nodes, so they share a queue. A confirmation asks few nodes, and bypasses it. */
const VIEW_TRIGGERS: readonly Trigger[] = ['events', 'units-view', 'past'];

const VIEWS_AT_ONCE = 8;

/** A collector on one node, and the requests for its next run. */
type Job = NodeCollector['collectors'][number] & {
  readonly id: string;
  /** The callers of `collect` that wait for the next run. Each gets the `data`. */
  readonly callers: { readonly trigger: Trigger; readonly request: CollectRequest; data?: ViewData }[];
  /** A run at `dueMs` or later, which stays pending until it has an answer or no retries are left. */
  pending?: { readonly trigger: Trigger; readonly dueMs: number; readonly retries: number };
  lastRunMs: number;
  /** Whether its last run got an answer. */
  hasAnswered?: boolean;
  /** Its last observation, which may not have reached the facts yet. */
  reported?: Observation;
};

/**
 * Runs the collectors of a trigger on one node, and resolves when they have ended. Their observations go to the facts,
 * and other answers to the caller. A node that is not connected gives none. Never rejects.
 */
export type Collect = (node: NodeName, trigger: Trigger, request?: CollectRequest) => Promise<ViewData>;

/** The tasks of the collectors, and the functions that trigger them. */
export const collectorTasks = ({
  nodes,
  clock,
  observe,
  isAwaited,
  cluster,
  pollNow,
  calm,
}: PollTaskOptions) => {
  const jobs = new Map(
    nodes.map(({ node: { name: node }, collectors }) => [
      node,
      collectors.map(
        (one): Job => ({ ...one, id: taskId(node, one.name), callers: [], lastRunMs: -Infinity }),
      ),
    ]),
  );
  const jobsOn = (node: NodeName): readonly Job[] => jobs.get(node) ?? [];
  const dueAt = (node: NodeName, trigger: Trigger) =>
    jobsOn(node).filter((job) => job.dueAt?.includes(trigger));
  const viewQueue = new PQueue({ concurrency: VIEWS_AT_ONCE });
  /** The nodes whose pending jobs wait for the judgement of their first snapshot. */
  const unjudged = new Set<NodeName>();
  let knownFaults: ReadonlySet<string> = new Set();

  const makePending = (job: Job, trigger: Trigger): void => {
    if (trigger !== 'fault' && trigger !== 'events' && job.pending) return;
    const dueMs = trigger === 'reload' ? job.lastRunMs + COLLECTOR_REST_MS : -Infinity;
    job.pending = { trigger, dueMs, retries: RETRIES };
  };
  const runPending = (node: NodeName): void => {
    const due = jobsOn(node).filter(({ pending }) => pending && pending.dueMs <= clock.monotonic());
    if (due.length === 0) return;
    if (cluster().facts.units.has(node)) void pollNow(due.map(({ id }) => id));
    else unjudged.add(node);
  };
  /** Runs the collectors of a trigger on one node. Fault collectors wait for its first snapshot, and are retried. */
  const fire = (node: NodeName, trigger: Trigger): void => {
    const due = dueAt(node, trigger);
    void pollNow(due.filter((job) => !isAboutFault(job)).map(({ id }) => id));
    for (const job of due.filter(isAboutFault)) makePending(job, trigger);
    runPending(node);
  };
  const collect: Collect = async (node, trigger, request = {}) => {
    const answers = dueAt(node, trigger).map(async ({ id, callers, isNeededBy = () => true, maxWaitMs }) => {
      const plans = request.plans?.filter(isNeededBy);
      if (plans?.length === 0) return undefined;
      const caller: Job['callers'][number] = { trigger, request: { ...request, plans } };
      callers.push(caller);
      const run = pollNow([id]);
      await (maxWaitMs === undefined ? run : waitAtMost(run, maxWaitMs));
      return caller.data;
    });
    return Object.assign({}, ...(await Promise.all(answers)));
  };

  /** An answer that the facts already hold need not be judged or recorded. */
  const isKnown = (observation: Observation): boolean =>
    'answer' in observation &&
    isDeepStrictEqual(cluster().facts[observation.kind].get(observation.node), observation.answer);
  const report = (job: Job, observation: Observation): void => {
    if (isKnown(observation) && isKnown(job.reported ?? observation)) return;
    job.reported = observation;
    observe(observation, job.isRoutine?.(observation) === true && !isAwaited?.());
  };
  const isFirst = (answer: Collected | undefined): boolean =>
    answer !== undefined && 'answer' in answer && !cluster().facts[answer.kind].has(answer.node);
  /** Runs a job once, for all callers that have come before. Resolves with whether it got an answer. */
  const runJob = async ({ node, blindSpots }: NodeCollector, job: Job, signal: AbortSignal) => {
    const [pending, callers] = [job.pending, job.callers.splice(0)];
    job.pending = undefined;
    job.lastRunMs = clock.monotonic();
    const requests = callers.map(({ request }) => request);
    const request = Object.assign({}, ...requests, { plans: requests.flatMap(({ plans = [] }) => plans) });
    const ask = async () => (signal.aborted ? undefined : job.ask(signal, request));
    const isForView = [pending, ...callers].some((one) => one && VIEW_TRIGGERS.includes(one.trigger));
    const answer = await (isForView ? viewQueue.add(ask) : ask());
    if (job.feeds && isFirst(answer)) await pollNow([taskId(node.name, job.feeds)]);
    if (signal.aborted) return false;
    if (answer === undefined && pending?.retries)
      job.pending ??= { ...pending, retries: pending.retries - 1 };
    const spots = blindSpots();
    if (!isDeepStrictEqual(spots, cluster().facts.blindSpots.get(node.name) ?? []))
      observe({ kind: 'blindSpots', node: node.name, answer: spots }, !isAwaited?.());
    if (answer?.kind === 'view') for (const caller of callers) caller.data = answer.data;
    else if (answer) report(job, answer);
    job.hasAnswered = answer !== undefined;
    return job.hasAnswered;
  };

  return {
    all: nodes.flatMap((node) =>
      jobsOn(node.node.name).map(
        (job): PollTask => ({
          id: job.id,
          intervalMs: job.everyMs ?? Infinity,
          paceMs: () => {
            if (!calm?.isCalm(node.node.name) || !job.maySlowDown()) return job.everyMs ?? Infinity;
            return job.changesRarely && job.hasAnswered ? RARE_INTERVAL_MS : CALM_INTERVAL_MS;
          },
          run: (signal) => runJob(node, job, signal),
        }),
      ),
    ),
    fire,
    collect,
    slowedCollectorsOn: (node: NodeName) => jobsOn(node).flatMap((job) => (job.maySlowDown() ? job.id : [])),
    /** Runs the collectors that a new snapshot has made due. */
    afterSnapshot: (context: NodeCollector, now: NodeUnits, before: NodeUnits | undefined): void => {
      for (const job of jobsOn(context.node.name)) {
        if (job.isDue?.(now, before, context)) void pollNow([job.id]);
        if (job.againWhile?.(cluster(), context.node)) makePending(job, 'reload');
      }
      runPending(context.node.name);
    },
    /** Fires `fault` for each cause that is new, or has a new kind or place. Must be called after each judgement. */
    fireOnFaults: (): void => {
      const now = cluster();
      const keyOf = ({ id, kind, where, rhythm }: Finding): string =>
        rhythm ? id : `${id} ${kind} ${where}`;
      const all = [...now.causes, ...now.warnings];
      const added = all.filter((cause) => !knownFaults.has(keyOf(cause)));
      knownFaults = new Set(all.map(keyOf));
      for (const node of nodesToDiagnose(added, now)) fire(node, 'fault');
      for (const node of unjudged) if (now.facts.units.has(node) && unjudged.delete(node)) runPending(node);
    },
  };
};
