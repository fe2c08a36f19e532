/** Drops successful checks that are older than the unit's stop. */

import { freshPoll, isOutOfService, unitIn } from '../../model/unit.ts';
import { nodeTimeAt } from '../facts/node-clock.ts';
import type { CheckReading } from './check-verdict.ts';
import type { InstanceInput } from './judge-input.ts';

/**
 * Turns a check's reading into silence when its last pass is older than its unit's stop, or when its newest poll
 * failed: systemd confirms the failure, so no further polls are needed. A pass after the stop stays valid.
 */
export const withoutStalePass = (input: InstanceInput, reading: CheckReading): CheckReading => {
  const { status, readAtMs, state } = reading;
  // The snapshot may be of any age: time alone does not make an outdated pass valid again.
  const unit = input.snapshot && unitIn(input.snapshot, input.service.unit);
  if (unit === undefined || !isOutOfService(unit) || (status !== 'passing' && status !== 'pending'))
    return reading;
  const pushedMs = input.snapshot?.pushedMs?.get(unit.unit) ?? Number.NEGATIVE_INFINITY;
  const onNodeMs = readAtMs === undefined ? undefined : nodeTimeAt(input.clock, readAtMs);
  const isOld =
    readAtMs !== undefined &&
    (readAtMs < pushedMs || (onNodeMs ?? Number.POSITIVE_INFINITY) < (unit.inactiveEnterMs ?? 0));
  const last = input.checks.get(state.id)?.last;
  // A snapshot much older than a single failure does not confirm it.
  const isSilent = last?.ok === false && freshPoll(input.snapshot, last.atMs) !== undefined;
  if (!isOld && !isSilent) return reading;
  return {
    ...{ status: 'silent', explainable: true, brokenLinks: [] },
    state: { ...state, verdict: 'failing', reason: { kind: 'unit-down' } },
  };
};
