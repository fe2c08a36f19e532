/** The commands as data. The parser, help, man page, docs/commands.md and completion are made from it. */
import { actions } from '../act/commands.ts';
import type { Command } from './command.ts';
import { nodes, onNode, opening, playing } from './flags.ts';
import { past } from './past-commands.ts';

export const commands = {
  watch: {
    usage: 'plasmatop [watch]',
    help: 'open the console (default)',
    flags: { ...nodes, ...opening },
    words: 0,
    examples: [
      ['plasmatop', 'with the first plasmatop.yaml found'],
      ['plasmatop --nodes node01,node02,node03', 'without a configuration'],
      ['plasmatop --read-only', 'watch only; every action is refused'],
      ['plasmatop --view first-boot', 'while new nodes boot'],
      ['plasmatop | tee changes.log', 'without a terminal: one line per change'],
    ],
  },
  demo: {
    usage: 'plasmatop demo',
    help: 'open the console on a simulated cluster',
    flags: {
      nodes: { type: 'string', value: 'N', help: 'number of nodes, 1 to 200 (default 3)' },
      scenario: {
        type: 'string',
        value: 'NAME',
        offers: 'scenario',
        help: 'what happens in the cluster; see below',
      },
      recording: {
        type: 'string',
        value: 'FILE',
        offers: 'file',
        help: 'simulate the last incident of this recording, a file or a directory',
      },
      from: {
        type: 'string',
        value: '03:00',
        help: 'with --recording: the incident at this time of day, or the next',
      },
      speed: { type: 'string', value: 'X', help: 'speed of time in the cluster (default 1)' },
      ...opening,
      headless: { type: 'boolean', help: 'run the cluster without the console, until stopped' },
      'config-out': {
        type: 'string',
        value: 'FILE',
        offers: 'file',
        help: 'also write the configuration to FILE',
      },
    },
    words: 0,
    without: ['config', 'topology'],
    examples: [
      ['plasmatop demo', 'three healthy nodes'],
      ['plasmatop demo --scenario first-boot --speed 2', 'a first boot, at double speed'],
      ['plasmatop demo --recording copied/ --from 03:00', 'what happened last night, to practise'],
      ['plasmatop demo --headless --config-out demo.yaml', 'for use with other commands: --config demo.yaml'],
    ],
  },
  replay: {
    usage: 'plasmatop replay [FILE|DIRECTORY]',
    help: 'open the console on a recording of the past',
    flags: { ...playing, ...opening },
    words: 1,
    offers: 'file',
    without: ['topology', 'read-only'],
    examples: [
      ['plasmatop replay', 'what open consoles have seen; < and > step through the changes'],
      ['plasmatop replay copied/ --speed 10', 'files from another host, ten times as fast'],
      ['plasmatop replay --anonymise for-the-bug-report', 'a copy that strangers may see'],
    ],
  },
  status: {
    usage: 'plasmatop status',
    help: 'print the status once',
    flags: { ...nodes, json: { type: 'boolean', help: 'print JSON' } },
    words: 0,
    examples: [
      ['plasmatop status', 'summary, services, causes and next steps'],
      ['plasmatop status --json | jq -r .headline.sentence', 'only the summary'],
    ],
    exits: [
      ['0', 'ok'],
      ['1', 'degraded, starting or late'],
      ['2', 'down or blocked'],
      ['3', 'unknown'],
      ['64', 'wrong usage'],
      ['78', 'wrong configuration'],
    ],
  },
  wait: {
    usage: 'plasmatop wait',
    help: 'wait until the cluster is ready or healthy',
    flags: {
      for: {
        type: 'string',
        value: 'WHAT',
        offers: 'goal',
        help: 'what to wait for; see below (default: ready)',
      },
      timeout: { type: 'string', value: '10m', help: 'give up after this time: 90s, 1h30m; 0 checks once' },
      ...nodes,
      json: { type: 'boolean', help: 'print one JSON object per line' },
    },
    words: 0,
    examples: [
      ['plasmatop wait --for ready --timeout 10m && echo go', 'continue only when everything is up'],
      ['plasmatop wait --for healthy --timeout 0', 'check once'],
      ['plasmatop wait --for flaredb-cluster-join@node03 --json', 'one first-boot step on one node'],
    ],
    exits: [
      ['0', 'the condition is met'],
      ['1', 'timeout'],
      ['2', 'failed: systemd will not try again'],
      ['64', 'wrong usage'],
      ['78', 'wrong configuration, or no ssh to any node'],
    ],
  },
  ...actions,
  ...past,
  logs: {
    usage: 'plasmatop logs TARGET',
    help: 'print the journals of several nodes, by time',
    flags: {
      follow: { type: 'boolean', short: 'f', help: 'keep printing new lines until stopped' },
      lines: {
        type: 'string',
        short: 'n',
        value: 'N',
        help: 'the newest N lines in total (default 100; with --since 20000)',
      },
      since: {
        type: 'string',
        value: 'WHEN',
        help: 'only lines since then: 2h, 90s, "2026-11-23 09:41", today',
      },
      priority: {
        type: 'string',
        short: 'p',
        value: 'LEVEL',
        offers: 'priority',
        help: 'only this level and more severe ones: err, warning, info, …',
      },
      boot: {
        type: 'string',
        short: 'b',
        value: 'N',
        negative: true,
        help: 'which boot: 0 is this one, -1 the previous one',
      },
      invocation: { type: 'boolean', help: 'only lines of the present run of each unit' },
      ...onNode,
      ...nodes,
      json: { type: 'boolean', help: 'print one JSON object per line' },
    },
    words: Number.POSITIVE_INFINITY,
    offers: 'targets',
    examples: [
      ['plasmatop logs chainfire -f', 'one service on all its nodes, until stopped'],
      ['plasmatop logs chainfire@node02 -p err --since 2h', 'errors on one node'],
      [
        'plasmatop logs flaredb-cluster-join --node node02 --node node03 --json',
        'a first-boot step on two nodes',
      ],
      ['plasmatop logs node02 -b -1 -n 50', 'everything on a node, from its previous boot'],
    ],
    exits: [
      ['0', 'all journals were read'],
      ['3', 'a node could not be read'],
      ['64', 'wrong usage'],
      ['78', 'wrong configuration, or no ssh to any node'],
    ],
  },
  metrics: {
    usage: 'plasmatop metrics',
    help: 'serve metrics for Prometheus, until stopped',
    flags: {
      listen: {
        type: 'string',
        value: 'HOST:PORT',
        help: 'address to listen on (default 127.0.0.1:9808)',
      },
      ...nodes,
    },
    words: 0,
    examples: [
      ['plasmatop metrics', 'for Prometheus on this host'],
      ['plasmatop metrics --listen 0.0.0.0:9808', 'for every host that can reach this one'],
      ['plasmatop metrics --listen "[::1]:9808"', 'over IPv6'],
    ],
    exits: [
      ['64', 'wrong usage'],
      ['69', 'cannot listen on the address'],
      ['78', 'wrong configuration'],
      ['130, 143', 'stopped by Ctrl-C or SIGTERM, the normal end'],
    ],
  },
  'prometheus-rules': {
    usage: 'plasmatop prometheus-rules',
    help: 'print recording rules for an existing Prometheus',
    flags: {},
    words: 0,
    examples: [
      ['plasmatop prometheus-rules > plasmatop.rules.yaml', 'for thousands of nodes; see docs/fleet.md'],
    ],
    exits: [
      ['0', 'printed'],
      ['78', 'wrong configuration'],
    ],
  },
  explain: {
    usage: 'plasmatop explain [SERVICE]',
    help: 'describe a service and the effect of a stop',
    flags: {},
    words: 1,
    offers: 'service',
    examples: [
      ['plasmatop explain', 'all levels, services and first-boot steps'],
      ['plasmatop explain chainfire', 'one service: what it needs, what needs it, what a stop would do'],
    ],
  },
  discover: {
    usage: 'plasmatop discover',
    help: 'find the services of a cluster and write its topology',
    flags: {
      ...nodes,
      cluster: { type: 'string', value: 'NAME', help: 'name of the cluster' },
      out: {
        type: 'string',
        value: 'DIR',
        offers: 'file',
        help: 'where to write topology.yaml and plasmatop.yaml (default: here); - prints them',
      },
      force: { type: 'boolean', help: 'replace the files, and keep the former ones as .old' },
      diff: { type: 'boolean', help: 'write nothing; print how the cluster differs from its topology' },
    },
    words: 0,
    examples: [
      [
        'plasmatop discover --nodes node01,node02,node03',
        'takes half a minute; changes nothing on the nodes',
      ],
      ['plasmatop discover --diff', 'new services, moved ports and connections that nobody described'],
    ],
    exits: [
      ['0', 'written; with --diff: no differences'],
      ['1', 'with --diff: there are differences'],
      ['69', 'no node could be asked over ssh'],
      ['73', 'a file exists already, or cannot be written'],
      ['78', 'wrong configuration'],
    ],
  },
  init: {
    usage: 'plasmatop init [NODE…]',
    help: 'write a plasmatop.yaml with comments',
    flags: {
      'from-ssh-config': {
        type: 'string',
        value: 'PATTERN',
        many: true,
        help: "take hosts from your ssh_config, for example 'prod-*'",
      },
      'ssh-config': {
        type: 'string',
        value: 'FILE',
        offers: 'file',
        help: 'use this ssh_config; the new configuration will name it',
      },
      'from-file': {
        type: 'string',
        value: 'FILE',
        offers: 'file',
        help: 'take nodes from a file, one per line',
      },
      cluster: { type: 'string', value: 'NAME', help: 'name of the cluster, shown in the header' },
      ca: {
        type: 'string',
        value: 'FILE',
        offers: 'file',
        help: "CA that signed the nodes' certificates, PEM",
      },
      user: { type: 'string', value: 'NAME', help: 'user name on the nodes' },
      out: {
        type: 'string',
        short: 'o',
        value: 'FILE',
        offers: 'file',
        help: 'write to this file; - prints it',
      },
      force: { type: 'boolean', help: 'overwrite an existing file' },
      yes: { type: 'boolean', short: 'y', help: 'do not ask questions' },
    },
    words: Number.POSITIVE_INFINITY,
    without: ['config', 'no-color', 'ascii'],
    examples: [
      ['plasmatop init node01 node02=10.0.0.12', 'two nodes; asks for the rest on a terminal'],
      ["plasmatop init --from-ssh-config 'prod-*' --cluster prod", 'hosts from your ssh_config'],
      ['plasmatop init --from-file hosts --yes --out -', 'print it, without questions'],
    ],
    exits: [
      ['0', 'written'],
      ['64', 'wrong usage, or an invalid node'],
      ['66', 'cannot read the file with the nodes'],
      ['73', 'the file exists, or cannot be written'],
      ['77', 'cancelled; nothing was written'],
      ['78', 'the configuration would be invalid; nothing was written'],
    ],
  },
  trust: {
    usage: 'plasmatop trust',
    help: 'let the plasmatop.yaml of this folder run programs',
    flags: {},
    words: 0,
    without: ['config', 'topology', 'read-only', 'no-color', 'ascii'],
    examples: [['plasmatop trust', 'after you have read the file; it holds until the file changes']],
    exits: [
      ['0', 'trusted, or the file needs no trust'],
      ['73', 'the trust cannot be saved'],
      ['78', 'wrong configuration'],
    ],
  },
  completion: {
    usage: 'plasmatop completion SHELL',
    help: 'print the completion script for a shell',
    flags: {},
    words: 1,
    offers: ['bash', 'zsh', 'fish'],
    without: ['config', 'topology', 'read-only', 'no-color', 'ascii'],
    examples: [
      ['source <(plasmatop completion bash)', 'for this shell; put it in ~/.bashrc for all'],
      ['plasmatop completion zsh > _plasmatop', 'put the file in a directory of $fpath, before compinit'],
      ['plasmatop completion fish > plasmatop.fish', 'put the file in ~/.config/fish/completions'],
    ],
  },
  doctor: {
    usage: 'plasmatop doctor',
    help: 'check this host, its connections and nodes',
    flags: { ...onNode, ...nodes, json: { type: 'boolean', help: 'print JSON' } },
    words: 0,
    examples: [
      ['plasmatop doctor', 'check everything; prints problems with their remedies'],
      ['plasmatop doctor --node node02', 'check one node and this host'],
      [`plasmatop doctor --json | jq -r '.nodes[].findings[].remedy // empty'`, 'only the remedies'],
    ],
    exits: [
      ['0', 'no problems'],
      ['1', 'warnings: the console works, with limits'],
      ['2', 'something does not work'],
      ['64', 'wrong usage'],
      ['78', 'wrong configuration'],
    ],
  },
  schema: {
    usage: 'plasmatop schema [topology]',
    help: 'print the JSON Schema of the configuration',
    flags: {},
    words: 1,
    offers: ['config', 'topology'],
    without: ['config', 'topology', 'read-only', 'no-color', 'ascii'],
    examples: [
      ['plasmatop schema > plasmatop.schema.json', 'save it beside plasmatop.yaml, for your editor'],
      ['plasmatop schema topology | jq .title', 'the schema of a topology file'],
    ],
  },
} as const satisfies Record<string, Command>;

export type CommandName = keyof typeof commands;

export type ActionName = keyof typeof actions;

/** True for the commands that change the cluster. */
export const isAction = (command: CommandName): command is ActionName => Object.hasOwn(actions, command);
