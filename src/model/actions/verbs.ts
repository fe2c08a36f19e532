/** Defines each verb: its systemctl commands, its targets, its effects and its words. */
import type { AccountSystemd } from '../observation.ts';
import { systemdName } from '../topology/service-units.ts';
import type { UnitName } from '../topology.ts';

export type VerbSpec = {
  readonly targets: readonly ('instance' | 'step' | 'node')[];
  /** What the verb acts on when its target is a whole node. `units`: services and first-boot steps. */
  readonly onNode: 'services' | 'units' | 'boot-target';
  /** The state of a unit in which the verb applies; absent if that is not decided by one state. */
  readonly fits?:
    | 'down'
    | 'up'
    | 'failed'
    | 'reloadable'
    | 'known'
    | 'enabled'
    | 'disabled'
    | 'alive'
    | 'frozen';
  /** The systemctl command, without its units. */
  readonly systemctl: readonly string[];
  /** Begins the title of an action: "Restart" chainfire on node02. */
  readonly title: string;
  /** "alice has been restarting …" */
  readonly doing: string;
  /** "alice restarted …" */
  readonly did: string;
  /** "found: run again 3 s after the command"; absent if `did` says it. */
  readonly done?: string;
  /** How the end of the action is found: see act/outcome/track.ts. */
  readonly tracking:
    | 'start'
    | 'rerun'
    | 'bring-up'
    | 'stop'
    | 'reset'
    | 'cancel'
    | 'reload'
    | 'kill'
    | 'setting'
    | 'own';
  /** The command names the systemd jobs of the units, by id, in place of the units. */
  readonly namesJobs?: true;
  /** The command is about systemd itself. The units only show whether it has worked. */
  readonly namesNothing?: true;
  /** sudo is not asked about it in advance, because it logs each question. A try shows the right. */
  readonly isUnasked?: true;
  /** It interrupts nothing, but may break the service: several targets always take turns. */
  readonly rolls?: true;
  /** Units that require the named ones go down with them. */
  readonly takesAlong?: true;
  /** Units that the named ones require or want are started as well if they are down. */
  readonly pullsIn?: true;
  /** The units do not answer and have no vote, during the action or from then on. */
  readonly interrupts?: true;
  /** The units stay down: nothing starts them again. */
  readonly leavesDown?: true;
  /** The action starts its units, and ends only when they are healthy and stay so. */
  readonly needsHealth?: true;
  /** What its command does, for `--help`. */
  readonly summary: string;
  /** Command lines for `--help`, and what each is for. A test runs them against the demo. */
  readonly examples: readonly (readonly [line: string, why: string])[];
};

/**
 * Rerun and bring-up only hand their job to systemd (`--no-block`). While a node boots, the job may wait for minutes; a
 * command that waits with it would be lost with the connection, and the result shows in the unit anyway.
 */
const specs = {
  restart: {
    targets: ['instance', 'node'],
    onNode: 'services',
    systemctl: ['restart'],
    title: 'Restart',
    doing: 'restarting',
    did: 'restarted',
    tracking: 'start',
    takesAlong: true,
    interrupts: true,
    needsHealth: true,
    summary: 'restart a service or node and watch it recover',
    examples: [
      ['plasmatop restart chainfire@node02 --dry-run', 'show what would run, and its effects'],
      ['plasmatop restart chainfire --rolling --reason "new certificate"', 'one node after the other'],
      [
        `plasmatop restart iam@node02 -y --json | jq -r 'select(.kind == "end").words'`,
        'from a script: no questions, prints the result',
      ],
    ],
  },
  start: {
    targets: ['instance', 'step', 'node'],
    onNode: 'services',
    fits: 'down',
    systemctl: ['start'],
    title: 'Start',
    doing: 'starting',
    did: 'started',
    tracking: 'start',
    pullsIn: true,
    needsHealth: true,
    summary: 'start a service or node and watch it',
    examples: [
      ['plasmatop start iam@node02', 'one service on one node'],
      ['plasmatop start node02 --yes --timeout 5m', 'all services of a node; watch for up to five minutes'],
    ],
  },
  /** The unit does not come back by itself. */
  stop: {
    targets: ['instance', 'node'],
    onNode: 'services',
    fits: 'up',
    systemctl: ['stop'],
    title: 'Stop',
    doing: 'stopping',
    did: 'stopped',
    tracking: 'stop',
    takesAlong: true,
    interrupts: true,
    leavesDown: true,
    summary: 'stop a service or node; it stays stopped',
    examples: [
      ['plasmatop stop fiberlb@node02 --dry-run', 'show what would stop with it'],
      ['plasmatop stop chainfire@node02 --confirm chainfire', 'a stop that costs a vote, without a question'],
    ],
  },
  'reset-failed': {
    targets: ['instance', 'step', 'node'],
    onNode: 'units',
    fits: 'failed',
    systemctl: ['reset-failed'],
    title: 'Clear the failed state of',
    doing: 'resetting',
    did: 'reset',
    done: 'failed state cleared',
    tracking: 'reset',
    summary: 'clear the failed state of a service or step',
    examples: [
      ['plasmatop reset-failed flaredb-cluster-join@node03', 'one first-boot step'],
      ['plasmatop reset-failed node03 --yes', 'everything that has failed on a node'],
    ],
  },
  reload: {
    targets: ['instance'],
    onNode: 'services',
    fits: 'reloadable',
    systemctl: ['reload'],
    title: 'Reload',
    doing: 'reloading',
    did: 'reloaded',
    tracking: 'reload',
    rolls: true,
    isUnasked: true,
    summary: 'let a service read its configuration again',
    examples: [
      ['plasmatop reload fiberlb --dry-run', 'show the order: one node at a time, until one fails'],
      ['plasmatop reload fiberlb@node02 --yes', 'on one node, without a question'],
    ],
  },
  'daemon-reload': {
    targets: ['instance', 'node'],
    onNode: 'units',
    fits: 'known',
    systemctl: ['daemon-reload'],
    title: 'Daemon-reload for',
    doing: 'reading the unit files of',
    did: 'read the unit files of',
    tracking: 'setting',
    namesNothing: true,
    isUnasked: true,
    summary: 'let systemd read its unit files again',
    examples: [
      ['plasmatop daemon-reload node02 --yes', 'on one node'],
      ['plasmatop daemon-reload iam --dry-run', 'on all nodes of a service'],
    ],
  },
  enable: {
    targets: ['instance'],
    onNode: 'services',
    fits: 'disabled',
    systemctl: ['enable'],
    title: 'Enable',
    doing: 'enabling',
    did: 'enabled',
    tracking: 'setting',
    isUnasked: true,
    summary: 'let a service start at boot',
    examples: [
      ['plasmatop enable iam@node02 --dry-run', 'show what would run; it does not start the service'],
    ],
  },
  disable: {
    targets: ['instance'],
    onNode: 'services',
    fits: 'enabled',
    systemctl: ['disable'],
    title: 'Disable',
    doing: 'disabling',
    did: 'disabled',
    tracking: 'setting',
    isUnasked: true,
    summary: 'keep a service from starting at boot',
    examples: [
      ['plasmatop disable iam@node02 --dry-run', 'show what would run; it does not stop the service'],
    ],
  },
  /** Only `Restart=` brings the unit back, so the guard assumes that it stays down. */
  kill: {
    targets: ['instance'],
    onNode: 'services',
    fits: 'alive',
    systemctl: ['kill', '-s', 'KILL'],
    title: 'Kill',
    doing: 'killing',
    did: 'killed',
    tracking: 'kill',
    takesAlong: true,
    interrupts: true,
    leavesDown: true,
    isUnasked: true,
    summary: 'end all processes of a service with SIGKILL',
    examples: [['plasmatop kill fiberlb@node02 --dry-run', 'show what it would cost']],
  },
  thaw: {
    targets: ['instance'],
    onNode: 'services',
    fits: 'frozen',
    systemctl: ['thaw'],
    title: 'Thaw',
    doing: 'thawing',
    did: 'thawed',
    tracking: 'setting',
    isUnasked: true,
    summary: 'let a frozen or suspended service go on',
    examples: [['plasmatop thaw iam@node02 --yes', 'without a question']],
  },
  /** Restarts what failed, after resetting its failed state. */
  rerun: {
    targets: ['instance', 'step'],
    onNode: 'boot-target',
    systemctl: ['restart', '--no-block'],
    title: 'Rerun',
    doing: 'rerunning',
    did: 'reran',
    done: 'run again',
    tracking: 'rerun',
    takesAlong: true,
    interrupts: true,
    needsHealth: true,
    summary: 'run a failed first-boot step or service again',
    examples: [
      ['plasmatop rerun flaredb-cluster-join@node03', 'shows both commands and asks'],
      ['plasmatop rerun flaredb-cluster-join@node03 --yes --timeout 5m', 'from a script'],
    ],
  },
  /** One of the operator's own commands, which the request carries. It may do anything, so it counts as a restart. */
  run: {
    targets: ['instance', 'node'],
    onNode: 'services',
    systemctl: [],
    title: 'Run a command for',
    doing: 'running a command for',
    did: 'ran a command for',
    tracking: 'own',
    takesAlong: true,
    interrupts: true,
    needsHealth: true,
    summary: '',
    examples: [],
  },
  /** Starts everything on a node that is down and should run. */
  'bring-up': {
    targets: ['node'],
    onNode: 'boot-target',
    systemctl: ['start', '--no-block'],
    title: 'Bring up',
    doing: 'bringing up',
    did: 'brought up',
    tracking: 'bring-up',
    needsHealth: true,
    summary: 'start all services that should run on a node',
    examples: [
      ['plasmatop bring-up node02 --dry-run', 'show which units would start'],
      ['plasmatop bring-up node02 --yes', 'start them and watch until they are up'],
    ],
  },
  /** Removes a unit's job from systemd's queue. What already runs for it goes on. */
  cancel: {
    targets: ['instance', 'step'],
    onNode: 'units',
    systemctl: ['cancel'],
    title: 'Cancel the systemd job of',
    doing: 'cancelling the job of',
    did: 'cancelled the job of',
    done: 'job cancelled',
    tracking: 'cancel',
    namesJobs: true,
    summary: 'cancel the systemd job of a service or step',
    examples: [
      ['plasmatop cancel cluster-health-check@node02 --dry-run', 'show the job, and what waits behind it'],
      ['plasmatop cancel cluster-health-check@node02 --yes', 'without a question'],
    ],
  },
} as const satisfies Readonly<Record<string, VerbSpec>>;

/** What `thaw` runs for a process that a signal has stopped: `systemctl thaw` only thaws the control group. */
export const RESUME: VerbSpec = { ...specs.thaw, systemctl: ['kill', '-s', 'CONT'] };

export type Verb = keyof typeof specs;

export const verbs: Readonly<Record<Verb, VerbSpec>> = specs;

export const isVerb = (word: string): word is Verb => Object.hasOwn(verbs, word);

/** With the verb of own commands, for what is recorded. */
export const ALL_VERBS: readonly Verb[] = Object.keys(verbs).filter(isVerb);

/** The verbs of systemctl. Each has a key, a command and a rule for sudo. */
export const VERBS: readonly Exclude<Verb, 'run'>[] = ALL_VERBS.filter((verb) => verb !== 'run');

/** Several targets can take turns, each when the one before is healthy. */
export const canRoll = (verb: Verb): boolean => {
  const { rolls, interrupts, leavesDown } = verbs[verb];
  return rolls === true || (interrupts === true && !leavesDown);
};

/** The command returns before systemd has finished the job. */
export const isHandedOver = (verb: Verb): boolean => verbs[verb].systemctl.includes('--no-block');

/**
 * `silent`: sudo never asks, and fails at once when the right is missing. `asks`: sudo reads a password from its input.
 */
export type SudoMode = 'none' | 'silent' | 'asks';

const LEAD: Readonly<Record<SudoMode, readonly string[]>> = {
  none: [],
  silent: ['sudo', '-n'],
  asks: ['sudo', '-S', '--prompt='],
};

type Named = {
  /** Units, or the ids of their jobs. */
  readonly names: readonly string[];
  /** The units whose start limit is cleared first, one group for each command. */
  readonly cleared: readonly (readonly UnitName[])[];
  readonly sudo: SudoMode;
  /** Present for units of the account's own systemd, which needs no sudo. */
  readonly account?: AccountSystemd;
};

/** The words that reach the systemd of these units. */
const leadOf = ({ sudo, account }: Pick<Named, 'sudo' | 'account'>): readonly string[] => {
  if (account === undefined) return [...LEAD[sudo], 'systemctl'];
  const { runtimeDir } = account;
  return [
    ...(runtimeDir === undefined ? [] : ['env', `XDG_RUNTIME_DIR=${runtimeDir}`]),
    ...['systemctl', '--user'],
  ];
};

/**
 * The commands to run on the node. One systemctl call names all units, so that systemd orders them.
 *
 * systemd counts every start towards the start limit, also those by hand. Beyond it, a restart stops a healthy unit and
 * systemd refuses to start it again. The count cannot be read, so `reset-failed` always clears it first.
 */
export const verbCommands = (
  { systemctl, namesNothing }: VerbSpec,
  { names, cleared, ...to }: Named,
): readonly (readonly string[])[] => {
  // `systemctl cancel` without an id would cancel every job of the node.
  if (names.length === 0) return [];
  const lead = leadOf(to);
  if (namesNothing) return [[...lead, ...systemctl]];
  return [
    ...cleared.map((group) => [...lead, 'reset-failed', '--', ...group.map(systemdName)]),
    [...lead, ...systemctl, '--', ...names.map(systemdName)],
  ];
};
