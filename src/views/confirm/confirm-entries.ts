/**
 * Builds the lines of the confirmation: the effect on users and quorums, every warning, the order of the steps
 * and the commands. The command line prints them all, and the console first shows a summary. A `Plan` is one action on one target, and a
 * `RolloutPlan` has such a plan for each of its steps. An entry's label names its kind, and is not shown. An entry
 * with an empty label continues the one above it.
 */

import { mayStillRun } from '../../act/audit/recent-actions.ts';
import { evidenceTexts, unprovedTexts } from '../../act/plan/change-text.ts';
import { UNKNOWN_EFFECT } from '../../act/plan/changes.ts';
import { stopsNoRunningUnit } from '../../act/plan/conflicts.ts';
import { filesChangedSinceStart } from '../../act/plan/hazards.ts';
import { notCheckedText } from '../../act/plan/not-checked.ts';
import { retryWarning } from '../../act/plan/retries.ts';
import { concurrentActionTexts } from '../../act/plan/risk.ts';
import { hasPrimary } from '../../act/plan/rollout-text.ts';
import { resumesRestart } from '../../act/plan/stuck-stops.ts';
import { concurrentLeadersOf } from '../../diagnose/health/split.ts';
import { effectSentences } from '../../diagnose/impact/user-impact.ts';
import { leadersLabel } from '../../diagnose/reasons/group-text.ts';
import { reasonText } from '../../diagnose/reasons/text.ts';
import { saferActionText, saferRolloutText } from '../../diagnose/steps/alternatives.ts';
import { skippedText, startLimitWarning, startWarning } from '../../diagnose/steps/start-warnings.ts';
import { combinedImpact, knownImpact } from '../../diagnose/what-if/sentence.ts';
import type { Tone } from '../../hooks/screen/theme.ts';
import type { Harm, Plan, QuorumForecast } from '../../model/action.ts';
import { actionName, pendingJobText, unitLabel } from '../../model/actions/action-name.ts';
import { isAdHoc } from '../../model/actions/custom-command.ts';
import { polkitWarning } from '../../model/actions/permissions.ts';
import { singlePlanOf } from '../../model/actions/rollouts.ts';
import { verbs } from '../../model/actions/verbs.ts';
import type { Cluster, ClusterFacts, QuorumState } from '../../model/cluster.ts';
import { groupsOf } from '../../model/collections.ts';
import { instanceAt } from '../../model/lookup.ts';
import type { RolloutPlan } from '../../model/rollout.ts';
import { listNodes, nodeRanges } from '../../model/text/name-lists.ts';
import { plural, sentenceList } from '../../model/text/phrases.ts';
import { serviceByName } from '../../model/topology/graph.ts';
import { isSystemUnit, systemdName, unitsOf } from '../../model/topology/service-units.ts';
import { hitStartLimit } from '../../model/unit-state.ts';
import { bootOf } from '../../state/boot.ts';
import { ONLY_TARGET } from '../../state/resolve-target.ts';
import { roleText } from '../../state/roles.ts';
import type { ActionDialog, AppState } from '../../state/state.ts';
import { bootTone } from '../first-boot/boot-labels.ts';
import { consequenceEntries } from './consequence.ts';
import { type Detail, type Entry, labelledEntries, optionalEntry, withoutText } from './entry.ts';
import { erasedFileEntries } from './erased-file-entries.ts';
import { oneShotEntries } from './one-shot-entries.ts';
import { preparationEntries } from './preparation-entries.ts';
import { propagationEntries } from './propagation-entries.ts';
import { paceEntries, scopeEntries, selectedStepEntries } from './rollout-entries.ts';
import { stepTableEntries } from './step-table.ts';
import { adHocEntries, patchEntries, runEntries } from './typed-command-entries.ts';

type PlanDialog = Pick<
  ActionDialog,
  'plan' | 'targetNote' | 'recent' | 'update' | 'pastRefusal' | 'selectedStep'
>;

/** True if a plain yes runs the plan. */
const isRoutine = ({ risk, refusals }: RolloutPlan): boolean => risk === undefined && refusals.length === 0;

/** A service with more units than this gives only their number, because the names would fill a small screen. */
const UNITS_NAMED_MAX = 3;

/**
 * "3 votes now, 2 during the action and 3 afterwards". A number that stays the same is left out. A vote that is missing
 * now is not promised, because its cause may outlast a restart.
 */
const votesText = ({ now, during, after }: QuorumForecast): string =>
  sentenceList([
    `${plural(now, 'vote')} now`,
    ...(during === now || during === after ? [] : [`${during} during the action`]),
    ...(after === now && during === now ? [] : [`${after} ${after > now ? 'if this helps' : 'afterwards'}`]),
  ]);

/** Too few votes are a loss only if the group's `status` says so: before the first answers, none is seen. */
const outlookOf = (
  { needed, now, after, breaks, uncertainty }: QuorumForecast,
  status: QuorumState['status'] | undefined,
): string => {
  if (uncertainty !== undefined && !breaks) return 'is UNCERTAIN';
  if (now >= needed) return breaks ? 'would be LOST' : 'will hold';
  if (status === 'unknown') return 'is NOT KNOWN';
  if (after >= needed) return 'would be regained';
  return status === 'forming' ? 'has not formed yet' : 'is already lost';
};

/** "Quorum will hold for chainfire: 3 votes now, 2 during the action and 3 afterwards; 2 needed". */
export const forecastEntry = (
  forecast: QuorumForecast,
  names = forecast.service,
  status?: QuorumState['status'],
): Omit<Entry, 'label'> => {
  const { needed, now, during, breaks, uncertainty, away = [] } = forecast;
  const isUnsure = uncertainty !== undefined && !breaks;
  const isUnseen = status === 'unknown' && now < needed;
  const outlook = outlookOf(forecast, status);
  // A lost quorum is in the header with its votes, and an action that helps needs no arithmetic to be confirmed.
  if (outlook === 'would be regained' && away.length === 0)
    return { text: `Quorum would be regained for ${names}.`, tone: 'plain' };
  const votes = isUnseen ? `${plural(now, 'vote')} seen` : votesText(forecast);
  const parts = [
    `Quorum ${outlook} for ${names}: ${votes}`,
    `${needed} needed`,
    away.length > 0 && `${sentenceList(away)} ${away.length === 1 ? 'is' : 'are'} down, too`,
    isUnsure && uncertainty,
  ];
  return {
    text: parts.filter(Boolean).join('; '),
    tone: (breaks && during < now) || isUnsure || isUnseen ? 'flag' : 'plain',
  };
};

type StatusText = { readonly parts: readonly string[]; readonly tone: Tone };

/** The state of the action's target before it runs. */
const statusText = (plan: Plan, state: AppState): StatusText => {
  const { target } = plan;
  switch (target.kind) {
    case 'instance': {
      const instance = instanceAt(state.cluster, target);
      const tone = instance?.verdict ?? 'unknown';
      const role = instance && roleText(state.topology, instance);
      return { parts: [tone, role ?? '', reasonText(instance?.reason)], tone };
    }
    case 'step': {
      const boot = bootOf(state).nodes.find((one) => one.node === target.node);
      const entry = boot?.entries.find((one) => one.unit === plan.unit);
      if (entry === undefined) return { parts: ['unknown'], tone: 'unknown' };
      // `detail` is `message` without the state, so they differ if the message already names the state.
      const omitsState = entry.detail !== entry.message || entry.state === 'not-started';
      return { parts: [omitsState ? '' : entry.state, entry.message], tone: bootTone(entry.state) };
    }
    case 'node': {
      const node = state.cluster.nodes.get(target.node);
      const tone = node?.verdict ?? 'unknown';
      if (plan.verb !== 'bring-up') return { parts: [tone, reasonText(node?.reason)], tone };
      const downCount = plan.starts.length + plan.leftDown.length;
      return { parts: [`${plural(downCount, 'unit')} down`], tone };
    }
  }
};

const currentStateEntry = (plan: Plan, targetNote: string | undefined, state: AppState): Entry => {
  const { parts, tone } = statusText(plan, state);
  const status = parts.filter((part) => part !== '').join(', ');
  return { label: 'state', text: targetNote === undefined ? status : `${status} · ${targetNote}`, tone };
};

const leftDownEntries = (plan: Plan): readonly Entry[] =>
  labelledEntries(
    'left down',
    plan.leftDown.map(({ unit, why }) => `${unitLabel(unit)} ${why}`),
    'degraded',
  );

/** For a service with several units on the node, names the units that the action applies to. */
const unitsEntry = ({ target, units, verb }: Plan, { topology, facts }: AppState): readonly Entry[] => {
  const service = target.kind === 'instance' ? serviceByName(topology, target.service) : undefined;
  const serviceUnits = service === undefined ? [] : unitsOf(service, facts.units.get(target.node));
  if (serviceUnits.length < 2) return [];
  const untouchedCount = serviceUnits.length - units.length;
  const names = sentenceList(units.map(unitLabel));
  // The command names them, too.
  const allUnitsText =
    serviceUnits.length > UNITS_NAMED_MAX ? `all ${serviceUnits.length} units` : `all units: ${names}`;
  const text =
    untouchedCount === 0
      ? allUnitsText
      : `${names}, not the other ${untouchedCount === 1 ? 'one' : untouchedCount}`;
  return [{ label: verb, text, tone: 'plain' }];
};

/** Warns that a group's votes are not reliable while it has more than one leader. */
const multipleLeaderEntries = (
  quorum: readonly QuorumForecast[],
  { services, topology }: Cluster,
): readonly Entry[] => {
  const [warning] = quorum.flatMap(({ service: name }) => {
    const leaders = concurrentLeadersOf(services.get(name) ?? {});
    const label = leadersLabel(leaders, hasPrimary(topology, name));
    return leaders.length === 0 ? [] : `${name} has ${label}: these votes are not from one cluster`;
  });
  return optionalEntry('', warning, 'degraded');
};

/** Returns the forecast of the votes. Services with the same forecast share an entry. */
const quorumEntries = (plan: RolloutPlan, cluster: Cluster): readonly Entry[] => {
  const entryOf = (forecast: QuorumForecast, names: string) =>
    forecastEntry(forecast, names, cluster.services.get(forecast.service)?.quorum?.status);
  const groups = [...Map.groupBy(plan.quorum, (forecast) => entryOf(forecast, '').text).values()];
  const forecasts = groups.flatMap((group): Entry | [] => {
    const [forecast] = group;
    if (forecast === undefined) return [];
    const { text, tone } = entryOf(forecast, sentenceList(group.map(({ service }) => service)));
    const isReassuring = isRoutine(plan) && tone === 'plain' && forecast.during >= forecast.needed;
    return { label: 'quorum', text, tone: isReassuring ? 'ok' : tone };
  });
  return [...forecasts, ...multipleLeaderEntries(plan.quorum, cluster)];
};

/** These sentences of a forecast say themselves that they are no facts. */
const UNCERTAIN_IMPACT = /^(?:This may mean|Not known):/u;

const forecastText = ({ users, steps }: Pick<RolloutPlan, 'users' | 'steps'>): string => {
  const text = combinedImpact(users).join(' ');
  // The topology describes an effect in the present tense, which alone would read as the present state.
  const staysDown = steps.some(({ plan }) => verbs[plan.verb].leavesDown && !resumesRestart(plan));
  return UNCERTAIN_IMPACT.test(text)
    ? text
    : `The ${staysDown ? 'lasting' : 'temporary'} effect would be: ${text}`;
};

/** Gives the whole forecast for users, of which the consequence has only the worst. Steps with the same one share it. */
const userImpactEntries = (plan: RolloutPlan): readonly Entry[] => {
  const groups = plan.gated ? groupsOf(plan.steps, (step) => step.plan.users.join()) : [];
  const forecasts =
    groups.length > 1 ? groups.map((steps) => ({ steps, users: steps[0].plan.users })) : [plan];
  const { text: title = '', isGuess } = singlePlanOf(plan)?.loss ?? {};
  const [consequence] = effectSentences([{ title, isGuess }]);
  const texts = forecasts
    .filter(({ users }) => knownImpact(users).some((sentence) => sentence !== consequence))
    .map((forecast) => {
      const nodes = nodeRanges(forecast.steps.map((step) => step.plan.target.node));
      return `${forecasts.length > 1 ? `On ${nodes}: ` : ''}${forecastText(forecast)}`;
    });
  return labelledEntries('users', texts, 'flag');
};

/**
 * Admits that nothing describes the impact of an interruption. That is true of most discovered services, so the line
 * stands below all that is known, and a routine action has it only in full.
 */
const unknownImpactEntries = (plan: RolloutPlan, cluster: Cluster, detail: Detail): readonly Entry[] => {
  const isUnknown = plan.users.length > 0 && knownImpact(plan.users).length === 0;
  const interruptsWork = plan.steps.some((step) => !stopsNoRunningUnit(cluster, step.plan));
  const isDrained = plan.steps.some((step) => step.plan.drains ?? step.plan.undrained);
  const matters = plan.risk !== undefined || (detail === 'full' && !isDrained);
  return isUnknown && interruptsWork && matters ? optionalEntry('note', plan.users.join(' ')) : [];
};

/** Why the plan may not run, or else what has happened to it while the dialog was open. */
const refusalOrUpdateEntries = ({ plan, update, pastRefusal }: PlanDialog): readonly Entry[] => {
  if (plan.refusals.length > 0) return labelledEntries('refused', plan.refusals, 'down');
  if (update === undefined) return [];
  return update === 'changed'
    ? optionalEntry('updated', 'The plan has changed. Read it again, and press enter.', 'flag')
    : optionalEntry('allowed', `The action can run now. A moment ago it was refused: ${pastRefusal}`, 'ok');
};

/** Returns an entry for the first unit that has hit systemd's start limit and that a plan resets; otherwise none. */
export const clearedLimitEntries = (plans: readonly Plan[], facts: ClusterFacts): readonly Entry[] => {
  const [unit] = plans.flatMap(({ target, commands }) => {
    // Each command is an argv. The last is the action itself, and an earlier one may be `reset-failed UNIT`.
    const preparingCommands = commands.slice(0, -1);
    const isReset = (name: string): boolean =>
      preparingCommands.some((argv) => argv.includes(systemdName(name)));
    const units = facts.units.get(target.node)?.units ?? [];
    return units.filter((one) => hitStartLimit(one) && isReset(one.unit));
  });
  return optionalEntry(
    'limit',
    unit && `The start limit of ${unitLabel(unit.unit)} will be cleared first.`,
    'plain',
  );
};

/** Warns of units that systemd would not start now. */
const skipEntries = (plans: readonly Plan[]): readonly Entry[] => {
  const texts = plans.flatMap((plan) => {
    const prefix = plans.length > 1 ? `${plan.target.node}: ` : '';
    return (plan.skips ?? []).map((skipped) => `${prefix}${skippedText(plan, skipped)}`);
  });
  return labelledEntries('condition', texts, 'flag');
};

/** Warns of what may delay or prevent the command: earlier actions, missing rights and queued systemd jobs. */
const delayEntries = (plan: Plan, facts: ClusterFacts): readonly Entry[] => {
  const { node } = plan.target;
  const rights = !isSystemUnit(plan.unit) || plan.customCommand ? undefined : facts.rights.get(node);
  const waitTexts = (plan.precedingActions ?? []).map((action) => `until ${actionName(action)} ends`);
  return [
    ...labelledEntries('waits', waitTexts, 'degraded'),
    ...optionalEntry('rights', polkitWarning(node, rights), 'degraded'),
    ...labelledEntries('pending', plan.pending.map(pendingJobText), 'degraded'),
  ];
};

/** Returns a line for each unit, such as "/etc/haproxy/haproxy.cfg is newer than the running process on node01". */
const changedFileTexts = (plans: readonly Plan[], cluster: Cluster): readonly string[] => {
  const changedFiles = plans.flatMap(({ changes, target: { node } }) =>
    filesChangedSinceStart(cluster, changes, 'isUnloaded').map((files) => ({ ...files, node })),
  );
  const lines = [...Map.groupBy(changedFiles, ({ unit }) => unit).values()].map((group) => {
    const [first, ...otherPaths] = new Set(group.flatMap(({ paths }) => paths));
    const files =
      otherPaths.length === 0 ? `${first} is` : `${first} and ${plural(otherPaths.length, 'other file')} are`;
    return `${files} newer than the running process on ${listNodes([...new Set(group.map(({ node }) => node))])}`;
  });
  return [...new Set(lines)];
};

export const warningEntries = (plans: readonly Plan[], cluster: Cluster): readonly Entry[] => [
  ...optionalEntry('warning', startWarning(plans, cluster), 'flag'),
  ...labelledEntries('changed', changedFileTexts(plans, cluster), 'degraded'),
];

const HAZARD_LABELS: Readonly<Record<Harm, string>> = {
  data: 'data hazard',
  outage: 'outage hazard',
  other: 'hazard',
};

/** Returns each hazard once, the gravest first. */
const hazardEntries = (plans: readonly Plan[]): readonly Entry[] => {
  const harmOf = new Map(
    plans.flatMap(({ hazards = [], harms = [] }) =>
      hazards.map((text, index) => [text, harms[index] ?? 'other']),
    ),
  );
  return Object.entries(HAZARD_LABELS).flatMap(([harm, label]) =>
    labelledEntries(
      label,
      [...harmOf.keys()].filter((text) => harmOf.get(text) === harm),
      'flag',
    ),
  );
};

const uncheckedEntries = ({ uncheckedNodes }: RolloutPlan): readonly Entry[] =>
  optionalEntry(
    'unchecked',
    uncheckedNodes &&
      `The units and processes of ${nodeRanges(uncheckedNodes)} were not read in time. This plan relies on earlier readings of the cluster.`,
    'flag',
  );

/** Returns all that follows the consequence for users. */
const detailEntries = (dialog: PlanDialog, state: AppState, detail: Detail): readonly Entry[] => {
  const { plan, recent = [] } = dialog;
  const targetNote = dialog.targetNote === ONLY_TARGET ? undefined : dialog.targetNote;
  const plans = plan.steps.map((step) => step.plan);
  if (isAdHoc(plan.customCommand))
    return [
      ...hazardEntries(plans).filter(({ text }) => text !== UNKNOWN_EFFECT),
      ...adHocEntries(plan, detail),
    ];
  const { cluster, facts } = state;
  const isBrief = detail === 'brief';
  const singlePlan = singlePlanOf(plan);
  const interrupts = !singlePlan || verbs[singlePlan.verb].interrupts;
  const saferAlternative = singlePlan
    ? saferActionText(singlePlan, cluster)
    : saferRolloutText(plans, cluster);
  return [
    ...stepTableEntries(plan, cluster),
    ...patchEntries(plan),
    ...uncheckedEntries(plan),
    ...optionalEntry('retry', retryWarning(cluster, plans), 'flag'),
    ...(interrupts ? userImpactEntries(plan) : []),
    ...hazardEntries(plans),
    ...erasedFileEntries(plans, cluster, detail),
    ...labelledEntries(
      'not proved',
      unprovedTexts(plans.filter(({ risk }) => risk?.kind === 'unproved')),
      'flag',
    ),
    ...quorumEntries(plan, cluster),
    ...preparationEntries(plans, detail),
    ...(!isBrief && isRoutine(plan) ? labelledEntries('evidence', evidenceTexts(plans), 'ok') : []),
    ...(!isBrief && isRoutine(plan) ? optionalEntry('not checked', notCheckedText(cluster, plans)) : []),
    ...oneShotEntries(plans, cluster, detail),
    ...(singlePlan ? unitsEntry(singlePlan, state) : []),
    ...skipEntries(plans),
    ...warningEntries(plans, cluster),
    ...(singlePlan ? delayEntries(singlePlan, facts) : []),
    ...optionalEntry('limit', startLimitWarning(plans, facts, cluster.atMs), 'degraded'),
    // Two operators who repair the same thing at once disturb each other.
    ...labelledEntries('concurrent', concurrentActionTexts(plans, cluster.atMs), 'degraded'),
    ...recent.flatMap((text) => optionalEntry('recent', text, mayStillRun(text) ? 'degraded' : 'plain')),
    ...(singlePlan ? [] : scopeEntries(plan, cluster, detail)),
    ...optionalEntry('safer', plan.verb === 'fix' ? undefined : saferAlternative, 'degraded'),
    ...propagationEntries(plan, state.topology, detail),
    ...labelledEntries('also', [...new Set(plans.flatMap(({ effects = [] }) => effects))], 'degraded'),
    ...unknownImpactEntries(plan, cluster, detail),
    ...(singlePlan ? leftDownEntries(singlePlan) : paceEntries(plan, detail)),
    ...(singlePlan && (!isBrief || (targetNote !== undefined && plan.verb !== 'undrain'))
      ? [currentStateEntry(singlePlan, targetNote, state)]
      : []),
    ...(singlePlan || !isBrief ? clearedLimitEntries(plans, facts) : []),
    ...runEntries(plan, detail),
    ...selectedStepEntries(plan, dialog.selectedStep, cluster.topology),
  ];
};

/** Returns the entries, the most important first, and the commands last. */
export const planEntries = (dialog: PlanDialog, state: AppState, detail: Detail): readonly Entry[] => {
  const consequence = consequenceEntries(dialog.plan, state.cluster);
  const details = withoutText(detailEntries(dialog, state, detail), consequence[0]?.text);
  return [...refusalOrUpdateEntries(dialog), ...consequence, ...details];
};
