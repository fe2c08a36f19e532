/** Tracks the cancelling of a systemd job until the unit no longer has it. */
import { unitLabel } from '../../model/actions/action-name.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { pendingText } from '../plan/pending-jobs.ts';
import { type RunnerOptions, watchMs } from '../run/runner-options.ts';
import { awaitFacts } from './await-facts.ts';
import {
  CANCELLED,
  currentSnapshot,
  type End,
  lostText,
  noSign,
  sinceMs,
  sourceOf,
  type Tracking,
} from './tracking.ts';
import { factsIn } from './unit-run.ts';

/** "; flaredb is activating (start)", or nothing for a unit that is down. */
const stateText = ({ unit, active, sub }: UnitFacts): string =>
  active === 'inactive' ? '' : `; ${unitLabel(unit)} is ${active} (${sub})`;

export const trackCancel = async (options: RunnerOptions, tracked: Tracking): Promise<End> => {
  const { plan, lost, say } = tracked;
  const job = plan.pending.find(({ unit }) => unit === plan.unit);
  const what = job === undefined ? 'the job' : pendingText({ ...job, state: undefined });
  const timeoutMs = watchMs(options, plan.expectedMs);
  const fromMs = options.clock.served();
  const end = await awaitFacts<{ readonly unit: UnitFacts | undefined }>(
    sourceOf(options, tracked),
    sinceMs(tracked),
    (_, since) => {
      const snapshot = currentSnapshot(options.facts().units.get(plan.target.node), since, plan.units);
      const unit = snapshot && factsIn(snapshot, plan.unit);
      const isOver = unit !== undefined && unit.job !== job?.id;
      if (isOver || options.clock.served() - fromMs >= timeoutMs) return { kind: 'end', end: { unit } };
      say(`${lostText(lost)}${unit === undefined ? 'no systemd data since then' : `${what} is still there`}`);
      return { kind: 'open', calm: false };
    },
  );
  if (end === 'cancelled') return CANCELLED;
  // Without its exit code, a cancelled job looks like one that ended by itself.
  if (lost !== undefined) return noSign(lost, 'the job was cancelled');
  if (end.unit === undefined) return { outcome: 'unknown', words: 'no systemd data since then' };
  if (end.unit.job === job?.id) return { outcome: 'timeout', words: `${what} is still there` };
  const behind = plan.leavesStopped.map(unitLabel);
  const along = behind.length === 0 ? '' : `, and with it the start of ${sentenceList(behind)}`;
  return { outcome: 'succeeded', words: `cancelled: ${what}${along}${stateText(end.unit)}` };
};
