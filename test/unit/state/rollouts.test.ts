/**
 * Tests how actions on several targets are requested and controlled. Space marks a row, `r` requests a restart, `p`
 * pauses or resumes, and `h`, `j` and `l` move the cursor.
 */

import { describe, expect, it } from 'vitest';
import type { Rollout, RolloutPlan } from '../../../src/model/rollout.ts';
import { availability, BINDINGS } from '../../../src/state/keys/bindings.ts';
import { press } from '../../../src/state/keys/resolve.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { confirmDialog } from '../../helpers/confirm-dialog.ts';
import { runPaletteCommand } from '../../helpers/keys.ts';
import { withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';

const dialogPlan = (store: AppStore): RolloutPlan | undefined => {
  const { dialog } = store.getState().ui;
  return dialog?.kind === 'confirm' ? dialog.plan : undefined;
};
const targetNodes = (plan: RolloutPlan | undefined): readonly string[] =>
  plan?.targets.map(({ node }) => node) ?? [];
const marksOf = (store: AppStore): readonly string[] => [...store.getState().ui.marks];

/** Adds a rolling restart of chainfire to the store, waiting at its health gate. */
const startRollout = (store: AppStore, overrides: Partial<Rollout> = {}): Rollout => {
  withPlanner(store);
  press(store, ['r']);
  const plan = dialogPlan(store);
  if (plan === undefined) throw new Error('no confirmation is open');
  press(store, ['esc']);
  const steps = plan.steps.map((step) => ({ ...step, state: 'waiting' }) as const);
  const rollout: Rollout = {
    id: 'o1',
    plan,
    state: 'gate',
    steps,
    startedAtMs: 0,
    message: 'waiting',
    ...overrides,
  };
  store.dispatch({ kind: 'rollout', rollout });
  return rollout;
};

describe('an action on a service row', () => {
  it('a restart on a healthy service targets all three nodes, one node at a time', () => {
    const store = sampleStore('healthy');
    withPlanner(store);
    press(store, ['r']);
    expect(dialogPlan(store)).toMatchObject({ verb: 'restart', name: 'chainfire on 3 nodes', batch: 1 });
    expect(targetNodes(dialogPlan(store))).toEqual(['node01', 'node02', 'node03']);
  });

  it('a restart on a service that is down on two nodes targets those two nodes', () => {
    const store = sampleStore('quorum-lost');
    withPlanner(store);
    press(store, ['r']);
    expect(targetNodes(dialogPlan(store))).toEqual(['node02', 'node03']);
  });
});

describe('marks', () => {
  it('marked instances of different services and nodes become the targets of the next restart', () => {
    const store = sampleStore('healthy');
    withPlanner(store);
    press(store, ['2', 'l', ' ', 'l', 'j', ' ']);
    expect(marksOf(store)).toEqual(['chainfire@node01', 'flaredb@node02']);
    press(store, ['r']);
    expect(dialogPlan(store)).toMatchObject({ name: '2 marked' });
    expect(dialogPlan(store)?.refusals).toEqual([]);
  });

  it('Space toggles the marks of all instances of the selected row', () => {
    const store = sampleStore('healthy');
    press(store, [' ']);
    expect(marksOf(store)).toEqual(['chainfire@node01', 'chainfire@node02', 'chainfire@node03']);
    press(store, ['l', 'l', ' ']);
    expect(marksOf(store)).toEqual(['chainfire@node02', 'chainfire@node03']);
    press(store, ['h', ' ']);
    expect(marksOf(store)).toHaveLength(3);
    press(store, [' ']);
    expect(marksOf(store)).toEqual([]);
  });

  it('when one instance is marked, a restart targets that instance instead of the row under the cursor', () => {
    const store = sampleStore('healthy');
    withPlanner(store);
    press(store, ['l', 'l', ' ', 'j', 'r']);
    expect(store.getState().ui.dialog).toMatchObject({
      kind: 'confirm',
      plan: { targets: [{ service: 'chainfire', node: 'node01' }] },
    });
  });

  it('a bring-up ignores marks and acts on the node under the cursor', () => {
    const store = sampleStore('quorum-lost');
    const effects = withPlanner(store);
    press(store, ['2', 'l', ' ', 'j']);
    store.dispatch({ kind: 'command', command: 'bring-up' });
    expect(effects.at(-1)).toMatchObject({
      kind: 'plan',
      request: { verb: 'bring-up', target: { node: 'node02' } },
    });
  });

  it('pressing Esc or confirming the action on the marked rows clears the marks', () => {
    const store = sampleStore('healthy');
    const effects = withPlanner(store);
    press(store, [' ', 'esc']);
    expect(marksOf(store)).toEqual([]);
    press(store, [' ', 'r']);
    expect(marksOf(store)).toHaveLength(3);
    confirmDialog(store);
    expect(effects.at(-1)).toMatchObject({ kind: 'run-plan', plan: { name: '3 marked' } });
    expect(marksOf(store)).toEqual([]);
  });
});

describe('a running rollout', () => {
  it('a running rollout is paused by p at once, but resuming or aborting requires a confirmation', () => {
    const store = sampleStore('healthy');
    const rollout = startRollout(store);
    const controls: string[] = [];
    store.onEffect((effect) => effect.kind === 'control-rollout' && controls.push(effect.how));
    press(store, ['p']);
    store.dispatch({ kind: 'rollout', rollout: { ...rollout, pendingRequest: 'pause', state: 'paused' } });
    press(store, ['p']);
    // Resuming sends commands, so a letter alone is not enough.
    expect(controls).toEqual(['pause']);
    confirmDialog(store);
    runPaletteCommand(store, 'cancel');
    expect(controls).toEqual(['pause', 'resume']);
    confirmDialog(store);
    expect(controls).toEqual(['pause', 'resume', 'abort']);
    store.dispatch({ kind: 'rollout', rollout: { ...rollout, state: 'done', endedAtMs: 1 } });
    runPaletteCommand(store, 'cancel');
    press(store, ['p']);
    expect(controls).toHaveLength(3);
  });

  it('a running rollout prevents quitting the console with q', () => {
    const store = sampleStore('healthy');
    const rollout = startRollout(store);
    const quit = BINDINGS.find(({ command, chords }) => command === 'close' && chords.includes('q'));
    if (quit === undefined) throw new Error('no q');
    expect(availability(store.getState(), quit)).toBe(
      'restart chainfire on 3 nodes is still running; Ctrl-C quits anyway',
    );
    store.dispatch({ kind: 'rollout', rollout: { ...rollout, state: 'done', endedAtMs: 1 } });
    expect(availability(store.getState(), quit)).toBe(true);
  });
});
