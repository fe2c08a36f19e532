/** Tests the suggested repair steps, both as the short list in the header and as the full view. */

import { expect, it } from 'vitest';
import type { Observation } from '../../../src/model/observation.ts';
import { NextSteps } from '../../../src/views/steps/steps-view.tsx';
import { paletteKeys } from '../../helpers/keys.ts';
import { mount, textOf } from '../../helpers/mount.tsx';
import { NOW_MS, sampleStore } from '../../helpers/sample-cluster.ts';
import { NEXT_LABEL, pattern, readLogStep, restartStep } from '../../helpers/screen-text.ts';
import { failingProbe, passingProbe } from '../diagnose/world.ts';

it('shows the whole text of a long step without truncating it', () => {
  const store = sampleStore('quorum-lost');
  const [lastLine] =
    store.getState().facts.pushed.get('node02')?.logs.get('chainfire.service')?.slice(-1) ?? [];
  if (lastLine === undefined) throw new Error('the sample has no log');
  const text = 'cannot open /var/lib/chainfire/lock: Permission denied';
  store.dispatch({
    kind: 'observed',
    observations: [{ kind: 'log', node: 'node02', lines: [{ ...lastLine, from: 'unit', text }], dropped: 0 }],
    nowMs: NOW_MS,
  });
  const stepText = 'check its access to /var/lib/chainfire/lock: chainfire on node02';
  expect(textOf(<NextSteps />, store.getState(), { rows: 3 }).replaceAll(/\s+/gu, ' ')).toContain(
    `${NEXT_LABEL} ${stepText} L logs F fix`,
  );
});

it('explains that the last-resort step applies only when nothing else helps', () => {
  const store = sampleStore('node-lost');
  const targets = [...store.getState().facts.checks.values()].map(({ target }) => target);
  for (let nowMs = NOW_MS + 2000; nowMs <= NOW_MS + 10_000; nowMs += 2000) {
    const observations = targets.map((target): Observation => {
      const isSlow = target.instance === 'chainfire@node01';
      const result =
        target.node === 'node02'
          ? failingProbe(nowMs, 'timeout')
          : passingProbe(target, nowMs, {}, isSlow ? 1400 : 4);
      return { kind: 'probe', check: target.id, result };
    });
    store.dispatch({ kind: 'observed', observations, nowMs });
  }
  const screen = mount(store);
  screen.press(...paletteKeys('next steps'));
  expect(screen.text()).toMatch(/ 2 steps.*\. The last resort is for when nothing else helps\./u);
});

it('offers the L key to open the log that a manual step refers to', () => {
  const screen = mount(sampleStore('quorum-lost'));
  screen.press(...paletteKeys('next steps'));
  expect(screen.text()).toMatch(/how +manual; L shows the log of chainfire@node02/u);
  expect(screen.text()).toMatch(/^ F fix {2}L logs /mu);
});

it('lists the first two steps with their keys in an outage, and nothing in a healthy cluster', () => {
  const text = textOf(<NextSteps />, sampleStore('quorum-lost').getState(), { columns: 100, rows: 2 });
  expect(text.split('\n')).toEqual([
    expect.stringMatching(
      pattern`^${NEXT_LABEL} {4}${readLogStep('chainfire on node02')} +L logs {2}F fix {2}:next steps \(4 in all\)$`,
    ),
    `then    ${restartStep('chainfire', 'node02')} (about 30 s)`,
  ]);
  expect(textOf(<NextSteps />, sampleStore('healthy').getState())).toBe('');
});
