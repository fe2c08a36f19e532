/**
 * Tests read-only mode with every key in every scope and every subcommand with every flag, against the simulated
 * cluster and with a real ssh client. Only commands that read may reach a node's sshd.
 */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { setImmediate } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { listCommand } from '../../src/act/run/lease.ts';
import { type App, createApp } from '../../src/app/app.ts';
import { type CommandName, loadCommand } from '../../src/commands/command-line/list.ts';
import { allFlags } from '../../src/commands/command-line/parse.ts';
import {
  connectionsLine,
  runningLine,
  socketsLine,
  unitsLine,
  userUnitsLine,
} from '../../src/config/discovery/node-answers.ts';
import { loadConfig } from '../../src/config/load.ts';
import { builtinTopology } from '../../src/config/topology/builtin.ts';
import type { Config } from '../../src/config/types.ts';
import { type Demo, startDemo } from '../../src/demo/start.ts';
import { systemClock } from '../../src/lib/clock.ts';
import type { ActionTarget } from '../../src/model/action.ts';
import { isVerb, SYSTEMCTL_VERBS, VERBS } from '../../src/model/actions/verbs.ts';
import { remoteCommand } from '../../src/model/text/shell-quote.ts';
import { SHARED_SHELL } from '../../src/observe/ssh/shared-shell.ts';
import { CHANGES_COMMAND } from '../../src/observe/systemd/changes.ts';
import { conditionsCommand } from '../../src/observe/systemd/conditions.ts';
import { partsLine } from '../../src/observe/systemd/parts.ts';
import { UNIT_LIST_PARTS } from '../../src/observe/systemd/unit-list.ts';
import { planOf } from '../../src/state/dialog.ts';
import type { Command } from '../../src/state/events.ts';
import type { Binding, Scope } from '../../src/state/keys/binding.ts';
import { BINDINGS, liveScopes } from '../../src/state/keys/bindings.ts';
import { press } from '../../src/state/keys/resolve.ts';
import { sayYes } from '../helpers/say-yes.ts';
import { waitFor } from '../helpers/wait-for.ts';
import { startDemoCluster } from './demo-cluster.ts';
import { launch, openConsole, program } from './driver.ts';
import { runInside } from './inside.ts';

/** There are many cases, and their duration is not tested. */
vi.setConfig({ testTimeout: 300_000, hookTimeout: 300_000 });

/** The exact commands that only read. Each part of a command line must match one of them. */
const LOOKS: readonly RegExp[] = [
  /^systemd-stdio-bridge$/u,
  /^true$/u,
  /^date \+%s(?:\.%N)?$/u,
  /^ls \/run\/systemd\/units$/u,
  /^echo(?: plasmatop:[a-z]+\d*)?$/u,
  /^cat \/proc\/(?:uptime|sys\/kernel\/random\/boot_id)$/u,
  /^grep -s(?: -e [\w/,:.]+ ?)*(?: --)?(?: \/(?:proc|run\/systemd)\/[\w/]+)+$/u,
  /^stat -c %n:%s --(?: \/proc\/\d+\/fd)+$/u,
  /^ps -e --sort=start_time -o pid,unit:256$/u,
  /^ps -e -o rss,unit:256$/u,
  /^ss -n -l -t -u -e$/u,
  /^find \/etc\/systemd\/system -maxdepth 1 -type l$/u,
  /^timeout -s KILL 1 getent ahosts [\w.-]+$/u,
  /^ip -o addr show scope global$/u,
  /^ss -H -n -[oi] -t state (?:syn-sent|established sport :22)$/u,
  /^find(?: [\w/]+)+ -maxdepth 2 -cnewer \/run\/systemd\/generator$/u,
  /^timeout -s KILL 2 df -l --output=[a-z,]+$/u,
  /^timeout -s KILL 2 df --output=file,target(?: \/[\w./@-]+)+$/u,
  /^timeout -s KILL 2 df -kPi?$/u,
  /^timeout -s KILL 2 pgrep -a -x (?:df|stat)$/u,
  /^cat \/proc\/self\/mountinfo$/u,
  /^timeout -s KILL 2 stat -L -c %d,%n(?: \/[\w./@-]+)+$/u,
  /^systemctl list-units --failed --plain --no-legend --no-pager --full$/u,
  /^systemctl show -p [A-Za-z,]+(?: -- [\w.@-]+(?: [\w.@-]+)*)?$/u,
  /^timeout -s KILL 5 env '?SYSTEMCTL_INSTALL_CLIENT_SIDE=1'? systemctl cat -- [\w.@-]+$/u,
  /^(?:uname -r|ls \/etc)$/u,
  /^timeout -s KILL 5 env '?LC_ALL=C'? (?:dpkg-query -[Ss]|rpm -qc?f|sha256sum|stat -L -c %Z,%s,%i,%n)(?: [\w/][\w./:,@%+-]*)+$/u,
  /^timeout -s KILL 5 env '?LC_ALL=C'? find -L(?: \/\S+)+ -maxdepth 4 -type f -size -1024k$/u,
  /^timeout -s KILL 5 head -c \d+ -- \/\S+$/u,
  /^systemctl list-jobs --full --no-pager$/u,
  /^timeout -s TERM 20 journalctl [\w =,-]+ '--grep=[\w :/\\-]+'$/u,
  new RegExp(
    `^journalctl(?: (?:${[
      '--follow',
      '--boot(?:=-?\\d+)?',
      '--output=json',
      '--no-pager',
      '--lines=\\d+',
      '--output-fields=[A-Z_,]+',
      '--since=[\\w.:@+-]+(?: [\\w.:+-]+)*',
      '--priority=\\w+',
      '--unit=[\\w.@-]+',
      '_SYSTEMD_INVOCATION_ID=[0-9a-f]+',
      'INVOCATION_ID=[0-9a-f]+',
      '_PID=1',
      'MESSAGE_ID=[0-9a-f]+',
      '(?:_SYSTEMD_)?UNIT=[\\w.@-]+',
      '\\+',
      '--reverse',
      'SYSLOG_IDENTIFIER=sudo',
      '(?:MESSAGE|JOB_TYPE|JOB_RESULT|PRIORITY)=[\\w.]+',
    ].join('|')}))+$`,
    'u',
  ),
];

/** Lists the notes of other consoles without writing one. */
const NOTES_READ = remoteCommand(listCommand());

/** Asks for unmet conditions; the names of units follow. */
const CONDITIONS_READ = remoteCommand(conditionsCommand([]));
const isConditionsRead = (line: string): boolean =>
  line.startsWith(CONDITIONS_READ) && /^(?: [\w.@-]+)+$/u.test(line.slice(CONDITIONS_READ.length));

/** Finds out what runs on a node, and who is connected to whom. */
const isDiscovery = (line: string): boolean =>
  line === unitsLine ||
  line === userUnitsLine ||
  line === socketsLine ||
  line === runningLine ||
  line.replace(/(?<='\( )[\w.:[\] ]+(?= \)')/gu, 'dst 127.0.0.1') === connectionsLine(['127.0.0.1']);

const isLook = (line: string): boolean =>
  line === NOTES_READ ||
  line === CHANGES_COMMAND ||
  line === partsLine(UNIT_LIST_PARTS) ||
  isDiscovery(line) ||
  isConditionsRead(line) ||
  // The demo reports each line that this shell reads.
  line === SHARED_SHELL ||
  line.split(';').every((part) => {
    const words = part
      .trim()
      .replace(/^sudo -n (?=journalctl )/u, '')
      .replace(/'([\w.,:@=+ -]*)'/gu, '$1');
    return LOOKS.some((look) => look.test(words));
  });

type Watched = {
  readonly demo: Demo;
  /** Every command line that has reached a node. */
  readonly arrived: () => readonly string[];
  /** Those of them that do more than read. */
  readonly changing: () => readonly string[];
  readonly config: (readOnly: boolean) => Config;
  readonly stop: () => Promise<void>;
};

/** Starts a cluster in which each verb has something to do: one step has failed, and services run. */
const startBroken = async (): Promise<Watched> => {
  const arrived: string[] = [];
  const demo = await startDemo({
    ...{ nodes: 3, scenario: 'join-failure', speed: 20, clock: systemClock, random: Math.random },
    topology: builtinTopology(),
    onCommand: (_node, command) => arrived.push(command),
  });
  const text = readFileSync(demo.configFile, 'utf8');
  writeFileSync(demo.configFile, text.replace('interval: 2s', 'interval: 600ms'));
  return {
    demo,
    arrived: () => arrived,
    changing: () => arrived.filter((line) => !isLook(line)),
    config: (readOnly) => {
      const { configFile: file, directory } = demo;
      const loaded = loadConfig({
        file,
        env: {},
        cwd: directory,
        home: directory,
        ...(readOnly && { readOnly }),
      });
      if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
      // The scope for typing a reason exists only when a reason is required.
      return { ...loaded.config, audit: { ...loaded.config.audit, reason: readOnly } };
    },
    stop: () => demo.stop(),
  };
};

/** Waits for two more snapshots of each node, so that every command on its way has arrived. */
const settled = async ({ store }: App): Promise<void> => {
  const looks = (): readonly number[] => [...store.getState().facts.units.values()].map(({ atMs }) => atMs);
  for (let look = 0; look < 2; look += 1) {
    const latest = Math.max(...looks());
    await waitFor(() => expect(Math.min(...looks())).toBeGreaterThan(latest), 120_000);
  }
};

const appOf = async (config: Config): Promise<App> => {
  const options = { clock: systemClock, random: Math.random, source: 'live', runtimeDir: tmpdir() } as const;
  const app = createApp({ config, ...options });
  app.start();
  await waitFor(() => {
    const { facts, cluster } = app.store.getState();
    expect([...facts.units.keys()]).toHaveLength(3);
    expect([...cluster.instances.values()].every(({ verdict }) => verdict !== 'unknown')).toBe(true);
    const step = facts.units.get('node03')?.units.find(({ unit }) => unit.startsWith('flaredb-cluster-join'));
    expect(step?.active).toBe('failed');
  }, 120_000);
  return app;
};

/** The commands that lead from the home view to each scope. All of them only read. */
const WAY: Readonly<
  Record<Exclude<Scope, 'confirm' | 'confirm-typed' | 'confirm-reason'>, readonly Command[]>
> = {
  view: [],
  tree: [],
  nodes: ['view-nodes'],
  events: ['view-events'],
  actions: ['view-actions'],
  'first-boot': ['view-first-boot'],
  impact: ['view-impact'],
  units: ['view-units'],
  detail: ['open'],
  'what-if': ['what-if'],
  'remote-page': ['differences'],
  steps: ['next-steps'],
  logs: ['logs'],
  'logs-search': ['logs', 'logs-search'],
  help: ['help'],
  filter: ['filter'],
  palette: ['palette'],
};

/** A target on which the verb really has something to do. */
const TARGETS: Readonly<Record<Verb, ActionTarget>> = {
  restart: { kind: 'instance', service: 'fiberlb', node: 'node02' },
  start: { kind: 'step', step: 'flaredb-cluster-join', node: 'node03' },
  stop: { kind: 'instance', service: 'fiberlb', node: 'node02' },
  'reset-failed': { kind: 'step', step: 'flaredb-cluster-join', node: 'node03' },
  rerun: { kind: 'step', step: 'flaredb-cluster-join', node: 'node03' },
  'bring-up': { kind: 'node', node: 'node03' },
  reload: { kind: 'instance', service: 'fiberlb', node: 'node02' },
  'daemon-reload': { kind: 'instance', service: 'fiberlb', node: 'node02' },
  enable: { kind: 'instance', service: 'fiberlb', node: 'node02' },
  disable: { kind: 'instance', service: 'fiberlb', node: 'node02' },
  kill: { kind: 'instance', service: 'fiberlb', node: 'node02' },
  thaw: { kind: 'instance', service: 'fiberlb', node: 'node02' },
  cancel: { kind: 'instance', service: 'fiberlb', node: 'node02' },
};

/** Scopes with a text input. It takes letters, so they trigger no command. */
const INPUTS: readonly Scope[] = ['filter', 'palette', 'logs-search'];

/** Returns to the home view with nothing open. */
const goHome = ({ store }: App): void => {
  for (let depth = 0; depth < 6; depth += 1) {
    if (store.getState().ui.dialog !== undefined) store.dispatch({ kind: 'command', command: 'cancel' });
    else if (liveScopes(store.getState()).some((scope) => INPUTS.includes(scope))) press(store, ['esc']);
    else store.dispatch({ kind: 'command', command: 'back' });
  }
  store.dispatch({ kind: 'command', command: 'view-tree' });
};

type Verb = (typeof VERBS)[number];

/** Opens the view in which `scope` is live, and selects the row `row`. */
const goTo = (app: App, scope: Scope, row: number, verb: Verb): void => {
  const { store } = app;
  goHome(app);
  if (scope === 'confirm' || scope === 'confirm-typed' || scope === 'confirm-reason') {
    // No key opens a dialog in read-only mode. It is opened here directly, to test the policy behind the keys, too.
    const plan = { ...app.plan({ verb, target: TARGETS[verb] }), refusals: [] };
    const { typed = 'x', ...untyped } = plan;
    store.dispatch({ kind: 'planned', plan: scope === 'confirm-typed' ? { ...untyped, typed } : untyped });
    if (scope === 'confirm-reason') return;
    store.dispatch({ kind: 'text', text: 'trial' });
    store.dispatch({ kind: 'command', command: 'give-reason' });
    return;
  }
  store.dispatch({ kind: 'command', command: 'move-first' });
  const down = (): void => {
    for (let step = 0; step < row; step += 1) store.dispatch({ kind: 'command', command: 'move-down' });
  };
  const way = WAY[scope];
  // A page is about the selected row, so the row is selected first. In a list, the row is selected there.
  const isList = way.every((command) => command.startsWith('view-'));
  if (!isList) down();
  for (const command of way) store.dispatch({ kind: 'command', command });
  if (isList) down();
};

type Press = { readonly binding: Binding; readonly scope: Scope; readonly chord: string };

const PRESSES: readonly Press[] = BINDINGS.flatMap((binding) =>
  binding.scopes.flatMap((scope) => binding.chords.map((chord) => ({ binding, scope, chord }))),
);

/** Enough rows to include every kind. */
const ROWS = 14;

/**
 * Presses every key in each of its scopes, on every kind of row, and answers every question with yes, until `isEnough`.
 */
const pressAll = async (
  app: App,
  isEnough: () => boolean = () => false,
): Promise<{ readonly reached: ReadonlySet<Scope> }> => {
  const { store } = app;
  const reached = new Set<Scope>();
  for (const { scope, chord, binding } of PRESSES) {
    const rows = binding.risk || scope.startsWith('confirm') ? ROWS : 1;
    for (let row = 0; row < rows; row += 1) {
      // The nodes' ssh servers run in this process. Without a turn now and then their connections end.
      if (row === 0) await setImmediate();
      // An action asks its node several things before it sends anything.
      const isAsking = (): boolean => app.runner?.running().some(({ phase }) => phase === 'audit') === true;
      if (isAsking()) await waitFor(() => expect(isAsking()).toBe(false));
      if (isEnough()) return { reached };
      goTo(app, scope, row, VERBS[row % VERBS.length] ?? 'restart');
      for (const live of liveScopes(store.getState())) reached.add(live);
      press(store, [chord]);
      const { dialog } = store.getState().ui;
      const typed = dialog && planOf(dialog)?.typed;
      if (typed !== undefined) for (const letter of typed) press(store, [letter]);
      store.dispatch({ kind: 'quiet' });
      // Also send the command directly, as if the keys had let it through.
      if (scope.startsWith('confirm')) store.dispatch({ kind: 'command', command: 'confirm' });
      // In a dialog that waits for a yes, enter means no.
      if (!liveScopes(store.getState()).includes('confirm')) press(store, ['enter']);
      sayYes(store);
      store.dispatch({ kind: 'returned' });
    }
  }
  goHome(app);
  return { reached };
};

describe('every key', () => {
  it('changes nothing in a read-only console, not even from an open dialog', async () => {
    const watched = await startBroken();
    const config = watched.config(true);
    const app = await appOf(config);
    try {
      const { reached } = await pressAll(app);
      expect([...reached].sort()).toEqual([...new Set(PRESSES.map(({ scope }) => scope))].sort());
      await settled(app);
      expect(watched.changing()).toEqual([]);
      // The runner received an action of every verb, and refused it.
      const { actions } = app.store.getState();
      expect(new Set(actions.map(({ plan }) => plan.verb))).toEqual(new Set(VERBS));
      expect(new Set(actions.map(({ outcome }) => outcome))).toEqual(new Set(['refused']));
      expect(new Set(actions.map(({ words }) => words))).toEqual(
        new Set(['read-only: nothing is changed from this console']),
      );
      expect(existsSync(config.audit.file)).toBe(false);
      expect(app.store.getState().mode.readOnly).toBe(true);
    } finally {
      await app.stop();
      await watched.stop();
    }
  });

  it('sends actions to the nodes in a console that is not read-only', async () => {
    const watched = await startBroken();
    const app = await appOf(watched.config(false));
    const isSent = (): boolean =>
      watched
        .changing()
        .some((line) => /^sudo -n systemctl (?:restart|start|stop|reset-failed) -- /.test(line));
    try {
      await pressAll(app, isSent);
      await waitFor(() => expect(isSent(), watched.changing().join('\n')).toBe(true), 120_000);
    } finally {
      await app.stop();
      await watched.stop();
    }
  });
});

/** The arguments for each subcommand that ends by itself. Those that change something confirm everything. */
const YES = ['--yes', '--reason', 'trial', '--timeout', '5s', '--json'];
const TRIALS: Readonly<
  Record<
    Exclude<CommandName, 'watch' | 'replay' | 'record' | 'demo' | 'metrics'>,
    readonly (readonly string[])[]
  >
> = {
  status: [[], ['--json']],
  wait: [['--for', 'chainfire', '--timeout', '0']],
  explain: [['chainfire']],
  completion: [['bash'], ['zsh'], ['fish']],
  trust: [[]],
  doctor: [[], ['--json']],
  discover: [['--out', '-']],
  logs: [['chainfire@node02']],
  audit: [[], ['--json', '--open']],
  report: [[]],
  maintenance: [['list'], ['add', 'node02'], ['remove', 'node02']],
  restart: [
    ['chainfire@node02', ...YES, '--confirm', 'chainfire'],
    ['node03', ...YES],
    ['iam', '--node', 'node01', ...YES],
    ['flaredb-cluster-join@node03', ...YES],
  ],
  start: [
    ['flaredb-cluster-join@node03', ...YES],
    ['node03', ...YES, '--confirm', 'node03'],
  ],
  stop: [
    ['chainfire@node02', ...YES, '--confirm', 'chainfire'],
    ['node02', ...YES, '--confirm', 'node02'],
  ],
  systemctl: SYSTEMCTL_VERBS.map((verb) => [verb, 'fiberlb@node02', ...YES]),
};

/** Each flag of a command, alone, with a valid value. */
const flagsOf = async (command: CommandName): Promise<readonly (readonly string[])[]> => {
  const VALUES: Readonly<Record<string, string>> = {
    ...{ nodes: 'node01,node02,node03', node: 'node02', timeout: '5s', for: 'healthy', batch: '2' },
    ...{ confirm: 'chainfire', reason: 'trial', topology: 'plasmacloud' },
    'debug-log': `${tmpdir()}/plasmatop-trial.log`,
  };
  return Object.entries(allFlags(await loadCommand(command)))
    .filter(([name]) => !['config', 'help', 'version', 'dry-run'].includes(name))
    .map(([name, { type }]) => (type === undefined ? [`--${name}`] : [`--${name}`, VALUES[name] ?? 'x']));
};

describe('plasmatop in read-only mode', () => {
  let watched: Watched;
  let readOnlyFile: string;
  beforeAll(async () => {
    watched = await startBroken();
    readOnlyFile = `${watched.demo.directory}/read-only.yaml`;
    writeFileSync(readOnlyFile, `${readFileSync(watched.demo.configFile, 'utf8')}readOnly: true\n`);
    await (await appOf(watched.config(true))).stop();
  });
  afterAll(() => watched.stop());

  const ways = (): readonly (readonly string[])[] => [
    ['--config', watched.demo.configFile, '--read-only'],
    ['--config', readOnlyFile],
  ];
  /** Fails if a command that does more than read has arrived, or if the audit has a record. */
  const isUntouched = (): void => {
    expect(watched.changing()).toEqual([]);
    expect(existsSync(watched.config(true).audit.file)).toBe(false);
  };

  it.each(Object.entries(TRIALS))('changes nothing: %s', async (command, trials) => {
    for (const words of trials) {
      for (const way of ways()) {
        const { exitCode, stderr } = await runInside([command, ...words, ...way]);
        if (isVerb(command)) {
          expect({ words, exitCode, stderr }).toMatchObject({ exitCode: 77 });
          expect(stderr).toMatch(/read-only: actions are refused\n {2}Nothing was sent/);
        }
      }
    }
    isUntouched();
  });

  it.each(['restart', 'start', 'stop', 'systemctl'] as const)(
    'cannot be made to run %s by any flag when the configuration says readOnly',
    async (verb) => {
      const [words = []] = TRIALS[verb];
      const target = words.slice(0, words.indexOf('--yes'));
      for (const flag of await flagsOf(verb)) {
        const more = flag[0] === '--yes' ? [] : ['--yes'];
        const { exitCode } = await runInside([verb, ...target, ...more, ...flag, '--config', readOnlyFile]);
        // Some flags do not fit this target. They are then a usage error, and the action does not run either.
        expect({ flag, exitCode }).toMatchObject({ exitCode: expect.toBeOneOf([77, 64, 78]) as unknown });
      }
      isUntouched();
    },
  );

  it('shows the plan of a restart with --dry-run, and says that it is read-only', async () => {
    for (const way of ways()) {
      const end = await runInside(['restart', 'novanet@node02', '--dry-run', '--yes', ...way]);
      expect(end.exitCode).toBe(77);
      expect(end.stdout).toMatch(/ {2}runs +ssh .*systemctl restart -- novanet/);
      expect(end.stdout).toMatch(/\nread-only: restart novanet@node02: .*nothing was sent$/);
    }
    isUntouched();
  });

  it('only watches, on a terminal and without one', async () => {
    for (const way of ways()) {
      const session = openConsole({ args: [...way], columns: 100, rows: 30 });
      await session.until(/READ-ONLY/);
      await session.until(/flaredb-cluster-join|SERVICE/);
      for (const chord of new Set(PRESSES.filter(({ binding }) => binding.risk).map((one) => one.chord))) {
        session.type(chord);
        await session.until((text) => /READ-ONLY/.test(text));
      }
      session.type('ctrl-c');
      await session.exited;
      const lines = launch({
        args: [],
        command: ['/bin/sh', '-c', `"${process.execPath}" "${program}" ${way.join(' ')} | head -1`],
      });
      await lines.exited;
    }
    isUntouched();
  });

  it('changes nothing in another cluster when it starts a demo', async () => {
    const other = await startDemoCluster('--read-only');
    await other.stop();
    isUntouched();
  });
});
