/**
 * Defines each verb: its systemctl command, its targets, its effects and its names. Its end condition is in
 * act/outcome/goals.ts, whose table the compiler checks against this one.
 */
import type { AccountSystemd } from '../observation.ts';
import { systemdName } from '../topology/service-units.ts';
import type { UnitName } from '../topology.ts';

export type VerbSpec = {
  readonly targets: readonly ('instance' | 'step' | 'node')[];
  /** What the verb acts on when its target is a whole node. `units`: services and first-boot steps. */
  readonly onNode: 'services' | 'units' | 'boot-target';
  /** The state of a unit in which the verb applies; absent if that is not decided by one state. */
  readonly fits?: 'down' | 'up' | 'failed' | 'reloadable' | 'known' | 'alive' | 'frozen';
  /** The systemctl command, without its units. */
  readonly systemctl: readonly string[];
  /** Begins the title of an action: "Restart" chainfire on node02. */
  readonly title: string;
  /** "alice has been restarting …" */
  readonly doing: string;
  /** "alice restarted …" */
  readonly did: string;
  /** The command is about systemd itself. The units only show whether it has worked. */
  readonly namesNothing?: true;
  /** sudo is not asked about it in advance, because it logs each `sudo -l`. A try shows the right. */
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
    takesAlong: true,
    interrupts: true,
    needsHealth: true,
  },
  start: {
    targets: ['instance', 'step', 'node'],
    onNode: 'services',
    fits: 'down',
    systemctl: ['start'],
    title: 'Start',
    doing: 'starting',
    did: 'started',
    pullsIn: true,
    needsHealth: true,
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
    takesAlong: true,
    interrupts: true,
    leavesDown: true,
  },
  'reset-failed': {
    targets: ['instance', 'step', 'node'],
    onNode: 'units',
    fits: 'failed',
    systemctl: ['reset-failed'],
    title: 'Clear the failed state of',
    doing: 'resetting',
    did: 'reset',
  },
  reload: {
    targets: ['instance'],
    onNode: 'services',
    fits: 'reloadable',
    systemctl: ['reload'],
    title: 'Reload',
    doing: 'reloading',
    did: 'reloaded',
    rolls: true,
    isUnasked: true,
  },
  'daemon-reload': {
    targets: ['instance', 'node'],
    onNode: 'units',
    fits: 'known',
    systemctl: ['daemon-reload'],
    title: 'Daemon-reload for',
    doing: 'reading the unit files of',
    did: 'read the unit files of',
    namesNothing: true,
    isUnasked: true,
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
    takesAlong: true,
    interrupts: true,
    leavesDown: true,
    isUnasked: true,
  },
  thaw: {
    targets: ['instance'],
    onNode: 'services',
    fits: 'frozen',
    systemctl: ['thaw'],
    title: 'Thaw',
    doing: 'thawing',
    did: 'thawed',
    isUnasked: true,
  },
  /** Restarts what failed, after resetting its failed state. */
  rerun: {
    targets: ['instance', 'step'],
    onNode: 'boot-target',
    systemctl: ['restart', '--no-block'],
    title: 'Rerun',
    doing: 'rerunning',
    did: 'reran',
    takesAlong: true,
    interrupts: true,
    needsHealth: true,
  },
  /** One of the operator's own commands, which the request carries. It may do anything, so it counts as a restart. */
  run: {
    targets: ['instance', 'node'],
    onNode: 'services',
    systemctl: [],
    title: 'Run a command for',
    doing: 'running a command for',
    did: 'ran a command for',
    takesAlong: true,
    interrupts: true,
    needsHealth: true,
  },
  /** Starts everything on a node that is down and should run. */
  'bring-up': {
    targets: ['node'],
    onNode: 'boot-target',
    systemctl: ['start', '--no-block'],
    title: 'Bring up',
    doing: 'bringing up',
    did: 'brought up',
    needsHealth: true,
  },
} as const satisfies Readonly<Record<string, VerbSpec>>;

/** What `thaw` runs for a process that a signal has stopped: `systemctl thaw` only thaws the control group. */
export const RESUME: VerbSpec = { ...specs.thaw, systemctl: ['kill', '-s', 'CONT'] };

export type Verb = keyof typeof specs;

export const verbs: Readonly<Record<Verb, VerbSpec>> = specs;

export const isVerb = (word: string): word is Verb => Object.hasOwn(verbs, word);

/** With the verb of own commands, for what is recorded. */
export const ALL_VERBS: readonly Verb[] = Object.keys(verbs).filter(isVerb);

/** The verbs of systemctl. Each has an entry in the palette and a rule for sudo. */
export const VERBS: readonly Exclude<Verb, 'run'>[] = ALL_VERBS.filter((verb) => verb !== 'run');

/** The rarer verbs, which share the command `plasmatop systemctl`. */
export const SYSTEMCTL_VERBS = [
  'reload',
  'daemon-reload',
  'kill',
  'thaw',
  'reset-failed',
] as const satisfies readonly Verb[];

/** The command that does what the verb does: "plasmatop restart" for a rerun, "plasmatop systemctl kill". */
export const commandFor = (verb: Verb): string => {
  if (SYSTEMCTL_VERBS.some((one) => one === verb)) return `plasmatop systemctl ${verb}`;
  return `plasmatop ${verb === 'rerun' ? 'restart' : verb === 'bring-up' ? 'start' : verb}`;
};

/** The kinds of targets that the verb takes on the command line, where the restart of a step is its rerun. */
export const commandTargets = (verb: Verb): VerbSpec['targets'] =>
  verb === 'restart' ? ['instance', 'step', 'node'] : verbs[verb].targets;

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

export const SUDO_WORDS: Readonly<Record<SudoMode, readonly string[]>> = {
  none: [],
  silent: ['sudo', '-n'],
  asks: ['sudo', '-S', '--prompt='],
};

type Named = {
  readonly names: readonly UnitName[];
  /** The units whose start limit is cleared first, one group for each command. */
  readonly cleared: readonly (readonly UnitName[])[];
  readonly sudo: SudoMode;
  /** Present for units of the account's own systemd, which needs no sudo. */
  readonly account?: AccountSystemd;
};

/** The words that reach the systemd of these units. */
const leadOf = ({ sudo, account }: Pick<Named, 'sudo' | 'account'>): readonly string[] => {
  if (account === undefined) return [...SUDO_WORDS[sudo], 'systemctl'];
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
export const verbCommands = (
  { systemctl, namesNothing }: VerbSpec,
  { names, cleared, ...to }: Named,
): readonly (readonly string[])[] => {
  // `systemctl reset-failed` without a unit would reset every unit of the node.
  if (names.length === 0) return [];
  const lead = leadOf(to);
  if (namesNothing) return [[...lead, ...systemctl]];
  return [
    ...cleared.map((group) => [...lead, 'reset-failed', '--', ...group.map(systemdName)]),
    [...lead, ...systemctl, '--', ...names.map(systemdName)],
  ];
};

/** How an action of any verb can end. */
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

/** The action has run and no harm was seen, so a rollout goes on. `unverified`: nothing shows that it had an effect. */
export const endedWell = (outcome?: string): boolean => outcome === 'succeeded' || outcome === 'unverified';
