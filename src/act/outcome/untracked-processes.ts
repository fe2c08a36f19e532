/**
 * Verifies the restart or stop of a daemon whose main process systemd does not know, as with an init script. Such a
 * script exits with 0 even if it has stopped or started nothing, so only the unit's processes show the result.
 */

import { unitLabel } from '../../model/actions/action-name.ts';
import { unitOn } from '../../model/lookup.ts';
import { isSystemUnit } from '../../model/topology/service-units.ts';
import { isUntrackedDaemon } from '../../model/unit-state.ts';
import type { ActionEnd } from './goal.ts';
import { inspectorOf, READING_MS } from './regression.ts';
import type { Verifier } from './verifier.ts';

/** `ps` reports the age of a process in whole seconds. */
const AGE_ERROR_MS = 1000;

/** Says what is wrong with a unit whose top-level processes are this old, `elapsedMs` after the command. */
const faultOf = (isStop: boolean, agesMs: readonly number[], elapsedMs: number): string | undefined => {
  if (isStop) return agesMs.length > 0 ? 'its process is still running' : undefined;
  if (agesMs.length === 0) return 'it has no process';
  return agesMs.every((ageMs) => ageMs > elapsedMs + AGE_ERROR_MS)
    ? 'its old process is still running, and no new one'
    : undefined;
};

/** `sentAtMs` is the wall time of the command. */
export const untrackedProcessVerifier =
  (sentAtMs: number): Verifier =>
  (turn) => {
    const { options, plan, before, end } = turn;
    if (options.inspect === undefined || (plan.verb !== 'restart' && plan.verb !== 'stop')) return undefined;
    const units = plan.units.flatMap((name) => {
      const unit = unitOn(before, plan.target.node, name);
      return unit !== undefined && isSystemUnit(name) && isUntrackedDaemon(unit) ? (unit.id ?? name) : [];
    });
    if (units.length === 0) return undefined;
    const inspector = inspectorOf(turn, { units, listsTopProcesses: true });
    return ({ cluster, sinceMs, waitedMs }) => {
      const { atMs = 0, topProcesses } = inspector.since(cluster, sinceMs) ?? {};
      if (topProcesses === undefined && waitedMs < READING_MS) return inspector.next();
      if (topProcesses === undefined)
        return {
          ...end,
          outcome: 'unverified',
          message: `${end.message}, but its processes could not be read`,
        };
      const [failure] = units.flatMap((unit): ActionEnd | [] => {
        const agesMs = topProcesses.flatMap((one) => (one.unit === unit ? one.ageMs : []));
        const fault = faultOf(plan.verb === 'stop', agesMs, atMs - sentAtMs);
        return fault === undefined
          ? []
          : {
              outcome: 'failed',
              message: `systemd reports a ${plan.verb} of ${unitLabel(unit)}, but ${fault}`,
            };
      });
      return failure ?? end;
    };
  };
