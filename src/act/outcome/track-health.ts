/** Tracks a start, a restart or an own command until the affected units are healthy and stay so. */

import { verbs } from '../../model/actions/verbs.ts';
import { instanceId } from '../../model/inventory.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { formatAge } from '../../model/text/durations.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { topologyAt } from '../../model/topology/same-unit.ts';
import type { UnitName } from '../../model/topology.ts';
import { isIdle, isNewBoot, isRunning } from '../../model/unit.ts';
import { type RunnerOptions, watchMs } from '../run/runner-options.ts';
import { watchRecovery } from './await-facts.ts';
import { bringUpStatus, type GroupText, notBackText, unitsSummary } from './bring-up.ts';
import {
  noRunText,
  recoveredIn,
  recoveredLabel,
  recoveredText,
  stillSplitText,
  stoppedPartText,
} from './outcome-text.ts';
import { recoveryStatusOf } from './recovery-status.ts';
import {
  type ActionEnd,
  CANCELLED,
  currentSnapshot,
  lostText,
  noSign,
  reportRuns,
  sinceMs,
  sourceOf,
  type Tracking,
} from './tracking.ts';
import { factsIn, isNewRun } from './unit-run.ts';

/** `fromMs`: wall time from which polls count. `activeMs`: monotonic time at which the unit became active. */
export const trackHealth = async (
  options: RunnerOptions,
  tracked: Tracking,
  fromMs: number,
  activeMs: number,
): Promise<ActionEnd> => {
  const { plan, sent, lost, before, say } = tracked;
  const { target, unit, verb } = plan;
  const did = verb === 'start' || verb === 'reload' ? verbs[verb].did : 'restarted';
  if (target.kind !== 'instance') return { outcome: 'succeeded', words: 'done' };
  const timeoutMs = watchMs(options, plan.expectedMs);
  const doing = lost === undefined ? 'active, ' : lostText(lost);
  const invocationBefore = factsIn(before, unit)?.invocation;
  say(`${doing}not healthy yet`);
  /** The unit, if it is down although the command succeeded: systemd has skipped its start, or it has ended again. */
  const idleSince = (since: number): UnitFacts | undefined => {
    const now = currentSnapshot(options.cluster().facts.units.get(target.node), since, [unit]);
    const known = factsIn(now, unit);
    return lost === undefined && known !== undefined && isIdle(known) ? known : undefined;
  };
  const end = await watchRecovery({
    ...sourceOf(options, tracked),
    status: (since) => {
      const status = recoveryStatusOf(options.cluster(), {
        instance: instanceId(target.service, target.node),
        node: target.node,
        unit,
        sinceMs: since,
        // A reload begins no new run.
        invocationBefore: verb === 'reload' ? undefined : invocationBefore,
      });
      return { ...status, hopeless: idleSince(since) !== undefined };
    },
    sinceMs: fromMs,
    stableMs: options.stableMs([target.service]),
    timeoutMs,
    needsSign: lost !== undefined,
    onStatus: (status) => {
      reportRuns(options, tracked, [unit]);
      say(
        status.green ? 'healthy, checking that it stays healthy' : `${doing}${status.reason}`,
        status.stage,
      );
    },
  });
  if (end === 'cancelled') return CANCELLED;
  if (end.kind === 'recovered') {
    const healthyMs = end.healthyAtMs - sent.monotonicMs;
    const words =
      lost === undefined
        ? recoveredText(verb, activeMs - sent.monotonicMs, healthyMs)
        : `${recoveredLabel(verb)} in ${formatAge(healthyMs)}${lost.exitCode ? '' : ', although the ssh connection was lost'}`;
    const still = stillSplitText(options.cluster(), [target.service]);
    return {
      outcome: 'succeeded',
      words: `${words}${stoppedPartText(plan.leavesStopped)}${still}`,
      brief: recoveredIn(verb, healthyMs),
    };
  }
  const now = end.status.reason === '' ? 'it became healthy only just now' : end.status.reason;
  if (lost !== undefined && !end.sign) return noSign(lost, `it was ${did}`);
  const idle = idleSince(fromMs);
  if (idle !== undefined) {
    if (verb === 'reload') return { outcome: 'failed', words: 'reloaded, but it has stopped' };
    return isNewRun(idle, invocationBefore)
      ? { outcome: 'failed', words: `${did}, but it has stopped again` }
      : { outcome: 'failed', words: `down: ${noRunText(idle, plan)}` };
  }
  return end.status.unseen
    ? { outcome: 'unknown', words: `${did}, health not known: ${now}` }
    : { outcome: 'not-healthy', words: `${did}, but not healthy after ${formatAge(timeoutMs)}: ${now}` };
};

type Group = GroupText & {
  readonly units: readonly UnitName[];
  /** The units ran before the command and need a new run. */
  readonly again?: boolean;
};

/** Ends when all units are active and the services among them are healthy and stable. */
export const trackGroup = async (
  options: RunnerOptions,
  tracked: Tracking,
  { units, again = false, ...words }: Group,
): Promise<ActionEnd> => {
  const { plan, sent, before, lost, say } = tracked;
  const { cluster } = options;
  const topology = topologyAt(options, plan.target.node);
  const { target, skips } = plan;
  const group = { topology, target, starts: units, again, before, isCertain: lost === undefined, skips };
  const services = units.flatMap((unit) => serviceByUnit(topology, unit)?.name ?? []);
  const end = await watchRecovery({
    ...sourceOf(options, tracked),
    status: (since) => bringUpStatus(group, cluster(), since),
    sinceMs: sinceMs(tracked),
    stableMs: options.stableMs(services),
    timeoutMs: watchMs(options, plan.expectedMs),
    needsSign: lost !== undefined,
    onStatus: (status) => {
      reportRuns(options, tracked, units);
      say(
        status.green
          ? 'all are back, checking that they stay healthy'
          : `${status.back.length} of ${units.length} are back; ${status.reason}`,
        status.stage,
      );
    },
  });
  if (end === 'cancelled') return CANCELLED;
  if (end.kind === 'recovered') {
    const tookS = Math.max(1, Math.round((end.healthyAtMs - sent.monotonicMs) / 1000));
    const done = `${words.done} ${unitsSummary(topology, units)} in ${formatAge(tookS * 1000)}`;
    const still = stillSplitText(cluster(), services);
    return { outcome: 'succeeded', words: `${done}${stoppedPartText(plan.leavesStopped)}${still}` };
  }
  if (lost !== undefined && !end.sign) return noSign(lost, 'anything was started');
  return {
    outcome: end.status.unseen ? 'unknown' : 'not-healthy',
    words: notBackText(topology, words, end.status),
  };
};

export const trackOwn = async (options: RunnerOptions, tracked: Tracking): Promise<ActionEnd> => {
  const { plan, sent, returned, before, lost, said, say } = tracked;
  const { target, own } = plan;
  if (own === undefined) return { outcome: 'unknown', words: 'no command was given' };
  // Only a reboot leaves a sign that it ran, and only a reboot is expected to end the connection.
  if (lost !== undefined && !own.reboots)
    return { outcome: lost.timedOut ? 'timeout' : 'unknown', words: `${lost.why}; its end is not known` };
  const topology = topologyAt(options, target.node);
  const all = [...plan.units, ...plan.takesAlong].filter((unit) => serviceByUnit(topology, unit));
  const starts = all.filter((unit) => isRunning(factsIn(before, unit)));
  const group = { topology, target, starts, before, isCertain: false };
  const isDone = (): boolean => {
    const now = options.cluster().facts.units.get(target.node);
    return !own.reboots || (now?.bootId !== undefined && isNewBoot(now, before));
  };
  const did = own.reboots ? 'rebooted' : 'exit 0';
  const checking = starts.length === 0 ? did : `${did}, checking that it stays healthy`;
  const end = await watchRecovery({
    ...sourceOf(options, tracked),
    status: (since) => {
      const cluster = options.cluster();
      const status = bringUpStatus(group, cluster, since);
      return {
        ...status,
        ...(!isDone() && { green: false, reason: 'waiting for its new boot', stage: 'boot' }),
        seenMs: Math.min(status.seenMs, cluster.facts.units.get(target.node)?.atMs ?? 0),
        // The operator's limit holds: nobody knows what else the command has set going.
        hopeless: false,
        unseen: false,
      };
    },
    sinceMs: returned.wallMs,
    stableMs: options.stableMs(starts.flatMap((unit) => serviceByUnit(topology, unit)?.name ?? [])),
    timeoutMs: own.timeoutMs,
    needsSign: false,
    onStatus: ({ green, reason, stage }) =>
      say(green ? checking : isDone() ? `${did}; ${reason}` : reason, stage),
  });
  if (end === 'cancelled') return CANCELLED;
  if (end.kind === 'recovered') {
    const now = options.cluster().facts.units.get(target.node);
    const down = all.filter((unit) => !isRunning(factsIn(now, unit)));
    // Only what ran before was checked.
    const seen = starts.length < all.length ? `${unitsSummary(topology, starts)} ` : '';
    const brief = [
      did,
      starts.length === 0 ? '' : `, ${seen}healthy after ${formatAge(end.healthyAtMs - sent.monotonicMs)}`,
      down.length === 0 ? '' : `; still down: ${unitsSummary(topology, down)}`,
    ].join('');
    return { outcome: 'succeeded', words: brief, brief, said };
  }
  const limit = formatAge(own.timeoutMs);
  return isDone()
    ? { outcome: 'not-healthy', words: `${did}, but not healthy after ${limit}: ${end.status.reason}` }
    : { outcome: 'timeout', words: `not back with a new boot after ${limit}` };
};
