/** Tests the next steps, in short and as a view. */

import { expect, it } from 'vitest';
import type { Observation } from '../../../src/model/observation.ts';
import { NextSteps } from '../../../src/views/steps/steps-view.tsx';
import { palette } from '../../helpers/keys.ts';
import { mount, textOf } from '../../helpers/mount.tsx';
import { NOW_MS, sampleStore } from '../../helpers/sample-cluster.ts';
import { NEXT_LABEL, pattern, readLogStep, restartStep } from '../../helpers/screen-text.ts';
import { fail, pass } from '../diagnose/world.ts';

it('say in full what to do, rather than how much it fixes', () => {
  const store = sampleStore('quorum-lost');
  const [last] = store.getState().facts.pushed.get('node02')?.logs.get('chainfire.service')?.slice(-1) ?? [];
  if (last === undefined) throw new Error('the sample has no log');
  const text = 'cannot open /var/lib/chainfire/lock: Permission denied';
  store.dispatch({
    kind: 'observed',
    observations: [{ kind: 'log', node: 'node02', lines: [{ ...last, from: 'unit', text }], dropped: 0 }],
    nowMs: NOW_MS,
  });
  const words = 'check its access to /var/lib/chainfire/lock: chainfire on node02';
  expect(textOf(<NextSteps />, store.getState(), { rows: 3 }).split('\n')).toContainEqual(
    expect.stringContaining(`${NEXT_LABEL}    ${words}`),
  );
});

it('do not ask for the last resort after the step before it has worked', () => {
  const store = sampleStore('node-lost');
  const targets = [...store.getState().facts.checks.values()].map(({ target }) => target);
  for (let nowMs = NOW_MS + 2000; nowMs <= NOW_MS + 10_000; nowMs += 2000) {
    const observations = targets.map((target): Observation => {
      const isSlow = target.instance === 'chainfire@node01';
      const result =
        target.node === 'node02' ? fail(nowMs, 'timeout') : pass(target, nowMs, {}, isSlow ? 1400 : 4);
      return { kind: 'probe', check: target.id, result };
    });
    store.dispatch({ kind: 'observed', observations, nowMs });
  }
  const screen = mount(store);
  screen.press(...palette('next steps'));
  expect(screen.text()).toMatch(/ 2 steps.*\. The last resort is for when nothing else helps\./u);
});

it('lead from a step by hand to the log that it is about', () => {
  const screen = mount(sampleStore('quorum-lost'));
  screen.press(...palette('next steps'));
  expect(screen.text()).toMatch(/how +manual; L shows the log of chainfire@node02/u);
  expect(screen.text()).toMatch(/^ F fix {2}L logs /mu);
});

it('say in words what a step fixes, and name the key for all steps', () => {
  const text = textOf(<NextSteps />, sampleStore('quorum-lost').getState(), { columns: 100, rows: 2 });
  expect(text.split('\n')).toEqual([
    expect.stringMatching(
      pattern`^${NEXT_LABEL} {4}${readLogStep('chainfire on node02')} +L logs {2}F fix {2}:next steps \(4 in all\)$`,
    ),
    `then    ${restartStep('chainfire', 'node02')} (about 30 s)`,
  ]);
  expect(textOf(<NextSteps />, sampleStore('healthy').getState())).toBe('');
});
