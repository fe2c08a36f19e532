/** The keys that people know from other programs, typed into the mounted app. */

import { describe, expect, it } from 'vitest';
import { MAIN_VIEWS } from '../../../../src/state/main-views.ts';
import { pageStep } from '../../../../src/state/move.ts';
import { rowIds, selectedRow } from '../../../../src/state/rows.ts';
import { visibleViews } from '../../../../src/state/stack.ts';
import { topFrame } from '../../../../src/state/state.ts';
import { mount } from '../../../helpers/mount.tsx';
import { sampleStore } from '../../../helpers/sample-cluster.ts';

const TAB = '\t';
const SHIFT_TAB = '\u001b[Z';
const CTRL_D = '\u0004';
const CTRL_U = '\u0015';
const F1 = '\u001bOP';

const open = (...sample: Parameters<typeof sampleStore>) => {
  const store = sampleStore(...sample);
  const { press } = mount(store);
  const viewAfter = (...keys: string[]) => {
    press(...keys);
    return topFrame(store.getState().ui).view;
  };
  return { store, press, viewAfter };
};

describe('Tab and Shift-Tab', () => {
  it('go round the views that are not hidden', () => {
    const { store, viewAfter } = open('healthy');
    const visible = visibleViews(store.getState());
    expect(visible.length).toBeLessThan(MAIN_VIEWS.length);
    expect(visible.map(() => viewAfter(TAB))).toEqual([...visible.slice(1), 'tree']);
    expect(visible.map(() => viewAfter(SHIFT_TAB))).toEqual(visible.toReversed());
  });

  it('go on from the view beneath a page', () => {
    const { viewAfter } = open('healthy');
    expect(viewAfter('2', '\r')).toBe('detail');
    expect(viewAfter(TAB)).toBe('events');
  });

  it('give way to a configured key', () => {
    const { store, viewAfter } = open('quorum-lost', { keys: new Map([['next-problem', ['tab']]]) });
    const before = selectedRow(store.getState());
    expect(viewAfter(TAB)).toBe('tree');
    expect(selectedRow(store.getState())).not.toBe(before);
    expect(viewAfter('3', TAB)).toBe('events');
  });
});

describe('Ctrl-D and Ctrl-U', () => {
  it('move by half a page', () => {
    const { store, press } = open('healthy');
    const placeAfter = (key: string): number => {
      press(key);
      const state = store.getState();
      return rowIds(state, topFrame(state.ui)).indexOf(selectedRow(state) ?? '');
    };
    const first = placeAfter('g');
    expect(placeAfter(CTRL_D)).toBe(first + Math.ceil(pageStep(store.getState()) / 2));
    expect(placeAfter(CTRL_U)).toBe(first);
  });

  it('leave Ctrl-U to an open input', () => {
    const { store, press } = open('healthy');
    press('/', 'iam', CTRL_U, 'dns');
    expect(store.getState().ui.filter).toEqual({ text: 'dns', editing: true });
  });
});

it('F1 opens the help, and closes it', () => {
  const { viewAfter } = open('healthy');
  expect([viewAfter(F1), viewAfter(F1)]).toEqual(['help', 'tree']);
});

it('q goes back from every view, and quits only from the first', () => {
  const { store, viewAfter } = open('quorum-lost');
  let quits = 0;
  store.onEffect(({ kind }) => {
    if (kind === 'quit') quits += 1;
  });
  for (const key of '23456N?\r') expect(viewAfter(key, 'q'), key).toBe('tree');
  expect(quits).toBe(0);
  viewAfter('q');
  expect(quits).toBe(1);
});

it.each(['jjl', 'jll', '2jl\r'])('%j in one read does what its keys do one by one', (keys) => {
  const together = open('healthy').press(keys);
  const apart = open('healthy');
  expect(apart.press(...keys.slice(0, -1))).not.toBe(together);
  expect(apart.press(keys.slice(-1))).toBe(together);
});
