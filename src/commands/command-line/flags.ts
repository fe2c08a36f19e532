/** Defines what a flag is, and the flags that several commands share. */
import { MAIN_VIEWS } from '../../state/main-views.ts';

/** What the shell completes for an argument or a flag's value. */
export type Offered =
  | 'file'
  | 'node'
  /** A node, or all nodes with a tag: `@TAG`. */
  | 'node-or-tag'
  /** Several nodes or tags, separated by commas. */
  | 'nodes'
  | 'service'
  /** The target of a past action, or a name to confirm: services, steps and nodes, with and without `@NODE`. */
  | 'target'
  /** What has a journal, or what a verb takes: the same as `target`, and also `@TAG` in place of a node. */
  | 'targets'
  /** What can be waited for. */
  | 'goal'
  | 'verb'
  | 'outcome'
  | 'priority'
  | 'scenario';

export type Flag = {
  readonly type: 'boolean' | 'string';
  readonly short?: string;
  /** The placeholder for the value in help: FILE, N. */
  readonly value?: string;
  readonly offers?: Offered | readonly string[];
  /** Its value may be a negative number. */
  readonly negative?: true;
  /** It may be given several times. */
  readonly many?: true;
  readonly help: string;
};

export const everywhere = {
  config: {
    type: 'string',
    short: 'c',
    value: 'FILE',
    offers: 'file',
    help: 'configuration file (default: the first plasmatop.yaml found)',
  },
  topology: {
    type: 'string',
    value: 'FILE',
    offers: 'file',
    help: 'topology file (default: the built-in plasmacloud)',
  },
  'read-only': { type: 'boolean', help: 'refuse every action on the cluster' },
  'no-color': { type: 'boolean', help: 'no colours; NO_COLOR does the same' },
  ascii: { type: 'boolean', help: 'use ASCII characters only' },
  'debug-log': {
    type: 'string',
    value: 'FILE',
    offers: 'file',
    help: 'write what plasmatop itself does to FILE, for a bug report',
  },
  help: { type: 'boolean', short: 'h', help: 'show this help' },
  version: { type: 'boolean', short: 'V', help: 'show the version' },
} as const satisfies Record<string, Flag>;

const screenReader = {
  'screen-reader': { type: 'boolean', help: 'print sentences for a screen reader instead of a screen' },
} as const satisfies Record<string, Flag>;

/** Flags of the commands that open the console. */
export const opening = {
  ...screenReader,
  view: {
    type: 'string',
    value: 'VIEW',
    offers: MAIN_VIEWS,
    help: `open this view first: ${MAIN_VIEWS.join(', ')}`,
  },
} as const satisfies Record<string, Flag>;

/** Flags of the command that plays a recording. */
export const playing = {
  from: { type: 'string', value: '03:00', help: 'begin at this time of day (default: the beginning)' },
  speed: { type: 'string', value: 'X', help: 'speed of time (default 1)' },
  anonymise: {
    type: 'string',
    value: 'DIR',
    offers: 'file',
    help: 'open nothing; write a copy without names, addresses and log lines to DIR, for a bug report',
  },
} as const satisfies Record<string, Flag>;

export const nodes = {
  nodes: {
    type: 'string',
    value: 'a,b,c',
    offers: 'nodes',
    help: 'watch these nodes, by name, address or @TAG; needs no configuration',
  },
  insecure: { type: 'boolean', help: 'do not verify TLS certificates; the screen warns about it' },
} as const satisfies Record<string, Flag>;

/** Narrows targets to nodes. */
export const onNode = {
  node: {
    type: 'string',
    value: 'NAME',
    offers: 'node-or-tag',
    many: true,
    help: 'only on this node, or on nodes with a tag: @TAG; can be repeated',
  },
} as const satisfies Record<string, Flag>;

/** Flags of every action command. */
export const acting = {
  ...onNode,
  rolling: { type: 'boolean', help: 'several targets one after the other, each when the last is healthy' },
  batch: { type: 'string', value: 'N', help: 'with --rolling: N targets at a time (default 1)' },
  'all-at-once': { type: 'boolean', help: 'all targets at the same time' },
  'dry-run': { type: 'boolean', help: 'show what would run and its effects; change nothing' },
  yes: { type: 'boolean', short: 'y', help: 'do not ask; a dangerous action still needs --confirm' },
  confirm: {
    type: 'string',
    value: 'NAME',
    offers: 'target',
    help: 'confirm a dangerous action by its name; does not ask',
  },
  reason: { type: 'string', value: 'TEXT', help: 'reason for the audit' },
  timeout: {
    type: 'string',
    value: '10m',
    help: 'stop watching after this time; the action itself continues',
  },
  ...nodes,
  json: { type: 'boolean', help: 'print one JSON object per line' },
} as const satisfies Record<string, Flag>;
