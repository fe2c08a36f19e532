/** Tracks an action from its command to its result, in the way that its verb needs. */

import type { Plan } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { RunnerOptions } from '../run/runner-options.ts';
import { trackGroup, trackHealth } from './track-health.ts';
import { trackRerun } from './track-rerun.ts';
import { trackCancel, trackReset, trackStop } from './track-state.ts';
import { type End, sinceMs, type Tracking } from './tracking.ts';

/** Several units that were restarted, and those that systemd restarts with them. */
const restartedGroup = ({ units, takesAlong }: Plan) =>
  ({ units: [...units, ...takesAlong], again: true, done: 'restarted', not: 'not back' }) as const;

/** Tracks a start or restart: an instance by its health, a step by its run, several units by both. */
const trackStart = (options: RunnerOptions, tracked: Tracking): Promise<End> => {
  const { plan, returned } = tracked;
  const { target, units, starts, verb } = plan;
  const started = { units: [...units, ...starts], done: 'started', not: 'not up' };
  if (target.kind === 'node' || units.length > 1)
    return trackGroup(options, tracked, verb === 'start' ? started : restartedGroup(plan));
  if (starts.length > 0) return trackGroup(options, tracked, started);
  if (target.kind === 'step') return trackRerun(options, tracked);
  return trackHealth(options, tracked, sinceMs(tracked), returned.monotonicMs);
};

/** Never rejects; ends early as cancelled when the signal aborts. */
export const track = (options: RunnerOptions, tracked: Tracking): Promise<End> => {
  const { plan } = tracked;
  const { tracking } = verbs[plan.verb];
  switch (tracking) {
    case 'start':
      return trackStart(options, tracked);
    case 'stop':
      return trackStop(options, tracked);
    case 'reset':
      return trackReset(options, tracked);
    case 'cancel':
      return trackCancel(options, tracked);
    case 'rerun':
      return plan.units.length > 1
        ? trackGroup(options, tracked, restartedGroup(plan))
        : trackRerun(options, tracked);
    case 'bring-up':
      return trackGroup(options, tracked, { units: plan.starts, done: 'brought back', not: 'not back' });
    default:
      return tracking satisfies never;
  }
};
