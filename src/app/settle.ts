/**
 * Runs the console's watch (watch.ts) until its verdict is settled, for a one-shot command such as `status`. Nothing
 * waits for an interval: a check is repeated at once until its result is certain, and each evaluation calls for the
 * evidence that it would call for in the console. `fall` is the setting for how many failures in a row confirm a fault.
 */

import { evaluationOptionsOf } from '../config/evaluation-options.ts';
import { saveServiceHistory } from '../config/service-history.ts';
import type { Config } from '../config/types.ts';
import { evaluateCluster } from '../diagnose/evaluate.ts';
import { slowLimitMs, tookTooLong } from '../diagnose/health/check-verdict.ts';
import { isLagUndecided } from '../diagnose/health/replication.ts';
import { isFirstSign } from '../diagnose/incident/first-signs.ts';
import { lagOfPoll } from '../facts/console-lag.ts';
import { applyObservations, emptyFacts, failureOf } from '../facts/fold-facts.ts';
import { isolateUnreadable } from '../facts/unreadable-observations.ts';
import { type Clock, localZone } from '../lib/clock.ts';
import { pause, untilAborted } from '../lib/pause.ts';
import { tryRead } from '../lib/try-read.ts';
import { isDatesCheck } from '../model/checks/certificates.ts';
import type { Cluster, EvaluationOptions, InstanceState } from '../model/cluster.ts';
import type { CheckTarget, NodeName } from '../model/inventory.ts';
import { unconfirmedFailures } from '../model/lookup.ts';
import type { Observation, ProbeResult } from '../model/observation.ts';
import { expectedTargets } from '../model/topology/graph.ts';
import type { ServiceName } from '../model/topology.ts';
import type { Prober } from '../observe/checks/prober.ts';
import type { Network } from '../observe/network.ts';
import { withPassivePortChecks } from '../observe/poll/passive-port-checks.ts';
import type { SshPool } from '../observe/ssh/pool.ts';
import { readAuditFacts } from './audit-facts.ts';
import { taskId } from './collector-tasks.ts';
import { knownCertificatesOf } from './known-certificates.ts';
import { createWatch, type Watch } from './watch.ts';

/** Pause before a failed check is polled again, long enough for a short packet loss to pass. */
const RETRY_PAUSE_MS = 250;
/** A first sign is confirmed or dismissed within these polls. */
const SIGN_POLLS = { most: 12, pauseMs: 1000 };
/** New evidence may reveal a new fault, which calls for evidence in turn. That is followed this many times. */
const MAX_EVIDENCE_ROUNDS = 3;

export type SettleOptions = {
  readonly clock: Clock;
  readonly network?: Network;
  /** In [0, 1). */
  readonly random: () => number;
  readonly stopped: AbortSignal;
  /** Called with a sentence for each answer that could not be evaluated. */
  readonly onFault: (fault: string) => void;
  /** Called as soon as a check fails, or a cause is known. */
  readonly onProblem?: () => void;
  /** Polls only this service, on all its nodes, because a member is judged by the others. All else stays unknown. */
  readonly only?: ServiceName | undefined;
};

/** Returns the functions for checks that may need ssh. `ensureLogin` logs in to the nodes at its first call. */
const withLogin = (connections: SshPool | undefined, nodes: readonly NodeName[], stopped: AbortSignal) => {
  let login: Promise<unknown> | undefined;
  const ensureLogin = (): Promise<unknown> | undefined => {
    if (stopped.aborted) return undefined;
    // Stopping ends the wait, but not the logins: the next poll may need them, and sshd reports an interrupted login as
    // an error. Closing the pool ends them.
    login ??=
      connections &&
      Promise.race([
        connections.preflight({ interactive: false, write: () => {}, nodes }),
        untilAborted(stopped),
      ]);
    return login;
  };
  /** Repeats a check that failed before the login: behind a jump host, ssh may have to carry the check. */
  const probeAfterLogin = async (probe: Prober['probe'], target: CheckTarget, signal: AbortSignal) => {
    const connection = target.via === undefined ? connections?.connection(target.node) : undefined;
    const wasLoggedIn = connection?.state().state === 'up';
    const result = await probe(target, signal);
    if (result.ok || connection === undefined || wasLoggedIn) return result;
    if (!(await connection.isIndirect())) return result;
    await ensureLogin();
    return connection.state().state === 'up' ? probe(target, signal) : result;
  };
  return { ensureLogin, probeAfterLogin };
};

/** Takes the place of the console's store: it gathers observations, and evaluates them on demand. */
const createEvaluator = (
  config: Config,
  targets: readonly CheckTarget[],
  { clock, onFault }: SettleOptions,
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
  let latest = evaluateCluster({
    topology,
    inventory,
    facts: noFacts,
    options,
    nowMs: startedAtMs,
  });
  let previous: Cluster | undefined;
  const evaluatePending = (): Cluster => {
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
    previous = latest;
    return latest;
  };

  return { pendingObservations, evaluatePending, cluster: () => latest };
};

/** The parts that all steps of the poll share. */
type PollRun = {
  readonly config: Config;
  readonly context: SettleOptions;
  readonly targets: readonly CheckTarget[];
  readonly polledNodes: readonly NodeName[];
  readonly watch: Watch;
  readonly evaluator: ReturnType<typeof createEvaluator>;
  /** Takes the first snapshot of a node. Later calls only wait for it. */
  readonly firstSnapshot: (node: NodeName) => Promise<unknown>;
  /** All results so far, by the id of their check. */
  readonly results: ReadonlyMap<string, readonly ProbeResult[]>;
};

/** One passed check for each node that has one. */
type PassedChecks = ReadonlyMap<NodeName, CheckTarget>;

/** Returns the functions that repeat checks until their results are certain. */
const createCheckRounds = ({ config, context, targets, watch, results }: PollRun) => {
  const { stopped } = context;
  const pollChecks = (checks: readonly CheckTarget[]) => watch.poller.pollNow(checks.map(({ id }) => id));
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

  /** Repeats all checks until their results are confirmed. */
  const confirmChecks = async (): Promise<PassedChecks> => {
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

/** Takes a node's snapshot, which starts its collectors. */
const pollNode = async (
  { targets, watch, evaluator, firstSnapshot }: PollRun,
  node: NodeName,
  checks: Promise<PassedChecks>,
) => {
  await firstSnapshot(node);
  const hasAnswered = evaluator.pendingObservations.some((one) => one.kind === 'units' && one.node === node);
  const haveChecksFailed = !(await checks).has(node) && targets.some((target) => target.node === node);
  // Only an ssh response that comes after the checks have failed proves that the node is still there.
  if (hasAnswered && haveChecksFailed) await watch.poller.pollNow([taskId(node, 'units')]);
};

/** Repeats the checks for which the order of the responses matters. */
const pollChecksAgain = async (run: PollRun, passedCheckByNode: PassedChecks): Promise<void> => {
  const { config, targets } = run;
  const { pollAgain } = createCheckRounds(run);
  // The members of a quorum are never polled at the same moment: a second poll settles who leads, and whether two do.
  const quorumServices = new Set(
    config.topology.services.flatMap(({ name, quorum }) => (quorum ? [name] : [])),
  );
  // A timeout is blamed on the service only if its node, or another one, has responded since.
  await pollAgain(
    targets.filter(
      (target) => quorumServices.has(target.service) || passedCheckByNode.get(target.node) === target,
    ),
  );
};

/** Whether the members of a quorum name no leader, several leaders or different sizes. */
const doMembersDisagree = (members: readonly InstanceState[]): boolean =>
  members.filter(({ memberRole }) => memberRole === 'leader').length !== 1 ||
  new Set(members.flatMap(({ clusterSize }) => clusterSize ?? [])).size > 1;

/**
 * Polls the groups whose state shows only between two evaluations: a contradiction in a quorum, or a stalled replica.
 * Replicas that were polled on both sides of a switch-over only seem to lack a primary.
 */
const pollUndecidedGroups = async (run: PollRun): Promise<void> => {
  const { hasPassed, pollAgain } = createCheckRounds(run);
  const membersByService = Map.groupBy(run.evaluator.cluster().instances.values(), ({ service }) => service);
  const undecidedServices = run.config.topology.services.flatMap(({ name, quorum }) => {
    const members = membersByService.get(name) ?? [];
    const hasUndecidedReplica = members.some(
      ({ replica, lacksPrimary }) => isLagUndecided(replica) || lacksPrimary,
    );
    return hasUndecidedReplica || (quorum && doMembersDisagree(members)) ? name : [];
  });
  const checks = run.targets.filter(
    (target) => hasPassed(target) && undecidedServices.includes(target.service),
  );
  if (checks.length > 0) await pollAgain(checks);
};

/**
 * Repeats the checks whose single timeout is all that keeps the cluster from being called healthy, until the console
 * would have confirmed or dismissed that sign.
 */
const pollFirstSigns = async (run: PollRun): Promise<void> => {
  const { context, evaluator } = run;
  for (let round = 0; round < SIGN_POLLS.most && !context.stopped.aborted; round += 1) {
    const cluster = evaluator.cluster();
    const checks = cluster.findings.slice(0, 1).some(isFirstSign) ? unconfirmedFailures(cluster) : [];
    if (checks.length === 0) return;
    await pause(SIGN_POLLS.pauseMs, context.stopped);
    await createCheckRounds(run).pollAgain(checks.map(({ target }) => target));
    evaluator.evaluatePending();
  }
};

/** Reads what the evaluations call for, until no new fault appears. Resolves with the final evaluation. */
const readEvidence = async ({ watch: { tasks, poller }, evaluator }: PollRun): Promise<Cluster> => {
  let hadNewFault = true;
  for (let round = 0; round < MAX_EVIDENCE_ROUNDS; round += 1) {
    const hasNewFault = tasks.fireOnFaults();
    // The errors that one round has read are followed up in the next.
    if (!hasNewFault && !hadNewFault) break;
    hadNewFault = hasNewFault;
    tasks.followEvaluation(round === 0);
    await poller.whenIdle();
    evaluator.evaluatePending();
  }
  return evaluator.cluster();
};

const settle = async (run: PollRun): Promise<Cluster> => {
  const { config, context, watch, evaluator } = run;
  const { pendingObservations, evaluatePending } = evaluator;
  const checks = createCheckRounds(run).confirmChecks();
  await Promise.all([
    checks.then((passedChecks) => pollChecksAgain(run, passedChecks)),
    ...watch.nodes
      .filter(({ node }) => run.polledNodes.includes(node.name))
      .map(({ node }) => pollNode(run, node.name, checks)),
  ]);
  await watch.poller.whenIdle();
  pendingObservations.push(...(await readAuditFacts(config, context.clock.now(), context.onFault)));
  if (evaluatePending().causes.length > 0) context.onProblem?.();
  await Promise.all([pollUndecidedGroups(run), watch.tasks.readMemoryUsage(context.stopped)]);
  if (pendingObservations.length > 0) evaluatePending();
  await pollFirstSigns(run);
  if (!context.stopped.aborted && !context.only) saveServiceHistory(config, evaluator.cluster().services);
  return readEvidence(run);
};

/** Polls every check, failed and slow ones up to `fall` times, reads the nodes, and resolves with the evaluation. */
export const pollUntilSettled = async (
  config: Config,
  connections: SshPool | undefined,
  context: SettleOptions,
): Promise<Cluster> => {
  const { clock, random, stopped, only } = context;
  const { createProber } = context.network ?? (await import('../observe/checks/prober.ts'));
  const allTargets = expectedTargets(config.topology, config.inventory).map(withoutInterval);
  const targets = allTargets.filter((target) => !only || (target.members?.[0] ?? target).service === only);
  const polledNodes = config.inventory.nodes.flatMap(({ name, services }) =>
    !only || services.includes(only) ? name : [],
  );
  const { ensureLogin, probeAfterLogin } = withLogin(connections, polledNodes, stopped);
  // A check over ssh would otherwise use up its time with the login.
  if (targets.some(({ via }) => via === 'ssh')) await ensureLogin();

  const evaluator = createEvaluator(config, allTargets, context);
  const results = new Map(targets.map(({ id }): [string, ProbeResult[]] => [id, []]));
  const snapshots = new Map<NodeName, Promise<unknown>>();
  const firstSnapshot: PollRun['firstSnapshot'] = (node) =>
    snapshots.getOrInsertComputed(node, () => watch.poller.pollNow([taskId(node, 'units')]));
  const watch: Watch = createWatch({
    config,
    connections,
    createProber,
    clock,
    random,
    isOnce: true,
    cluster: evaluator.cluster,
    observe: (observation) => evaluator.pendingObservations.push(observation),
    wrapProbe: (probe, nodes) => {
      const certificates = knownCertificatesOf(config, nodes, clock);
      const connection = (node: NodeName) => connections?.connection(node);
      const { intervalMs } = config.poll;
      const probeUnlessListed = withPassivePortChecks({ probe, connection, intervalMs, clock, certificates });
      const checkDates: Prober['probe'] = async (target, signal) => {
        // The node's list of its ports spares a handshake that the server would log, unless its snapshot shows a
        // start or a reload since the last one.
        if (certificates.recall(target, 0) !== undefined)
          await Promise.all([ensureLogin(), firstSnapshot(target.node)]);
        return probeUnlessListed(target, signal);
      };
      return async (target, signal) => {
        const result = await probeAfterLogin(isDatesCheck(target.spec) ? checkDates : probe, target, signal);
        results.get(target.id)?.push(result);
        if (failureOf(target, result) !== undefined) context.onProblem?.();
        return result;
      };
    },
  });

  const stop = () => void watch.poller.stop();
  stopped.addEventListener('abort', stop, { once: true });
  try {
    if (!stopped.aborted) watch.poller.start();
    return await settle({ config, context, targets, polledNodes, watch, evaluator, firstSnapshot, results });
  } finally {
    stopped.removeEventListener('abort', stop);
    await watch.poller.stop();
    await watch.prober.close();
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
