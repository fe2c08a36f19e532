/** Tests the home view with keys: the tree, its levels, and the cursor that follows the cause. */
import { describe, expect, it } from 'vitest';
import type { Observation } from '../../../src/model/observation.ts';
import { expectedTargets } from '../../../src/model/topology/graph.ts';
import { type AppStore, createStoreFrom } from '../../../src/state/store.ts';
import { mount } from '../../helpers/mount.tsx';
import { failedProbeResult, healthyProbeResult, NOW_MS, sampleStore } from '../../helpers/sample-cluster.ts';

const CTRL_U = '\u0015';

const cursorRow = (frame: string): string => frame.split('\n').find((line) => line.includes('❯')) ?? '';
const belowTitle = (frame: string): string => frame.slice(frame.indexOf('\n'));

/** Dispatches three polls that take `latencyMs`. All checks pass, except those of `failingService` on node02. */
const poll = (store: AppStore, failingService?: string, latencyMs = 5): void => {
  const { topology, inventory } = store.getState();
  for (let round = 0; round < 3; round++) {
    const nowMs = Math.max(NOW_MS, store.getState().nowMs) + 2000;
    const observations = expectedTargets(topology, inventory).map(
      (target): Observation => ({
        kind: 'probe',
        check: target.id,
        result:
          target.service === failingService && target.node === 'node02'
            ? failedProbeResult(nowMs, 'refused', 'refused')
            : healthyProbeResult(target, nowMs, latencyMs),
      }),
    );
    store.dispatch({ kind: 'observed', observations, nowMs });
  }
};

describe('the cursor', () => {
  it('follows the failing service automatically, and its details appear below the tree', () => {
    const store = sampleStore('healthy');
    const screen = mount(store, 120, 40);
    expect(cursorRow(screen.text())).toContain('chainfire');
    poll(store, 'fiberlb');
    expect(cursorRow(screen.text())).toContain('fiberlb');
    expect(screen.text()).toMatch(/\[details\].*\n FiberLB +◐/u);
    poll(store, 'novanet');
    expect(cursorRow(screen.text())).toContain('novanet');
  });

  it('stops following failures once the operator moves it, until Esc is pressed', () => {
    const store = sampleStore('healthy');
    const screen = mount(store);
    poll(store, 'fiberlb');
    expect(cursorRow(screen.press('j', 'j'))).toContain('lightningstor');
    poll(store, 'novanet');
    expect(cursorRow(screen.text())).toContain('lightningstor');
    expect(cursorRow(screen.press('g'))).toContain('chainfire');
    // Nothing follows Esc within the read, so the keyboard would wait for the rest of a key.
    store.dispatch({ kind: 'command', command: 'back' });
    expect(cursorRow(screen.text())).toContain('novanet');
  });

  it('stays on a failed service after its recovery if the operator had opened its page', () => {
    const store = sampleStore('healthy');
    const screen = mount(store);
    poll(store, 'fiberlb');
    screen.press('\r', 'q');
    poll(store);
    expect(cursorRow(screen.text())).toMatch(/fiberlb +● ok/u);
  });

  it('stays on a node that comes back', () => {
    const store = sampleStore('node-lost');
    const screen = mount(store);
    screen.press('G');
    poll(store);
    expect(screen.text()).not.toContain('unreachable.');
    expect(cursorRow(screen.text())).toContain('Node node02');
  });

  it('moves to an unreachable node, which the service rows mark with a cross', () => {
    const screen = mount(sampleStore('node-lost'), 120, 40);
    expect(cursorRow(screen.text())).toMatch(/^❯✖ Node node02/u);
    expect(screen.text()).toMatch(/ iam .* ● +✖ no answer +● /u);
    expect(screen.press('\r')).toContain(' Node node02 ');
  });
});

describe('a dependency level in the tree', () => {
  it('is identified by its number, in the tree and in the palette, if it has no name', () => {
    const state = sampleStore('healthy').getState();
    const withoutTitles = <T extends object>(levels: readonly T[]) =>
      levels.map((one) => ({ ...one, title: '' }));
    const topology = { ...state.topology, levels: withoutTitles(state.topology.levels) };
    const cluster = { ...state.cluster, topology, levels: withoutTitles(state.cluster.levels) };
    const screen = mount(createStoreFrom({ ...state, topology, cluster }));
    const text = screen.text();
    expect(text).toMatch(
      /LEVEL SERVICE .*\n❯1 ┬─▸ chainfire .*\n {3}└─▸ flaredb .*\n 2 ──▸ iam .*\n 3 ┬─▸ plasmavmc /u,
    );
    expect(text).not.toContain('Level');
    expect(screen.press(':', ...'level 2', '\r')).toMatch(/Level 2 +● ok.*Services\s+● iam/su);
  });

  it('shows its verdict when folded, and unfolds when a filter or the palette finds one of its services', () => {
    const screen = mount(sampleStore('quorum-lost'));
    const folded = screen.press('h', 'h');
    expect(cursorRow(folded)).toBe('❯✖ Level 1 · Foundation ▸ down, 2 services');
    expect(folded).not.toContain('▸ flaredb');
    expect(screen.press('/', 'f', 'l', 'a', 'r')).toContain('▸ flaredb');
    expect(cursorRow(screen.press(CTRL_U, '\r', ':', ...'flaredb', '\r'))).toContain('flaredb');
  });
});

describe('a healthy cluster', () => {
  it('shows the counts that its services report, such as VMs and volumes', () => {
    expect(mount(sampleStore('healthy')).text()).toMatch(
      /plasmavmc +● ok {2}42 VMs[\s\S]*● ok {2}15 volumes/u,
    );
  });

  it.each([
    [80, 24],
    [120, 40],
  ])('renders the same screen at %i×%i while latencies change', (columns, rows) => {
    const store = sampleStore('healthy');
    const screen = mount(store, columns, rows);
    // The last of these polls is at a full ten seconds, when the screen is drawn.
    store.dispatch({ kind: 'tick', nowMs: NOW_MS + 3000 });
    poll(store, undefined, 3);
    const before = belowTitle(screen.text());
    poll(store, undefined, 17);
    expect(belowTitle(screen.text())).toBe(before);
  });
});

describe('two hundred nodes', () => {
  it('are summarised as a range of unhealthy nodes, which come first when the service is unfolded', () => {
    const screen = mount(sampleStore('two-hundred-nodes'));
    expect(cursorRow(screen.text())).toMatch(/flashdns .* ◐ node\[062-065\] {2}● 196 ok$/u);
    expect(cursorRow(screen.press('l', 'j'))).toContain('node062');
  });
});
