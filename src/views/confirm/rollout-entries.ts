/** Builds the confirmation's entries for a rollout: order, commands, the gate between batches, and the effects. */

import { causesLeft } from '../../act/plan/fix-steps.ts';
import { foreignActionTexts } from '../../act/plan/risk.ts';
import { stepLabel } from '../../act/plan/rollout-text.ts';
import { plannedSteps } from '../../act/plan/steps.ts';
import { saferThanAll } from '../../diagnose/next-steps/alternatives.ts';
import { targetName } from '../../model/actions/action-name.ts';
import type { Cluster } from '../../model/cluster.ts';
import type { PlannedStep, RolloutPlan } from '../../model/rollout.ts';
import { formatAge, formatElapsed, plural, sentenceList } from '../../model/text/durations.ts';
import { listNames } from '../../model/text/name-lists.ts';
import type { Topology } from '../../model/topology.ts';
import type { AppState, RolloutDialog } from '../../state/state.ts';
import {
  clearedLimitEntries,
  effectEntries,
  hazardEntries,
  isQuorumAtStake,
  limitEntries,
  mayRunEntries,
  quorumEntries,
  skipEntries,
  warningEntries,
} from './confirm-entries.ts';
import {
  commandEntries,
  type Detail,
  type Entry,
  isAskedFor,
  LABEL_COLUMNS,
  listed,
  NARROW,
  plainWhen,
  unitsText,
} from './entry.ts';

const NAMED_MAX = 12;

/** "1 node02 follower  2 node03 follower  3 node01 leader, last"; targets that run side by side share a number. */
const orderText = (plan: RolloutPlan): string => {
  const { steps, gated, batch } = plan;
  const named = steps.slice(0, NAMED_MAX);
  const one = ({ plan: { target }, role, stage }: PlannedStep, index: number): string => {
    const number = gated ? `${stage ?? Math.floor(index / batch) + 1} ` : '';
    const hasRole = plan.verb === 'fix' ? role === 'leader' : role !== 'plain';
    const last = gated && role === 'leader' && index === steps.length - 1 ? ', last' : '';
    return `${number}${stepLabel(plan, target)}${hasRole ? ` ${role === 'alone' ? 'isolated leader' : role}` : ''}${last}`;
  };
  const more = steps.length - named.length;
  const all = [...named.map(one), ...(more > 0 ? [`${more} more`] : [])];
  return all.join(gated ? '  ' : ', ');
};

const runsEntries = ([first, ...others]: readonly PlannedStep[], isBrief: boolean): readonly Entry[] => {
  if (first === undefined) return [];
  const isAlike = others.every((step) => step.plan.own || step.plan.unit === first.plan.unit);
  const names = others.map((step) => (isAlike ? step.plan.target.node : targetName(step.plan.target)));
  const shown = names.length > NAMED_MAX || isBrief ? plural(names.length, 'other') : sentenceList(names);
  return [
    ...commandEntries(first.plan),
    ...(others.length === 0 ? [] : [{ label: '', text: `the same on ${shown}`, tone: 'plain' } as const]),
  ];
};

/** What a fix starts besides the units that it names, and what it leaves to a person. */
const fixEntries = ({ steps }: RolloutPlan, cluster: Cluster, space: number): readonly Entry[] => {
  const starts = [...new Set(steps.flatMap(({ plan }) => plan.starts))];
  const [hand, ...others] = plannedSteps(cluster).filter(
    ({ action, lastResort, isRefused }) => action === undefined && !lastResort && !isRefused,
  );
  const more = others.length === 0 ? '' : `, and ${others.length} more`;
  return [
    ...plainWhen('manual', hand && `${hand.words} (${hand.why})${more}`, 'degraded'),
    ...plainWhen('starts', starts.length === 0 ? undefined : unitsText(starts, cluster.topology, space)),
  ];
};

/** The state in which a fix leaves the cluster. */
const endEntries = (plan: RolloutPlan, cluster: Cluster): readonly Entry[] => {
  if (plan.verb !== 'fix' || plan.steps.length === 0) return [];
  const left = causesLeft(cluster, plan).map(({ where }) => where);
  return left.length === 0
    ? plainWhen('at the end', 'nothing is down, if every step works')
    : plainWhen('at the end', `still broken: ${listNames(left)}`, 'degraded');
};

const hasSharedStage = ({ steps }: RolloutPlan): boolean => (steps.at(-1)?.stage ?? Infinity) < steps.length;

const gateText = (plan: RolloutPlan, detail: Detail): string => {
  const { verb, gateMs } = plan;
  if (verb === 'fix') {
    const failure = 'if a start fails, it tries the other steps';
    return detail === 'brief'
      ? failure
      : `each step waits for lower numbers; a step that is not needed at its turn is passed over; ${failure}`;
  }
  if (detail === 'brief') return 'stops at the first failure';
  return detail === 'full'
    ? `each one waits until the one before is healthy, all quorums have their votes and nothing new is broken; stops at the first failure, or after waiting ${formatAge(gateMs)}`
    : 'each waits for health and all votes; stops at the first failure';
};

const batchText = (plan: RolloutPlan): string => {
  const { gated, batch, expectedMs, steps } = plan;
  const about = expectedMs === 0 ? '' : `; about ${formatElapsed(expectedMs)} in total`;
  if (!gated) return `all at once${about}`;
  if (hasSharedStage(plan)) return `steps with the same number together, one per node${about}`;
  return `${batch === 1 ? 'one' : Math.min(batch, steps.length)} at a time${about}`;
};

const alongEntry = ({ steps, verb }: RolloutPlan, topology: Topology, space: number): readonly Entry[] => {
  const units = [...new Set(steps.flatMap(({ plan }) => plan.takesAlong))];
  const tail = ' there, because they require it';
  const label = verb === 'kill' ? 'may stop' : verb === 'stop' ? 'also stops' : 'also restarts';
  return units.length === 0
    ? []
    : plainWhen(label, `${unitsText(units, topology, space - tail.length)}${tail}`);
};

/** The entries in reading order. Brief ones may not all fit, and come in the order of their importance. */
export const rolloutEntries = (
  dialog: Pick<RolloutDialog, 'plan' | 'recent' | 'wasRefused'>,
  { topology, cluster, facts }: Pick<AppState, 'topology' | 'cluster' | 'facts'>,
  detail: Detail,
  columns: number,
): readonly Entry[] => {
  const { plan, recent: acts = [] } = dialog;
  const isBrief = detail === 'brief';
  const plans = plan.steps.map((step) => step.plan);
  const refused = [...mayRunEntries(dialog), ...hazardEntries(plans)];
  const doings = [...foreignActionTexts(plans, cluster.atMs), ...acts];
  const recent = listed('recent', doings.slice(0, isBrief ? 1 : 2), 'degraded');
  const order: Entry = { label: 'order', text: orderText(plan), tone: 'plain' };
  const pace = plainWhen('pace', plan.why === '' ? batchText(plan) : `${batchText(plan)}; ${plan.why}`);
  const gate = plainWhen('gate', plan.gated && plan.steps.length > 1 ? gateText(plan, detail) : undefined);
  const reasons = [...Map.groupBy(plan.leftOut, ({ why }) => why)].map(
    ([why, all]) => `${listNames(all.map(({ target }) => targetName(target)))}: ${why}`,
  );
  const out = listed('skips', reasons, 'degraded');
  const end = endEntries(plan, cluster);
  // The votes of a fix fall and rise like those of a restart.
  const verb = plan.verb === 'fix' ? 'restart' : plan.verb;
  const quorum = quorumEntries({ ...plan, verb }, cluster, isBrief || columns < NARROW);
  const isFix = plan.verb === 'fix';
  const safer = isFix
    ? fixEntries(plan, cluster, columns - LABEL_COLUMNS)
    : plainWhen('safer', saferThanAll(plans, cluster), 'degraded');
  const label = plan.gated ? 'meanwhile' : 'users';
  const users = listed(
    label,
    plan.users.length > 0 || isBrief || isQuorumAtStake(plan) ? plan.users : ['no new user impact'],
    'plain',
  );
  const along = alongEntry(plan, topology, columns - LABEL_COLUMNS);
  const alike = Map.groupBy(plan.steps, (step) => (isFix ? step.plan.commands.at(-1)?.join(' ') : ''));
  const runs = [...alike.values()].flatMap((steps) => runsEntries(steps, isBrief));
  const skips = [...skipEntries(plans, true), ...warningEntries(plans, cluster)];
  const limit = limitEntries(plans, facts, cluster.atMs);
  return isBrief
    ? [
        ...refused,
        order,
        ...(isFix ? [...end, ...out] : []),
        ...runs.filter(isAskedFor),
        ...skips,
        ...limit,
        ...quorum,
        ...users,
        ...recent,
        ...safer,
        ...gate,
        ...(isFix ? [] : out),
      ]
    : [
        ...refused,
        ...users,
        ...quorum,
        order,
        ...(detail === 'full' ? pace : []),
        ...end,
        ...runs,
        ...skips,
        ...limit,
        ...recent,
        ...out,
        ...along,
        ...effectEntries(plans),
        ...safer,
        ...gate,
        ...clearedLimitEntries(plans, facts),
      ];
};
