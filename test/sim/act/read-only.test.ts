/**
 * Tests that read-only mode changes nothing on the simulated cluster: with every key in every scope (a view or dialog
 * with key bindings), and with every action subcommand and flag.
 */

import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type App, createApp } from '../../../src/app/app.ts';
import { loadCommand } from '../../../src/commands/command-line/list.ts';
import { allFlags } from '../../../src/commands/command-line/parse.ts';
import { loadConfig } from '../../../src/config/load.ts';
import type { ActionTarget } from '../../../src/model/action.ts';
import { actionsOf } from '../../../src/model/actions/rollouts.ts';
import { SYSTEMCTL_VERBS, VERBS } from '../../../src/model/actions/verbs.ts';
import { planOf } from '../../../src/state/dialog.ts';
import type { Scope } from '../../../src/state/keys/binding.ts';
import { BINDINGS, type Binding, type Command, liveScopes } from '../../../src/state/keys/bindings.ts';
import { press } from '../../../src/state/keys/resolve.ts';
import { confirmDialog } from '../../helpers/confirm-dialog.ts';
import { runPaletteCommand } from '../../helpers/keys.ts';
import { EXIT } from '../harness/exit-codes.ts';
import { openSimulated, simulate } from '../harness/simulated.ts';
import type { VirtualClock } from '../harness/virtual-time.ts';
import { expectNoActionRan, mutatingCommands, selectOnNode02, untilUnitState } from './helpers.ts';

/** Starts the app, without a screen, on a cluster in which each verb has something to do. */
const startApp = async (readOnly: boolean) => {
  // The scope for typing a reason exists only when a reason is required.
  const cluster = simulate({
    scenario: 'join-failure',
    speed: 10,
    config: { readOnly, audit: { file: 'audit.jsonl', reason: readOnly } },
  });
  const { clock, network, directory } = cluster;
  await untilUnitState(cluster, 'node03', 'flaredb-cluster-join', 'failed');
  const loaded = loadConfig({
    file: join(directory, 'plasmatop.yaml'),
    env: {},
    cwd: directory,
    home: directory,
  });
  if (!loaded.ok) throw new Error(JSON.stringify(loaded.problems));
  const app = createApp({
    config: loaded.config,
    clock,
    network,
    random: () => 0.5,
    source: 'live',
    runtimeDir: directory,
  });
  onTestFinished(async () => void (await clock.resolve(app.stop())));
  app.start();
  await clock.advance(6000);
  return { ...cluster, app };
};

/** The commands that lead from the home view to each scope. All of them only read. */
const COMMANDS_TO_SCOPE: Readonly<Record<Exclude<Scope, `confirm${string}`>, readonly Command[]>> = {
  view: [],
  tree: [],
  nodes: ['view-nodes'],
  events: ['view-events'],
  action: ['view-events', 'open'],
  'first-boot': ['view-first-boot'],
  'blind-spots': ['blind-spots'],
  impact: ['impact'],
  units: ['view-units'],
  detail: ['open'],
  'remote-page': ['differences'],
  steps: ['next-steps'],
  logs: ['logs'],
  'logs-search': ['logs', 'filter'],
  help: ['help'],
  filter: ['filter'],
  palette: ['palette'],
  // No key opens this input in read-only mode, so its command is sent directly.
  'command-line': ['run-command'],
};

type Verb = (typeof VERBS)[number];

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
  kill: { kind: 'instance', service: 'fiberlb', node: 'node02' },
  thaw: { kind: 'instance', service: 'fiberlb', node: 'node02' },
};

/** Scopes with a text input. It takes letters, so they trigger no command. */
const TEXT_INPUT_SCOPES: readonly Scope[] = ['filter', 'palette', 'command-line', 'logs-search'];

/** Returns to the home view with nothing open. */
const goHome = ({ store }: App): void => {
  for (let depth = 0; depth < 6; depth += 1) {
    if (store.getState().ui.dialog !== undefined) store.dispatch({ kind: 'command', command: 'cancel' });
    else if (liveScopes(store.getState()).some((scope) => TEXT_INPUT_SCOPES.includes(scope)))
      press(store, ['esc']);
    else store.dispatch({ kind: 'command', command: 'back' });
  }
  store.dispatch({ kind: 'command', command: 'view-tree' });
};

/** Opens the view in which `scope` is live, and selects the row `row`. */
const goTo = (app: App, scope: Scope, row: number, verb: Verb): void => {
  const { store } = app;
  goHome(app);
  if (
    scope === 'confirm' ||
    scope === 'confirm-typed' ||
    scope === 'confirm-reason' ||
    scope === 'confirm-changed'
  ) {
    // No key opens a dialog in read-only mode. It is opened here directly, to test the policy behind the keys, too.
    const plan = { ...app.plan({ verb, target: TARGETS[verb] }), refusals: [] };
    const { confirmationText = 'x', ...plainPlan } = plan;
    store.dispatch({
      kind: 'planned',
      plan: scope === 'confirm-typed' ? { ...plainPlan, confirmationText } : plainPlan,
    });
    if (scope === 'confirm-reason') return;
    store.dispatch({ kind: 'text', text: 'trial' });
    store.dispatch({ kind: 'command', command: 'give-reason' });
    if (scope === 'confirm-changed')
      store.dispatch({ kind: 'replanned', of: plainPlan, plan: { ...plainPlan, confirmationText } });
    return;
  }
  store.dispatch({ kind: 'command', command: 'move-first' });
  const moveToRow = (): void => {
    for (let step = 0; step < row; step += 1) store.dispatch({ kind: 'command', command: 'move-down' });
  };
  const commands = COMMANDS_TO_SCOPE[scope];
  const [action] = actionsOf(store.getState().rollouts);
  // The events view selects the action with an unread result, so add such an action.
  if (scope === 'action' && action)
    store.dispatch({
      kind: 'action',
      action: { ...action, id: `${action.id}+`, startedAtMs: action.startedAtMs + 1 },
    });
  // A page is about the selected row, so the row is selected first. In a list, the row is selected there.
  const isList = commands.every((command) => command.startsWith('view-'));
  if (!isList) moveToRow();
  for (const command of commands) store.dispatch({ kind: 'command', command });
  if (isList) moveToRow();
};

/** Without a chord, the command is chosen in the palette. */
type KeyPress = { readonly binding: Binding; readonly scope: Scope; readonly chord?: string };

const KEY_PRESSES: readonly KeyPress[] = BINDINGS.flatMap((binding) =>
  binding.scopes.flatMap((scope) =>
    (binding.chords.length > 0 ? binding.chords : [undefined]).map((chord) => ({ binding, scope, chord })),
  ),
);

/** Enough rows to include every kind. */
const ROWS = 14;

/** Keys that act, and the keys of a confirmation, are tried on every kind of row. */
const rowCountFor = ({ scope, chord, binding }: KeyPress): number =>
  (binding.risk && chord !== undefined) || scope.startsWith('confirm') ? ROWS : 1;

/** Presses one key, and then tries every way to confirm a dialog. */
const pressAndConfirm = ({ store }: App, { scope, chord, binding }: KeyPress): void => {
  if (chord === undefined) runPaletteCommand(store, binding.title);
  else press(store, [chord]);
  const { dialog } = store.getState().ui;
  const confirmationText = dialog && planOf(dialog)?.confirmationText;
  if (confirmationText !== undefined) for (const letter of confirmationText) press(store, [letter]);
  store.dispatch({ kind: 'quiet' });
  // Also send the command directly, as if the keys had let it through.
  if (scope.startsWith('confirm')) store.dispatch({ kind: 'command', command: 'confirm' });
  // In a dialog that waits for a yes, enter means no.
  if (!liveScopes(store.getState()).includes('confirm')) press(store, ['enter']);
  confirmDialog(store);
  store.dispatch({ kind: 'returned' });
};

/**
 * Presses every key in each of its scopes, on every kind of row, and answers every confirmation with yes, until `shouldStop`.
 */
const pressAll = async (
  app: App,
  clock: VirtualClock,
  shouldStop: () => boolean = () => false,
): Promise<ReadonlySet<Scope>> => {
  const { store } = app;
  const reachedScopes = new Set<Scope>();
  // An action sends several queries to its node before its command.
  const isPreparing = (): boolean => app.runner?.running().some(({ phase }) => phase === 'audit') === true;
  for (const keyPress of KEY_PRESSES) {
    const { scope } = keyPress;
    for (let row = 0; row < rowCountFor(keyPress); row += 1) {
      if (isPreparing()) await clock.until(() => expect(isPreparing()).toBe(false));
      // The action page needs an action, and refused actions are reported asynchronously.
      if (scope === 'action') await clock.advance(1);
      if (shouldStop()) return reachedScopes;
      goTo(app, scope, row, VERBS[row % VERBS.length] ?? 'restart');
      for (const live of liveScopes(store.getState())) reachedScopes.add(live);
      pressAndConfirm(app, keyPress);
    }
  }
  goHome(app);
  return reachedScopes;
};

describe('pressing every key', () => {
  it('pressing every key changes nothing in a read-only console, not even from an open dialog', async () => {
    const { app, clock, ...cluster } = await startApp(true);
    expect(await pressAll(app, clock)).toEqual(new Set(KEY_PRESSES.map(({ scope }) => scope)));
    await clock.advance(4000);
    expectNoActionRan(cluster);
    // The runner received an action of every verb, and refused it.
    const actions = actionsOf(app.store.getState().rollouts);
    expect(new Set(actions.map(({ plan }) => plan.verb))).toEqual(new Set(VERBS));
    expect(new Set(actions.map(({ outcome, message }) => `${outcome}: ${message}`))).toEqual(
      new Set(['refused: read-only: nothing is changed from this console']),
    );
  });

  it('pressing every key sends actions to the nodes in a console that is not read-only', async () => {
    const { app, clock, ...cluster } = await startApp(false);
    const isSent = (): boolean =>
      mutatingCommands(cluster).some((line) => line.startsWith('sudo -n systemctl'));
    await pressAll(app, clock, isSent);
    await clock.until(() => expect(isSent()).toBe(true));
  });
});

describe.each([
  ['--read-only', {}, ['--read-only']],
  ['readOnly: true', { readOnly: true }, []],
])('with %s', (_how, config, args) => {
  it('a read-only console shows READ-ONLY, and explains why the restart key is refused', async () => {
    const { screen, ...cluster } = await openSimulated({ config, args, columns: 100, rows: 24 });
    expect(screen.text()).toMatch(/^.*READ-ONLY/u);
    await selectOnNode02(screen, 'fiberlb');
    expect(await screen.press('r')).toMatch(/^ read-only: nothing can be changed/mu);
    expect(await screen.press('ctrl-y', '4')).not.toContain('› restart');
    expectNoActionRan(cluster);
  });

  it('in read-only mode, every action subcommand is refused whatever its flags, but --dry-run shows the plan', async () => {
    const cluster = simulate({ config });
    const run = (...argv: string[]) => cluster.run(...argv, ...args);
    for (const verb of [
      ['restart'],
      ['start'],
      ['stop'],
      ...SYSTEMCTL_VERBS.map((one) => ['systemctl', one]),
    ]) {
      expect(await run(...verb, 'fiberlb@node02', '--confirm', 'fiberlb')).toMatchObject({
        exitCode: EXIT.notPermitted,
        stderr: expect.stringContaining('read-only: actions are refused'),
      });
    }
    const values: Readonly<Record<string, string>> = { timeout: '5s', confirm: 'fiberlb', node: 'node02' };
    for (const [name, { type }] of Object.entries(allFlags(await loadCommand('restart')))) {
      if (['config', 'help', 'version', 'debug-log'].includes(name)) continue;
      const flag = type === undefined ? [`--${name}`] : [`--${name}`, values[name] ?? 'x'];
      // A flag that does not fit is a usage error, and the action does not run either.
      expect((await run('restart', 'fiberlb@node02', '--yes', ...flag)).exitCode, name).toBeOneOf([
        EXIT.notPermitted,
        EXIT.usage,
        EXIT.badConfig,
      ]);
    }
    const { stdout } = await run('restart', 'novanet@node02', '--dry-run');
    expect(stdout).toMatch(/systemctl restart -- novanet[\s\S]*\nread-only: .*nothing was sent$/u);
    for (const line of ['maintenance add node02', 'audit --open', 'status']) await run(...line.split(' '));
    expectNoActionRan(cluster);
  });
});
