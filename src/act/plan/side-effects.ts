/**
 * Says what systemd does along with an action, by the settings that the units have on the node. docs/security.md lists
 * the settings. Pure.
 */

import { unitLabel } from '../../model/actions/action-name.ts';
import { verbs } from '../../model/actions/verbs.ts';
import { isSystemdSilent } from '../../model/lookup.ts';
import type { UnitSettings } from '../../model/observation.ts';
import {
  JOB_OF,
  type JobType,
  needsSettings,
  propagate,
  type SettingName,
  type UnitJob,
  valuesOf,
} from '../../model/propagation.ts';
import { sentenceList } from '../../model/text/durations.ts';
import { serviceByUnit } from '../../model/topology/graph.ts';
import { systemdName } from '../../model/topology/service-units.ts';
import type { UnitName } from '../../model/topology.ts';
import { asWatched, isDownForGood, isOnCall, realNames, unitIn } from '../../model/unit.ts';
import type { ActionContext, AffectedUnits } from './affected-units.ts';

type Input = ActionContext & AffectedUnits;

/** An `effect` is foreseen, and only shown. A `hazard` needs the name. `refusal`: systemd would refuse. */
type Finding = readonly [kind: 'effect' | 'hazard' | 'refusal', sentence: string];

/** One job, among all jobs of the action. */
type Context = {
  readonly input: Input;
  readonly job: UnitJob;
  readonly jobs: readonly UnitJob[];
  readonly all: ReadonlyMap<UnitName, UnitSettings>;
  /** The label of the job's unit, and its settings. */
  readonly name: string;
  readonly own: UnitSettings | undefined;
};

/** A node may report any number of units. */
const NAMED_MAX = 8;

const labels = (units: readonly UnitName[]): string =>
  sentenceList([
    ...units.slice(0, NAMED_MAX).map(unitLabel),
    ...(units.length > NAMED_MAX ? ['others'] : []),
  ]);

/** The unit runs no process, so that nothing is lost with it. */
const isPassive = (unit: UnitName): boolean => /\.(?:target|socket|timer|path)$/u.test(unit);

const unforeseen = (name: string, setting: string): Finding => [
  'hazard',
  `${name} has ${setting}, whose effect is not foreseen`,
];

const unread = (units: readonly UnitName[]): readonly Finding[] =>
  units.length === 0 ? [] : [['hazard', `the settings of ${labels(units)} could not be read`]];

const gets = ({ jobs }: Context, unit: UnitName, ...types: readonly JobType[]): boolean =>
  jobs.some((job) => job.unit === unit && types.includes(job.type));

/** The units among `units` that run, and that the action does not stop. One that was not read may run. */
const running = (context: Context, units: readonly UnitName[]): readonly UnitName[] =>
  units.filter((unit) => context.all.get(unit)?.isActive !== false && !gets(context, unit, 'stop', 'kill'));

/** `values`: those of the setting; never empty. */
type Judge = (values: readonly string[], context: Context) => readonly Finding[];

const NODE_DOES: readonly (readonly [RegExp, string])[] = [
  [/reboot|kexec/u, 'the node reboots'],
  [/poweroff|halt/u, 'the node shuts down'],
];

const nodeAction =
  (setting: SettingName, when: string): Judge =>
  ([action = ''], { name, job }) => {
    const does = NODE_DOES.find(([pattern]) => pattern.test(action))?.[1];
    if (does === undefined) return [unforeseen(name, `${setting}=${action}`)];
    const isSure = job.type === 'kill' && setting === 'FailureAction';
    return [
      [
        'hazard',
        `${does} ${isSure ? `when ${name} is killed` : `if ${name} ${when}`} (${setting}=${action})`,
      ],
    ];
  };

/** A service that runs only if the action goes wrong is named. Targets and systemd's own services may end the node. */
const handlers =
  (setting: 'OnFailure' | 'OnSuccess', when: string, isSureAt: readonly JobType[]): Judge =>
  (units, { name, job, own }) => {
    const [mode = 'replace'] = valuesOf(own, `${setting}JobMode`);
    if (mode !== 'replace' && mode !== 'fail') return [unforeseen(name, `${setting}JobMode=${mode}`)];
    const isPlain = units.every((unit) => unit.endsWith('.service') && !unit.startsWith('systemd-'));
    return isPlain && !isSureAt.includes(job.type)
      ? [['effect', `${labels(units)} will start if ${name} ${when} (${setting}=)`]]
      : [unforeseen(name, `${setting}=${units.slice(0, NAMED_MAX).join(' ')}`)];
  };

/** systemd refuses only what a command names, not what goes along. */
const refused =
  (setting: SettingName): Judge =>
  (_, { name, job, input }) =>
    job.from === undefined && input.verb !== 'bring-up'
      ? [['refusal', `systemd refuses to ${job.type} ${name} on ${input.target.node} (${setting}=yes)`]]
      : [];

const requisites: Judge = (units, context) =>
  units
    .filter((unit) => context.all.get(unit)?.isActive === false && !gets(context, unit, 'start', 'restart'))
    .map((unit) => [
      context.job.from === undefined && context.input.verb !== 'bring-up' ? 'refusal' : 'effect',
      `systemd does not start ${context.name} while ${unitLabel(unit)} is down (Requisite=)`,
    ]);

const startedAgain =
  (kind: Finding[0], when: string): Judge =>
  (units, context) =>
    running(context, units).map((unit) => [kind, `${unitLabel(unit)} starts ${context.name} again ${when}`]);

const unneeded: Judge = (units, context) =>
  running(context, units)
    .filter((unit) => valuesOf(context.all.get(unit), 'StopWhenUnneeded').length > 0)
    .map((unit) => [
      isPassive(unit) ? 'effect' : 'hazard',
      `${unitLabel(unit)} stops too, unless another unit needs it (StopWhenUnneeded=)`,
    ]);

const sharedDirectory: Judge = (directories, context) => {
  const { name, job, own, all } = context;
  const [preserve] = valuesOf(own, 'RuntimeDirectoryPreserve');
  if (!own?.isActive || preserve === 'yes' || (preserve === 'restart' && job.type === 'restart')) return [];
  return running(context, [...all.keys()])
    .filter((unit) => !gets(context, unit, 'restart'))
    .filter((unit) => valuesOf(all.get(unit), 'RuntimeDirectory').some((one) => directories.includes(one)))
    .map((unit) => ['hazard', `${unitLabel(unit)} loses the RuntimeDirectory= that it shares with ${name}`]);
};

const STARTS = ['start', 'restart'] as const;
const ENDS = ['stop', 'kill'] as const;

/** The settings that pass no job on: at which jobs of their unit they count, and what the plan says. */
const RULES: readonly (readonly [SettingName, readonly JobType[], Judge])[] = [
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

/** Names a job that another unit has passed on, unless the topology has put it into the plan already. */
const passedOn = ({ input, job, name, own }: Context): readonly Finding[] => {
  const { unit, type, from } = job;
  if (from === undefined || input.units.includes(unit)) return [];
  const why = `(${from.setting}=, through ${unitLabel(from.unit)})`;
  const isWatched = unitIn(input.snapshot, unit) !== undefined;
  const isAlong = type !== 'stop' || verbs[input.verb].leavesDown;
  if (!isAlong) return [[isPassive(unit) ? 'effect' : 'hazard', `${name} stops, and stays stopped ${why}`]];
  if ([...input.takesAlong, ...input.starts].includes(unit)) return [];
  if (type === 'start' && !isWatched && (unit.endsWith('.target') || isOneshot(own))) return [];
  return type === 'stop' && !isWatched && !isPassive(unit)
    ? [['hazard', `${name} stops too, and is not watched ${why}`]]
    : [['effect', `${name} ${type}s too ${why}`]];
};

/** The list is a sentence of its own, because a hazard whose text changes refuses an action that was confirmed. */
const workloadFindings = ({ job, name, own }: Context): readonly Finding[] => {
  if (own?.workloads === undefined || job.type === 'start' || job.type === 'reload') return [];
  // Containers outlive a crash of Docker, which ends them when it starts again.
  if (!own.isActive && own.workloads.length === 0) return [];
  const shortIds = own.workloads.map((scope) => scope.replace(/(?:[\da-f]{52})?\.scope$/u, ''));
  const kind = name.startsWith('libvirt') ? 'virtual machines' : 'containers';
  return [
    ['hazard', `stopping ${name} may stop its ${kind}, and they may not start again`],
    ['effect', `running ${kind}: ${labels(shortIds) || 'systemd lists none, but it may not know all'}`],
  ];
};

/** What `enable` and `disable` do beside the links that start the unit at boot. */
const installFindings = ({ verb, snapshot }: Input, { unit, install }: UnitSettings): readonly Finding[] => {
  if (install === undefined) return [];
  if (install === 'unread') return unread([unit]);
  const name = unitLabel(unit);
  const [id = unit] = realNames(snapshot, [unit]);
  const also = install.also.map(
    (other): Finding => [
      isPassive(other) ? 'effect' : 'hazard',
      `${unitLabel(other)} is ${verb}d too (Also=)`,
    ],
  );
  if (verb === 'enable')
    return [...also, ...install.upheldBy.map((by) => unforeseen(name, `UpheldBy=${by}`))];
  const removed = install.links.map((link): Finding => {
    if (link === systemdName(id))
      return ['hazard', `the unit file of ${name} is a link, which is removed: it cannot start again`];
    return link === systemdName(unit)
      ? ['hazard', `the alias ${link} is removed, by which ${unitLabel(id)} is watched`]
      : ['hazard', `the alias ${link} is removed, by which other units may need it`];
  });
  return [...removed, ...also];
};

/** The settings by the names under which units are watched. Of those units, the snapshot has the newer state. */
const asOfNow = (
  { snapshot, verb }: Input,
  read: readonly UnitSettings[],
): ReadonlyMap<UnitName, UnitSettings> => {
  const watchedName = (unit: string): UnitName => asWatched(snapshot, { unit }).unit;
  // A restart passes no stop on in systemd 252. It does in 257.
  const keepsOthers =
    JOB_OF[verb] === 'restart' && Number.parseInt(snapshot?.systemdVersion ?? '', 10) <= 252;
  return new Map(
    read
      .filter(({ unit }) => watchedName(unit) === unit)
      .map((one) => {
        const facts = unitIn(snapshot, one.unit);
        const isActive = facts === undefined ? one.isActive : !isDownForGood(facts) && !isOnCall(facts);
        const values = new Map([...one.values].map(([name, words]) => [name, words.map(watchedName)]));
        if (keepsOthers) values.delete('PropagatesStopTo');
        return [one.unit, { ...one, isActive, values }];
      }),
  );
};

/** The jobs of an action, and what there is to say about them. */
const findingsOf = (input: Input): { jobs: readonly UnitJob[]; findings: readonly Finding[] } => {
  const { verb, cluster, target } = input;
  const read = cluster.facts.unitSettings.get(target.node);
  // Without its bus systemd tells nothing, and a bring-up is what brings the bus back.
  const isBlind = verb === 'bring-up' && isSystemdSilent(cluster.facts.links.get(target.node));
  if (read === undefined || isBlind || !needsSettings(verb)) return { jobs: [], findings: [] };
  const all = asOfNow(input, read);
  const type = JOB_OF[verb];
  if (type === undefined) {
    const findings = input.units.flatMap((unit) => {
      const own = all.get(unit);
      return own === undefined ? unread([unit]) : installFindings(input, own);
    });
    return { jobs: [], findings };
  }
  // A bring-up names the boot target, which also pulls in what is not watched.
  const roots =
    verb === 'bring-up' ? [...input.starts, ...input.units.filter((unit) => all.has(unit))] : input.units;
  const named = roots.map((unit) => ({ unit, type }));
  const { jobs, unread: missing } = propagate(named, (unit) => all.get(unit));
  const findings = jobs.flatMap((job) => {
    const context = { input, job, jobs, all, name: unitLabel(job.unit), own: all.get(job.unit) };
    const byRules = RULES.flatMap(([setting, types, judge]) => {
      const values = valuesOf(context.own, setting);
      return values.length > 0 && types.includes(job.type) ? judge(values, context) : [];
    });
    return [...passedOn(context), ...byRules, ...workloadFindings(context)];
  });
  // A boot target pulls in many of these, so they share a sentence.
  const oneshots = jobs
    .filter(
      (job) => job.type === 'start' && isOneshot(all.get(job.unit)) && !unitIn(input.snapshot, job.unit),
    )
    .map(({ unit }) => unit);
  const reruns: readonly Finding[] =
    oneshots.length === 0 ? [] : [['effect', `systemd runs ${labels(oneshots)} again`]];
  return { jobs, findings: [...findings, ...reruns, ...unread(missing)] };
};

/**
 * Empty until the node has been asked. That happens when a plan is shown, and again before its command is sent.
 * - `affected`: the plan's units, with the watched ones that go along although the topology does not say so.
 * - `stops`: watched units that an action leaves stopped although it is no stop.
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
