/** Defines the commands that change a node, with their help: `plasmatop restart`, `run`, `drain` and the others. */
import type { ActionTarget } from '../../model/action.ts';
import {
  adHocCommand,
  type CustomCommand,
  patchCommand,
  REBOOT,
  TYPED_LINE_MAX,
} from '../../model/actions/custom-command.ts';
import { commandTargets, SYSTEMCTL_VERBS, type Verb } from '../../model/actions/verbs.ts';
import { type Command, defineCommand, type HelpSection, refusal } from '../command.ts';
import { choice, type Row, text } from '../command-line/flags.ts';
import { type ActionContext, flags, runAction } from './act.ts';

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
    run: (context) => runAction({ verb }, context.args, context),
  });

const SYSTEMCTL_HELP: Readonly<Record<(typeof SYSTEMCTL_VERBS)[number], string>> = {
  reload: 'the same as plasmatop reload',
  'daemon-reload': 'let systemd read its unit files again; also for a NODE',
  enable: 'let a disabled service start at every boot',
  kill: 'end all processes of a service with SIGKILL',
  thaw: 'resume a frozen or suspended service',
  'reset-failed': 'clear the failed state of a service, a STEP or a NODE',
};

const nodeArguments = { ...targetArguments, usage: 'NODE…' } as const;

const NODES_SECTION: HelpSection = {
  ...targetsSection([]),
  rows: [
    ['NODE, @TAG', 'one node, or all nodes with this tag'],
    ['SERVICE', 'all nodes on which the service runs, or those given with --node'],
  ],
};

/** Returns the command for the first argument of `plasmatop run`. Throws a `Refusal` if that cannot be one. */
const typedCommand = (line: string, { flags: { rolling } }: ActionContext): CustomCommand => {
  if (line.trim() === '') throw refusal('run needs a command', "Example: plasmatop run 'df -h' node01");
  if (line.length > TYPED_LINE_MAX)
    throw refusal(
      `a command may have at most ${TYPED_LINE_MAX} characters`,
      'Put it into a script on the nodes.',
    );
  return (rolling ? patchCommand : adHocCommand)(line);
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
  run: defineCommand({
    ...commonSpec,
    args: { ...nodeArguments, usage: 'COMMAND NODE…', first: text('COMMAND') },
    sections: [
      NODES_SECTION,
      {
        title: 'How it runs',
        rows: [
          [
            '--rolling',
            'a patch: drain a node, run COMMAND, reboot or restart what needs it, verify, undrain',
          ],
          ['--all-at-once, or one node', 'only COMMAND, with nothing before or after it'],
        ],
        after: 'COMMAND is one argument, so quote it. It runs in sh as the ssh account, and gets no input.',
      },
    ],
    examples: [
      ['plasmatop run uname chainfire --all-at-once --yes', 'on all nodes of a service'],
      [
        "plasmatop run 'sudo apt-get -y upgrade' node01 node02 --rolling --dry-run",
        'show the plan of a patch',
      ],
    ],
    run: async (context) => {
      const [line = '', ...targets] = context.args;
      return runAction({ verb: 'run', customCommand: typedCommand(line, context) }, targets, context);
    },
  }),
  reboot: defineCommand({
    ...commonSpec,
    args: nodeArguments,
    sections: [NODES_SECTION],
    examples: [
      ['plasmatop reboot node02 --dry-run', 'show what the reboot would interrupt'],
      ['plasmatop reboot chainfire --rolling --dry-run', 'show the order for all nodes of a service'],
    ],
    run: (context) => runAction({ verb: 'run', customCommand: REBOOT }, context.args, context),
  }),
  drain: verbCommand(
    'drain',
    [],
    [['plasmatop drain node02 --dry-run', 'show which servers would leave their load balancers']],
  ),
  undrain: verbCommand(
    'undrain',
    [],
    [['plasmatop undrain node02 --yes', 'put them back, once they pass their checks']],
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
      return runAction({ verb }, targets, context);
    },
  }),
};
