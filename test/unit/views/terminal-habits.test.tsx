/** Tests the mouse, Shift-Tab, the history of inputs, and that Esc leaves the cursor alone, on the whole screen. */

import { describe, expect, it } from 'vitest';
import { openTabOf } from '../../../src/state/pane/tabs.ts';
import { selectedRow } from '../../../src/state/rows.ts';
import { type Mode, topFrame } from '../../../src/state/state.ts';
import { KEY_BYTES } from '../../helpers/keys.ts';
import { dispatchLogBatches, numberedLogBatch } from '../../helpers/log-batches.ts';
import { mount } from '../../helpers/mount.tsx';
import { withPlanner } from '../../helpers/planner.ts';
import { sampleStore } from '../../helpers/sample-cluster.ts';
import { trafficOn } from '../diagnose/web-site.ts';

const { up = '', down = '', enter = '' } = KEY_BYTES;
const WHEEL_UP = '\u001b[<64;5;5M';
const WHEEL_DOWN = '\u001b[<65;5;5M';

const open = (situation: Parameters<typeof sampleStore>[0] = 'healthy', mode: Partial<Mode> = {}) => {
  const store = sampleStore(situation, { hasMouse: true, ...mode });
  const screen = mount(store, 120, 40);
  /** The report of the left button on the last place where the screen has this text. */
  const reportAt = (text: string, end: 'M' | 'm'): string => {
    const lines = screen.text().split('\n');
    const row = lines.findLastIndex((line) => line.includes(text));
    expect(row, `the screen shows ${text}`).toBeGreaterThanOrEqual(0);
    return `\u001b[<0;${(lines[row]?.indexOf(text) ?? 0) + 1};${row + 1}${end}`;
  };
  const click = (text: string): string => screen.press(reportAt(text, 'M'), reportAt(text, 'm'));
  const back = (): void => store.dispatch({ kind: 'command', command: 'back' });
  return { store, screen, reportAt, click, back, selected: () => selectedRow(store.getState()) };
};

describe('the mouse', () => {
  it('selects a row, a tab of the pane and a view, and the wheel moves the cursor', () => {
    const { store, screen, click, selected } = open();
    click('flashdns');
    expect(selected()).toBe('service:flashdns');
    screen.press(WHEEL_DOWN);
    expect(selected()).not.toBe('service:flashdns');
    screen.press(WHEEL_UP);
    expect(selected()).toBe('service:flashdns');
    click('graphs');
    expect(openTabOf(store.getState())).toBe('graphs');
    click('nodes  3');
    expect(topFrame(store.getState().ui).view).toBe('nodes');
  });

  it('does not overtake a key that arrives in the same read', () => {
    const { screen, reportAt, selected } = open();
    screen.press(`G${reportAt('flashdns', 'M')}${reportAt('flashdns', 'm')}`);
    expect(selected()).toBe('service:flashdns');
  });

  it('selects a line of a log', () => {
    const { store, screen, click } = open();
    screen.press('L');
    dispatchLogBatches(store, [numberedLogBatch('node01', 100)]);
    expect(click('line 90')).toMatch(/❯[^\n]*line 90\n/u);
  });

  it('neither answers nor closes a confirmation, wherever it clicks', () => {
    const { store, screen, selected } = open();
    const effects = withPlanner(store);
    screen.press('G', 'r');
    const before = selected();
    const cells = Array.from(
      { length: 40 * 12 },
      (_, index) => `${(index % 12) * 10 + 1};${Math.floor(index / 12) + 1}`,
    );
    screen.press(cells.map((cell) => `\u001b[<0;${cell}M\u001b[<0;${cell}m`).join(''), WHEEL_DOWN);
    // Like any other key, a confirmation that arrives together with more keys does not count.
    screen.press(`${WHEEL_UP}\u0019\u0019`);
    expect([effects.map(({ kind }) => kind), selected(), store.getState().ui.dialog?.kind]).toEqual([
      ['plan'],
      before,
      'confirm',
    ]);
  });

  it('explains how to select text after a drag, which selects no row', () => {
    const { screen, reportAt, selected } = open();
    const before = selected();
    expect(screen.press(reportAt('flashdns', 'M'), reportAt('fiberlb', 'm'))).toContain('hold Shift');
    expect(selected()).toBe(before);
  });

  it('does nothing if the setting has turned it off', () => {
    const { click, selected } = open('healthy', { hasMouse: false });
    click('flashdns');
    expect(selected()).toBe('service:chainfire');
  });
});

it('Shift-Tab goes back to the previous tab, and from the first to the last', () => {
  const { store, screen } = open();
  const first = openTabOf(store.getState());
  screen.press('\t', '\u001b[Z');
  expect(openTabOf(store.getState())).toBe(first);
  screen.press('\u001b[Z');
  expect(openTabOf(store.getState())).not.toBe(first);
  screen.press('\t');
  expect(openTabOf(store.getState())).toBe(first);
});

describe('the history', () => {
  it('of shell commands is recalled with the arrow keys, which return to the text that was being typed', () => {
    const { store, screen } = open();
    screen.press('!', 'uptime', enter, '!', 'df -h', enter, '!', 'fre');
    const textAfter = (key: string) => screen.press(key) && store.getState().ui.commandLine?.text;
    expect([up, up, up, down, down, down].map(textAfter)).toEqual([
      'df -h',
      'uptime',
      'uptime',
      'df -h',
      'fre',
      'fre',
    ]);
  });

  it('of the palette recalls the whole text of an entry, but never replaces a typed text', () => {
    const { store, screen, selected } = open();
    screen.press(':', 'flashd', enter, 'g', ':', 'nova', up);
    expect(store.getState().ui.palette?.text).toBe('nova');
    screen.press('\u0015', up);
    expect(store.getState().ui.palette?.text).toBe('flashdns');
    screen.press(enter);
    expect(selected()).toBe('service:flashdns');
  });
});

describe('Esc', () => {
  it.each([
    ['a move away from the cause', ['G']],
    ['a filter', ['/', 'flashdns', enter]],
    ['a sort order', ['O', 'j', 'j', 'j', 'j']],
  ])('leaves the cursor on its service after %s', (_, keys) => {
    const { screen, back, selected } = open('quorum-lost');
    const serviceOf = () => /:(\w+)/u.exec(selected() ?? '')?.[1];
    screen.press(...keys);
    const service = serviceOf();
    back();
    back();
    expect([service === 'chainfire', serviceOf()]).toEqual([false, service]);
  });
});

it('a healthy cluster opens on the service that has the traffic', () => {
  const { store, selected } = open();
  const { nowMs } = store.getState();
  const observations = [trafficOn('node01', { unit: 'fiberlb.service', atMs: nowMs })];
  store.dispatch({ kind: 'observed', observations, nowMs });
  expect(selected()).toBe('service:fiberlb');
});
