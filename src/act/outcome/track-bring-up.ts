/** Tracks several units of one node until each is back or cannot come back. */

import { serviceByUnit } from '../../model/topology/graph.ts';
import { topologyAt } from '../../model/topology/same-unit.ts';
import type { UnitName } from '../../model/topology.ts';
import { type RunnerOptions, watchMs } from '../run/runner-options.ts';
import { bringUpStatus, broughtBackText, type GroupText, notBackText } from './bring-up.ts';
import { stillSplitText, stoppedPartText } from './outcome-text.ts';
import { CANCELLED, type End, noSign, reportRuns, sinceMs, sourceOf, type Tracking } from './tracking.ts';
import { watchRecovery } from './watch.ts';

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
): Promise<End> => {
  const { plan, sent, before, lost, say } = tracked;
  const { facts, cluster } = options;
  const topology = topologyAt(options, plan.target.node);
  const group = {
    topology,
    target: plan.target,
    starts: units,
    again,
    before,
    isCertain: lost === undefined,
    skips: plan.skips,
  };
  const services = units.flatMap((unit) => serviceByUnit(topology, unit)?.name ?? []);
  const timeoutMs = watchMs(options, plan.expectedMs);
  const end = await watchRecovery({
    ...sourceOf(options, tracked),
    status: (since) => bringUpStatus(group, facts(), cluster(), since),
    sinceMs: sinceMs(tracked),
    stableMs: options.stableMs(services),
    timeoutMs,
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
  switch (end.kind) {
    case 'cancelled':
      return CANCELLED;
    case 'recovered': {
      const tookMs = end.healthyAtMs - sent.monotonicMs;
      const done = broughtBackText(topology, words, units, tookMs);
      const still = stillSplitText(cluster(), services);
      return { outcome: 'succeeded', words: `${done}${stoppedPartText(plan.leavesStopped)}${still}` };
    }
    case 'late': {
      if (lost !== undefined && !end.sign) return noSign(lost, 'anything was started');
      return {
        outcome: end.status.unseen ? 'unknown' : 'not-healthy',
        words: notBackText(topology, words, end.status),
      };
    }
    default: {
      const unknown: never = end;
      return unknown;
    }
  }
};
