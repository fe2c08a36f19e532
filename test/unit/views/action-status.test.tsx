/** Tests the report on the newest action at the bottom of the screen. */
import { expect, it } from 'vitest';
import type { Action } from '../../../src/model/action.ts';
import { hasActionStatus } from '../../../src/views/actions/rollout-summary.ts';
import { ActionStatus } from '../../../src/views/frame/status-lines.tsx';
import { textOf } from '../../helpers/mount.tsx';
import { planInDialog, withPlanner } from '../../helpers/planner.ts';
import { NOW_MS, sampleStore } from '../../helpers/sample-cluster.ts';

/** Returns a store with a restart of chainfire@node01 that began 24 s ago. */
const storeWithAction = (overrides: Partial<Action>) => {
  const store = sampleStore('healthy');
  withPlanner(store);
  for (const command of ['view-nodes', 'unfold', 'restart'] as const)
    store.dispatch({ kind: 'command', command });
  const plan = planInDialog(store);
  for (const command of ['cancel', 'view-tree'] as const) store.dispatch({ kind: 'command', command });
  const action: Action = {
    id: '1',
    plan,
    phase: 'running',
    startedAtMs: NOW_MS - 24_000,
    message: 'ssh',
    ...overrides,
  };
  store.dispatch({ kind: 'action', action });
  return store;
};

it('shows the status text in the separator line if it fits, and never truncates it', () => {
  const state = storeWithAction({}).getState();
  expect(textOf(<ActionStatus />, state)).toBe(
    '─ ◌ restart chainfire@node01  0:24 of about 0:36  command running ── 4 details ─',
  );
  for (let columns = 73; columns < 80; columns += 1)
    expect(textOf(<ActionStatus />, state, { columns })).toMatch(/0:36\s[^…]*command running/u);
});

it('wraps a long outcome message to three rows', () => {
  const message = 'no leader '.repeat(40).trim();
  const state = storeWithAction({ phase: 'done', outcome: 'failed', endedAtMs: NOW_MS, message }).getState();
  const messageRow = expect.stringMatching(/^ {3}(?:no|leader) /u);
  expect(textOf(<ActionStatus />, state).split('\n')).toEqual([
    expect.stringMatching(/^─ ✖ restart chainfire@node01 ─+ L log {2}esc dismisses {2}4 details ─$/u),
    messageRow,
    messageRow,
    messageRow,
  ]);
});

it('hides the action status in the events view, which shows the details', () => {
  const store = storeWithAction({});
  expect(hasActionStatus(store.getState())).toBe(true);
  store.dispatch({ kind: 'command', command: 'view-events' });
  expect(hasActionStatus(store.getState())).toBe(false);
  expect(textOf(<ActionStatus />, store.getState())).toBe('');
});
