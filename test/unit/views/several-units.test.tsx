/** Tests the detail page of a service that consists of several units on one node. */

import { describe, expect, it } from 'vitest';
import type { LogLine, Observation } from '../../../src/model/observation.ts';
import { type AppStore, createAppStore } from '../../../src/state/store.ts';
import { SubjectPage } from '../../../src/views/detail/subject-page.tsx';
import { textOf } from '../../helpers/mount.tsx';
import { failedWithExit } from '../../helpers/screen-text.ts';
import { failed, forgotten, poolTopology, poolUnits } from '../../helpers/worker-pool.ts';
import { OPTIONS, START, worldOf } from '../diagnose/world.ts';

const workerLogLine = (id: number, atMs: number, text: string): LogLine => ({
  ...{ unit: `worker@${id}.service`, atMs, text, priority: 6, from: 'unit' },
});

const workerPoolStore = (): AppStore => {
  const topology = poolTopology();
  const { inventory } = worldOf(1, undefined, topology);
  const store = createAppStore({
    ...{ topology, inventory, options: OPTIONS, nowMs: START, timeZone: 0 },
    mode: { readOnly: false, source: 'live' },
  });
  const units = poolUnits({ 'worker@2.service': failed, 'worker@10.service': forgotten });
  const lines = [workerLogLine(2, START + 20, 'second'), workerLogLine(1, START + 10, 'first')];
  const observations: readonly Observation[] = [
    { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: START } },
    { kind: 'feed', node: 'node01', feed: 'journal', state: { state: 'live', sinceMs: START } },
    { kind: 'log', node: 'node01', lines, dropped: 0 },
    { kind: 'units', node: 'node01', snapshot: { atMs: START, monotonicMs: 1_000_000, units } },
  ];
  store.dispatch({ kind: 'observed', observations, nowMs: START });
  return store;
};

const renderPage = (id: string): string => textOf(<SubjectPage id={id} />, workerPoolStore().getState());

describe('the page of an instance with several units', () => {
  it('lists failed units first, and merges the log lines of all units by time', () => {
    const text = renderPage('instance:worker@node01');
    expect(text).toContain(`1 of 3 units down: worker@2 ${failedWithExit(3)}`);
    expect(text).toMatch(/worker@2 · failed \(failed\).*\n.*worker@1 · active \(running\)/u);
    expect(text).toContain('stopped and not enabled: worker@10');
    expect(text).toMatch(/worker@1: first\n.*worker@2: second/u);
  });
});
