/** The commands that change a node: `plasmatop restart`, `reload`, `start`, `stop` and `systemctl`. */
import type { ActionTarget } from '../../model/action.ts';
import { canRoll, commandTargets, SYSTEMCTL_VERBS, type Verb, verbs } from '../../model/actions/verbs.ts';
import {
  type Command,
  type CommandContext,
  defineCommand,
  exitCode,
  type HelpSection,
  refusal,
} from '../command.ts';
import {
  choice,
  duration,
  jsonLines,
  nodeFilterFlag,
  nodes,
  type Row,
  text,
  wholeNumber,
} from '../command-line/flags.ts';
import { createSharedLogins, type SharedLogins, withApp } from '../live.ts';
import { loadConfigWithServices } from '../load-config.ts';
import { canPrompt, readHidden } from '../prompt.ts';
import { readTargets } from '../targets.ts';

const flags = {
  ...nodeFilterFlag,
  rolling: { help: 'for restart and reload: one target at a time; wait until each is healthy' },
  batch: { type: wholeNumber(1, 9999), help: 'with --rolling: N targets at a time (default 1)' },
  canary: {
    type: duration,
    help: 'how long the first instance of a rollout must work before the others follow (default 30s)',
  },
  'all-at-once': { help: 'all targets at the same time' },
  'dry-run': { help: 'show what would run and its effects; change nothing' },
  yes: { short: 'y', help: 'skip the confirmation; a dangerous action still needs --confirm' },
  confirm: { type: text('NAME', 'targets'), help: 'confirm a dangerous action by name, without a prompt' },
  reason: { type: text('TEXT'), help: 'reason to write to the audit log' },
  timeout: { type: duration, help: 'stop watching after this time; the action itself continues' },
  ...nodes,
  ...jsonLines,
} as const;

type Context = CommandContext<typeof flags>;

const TARGET_HELP: Readonly<Record<ActionTarget['kind'], readonly Row[]>> = {
  instance: [
    ['SERVICE@NODE', 'a service on one node; a unit name works too'],
    ['@TAG', 'in place of NODE: all nodes with this tag'],
    ['SERVICE', 'a service on all its nodes, or on those given with --node'],
  ],
  step: [['STEP@NODE', 'a first-boot step on one node; STEP alone: on all its nodes']],
  node: [['NODE', 'all services of a node']],
};

const ACTION_EXITS: readonly Row[] = [
  ['0', 'done and healthy; with --dry-run: the action is allowed'],
  ['1', 'the action failed, a target is not healthy, or not all targets are done'],
  ['2', 'refused; at most a configuration test was sent'],
  ['3', 'result unknown: effect not verified, connection lost, or watching ended'],
  ['77', 'read-only or not confirmed; nothing was sent'],
  ['129', 'the terminal hung up; the running step was finished first'],
  ['130, 143', 'interrupted by a signal; the action itself continues'],
];

/**
 * Returns how many of `count` targets run at a time. Throws a `Refusal` if the flags conflict, or if a verb that
 * interrupts services has several targets and neither --rolling nor --all-at-once: a typo must not stop them all.
 */
export const chooseBatch = (
  verb: Verb,
  count: number,
  { rolling, batch, 'all-at-once': allAtOnce }: Context['flags'],
): number => {
  const { interrupts, leavesDown, isAlwaysRolling } = verbs[verb];
  if (rolling && allAtOnce)
    throw refusal('--rolling and --all-at-once cannot be combined', 'Remove one of them.');
  if (batch !== undefined && !rolling) throw refusal('--batch needs --rolling', 'Add --rolling.');
  if (rolling && !canRoll(verb)) {
    throw refusal(`--rolling does not work with ${verb}`, 'It works with restart and reload. Remove it.');
  }
  if (count === 1) return 1;
  if (interrupts && !rolling && !allAtOnce) {
    throw refusal(
      `this matches ${count} targets`,
      leavesDown
        ? `Add --all-at-once to ${verb} them all.`
        : 'Add --rolling (one after the other) or --all-at-once.',
    );
  }
  return rolling || (isAlwaysRolling && !allAtOnce) ? Math.min(batch ?? 1, count) : count;
};

const STDERR_FD = 2;

/** Validates the flags, targets and policy, and then plans and runs the action. Resolves with the exit code. */
const validateAndRun = async (
  verb: Verb,
  targetArgs: readonly string[],
  context: Context,
  logins: SharedLogins,
): Promise<number> => {
  const { node = [], reason, timeout: timeoutMs, 'dry-run': isDryRun = false, yes, confirm } = context.flags;
  if (timeoutMs === 0)
    throw refusal('--timeout must be greater than 0', 'Leave out --timeout, or write 90s.');
  const config = await loadConfigWithServices(context, undefined, logins);
  const selection = readTargets(verb, targetArgs, node, config);
  const steps = selection.targets.filter(({ kind }) => kind === 'step');
  if (verb === 'restart' && steps.length > 0 && steps.length < selection.targets.length)
    throw refusal('steps cannot be restarted together with services or nodes', 'Use one command for each.');
  const batch = chooseBatch(verb, selection.targets.length, context.flags);
  if (!config.ssh.enabled) {
    const remedy = 'Actions need ssh. Set ssh.enabled: true.';
    throw refusal('ssh is off in the configuration', remedy, exitCode.config);
  }
  if (config.audit.reason && !reason?.trim() && !isDryRun) {
    throw refusal(
      'this configuration requires a reason (audit.reason: true)',
      'Nothing was sent. Add --reason TEXT.',
    );
  }
  if (config.readOnly && !isDryRun) {
    const remedy = 'Nothing was sent. --dry-run shows what would run.';
    throw refusal('read-only: actions are refused', remedy, exitCode.noPermission);
  }
  const { planAndRun } = await import('./plan-and-run.ts');
  const request = {
    ...selection,
    verb,
    batch,
    canaryMs: context.flags.canary,
    reason,
    timeoutMs,
    isDryRun,
    yes,
    confirm,
  };
  const promptPassword = canPrompt(context) ? (prompt: string) => readHidden(prompt, STDERR_FD) : undefined;
  const options = { config, promptPassword, takeConnections: logins.handOver };
  return withApp(options, context, (app) => planAndRun(app, request, context));
};

const runAction = (verb: Verb, targetArgs: readonly string[], context: Context): Promise<number> => {
  const logins = createSharedLogins(context);
  return validateAndRun(verb, targetArgs, context, logins).finally(logins.close);
};

const targetsSection = (kinds: readonly ActionTarget['kind'][]): HelpSection => ({
  title: 'Targets',
  rows: kinds.flatMap((kind) => TARGET_HELP[kind]),
  after:
    'The plan and its effects are shown before you confirm. The default is no. For a dangerous action, ' +
    'type the name of the target, or give that name with --confirm; --yes is not enough.',
});

const targetArguments = { usage: 'TARGET…', type: text('TARGET', 'targets'), many: true } as const;

const commonSpec = { flags, exits: ACTION_EXITS, reportsByExitCode: true } as const;

/**
 * Defines the command for one verb. `specialCases` are the help rows about the targets for which the verb is replaced
 * or extended; see act/plan/choose-verb.ts.
 */
const verbCommand = (verb: Verb, specialCases: readonly Row[], examples: readonly Row[]): Command =>
  defineCommand({
    ...commonSpec,
    args: targetArguments,
    sections: [
      targetsSection(commandTargets(verb)),
      ...(specialCases.length === 0 ? [] : [{ title: 'Special cases', rows: specialCases }]),
    ],
    examples,
    run: (context) => runAction(verb, context.args, context),
  });

const SYSTEMCTL_HELP: Readonly<Record<(typeof SYSTEMCTL_VERBS)[number], string>> = {
  reload: 'the same as plasmatop reload',
  'daemon-reload': 'let systemd read its unit files again; also for a NODE',
  enable: 'let a disabled service start at every boot',
  kill: 'end all processes of a service with SIGKILL',
  thaw: 'resume a frozen or suspended service',
  'reset-failed': 'clear the failed state of a service, a STEP or a NODE',
};

const FAILED_UNIT: Row = ['a failed unit', 'reset-failed first, which clears its start limit'];

export const actionCommands = {
  restart: verbCommand(
    'restart',
    [['a step, or the job of a timer', 'runs the unit again, and waits until it has finished'], FAILED_UNIT],
    [
      ['plasmatop restart chainfire@node02 --dry-run', 'show what would run, and its effects'],
      ['plasmatop restart chainfire --rolling --reason "new certificate"', 'one node after the other'],
      ['plasmatop restart flaredb-cluster-join@node03 --yes --timeout 5m', 'run a first-boot step again'],
      [
        `plasmatop restart iam@node02 -y --json | jq -r 'select(.kind=="end").message'`,
        'from a script: no prompt, prints the result',
      ],
    ],
  ),
  reload: verbCommand(
    'reload',
    [],
    [
      ['plasmatop reload fiberlb --dry-run', 'show the order: one node at a time, until one fails'],
      ['plasmatop reload fiberlb@node02 --dry-run', 'show the plan, and change nothing'],
    ],
  ),
  start: verbCommand(
    'start',
    [
      ['a service or step', 'also starts its dependencies'],
      ['a node', 'starts each service and boot step that is down there'],
      ['a drained server', 'puts it back into its load balancer, if an action has left it drained'],
      ['the job of a timer', 'runs the job now; likewise a unit that is waiting for an automatic restart'],
      FAILED_UNIT,
    ],
    [
      ['plasmatop start iam@node02', 'one service on one node'],
      ['plasmatop start node02 --dry-run', 'show which units of a node would start'],
      ['plasmatop start node02 --yes --timeout 5m', 'start them; watch for up to five minutes'],
    ],
  ),
  stop: verbCommand(
    'stop',
    [],
    [
      ['plasmatop stop fiberlb@node02 --dry-run', 'show what would stop with it'],
      ['plasmatop stop chainfire@node02 --confirm chainfire', 'stop a quorum member without a prompt'],
    ],
  ),
  systemctl: defineCommand({
    ...commonSpec,
    args: {
      ...targetArguments,
      usage: 'VERB TARGET…',
      first: choice('VERB', 'a verb of this command', SYSTEMCTL_VERBS),
    },
    sections: [
      {
        title: 'Verbs',
        rows: Object.entries(SYSTEMCTL_HELP),
        after: 'restart, start and stop are separate commands of plasmatop.',
      },
      targetsSection(['instance', 'step', 'node']),
    ],
    examples: [
      ['plasmatop systemctl daemon-reload node02 --yes', 'after a unit file has changed'],
      ['plasmatop systemctl kill fiberlb@node02 --dry-run', 'show the effects of the kill'],
      ['plasmatop systemctl reset-failed node03 --yes', 'everything that has failed on a node'],
    ],
    run: async (context) => {
      const [verbArg, ...targets] = context.args;
      const verb = SYSTEMCTL_VERBS.find((one) => one === verbArg);
      if (verb === undefined)
        throw refusal('systemctl needs a verb', `Choose one of: ${SYSTEMCTL_VERBS.join(', ')}.`);
      return runAction(verb, targets, context);
    },
  }),
};
