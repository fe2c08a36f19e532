/** The keys that people know from other programs, typed into the mounted app. */

import { expect, it } from 'vitest';
import { topFrame } from '../../../../src/state/state.ts';
import { mount } from '../../../helpers/mount.tsx';
import { sampleStore } from '../../../helpers/sample-cluster.ts';

const open = (...sample: Parameters<typeof sampleStore>) => {
  const store = sampleStore(...sample);
  const { press } = mount(store);
  const viewAfter = (...keys: string[]) => {
    press(...keys);
    return topFrame(store.getState().ui).view;
  };
  return { store, press, viewAfter };
};

it('Ctrl-U erases an input', () => {
  const { store, press } = open('healthy');
  press('/', 'iam', '\u0015', 'dns');
  expect(store.getState().ui.filter).toEqual({ text: 'dns', editing: true });
});

it('q goes back from every view, and quits only from the first', () => {
  const { store, viewAfter } = open('quorum-lost');
  let quits = 0;
  store.onEffect(({ kind }) => {
    if (kind === 'quit') quits += 1;
  });
  for (const key of '2345?\r') expect(viewAfter(key, 'q'), key).toBe('tree');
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
