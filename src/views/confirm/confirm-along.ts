/** Lists the units that stop or start along with an action's target, and those that do not. */

import type { Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { singlePlanOf } from '../../model/actions/rollouts.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import type { Topology } from '../../model/topology.ts';
import { type Detail, type Entry, plainWhen, tookText, unitsText } from './entry.ts';

type Names = (units: readonly string[]) => string;

/** "flaredb and iam restart", "iam stops". */
const alongText = (units: readonly string[], verb: string, names: Names): string =>
  `${names(units)} ${verb}${units.length === 1 && !verb.startsWith('may') ? 's' : ''}`;

const sideEffects = (plan: Plan, units: readonly string[], verb: string, names: Names): readonly Entry[] => {
  // The sentences about side effects may name other units.
  const nothing =
    plan.effects === undefined ? 'No other units are affected' : 'Only the units named below are affected';
  const took = verbs[plan.verb].leavesDown ? '' : tookText(plan);
  return plainWhen(
    'effect',
    `${units.length === 0 ? nothing : `${alongText(units, verb, names)}, too`}.${took}`,
  );
};

/** Lists the dependants that are down and that the action does not start. */
const leavesEntries = ({ leavesStopped, verb }: Plan, names: Names): readonly Entry[] => {
  const next = verb === 'restart' ? 'start them next' : 'bring up the node next';
  return leavesStopped.length === 0
    ? []
    : plainWhen('leaves', `${names(leavesStopped)} stopped: ${next}`, 'degraded');
};

/** A stop ends when its units are down: starting them again takes another action. */
const undoText = ({ takesAlong, target, unit, hazards, effects }: Plan): string => {
  if (target.kind === 'node') return `bring up ${target.node}`;
  if (takesAlong.length > 0) return `bring up ${target.node}, or start only ${unitLabel(unit)}`;
  // A hazard or an effect may say that something starts it again.
  return (hazards ?? effects) ? 'start it' : 'start it: it does not start by itself';
};

const THEN = {
  'reset-failed': 'you can start it again: it does not start by itself',
  reload: 'it reads its configuration again, and may exit if that is invalid',
  'daemon-reload': 'systemd reads all unit files of the node again; nothing restarts',
  thaw: 'its processes continue where they were stopped; nothing restarts',
  kill: 'its processes end without cleaning up; it comes back only if its unit has Restart=',
} as const;

/** Returns the entries that say which other units stop or start, and which stay down. */
export const alongEntries = (rollout: RolloutPlan, topology: Topology, detail: Detail): readonly Entry[] => {
  const names: Names = (units) => unitsText(units, topology, detail);
  const plan = singlePlanOf(rollout);
  if (rollout.own?.reboots) return plainWhen('effect', 'Everything on a node stops while it reboots.');
  if (plan === undefined) {
    const units = [...new Set(rollout.steps.flatMap((step) => step.plan.takesAlong))];
    const effect = rollout.verb === 'kill' ? 'may stop' : rollout.verb === 'stop' ? 'stop' : 'restart';
    return units.length === 0 ? [] : plainWhen('effect', `${alongText(units, effect, names)}, too.`);
  }
  const { verb, takesAlong, starts } = plan;
  switch (verb) {
    case 'restart':
    case 'rerun': {
      // If the rerun unit fails again, systemd does not start the units that require it.
      const isRisky = verb === 'rerun' && takesAlong.length > 0;
      const stopped = `${alongText(takesAlong, 'stay', names)} stopped until you bring up the node`;
      return [
        ...sideEffects(plan, takesAlong, 'restart', names),
        ...(isRisky ? plainWhen('if it fails', stopped) : []),
        ...leavesEntries(plan, names),
      ];
    }
    case 'run':
      return plainWhen(
        'counts as',
        `a restart of ${plan.target.kind === 'node' ? 'the whole node' : names([...plan.units, ...takesAlong])}`,
      );
    case 'stop':
      return [...sideEffects(plan, takesAlong, 'stop', names), ...plainWhen('to undo', undoText(plan))];
    case 'start':
      return [...sideEffects(plan, starts, 'start', names), ...leavesEntries(plan, names)];
    case 'kill':
      return [...plainWhen('then', THEN.kill), ...sideEffects(plan, takesAlong, 'may stop', names)];
    case 'bring-up':
      return starts.length === 0 ? [] : plainWhen('starts', `${names(starts)}.${tookText(plan)}`);
    default:
      return plainWhen('then', THEN[verb]);
  }
};
