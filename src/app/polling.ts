/**
 * Creates the tasks that poll the cluster: one for each check, for each node's snapshot, and for each collector of a
 * node. The console repeats them, while `status` runs them until each has answered (poll-once.ts).
 */

import { isDeepStrictEqual } from 'node:util';
import PQueue from 'p-queue';
import type { Config } from '../config/types.ts';
import { nodesToDiagnose } from '../diagnose/clues/clues.ts';
import { DEFAULT_SLOW_MS } from '../diagnose/health/check-verdict.ts';
import { isUnreachable } from '../diagnose/health/reachability.ts';
import { type AnswerVerdict, namedFault, readAnswer } from '../facts/answer.ts';
import { unreadFailure } from '../facts/readable.ts';
import type { Clock } from '../lib/clock.ts';
import { COMMAND_INTERVAL_MS, HUNG_PAUSE_MS } from '../model/checks/kinds.ts';
import type { Cluster } from '../model/cluster.ts';
import type { Finding } from '../model/finding.ts';
import type { CheckTarget, NodeName } from '../model/inventory.ts';
import type { NodeUnits, Observation, ProbeResult } from '../model/observation.ts';
import { share } from '../model/share.ts';
import { CALM_INTERVAL_MS, RARE_INTERVAL_MS, scheduleOf } from '../model/topology/check-schedule.ts';
import { expectedTargets, serviceByUnit } from '../model/topology/graph.ts';
import { topologyAt } from '../model/topology/same-unit.ts';
import { isPattern } from '../model/topology/service-units.ts';
import { DOOR, type UnitName } from '../model/topology.ts';
import { isNewBoot, unitIn } from '../model/unit.ts';
import type { Prober } from '../observe/checks/prober.ts';
import type { Calm } from '../observe/poll/calm.ts';
import type { NodeCollector } from '../observe/poll/node-collector.ts';
import type { Poller, PollTask } from '../observe/poll/poller.ts';
import { waitAtMost } from '../observe/ssh/wait.ts';
import {
  type Collected,
  type CollectRequest,
  isAboutFault,
  type Trigger,
  type ViewData,
} from '../observe/systemd/collector.ts';
import { runState } from '../observe/systemd/unit-signals.ts';

/** The id of a collector's task. The task of the snapshot has the name `units`. */
export const taskId = (node: NodeName, collector: string): string => `${node}#${collector}`;

/** A fault collector that gets no answer is retried this many times, once after each later snapshot. */
const RETRIES = 3;
/** The shortest time between two runs of a fault collector that a daemon-reload or `againWhile` repeats. */
const COLLECTOR_REST_MS = 15_000;
/** These triggers ask all nodes, so they share a queue. A confirmation asks few nodes, and bypasses it. */
const VIEW_TRIGGERS: readonly Trigger[] = ['events', 'units-view', 'past'];
const VIEWS_AT_ONCE = 8;
/** An action requests polls every second. A command check pauses at least this long between its runs. */
const COMMAND_REST_MS = 2000;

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
};

/**
 * Runs the collectors of a trigger on one node, and resolves when they have ended. Their observations go to the facts,
 * and other answers to the caller. A node that is not connected gives none. Never rejects.
 */
export type Collect = (node: NodeName, trigger: Trigger, request?: CollectRequest) => Promise<ViewData>;

export type PollTaskOptions = {
  readonly config: Config;
  readonly nodes: readonly NodeCollector[];
  readonly probe: Prober['probe'];
  /** The timeout of a snapshot including the login, ms, if no earlier poll has logged in. */
  readonly loginMs?: number;
  readonly clock: Clock;
  /** `isRoutine`: the result can wait for the next tick of the clock. */
  readonly observe: (observation: Observation, isRoutine?: boolean) => void;
  /** Takes observations that must be drawn at once. */
  readonly push?: (observation: Observation) => void;
  /** Whether an action waits for the next poll, whatever its result. */
  readonly isAwaited?: () => boolean;
  /** Absent: every node is asked at full speed. */
  readonly calm?: Calm;
  /** The newest judgement. */
  readonly cluster: () => Cluster;
  readonly pollNow: Poller['pollNow'];
  /** Called when an unreachable node has answered a check, so that ssh can be retried at once. */
  readonly onResponse?: (node: NodeName) => void;
  /** Called when a node has a new alias, or a new unit that matches a pattern. */
  readonly onNewUnits?: (node: NodeName) => void;
};

/**
 * Whether to check the account's rights. A read-only console does not need them, and a sudo that asks for a password
 * does not answer without it.
 */
export const asksRights = ({ ssh, readOnly }: Pick<Config, 'ssh' | 'readOnly'>): boolean =>
  ssh.enabled && ssh.checkRights && !readOnly && !(ssh.sudo && ssh.sudoAsks);

/** The interval of a command whose result is confirmed. `hangs`: how often it has hung in a row. */
const commandPaceMs = (intervalMs: number, last: ProbeResult | undefined, hangs: number): number => {
  if (last === undefined || last.ok || last.failure.kind === 'not-run') return intervalMs;
  // The end of a fault must be seen soon, however long the interval is.
  if (last.failure.kind !== 'hung') return Math.min(intervalMs, COMMAND_INTERVAL_MS);
  // Each run may leave a process that cannot be killed.
  return Math.max(intervalMs, last.phases.totalMs + Math.min(COMMAND_REST_MS * 2 ** hangs, HUNG_PAUSE_MS));
};

/** Whether nothing has changed but the time and the usage of CPU and memory, which need not be drawn at once. */
const isAsBefore = (now: NodeUnits, before: NodeUnits | undefined): boolean => {
  const gist = ({ systemState, units }: NodeUnits) => [
    systemState,
    units.map(({ memory: _, ...rest }) => rest),
  ];
  const isSameUnits = now.units === before?.units && now.systemState === before.systemState;
  return isSameUnits || (before !== undefined && isDeepStrictEqual(gist(now), gist(before)));
};

/** A text that changes when unit files are edited on the node's disk, and when its systemd reloads them. */
const outdatedUnits = ({ units }: NodeUnits): string =>
  units.flatMap(({ unit, needsReload }) => (needsReload ? [unit] : [])).join(' ');

/** The parts of an answer whose change wakes a calm node. */
const gistOf = (verdict: AnswerVerdict | undefined) => [
  verdict?.reason?.kind,
  verdict?.raft,
  verdict?.clusterSize,
];

/** The tasks of the checks, and the functions that run some of them early. */
const checkTasks = (options: PollTaskOptions, onAnswer: (node: NodeName) => void) => {
  const { config, probe, clock, observe, isAwaited, cluster, pollNow, calm } = options;
  const { topology, inventory, poll } = config;
  const targets = expectedTargets(topology, inventory);
  const commands = targets.filter(({ spec }) => spec.kind === 'command');
  const restsUntilMs = new Map<string, number>();
  const idsOn = (node: NodeName, isWanted: (target: CheckTarget) => boolean): readonly string[] =>
    targets.filter((target) => target.node === node && isWanted(target)).map(({ id }) => id);

  /**
   * Command checks run seldom. When a check begins or ceases to fail, the command checks that may show the cause run at
   * once: those on its node, and those of its dependencies on other nodes.
   */
  const runCommandsFor = ({ id, node, service }: CheckTarget): void => {
    const localCommands = commands.filter((one) => one.node === node);
    const { needs = [] } = topology.services.find(({ name }) => name === service) ?? {};
    const remoteNeeds = needs.filter((name) => !localCommands.some((one) => one.service === name));
    const due = [...localCommands, ...commands.filter((one) => remoteNeeds.includes(one.service))];
    if (due.length > 0) void pollNow(due.flatMap((one) => (one.id === id ? [] : one.id)));
  };

  const taskOf = (target: CheckTarget): PollTask => {
    const { spec } = target;
    const { intervalMs, fall } = scheduleOf(spec, poll);
    const isCommand = spec.kind === 'command';
    let last: ProbeResult | undefined;
    let lastVerdict: AnswerVerdict | undefined;
    let wasOk: boolean | undefined;
    let hangs = 0;
    let sameInRow = 0;
    /** Until enough polls agree, a long interval is not used: after the start, and for a command after each change. */
    let isConfirmed = false;

    const isInTime = ({ phases }: ProbeResult): boolean => phases.totalMs <= (spec.slowMs ?? DEFAULT_SLOW_MS);
    /** Counts a result. Returns whether it is routine: the check passes as before, in time and with the same answer. */
    const count = (result: ProbeResult): boolean => {
      const [needed, verdictBefore] = [result.ok ? 1 : fall, lastVerdict];
      sameInRow = last?.ok === result.ok ? sameInRow + 1 : 1;
      isConfirmed = sameInRow >= needed || (isConfirmed && !isCommand);
      hangs = !result.ok && result.failure.kind === 'hung' ? hangs + 1 : 0;
      last = result;
      lastVerdict = result.ok ? share(verdictBefore, readAnswer(spec, result)) : undefined;
      return verdictBefore !== undefined && lastVerdict === verdictBefore && isInTime(result);
    };
    /** Whether a failed check keeps its interval instead of backing off. */
    const keepsInterval = (result: ProbeResult & { ok: false }): boolean =>
      // One such result can make a whole service count as down, so it must stay current.
      target.service === DOOR ||
      namedFault(readAnswer(spec, result).reason)?.refuses === true ||
      // During a longer pause, the server would close the existing connection, the only proof that it still works.
      result.failure.kind === 'only-old' ||
      // The end of a start must be seen soon.
      ['starting', 'late'].includes(cluster().instances.get(target.instance)?.verdict ?? '');
    return {
      id: target.id,
      intervalMs,
      patience: fall,
      paceMs: () => {
        if (!isConfirmed || (spec.isSecondary && !calm?.isCalm(target.node)))
          return Math.min(intervalMs, poll.intervalMs);
        return isCommand ? commandPaceMs(intervalMs, last, hangs) : intervalMs;
      },
      run: async (signal) => {
        if (isCommand) restsUntilMs.set(target.id, Number.POSITIVE_INFINITY);
        const result = await probe(target, signal);
        if (isCommand) restsUntilMs.set(target.id, clock.monotonic() + COMMAND_REST_MS);
        if (signal.aborted) return false;
        const gistBefore = gistOf(lastVerdict);
        const isRoutine = count(result);
        observe({ kind: 'probe', check: target.id, result }, isRoutine && !isAwaited?.());
        if (!isInTime(result)) calm?.wake(target.node);
        // The other members are woken too, so that the old and the new leader do not appear together.
        if (!isRoutine && (!result.ok || !isDeepStrictEqual(gistBefore, gistOf(lastVerdict))))
          for (const { node, service } of targets) if (service === target.service) calm?.wake(node);
        if (result.ok || !isUnreachable(result.failure.kind)) onAnswer(target.node);
        if (result.ok || result.failure.kind !== 'unasked') {
          if (wasOk === !result.ok) runCommandsFor(target);
          wasOk = result.ok;
        }
        return result.ok || keepsInterval(result);
      },
    };
  };

  return {
    all: targets.map(taskOf),
    checkCount: targets.length,
    mainChecksOn: (node: NodeName) =>
      idsOn(node, ({ spec }) => spec.intervalMs === undefined && spec.kind !== 'tcp'),
    secondaryChecksOn: (node: NodeName) => idsOn(node, ({ spec }) => spec.isSecondary === true),
    /** Returns the ids of a node's checks, except for commands that have just run. */
    restedOn: (node: NodeName) => idsOn(node, ({ id }) => (restsUntilMs.get(id) ?? 0) <= clock.monotonic()),
    /** Polls the checks of units that have just started or stopped, because their last results are outdated. */
    checkMoved: (node: NodeName, units: ReadonlySet<UnitName>): void => {
      const here = topologyAt(config, node);
      const services = new Set([...units].map((unit) => serviceByUnit(here, unit)?.name));
      void pollNow(idsOn(node, ({ service }) => services.has(service)));
    },
    /** Polls the failing checks of a node now, despite their backoff, because what they waited for may have happened. */
    checkFailing: (node: NodeName): void => {
      const isFailing = ({ id, instance }: CheckTarget): boolean => {
        const check = cluster()
          .instances.get(instance)
          ?.checks.find((one) => one.id === id);
        return check !== undefined && check.verdict !== 'ok' && check.reason?.kind !== 'unseen';
      };
      void pollNow(idsOn(node, isFailing));
    },
  };
};

/** The tasks of the collectors, and the functions that trigger them. */
const collectorTasks = ({ nodes, clock, observe, isAwaited, cluster, pollNow, calm }: PollTaskOptions) => {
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
    else if (answer && !isKnown(answer)) observe(answer, job.isRoutine?.(answer) === true && !isAwaited?.());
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

/** Creates all tasks, and the functions with which the console runs some of them early. Nothing runs by itself. */
export const pollTasks = (options: PollTaskOptions) => {
  const { config, nodes, loginMs, clock, observe, push = observe, isAwaited, cluster, pollNow } = options;
  const { intervalMs } = config.poll;
  /** The nodes whose next snapshot is taken even if their systemd has sent no signal. */
  const needsSnapshot = new Set<NodeName>();
  const backSinceMs = new Map<NodeName, number>();

  /** Takes a snapshot of one node now, after the tasks `before`. */
  const pollUnits = (node: NodeName, before: readonly string[]): void => {
    needsSnapshot.add(node);
    options.calm?.wake(node);
    void pollNow([...before, taskId(node, 'units')]);
  };
  /** Polls all checks and the systemd of one node now, except for commands that have just run. */
  const pollNode = (node: NodeName): void => pollUnits(node, checks.restedOn(node));
  /**
   * When an unreachable node answers, even by refusing a connection, its other checks and ssh are retried without
   * backoff. If all nodes were unreachable, the fault was in the network path to them, so all are polled.
   */
  const onAnswer = (node: NodeName): void => {
    const { nodes: known } = cluster();
    const { reachable = true, overdue } = known.get(node) ?? {};
    if (reachable && overdue === undefined) return;
    const nowMs = clock.monotonic();
    if (nowMs - (backSinceMs.get(node) ?? Number.NEGATIVE_INFINITY) < intervalMs) return;
    const wereAllUnreachable = [...known.values()].every((one) => !one.reachable);
    for (const returned of wereAllUnreachable ? known.keys() : [node]) {
      backSinceMs.set(returned, nowMs);
      pollNode(returned);
      options.onResponse?.(returned);
    }
  };
  const { all: allCheckTasks, ...checks } = checkTasks(options, onAnswer);
  const { all: allCollectorTasks, afterSnapshot, ...collectors } = collectorTasks(options);

  /** Runs the tasks whose last results a new snapshot has made outdated. */
  const followUp = (nodeCollector: NodeCollector, now: NodeUnits, before: NodeUnits | undefined): void => {
    const node = nodeCollector.node.name;
    afterSnapshot(nodeCollector, now, before);
    if (now.units === before?.units) return;
    const hasNewInstance =
      nodeCollector.units.some(isPattern) && now.units.some(({ unit }) => !unitIn(before, unit));
    const hasNewAlias = now.units.some(({ unit, id }) => id !== undefined && id !== unitIn(before, unit)?.id);
    if (hasNewInstance) collectors.fire(node, 'new-units');
    if (hasNewAlias || (hasNewInstance && before !== undefined)) options.onNewUnits?.(node);
    // Until systemd has been asked, the checks of a starting unit back off like those of a dead one.
    if (before === undefined) {
      checks.checkFailing(node);
      return;
    }
    if (isNewBoot(now, before)) collectors.fire(node, 'boot');
    const statesBefore = new Set(before.units.map(runState));
    const moved = now.units.filter((facts) => !statesBefore.has(runState(facts)));
    if (moved.length > 0) checks.checkMoved(node, new Set(moved.map(({ unit }) => unit)));
    if (outdatedUnits(now) !== outdatedUnits(before)) collectors.fire(node, 'reload');
  };

  /** The task reports a snapshot or, as the state of the node's link, why there is none. */
  const snapshotTask = (nodeCollector: NodeCollector): PollTask => {
    const { link } = nodeCollector;
    const node = nodeCollector.node.name;
    const hasCheck = checks.mainChecksOn(node).length > 0;
    let before: NodeUnits | undefined;
    // Set while the connection is up but systemd does not answer over it; this is also reported as a failure of the link.
    let withoutData = false;
    // A single timeout is not reported: systemd is asked again first.
    let wasLate = false;
    let wasOk = true;
    return {
      id: taskId(node, 'units'),
      intervalMs,
      // Signals report the changes of units, so this task only has to detect an unreachable node that has no check.
      paceMs: () =>
        hasCheck && options.calm?.isCalm(node) && nodeCollector.signalFeed?.() && !cluster().options.lag
          ? Math.max(intervalMs, CALM_INTERVAL_MS)
          : intervalMs,
      run: async (signal) => {
        const confirmed =
          needsSnapshot.delete(node) || isAwaited?.() ? undefined : await nodeCollector.confirm(signal);
        const result =
          confirmed ??
          (await nodeCollector
            .snapshot({ signal, timeoutMs: loginMs })
            .catch((error) => ({ ok: false, failure: unreadFailure(error) }) as const));
        if (signal.aborted) return false;
        const isLate = !result.ok && result.failure.kind === 'timeout';
        const isFirstLate = isLate && !wasLate && loginMs === undefined;
        wasLate = isLate;
        if (wasOk && !result.ok) options.calm?.wake(node);
        wasOk = result.ok;
        if (!result.ok) {
          if (link.state().state !== 'up' || isFirstLate) return false;
          withoutData = true;
          const { failure } = result;
          observe({ kind: 'link', node, link: { state: 'failed', sinceMs: clock.now(), failure } });
          return false;
        }
        const { snapshot } = result;
        if (before === undefined) push({ kind: 'units', node, snapshot });
        else observe({ kind: 'units', node, snapshot }, isAsBefore(snapshot, before) && !isAwaited?.());
        followUp(nodeCollector, snapshot, before);
        before = snapshot;
        if (withoutData) observe({ kind: 'link', node, link: link.state() });
        withoutData = false;
        // The memory of unhealthy units goes into the next snapshot, so that this one is not delayed.
        await nodeCollector.askMemory(signal);
        return true;
      },
    };
  };

  return {
    ...checks,
    ...collectors,
    all: [...allCheckTasks, ...nodes.map(snapshotTask), ...allCollectorTasks],
    pollNode,
    /** Runs the tasks that are slowed down while the node is calm. */
    pollSecondary: (node: NodeName): void =>
      void pollNow([
        taskId(node, 'units'),
        ...checks.secondaryChecksOn(node),
        ...collectors.slowedCollectorsOn(node),
      ]),
    takeSnapshot: (node: NodeName): void => pollUnits(node, []),
  };
};
