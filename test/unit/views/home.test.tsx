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

describe('a new outage', () => {
  /** A healthy cluster on which the operator has pressed `keys`, and has then left the keyboard alone. */
  const leftAfter = (...keys: readonly string[]) => {
    const store = sampleStore('healthy');
    const screen = mount(store, 120, 40);
    screen.press(...keys);
    poll(store);
    return { store, screen };
  };

  it('moves the cursor to its cause, although the operator has moved it earlier', () => {
    const { store, screen } = leftAfter('j');
    expect(cursorRow(screen.text())).toContain('▸ flaredb');
    poll(store, 'fiberlb');
    expect(cursorRow(screen.text())).toContain('▸ fiberlb');
  });

  it('leaves the cursor alone if the operator has just pressed a key, and then names the key that goes there', () => {
    const store = sampleStore('healthy');
    const screen = mount(store, 120, 40);
    screen.press('j');
    poll(store, 'fiberlb');
    expect(cursorRow(screen.text())).toContain('▸ flaredb');
    expect(screen.text()).toMatch(/next +read the log of fiberlb on node02 +n goes there/u);
    expect(screen.press('n')).toMatch(/next +read the log of fiberlb on node02 +L logs/u);
  });

  it.each([
    ['the palette is open', ['j', ':'], [], 'flaredb'],
    ['the palette is open on a row that nobody has chosen', [':'], [], 'chainfire'],
    ['a page is open', ['j', '\r'], ['q'], 'flaredb'],
    ['rows are marked', ['j', ' '], [], 'flaredb'],
  ])('leaves the cursor alone while %s', (_, keys, laterKeys, service) => {
    const { store, screen } = leftAfter(...keys);
    poll(store, 'fiberlb');
    expect(cursorRow(laterKeys.length > 0 ? screen.press(...laterKeys) : screen.text())).toContain(
      ` ${service} `,
    );
  });

  it('leaves a filter that was just typed, because it chooses the targets of a key, and n then clears it', () => {
    const store = sampleStore('healthy');
    const screen = mount(store, 120, 40);
    screen.press('/', 'iam', '\r');
    poll(store, 'fiberlb');
    expect(screen.text()).toMatch(/n goes there.*filter iam/su);
    expect(cursorRow(screen.press('n'))).toContain('▸ fiberlb');
  });

  it('clears a filter of the tree that would hide it, but not one that is being typed', () => {
    const stale = leftAfter('/', 'iam', '\r');
    poll(stale.store, 'fiberlb');
    expect(cursorRow(stale.screen.text())).toContain('▸ fiberlb');
    const typed = leftAfter('/', 'iam');
    poll(typed.store, 'fiberlb');
    expect(typed.store.getState().ui.filter).toEqual({ text: 'iam', editing: true });
  });

  it('clears the filter of the tree while another view is on the screen', () => {
    const { store, screen } = leftAfter('/', 'iam', '\r', '4');
    poll(store, 'fiberlb');
    expect(cursorRow(screen.press('1'))).toContain('▸ fiberlb');
  });
});

it('a filter stays in the view in which it was typed', () => {
  const screen = mount(sampleStore('quorum-lost'));
  expect(screen.press('4', '/', 'nothing', '\r', '1')).toContain('▸ chainfire');
  expect(screen.press('4')).toContain('filter nothing');
});

describe('who needs whom', () => {
  it('each row names the services that it uses', () => {
    expect(mount(sampleStore('healthy'), 120, 40).text()).toMatch(
      /▸ iam +flaredb +● ok[\s\S]*▸ k8shost +chainfire, novanet +● ok/u,
    );
    expect(mount(sampleStore('healthy')).text()).toMatch(/▸ k8shost +chainfire, novanet +● ok/u);
  });

  it('d draws the tree by dependency, and by level again', () => {
    const screen = mount(sampleStore('healthy'));
    expect(screen.press('d')).toMatch(/└━▸ iam/u);
    expect(screen.press('d')).toContain('Level 2');
  });

  it.each([
    ['deps', 'by dependency (deps)'],
    ['cert', 'blind spots (certificates)'],
    ['top', 'units (top)'],
    // The status of a stuck restart names this entry, wherever the cursor is.
    ['kill iam node03', 'kill iam on node03'],
  ])('the palette finds a command by "%s"', (word, entry) => {
    expect(mount(sampleStore('healthy')).press(':', word).replaceAll(/[[\]]/gu, '')).toContain(`❯${entry}`);
  });
});

describe('the cursor', () => {
  it('when a service fails, the cursor moves to that service, whose details appear below the tree', () => {
    const store = sampleStore('healthy');
    const screen = mount(store, 120, 40);
    expect(cursorRow(screen.text())).toContain('chainfire');
    poll(store, 'fiberlb');
    expect(cursorRow(screen.text())).toContain('fiberlb');
    expect(screen.text()).toMatch(/\[details\].*\n FiberLB +◐/u);
    poll(store, 'novanet');
    expect(cursorRow(screen.text())).toContain('novanet');
  });

  it('a cursor that the operator has moved stops following failures, also after Esc, and n goes to the next one', () => {
    const store = sampleStore('healthy');
    const screen = mount(store);
    poll(store, 'fiberlb');
    expect(cursorRow(screen.press('j', 'j'))).toContain('lightningstor');
    poll(store, 'novanet');
    expect(cursorRow(screen.text())).toContain('lightningstor');
    expect(cursorRow(screen.press('g'))).toContain('chainfire');
    // Nothing follows Esc within the read, so the keyboard would wait for the rest of a key.
    store.dispatch({ kind: 'command', command: 'back' });
    expect(cursorRow(screen.text())).toContain('chainfire');
    expect(cursorRow(screen.press('n'))).toContain('novanet');
  });

  it('the cursor stays on a recovered service whose page the operator opened during the failure', () => {
    const store = sampleStore('healthy');
    const screen = mount(store);
    poll(store, 'fiberlb');
    screen.press('\r', 'q');
    poll(store);
    expect(cursorRow(screen.text())).toMatch(/fiberlb .*● ok/u);
  });

  it('when the selected unreachable node recovers, the cursor stays on that node', () => {
    const store = sampleStore('node-lost');
    const screen = mount(store);
    screen.press('G');
    poll(store);
    expect(screen.text()).not.toContain('unreachable.');
    expect(cursorRow(screen.text())).toContain('Node node02');
  });

  it('the cursor moves to an unreachable node, which the service rows mark with a cross', () => {
    const screen = mount(sampleStore('node-lost'), 120, 40);
    expect(cursorRow(screen.text())).toMatch(/^❯✖ Node node02/u);
    expect(screen.text()).toMatch(/ iam .* ● +✖ no answer +● /u);
    expect(screen.press('\r')).toContain(' Node node02 ');
  });
});

describe('a dependency level in the tree', () => {
  it('a dependency level without a name is identified by its number in the tree and in the palette', () => {
    const state = sampleStore('healthy').getState();
    const withoutTitles = <T extends object>(levels: readonly T[]) =>
      levels.map((one) => ({ ...one, title: '' }));
    const topology = { ...state.topology, levels: withoutTitles(state.topology.levels) };
    const cluster = { ...state.cluster, topology, levels: withoutTitles(state.cluster.levels) };
    const screen = mount(createStoreFrom({ ...state, topology, cluster }));
    const text = screen.text();
    expect(text).toMatch(
      /LEVEL +SERVICE .*\n❯ +1 +▸ chainfire .*\n +▸ flaredb .*\n +2 +▸ iam .*\n +3 +▸ plasmavmc /u,
    );
    expect(text).not.toContain('Level');
    expect(screen.press(':', ...'level 2', '\r')).toMatch(/Level 2 +● ok.*Services\s+● iam/su);
  });

  it('a folded level shows its verdict, and unfolds when a filter or the palette finds a service in that level', () => {
    const screen = mount(sampleStore('quorum-lost'));
    const folded = screen.press('h', 'h');
    expect(cursorRow(folded)).toBe('❯✖ Level 1 · Foundation ▸ down, 2 services');
    expect(folded).not.toContain('▸ flaredb');
    expect(screen.press('/', 'f', 'l', 'a', 'r')).toContain('▸ flaredb');
    expect(cursorRow(screen.press(CTRL_U, '\r', ':', ...'flaredb', '\r'))).toContain('flaredb');
  });
});

describe('a healthy cluster', () => {
  it('the tree of a healthy cluster shows the counts that services report, such as VMs and volumes', () => {
    expect(mount(sampleStore('healthy')).text()).toMatch(
      /plasmavmc .*● ok {2}42 VMs[\s\S]*● ok {2}15 volumes/u,
    );
  });

  it.each([
    [80, 24],
    [120, 40],
  ])('the home view of a healthy cluster stays the same while latencies change (%i×%i)', (columns, rows) => {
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
  it('a service on 200 nodes shows its unhealthy nodes as a range, and lists those nodes first when unfolded', () => {
    const screen = mount(sampleStore('two-hundred-nodes'));
    expect(cursorRow(screen.text())).toMatch(/flashdns .* ◐ node\[062-065\] {2}● 196 ok$/u);
    expect(cursorRow(screen.press('l', 'j'))).toContain('node062');
  });
});
