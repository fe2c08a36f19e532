/**
 * Draws the whole screen for each distinct frame of the recorded incidents, and checks the rules that only a drawn screen
 * shows. `npm run score` checks the other rules on all traces. Only `npm run test:deep` draws all of them.
 */

import { expect, it } from 'vitest';
import { readTrace, traceNames } from '../../bench/traces/files.ts';
import { replay } from '../../bench/traces/replay.ts';
import { frameKey, reasonInHeadline, SIZES } from '../../bench/traces/screen-rules.ts';
import { progressBannerOf } from '../../src/state/progress-banner.ts';
import type { AppState } from '../../src/state/state.ts';
import { createStoreFrom } from '../../src/state/store.ts';
import { isQuick } from '../helpers/cases.ts';
import { mount } from '../helpers/mount.tsx';

const QUICK_TRACES = ['forgotten-transaction-blocks-the-orders'];

function* distinctFrames(name: string): Generator<AppState> {
  const seenKeys = new Set<string>();
  for (const state of replay(readTrace(name).entries)) {
    if (!seenKeys.has(frameKey(state))) yield state;
    seenKeys.add(frameKey(state));
  }
}

const brokenRules = (state: AppState, text: string): readonly string[] => {
  const lines = text.split('\n');
  const tabsRow = lines.findIndex((line) => line.startsWith('─ 1 tree'));
  const header = lines.slice(0, tabsRow);
  const tabBarRow = lines.findIndex((line) => /^─ (?:\[?what is new|.*: .*\[\w+\])/u.test(line));
  const reason = !progressBannerOf(state) && reasonInHeadline(state.cluster, header[1] ?? '');
  const isPaneEmpty = tabBarRow >= 0 && lines.slice(tabBarRow + 1, -2).every((line) => line.trim() === '');
  // The pane may quote the same words from a log or from a check, as evidence.
  const repetitions = reason
    ? lines.slice(2, tabBarRow < 0 ? undefined : tabBarRow).filter((line) => line.includes(reason))
    : [];
  return [
    /could not be drawn/u.test(text) && 'A part could not be drawn.',
    header.some((line) => /^ {3}next .*\S…/u.test(line)) &&
      header.some((line) => line.trim() === '') &&
      'The next step is cut although a row is free.',
    /\].*…/u.test(lines[tabBarRow] ?? '') && 'The name of a tab is cut.',
    isPaneEmpty && 'The pane is empty.',
    state.cluster.causes.length === 1 && repetitions.length > 0 && 'The headline is repeated.',
  ].flatMap((rule) => rule || []);
};

it.each(isQuick ? QUICK_TRACES : traceNames())(
  'every frame of the trace %s follows the rules of the screen',
  (name) => {
    let frameCount = 0;
    for (const state of distinctFrames(name))
      for (const { columns, rows } of SIZES) {
        const screen = mount(createStoreFrom(state), columns, rows);
        const text = screen.text();
        screen.unmount();
        frameCount += 1;
        expect(brokenRules(state, text), text).toEqual([]);
      }
    expect(frameCount).toBeGreaterThan(0);
  },
);
