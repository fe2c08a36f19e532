/**
 * Tests that a cursor move renders only the affected rows. The rest of the screen is rendered after a pause in
 * typing, which the `quiet` event signals.
 */

import { Box, Text } from 'ink';
import { render } from 'ink-testing-library';
import { expect, it, onTestFinished } from 'vitest';
import { createTheme } from '../../../src/hooks/screen/theme.ts';
import { useAppState, useSelector } from '../../../src/hooks/use-store.ts';
import { ViewportContext } from '../../../src/hooks/use-viewport.ts';
import type { Effect } from '../../../src/state/effects.ts';
import { press } from '../../../src/state/keys/resolve.ts';
import { treeRowsOf } from '../../../src/state/rows.ts';
import { List } from '../../../src/views/parts/list.tsx';
import { Providers } from '../../../src/views/providers.tsx';
import { HomeView } from '../../../src/views/tree/home-view.tsx';
import { mount } from '../../helpers/mount.tsx';
import { NOW_MS, sampleStore } from '../../helpers/sample-cluster.ts';

const PLAIN = createTheme({ ascii: false, color: 'none' });

/**
 * Mounts the tree rows below a header that subscribes to the whole state. `rendersDuring` runs a change, and returns
 * the components that it rendered and the number of frames.
 */
const mountWithRenderLog = async () => {
  const store = sampleStore('healthy');
  const rendered: string[] = [];
  const recordRender = (name: string) => {
    rendered.push(name);
    return <Text>{name}</Text>;
  };
  const Header = () => useAppState() && recordRender('header');
  const Rows = () => (
    <List items={useSelector(treeRowsOf)} idOf={({ id }) => id}>
      {({ id }) => recordRender(id)}
    </List>
  );
  const { frames, unmount } = render(
    <Providers store={store} theme={PLAIN}>
      <Box flexDirection="column" height={20}>
        <Header />
        <Rows />
      </Box>
    </Providers>,
  );
  onTestFinished(unmount);
  const rendersDuring = async (change: () => void) => {
    const framesBefore = frames.length;
    rendered.length = 0;
    change();
    await new Promise(setImmediate);
    return { rendered: [...rendered], frames: frames.length - framesBefore };
  };
  await rendersDuring(() => press(store, ['?', '?']));
  return { store, rendersDuring };
};

it('a cursor move redraws only the old and the new row, and defers the header until typing pauses', async () => {
  const { store, rendersDuring } = await mountWithRenderLog();
  const { rendered } = await rendersDuring(() => press(store, ['j']));
  expect(rendered).toEqual(['service:chainfire', 'service:flaredb']);
  expect((await rendersDuring(() => store.dispatch({ kind: 'quiet' }))).rendered).toContain('header');
});

it('a cursor move in a sorted list redraws the header without waiting for a pause in typing', async () => {
  const { store, rendersDuring } = await mountWithRenderLog();
  await rendersDuring(() => press(store, ['O']));
  // The first move also removes the notice about columns without figures.
  await rendersDuring(() => press(store, ['j']));
  expect((await rendersDuring(() => press(store, ['j']))).rendered).toContain('header');
});

it('lays out the tree and its panes in one frame', async () => {
  const { frames, unmount } = render(
    <Providers store={sampleStore('healthy')} theme={PLAIN}>
      <ViewportContext value={{ columns: 100, rows: 30 }}>
        <HomeView />
      </ViewportContext>
    </Providers>,
  );
  onTestFinished(unmount);
  await new Promise(setImmediate);
  expect(frames).toEqual([expect.stringMatching(/chainfire[\s\S]*k8shost/u)]);
});

it('renders a single frame for several keys that arrive together', async () => {
  const { store, rendersDuring } = await mountWithRenderLog();
  expect(await rendersDuring(() => press(store, ['j', 'j', 'j']))).toEqual({
    rendered: ['service:chainfire', 'service:iam'],
    frames: 1,
  });
});

it('while the cursor moves, the detail pane keeps the title of the old row until the keys pause, but r already acts on the new row', () => {
  const store = sampleStore('quorum-lost');
  const effects: Effect[] = [];
  store.onEffect((effect) => effects.push(effect));
  const screen = mount(store, 120, 40);
  expect(screen.press('g', 'l', 'j')).toMatch(/─ chainfire on node01:[\s\S]*r restart/u);

  press(store, ['k', 'k']);
  expect(screen.text()).toMatch(/❯. Level 1/u);
  expect(screen.text()).toContain('─ chainfire on node01:');
  store.dispatch({ kind: 'quiet' });
  expect(screen.text()).not.toContain('─ chainfire on node01:');
  expect(screen.text().split('\n').at(-1)).not.toContain('r restart');

  press(store, ['j', 'j', 'j']);
  press(store, ['r']);
  expect(effects).toMatchObject([{ kind: 'plan', request: { target: { node: 'node02' } } }]);
});

it('renders a new log line at once, even while the cursor is moving', () => {
  const store = sampleStore('healthy');
  const screen = mount(store, 120, 40);
  press(store, ['j']);
  const line = {
    unit: 'flaredb.service',
    priority: 6,
    from: 'unit',
    text: 'compacted',
    atMs: NOW_MS,
  } as const;
  const observations = [{ kind: 'log', node: 'node01', lines: [line], dropped: 0 }] as const;
  store.dispatch({ kind: 'observed', nowMs: NOW_MS, observations });
  expect(screen.text()).toMatch(/flaredb: \[log\][\s\S]*compacted/u);
});
