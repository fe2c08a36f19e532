/**
 * Builds the lines of the confirmation about side effects: the units to which systemd propagates the stop or start of
 * an action's target, and the units that stay down.
 */

import { resumesRestart } from '../../act/plan/stuck-stops.ts';
import type { Plan } from '../../model/action.ts';
import { unitLabel } from '../../model/actions/action-name.ts';
import { singlePlanOf } from '../../model/actions/rollouts.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { Topology } from '../../model/topology.ts';
import { type Detail, type Entry, expectedDurationSentence, optionalEntry, unitsText } from './entry.ts';

type FormatUnits = (units: readonly string[]) => string;

/** "flaredb and iam will restart", "iam may stop". */
const unitsWithVerb = (units: readonly string[], verb: string, formatUnits: FormatUnits): string =>
  `${formatUnits(units)} ${verb.startsWith('may') ? verb : `will ${verb}`}`;

/** Returns the entry that says which other `units` also restart, stop or start, and how long the action takes. */
const sideEffectEntries = (
  plan: Plan,
  units: readonly string[],
  verb: string,
  formatUnits: FormatUnits,
  detail: Detail,
): readonly Entry[] => {
  // The sentences about side effects may name other units.
  const noEffectText =
    plan.effects === undefined ? 'No other units are affected' : 'Only the units named below are affected';
  const duration = verbs[plan.verb].leavesDown ? '' : expectedDurationSentence(plan);
  if (units.length === 0 && detail === 'brief') return optionalEntry('timing', duration.trim() || undefined);
  const effect = units.length === 0 ? noEffectText : `${unitsWithVerb(units, verb, formatUnits)}, too`;
  return optionalEntry('effect', `${effect}.${duration}`);
};

/** Lists the dependants that are down and that the action does not start. */
const leftStoppedEntries = ({ leavesStopped, verb }: Plan, formatUnits: FormatUnits): readonly Entry[] => {
  const advice = verb === 'restart' ? 'start them next' : 'bring up the node next';
  return leavesStopped.length === 0
    ? []
    : optionalEntry('leaves', `${formatUnits(leavesStopped)} stopped: ${advice}`, 'degraded');
};

/** Says how to reverse a stop: by starting the unit, or by a bring-up, which starts all that is down on the node. */
const undoText = ({ propagatesTo, target, unit, hazards, effects }: Plan): string => {
  if (target.kind === 'node') return `bring up ${target.node}`;
  if (propagatesTo.length > 0) return `bring up ${target.node}, or start only ${unitLabel(unit)}`;
  // A hazard or an effect may say that something starts it again.
  return (hazards ?? effects) ? 'start it' : 'start it: it does not start by itself';
};

const CONSEQUENCES = {
  'reset-failed': 'You can start it afterwards; it does not start by itself.',
  'daemon-reload': 'systemd reads all unit files of the node again; nothing restarts.',
  enable: 'It will start at every boot; nothing restarts now.',
  thaw: 'Its processes continue where they were stopped; nothing restarts.',
  kill: 'Its processes end without cleaning up; it comes back only if its unit has Restart=.',
} as const;

const KILL_IN_RESTART = 'Its processes end without cleaning up, and the pending restart starts it again.';

const reloadEntries = (plan: Plan, topology: Topology): readonly Entry[] => [
  ...optionalEntry(
    'effect',
    serviceByUnit(topology, plan.unit)?.keepsOldConfiguration
      ? 'It reads its configuration again, and keeps the old one if that is invalid.'
      : 'It reads its configuration again, and may exit if that is invalid.',
  ),
  ...optionalEntry('timing', expectedDurationSentence(plan).trim() || undefined),
];

const effectOnDependants = (verb: RolloutPlan['verb']): string => {
  if (verb === 'kill') return 'may stop';
  return verb === 'stop' ? 'stop' : 'restart';
};

/** Returns the entries that say which other units stop or start, and which stay down. */
export const propagationEntries = (
  rollout: RolloutPlan,
  topology: Topology,
  detail: Detail,
): readonly Entry[] => {
  const formatUnits: FormatUnits = (units) => unitsText(units, topology, detail);
  const plan = singlePlanOf(rollout);
  if (rollout.customCommand?.reboots) return [];
  if (plan === undefined) {
    const units = [...new Set(rollout.steps.flatMap((step) => step.plan.propagatesTo))];
    const effect = effectOnDependants(rollout.verb);
    return units.length === 0
      ? []
      : optionalEntry('effect', `${unitsWithVerb(units, effect, formatUnits)}, too.`);
  }
  const { verb, propagatesTo, starts } = plan;
  switch (verb) {
    case 'restart':
    case 'rerun': {
      // If the rerun unit fails again, systemd does not start the units that require it.
      const isRisky = verb === 'rerun' && propagatesTo.length > 0;
      const failureEffect = `${unitsWithVerb(propagatesTo, 'stay', formatUnits)} stopped until you bring up the node`;
      return [
        ...sideEffectEntries(plan, propagatesTo, 'restart', formatUnits, detail),
        ...(isRisky ? optionalEntry('if it fails', failureEffect) : []),
        ...leftStoppedEntries(plan, formatUnits),
      ];
    }
    case 'run':
      return optionalEntry(
        'counts as',
        `a restart of ${plan.target.kind === 'node' ? 'the whole node' : formatUnits([...plan.units, ...propagatesTo])}`,
      );
    case 'stop':
      return [
        ...sideEffectEntries(plan, propagatesTo, 'stop', formatUnits, detail),
        ...optionalEntry('to undo', undoText(plan)),
      ];
    case 'start':
      return [
        ...sideEffectEntries(plan, starts, 'start', formatUnits, detail),
        ...leftStoppedEntries(plan, formatUnits),
      ];
    case 'kill':
      return [
        ...optionalEntry('effect', CONSEQUENCES.kill),
        ...sideEffectEntries(plan, propagatesTo, 'may stop', formatUnits, detail),
      ];
    case 'bring-up':
      return starts.length === 0
        ? []
        : optionalEntry('starts', `${formatUnits(starts)}.${expectedDurationSentence(plan)}`);
    case 'reload':
      return reloadEntries(plan, topology);
    case 'drain':
      return optionalEntry(
        'to undo',
        'Use :undrain or "plasmatop undrain". A reload or restart of the balancer may also end the drain.',
      );
    case 'undrain':
      return [];
    default:
      return optionalEntry('effect', resumesRestart(plan) ? KILL_IN_RESTART : CONSEQUENCES[verb]);
  }
};
