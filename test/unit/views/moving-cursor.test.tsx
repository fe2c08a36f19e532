/** What a move of the cursor renders, and what waits until the cursor rests. */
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

/** A list of the tree's rows below a header that takes the whole state. Both note when they are rendered. */
const counted = async () => {
  const store = sampleStore('healthy');
  const rendered: string[] = [];
  const note = (name: string) => {
    rendered.push(name);
    return <Text>{name}</Text>;
  };
  const Header = () => useAppState() && note('header');
  const Rows = () => (
    <List items={useSelector(treeRowsOf)} idOf={({ id }) => id}>
      {({ id }) => note(id)}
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
  const after = async (change: () => void) => {
    const before = frames.length;
    rendered.length = 0;
    change();
    await new Promise(setImmediate);
    return { rendered: [...rendered], frames: frames.length - before };
  };
  await after(() => press(store, ['?', '?']));
  return { store, after };
};

it('renders two rows for a move, and all else when the cursor rests', async () => {
  const { store, after } = await counted();
  const { rendered } = await after(() => press(store, ['j']));
  expect(rendered).toEqual(['service:chainfire', 'service:flaredb']);
  expect((await after(() => store.dispatch({ kind: 'quiet' }))).rendered).toContain('header');
});

it('renders all at once for a move among sorted rows, whose order may have changed', async () => {
  const { store, after } = await counted();
  await after(() => press(store, ['O']));
  // The first move also removes the notice about columns without figures.
  await after(() => press(store, ['j']));
  expect((await after(() => press(store, ['j']))).rendered).toContain('header');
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

it('makes one frame of keys that have piled up', async () => {
  const { store, after } = await counted();
  expect(await after(() => press(store, ['j', 'j', 'j']))).toEqual({
    rendered: ['service:chainfire', 'service:iam'],
    frames: 1,
  });
});

it('names the row that a pane still shows, while the keys are those of the new row', () => {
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

it('draws a change on a node while the cursor is on its way', () => {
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
