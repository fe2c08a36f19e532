/** Tests that keys which are conventional in other terminal programs work as usual in the mounted app. */

import { expect, it } from 'vitest';
import { topFrame } from '../../../../src/state/state.ts';
import { mount } from '../../../helpers/mount.tsx';
import { sampleStore } from '../../../helpers/sample-cluster.ts';

const CTRL_U = '\u0015';

const mountSample = (...sample: Parameters<typeof sampleStore>) => {
  const store = sampleStore(...sample);
  const { press } = mount(store);
  const viewAfter = (...keys: string[]) => {
    press(...keys);
    return topFrame(store.getState().ui).view;
  };
  return { store, press, viewAfter };
};

it('Ctrl-U erases an input', () => {
  const { store, press } = mountSample('healthy');
  press('/', 'iam', CTRL_U, 'dns');
  expect(store.getState().ui.filter).toEqual({ text: 'dns', editing: true });
});

it('q goes back from every view, and quits only from the tree', () => {
  const { store, viewAfter } = mountSample('quorum-lost');
  let quitCount = 0;
  store.onEffect(({ kind }) => {
    if (kind === 'quit') quitCount += 1;
  });
  for (const key of '2345?\r') expect(viewAfter(key, 'q'), key).toBe('tree');
  expect(quitCount).toBe(0);
  viewAfter('q');
  expect(quitCount).toBe(1);
});

it.each(['jjl', 'jll', '2jl\r'])(
  'the keys %j give the same screen whether they arrive together or one by one',
  (keys) => {
    const batchedFrame = mountSample('healthy').press(keys);
    const separateApp = mountSample('healthy');
    expect(separateApp.press(...keys.slice(0, -1))).not.toBe(batchedFrame);
    expect(separateApp.press(keys.slice(-1))).toBe(batchedFrame);
  },
);
