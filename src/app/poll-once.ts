/** Runs every check and asks every question once, for a command that reports and ends. */

import { judgeOptionsOf } from '../config/judge-options.ts';
import type { Config } from '../config/types.ts';
import { sampleNodesOf } from '../diagnose/clues/sample-nodes.ts';
import { emptyFacts, failureOf, observe } from '../diagnose/facts/fold-facts.ts';
import { lagOfPoll } from '../diagnose/facts/own-lag.ts';
import { readable, unreadFailure } from '../diagnose/facts/readable.ts';
import { slowLimitMs, tookTooLong } from '../diagnose/health/check-verdict.ts';
import { judge } from '../diagnose/judge.ts';
import type { Clock } from '../lib/clock.ts';
import { pause } from '../lib/pause.ts';
import { tryRead } from '../lib/try-read.ts';
import type { Cluster, ClusterFacts, JudgeOptions } from '../model/cluster.ts';
import type { CheckTarget, NodeName } from '../model/inventory.ts';
import type { Observation, SshFailure } from '../model/observation.ts';
import { expectedTargets } from '../model/topology/graph.ts';
import { isFailing } from '../model/unit.ts';
import { askOnce, type NodeCollector, nodeCollectors } from '../observe/poll/node-collector.ts';
import { FIRST_CONTACT_SPACING_MS } from '../observe/poll/schedule.ts';
import type { Links } from '../observe/ssh/control.ts';
import { readMaintenance } from './maintenance.ts';

/** Pause before a failed check is polled again, long enough for a short packet loss to pass. */
const AGAIN_MS = 250;
/**
 * Time for the systemd snapshots of eight nodes, connecting included. No more than eight log in at once, so more nodes
 * take longer.
 */
const SSH_MS = 5000;
const SSH_AT_ONCE = 8;
const SSH_MAX_MS = 60_000;

export type OnceOptions = {
  readonly clock: Clock;
  /** In [0, 1). */
  readonly random: () => number;
  readonly stopped: AbortSignal;
  /** Called with a sentence for each answer that could not be judged. */
  readonly onFault: (fault: string) => void;
  /** Called as soon as a check fails, or a cause is known. */
  readonly onTrouble?: () => void;
};

type ProbeObservation = Extract<Observation, { readonly kind: 'probe' }>;

/** Polls every check, failed and slow ones up to `fall` times, and judges the results. */
export const pollOnce = async (
  config: Config,
  links: Links | undefined,
  context: OnceOptions,
): Promise<Cluster> => {
  const { topology, inventory } = config;
  const { clock, random, stopped } = context;
  const { createProber } = await import('../observe/checks/prober.ts');
  const prober = createProber({
    tls: config.tls,
    credentials: config.credentials,
    timeoutMs: config.poll.timeoutMs,
    clock,
    random,
    link: (node) => links?.link(node),
  });
  const probe = async (target: CheckTarget): Promise<ProbeObservation> => ({
    kind: 'probe',
    check: target.id,
    result: await prober.probe(target, stopped),
  });
  const targets = expectedTargets(topology, inventory).map(lookedAtOnce);
  let login: Promise<unknown> | undefined;
  const loggedIn = (): Promise<unknown> | undefined => {
    login ??= links?.preflight({ interactive: false, write: () => {}, signal: stopped });
    return login;
  };
  // A check over ssh would otherwise use up its time with the login.
  if (targets.some(({ via }) => via === 'ssh')) await loggedIn();
  /** A failure from before the login says too little: behind a jump host, ssh may have to carry the check. */
  const attempt = async (target: CheckTarget): Promise<ProbeObservation> => {
    const link = target.via === undefined ? links?.link(target.node) : undefined;
    const wasLoggedIn = link?.state().state === 'up';
    const seen = await probe(target);
    if (seen.result.ok || link === undefined || wasLoggedIn) return seen;
    if (!(await link.isIndirect())) return seen;
    await loggedIn();
    return link.state().state === 'up' ? probe(target) : seen;
  };
  // systemd has been asked before this is judged, so the judge need not wait for its first poll.
  const options = { ...judgeOptionsOf(config), firstPollMs: 0 };
  const startedAtMs = clock.now();
  const startedMs = clock.monotonic();
  const startedServedMs = clock.served();
  // This goes on until the slowest check has answered. The first results must not be stale by then; that takes three
  // intervals, so the interval is at least half of the time taken.
  const optionsNow = (): JudgeOptions => {
    const tookMs = clock.monotonic() - startedMs;
    const lag = lagOfPoll(tookMs, tookMs - (clock.served() - startedServedMs));
    const intervalMs = Math.max(options.intervalMs, tookMs / 2);
    return { ...options, intervalMs, ...(lag === undefined ? {} : { lag }) };
  };
  const probeAll = async (): Promise<Observation[][]> => {
    const begun: Promise<Observation[]>[] = [];
    for (const target of targets) {
      // If all began at once, the handshakes of a big cluster would delay each other beyond the timeout.
      const waitMs = startedMs + begun.length * FIRST_CONTACT_SPACING_MS - clock.monotonic();
      if (waitMs > 0) await pause(waitMs, stopped);
      const fall = target.spec.fall ?? config.poll.fall;
      begun.push(untilSure(target, { attempt, fall, signal: stopped, onFailure: context.onTrouble }));
    }
    return Promise.all(begun);
  };
  let latest: Cluster | undefined;
  const collectorsOfNodes = nodeCollectors(config, links?.link, {
    clock,
    isOnce: true,
    also: ['log', 'log-samples'],
    cluster: () => latest,
  });
  try {
    const probing = probeAll();
    const silent = probing.then((seen) => silentNodes(targets, seen));
    const timeoutMs = Math.min(SSH_MAX_MS, SSH_MS * Math.ceil(inventory.nodes.length / SSH_AT_ONCE));
    const asking = Promise.all(
      collectorsOfNodes.map((nodeCollector) => askNode(nodeCollector, silent, timeoutMs, stopped)),
    );
    // The members of a quorum are never polled at the same moment: a second poll settles who leads, and whether two do.
    const quorate = new Set(topology.services.flatMap(({ name, quorum }) => (quorum ? [name] : [])));
    const again = probing.then(async (seen) => {
      // A check that does not answer is itself to blame only if its node, or another one, has answered since.
      const passed = onePassedEach(targets, seen);
      await pause(AGAIN_MS, stopped);
      return Promise.all(targets.filter((one) => quorate.has(one.service) || passed.has(one)).map(probe));
    });
    // Its error is thrown where it is awaited.
    again.catch(() => {});
    const [answers, probes] = await Promise.all([asking, probing]);
    const judged = (before: ClusterFacts, all: readonly Observation[], previous?: Cluster): Cluster => {
      const attempt = (some: readonly Observation[]): Cluster =>
        judge({
          topology,
          inventory,
          facts: observe(before, some),
          options: optionsNow(),
          nowMs: clock.now(),
          previous,
        });
      const whole = tryRead(() => attempt(all));
      if (whole.ok) return whole.value;
      const { observations, faults } = readable(all, attempt);
      for (const fault of faults) context.onFault(fault);
      return attempt(observations);
    };
    const work = await readMaintenance(config, clock.now(), context.onFault);
    latest = judged(emptyFacts(targets, inventory.nodes, startedAtMs), [...answers, ...probes, work].flat());
    if (latest.causes.length > 0) context.onTrouble?.();
    const { units } = latest.facts;
    const answering = collectorsOfNodes.filter(({ node }) => units.has(node.name));
    const memories = Promise.all(answering.map((nodeCollector) => askMemory(nodeCollector, stopped)));
    const second = judged(latest.facts, [...(await memories).flat(), ...(await again)], latest);
    latest = second;
    const sampleNodes = sampleNodesOf(second.causes, second);
    const asked = answering.filter(
      ({ node }) => sampleNodes.has(node.name) || units.get(node.name)?.units.some(isFailing),
    );
    if (asked.length === 0) return second;
    const clues = await Promise.all(
      asked.map((nodeCollector) => askOnce(nodeCollector, stopped, true).catch(() => [])),
    );
    return judged(second.facts, clues.flat(), second);
  } finally {
    await prober.close();
  }
};

/** A single poll has no interval. Results are judged by the time that the whole command took. */
const lookedAtOnce = (target: CheckTarget): CheckTarget => {
  const { intervalMs: _intervalMs, ...spec } = target.spec;
  return { ...target, spec };
};

/**
 * Polls until one result is good, or `fall` in a row have failed or are slow: the judge counts those apart. A result that
 * was slow while this process was busy, as it often is with the first handshakes, counts as neither.
 */
const untilSure = async (
  target: CheckTarget,
  {
    attempt,
    fall,
    signal,
    onFailure,
  }: {
    readonly attempt: (target: CheckTarget) => Promise<ProbeObservation>;
    readonly fall: number;
    readonly signal: AbortSignal;
    readonly onFailure: (() => void) | undefined;
  },
): Promise<Observation[]> => {
  const seen: Observation[] = [];
  let [failed, slow] = [0, 0];
  while (failed < fall && slow < fall && seen.length < 2 * fall && !signal.aborted) {
    if (seen.length > 0) await pause(AGAIN_MS, signal);
    const observation = await attempt(target);
    seen.push(observation);
    const { result } = observation;
    const hasFailed = failureOf(target, result) !== undefined;
    if (!hasFailed && result.phases.totalMs <= slowLimitMs({ target })) break;
    if (hasFailed) onFailure?.();
    failed = hasFailed ? failed + 1 : 0;
    slow = hasFailed ? 0 : slow + Number(tookTooLong({ target }, result.phases));
  }
  return seen;
};

/** One check that passed for each node, if there is one. */
const onePassedEach = (
  targets: readonly CheckTarget[],
  seen: readonly (readonly Observation[])[],
): ReadonlySet<CheckTarget> => {
  const passed = targets.filter((_, index) =>
    seen[index]?.some((one) => one.kind === 'probe' && one.result.ok),
  );
  return new Set(new Map(passed.map((target) => [target.node, target])).values());
};

/** The nodes without any check that passed. */
const silentNodes = (
  targets: readonly CheckTarget[],
  seen: readonly (readonly Observation[])[],
): ReadonlySet<NodeName> => {
  const responded = new Set([...onePassedEach(targets, seen)].map(({ node }) => node));
  return new Set(targets.flatMap(({ node }) => (responded.has(node) ? [] : [node])));
};

const failedLink = ({ node, clock }: NodeCollector, failure: SshFailure): Observation => ({
  kind: 'link',
  node: node.name,
  link: { state: 'failed', sinceMs: clock.now(), failure },
});

/** The state of the node's link, its snapshot and its answers. Never rejects. */
const askNode = async (
  nodeCollector: NodeCollector,
  silent: Promise<ReadonlySet<NodeName>>,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<readonly Observation[]> => {
  const node = nodeCollector.node.name;
  try {
    const first = await nodeCollector.look({ timeoutMs, signal });
    // Only an ssh answer that comes after the checks got none proves that the node is still there.
    const seen =
      first.ok && (await silent).has(node) ? await nodeCollector.look({ timeoutMs, signal }) : first;
    const link = nodeCollector.link.state();
    // A connection can be up while systemd does not answer over it.
    if (!seen.ok)
      return [link.state === 'up' ? failedLink(nodeCollector, seen.failure) : { kind: 'link', node, link }];
    const answers = await askOnce(nodeCollector, signal);
    return [{ kind: 'link', node, link }, { kind: 'units', node, snapshot: seen.snapshot }, ...answers];
  } catch (error) {
    return [failedLink(nodeCollector, unreadFailure(error))];
  }
};

/** Which units are not well is known only after a first judgement. Never rejects. */
const askMemory = async (
  nodeCollector: NodeCollector,
  signal: AbortSignal,
): Promise<readonly Observation[]> => {
  const snapshot = await nodeCollector.askMemory(signal).catch(() => undefined);
  return snapshot === undefined ? [] : [{ kind: 'units', node: nodeCollector.node.name, snapshot }];
};
