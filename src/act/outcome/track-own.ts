/** Tracks one of the operator's own commands, until the services that ran before it are healthy and stay so. */

import { formatAge } from '../../model/text/durations.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { topologyAt } from '../../model/topology/same-unit.ts';
import { isRunning } from '../../model/unit.ts';
import type { RunnerOptions } from '../run/runner-options.ts';
import { watchRecovery } from './await-facts.ts';
import { bringUpStatus, unitsSummary } from './bring-up.ts';
import { type ActionEnd, CANCELLED, sourceOf, type Tracking } from './tracking.ts';
import { factsIn } from './unit-run.ts';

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
    const { bootId = before?.bootId } = options.cluster().facts.units.get(target.node) ?? {};
    return !own.reboots || bootId !== before?.bootId;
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
