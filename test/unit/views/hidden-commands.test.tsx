/** Tests that commands and views without content are not offered. */
import { describe, expect, it } from 'vitest';
import { paletteHits } from '../../../src/state/keys/palette.ts';
import { withUi } from '../../../src/state/outcome.ts';
import type { AppState } from '../../../src/state/state.ts';
import { showView } from '../../../src/state/view-stack.ts';
import { Tabs } from '../../../src/views/frame/tabs.tsx';
import { HelpView } from '../../../src/views/help/help-view.tsx';
import { withActions } from '../../frames/sample-scenes.ts';
import { textOf } from '../../helpers/mount.tsx';
import { sampleStore } from '../../helpers/sample-cluster.ts';

const healthy = (): AppState => sampleStore('healthy').getState();

const withoutBootSteps = (state: AppState): AppState => ({
  ...state,
  topology: { ...state.topology, firstBoot: { ...state.topology.firstBoot, steps: [] } },
});

const withBootingNodes = (state: AppState): AppState => {
  const units = [...state.facts.units].map(
    ([node, one]) => [node, { ...one, systemState: 'starting' }] as const,
  );
  return { ...state, facts: { ...state.facts, units: new Map(units) } };
};

const withoutCapabilities = (state: AppState): AppState => ({
  ...state,
  cluster: { ...state.cluster, capabilities: [] },
});

const withoutRequestPath = (state: AppState): AppState => ({
  ...state,
  topology: { ...state.topology, flow: [] },
});

const withOneNode = (state: AppState): AppState => ({
  ...state,
  inventory: { ...state.inventory, nodes: state.inventory.nodes.slice(0, 1) },
});

const withRunningAction = (): AppState => {
  const store = sampleStore('healthy');
  withActions(store);
  return store.getState();
};

describe('the boot tab', () => {
  const tabsOf = (state: AppState): string => textOf(<Tabs />, state, { columns: 80 });

  it('the boot tab is hidden if there are no first-boot steps and no node boots', () => {
    expect(tabsOf(withoutBootSteps(healthy()))).toContain('─ 1 tree  2 nodes  3 units  4 events ─');
  });

  it.each([
    ['there are first-boot steps', healthy],
    ['a node boots', () => withBootingNodes(withoutBootSteps(healthy()))],
    ['its view is open', () => showView(withoutBootSteps(healthy()), 'first-boot')],
  ])('the boot tab is shown while %s', (_, stateOf) => {
    expect(tabsOf(stateOf())).toContain('4 events  5 boot');
  });
});

describe('commands without content', () => {
  /** Whether the palette and the full help offer the command. `help` is a part of its sentence in the help. */
  const offers = (state: AppState, title: string, help: string) => ({
    palette: paletteHits(withUi(state, { palette: { text: title, selectedId: undefined } })).some(
      ({ item }) => item.text === title,
    ),
    help: textOf(<HelpView />, withUi(state, { helpInFull: true }), { columns: 200, rows: 200 }).includes(
      help,
    ),
  });

  it.each([
    ['boot', 'Open the boot', healthy, () => withoutBootSteps(healthy())],
    [
      'impact',
      'Open the impact',
      () => withoutRequestPath(healthy()),
      () => withoutCapabilities(withoutRequestPath(healthy())),
    ],
    [
      'impact',
      'Open the impact',
      () => withoutCapabilities(healthy()),
      () => withoutCapabilities(withoutRequestPath(healthy())),
    ],
    ['next steps', 'Open the next steps', () => sampleStore('quorum-lost').getState(), healthy],
    ['cancel', 'End the selected or running action', withRunningAction, healthy],
    ['diff', 'Compare the nodes', healthy, () => withOneNode(healthy())],
  ])('the palette and the help offer ":%s" only if it has content', (title, help, withContent, without) => {
    expect(offers(withContent(), title, help)).toEqual({ palette: true, help: true });
    expect(offers(without(), title, help)).toEqual({ palette: false, help: false });
  });
});
