/** Polls the cluster once for a one-shot command such as `status`, with the tasks that the console repeats (polling.ts). */

import { judgeOptionsOf, probeOptionsOf } from '../config/judge-options.ts';
import { saveServiceHistory } from '../config/service-history.ts';
import type { Config } from '../config/types.ts';
import { nodesToDiagnose } from '../diagnose/clues/clues.ts';
import { slowLimitMs, tookTooLong } from '../diagnose/health/check-verdict.ts';
import { isLagUndecided } from '../diagnose/health/replication.ts';
import { judge } from '../diagnose/judge.ts';
import { suspicionOf } from '../diagnose/signals/waits.ts';
import { emptyFacts, failureOf, observe } from '../facts/fold-facts.ts';
import { lagOfPoll } from '../facts/own-lag.ts';
import { readable } from '../facts/readable.ts';
import { type Clock, localZone } from '../lib/clock.ts';
import { pause } from '../lib/pause.ts';
import { tryRead } from '../lib/try-read.ts';
import type { Cluster, JudgeOptions } from '../model/cluster.ts';
import type { CheckTarget, NodeName } from '../model/inventory.ts';
import { assessmentOf } from '../model/lookup.ts';
import type { Observation, ProbeResult } from '../model/observation.ts';
import { expectedTargets } from '../model/topology/graph.ts';
import { isFailing } from '../model/unit.ts';
import type { Network } from '../observe/network.ts';
import { type NodeCollector, nodeCollectors } from '../observe/poll/node-collector.ts';
import { createPoller } from '../observe/poll/poller.ts';
import type { Links } from '../observe/ssh/control.ts';
import { isAboutFault } from '../observe/systemd/collector.ts';
import { readAuditFacts } from './audit-facts.ts';
import { taskId } from './collector-tasks.ts';
import { ownActionsIn } from './own-actions.ts';
import { pollTasks } from './polling.ts';

/** Pause before a failed check is polled again, long enough for a short packet loss to pass. */
const AGAIN_MS = 250;
/** The time allowed for login and snapshot of `SSH_AT_ONCE` nodes. More nodes log in in turns, and get more time. */
const SSH_MS = 5000;
const SSH_AT_ONCE = 8;
const SSH_MAX_MS = 60_000;

type Schedule = NodeCollector['collectors'][number];

const isPeriodic = (collector: Schedule): boolean =>
  collector.everyMs !== undefined && !isAboutFault(collector);
/** In the console, these collectors run when a feed or a snapshot shows a change. */
const replacesFeed = ({ everyMs, isDue }: Schedule): boolean => everyMs === undefined && isDue !== undefined;
/** This collector runs after that of the log files, and again at a fault, when any new line may be a clue. */
const reportsLogs = ({ name }: Schedule): boolean => name === 'logErrors';

export type OnceOptions = {
  readonly clock: Clock;
  readonly network?: Network;
  /** In [0, 1). */
  readonly random: () => number;
  readonly stopped: AbortSignal;
  /** Called with a sentence for each answer that could not be judged. */
  readonly onFault: (fault: string) => void;
  /** Called as soon as a check fails, or a cause is known. */
  readonly onTrouble?: () => void;
};

/** Polls every check, failed and slow ones up to `fall` times, and judges the results. */
export const pollOnce = async (
  config: Config,
  links: Links | undefined,
  context: OnceOptions,
): Promise<Cluster> => {
  const { topology, inventory } = config;
  const { clock, random, stopped } = context;
  const { createProber } = context.network ?? (await import('../observe/checks/prober.ts'));
  const prober = createProber({
    ...probeOptionsOf(config),
    clock,
    random,
    link: (node) => links?.link(node),
  });
  const targets = expectedTargets(topology, inventory).map(withoutInterval);
  let login: Promise<unknown> | undefined;
  const loggedIn = (): Promise<unknown> | undefined => {
    login ??= links?.preflight({ interactive: false, write: () => {}, signal: stopped });
    return login;
  };
  // A check over ssh would otherwise use up its time with the login.
  if (targets.some(({ via }) => via === 'ssh')) await loggedIn();
  /** Repeats a check that failed before the login: behind a jump host, ssh may have to carry the check. */
  const probeAfterLogin = async (target: CheckTarget, signal: AbortSignal): Promise<ProbeResult> => {
    const link = target.via === undefined ? links?.link(target.node) : undefined;
    const wasLoggedIn = link?.state().state === 'up';
    const result = await prober.probe(target, signal);
    if (result.ok || link === undefined || wasLoggedIn) return result;
    if (!(await link.isIndirect())) return result;
    await loggedIn();
    return link.state().state === 'up' ? prober.probe(target, signal) : result;
  };
  // systemd is polled before the first judgement, so the judge need not allow time for a first poll.
  const options = { ...judgeOptionsOf(config, localZone(clock.now())), firstPollMs: 0 };
  const startedAtMs = clock.now();
  const startedMs = clock.monotonic();
  const startedServedMs = clock.served();
  // Polling continues until the slowest check has answered, and the first results must not be stale by then. A result
  // is stale after three intervals, so the interval is at least half of the time taken.
  const optionsNow = (): JudgeOptions => {
    const tookMs = clock.monotonic() - startedMs;
    const lag = lagOfPoll(tookMs, tookMs - (clock.served() - startedServedMs));
    const intervalMs = Math.max(options.intervalMs, tookMs / 2);
    return { ...options, intervalMs, ...(lag === undefined ? {} : { lag }) };
  };

  const unjudged: Observation[] = [];
  const noFacts = emptyFacts(targets, inventory.nodes, startedAtMs);
  const unknown = judge({ topology, inventory, facts: noFacts, options, nowMs: startedAtMs });
  let latest: Cluster | undefined;
  const judgeNow = (): Cluster => {
    const previous = latest;
    const attempt = (batch: readonly Observation[]): Cluster => {
      const facts = observe(previous?.facts ?? noFacts, batch);
      return judge({ topology, inventory, facts, options: optionsNow(), nowMs: clock.now(), previous });
    };
    const all = unjudged.splice(0);
    const tried = tryRead(() => attempt(all));
    const { observations, faults } = tried.ok ? { observations: all, faults: [] } : readable(all, attempt);
    for (const fault of faults) context.onFault(fault);
    latest = tried.ok ? tried.value : attempt(observations);
    return latest;
  };

  const results = new Map(targets.map(({ id }): [string, ProbeResult[]] => [id, []]));
  const nodes = nodeCollectors(config, links?.link, {
    clock,
    isOnce: true,
    ownActions: ownActionsIn(config),
    also: ['backlog', 'logSamples'],
    cluster: () => latest,
  });
  const tasks = pollTasks({
    config,
    nodes,
    clock,
    probe: async (target, signal) => {
      const result = await probeAfterLogin(target, signal);
      results.get(target.id)?.push(result);
      if (failureOf(target, result) !== undefined) context.onTrouble?.();
      return result;
    },
    loginMs: Math.min(SSH_MAX_MS, SSH_MS * Math.ceil(inventory.nodes.length / SSH_AT_ONCE)),
    observe: (observation) => unjudged.push(observation),
    cluster: () => latest ?? unknown,
    // No task triggers another: the steps below say what runs when.
    pollNow: async () => {},
  });
  const poller = createPoller({
    tasks: tasks.all.map(({ id, run }) => ({ id, run, intervalMs: Infinity })),
    clock,
    random,
  });
  const pollChecks = (some: readonly CheckTarget[]) => poller.pollNow(some.map(({ id }) => id));
  const collect = ({ node, collectors }: NodeCollector, isWanted: (collector: Schedule) => boolean) =>
    poller.pollNow(collectors.filter(isWanted).map(({ name }) => taskId(node.name, name)));

  const resultsOf = ({ id }: CheckTarget) => results.get(id) ?? [];
  const hasPassed = (target: CheckTarget) => resultsOf(target).some(({ ok }) => ok);
  const fallOf = ({ spec }: CheckTarget) => spec.fall ?? config.poll.fall;

  /** Polls after a pause. A check that fails after it has passed is repeated until it passes or counts as failed. */
  const pollAgain = async (some: readonly CheckTarget[], polls = 1): Promise<void> => {
    await pause(AGAIN_MS, stopped);
    await pollChecks(some);
    const unconfirmed = some.filter(
      (one) => hasPassed(one) && !resultsOf(one).at(-1)?.ok && polls < fallOf(one),
    );
    if (unconfirmed.length > 0 && !stopped.aborted) await pollAgain(unconfirmed, polls + 1);
  };

  /** Resolves with one check that has passed for each node that has one. */
  const confirmChecks = async (): Promise<ReadonlyMap<NodeName, CheckTarget>> => {
    let unconfirmed = targets;
    for (let polls = 1; unconfirmed.length > 0 && !stopped.aborted; polls += 1) {
      await pollChecks(unconfirmed);
      unconfirmed = unconfirmed.filter(
        (one) => polls < 2 * fallOf(one) && !isConfirmed(one, resultsOf(one), fallOf(one)),
      );
      if (unconfirmed.length > 0) await pause(AGAIN_MS, stopped);
    }
    return new Map(targets.filter(hasPassed).map((target) => [target.node, target]));
  };

  const pollNode = async (host: NodeCollector, passing: ReturnType<typeof confirmChecks>): Promise<void> => {
    const node = host.node.name;
    const takeSnapshot = async (): Promise<boolean> => {
      const from = unjudged.length;
      await poller.pollNow([taskId(node, 'units')]);
      const isOwn = (seen: Observation) => 'node' in seen && seen.node === node;
      const kind = unjudged.slice(from).find(isOwn)?.kind;
      // The task reports the link only if it is up while systemd does not answer over it.
      if (kind !== 'link') unjudged.push({ kind: 'link', node, link: host.link.state() });
      return kind === 'units';
    };
    if (!(await takeSnapshot())) return;
    // Only an ssh answer that comes after the checks got none proves that the node is still there.
    const isSilent = !(await passing).has(node) && targets.some((target) => target.node === node);
    if (isSilent && !(await takeSnapshot())) return;
    await collect(host, (collector) => isPeriodic(collector) && !reportsLogs(collector));
    // These run afterwards, because sshd may allow only one session.
    await collect(host, (collector) => replacesFeed(collector) || reportsLogs(collector));
  };

  const stop = () => void poller.stop();
  stopped.addEventListener('abort', stop, { once: true });
  try {
    if (!stopped.aborted) poller.start();
    const passing = confirmChecks();
    // The members of a quorum are never polled at the same moment: a second poll settles who leads, and whether two do.
    const quorate = new Set(topology.services.flatMap(({ name, quorum }) => (quorum ? [name] : [])));
    const secondPoll = passing.then(async (passed) => {
      // A timeout is blamed on the service only if its node, or another one, has answered since.
      await pollAgain(targets.filter((one) => quorate.has(one.service) || passed.get(one.node) === one));
    });
    await Promise.all([passing, ...nodes.map((one) => pollNode(one, passing))]);
    const auditFacts = await readAuditFacts(config, clock.now(), context.onFault);
    unjudged.push(...auditFacts);
    const { causes, facts } = judgeNow();
    if (causes.length > 0) context.onTrouble?.();
    const answering = nodes.filter(({ node }) => facts.units.has(node.name));
    // Which units are unhealthy is known only after a first judgement.
    const memoryReads = answering.map(async ({ node, askMemory }) => {
      const snapshot = await askMemory(stopped).catch(() => undefined);
      if (snapshot !== undefined) unjudged.push({ kind: 'units', node: node.name, snapshot });
    });
    await Promise.all([secondPoll, ...memoryReads]);
    let second = judgeNow();
    // A stalled replica shows only between two judgements with different answers. If ssh was slow, the first judgement
    // has already included the second poll, so a third poll is needed.
    const undecided = [...second.instances.values()].filter(({ replica }) => isLagUndecided(replica));
    if (undecided.length > 0) {
      await pollAgain(
        targets.filter((one) => hasPassed(one) && undecided.some(({ service }) => service === one.service)),
      );
      second = judgeNow();
    }
    const sampleNodes = nodesToDiagnose([...second.causes, ...second.warnings], second);
    const troubled = answering.filter(
      ({ node }) => sampleNodes.has(node.name) || facts.units.get(node.name)?.units.some(isFailing),
    );
    saveServiceHistory(config, second.services);
    const suspect = answering.filter(
      (one) => !troubled.includes(one) && suspicionOf(assessmentOf(second), one.node.name) !== 'none',
    );
    if (troubled.length + suspect.length === 0) return second;
    await Promise.all([
      ...troubled.map((one) => collect(one, (each) => isAboutFault(each) || reportsLogs(each))),
      ...suspect.map((one) => collect(one, ({ name }) => name === 'limits')),
    ]);
    return judgeNow();
  } finally {
    stopped.removeEventListener('abort', stop);
    await poller.stop();
    await prober.close();
  }
};

/** A single poll has no interval. Results are judged by the time that the whole command took. */
const withoutInterval = (target: CheckTarget): CheckTarget => {
  const { intervalMs: _intervalMs, ...spec } = target.spec;
  return { ...target, spec };
};

/**
 * Whether the last result is good, or `fall` in a row have failed or been slow; the judge counts the two separately. A
 * result that was slow because this process was busy, as is common during the first handshakes, counts as neither.
 */
const isConfirmed = (target: CheckTarget, results: readonly ProbeResult[], fall: number): boolean => {
  let [failed, slow] = [0, 0];
  for (const result of results) {
    const hasFailed = failureOf(target, result) !== undefined;
    if (!hasFailed && result.phases.totalMs <= slowLimitMs({ target })) return true;
    failed = hasFailed ? failed + 1 : 0;
    slow = hasFailed ? 0 : slow + Number(tookTooLong({ target }, result.phases));
  }
  return failed >= fall || slow >= fall;
};
