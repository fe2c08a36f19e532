/**
 * Creates one polling task for each health check, and decides when a check runs early or less often. A node on which
 * nothing has changed for a while is stable, and its secondary checks slow down. Waking the node restores the full
 * rate.
 */

import { isDeepStrictEqual } from 'node:util';
import { interpretResponse, type ResponseVerdict, statusFaultOf } from '../facts/health-response.ts';
import { isUnreachable, isWithheld } from '../model/checks/failures.ts';
import { COMMAND_INTERVAL_MS, HUNG_COMMAND_BACKOFF_MS } from '../model/checks/kinds.ts';
import type { CheckTarget, NodeName } from '../model/inventory.ts';
import type { ProbeResult } from '../model/observation.ts';
import { reuseIfEqual } from '../model/structural-sharing.ts';
import { DEFAULT_SLOW_MS, needsLogin, scheduleOf } from '../model/topology/check-schedule.ts';
import { expectedTargets, serviceByUnit } from '../model/topology/graph.ts';
import { topologyAt } from '../model/topology/shared-unit-names.ts';
import type { ServiceName } from '../model/topology.ts';
import { ENTRY_POINT_SERVICE, type UnitName } from '../model/topology.ts';
import type { Prober } from '../observe/checks/prober.ts';
import type { PollTask } from '../observe/poll/poller.ts';
import type { PollTaskOptions } from './poll-options.ts';

/** An action requests polls every second. A command check pauses at least this long between its runs. */
const COMMAND_COOLDOWN_MS = 2000;

/** A healthy node usually answers its first check within this time, ms. */
const FIRST_RESPONSE_MS = 400;

/** If more nodes than this take longer, the reason is probably on this host, so only a timeout counts from then on. */
const SLOW_NODES_MAX = 10;

/** The interval of a command whose result is confirmed. `hangs`: how often it has hung in a row. */
const commandIntervalMs = (
  intervalMs: number,
  lastResult: ProbeResult | undefined,
  hangs: number,
): number => {
  if (lastResult === undefined || lastResult.ok || lastResult.failure.kind === 'not-run') return intervalMs;
  // The end of a fault must be seen soon, however long the interval is.
  if (lastResult.failure.kind !== 'hung') return Math.min(intervalMs, COMMAND_INTERVAL_MS);
  // Each run may leave a process that cannot be killed.
  return Math.max(
    intervalMs,
    lastResult.phases.totalMs + Math.min(COMMAND_COOLDOWN_MS * 2 ** hangs, HUNG_COMMAND_BACKOFF_MS),
  );
};

/** The parts of a response whose change wakes a stable node. */
const significantFields = (verdict: ResponseVerdict | undefined) => [
  verdict?.reason?.kind,
  verdict?.memberRole,
  verdict?.clusterSize,
];

/** A check that needs no ssh login, as a list of at most one. */
const cheapestCheck = (targets: readonly CheckTarget[]): readonly CheckTarget[] =>
  targets.filter((target) => !needsLogin(target)).slice(0, 1);

/** A summary of the results of one check so far. */
type CheckHistory = {
  readonly lastResult?: ProbeResult;
  /** The meaning of the last response, if the check passed. It keeps its identity while the responses are equal. */
  readonly verdict?: ResponseVerdict;
  /** The length of the current run of passes, or of failures. */
  readonly streak: number;
  readonly hangsInRow: number;
  /** How often the same failure, with the same response or none, has been repeated. */
  readonly repeatedFailures: number;
  /** The check has passed, or failed often enough, to use a long interval. A command's new failure resets this. */
  readonly isConfirmed: boolean;
};

const EMPTY_HISTORY: CheckHistory = { streak: 0, hangsInRow: 0, repeatedFailures: 0, isConfirmed: false };

const failureKind = (result: ProbeResult | undefined) =>
  result?.ok === false ? result.failure.kind : undefined;

const isTimelyPass = ({ spec }: CheckTarget, result: ProbeResult): boolean =>
  result.ok && result.phases.totalMs <= (spec.slowMs ?? DEFAULT_SLOW_MS);

const addResult = (
  history: CheckHistory,
  result: ProbeResult,
  { spec }: CheckTarget,
  failuresToConfirm: number,
): CheckHistory => {
  const { lastResult } = history;
  const streak = lastResult?.ok === result.ok ? history.streak + 1 : 1;
  const isSameFailure =
    !result.ok &&
    failureKind(lastResult) === result.failure.kind &&
    isDeepStrictEqual(lastResult?.response, result.response);
  const staysConfirmed = history.isConfirmed && spec.kind !== 'command';
  return {
    lastResult: result,
    verdict: result.ok ? reuseIfEqual(history.verdict, interpretResponse(spec, result)) : undefined,
    streak,
    hangsInRow: failureKind(result) === 'hung' ? history.hangsInRow + 1 : 0,
    repeatedFailures: isSameFailure ? history.repeatedFailures + 1 : 0,
    isConfirmed: result.ok || streak >= failuresToConfirm || staysConfirmed,
  };
};

/** The tasks of the checks, and the functions that run some of them early. */
export const checkTasks = (options: PollTaskOptions, onNodeResponse: (node: NodeName) => void) => {
  const { config, probe, clock, observe, isActionWaiting, cluster, pollNow, stability } = options;
  const { topology, inventory, poll } = config;
  const targets = expectedTargets(topology, inventory);
  const commandChecks = targets.filter(({ spec }) => spec.kind === 'command');
  const targetsByNode = Map.groupBy(targets, ({ node }) => node);
  const slowNodes = new Set<NodeName>();
  const unpolledIds = new Set(targets.map(({ id }) => id));
  /** By check id, the monotonic time from which a command check may be requested again; infinite while it runs. */
  const cooldownEndsMs = new Map<string, number>();
  const idsOn = (node: NodeName, isWanted: (target: CheckTarget) => boolean): readonly string[] =>
    (targetsByNode.get(node) ?? []).filter(isWanted).map(({ id }) => id);

  const runUnpolled = (node: NodeName): void => void pollNow(idsOn(node, ({ id }) => unpolledIds.has(id)));

  /**
   * Runs a check for the first time. If it is slow or unanswered, the node's unpolled checks run at once, because a
   * node counts as lost only when all its checks are silent.
   */
  const probeFirstTime: Prober['probe'] = async (target, signal) => {
    const cancel = clock.afterActiveMs(FIRST_RESPONSE_MS, () => {
      slowNodes.add(target.node);
      if (slowNodes.size <= SLOW_NODES_MAX) runUnpolled(target.node);
    });
    const result = await probe(target, signal).finally(cancel);
    if (!result.ok && isUnreachable(result.failure.kind)) runUnpolled(target.node);
    return result;
  };

  const wakeService = (name: ServiceName): void => {
    for (const { node, service } of targets) if (service === name) stability?.wake(node);
  };

  /**
   * Wakes the node if its response has changed significantly. A member of a group wakes the other members too, so that
   * the old and the new leader do not appear together.
   */
  const wakeOnChange = (
    target: CheckTarget,
    previous: ResponseVerdict | undefined,
    current: ResponseVerdict | undefined,
  ): void => {
    if (isDeepStrictEqual(significantFields(previous), significantFields(current))) return;
    stability?.wake(target.node);
    if ((previous?.memberRole ?? current?.memberRole) !== undefined) wakeService(target.service);
  };

  /**
   * Command checks run seldom. When a check begins or ceases to fail, the command checks that may show the cause run at
   * once: those on its node, and those of its dependencies on other nodes.
   */
  const runRelatedCommandChecks = ({ id, node, service }: CheckTarget): void => {
    const localCommands = commandChecks.filter((check) => check.node === node);
    const { needs = [] } = topology.services.find(({ name }) => name === service) ?? {};
    const remoteNeeds = needs.filter((name) => !localCommands.some((check) => check.service === name));
    const dueChecks = [
      ...localCommands,
      ...commandChecks.filter((check) => remoteNeeds.includes(check.service)),
    ];
    if (dueChecks.length > 0) void pollNow(dueChecks.flatMap((check) => (check.id === id ? [] : check.id)));
  };

  /** Whether a failed check keeps its interval instead of backing off. */
  const skipsBackoff = (target: CheckTarget, result: ProbeResult & { ok: false }): boolean =>
    // One such result can make a whole service count as down, so it must stay current.
    target.service === ENTRY_POINT_SERVICE ||
    statusFaultOf(interpretResponse(target.spec, result).reason)?.rejectsClients === true ||
    // During a longer pause, the server would close the existing connection, the only proof that it still works.
    result.failure.kind === 'new-connections-fail' ||
    // The end of a start must be seen soon.
    ['starting', 'late'].includes(cluster().instances.get(target.instance)?.verdict ?? '');

  const taskOf = (target: CheckTarget): PollTask => {
    const { spec } = target;
    const { intervalMs, fall: failuresToConfirm } = scheduleOf(spec, poll);
    const isCommand = spec.kind === 'command';
    let history = EMPTY_HISTORY;
    /** Whether the check passed when it was last sent; undefined before that. */
    let didLastSentPass: boolean | undefined;

    /** Reports a result, and wakes the nodes that it concerns. */
    const reportResult = (result: ProbeResult): void => {
      const previousVerdict = history.verdict;
      history = addResult(history, result, target, failuresToConfirm);
      const isKnownFailure = history.repeatedFailures > failuresToConfirm;
      const isSameResponse = previousVerdict !== undefined && history.verdict === previousVerdict;
      // A routine result brings no news, so its evaluation can wait unless an action is waiting for it.
      const isRoutine = isKnownFailure || (isSameResponse && isTimelyPass(target, result));
      observe({ kind: 'probe', check: target.id, result }, isRoutine && !isActionWaiting?.());
      if (!isTimelyPass(target, result) && !isWithheld(result)) stability?.wake(target.node);
      // Only existing connections work. That firewall rule may be on every node, and stable nodes seldom reconnect.
      // This also reaches the TCP checks and the large services that `createEarlyRenewals` leaves out.
      if (didLastSentPass && failureKind(result) === 'new-connections-fail') wakeService(target.service);
      if (!isRoutine && didLastSentPass !== undefined) wakeOnChange(target, previousVerdict, history.verdict);
    };

    const triggerRelatedPolls = (result: ProbeResult): void => {
      if (result.ok || !isUnreachable(result.failure.kind)) onNodeResponse(target.node);
      if (failureKind(result) === 'not-sent') return;
      if (didLastSentPass !== undefined && didLastSentPass !== result.ok) runRelatedCommandChecks(target);
      didLastSentPass = result.ok;
    };

    return {
      id: target.id,
      intervalMs,
      failuresBeforeBackoff: failuresToConfirm,
      nextIntervalMs: () => {
        const needsFullRate = !history.isConfirmed || (spec.isSecondary && !stability?.isStable(target.node));
        if (needsFullRate) return Math.min(intervalMs, poll.intervalMs);
        return isCommand ? commandIntervalMs(intervalMs, history.lastResult, history.hangsInRow) : intervalMs;
      },
      run: async (signal) => {
        if (isCommand) cooldownEndsMs.set(target.id, Number.POSITIVE_INFINITY);
        const isFirstPoll = unpolledIds.delete(target.id);
        const result = await (isFirstPoll ? probeFirstTime(target, signal) : probe(target, signal));
        if (isCommand) cooldownEndsMs.set(target.id, clock.monotonic() + COMMAND_COOLDOWN_MS);
        if (signal.aborted) return false;
        reportResult(result);
        triggerRelatedPolls(result);
        // The poller backs off from a task that keeps returning false.
        return result.ok || skipsBackoff(target, result);
      },
    };
  };

  return {
    /** One check of every node comes first, which finds a lost node early. */
    all: [...new Set([...targetsByNode.values().flatMap(cheapestCheck), ...targets])].map(taskOf),
    checkCount: targets.length,
    mainChecksOn: (node: NodeName) =>
      idsOn(node, ({ spec }) => spec.intervalMs === undefined && spec.kind !== 'tcp'),
    secondaryChecksOn: (node: NodeName) => idsOn(node, ({ spec }) => spec.isSecondary === true),
    /** Returns the ids of a node's checks, except for commands that have just run. */
    runnableChecksOn: (node: NodeName) =>
      idsOn(node, ({ id }) => (cooldownEndsMs.get(id) ?? 0) <= clock.monotonic()),
    /** Polls the checks of units that have just started or stopped, because their last results are outdated. */
    recheckChangedUnits: (node: NodeName, units: ReadonlySet<UnitName>): void => {
      const nodeTopology = topologyAt(config, node);
      const services = new Set([...units].map((unit) => serviceByUnit(nodeTopology, unit)?.name));
      void pollNow(idsOn(node, ({ service }) => services.has(service)));
    },
    /**
     * Polls the failing checks of a node now, despite their backoff, because what they waited for may have happened.
     */
    recheckFailing: (node: NodeName): void => {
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
