/**
 * Defines each verb: its systemctl command, its targets, its effects and its names. Its end condition is in
 * act/outcome/goals.ts, whose table the compiler checks against this one.
 */

import { containerName, DOCKER_ARGV, isContainer } from '../containers.ts';
import type { AccountSystemd } from '../observation.ts';
import type { UnitChange } from '../planned-change.ts';
import type { SshLineSettings, SshRoute } from '../text/shell-quote.ts';
import { remoteSequence, shellQuote, sshCommandLine } from '../text/shell-quote.ts';
import { systemdName } from '../topology/service-units.ts';
import type { UnitName } from '../topology.ts';

export type VerbSpec = {
  readonly targets: readonly ('instance' | 'step' | 'node')[];
  /** The units that the verb acts on when its target is a whole node. `units` means services and first-boot steps. */
  readonly onNode: 'services' | 'units' | 'boot-target';
  /** The state of a unit in which the verb applies; absent if that is not decided by one state. */
  readonly requiredState?:
    | 'down'
    | 'up'
    | 'failed'
    | 'reloadable'
    | 'known'
    | 'alive'
    | 'frozen'
    | 'disabled';
  /** What happens to the units that the command names. The safety checks see this, and not the verb. */
  readonly change: UnitChange['kind'];
  /** The systemctl command, without its units. */
  readonly systemctl: readonly string[];
  /** The command of Docker that does the same to a container; absent if there is none. */
  readonly docker?: readonly string[];
  /** Begins the title of an action: "Restart" chainfire on node02. */
  readonly title: string;
  /** "alice has been restarting …" */
  readonly progressive: string;
  /** "alice restarted …" */
  readonly pastTense: string;
  /** The command names no unit, because it acts on systemd itself. The units only show whether it has worked. */
  readonly takesNoUnits?: true;
  /** Nothing is sent to systemd: the commands go to the load balancers in front of the units. */
  readonly actsOnBalancer?: true;
  /** The sudo right is not checked in advance, because sudo logs each `sudo -l`. The command is simply tried. */
  readonly skipsRightsCheck?: true;
  /** The verb interrupts nothing, but may break the service, so several targets always run one after the other. */
  readonly isAlwaysRolling?: true;
  /** Units that require the named ones go down with them. */
  readonly propagatesTo?: true;
  /** Units that the named ones require or want are started as well if they are down. */
  readonly pullsIn?: true;
  /** The units do not answer and have no vote, during the action or from then on. */
  readonly interrupts?: true;
  /** The units stay down: nothing starts them again. */
  readonly leavesDown?: true;
  /** The action starts its units, and ends only when they are healthy and stay so. */
  readonly needsHealth?: true;
};

/**
 * Rerun and bring-up only hand their job to systemd (`--no-block`). While a node boots, the job may wait for minutes; a
 * command that waits with it would be lost with the connection, and the result shows in the unit anyway.
 */
const specs = {
  restart: {
    targets: ['instance', 'node'],
    onNode: 'services',
    change: 'restart',
    systemctl: ['restart'],
    docker: ['restart'],
    title: 'Restart',
    progressive: 'restarting',
    pastTense: 'restarted',
    propagatesTo: true,
    interrupts: true,
    needsHealth: true,
  },
  start: {
    targets: ['instance', 'step', 'node'],
    onNode: 'services',
    requiredState: 'down',
    change: 'start',
    systemctl: ['start'],
    docker: ['start'],
    title: 'Start',
    progressive: 'starting',
    pastTense: 'started',
    pullsIn: true,
    needsHealth: true,
  },
  /** The unit does not come back by itself. */
  stop: {
    targets: ['instance', 'node'],
    onNode: 'services',
    requiredState: 'up',
    change: 'stop',
    systemctl: ['stop'],
    docker: ['stop'],
    title: 'Stop',
    progressive: 'stopping',
    pastTense: 'stopped',
    propagatesTo: true,
    interrupts: true,
    leavesDown: true,
  },
  'reset-failed': {
    targets: ['instance', 'step', 'node'],
    onNode: 'units',
    requiredState: 'failed',
    change: 'reset-failed',
    systemctl: ['reset-failed'],
    title: 'Clear the failed state of',
    progressive: 'clearing the failed state of',
    pastTense: 'cleared the failed state of',
  },
  reload: {
    targets: ['instance'],
    onNode: 'services',
    requiredState: 'reloadable',
    change: 'reload',
    systemctl: ['reload'],
    title: 'Reload',
    progressive: 'reloading',
    pastTense: 'reloaded',
    isAlwaysRolling: true,
    skipsRightsCheck: true,
  },
  'daemon-reload': {
    targets: ['instance', 'node'],
    onNode: 'units',
    requiredState: 'known',
    change: 'daemon-reload',
    systemctl: ['daemon-reload'],
    title: 'Daemon-reload for',
    progressive: 'reading the unit files of',
    pastTense: 'read the unit files of',
    takesNoUnits: true,
    skipsRightsCheck: true,
  },
  /** Only `Restart=` brings the unit back, so the guard assumes that it stays down. */
  kill: {
    targets: ['instance'],
    onNode: 'services',
    requiredState: 'alive',
    change: 'kill',
    systemctl: ['kill', '-s', 'KILL'],
    docker: ['kill'],
    title: 'Kill',
    progressive: 'killing',
    pastTense: 'killed',
    propagatesTo: true,
    interrupts: true,
    leavesDown: true,
    skipsRightsCheck: true,
  },
  thaw: {
    targets: ['instance'],
    onNode: 'services',
    requiredState: 'frozen',
    change: 'thaw',
    systemctl: ['thaw'],
    docker: ['unpause'],
    title: 'Thaw',
    progressive: 'thawing',
    pastTense: 'thawed',
    skipsRightsCheck: true,
  },
  enable: {
    targets: ['instance'],
    onNode: 'services',
    requiredState: 'disabled',
    change: 'enable',
    systemctl: ['enable'],
    title: 'Enable',
    progressive: 'enabling',
    pastTense: 'enabled',
    skipsRightsCheck: true,
  },
  /** Takes the target out of its load balancers until an undrain. */
  drain: {
    targets: ['instance', 'node'],
    onNode: 'services',
    change: 'drain',
    systemctl: [],
    title: 'Drain',
    progressive: 'draining',
    pastTense: 'drained',
    actsOnBalancer: true,
  },
  /** Puts back a server that an earlier action has left drained. */
  undrain: {
    targets: ['instance', 'node'],
    onNode: 'services',
    change: 'undrain',
    systemctl: [],
    title: 'Undrain',
    progressive: 'undraining',
    pastTense: 'undrained',
    actsOnBalancer: true,
  },
  /** Restarts a failed or one-shot unit, after resetting its failed state. */
  rerun: {
    targets: ['instance', 'step'],
    onNode: 'boot-target',
    change: 'restart',
    systemctl: ['restart', '--no-block'],
    docker: ['restart'],
    title: 'Rerun',
    progressive: 'rerunning',
    pastTense: 'reran',
    propagatesTo: true,
    interrupts: true,
    needsHealth: true,
  },
  /** Runs the user-defined command in the request. The command may do anything, so it is treated like a restart. */
  run: {
    targets: ['instance', 'node'],
    onNode: 'services',
    change: 'restart',
    systemctl: [],
    title: 'Run a command for',
    progressive: 'running a command for',
    pastTense: 'ran a command for',
    propagatesTo: true,
    interrupts: true,
    needsHealth: true,
  },
  /** Starts everything on a node that is down and should run. */
  'bring-up': {
    targets: ['node'],
    onNode: 'boot-target',
    change: 'start',
    systemctl: ['start', '--no-block'],
    title: 'Bring up',
    progressive: 'bringing up',
    pastTense: 'brought up',
    needsHealth: true,
  },
} as const satisfies Readonly<Record<string, VerbSpec>>;

/** The variant of `thaw` for a process that a signal has stopped: `systemctl thaw` only thaws the control group. */
export const RESUME: VerbSpec = {
  ...specs.thaw,
  systemctl: ['kill', '-s', 'CONT'],
  docker: ['kill', '-s', 'CONT'],
};

export type Verb = keyof typeof specs;

export const verbs: Readonly<Record<Verb, VerbSpec>> = specs;

export const isVerb = (name: string): name is Verb => Object.hasOwn(verbs, name);

/** All verbs including `run`, `drain` and `undrain`, for the schemas of recordings. */
export const ALL_VERBS: readonly Verb[] = Object.keys(verbs).filter(isVerb);

/** The verbs of systemctl. Each has an entry in the palette and a rule for sudo. */
export const VERBS: readonly Exclude<Verb, 'run' | 'drain' | 'undrain'>[] = ALL_VERBS.filter(
  (verb) => verb !== 'run' && verb !== 'drain' && verb !== 'undrain',
);

/** The verbs of the command `plasmatop systemctl`. A reload also has a command of its own. */
export const SYSTEMCTL_VERBS = [
  'reload',
  'daemon-reload',
  'enable',
  'kill',
  'thaw',
  'reset-failed',
] as const satisfies readonly Verb[];

/** The plasmatop command for a verb: "plasmatop restart" for a rerun, "plasmatop systemctl kill". */
export const commandFor = (verb: Verb): string => {
  if (verb !== 'reload' && SYSTEMCTL_VERBS.some((sharedVerb) => sharedVerb === verb))
    return `plasmatop systemctl ${verb}`;
  if (verb === 'rerun') return 'plasmatop restart';
  if (verb === 'bring-up') return 'plasmatop start';
  return `plasmatop ${verb}`;
};

/** The kinds of targets that the verb takes on the command line, where the restart of a step is its rerun. */
export const commandTargets = (verb: Verb): VerbSpec['targets'] =>
  verb === 'restart' ? ['instance', 'step', 'node'] : verbs[verb].targets;

/** Whether the verb can roll over several targets, each starting when the one before is healthy. */
export const canRoll = (verb: Verb): boolean => {
  const { isAlwaysRolling, interrupts, leavesDown } = verbs[verb];
  return isAlwaysRolling === true || (interrupts === true && !leavesDown);
};

/** Whether the command returns before systemd has finished the job. */
export const isNonBlockingVerb = (verb: Verb): boolean => verbs[verb].systemctl.includes('--no-block');

/** `silent`: sudo never prompts, and fails at once without the right. `asks`: sudo reads a password from stdin. */
export type SudoMode = 'none' | 'silent' | 'asks';

export const SUDO_ARGV: Readonly<Record<SudoMode, readonly string[]>> = {
  none: [],
  silent: ['sudo', '-n'],
  asks: ['sudo', '-S', '--prompt='],
};

/**
 * Returns the command line with which an operator can run `commands` (each an unquoted argv) on the node by hand. A
 * sudo that would read its password from stdin prompts on a terminal instead, which hides the password.
 */
export const manualCommandLine = (
  node: SshRoute,
  commands: readonly (readonly string[])[],
  ssh?: SshLineSettings,
): string => {
  const readsPassword = (command: readonly string[]): boolean =>
    SUDO_ARGV.asks.every((word, index) => command[index] === word);
  const typedCommands = commands.map((command) =>
    readsPassword(command) ? ['sudo', ...command.slice(SUDO_ARGV.asks.length)] : command,
  );
  const settings = { ...ssh, hasTerminal: commands.some(readsPassword) };
  return commands.length === 1
    ? sshCommandLine(node, typedCommands.flat(), settings)
    : `${sshCommandLine(node, [], settings)}${shellQuote(remoteSequence(typedCommands))}`;
};

type CommandScope = {
  readonly names: readonly UnitName[];
  /** The units whose start limit is cleared first, one group for each command. */
  readonly resetGroups: readonly (readonly UnitName[])[];
  /** Further units that get the verb first, each in a command of its own. */
  readonly separately?: readonly UnitName[];
  /** systemd must read the changed unit files first. */
  readonly needsDaemonReload?: boolean;
  readonly sudo: SudoMode;
  /** Present for units of the account's own systemd, which needs no sudo. */
  readonly account?: AccountSystemd;
};

/** Returns the argv up to the verb, which addresses either the system's or the account's systemd. */
export const systemctlPrefix = ({
  sudo,
  account,
}: Pick<CommandScope, 'sudo' | 'account'>): readonly string[] => {
  if (account === undefined) return [...SUDO_ARGV[sudo], 'systemctl'];
  const { runtimeDir } = account;
  const env = runtimeDir === undefined ? [] : ['env', `XDG_RUNTIME_DIR=${runtimeDir}`];
  return [...env, 'systemctl', '--user'];
};

/**
 * The commands to run on the node. One systemctl call names all units, so that systemd orders them.
 *
 * systemd counts every start towards the start limit, also manual ones. Beyond it, a restart stops a healthy unit and
 * systemd refuses to start it again. The count cannot be read, so `reset-failed` always clears it first.
 */
export const verbCommands = (spec: VerbSpec, scope: CommandScope): readonly (readonly string[])[] => {
  const allNames = [...(scope.separately ?? []), ...scope.names];
  const containers = allNames.filter(isContainer);
  const units = allNames.filter((name) => !isContainer(name));
  const separateCount = !scope.separately?.length ? 0 : units.length - 1;
  const systemctlLines = systemctlCommands(spec, {
    ...scope,
    separately: units.slice(0, separateCount),
    names: units.slice(separateCount),
  });
  return spec.docker === undefined || spec.systemctl.length === 0 || containers.length === 0
    ? systemctlLines
    : [...systemctlLines, [...DOCKER_ARGV, ...spec.docker, '--', ...containers.map(containerName)]];
};

const systemctlCommands = (
  { systemctl, takesNoUnits }: VerbSpec,
  { names, resetGroups, separately = [], needsDaemonReload, ...access }: CommandScope,
): readonly (readonly string[])[] => {
  // `systemctl reset-failed` without a unit would reset every unit of the node.
  if (names.length === 0 || systemctl.length === 0) return [];
  const prefix = systemctlPrefix(access);
  if (takesNoUnits) return [[...prefix, ...systemctl]];
  return [
    ...(needsDaemonReload ? [[...prefix, 'daemon-reload']] : []),
    ...resetGroups.map((group) => [...prefix, 'reset-failed', '--', ...group.map(systemdName)]),
    ...separately.map((unit) => [...prefix, ...systemctl, '--', systemdName(unit)]),
    [...prefix, ...systemctl, '--', ...names.map(systemdName)],
  ];
};

export const ACTION_OUTCOMES = [
  'succeeded',
  'unverified',
  'failed',
  'not-healthy',
  'timeout',
  'refused',
  'cancelled',
  'unknown',
] as const;

/** The verbs that start the units of their target. */
export const STARTING_VERBS: readonly string[] = ['start', 'restart', 'rerun', 'bring-up'];

/** Whether the action ran without visible harm, so that a rollout continues. `unverified`: no effect was proved. */
export const isGoodOutcome = (outcome?: string): boolean =>
  outcome === 'succeeded' || outcome === 'unverified';
