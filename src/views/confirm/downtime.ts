/** Groups the steps of a plan that run together, and says for how long their units are down. Pure. */

import { resumesRestart } from '../../act/plan/stuck-stops.ts';
import { worstLoss } from '../../act/plan/user-loss.ts';
import { bootProgress } from '../../diagnose/first-boot/progress.ts';
import type { Plan, UserLoss } from '../../model/action.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import type { NodeName } from '../../model/inventory.ts';
import { changesOn } from '../../model/lookup.ts';
import type { PlannedStep, RolloutPlan } from '../../model/rollout.ts';
import { spanText } from './entry.ts';

export type Batch = readonly PlannedStep[];

/** The steps in the groups in which they begin. */
export const batchesOf = ({ steps, gated, batch }: RolloutPlan): readonly Batch[] =>
  groupsOf(steps, ({ stage }, index) => stage ?? (gated ? Math.floor(index / batch) : 0));

/** A later step of a batch was planned with the earlier ones down, so the worst loss holds for all of them. */
export const lossOfBatch = (batch: Batch): UserLoss | undefined =>
  worstLoss(batch.map(({ plan }) => plan.loss));

/** A node that stayed off for longer was not merely rebooted, ms. */
const MAX_REBOOT_MS = 1_200_000;

/** The time from the node's last shutdown until its services ran again, ms; 0 if no reboot is known. */
const lastRebootMs = (cluster: Cluster, node: NodeName): number => {
  const shutdownMs = changesOn(cluster.facts, node).findLast(({ kind }) => kind === 'shutdown')?.atMs;
  if (shutdownMs === undefined) return 0;
  const { readyAtMs = 0 } = bootProgress(cluster, [node]).nodes[0] ?? {};
  const ms = readyAtMs - shutdownMs;
  return ms > 0 && ms < MAX_REBOOT_MS ? ms : 0;
};

export const staysDown = (plan: Plan): boolean =>
  (verbs[plan.verb].leavesDown === true && !resumesRestart(plan)) ||
  plan.changes.some(
    (change) => 'unit' in change && change.staysDown !== undefined && change.origin !== 'reboot',
  );

/** `phrase` ends a sentence, and `cell` stands in a table. */
type Downtime = { readonly phrase: string; readonly cell: string };

/** Says for how long the units of these steps do no work. */
export const downtimeOf = (batch: Batch, cluster: Cluster): Downtime => {
  const plans = batch.map(({ plan }) => plan);
  if (plans.some(staysDown)) return { phrase: 'until you start it again', cell: 'until started' };
  const reboots = plans.some(({ customCommand }) => customCommand?.reboots);
  const ms = Math.max(
    0,
    ...plans.map(({ target, expectedMs, estimatedMs = expectedMs }) =>
      reboots ? lastRebootMs(cluster, target.node) : Math.min(expectedMs, estimatedMs),
    ),
  );
  const isKnown = ms >= 1000 && (reboots || plans.every(({ customCommand }) => customCommand === undefined));
  if (isKnown) return { phrase: `for about ${spanText(ms)}`, cell: `~${spanText(ms)}` };
  return reboots
    ? { phrase: 'during the reboot', cell: 'until booted' }
    : { phrase: 'during the action', cell: '' };
};
