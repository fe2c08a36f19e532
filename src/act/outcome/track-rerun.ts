/** Tracks a unit whose job was handed to systemd: waits for its new run and then for the result. */

import { isRecurring } from '../../diagnose/health/inactive-reason.ts';
import { hearsLog, lastMessages, type Runs } from '../../diagnose/logs/run-log.ts';
import type { Plan } from '../../model/action.ts';
import type { ClusterFacts } from '../../model/cluster.ts';
import type { ClusterNode } from '../../model/inventory.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { formatElapsed } from '../../model/text/durations.ts';
import { stepByName } from '../../model/topology/graph.ts';
import { commandMs, type RunnerOptions } from '../run/runner-options.ts';
import { awaitFacts } from './await-facts.ts';
import { doneText, noRunText, runFailedText } from './outcome-text.ts';
import { aftermathText } from './rerun-effects.ts';
import { trackHealth } from './track-health.ts';
import {
  CANCELLED,
  type End,
  lostText,
  noSign,
  reportRuns,
  sinceMs,
  sourceOf,
  type Tracking,
} from './tracking.ts';
import { factsIn, isNewRun, type RunStatus, runStatus } from './unit-run.ts';

type RunEnd =
  | { readonly kind: 'seen'; readonly status: Exclude<RunStatus, { readonly kind: 'open' }> }
  | {
      readonly kind: 'late';
      readonly words: string;
      readonly unseen: boolean;
      /** It was started, and takes its time. */
      readonly isAtWork: boolean;
    };

/** How long to wait for the log line that explains a failure: it may arrive shortly after the run has ended. */
const LOG_DUE_MS = 1500;

const runOf = ({ unit, invocation }: UnitFacts): Runs =>
  new Map(invocation === undefined ? [] : [[unit, invocation]]);

const isLogDue = (facts: ClusterFacts, { target }: Plan, unit: UnitFacts): boolean =>
  hearsLog(facts, target.node) && lastMessages(facts, target.node, runOf(unit)) === undefined;

/** Waits until the job has led to a new run and that run has ended. */
const trackRun = async (options: RunnerOptions, tracked: Tracking): Promise<RunEnd | 'cancelled'> => {
  const { plan, sent, before, lost, say } = tracked;
  const { clock } = options;
  const timeoutMs = commandMs(options, plan.expectedMs);
  const sought = {
    node: plan.target.node,
    unit: plan.unit,
    invocationBefore: factsIn(before, plan.unit)?.invocation,
    isCertain: lost === undefined,
    ends: stepByName(options.topology, plan.unit)?.remainAfterExit === false,
  };
  const fromMs = clock.served();
  let failedMs: number | undefined;
  return awaitFacts<RunEnd>(sourceOf(options, tracked), sinceMs(tracked), (nowMs, since) => {
    reportRuns(options, tracked, [plan.unit]);
    const status = runStatus(options.facts(), { ...sought, sinceMs: since });
    if (status.kind === 'failed' && isLogDue(options.facts(), plan, status.unit)) {
      failedMs ??= nowMs;
      if (nowMs - failedMs < LOG_DUE_MS) return { kind: 'open', calm: true };
    }
    if (status.kind !== 'open') return { kind: 'end', end: { kind: 'seen', status } };
    if (clock.served() - fromMs >= timeoutMs) {
      const { words, unit } = status;
      const isAtWork =
        unit !== undefined &&
        isRecurring(unit) &&
        unit.active === 'activating' &&
        isNewRun(unit, sought.invocationBefore);
      return { kind: 'end', end: { kind: 'late', words, unseen: unit === undefined, isAtWork } };
    }
    const elapsed = formatElapsed(clock.monotonic() - sent.monotonicMs);
    say(`${lostText(lost)}${status.words}, ${elapsed}`, status.words);
    return { kind: 'open', calm: false };
  });
};

/** Duration of the run by the node's clock, or by this console's if the node's times are not known. */
const tookMs = (unit: UnitFacts, oursMs: number): number => {
  const { inactiveExitMs: beganMs } = unit;
  // A unit with `RemainAfterExit=` is active once it is done, any other is inactive.
  const endedMs = beganMs && [unit.activeEnterMs, unit.inactiveEnterMs].find((ms = 0) => ms >= beganMs);
  return beganMs && endedMs ? endedMs - beganMs : oursMs;
};

/** Ends when a step is done, or when an instance is healthy. */
export const trackRerun = async (options: RunnerOptions, tracked: Tracking): Promise<End> => {
  const { plan, sent, before, lost } = tracked;
  const { topology, inventory, clock } = options;
  const end = await trackRun(options, tracked);
  if (end === 'cancelled') return CANCELLED;
  const oursMs = clock.monotonic() - sent.monotonicMs;
  if (end.kind === 'late') {
    if (lost !== undefined) return noSign(lost, 'it was run again');
    // A backup may take hours.
    if (end.isAtWork)
      return { outcome: 'succeeded', words: `started; still at work after ${formatElapsed(oursMs)}` };
    return end.unseen
      ? { outcome: 'unknown', words: `not known if it ran: ${end.words}` }
      : { outcome: 'timeout', words: `not done after ${formatElapsed(oursMs)}: ${end.words}` };
  }
  const { status } = end;
  const node: ClusterNode | undefined = inventory.nodes.find((one) => one.name === plan.target.node);
  const behind = node === undefined ? '' : aftermathText(topology, node, plan.unit, before, status.snapshot);
  switch (status.kind) {
    case 'done': {
      if (plan.target.kind === 'step' || isRecurring(status.unit))
        return {
          outcome: 'succeeded',
          words: `${doneText(status.unit, tookMs(status.unit, oursMs))}${behind}`,
        };
      return trackHealth(options, { ...tracked, lost: undefined }, sinceMs(tracked), clock.monotonic());
    }
    case 'failed': {
      const words = runFailedText(status.unit, status.snapshot, oursMs, clock.now());
      const lastLog = lastMessages(options.facts(), plan.target.node, runOf(status.unit));
      return {
        outcome: 'failed',
        words: `${words}${lastLog === undefined ? '' : `; last log: ${lastLog}`}${behind}`,
      };
    }
    case 'refused':
      return { outcome: 'failed', words: `${noRunText(status.unit, plan)}${behind}` };
    default:
      return status satisfies never;
  }
};
