/** Tracks a reset-failed until none of its units is in a failed state. */

import { isFailing } from '../../diagnose/health/unit-verdict.ts';
import { resultText } from '../../diagnose/reasons/unit-end.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import type { UnitFacts } from '../../model/observation.ts';
import { sentenceList } from '../../model/text/durations.ts';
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

type ResetEnd = { readonly units: readonly UnitFacts[] | undefined };

export const trackReset = async (options: RunnerOptions, tracked: Tracking): Promise<End> => {
  const { plan, lost, say } = tracked;
  const { node } = plan.target;
  const timeoutMs = watchMs(options, plan.expectedMs);
  const fromMs = options.clock.served();
  const end = await awaitFacts<ResetEnd>(sourceOf(options, tracked), sinceMs(tracked), (_, since) => {
    const snapshot = currentSnapshot(options.facts().units.get(node), since, plan.units);
    const units = snapshot && plan.units.flatMap((name) => factsIn(snapshot, name) ?? []);
    const isOver = units !== undefined && !units.some(isFailing);
    if (isOver || options.clock.served() - fromMs >= timeoutMs) return { kind: 'end', end: { units } };
    say(`${lostText(lost)}no systemd data since then`);
    return { kind: 'open', calm: false };
  });
  if (end === 'cancelled') return CANCELLED;
  const failing = (end.units ?? []).filter(isFailing);
  const names = sentenceList(plan.units.map(unitLabel));
  if (end.units !== undefined && failing.length === 0) {
    const isUp = end.units.every(({ active }) => active === 'active');
    return {
      outcome: 'succeeded',
      words: `failed state cleared: ${names}${isUp ? '' : '; not started'}`,
    };
  }
  if (lost !== undefined) return noSign(lost, 'the failed state was cleared');
  if (end.units === undefined) return { outcome: 'unknown', words: 'no systemd data since then' };
  const why = failing.map((unit) =>
    [unitLabel(unit.unit), resultText(unit)].filter((part) => part !== '').join(' '),
  );
  return { outcome: 'failed', words: `still failed: ${sentenceList(why)}` };
};
