/** Defines what a flag is, the types of its value, and the flags that several commands share. */
import { suggestName } from '../../config/topology/names.ts';
import { localZone } from '../../lib/clock.ts';
import { parseDuration } from '../../model/text/clock-time.ts';
import { type PastTime, parsePastTime } from '../../model/text/past-time.ts';
import { MAIN_VIEWS } from '../../state/main-views.ts';

/** One row of a two-column table in the help. */
export type Row = readonly [term: string, description: string];

/** The words that the shell completes: the configuration's nodes or targets, the named clusters, or fixed words. */
type Completions = 'nodes' | 'targets' | 'clusters' | readonly string[];

/** How a flag's value, or an argument, is read. */
export type ValueType<Value> = {
  /** The name of the value in the help, such as FILE or N. */
  readonly placeholder: string;
  readonly read: (input: string) => Value | InvalidValue;
  readonly completions?: Completions;
  /** The value may begin with a minus sign and a digit, which otherwise looks like a flag. */
  readonly negative?: true;
};

/** The result of `ValueType.read` for invalid input. */
export class InvalidValue {
  /** Completes the error message "--timeout soon is not …", for example with "a duration". */
  readonly what: string;
  readonly remedy: string;

  constructor(what: string, remedy: string) {
    this.what = what;
    this.remedy = remedy;
  }
}

export type Flag = {
  /** Absent for a switch. */
  readonly type?: ValueType<unknown>;
  readonly short?: string;
  /** The flag may be given several times. */
  readonly many?: true;
  readonly help: string;
};

export type Flags = Readonly<Record<string, Flag>>;

/** The parsed values of the flags on the command line. A switch is a boolean, and a repeatable flag is a list. */
export type FlagValues<Definitions extends Flags> = {
  readonly [Name in keyof Definitions]?: Definitions[Name] extends { readonly type: ValueType<infer Value> }
    ? Definitions[Name] extends { readonly many: true }
      ? readonly Value[]
      : Value
    : boolean;
};

/** Any text. Names are checked against the configuration, once it is read: see targets.ts. */
export const text = (placeholder: string, completions?: Completions): ValueType<string> => ({
  placeholder,
  read: (input) => input,
  completions,
});

export const file = text('FILE');

export const directory = text('DIR');

export const target = text('TARGET', 'targets');

/** A value from a fixed list. `typeName` names the type in error messages: "a view". */
export const choice = <Choice extends string>(
  placeholder: string,
  typeName: string,
  choices: readonly Choice[],
): ValueType<Choice> => ({
  placeholder,
  read: (input) =>
    choices.find((candidate) => candidate === input) ??
    new InvalidValue(typeName, suggestName(input, choices)),
  completions: choices,
});

export const wholeNumber = (min: number, max: number): ValueType<number> => ({
  placeholder: 'N',
  read: (input) =>
    /^-?\d+$/u.test(input) && Number(input) >= min && Number(input) <= max
      ? Number(input)
      : new InvalidValue(`a number from ${min} to ${max}`, 'Write a whole number.'),
  negative: min < 0 || undefined,
});

const MAX_DURATION_MS = 7 * 24 * 3_600_000;

/** A duration such as `90s` or `1h30m`, parsed to ms. The maximum is one week. */
export const duration: ValueType<number> = {
  placeholder: '10m',
  read: (input) => {
    const ms = input === '0' ? 0 : parseDuration(input);
    return ms !== undefined && ms <= MAX_DURATION_MS
      ? ms
      : new InvalidValue('a duration', 'Write it like 90s, 10m or 1h30m, at most 7d.');
  },
};

/** A past time such as `2h` or `today`, parsed to a function of the current time. Both are ms since the epoch. */
export const time: ValueType<PastTime> = {
  placeholder: 'WHEN',
  read: (input) =>
    parsePastTime(input, localZone) ??
    new InvalidValue('a time', 'Write it like 2h, "1 hour ago", today, 09:41 or "2026-11-23 09:41".'),
  negative: true,
};

/** The section of the help for a command with a flag of the type `time`. */
export const TIME_FORMATS_HELP = {
  title: 'Times, as for journalctl',
  rows: [
    ['2h, -1h30m, "3 days ago"', 'that long ago'],
    ['now, today, yesterday', 'this moment, or the start of that day'],
    ['09:30', 'that time today, or yesterday if it is still to come'],
    ['2026-11-23 [09:30[:15]]', 'local time, unless UTC, Z or an offset such as +01:00 follows'],
    ['@1795426200', 'seconds since 1970'],
  ],
} as const;

const MAX_SPEED = 1000;

/** How many times faster than real time. */
export const speed: ValueType<number> = {
  placeholder: 'X',
  read: (input) =>
    /^\d+(?:\.\d+)?$/u.test(input) && Number(input) > 0 && Number(input) <= MAX_SPEED
      ? Number(input)
      : new InvalidValue('a speed', `Write a number above 0, at most ${MAX_SPEED}, as in --speed 2.`),
};

/** Flags of every command. */
export const globalFlags = {
  config: {
    type: text('FILE', 'clusters'),
    short: 'c',
    help: 'configuration file, or NAME for NAME.yaml (default: the first plasmatop.yaml found)',
  },
  topology: { type: file, help: 'topology file (default: as configured, or found on the nodes)' },
  'read-only': { help: 'refuse every action on the cluster' },
  'no-color': { help: 'no colours; NO_COLOR does the same' },
  ascii: { help: 'use ASCII characters only' },
  'debug-log': { type: file, help: 'write what plasmatop itself does to FILE, for a bug report' },
  help: { short: 'h', help: 'show this help' },
  version: { short: 'V', help: 'show the version' },
} as const satisfies Flags;

/** The flags of `globalFlags` that mean nothing to a command without a cluster. */
export const CLUSTER_ONLY_FLAGS = ['config', 'topology', 'read-only', 'no-color', 'ascii'] as const;

/** Flags of the commands that open the console. */
export const consoleFlags = {
  'screen-reader': { help: 'print sentences for a screen reader instead of a screen' },
  view: {
    type: choice('VIEW', 'a view', MAIN_VIEWS),
    help: `open this view first: ${MAIN_VIEWS.join(', ')}`,
  },
} as const satisfies Flags;

/** Flags of the commands that contact nodes. */
export const nodes = {
  nodes: {
    type: text('a,b,c', 'nodes'),
    help: 'these nodes: name, address, ops@name, node[01-50] or @TAG',
  },
  inventory: { type: file, short: 'i', help: 'the hosts of this Ansible inventory; its groups are tags' },
  insecure: { help: 'do not verify TLS certificates; the screen warns about it' },
} as const satisfies Flags;

/** Arguments that mean the same as `--nodes`. */
export const nodeArguments = { usage: '[NODE…]', type: text('NODE', 'nodes'), many: true } as const;

/** The flag --node, which limits the targets to some nodes. */
export const nodeFilterFlag = {
  node: {
    type: text('NAME', 'nodes'),
    many: true,
    help: 'only on this node, or on nodes with a tag: @TAG; can be repeated',
  },
} as const satisfies Flags;

export const json = { json: { help: 'print JSON' } } as const satisfies Flags;

export const jsonLines = { json: { help: 'print one JSON object per line' } } as const satisfies Flags;

export type SharedFlags = typeof globalFlags & typeof consoleFlags & typeof nodes & typeof json;
