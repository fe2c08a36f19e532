/**
 * Tracks a stop until its units and those that stop with them are down, and reports units that failed while stopping.
 */

import { isDownForGood, isOnCall } from '../../diagnose/health/inactive-reason.ts';
import { resultText } from '../../diagnose/reasons/unit-end.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { formatElapsed } from '../../model/text/durations.ts';
import type { UnitName } from '../../model/topology.ts';
import { commandMs, type RunnerOptions } from '../run/runner-options.ts';
import { awaitFacts } from './await-facts.ts';
import { unitsSummary } from './bring-up.ts';
import { stoppedInText } from './outcome-text.ts';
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

const isDown = (unit: UnitFacts): boolean =>
  isDownForGood(unit) || isOnCall(unit) || unit.load === 'not-found';

/** "flaredb is deactivating (stop-sigterm)". */
const stillUp = ({ unit, active, sub }: UnitFacts): string => `${unitLabel(unit)} is ${active} (${sub})`;

const failedPartText = (units: readonly UnitFacts[]): string =>
  units
    .map((unit) =>
      [`${unitLabel(unit.unit)} has failed`, resultText(unit)].filter((part) => part !== '').join(', '),
    )
    .join('; ');

type StopEnd = { readonly kind: 'down' } | { readonly kind: 'late'; readonly up: readonly UnitFacts[] };

export const trackStop = async (options: RunnerOptions, tracked: Tracking): Promise<End> => {
  const { plan, sent, before, lost, say } = tracked;
  const { clock, facts, topology } = options;
  const all: readonly UnitName[] = [...plan.units, ...plan.takesAlong];
  const timeoutMs = commandMs(options, plan.expectedMs);
  const unitsSince = (since: number): readonly UnitFacts[] | undefined => {
    const snapshot = currentSnapshot(facts().units.get(plan.target.node), since, plan.units);
    return snapshot && all.flatMap((name) => factsIn(snapshot, name) ?? []);
  };
  const fromMs = clock.served();
  let seen: readonly UnitFacts[] = [];
  const end = await awaitFacts<StopEnd>(sourceOf(options, tracked), sinceMs(tracked), (_, since) => {
    const units = unitsSince(since);
    seen = units ?? seen;
    const up = units?.filter((unit) => !isDown(unit));
    const isLate = clock.served() - fromMs >= timeoutMs;
    if (up?.length === 0) return { kind: 'end', end: { kind: 'down' } };
    if (isLate) return { kind: 'end', end: { kind: 'late', up: up ?? [] } };
    const [first] = up ?? [];
    const why = first === undefined ? 'no systemd data since then' : stillUp(first);
    const elapsed = formatElapsed(clock.monotonic() - sent.monotonicMs);
    say(`${lostText(lost)}${why}, ${elapsed}`, why);
    return { kind: 'open', calm: false };
  });
  if (end === 'cancelled') return CANCELLED;
  if (end.kind === 'late') {
    const isUntouched = seen.every((unit) => unit.active === factsIn(before, unit.unit)?.active);
    if (lost !== undefined && isUntouched) return noSign(lost, 'it was stopped');
    const [first] = end.up;
    if (first === undefined) {
      return { outcome: 'unknown', words: 'not known if it stopped: no systemd data since then' };
    }
    return { outcome: 'timeout', words: `not stopped after ${formatElapsed(timeoutMs)}: ${stillUp(first)}` };
  }
  const tookMs = (lost === undefined ? tracked.returned.monotonicMs : clock.monotonic()) - sent.monotonicMs;
  const words = stoppedInText(tookMs, unitsSummary(topology, plan.takesAlong));
  // Units that had failed before the stop are not reported.
  const failed = seen.filter(
    (unit) => unit.active === 'failed' && factsIn(before, unit.unit)?.active !== 'failed',
  );
  return failed.length === 0
    ? { outcome: 'succeeded', words }
    : { outcome: 'failed', words: `${words}; ${failedPartText(failed)}` };
};
