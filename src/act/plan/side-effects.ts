/**
 * Predicts what systemd does along with an action because of the units' settings, such as `PartOf=`, `OnFailure=` or
 * `FailureAction=`. The action's jobs are first propagated to other units as systemd would do it. Each job is then
 * judged by a table of rules, which yields sentences for the confirmation. Pure.
 */

import { unitLabel } from '../../model/actions/action-name.ts';
import { verbs } from '../../model/actions/verbs.ts';
import { isSystemdSilent } from '../../model/lookup.ts';
import type { UnitSettings } from '../../model/observation.ts';
import {
  JOB_OF,
  type JobType,
  propagate,
  type SettingName,
  type UnitJob,
  valuesOf,
} from '../../model/propagation.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import type { UnitName } from '../../model/topology.ts';
import { asWatched, isDownForGood, isOnCall, unitIn } from '../../model/unit.ts';
import type { ActionContext, AffectedUnits } from './affected-units.ts';

type Input = ActionContext & AffectedUnits;

/**
 * An `effect` is only displayed. A `hazard` needs a typed confirmation. A `refusal` means that systemd would reject the
 * command.
 */
type Finding = readonly [kind: 'effect' | 'hazard' | 'refusal', sentence: string];

/** One job that is being judged, among all `jobs` of the action. `all` has the settings of every unit that was read. */
type Context = {
  readonly input: Input;
  readonly job: UnitJob;
  readonly jobs: readonly UnitJob[];
  readonly all: ReadonlyMap<UnitName, UnitSettings>;
  /** The label of the job's unit, and its settings. */
  readonly name: string;
  readonly settings: UnitSettings | undefined;
};

/** A sentence names at most this many units, because a node may report any number of them. */
const NAMED_MAX = 8;

const labels = (units: readonly UnitName[]): string =>
  sentenceList([
    ...units.slice(0, NAMED_MAX).map(unitLabel),
    ...(units.length > NAMED_MAX ? ['others'] : []),
  ]);

/** Whether the unit is of a type that runs no process, so that nothing is lost when it stops. */
const isPassive = (unit: UnitName): boolean => /\.(?:target|socket|timer|path)$/u.test(unit);

const unpredictable = (name: string, setting: string): Finding => [
  'hazard',
  `${name} has ${setting}, whose effect is not predicted`,
];

const unreadable = (units: readonly UnitName[]): readonly Finding[] =>
  units.length === 0 ? [] : [['hazard', `the settings of ${labels(units)} could not be read`]];

const hasJobOfType = ({ jobs }: Context, unit: UnitName, ...types: readonly JobType[]): boolean =>
  jobs.some((job) => job.unit === unit && types.includes(job.type));

/** Returns those of `units` that run and are not stopped by the action. A unit that was not read counts as running. */
const stillRunning = (context: Context, units: readonly UnitName[]): readonly UnitName[] =>
  units.filter(
    (unit) => context.all.get(unit)?.isActive !== false && !hasJobOfType(context, unit, 'stop', 'kill'),
  );

/** Judges one setting of the job's unit. `values` are the values of that setting, and are never empty. */
type Rule = (values: readonly string[], context: Context) => readonly Finding[];

const NODE_ACTIONS: readonly (readonly [RegExp, string])[] = [
  [/reboot|kexec/u, 'the node reboots'],
  [/poweroff|halt/u, 'the node shuts down'],
];

/** Builds the rule for a setting that reboots or shuts down the node `when` something happens to the unit. */
const nodeAction =
  (setting: SettingName, when: string): Rule =>
  ([action = ''], { name, job }) => {
    const consequence = NODE_ACTIONS.find(([pattern]) => pattern.test(action))?.[1];
    if (consequence === undefined) return [unpredictable(name, `${setting}=${action}`)];
    const isSure = job.type === 'kill' && setting === 'FailureAction';
    return [
      [
        'hazard',
        `${consequence} ${isSure ? `when ${name} is killed` : `if ${name} ${when}`} (${setting}=${action})`,
      ],
    ];
  };

/**
 * Builds the rule for `OnFailure=` or `OnSuccess=`. An ordinary service that may start is only an effect. A handler
 * that is sure to start, a target and systemd's own services are hazards, because they may shut down the node.
 */
const handlers =
  (setting: 'OnFailure' | 'OnSuccess', when: string, isSureAt: readonly JobType[]): Rule =>
  (units, { name, job, settings }) => {
    const [mode = 'replace'] = valuesOf(settings, `${setting}JobMode`);
    if (mode !== 'replace' && mode !== 'fail') return [unpredictable(name, `${setting}JobMode=${mode}`)];
    const isPlain = units.every((unit) => unit.endsWith('.service') && !unit.startsWith('systemd-'));
    return isPlain && !isSureAt.includes(job.type)
      ? [['effect', `${labels(units)} will start if ${name} ${when} (${setting}=)`]]
      : [unpredictable(name, `${setting}=${units.slice(0, NAMED_MAX).join(' ')}`)];
  };

/** Builds the rule for `RefuseManual…=`, which applies only to units that a command names. */
const refused =
  (setting: SettingName): Rule =>
  (_, { name, job, input }) =>
    job.from === undefined && input.verb !== 'bring-up'
      ? [['refusal', `systemd refuses to ${job.type} ${name} on ${input.target.node} (${setting}=yes)`]]
      : [];

const requisites: Rule = (units, context) =>
  units
    .filter(
      (unit) => context.all.get(unit)?.isActive === false && !hasJobOfType(context, unit, 'start', 'restart'),
    )
    .map((unit) => [
      context.job.from === undefined && context.input.verb !== 'bring-up' ? 'refusal' : 'effect',
      `systemd does not start ${context.name} while ${unitLabel(unit)} is down (Requisite=)`,
    ]);

const startedAgain =
  (kind: Finding[0], when: string): Rule =>
  (units, context) =>
    stillRunning(context, units).map((unit) => [
      kind,
      `${unitLabel(unit)} starts ${context.name} again ${when}`,
    ]);

const unneeded: Rule = (units, context) =>
  stillRunning(context, units)
    .filter((unit) => valuesOf(context.all.get(unit), 'StopWhenUnneeded').length > 0)
    .map((unit) => [
      isPassive(unit) ? 'effect' : 'hazard',
      `${unitLabel(unit)} stops too, unless another unit needs it (StopWhenUnneeded=)`,
    ]);

const sharedDirectory: Rule = (directories, context) => {
  const { name, job, settings, all } = context;
  const [preserve] = valuesOf(settings, 'RuntimeDirectoryPreserve');
  if (!settings?.isActive || preserve === 'yes' || (preserve === 'restart' && job.type === 'restart'))
    return [];
  return stillRunning(context, [...all.keys()])
    .filter((unit) => !hasJobOfType(context, unit, 'restart'))
    .filter((unit) => valuesOf(all.get(unit), 'RuntimeDirectory').some((one) => directories.includes(one)))
    .map((unit) => ['hazard', `${unitLabel(unit)} loses the RuntimeDirectory= that it shares with ${name}`]);
};

const STARTS = ['start', 'restart'] as const;
const ENDS = ['stop', 'kill'] as const;

/** The settings that propagate no job: the job types at which each one matters, and its rule. */
const RULES: readonly (readonly [SettingName, readonly JobType[], Rule])[] = [
  ['FailureAction', [...STARTS, ...ENDS, 'reload'], nodeAction('FailureAction', 'fails')],
  ['SuccessAction', [...STARTS, ...ENDS], nodeAction('SuccessAction', 'ends')],
  ['StartLimitAction', [...STARTS, 'kill'], nodeAction('StartLimitAction', 'starts too often')],
  ['JobTimeoutAction', [...STARTS, 'stop', 'reload'], nodeAction('JobTimeoutAction', 'takes too long')],
  ['OnFailure', [...STARTS, ...ENDS, 'reload'], handlers('OnFailure', 'fails', ['kill'])],
  ['OnSuccess', [...STARTS, ...ENDS], handlers('OnSuccess', 'ends', ['stop', 'restart'])],
  ['RefuseManualStart', STARTS, refused('RefuseManualStart')],
  ['RefuseManualStop', ['stop', 'restart'], refused('RefuseManualStop')],
  ['Requisite', STARTS, requisites],
  ['UpheldBy', ENDS, startedAgain('hazard', 'at once (Upholds=)')],
  ['TriggeredBy', ENDS, startedAgain('effect', 'when it is triggered')],
  ['Requires', ENDS, unneeded],
  ['Requisite', ENDS, unneeded],
  ['BindsTo', ENDS, unneeded],
  ['Wants', ENDS, unneeded],
  ['Upholds', ENDS, unneeded],
  [
    'StopWhenUnneeded',
    ['start'],
    (_, { name, job }) =>
      job.from ? [] : [['effect', `${name} stops again, unless another unit needs it (StopWhenUnneeded=)`]],
  ],
  ['RuntimeDirectory', ['restart', ...ENDS], sharedDirectory],
];

const isOneshot = (unit: UnitSettings | undefined): boolean => valuesOf(unit, 'Type').includes('oneshot');

/** Describes a job that was propagated from another unit, unless the plan lists its unit already. */
const propagatedJobFindings = ({ input, job, name, settings }: Context): readonly Finding[] => {
  const { unit, type, from } = job;
  if (from === undefined || input.units.includes(unit)) return [];
  const why = `(${from.setting}=, through ${unitLabel(from.unit)})`;
  const isWatched = unitIn(input.snapshot, unit) !== undefined;
  const isIntended = type !== 'stop' || verbs[input.verb].leavesDown;
  if (!isIntended)
    return [[isPassive(unit) ? 'effect' : 'hazard', `${name} stops, and stays stopped ${why}`]];
  if ([...input.takesAlong, ...input.starts].includes(unit)) return [];
  if (type === 'start' && !isWatched && (unit.endsWith('.target') || isOneshot(settings))) return [];
  return type === 'stop' && !isWatched && !isPassive(unit)
    ? [['hazard', `${name} stops too, and is not watched ${why}`]]
    : [['effect', `${name} ${type}s too ${why}`]];
};

/**
 * Warns of the containers or virtual machines of a runtime that stops. Their list is a separate effect, because a
 * hazard whose text changes refuses an action that was confirmed.
 */
const workloadFindings = ({ job, name, settings }: Context): readonly Finding[] => {
  if (settings?.workloads === undefined || job.type === 'start' || job.type === 'reload') return [];
  // Containers outlive a crash of Docker, which ends them when it starts again.
  if (!settings.isActive && settings.workloads.length === 0) return [];
  const shortIds = settings.workloads.map((scope) => scope.replace(/(?:[\da-f]{52})?\.scope$/u, ''));
  const kind = name.startsWith('libvirt') ? 'virtual machines' : 'containers';
  return [
    ['hazard', `stopping ${name} may stop its ${kind}, and they may not start again`],
    ['effect', `running ${kind}: ${labels(shortIds) || 'systemd lists none, but it may not know all'}`],
  ];
};

/** Returns the settings by the names under which the units are polled, with their state from the newer snapshot. */
const currentSettings = (
  { snapshot, verb }: Input,
  read: readonly UnitSettings[],
): ReadonlyMap<UnitName, UnitSettings> => {
  const watchedName = (unit: string): UnitName => asWatched(snapshot, { unit }).unit;
  // A restart does not follow `PropagatesStopTo=` in systemd 252. It does in 257.
  const keepsOthers =
    JOB_OF[verb] === 'restart' && Number.parseInt(snapshot?.systemdVersion ?? '', 10) <= 252;
  return new Map(
    read
      .filter(({ unit }) => watchedName(unit) === unit)
      .map((one) => {
        const facts = unitIn(snapshot, one.unit);
        const isActive = facts === undefined ? one.isActive : !isDownForGood(facts) && !isOnCall(facts);
        const values = new Map([...one.values].map(([name, items]) => [name, items.map(watchedName)]));
        if (keepsOthers) values.delete('PropagatesStopTo');
        return [one.unit, { ...one, isActive, values }];
      }),
  );
};

const findingsOf = (input: Input): { jobs: readonly UnitJob[]; findings: readonly Finding[] } => {
  const { verb, cluster, target } = input;
  const read = cluster.facts.unitSettings.get(target.node);
  // Without D-Bus, the settings cannot be read, and a bring-up is the action that starts D-Bus again.
  const isBlind = verb === 'bring-up' && isSystemdSilent(cluster.facts.links.get(target.node));
  const type = JOB_OF[verb];
  if (read === undefined || isBlind || type === undefined) return { jobs: [], findings: [] };
  const all = currentSettings(input, read);
  // A bring-up names the boot target, which also pulls in what is not watched.
  const roots =
    verb === 'bring-up' ? [...input.starts, ...input.units.filter((unit) => all.has(unit))] : input.units;
  const named = roots.map((unit) => ({ unit, type }));
  const { jobs, unread: missing } = propagate(named, (unit) => all.get(unit));
  const findings = jobs.flatMap((job) => {
    const context = { input, job, jobs, all, name: unitLabel(job.unit), settings: all.get(job.unit) };
    const byRules = RULES.flatMap(([setting, types, rule]) => {
      const values = valuesOf(context.settings, setting);
      return values.length > 0 && types.includes(job.type) ? rule(values, context) : [];
    });
    return [...propagatedJobFindings(context), ...byRules, ...workloadFindings(context)];
  });
  // A boot target pulls in many of these, so they share a sentence.
  const oneshots = jobs
    .filter(
      (job) => job.type === 'start' && isOneshot(all.get(job.unit)) && !unitIn(input.snapshot, job.unit),
    )
    .map(({ unit }) => unit);
  const reruns: readonly Finding[] =
    oneshots.length === 0 ? [] : [['effect', `systemd runs ${labels(oneshots)} again`]];
  return { jobs, findings: [...findings, ...reruns, ...unreadable(missing)] };
};

/**
 * Returns the sentences about side effects, by kind. There are none until the settings have been read from the node,
 * which happens when a plan is shown, and again before its command is sent.
 * - `affected`: the plan's units, extended by polled units that systemd stops or starts too.
 * - `stops`: the polled units that stay stopped although the action is not a stop.
 */
export const sideEffectsOf = (context: ActionContext, affected: AffectedUnits) => {
  const { jobs, findings } = findingsOf({ ...context, ...affected });
  const sentences = (wanted: Finding[0]): readonly string[] => [
    ...new Set(findings.flatMap(([kind, sentence]) => (kind === wanted ? [sentence] : []))),
  ];
  const watched = (wanted: JobType): readonly UnitName[] =>
    jobs
      .filter(
        ({ unit, type }) =>
          type === wanted && unitIn(context.snapshot, unit) && !affected.units.includes(unit),
      )
      .map(({ unit }) => unit);
  const isStop = verbs[context.verb].leavesDown;
  const started = context.verb === 'start' ? watched('start') : [];
  return {
    affected: {
      ...affected,
      takesAlong: [...new Set([...affected.takesAlong, ...watched(isStop ? 'stop' : 'restart')])],
      starts: [
        ...new Set([...affected.starts, ...started.filter((unit) => serviceByUnit(context.topology, unit))]),
      ],
    },
    stops: isStop ? [] : watched('stop'),
    effects: sentences('effect'),
    hazards: sentences('hazard'),
    refusals: sentences('refusal'),
  };
};
