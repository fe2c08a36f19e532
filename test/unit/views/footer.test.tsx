/** Tests which key hints the footer shows, both live and while viewing recorded history. */

import { expect, it } from 'vitest';
import { press } from '../../../src/state/keys/resolve.ts';
import type { AppState } from '../../../src/state/state.ts';
import { type AppStore, createAppStore } from '../../../src/state/store.ts';
import { Footer } from '../../../src/views/frame/footer.tsx';
import { mount, textOf } from '../../helpers/mount.tsx';
import { withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { worldWithNodes } from '../diagnose/world.ts';

const footerOf = (state: AppState, columns = 120): string => textOf(<Footer />, state, { columns });

const storeOf = (source: 'live' | 'past', topology = worldWithNodes().topology): AppStore => {
  const { inventory, options, nowMs } = worldWithNodes(2, undefined, topology);
  const mode = { readOnly: source === 'past', source };
  return createAppStore({ topology, inventory, options, nowMs, mode, timeZone: 0 });
};

it('shows the history navigation keys first, and no action keys, while viewing the past', () => {
  const past = footerOf(storeOf('past').getState());
  expect(past).toMatch(/^ < earlier change {2}> later change/u);
  expect(past).not.toContain('restart');
  const live = footerOf(sampleStore('healthy').getState());
  expect(live).toContain('r restart');
  expect(live).not.toContain('earlier change');
});

it('offers :end in a replay, and :now when there is a live session to return to', () => {
  const replay = storeOf('past').getState();
  expect(footerOf(replay)).toContain(':end');
  expect(footerOf({ ...replay, liveStatus: { verdict: 'ok', sentence: '', running: [] } })).toContain(':now');
});

it('shows Ctrl-Y as locked in a new confirmation, and as available after a pause in typing', () => {
  const store = sampleStore('healthy');
  withPlanner(store);
  for (const key of ['l', 'j', 'r']) press(store, [key]);
  for (const columns of [40, 80]) expect(mount(store, columns).text()).toMatch(/Ctrl-Y unlocks shortly/u);
  store.dispatch({ kind: 'quiet' });
  for (const columns of [40, 80]) expect(mount(store, columns).text()).toMatch(/Ctrl-Y yes/u);
});

it('shows the fix key first, and only if an automatic fix is available', () => {
  expect(footerOf(sampleStore('quorum-lost').getState())).toMatch(/^ ?F fix/u);
  expect(footerOf(sampleStore('node-lost').getState())).not.toContain('F fix');
});

it('shows only the keys that apply in the current state', () => {
  expect(footerOf(sampleStore('healthy').getState(), 200)).toMatch(
    /^ L logs {2}enter open {2}r restart(?!.*(problem|broken|back))/u,
  );
  expect(footerOf(sampleStore('quorum-lost').getState())).toContain('n next problem');
  expect(footerOf(sampleStore('healthy', { readOnly: true }).getState())).not.toContain('restart');
});
