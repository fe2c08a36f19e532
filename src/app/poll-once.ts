/**
 * Polls the cluster once for a one-shot command such as `status`. It uses the tasks that the console repeats
 * (polling.ts), but runs them in a fixed order: the checks and systemd first, then the diagnostics of faulty nodes.
 * `fall` is the setting for how many failures in a row confirm a fault.
 */

import { evaluationOptionsOf, probeOptionsOf } from '../config/evaluation-options.ts';
import { saveServiceHistory } from '../config/service-history.ts';
import type { Config } from '../config/types.ts';
import { nodesToDiagnose } from '../diagnose/clues/clues.ts';
import { evaluateCluster } from '../diagnose/evaluate.ts';
import { focusOn } from '../diagnose/focus.ts';
import { slowLimitMs, tookTooLong } from '../diagnose/health/check-verdict.ts';
import { isLagUndecided } from '../diagnose/health/replication.ts';
import { suspicionOf } from '../diagnose/signals/waits.ts';
import { lagOfPoll } from '../facts/console-lag.ts';
import { applyObservations, emptyFacts, failureOf } from '../facts/fold-facts.ts';
import { isolateUnreadable } from '../facts/unreadable-observations.ts';
import { type Clock, localZone } from '../lib/clock.ts';
import { pause } from '../lib/pause.ts';
import { tryRead } from '../lib/try-read.ts';
import type { Cluster, EvaluationOptions } from '../model/cluster.ts';
import type { CheckTarget, NodeName } from '../model/inventory.ts';
import type { NodeUnits, Observation, ProbeResult } from '../model/observation.ts';
import { expectedTargets } from '../model/topology/graph.ts';
import { isFailing } from '../model/unit-state.ts';
import type { Prober } from '../observe/checks/prober.ts';
import { runsAtFault } from '../observe/collect/collector.ts';
import type { Network } from '../observe/network.ts';
import { type NodeCollector, nodeCollectors } from '../observe/poll/node-collector.ts';
import { createPoller, type Poller } from '../observe/poll/poller.ts';
import type { SshPool } from '../observe/ssh/pool.ts';
import { readAuditFacts } from './audit-facts.ts';
import { taskId } from './collector-tasks.ts';
import { consoleActionsReader } from './console-actions.ts';
import { pollTasks } from './polling.ts';

/** Pause before a failed check is polled again, long enough for a short packet loss to pass. */
const RETRY_PAUSE_MS = 250;
/**
 * The time allowed for login and snapshot of `LOGIN_BATCH_SIZE` nodes. More nodes log in in turns, and get more time.
 */
const LOGIN_BATCH_MS = 5000;
const LOGIN_BATCH_SIZE = 8;
const LOGIN_MAX_MS = 60_000;

type ScheduledCollector = NodeCollector['collectors'][number];

const isPeriodic = (collector: ScheduledCollector): boolean =>
  collector.everyMs !== undefined && !runsAtFault(collector);
/** Whether the console runs this collector only when it sees a change. A single poll must run it explicitly. */
const runsOnChange = ({ everyMs, isDue }: ScheduledCollector): boolean =>
  everyMs === undefined && isDue !== undefined;
/**
 * Whether this is the collector of log errors. It runs again after that of the log files, and at a fault, when any new
 * line may be a clue.
 */
const reportsLogs = ({ name }: ScheduledCollector): boolean => name === 'logErrors';

export type PollOnceOptions = {
  readonly clock: Clock;
  readonly network?: Network;
  /** In [0, 1). */
  readonly random: () => number;
  readonly stopped: AbortSignal;
  /** Called with a sentence for each answer that could not be evaluated. */
  readonly onFault: (fault: string) => void;
  /** Called as soon as a check fails, or a cause is known. */
  readonly onProblem?: () => void;
};

/** Wraps a prober for checks that may need ssh. `ensureLogin` logs in to all nodes at its first call. */
const withLogin = (prober: Prober, connections: SshPool | undefined, stopped: AbortSignal) => {
  let login: Promise<unknown> | undefined;
  const ensureLogin = (): Promise<unknown> | undefined => {
    login ??= connections?.preflight({ interactive: false, write: () => {}, signal: stopped });
    return login;
  };
  /** Repeats a check that failed before the login: behind a jump host, ssh may have to carry the check. */
  const probeAfterLogin = async (target: CheckTarget, signal: AbortSignal): Promise<ProbeResult> => {
    const connection = target.via === undefined ? connections?.connection(target.node) : undefined;
    const wasLoggedIn = connection?.state().state === 'up';
    const result = await prober.probe(target, signal);
    if (result.ok || connection === undefined || wasLoggedIn) return result;
    if (!(await connection.isIndirect())) return result;
    await ensureLogin();
    return connection.state().state === 'up' ? prober.probe(target, signal) : result;
  };
  return { ensureLogin, probeAfterLogin };
};

/** Takes the place of the console's store: it gathers observations, and evaluates them on demand. */
const createEvaluator = (
  config: Config,
  targets: readonly CheckTarget[],
  { clock, onFault }: PollOnceOptions,
) => {
  const { topology, inventory } = config;
  // systemd is polled before the first evaluation, so no time needs to be allowed for a first poll.
  const options = { ...evaluationOptionsOf(config, localZone(clock.now())), firstPollMs: 0 };
  const startedAtMs = clock.now();
  const startedMonotonicMs = clock.monotonic();
  const startedActiveMs = clock.activeMs();
  // Polling continues until the slowest check has answered, and the first results must not be stale by then. A result
  // is stale after three intervals, so the interval is at least half of the time taken.
  const currentOptions = (): EvaluationOptions => {
    const tookMs = clock.monotonic() - startedMonotonicMs;
    const lag = lagOfPoll(tookMs, tookMs - (clock.activeMs() - startedActiveMs));
    const intervalMs = Math.max(options.intervalMs, tookMs / 2);
    return { ...options, intervalMs, ...(lag === undefined ? {} : { lag }) };
  };

  /** The observations that the next evaluation adds to the facts. */
  const pendingObservations: Observation[] = [];
  const noFacts = emptyFacts(targets, inventory.nodes, startedAtMs);
  const initialCluster = evaluateCluster({
    topology,
    inventory,
    facts: noFacts,
    options,
    nowMs: startedAtMs,
  });
  let latest: Cluster | undefined;
  const evaluatePending = (): Cluster => {
    const previous = latest;
    const evaluateBatch = (batch: readonly Observation[]): Cluster => {
      const facts = applyObservations(previous?.facts ?? noFacts, batch);
      return evaluateCluster({
        topology,
        inventory,
        facts,
        options: currentOptions(),
        nowMs: clock.now(),
        previous,
      });
    };
    const newObservations = pendingObservations.splice(0);
    const firstAttempt = tryRead(() => evaluateBatch(newObservations));
    // If the evaluation throws, it is repeated without the observations that cause the error.
    const { observations, faults } = firstAttempt.ok
      ? { observations: newObservations, faults: [] }
      : isolateUnreadable(newObservations, evaluateBatch);
    for (const fault of faults) onFault(fault);
    latest = firstAttempt.ok ? firstAttempt.value : evaluateBatch(observations);
    return latest;
  };

  return { pendingObservations, evaluatePending, initialCluster, latestCluster: () => latest };
};

/** The parts that all steps of the poll share. */
type PollRun = {
  readonly config: Config;
  readonly context: PollOnceOptions;
  readonly targets: readonly CheckTarget[];
  readonly nodes: readonly NodeCollector[];
  readonly poller: Poller;
  readonly evaluator: ReturnType<typeof createEvaluator>;
  /** All results so far, by the id of their check. */
  readonly results: ReadonlyMap<string, readonly ProbeResult[]>;
};

/** Returns the functions that repeat checks until their results are certain. */
const createCheckRounds = ({ config, context, targets, poller, results }: PollRun) => {
  const { stopped } = context;
  const pollChecks = (checks: readonly CheckTarget[]) => poller.pollNow(checks.map(({ id }) => id));
  const resultsOf = ({ id }: CheckTarget) => results.get(id) ?? [];
  const hasPassed = (target: CheckTarget) => resultsOf(target).some(({ ok }) => ok);
  const failuresToConfirm = ({ spec }: CheckTarget) => spec.fall ?? config.poll.fall;

  /** Polls after a pause. A check that fails after it has passed is repeated until it passes or counts as failed. */
  const pollAgain = async (checks: readonly CheckTarget[], polls = 1): Promise<void> => {
    await pause(RETRY_PAUSE_MS, stopped);
    await pollChecks(checks);
    const unconfirmedChecks = checks.filter(
      (target) => hasPassed(target) && !resultsOf(target).at(-1)?.ok && polls < failuresToConfirm(target),
    );
    if (unconfirmedChecks.length > 0 && !stopped.aborted) await pollAgain(unconfirmedChecks, polls + 1);
  };

  /** Repeats all checks until their results are confirmed. Resolves with one passed check for each node with one. */
  const confirmChecks = async (): Promise<ReadonlyMap<NodeName, CheckTarget>> => {
    // Slow and failed results may alternate without confirming either, so the number of polls is limited.
    let unconfirmedChecks = targets;
    for (let polls = 1; unconfirmedChecks.length > 0 && !stopped.aborted; polls += 1) {
      await pollChecks(unconfirmedChecks);
      unconfirmedChecks = unconfirmedChecks.filter(
        (target) =>
          polls < 2 * failuresToConfirm(target) &&
          !isConfirmed(target, resultsOf(target), failuresToConfirm(target)),
      );
      if (unconfirmedChecks.length > 0) await pause(RETRY_PAUSE_MS, stopped);
    }
    return new Map(targets.filter(hasPassed).map((target) => [target.node, target]));
  };

  return { hasPassed, pollAgain, confirmChecks };
};

const runCollectors = (
  poller: Poller,
  { node, collectors }: NodeCollector,
  isWanted: (collector: ScheduledCollector) => boolean,
) => poller.pollNow(collectors.filter(isWanted).map(({ name }) => taskId(node.name, name)));

/** Takes the systemd snapshot of a node and, if that succeeds, runs the node's regular collectors. */
const pollNode = async (
  { targets, poller, evaluator }: PollRun,
  host: NodeCollector,
  passedCheckByNode: Promise<ReadonlyMap<NodeName, CheckTarget>>,
): Promise<void> => {
  const { pendingObservations } = evaluator;
  const node = host.node.name;
  const isResult = (observation: Observation) =>
    (observation.kind === 'units' || observation.kind === 'connection') && observation.node === node;
  const takeSnapshot = async (): Promise<boolean> => {
    const earlierCount = pendingObservations.length;
    await poller.pollNow([taskId(node, 'units')]);
    const kind = pendingObservations.slice(earlierCount).find(isResult)?.kind;
    // The task reports the connection only if it is up while systemd does not respond over it.
    if (kind !== 'connection')
      pendingObservations.push({ kind: 'connection', node, connection: host.connection.state() });
    return kind === 'units';
  };
  if (!(await takeSnapshot())) return;
  // Only an ssh response that comes after the checks have failed proves that the node is still there.
  const isStillThere = passedCheckByNode.then(
    (passed) => passed.has(node) || !targets.some((target) => target.node === node) || takeSnapshot(),
  );
  const isSlow = (collector: ScheduledCollector) => runsOnChange(collector) || reportsLogs(collector);
  // Where sshd allows few sessions, the slower collectors must wait for the others. That may show only now.
  const hasSpareSessions = () => host.connection.spareChannels() > 1;
  const firstRound = runCollectors(poller, host, (one) =>
    isSlow(one) ? hasSpareSessions() : isPeriodic(one),
  );
  const secondRound = firstRound.then(() =>
    runCollectors(poller, host, hasSpareSessions() ? reportsLogs : isSlow),
  );
  if (await isStillThere) await secondRound;
};

/**
 * Reads more evidence from the nodes that have a fault, or are suspected of one. Resolves with the new evaluation.
 */
const diagnoseNodes = async (
  { poller, evaluator }: PollRun,
  hosts: readonly NodeCollector[],
  cluster: Cluster,
  snapshots: ReadonlyMap<NodeName, NodeUnits>,
): Promise<Cluster> => {
  const sampleNodes = nodesToDiagnose([...cluster.causes, ...cluster.warnings], cluster);
  const faultyHosts = hosts.filter(
    ({ node }) => sampleNodes.has(node.name) || snapshots.get(node.name)?.units.some(isFailing),
  );
  const suspectHosts = hosts.filter(
    (host) => !faultyHosts.includes(host) && suspicionOf(cluster, host.node.name) !== 'none',
  );
  if (faultyHosts.length + suspectHosts.length === 0) return cluster;
  await Promise.all([
    ...faultyHosts.map((host) =>
      runCollectors(poller, host, (one) => (runsAtFault(one) && !one.needsLogs) || reportsLogs(one)),
    ),
    ...suspectHosts.map((host) => runCollectors(poller, host, ({ name }) => name === 'limits')),
  ]);
  return evaluator.evaluatePending();
};

/**
 * Looks at the things that the errors name, and at the changes that the journal announces. Resolves with the final
 * evaluation.
 */
const followUpErrors = async ({ poller, evaluator }: PollRun, hosts: readonly NodeCollector[]) => {
  const cluster = evaluator.latestCluster();
  const isDueOn =
    ({ node }: NodeCollector) =>
    (one: ScheduledCollector): boolean =>
      one.needsLogs === true ||
      (one.name === 'changes' && cluster !== undefined && focusOn(cluster, node.name).hasUnreadChanges());
  await Promise.all(hosts.map((host) => runCollectors(poller, host, isDueOn(host))));
  return evaluator.evaluatePending();
};

/** Runs the checks, the snapshots, the collectors and the diagnostics, and resolves with the final evaluation. */
const pollAndEvaluate = async (run: PollRun): Promise<Cluster> => {
  const { config, context, targets, nodes } = run;
  const { pendingObservations, evaluatePending } = run.evaluator;
  const { hasPassed, pollAgain, confirmChecks } = createCheckRounds(run);
  const firstPoll = confirmChecks();
  // The members of a quorum are never polled at the same moment: a second poll settles who leads, and whether two do.
  const quorumServices = new Set(
    config.topology.services.flatMap(({ name, quorum }) => (quorum ? [name] : [])),
  );
  const secondPoll = firstPoll.then(async (passedCheckByNode) => {
    // A timeout is blamed on the service only if its node, or another one, has responded since.
    await pollAgain(
      targets.filter(
        (target) => quorumServices.has(target.service) || passedCheckByNode.get(target.node) === target,
      ),
    );
  });
  await Promise.all([firstPoll, ...nodes.map((host) => pollNode(run, host, firstPoll))]);
  const auditFacts = await readAuditFacts(config, context.clock.now(), context.onFault);
  pendingObservations.push(...auditFacts);
  const { causes, facts } = evaluatePending();
  if (causes.length > 0) context.onProblem?.();

  const respondingHosts = nodes.filter(({ node }) => facts.units.has(node.name));
  // Memory is read only for unhealthy units, which are known only after a first evaluation.
  const memoryReads = respondingHosts.map(async ({ node, readMemoryUsage }) => {
    const snapshot = await readMemoryUsage(context.stopped).catch(() => undefined);
    if (snapshot !== undefined) pendingObservations.push({ kind: 'units', node: node.name, snapshot });
  });
  await Promise.all([secondPoll, ...memoryReads]);
  let cluster = evaluatePending();

  // A stalled replica shows only between two evaluations with different responses. If ssh was slow, the first
  // evaluation has already included the second poll, so a third poll is needed. Replicas that were polled on both
  // sides of a switch-over only seem to lack a primary.
  const undecidedReplicas = [...cluster.instances.values()].filter(
    ({ replica, lacksPrimary }) => isLagUndecided(replica) || lacksPrimary,
  );
  if (undecidedReplicas.length > 0) {
    await pollAgain(
      targets.filter(
        (target) => hasPassed(target) && undecidedReplicas.some(({ service }) => service === target.service),
      ),
    );
    cluster = evaluatePending();
  }
  saveServiceHistory(config, cluster.services);
  await diagnoseNodes(run, respondingHosts, cluster, facts.units);
  return followUpErrors(run, respondingHosts);
};

/** Polls every check, failed and slow ones up to `fall` times, and evaluates the results. */
export const pollOnce = async (
  config: Config,
  connections: SshPool | undefined,
  context: PollOnceOptions,
): Promise<Cluster> => {
  const { topology, inventory } = config;
  const { clock, random, stopped } = context;
  const { createProber } = context.network ?? (await import('../observe/checks/prober.ts'));
  const prober = createProber({
    ...probeOptionsOf(config),
    clock,
    random,
    connection: (node) => connections?.connection(node),
  });
  const targets = expectedTargets(topology, inventory).map(withoutInterval);
  const { ensureLogin, probeAfterLogin } = withLogin(prober, connections, stopped);
  // A check over ssh would otherwise use up its time with the login.
  if (targets.some(({ via }) => via === 'ssh')) await ensureLogin();

  const evaluator = createEvaluator(config, targets, context);
  const results = new Map(targets.map(({ id }): [string, ProbeResult[]] => [id, []]));
  const nodes = nodeCollectors(config, connections?.connection, {
    clock,
    isOnce: true,
    readConsoleActions: consoleActionsReader(config),
    optInCollectors: ['backlog', 'logSamples'],
    focusOn,
    cluster: evaluator.latestCluster,
  });
  const tasks = pollTasks({
    config,
    nodes,
    clock,
    probe: async (target, signal) => {
      const result = await probeAfterLogin(target, signal);
      results.get(target.id)?.push(result);
      if (failureOf(target, result) !== undefined) context.onProblem?.();
      return result;
    },
    loginMs: Math.min(LOGIN_MAX_MS, LOGIN_BATCH_MS * Math.ceil(inventory.nodes.length / LOGIN_BATCH_SIZE)),
    observe: (observation) => evaluator.pendingObservations.push(observation),
    cluster: () => evaluator.latestCluster() ?? evaluator.initialCluster,
    // No task triggers another: `pollAndEvaluate` decides what runs when.
    pollNow: async () => {},
  });
  const poller = createPoller({
    // With an infinite interval, a task runs only when `pollNow` requests it.
    tasks: tasks.all.map(({ id, run }) => ({ id, run, intervalMs: Infinity })),
    clock,
    random,
  });

  const stop = () => void poller.stop();
  stopped.addEventListener('abort', stop, { once: true });
  try {
    if (!stopped.aborted) poller.start();
    return await pollAndEvaluate({ config, context, targets, nodes, poller, evaluator, results });
  } finally {
    stopped.removeEventListener('abort', stop);
    await poller.stop();
    await prober.close();
  }
};

/** Removes the check's own interval, so that the age of its result is measured against the whole poll's duration. */
const withoutInterval = (target: CheckTarget): CheckTarget => {
  const { intervalMs: _intervalMs, ...spec } = target.spec;
  return { ...target, spec };
};

/**
 * Whether any result is good, or `fall` in a row have failed or been slow; the two are counted separately. A
 * result that was slow because this process was busy, as is common during the first handshakes, counts as neither.
 */
const isConfirmed = (target: CheckTarget, results: readonly ProbeResult[], fall: number): boolean => {
  let failuresInRow = 0;
  let slowInRow = 0;
  for (const result of results) {
    const hasFailed = failureOf(target, result) !== undefined;
    if (!hasFailed && result.phases.totalMs <= slowLimitMs({ target })) return true;
    failuresInRow = hasFailed ? failuresInRow + 1 : 0;
    slowInRow = hasFailed ? 0 : slowInRow + Number(tookTooLong({ target }, result.phases));
  }
  return failuresInRow >= fall || slowInRow >= fall;
};
