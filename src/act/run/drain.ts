/**
 * Drains the servers of one action before its command, and puts them back when their services work again. A server
 * whose service does not come back stays drained, one whose service fails after its return is drained again, and the
 * audit log says so.
 */

import type { Plan } from '../../model/action.ts';
import { isPatch } from '../../model/actions/custom-command.ts';
import { isGoodOutcome } from '../../model/actions/verbs.ts';
import type { Drain } from '../../model/drain-schema.ts';
import { passesChecks } from '../../model/health-conditions.ts';
import type { InstanceId } from '../../model/inventory.ts';
import { instancesOn } from '../../model/lookup.ts';
import { sentenceList } from '../../model/text/phrases.ts';
import { instancesWithUnits } from '../../model/topology/shared-unit-names.ts';
import { isRunning, unitIn } from '../../model/unit-state.ts';
import { type ActionEnd, withNotes } from '../outcome/goal.ts';
import { polling, settle } from '../outcome/settle.ts';
import { healthStatus } from '../outcome/unit-status.ts';
import { acceptsInterruption, hasWorkingPeers } from '../plan/drains.ts';
import {
  type ControlContext,
  type ControlResult,
  drainServer,
  restoreServer,
  withdrawServer,
} from './balancer-control.ts';
import type { RunnerOptions } from './runner-options.ts';

/** After a failure, the services get this long to show that they work all the same, ms. */
const RECHECK_MS = 5000;
const NO_PEER = { problem: 'no other instance is known to work' };

/**
 * Resolves with whether new polls show the plan's services working, as they do after a refusal by sudo. The `excused`
 * instances need not work.
 */
const worksAfterFailure = async (
  options: RunnerOptions,
  plan: Plan,
  excused: readonly InstanceId[],
  signal: AbortSignal,
): Promise<boolean> => {
  const { node } = plan.target;
  const result = await settle({ ...options, signal }, ({ sinceMs, waitedMs }) => {
    const cluster = options.cluster();
    const snapshot = cluster.facts.units.get(node);
    const works =
      (snapshot?.atMs ?? 0) >= sinceMs &&
      instancesWithUnits(cluster, node, [...plan.units, ...plan.propagatesTo])
        .filter(({ id }) => !excused.includes(id))
        .every(
          ({ service, unit }) =>
            isRunning(unitIn(snapshot, unit?.unit ?? '')) &&
            healthStatus(cluster, service, node, sinceMs).outcome === 'succeeded',
        );
    return works || (waitedMs < RECHECK_MS && polling(options, [node]));
  });
  return result === true;
};

/** Whether a failed command has ended. After a timeout or a lost result, it may still take effect. */
const isOver = ({ outcome, exitCode }: ActionEnd): boolean =>
  outcome === 'failed' || outcome === 'not-healthy' || (outcome === 'cancelled' && exitCode !== undefined);

const wasDrainedBefore = ({ isLeftOver, isRepeated }: Drain): boolean => Boolean(isLeftOver || isRepeated);

export type Drainer = ReturnType<typeof createDrainer>;

export const createDrainer = (
  options: RunnerOptions,
  plan: Plan,
  { signal, onProgress }: Pick<ControlContext, 'signal' | 'onProgress'>,
) => {
  const { drains = [] } = plan;
  const context = { connections: options.connections, clock: options.clock, signal, onProgress };
  const drained = new Set(drains.filter(wasDrainedBefore));
  const restored = new Set<Drain>();
  // A patch covers a whole node, and does not answer for a service there that was unwell before.
  const excused = isPatch(plan.customCommand)
    ? instancesOn(options.cluster(), plan.target.node).flatMap((one) => (passesChecks(one) ? [] : one.id))
    : [];
  const notes: string[] = [];
  /** Clauses about the present state of the servers, which belong in the result itself. */
  const remarks: string[] = [];

  const record = (drain: Drain, result: ControlResult): ControlResult => {
    if (result.isDrained || drain.isRepeated) drained.add(drain);
    else drained.delete(drain);
    if (result.note !== undefined) notes.push(result.note);
    return result;
  };

  /** Puts back the servers that this action has drained. Older drains stay until their services are verified. */
  const undo = async (): Promise<void> => {
    for (const drain of [...drained].filter((one) => !wasDrainedBefore(one)))
      record(drain, await restoreServer(context, drain, false));
  };

  /** Drains one server. Resolves with the reason why the command must not be sent; usually with undefined. */
  const drainOne = async (drain: Drain): Promise<string | undefined> => {
    const { problem, isLastServer, hasOpenWork } = record(drain, await drainServer(context, drain));
    if (signal.aborted) return undefined;
    // Whoever has taken the server out may put it back at any time.
    if (problem === undefined)
      return !drained.has(drain) && plan.verb === 'drain'
        ? `${drain.name} is out of service already`
        : undefined;
    if (hasOpenWork) {
      // A deliberate drain cuts nothing, and an operator who has accepted an outage expects requests to fail.
      if (plan.verb !== 'drain' && !acceptsInterruption(plan))
        return `on ${drain.name}, ${problem}: check the plan again`;
      notes.push(problem);
      return undefined;
    }
    if (!isLastServer || !acceptsInterruption(plan)) return `${drain.name} could not be drained: ${problem}`;
    if (drained.has(drain)) record(drain, await restoreServer(context, drain, false));
    notes.push(`${drain.name} was not drained: ${problem}`);
    return undefined;
  };

  /** Drains the servers in turn, until one of them gives a reason why the command must not be sent. */
  const drainAll = async (): Promise<string | undefined> => {
    for (const drain of drains.filter(({ isLeftOver }) => !isLeftOver)) {
      const objection = await drainOne(drain);
      if (objection !== undefined || signal.aborted) return objection;
    }
    return undefined;
  };

  /** Whether the services work although the action has not succeeded. */
  const worksAfter = async (end: ActionEnd): Promise<boolean> => {
    // The operator has cancelled the rest of the action, and not the return of its servers.
    const recheckSignal = end.outcome === 'cancelled' ? new AbortController().signal : signal;
    return isOver(end) && worksAfterFailure(options, plan, excused, recheckSignal);
  };

  /** Puts the servers back if the action has left their services working. A server that stays out fails the action. */
  const restoreAll = async (end: ActionEnd): Promise<ActionEnd> => {
    if (drained.size === 0 || plan.verb === 'drain') return end;
    const hasSucceeded = isGoodOutcome(end.outcome);
    if (!hasSucceeded && !(await worksAfter(end))) return end;
    const problems: string[] = [];
    // A server that somebody else keeps out is no fault of a restart, but an undrain has then not done its work.
    const disabledServers = plan.verb === 'undrain' ? problems : remarks;
    for (const drain of [...drained]) {
      const { note, ...result } = await restoreServer(context, drain, hasSucceeded);
      const { problem } = record(drain, result);
      if (problem !== undefined) problems.push(`${drain.name} is not back in service: ${problem}`);
      else if (note !== undefined) disabledServers.push(note);
      else restored.add(drain);
    }
    return hasSucceeded && problems.length > 0
      ? { ...end, outcome: 'not-healthy', message: `${end.message}, but ${sentenceList(problems)}` }
      : { ...end, servesSinceMs: options.clock.now() };
  };

  /** Takes the restored servers out again after their services have failed, unless no peer works. */
  const withdrawAll = async (): Promise<void> => {
    const mayWithdraw = hasWorkingPeers(options.cluster(), plan, options.otherConsoles?.open());
    for (const drain of [...restored]) {
      const { problem } = mayWithdraw ? record(drain, await withdrawServer(context, drain)) : NO_PEER;
      if (problem !== undefined) remarks.push(`${drain.name} could not be drained again: ${problem}`);
    }
  };

  /** Adds to the action's result what has happened to its servers. */
  const describe = (end: ActionEnd): ActionEnd => {
    const names = [...drained].map(({ name }) => name);
    // A drain that has failed has not confirmed what an earlier one did.
    const drainLabel = isGoodOutcome(end.outcome) ? 'drained' : 'recorded as drained, but not confirmed';
    const leftLabel = restored.isDisjointFrom(drained) ? 'still drained' : 'drained again';
    const label = plan.verb === 'drain' ? drainLabel : leftLabel;
    const returnedNames = [...restored]
      .filter((one) => one.isLeftOver && !drained.has(one))
      .map(({ name }) => name);
    const clauses = [
      end.message,
      ...remarks,
      ...returnedNames.map((name) => `${name} is back in service`),
      ...(names.length === 0 ? [] : [`${label}: ${sentenceList(names)}`]),
    ];
    return {
      ...withNotes(end, ...notes),
      message: clauses.join('; '),
      ...(names.length > 0 && { leftDrained: names }),
    };
  };

  /** Takes out the servers of an action that had ended with all of them in service. */
  const withdrawLater = (): Promise<void> => {
    drained.clear();
    for (const drain of drains) restored.add(drain);
    return withdrawAll();
  };

  return { drainAll, undo, restoreAll, withdrawAll, withdrawLater, describe };
};
