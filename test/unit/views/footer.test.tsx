import { expect, it } from 'vitest';
import { press } from '../../../src/state/keys/resolve.ts';
import type { AppState } from '../../../src/state/state.ts';
import { type AppStore, createAppStore } from '../../../src/state/store.ts';
import { Footer } from '../../../src/views/frame/footer.tsx';
import { mount, textOf } from '../../helpers/mount.tsx';
import { withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { worldOf } from '../diagnose/world.ts';

const footerOf = (state: AppState, columns = 120): string => textOf(<Footer />, state, { columns });

const storeOf = (source: 'live' | 'past', topology = worldOf().topology): AppStore => {
  const { inventory, options, nowMs } = worldOf(2, undefined, topology);
  const mode = { readOnly: source === 'past', source };
  return createAppStore({ topology, inventory, options, nowMs, mode, timeZone: 0 });
};

it('offers the keys that travel first in the past, and none that would act', () => {
  const past = footerOf(storeOf('past').getState());
  expect(past).toMatch(/^ < earlier change {2}> later change/u);
  expect(past).not.toContain('restart');
  const live = footerOf(sampleStore('healthy').getState());
  expect(live).toContain('r restart');
  expect(live).not.toContain('change before');
});

it('says where the past is left: to the end of a replay, or to now', () => {
  const replay = storeOf('past').getState();
  expect(footerOf(replay)).toContain(':end');
  expect(footerOf({ ...replay, liveStatus: { verdict: 'ok', sentence: '', running: [] } })).toContain(':now');
});

it('shows the key for yes from the start, although it does not work at once', () => {
  const store = sampleStore('healthy');
  withPlanner(store);
  for (const key of ['l', 'j', 'r']) press(store, [key]);
  for (const columns of [40, 80]) expect(mount(store, columns).text()).toMatch(/Ctrl-Y unlocks shortly/u);
  store.dispatch({ kind: 'quiet' });
  for (const columns of [40, 80]) expect(mount(store, columns).text()).toMatch(/Ctrl-Y yes/u);
});

it('names the key of the fix first, while the console can do a step', () => {
  expect(footerOf(sampleStore('quorum-lost').getState())).toMatch(/^ ?F fix/u);
  expect(footerOf(sampleStore('node-lost').getState())).not.toContain('F fix');
});

it('has only keys that do something here', () => {
  expect(footerOf(sampleStore('healthy').getState(), 200)).toMatch(
    /^ L logs {2}enter open {2}r restart(?!.*(problem|broken|back))/u,
  );
  expect(footerOf(sampleStore('quorum-lost').getState())).toContain('n next problem');
  expect(footerOf(sampleStore('healthy', { readOnly: true }).getState())).not.toContain('restart');
});
