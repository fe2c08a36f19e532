/** Creates one polling task for each health check, and decides when a check runs early or less often. */

import { isDeepStrictEqual } from 'node:util';
import { DEFAULT_SLOW_MS } from '../diagnose/health/check-verdict.ts';
import { isUnreachable } from '../diagnose/health/reachability.ts';
import { type AnswerVerdict, namedFault, readAnswer } from '../facts/answer.ts';
import { COMMAND_INTERVAL_MS, HUNG_PAUSE_MS } from '../model/checks/kinds.ts';
import type { CheckTarget, NodeName } from '../model/inventory.ts';
import type { ProbeResult } from '../model/observation.ts';
import { share } from '../model/share.ts';
import { needsLogin, scheduleOf } from '../model/topology/check-schedule.ts';
import { expectedTargets, serviceByUnit } from '../model/topology/graph.ts';
import { topologyAt } from '../model/topology/same-unit.ts';
import type { ServiceName } from '../model/topology.ts';
import { DOOR, type UnitName } from '../model/topology.ts';
import type { Prober } from '../observe/checks/prober.ts';
import type { PollTask } from '../observe/poll/poller.ts';
import type { PollTaskOptions } from './poll-options.ts';

/** An action requests polls every second. A command check pauses at least this long between its runs. */
const COMMAND_REST_MS = 2000;

/** A healthy node usually answers its first check within this time, ms. */
const FIRST_ANSWER_MS = 400;

/** If more nodes than this take longer, the reason is probably on this side, so only a timeout counts from then on. */
const SLOW_NODES_MAX = 10;

/** The interval of a command whose result is confirmed. `hangs`: how often it has hung in a row. */
const commandPaceMs = (intervalMs: number, last: ProbeResult | undefined, hangs: number): number => {
  if (last === undefined || last.ok || last.failure.kind === 'not-run') return intervalMs;
  // The end of a fault must be seen soon, however long the interval is.
  if (last.failure.kind !== 'hung') return Math.min(intervalMs, COMMAND_INTERVAL_MS);
  // Each run may leave a process that cannot be killed.
  return Math.max(intervalMs, last.phases.totalMs + Math.min(COMMAND_REST_MS * 2 ** hangs, HUNG_PAUSE_MS));
};

/** The parts of an answer whose change wakes a calm node. */
const gistOf = (verdict: AnswerVerdict | undefined) => [
  verdict?.reason?.kind,
  verdict?.raft,
  verdict?.clusterSize,
];

/** A check that needs no ssh login, as a list of at most one. */
const cheapestCheck = (targets: readonly CheckTarget[]): readonly CheckTarget[] =>
  targets.filter((target) => !needsLogin(target)).slice(0, 1);

/** The tasks of the checks, and the functions that run some of them early. */
export const checkTasks = (options: PollTaskOptions, onAnswer: (node: NodeName) => void) => {
  const { config, probe, clock, observe, isAwaited, cluster, pollNow, calm } = options;
  const { topology, inventory, poll } = config;
  const targets = expectedTargets(topology, inventory);
  const commands = targets.filter(({ spec }) => spec.kind === 'command');
  const byNode = Map.groupBy(targets, ({ node }) => node);
  const slowNodes = new Set<NodeName>();
  const unpolled = new Set(targets.map(({ id }) => id));
  const restsUntilMs = new Map<string, number>();
  const idsOn = (node: NodeName, isWanted: (target: CheckTarget) => boolean): readonly string[] =>
    (byNode.get(node) ?? []).filter(isWanted).map(({ id }) => id);

  const runUnpolled = (node: NodeName): void => void pollNow(idsOn(node, ({ id }) => unpolled.has(id)));

  /** A node counts as lost only when all its checks are silent. So if one is silent, the others do not wait their turn. */
  const probeFirst: Prober['probe'] = async (target, signal) => {
    const cancel = clock.afterServed(FIRST_ANSWER_MS, () => {
      if (slowNodes.add(target.node).size <= SLOW_NODES_MAX) runUnpolled(target.node);
    });
    const result = await probe(target, signal).finally(cancel);
    if (!result.ok && isUnreachable(result.failure.kind)) runUnpolled(target.node);
    return result;
  };

  const wakeService = (name: ServiceName): void => {
    for (const { node, service } of targets) if (service === name) calm?.wake(node);
  };

  /** A member of a group wakes the other members too, so that the old and the new leader do not appear together. */
  const wakeOnChange = (
    target: CheckTarget,
    before: AnswerVerdict | undefined,
    now: AnswerVerdict | undefined,
  ): void => {
    if (isDeepStrictEqual(gistOf(before), gistOf(now))) return;
    calm?.wake(target.node);
    if ((before?.raft ?? now?.raft) !== undefined) wakeService(target.service);
  };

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
    /** How often a failure without an answer has been repeated. */
    let repeats = 0;
    let sameInRow = 0;
    /** Until enough polls agree, a long interval is not used: after the start, and for a command after each change. */
    let isConfirmed = false;

    const isInTime = ({ phases }: ProbeResult): boolean => phases.totalMs <= (spec.slowMs ?? DEFAULT_SLOW_MS);
    /** Counts a result. Returns whether it is routine: a timely pass with the same answer, or a known failure. */
    const count = (result: ProbeResult): boolean => {
      const [needed, verdictBefore] = [result.ok ? 1 : fall, lastVerdict];
      sameInRow = last?.ok === result.ok ? sameInRow + 1 : 1;
      isConfirmed = sameInRow >= needed || (isConfirmed && !isCommand);
      hangs = !result.ok && result.failure.kind === 'hung' ? hangs + 1 : 0;
      const isSameFailure =
        !result.ok && last?.ok === false && last.failure.kind === result.failure.kind && !result.answer;
      repeats = isSameFailure ? repeats + 1 : 0;
      last = result;
      lastVerdict = result.ok ? share(verdictBefore, readAnswer(spec, result)) : undefined;
      return (
        repeats > fall || (verdictBefore !== undefined && lastVerdict === verdictBefore && isInTime(result))
      );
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
        const result = await (unpolled.delete(target.id) ? probeFirst : probe)(target, signal);
        if (isCommand) restsUntilMs.set(target.id, clock.monotonic() + COMMAND_REST_MS);
        if (signal.aborted) return false;
        const verdictBefore = lastVerdict;
        const isRoutine = count(result);
        observe({ kind: 'probe', check: target.id, result }, isRoutine && !isAwaited?.());
        if (!result.ok || !isInTime(result)) calm?.wake(target.node);
        // The same firewall rule may be on every node, and calm nodes seldom try a new connection.
        if (wasOk && !result.ok && result.failure.kind === 'only-old') wakeService(target.service);
        if (!isRoutine && wasOk !== undefined) wakeOnChange(target, verdictBefore, lastVerdict);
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
    /** One check of every node comes first, which finds a lost node early. */
    all: [...new Set([...byNode.values().flatMap(cheapestCheck), ...targets])].map(taskOf),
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
