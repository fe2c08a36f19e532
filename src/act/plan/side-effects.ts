/**
 * Predicts what systemd does along with the planned changes because of the units' settings, such as `OnFailure=` or
 * `FailureAction=`. Each change is checked against a table of rules, which yields sentences for the confirmation. Pure.
 */

import { unitLabel } from '../../model/actions/action-name.ts';
import type { UnitSettings } from '../../model/observation.ts';
import { changedUnits, changesOfKind, type UnitChange } from '../../model/planned-change.ts';
import {
  isOneshot,
  JOB_TYPES,
  removedDirectories,
  type SettingName,
  settingValues,
} from '../../model/propagation.ts';
import { mainServices } from '../../model/topology/graph.ts';
import { hasUnit } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { unitIn } from '../../model/unit-state.ts';
import type { ChangeSet } from './changes.ts';
import { isPassive, MAX_LISTED_UNITS, unitList } from './unit-names.ts';

type JobType = UnitChange['kind'];

/**
 * An `effect` is only displayed. A `hazard` needs a typed confirmation. A `refusal` means that systemd would reject the
 * command.
 */
type SideEffectKind = 'effect' | 'hazard' | 'refusal';

type SideEffect = readonly [kind: SideEffectKind, sentence: string];

/**
 * One job that is being evaluated, among all `jobs` of the action. `settingsByUnit` has the settings of every unit that
 * was read.
 */
type Context = {
  readonly input: ChangeSet;
  readonly job: UnitChange;
  readonly jobs: readonly UnitChange[];
  readonly settingsByUnit: ReadonlyMap<UnitName, UnitSettings>;
  /** The label of the job's unit, and its settings. */
  readonly name: string;
  readonly settings: UnitSettings | undefined;
};

const unpredictableHazard = (name: string, setting: string): SideEffect => [
  'hazard',
  `${name} has ${setting}, whose effect is not predicted`,
];

const hasJobOfType = ({ jobs }: Context, unit: UnitName, ...types: readonly JobType[]): boolean =>
  jobs.some((job) => job.unit === unit && types.includes(job.kind));

/** Returns those of `units` that run and are not stopped by the action. A unit that was not read counts as running. */
const stillRunning = (context: Context, units: readonly UnitName[]): readonly UnitName[] =>
  units.filter(
    (unit) =>
      context.settingsByUnit.get(unit)?.isActive !== false && !hasJobOfType(context, unit, 'stop', 'kill'),
  );

/** Evaluates one setting of the job's unit. `values` are the values of that setting, and are never empty. */
type Rule = (values: readonly string[], context: Context) => readonly SideEffect[];

const NODE_ACTIONS: readonly (readonly [RegExp, string])[] = [
  [/reboot|kexec/u, 'the node reboots'],
  [/poweroff|halt/u, 'the node shuts down'],
];

/** Builds the rule for a setting that reboots or shuts down the node `when` something happens to the unit. */
const nodeActionRule =
  (setting: SettingName, when: string): Rule =>
  ([action = ''], { name, job }) => {
    const consequence = NODE_ACTIONS.find(([pattern]) => pattern.test(action))?.[1];
    if (consequence === undefined) return [unpredictableHazard(name, `${setting}=${action}`)];
    const isCertain = job.kind === 'kill' && setting === 'FailureAction';
    return [
      [
        'hazard',
        `${consequence} ${isCertain ? `when ${name} is killed` : `if ${name} ${when}`} (${setting}=${action})`,
      ],
    ];
  };

/**
 * Builds the rule for `OnFailure=` or `OnSuccess=`. An ordinary service that may start is only an effect. A handler
 * that is sure to start, a target and systemd's own services are hazards, because they may shut down the node.
 */
const handlerRule =
  (setting: 'OnFailure' | 'OnSuccess', when: string, certainAtJobTypes: readonly JobType[]): Rule =>
  (units, { input, name, job, settings }) => {
    const [mode = 'replace'] = settingValues(settings, `${setting}JobMode`);
    if (mode !== 'replace' && mode !== 'fail')
      return [unpredictableHazard(name, `${setting}JobMode=${mode}`)];
    const areOrdinaryServices = units.every(
      (unit) => unit.endsWith('.service') && !unit.startsWith('systemd-'),
    );
    // The start of a watched service, such as a standby, would bypass the checks of that start.
    const isWatched = mainServices(input.topology).some((service) =>
      units.some((unit) => hasUnit(service, unit)),
    );
    return areOrdinaryServices && !isWatched && !certainAtJobTypes.includes(job.kind)
      ? [['effect', `${unitList(units)} will start if ${name} ${when} (${setting}=)`]]
      : [unpredictableHazard(name, `${setting}=${units.slice(0, MAX_LISTED_UNITS).join(' ')}`)];
  };

/** Builds the rule for `RefuseManual…=`, which applies only to units that a command names. */
const manualRefusalRule =
  (setting: SettingName): Rule =>
  (_, { name, job, input }) =>
    job.origin === 'named'
      ? [['refusal', `systemd refuses to ${job.kind} ${name} on ${input.node} (${setting}=yes)`]]
      : [];

/** Reports each `Requisite=` unit that is down and is not started, because the job's unit then cannot start. */
const requisiteRule: Rule = (units, context) =>
  units
    .filter(
      (unit) =>
        context.settingsByUnit.get(unit)?.isActive === false &&
        !hasJobOfType(context, unit, 'start', 'restart'),
    )
    .map((unit) => [
      context.job.origin === 'named' ? 'refusal' : 'effect',
      `systemd does not start ${context.name} while ${unitLabel(unit)} is down (Requisite=)`,
    ]);

/** Builds the rule for a setting that lists the units which start a stopped unit again. */
const reactivationRule =
  (kind: SideEffectKind, when: string): Rule =>
  (units, context) =>
    stillRunning(context, units).map((unit) => [
      kind,
      `${unitLabel(unit)} starts ${context.name} again ${when}`,
    ]);

/** Reports the dependencies that may stop with the job's unit, because they have `StopWhenUnneeded=`. */
const stopWhenUnneededRule: Rule = (units, context) =>
  stillRunning(context, units)
    .filter((unit) => settingValues(context.settingsByUnit.get(unit), 'StopWhenUnneeded').length > 0)
    .map((unit) => [
      isPassive(unit) ? 'effect' : 'hazard',
      `${unitLabel(unit)} stops too, unless another unit needs it (StopWhenUnneeded=)`,
    ]);

/** Reports the units that keep running, but share a runtime directory that systemd removes for this job. */
const sharedDirectoryRule: Rule = (_, context) => {
  const { name, job, settings, settingsByUnit } = context;
  const directories = removedDirectories(settings, job.kind);
  return stillRunning(context, [...settingsByUnit.keys()])
    .filter((unit) => !hasJobOfType(context, unit, 'restart'))
    .filter((unit) =>
      settingValues(settingsByUnit.get(unit), 'RuntimeDirectory').some((directory) =>
        directories.includes(directory),
      ),
    )
    .map((unit) => ['hazard', `${unitLabel(unit)} loses the RuntimeDirectory= that it shares with ${name}`]);
};

const STARTS = ['start', 'restart'] as const;
const STOPS = ['stop', 'kill'] as const;

/** The settings that propagate no job: the job types at which each one matters, and its rule. */
const RULES: readonly (readonly [setting: SettingName, jobTypes: readonly JobType[], rule: Rule])[] = [
  ['FailureAction', [...STARTS, ...STOPS, 'reload'], nodeActionRule('FailureAction', 'fails')],
  ['SuccessAction', [...STARTS, ...STOPS], nodeActionRule('SuccessAction', 'ends')],
  ['StartLimitAction', [...STARTS, 'kill'], nodeActionRule('StartLimitAction', 'starts too often')],
  ['JobTimeoutAction', [...STARTS, 'stop', 'reload'], nodeActionRule('JobTimeoutAction', 'takes too long')],
  ['OnFailure', [...STARTS, ...STOPS, 'reload'], handlerRule('OnFailure', 'fails', ['kill'])],
  ['OnSuccess', [...STARTS, ...STOPS], handlerRule('OnSuccess', 'ends', ['stop', 'restart'])],
  ['RefuseManualStart', STARTS, manualRefusalRule('RefuseManualStart')],
  ['RefuseManualStop', ['stop', 'restart'], manualRefusalRule('RefuseManualStop')],
  ['Requisite', STARTS, requisiteRule],
  ['UpheldBy', STOPS, reactivationRule('hazard', 'at once (Upholds=)')],
  ['TriggeredBy', STOPS, reactivationRule('effect', 'when it is triggered')],
  ['Requires', STOPS, stopWhenUnneededRule],
  ['Requisite', STOPS, stopWhenUnneededRule],
  ['BindsTo', STOPS, stopWhenUnneededRule],
  ['Wants', STOPS, stopWhenUnneededRule],
  ['Upholds', STOPS, stopWhenUnneededRule],
  [
    'StopWhenUnneeded',
    ['start'],
    (_, { name, job }) =>
      job.origin !== 'named'
        ? []
        : [['effect', `${name} stops again, unless another unit needs it (StopWhenUnneeded=)`]],
  ],
  ['RuntimeDirectory', ['restart', ...STOPS], sharedDirectoryRule],
];

/** Describes a job that only the units' settings reveal. */
const propagatedJobEffects = ({ input, job, jobs, name, settings }: Context): readonly SideEffect[] => {
  const { unit, kind, from } = job;
  const namedJobs = jobs.filter(({ origin }) => origin === 'named');
  if (from === undefined || changedUnits(namedJobs).includes(unit)) return [];
  const originNote = `(${from.setting}=, through ${unitLabel(from.unit)})`;
  const isWatched = unitIn(input.snapshot, unit) !== undefined;
  if (kind === 'stop') {
    // A passive unit runs no process, so its stop is never a hazard.
    const isStopRequested = changesOfKind(namedJobs, ...STOPS).length > 0;
    if (!isStopRequested)
      return [[isPassive(unit) ? 'effect' : 'hazard', `${name} stops, and stays stopped ${originNote}`]];
    if (!isWatched && !isPassive(unit))
      return [['hazard', `${name} stops too, and is not watched ${originNote}`]];
  }
  // A target does nothing itself, and `allSideEffects` lists the unwatched one-shot units in one sentence.
  if (kind === 'start' && !isWatched && (unit.endsWith('.target') || isOneshot(settings))) return [];
  return [['effect', `${name} ${kind}s too ${originNote}`]];
};

/**
 * Warns of the containers or virtual machines of a runtime that stops. Their list is a separate effect, because a
 * hazard whose text changes refuses an action that was confirmed.
 */
const workloadEffects = ({ job, name, settings }: Context): readonly SideEffect[] => {
  if (settings?.workloads === undefined || job.kind === 'start' || job.kind === 'reload') return [];
  // Containers outlive a crash of Docker, which ends them when it starts again.
  if (!settings.isActive && settings.workloads.length === 0) return [];
  // Shortens a container's id from 64 hexadecimal digits to the usual 12.
  const shortIds = settings.workloads.map((scope) => scope.replace(/(?:[\da-f]{52})?\.scope$/u, ''));
  const kind = name.startsWith('libvirt') ? 'virtual machines' : 'containers';
  return [
    ['hazard', `stopping ${name} may stop its ${kind}, and they may not start again`],
    ['effect', `running ${kind}: ${unitList(shortIds) || 'systemd lists none, but it may not know all'}`],
  ];
};

const settingEffects = (context: Context): readonly SideEffect[] =>
  RULES.flatMap(([setting, types, rule]) => {
    const values = settingValues(context.settings, setting);
    return values.length > 0 && types.includes(context.job.kind) ? rule(values, context) : [];
  });

const allSideEffects = (input: ChangeSet): readonly SideEffect[] => {
  const { settings: settingsByUnit, changes, snapshot } = input;
  if (settingsByUnit === undefined) return [];
  const jobs = changesOfKind(changes, ...JOB_TYPES);
  const sideEffects = jobs.flatMap((job) => {
    const context = {
      input,
      job,
      jobs,
      settingsByUnit,
      name: unitLabel(job.unit),
      settings: settingsByUnit.get(job.unit),
    };
    // The rules describe what happens to the rest of a running node, all of which a reboot stops anyway.
    const bySettings = job.origin === 'reboot' ? [] : settingEffects(context);
    return [...propagatedJobEffects(context), ...bySettings, ...workloadEffects(context)];
  });
  // A boot target pulls in many of these, so they share a sentence.
  const oneshots = changedUnits(changesOfKind(jobs, 'start')).filter(
    (unit) => isOneshot(settingsByUnit.get(unit)) && !unitIn(snapshot, unit),
  );
  return oneshots.length === 0
    ? sideEffects
    : [...sideEffects, ['effect', `systemd runs ${unitList(oneshots)} again`]];
};

/**
 * Returns the sentences about side effects, by kind. There are none until the settings have been read from the node.
 */
export const sideEffectsOf = (input: ChangeSet) => {
  const sideEffects = allSideEffects(input);
  const sentences = (wantedKind: SideEffectKind): readonly string[] => [
    ...new Set(sideEffects.flatMap(([kind, sentence]) => (kind === wantedKind ? [sentence] : []))),
  ];
  return { effects: sentences('effect'), hazards: sentences('hazard'), refusals: sentences('refusal') };
};
