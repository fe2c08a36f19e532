/** Tests the detail page of a service that consists of several units on one node. */

import { describe, expect, it } from 'vitest';
import type { LogLine, Observation } from '../../../src/model/observation.ts';
import { type AppStore, createAppStore } from '../../../src/state/store.ts';
import { SubjectPage } from '../../../src/views/detail/subject-page.tsx';
import { textOf } from '../../helpers/mount.tsx';
import { failedWithExit } from '../../helpers/screen-text.ts';
import { FAILED_WORKER, poolTopology, poolUnits, UNLOADED_WORKER } from '../../helpers/worker-pool.ts';
import { EVALUATION_OPTIONS, START_MS, worldWithNodes } from '../diagnose/world.ts';

const workerLogLine = (id: number, atMs: number, text: string): LogLine => ({
  ...{ unit: `worker@${id}.service`, atMs, text, priority: 6, from: 'unit' },
});

const workerPoolStore = (): AppStore => {
  const topology = poolTopology();
  const { inventory } = worldWithNodes(1, undefined, topology);
  const store = createAppStore({
    ...{ topology, inventory, options: EVALUATION_OPTIONS, nowMs: START_MS, timeZone: 0 },
    mode: { readOnly: false, source: 'live' },
  });
  const units = poolUnits({ 'worker@2.service': FAILED_WORKER, 'worker@10.service': UNLOADED_WORKER });
  const lines = [workerLogLine(2, START_MS + 20, 'second'), workerLogLine(1, START_MS + 10, 'first')];
  const observations: readonly Observation[] = [
    { kind: 'connection', node: 'node01', connection: { state: 'up', sinceMs: START_MS } },
    { kind: 'feed', node: 'node01', feed: 'journal', state: { state: 'live', sinceMs: START_MS } },
    { kind: 'log', node: 'node01', lines, dropped: 0 },
    { kind: 'units', node: 'node01', snapshot: { atMs: START_MS, monotonicMs: 1_000_000, units } },
  ];
  store.dispatch({ kind: 'observed', observations, nowMs: START_MS });
  return store;
};

const renderPage = (id: string): string => textOf(<SubjectPage id={id} />, workerPoolStore().getState());

describe('the page of an instance with several units', () => {
  it('the page of an instance with several units lists failed units first, and merges the log lines of all units by time', () => {
    const text = renderPage('instance:worker@node01');
    expect(text).toContain(`1 of 3 units down: worker@2 ${failedWithExit(3)}`);
    expect(text).toMatch(/worker@2 · failed \(failed\).*\n.*worker@1 · active \(running\)/u);
    expect(text).toContain('stopped and not enabled: worker@10');
    expect(text).toMatch(/worker@1: first\n.*worker@2: second/u);
  });
});
