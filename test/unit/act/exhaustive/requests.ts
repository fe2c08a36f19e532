/** Lists everything that an operator can request for a group, and translates a plan into operations of the model. */

import type { ActionTarget, CustomCommand, Plan, Verb } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import { ALL_VERBS, verbs } from '../../../../src/model/actions/verbs.ts';
import type { PlanRequest, RolloutPlan } from '../../../../src/model/rollout.ts';
import type { Batch, Group, Member, Operation } from './model.ts';
import { BOOT_TARGET, JOB_CONTAINER, JOB_UNIT, MEMBER_UNIT, SETUP_UNIT } from './observe.ts';

/** What systemd does to the member if the command names the member, or a unit that requires or wants the member. */
export const OPERATIONS: Readonly<Record<Verb, { readonly named: Operation; readonly pulledIn: Operation }>> =
  {
    restart: { named: 'restart', pulledIn: 'start' },
    rerun: { named: 'restart', pulledIn: 'start' },
    start: { named: 'start', pulledIn: 'start' },
    'bring-up': { named: 'start', pulledIn: 'start' },
    stop: { named: 'stop', pulledIn: 'none' },
    kill: { named: 'stop', pulledIn: 'none' },
    thaw: { named: 'thaw', pulledIn: 'none' },
    reload: { named: 'none', pulledIn: 'none' },
    'daemon-reload': { named: 'none', pulledIn: 'none' },
    enable: { named: 'none', pulledIn: 'none' },
    drain: { named: 'none', pulledIn: 'none' },
    undrain: { named: 'none', pulledIn: 'none' },
    'reset-failed': { named: 'none', pulledIn: 'none' },
    // A reboot starts the enabled member even if it was stopped, and so does the custom command below.
    run: { named: 'restart', pulledIn: 'none' },
  };

const CUSTOM_COMMAND: CustomCommand = {
  name: 'custom',
  services: [],
  run: ['upgrade-and-restart'],
  changes: true,
  oneNode: false,
  reboots: false,
  timeoutMs: 60_000,
};

const TARGETS = {
  member: (node) => ({ kind: 'instance', service: 'app', node }),
  job: (node) => ({ kind: 'instance', service: 'dump', node }),
  step: (node) => ({ kind: 'step', step: 'setup', node }),
  node: (node) => ({ kind: 'node', node }),
} satisfies Record<string, (node: string) => ActionTarget>;

/** A verb together with the kind of target that it is applied to. */
type Form = {
  readonly verb: Verb;
  readonly on: keyof typeof TARGETS;
  readonly customCommand?: CustomCommand;
};

const formsOf = (verb: Verb): readonly Form[] =>
  verb === 'run'
    ? [
        { verb, on: 'node', customCommand: REBOOT },
        { verb, on: 'node', customCommand: CUSTOM_COMMAND },
        { verb, on: 'member', customCommand: { ...CUSTOM_COMMAND, services: ['app'] } },
      ]
    : (['member', 'job', 'step', 'node'] as const)
        .filter((on) => verbs[verb].targets.includes(on === 'node' || on === 'step' ? on : 'instance'))
        .map((on) => ({ verb, on }));

/** `form` is like "restart member" or "reboot node". `scope` is a node, "all", or "all, 2 at a time". */
export type RequestCase = {
  readonly form: string;
  readonly scope: string;
  readonly request: PlanRequest;
  /** The most that the request can do to a member on its nodes. */
  readonly operation: Operation;
};

/** Returns the fix, and every verb on every kind of target, both on each node and on all nodes. */
export const casesFor = (nodes: readonly string[]): readonly RequestCase[] => [
  { form: 'fix', scope: 'all', request: { verb: 'fix' }, operation: 'restart' },
  ...ALL_VERBS.flatMap(formsOf).flatMap(({ on, ...action }) => {
    const form = `${action.customCommand?.name ?? action.verb} ${on}`;
    const operation = OPERATIONS[action.verb][on === 'job' || on === 'step' ? 'pulledIn' : 'named'];
    const rolloutRequest = { ...action, name: 'all', targets: nodes.map((node) => TARGETS[on](node)) };
    return [
      ...rolloutRequest.targets.map((target) => ({
        form,
        operation,
        scope: target.node,
        request: { ...action, target },
      })),
      { form, operation, scope: 'all', request: { ...rolloutRequest, batch: 1 } },
      { form, operation, scope: 'all, 2 at a time', request: { ...rolloutRequest, batch: 2 } },
    ];
  }),
];

/** Whether the last command makes systemd run the set-up step or the job, neither of which may be repeated. */
const repeatsOneShot = (
  { verb, commands, customCommand }: Plan,
  { setup }: Group,
  member?: Member,
): boolean => {
  if (setup === undefined) return false;
  const argv = commands.at(-1) ?? [];
  const { named, pulledIn } = OPERATIONS[verb];
  const isSetupActive = setup === 'finished' && member?.condition !== 'stopped';
  return (
    customCommand?.reboots === true ||
    (isSetupActive && named === 'restart' && argv.includes(MEMBER_UNIT)) ||
    (pulledIn === 'start' &&
      [SETUP_UNIT, JOB_UNIT, ...(isSetupActive ? [] : [BOOT_TARGET])].some((unit) => argv.includes(unit)))
  );
};

const repeatsContainerJob = ({ commands }: Plan): boolean =>
  commands.some(
    (argv) => argv.includes(JOB_CONTAINER) && (argv.includes('start') || argv.includes('restart')),
  );

/** Only the commands are read, because all other parts of a plan are predictions of the guard. */
const operationOf = ({ verb, commands }: Plan): Operation => {
  const argv = commands.at(-1) ?? [];
  if (verb === 'run' || argv.includes(MEMBER_UNIT)) return OPERATIONS[verb].named;
  return argv.includes(JOB_UNIT) || argv.includes(BOOT_TARGET) ? OPERATIONS[verb].pulledIn : 'none';
};

/** Returns what the plan does to the members. Without a health gate, no step waits for another to recover. */
export const batchesOf = (
  { steps, gated, batch }: RolloutPlan,
  group: Group,
  nodes: readonly string[],
): readonly Batch[] => {
  const entryOf = (plan: Plan): readonly [number, Operation] => {
    const index = nodes.indexOf(plan.target.node);
    const repeats = repeatsContainerJob(plan) || repeatsOneShot(plan, group, group.members[index]);
    return [index, repeats ? 'repeat' : operationOf(plan)];
  };
  const batches = Map.groupBy(steps, ({ stage }, index) => stage ?? (gated ? Math.floor(index / batch) : 0));
  return [...batches.values()].map(
    (batchSteps) =>
      new Map(batchSteps.map(({ plan }) => entryOf(plan)).filter(([, operation]) => operation !== 'none')),
  );
};
