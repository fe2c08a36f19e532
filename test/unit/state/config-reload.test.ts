/** Tests how the app state changes when a new topology, inventory or mode is loaded while the console runs. */

import { describe, expect, it } from 'vitest';
import type { Observation } from '../../../src/model/observation.ts';
import { selectedRow } from '../../../src/state/rows.ts';
import type { AppState } from '../../../src/state/state.ts';
import type { AppStore } from '../../../src/state/store.ts';
import { sampleInventory, sampleStore } from '../../helpers/sample-cluster.ts';

const reconfigure = (
  store: AppStore,
  change: Partial<Pick<AppState, 'topology' | 'inventory' | 'mode' | 'options'>>,
): void => {
  const { topology, inventory, options, mode } = store.getState();
  store.dispatch({ kind: 'configured', ...{ topology, inventory, options, mode }, ...change });
};
const runCommands = (
  store: AppStore,
  ...commands: readonly ('move-down' | 'unfold' | 'mark' | 'pause')[]
): void => {
  for (const command of commands) store.dispatch({ kind: 'command', command });
};

describe('a new configuration', () => {
  it('a configuration reload keeps the data of existing nodes, and starts an added node without data', () => {
    const store = sampleStore('quorum-lost');
    const before = store.getState();
    reconfigure(store, { inventory: sampleInventory(4) });
    const { facts, cluster, events } = store.getState();
    for (const [id, check] of before.facts.checks) expect(facts.checks.get(id)).toBe(check);
    expect(facts.units.get('node02')).toBe(before.facts.units.get('node02'));
    expect(facts.units.has('node04')).toBe(false);
    expect(cluster.instances.get('iam@node04')?.verdict).not.toBe('ok');
    expect(cluster.instances.get('chainfire@node02')?.verdict).toBe('down');
    expect(cluster.services.get('chainfire')?.quorum).toMatchObject({ expected: 4, needed: 3 });
    // Known states add no events.
    expect(events.filter(({ subject }) => subject.kind === 'instance')).toEqual(
      before.events.filter(({ subject }) => subject.kind === 'instance'),
    );
  });

  it('a configuration reload drops the data and marks of a removed node, and the data of a node with a new address', () => {
    const store = sampleStore('healthy');
    runCommands(store, 'unfold', 'move-down', 'move-down', 'move-down', 'mark');
    expect([...store.getState().ui.marks]).toEqual(['chainfire@node03']);
    const { nodes, cluster } = store.getState().inventory;
    const changedNodes = nodes
      .filter(({ name }) => name !== 'node03')
      .map((node) => (node.name === 'node02' ? { ...node, address: '10.9.9.9', ssh: 'elsewhere' } : node));
    reconfigure(store, { inventory: { cluster, nodes: changedNodes } });
    const { facts, ui, cluster: evaluated } = store.getState();
    expect(ui.marks.size).toBe(0);
    expect(evaluated.nodes.has('node03')).toBe(false);
    expect([...facts.connections.keys()]).toEqual(['node01', 'node02']);
    expect(facts.connections.get('node02')).toEqual({ state: 'none' });
    expect(facts.units.has('node02')).toBe(false);
    expect(facts.units.has('node01')).toBe(true);
    const historyLength = (id: string): number => facts.checks.get(id as never)?.history.length ?? -1;
    const ids = [...facts.checks.keys()];
    expect(ids.filter((id) => id.includes('@node02')).map(historyLength)).toEqual(
      ids.filter((id) => id.includes('@node02')).map(() => 0),
    );
    expect(Math.min(...ids.filter((id) => id.includes('@node01')).map(historyLength))).toBeGreaterThan(0);
  });

  it('after a service is added to the configuration, the cluster is not reported as healthy until the logs have been read again', () => {
    const store = sampleStore('healthy');
    const { topology, inventory, nowMs } = store.getState();
    const observe = (observations: (node: string) => Observation[]) =>
      store.dispatch({
        kind: 'observed',
        nowMs,
        observations: inventory.nodes.flatMap(({ name }) => observations(name)),
      });
    const readLogs = () => observe((node) => [{ kind: 'logErrors', node, response: { errors: [] } }]);
    const verdict = () => store.getState().cluster.headline.verdict;
    observe((node) => [
      { kind: 'feed', node, feed: 'journal', state: { state: 'live', sinceMs: nowMs } },
      { kind: 'traffic', node, response: [] },
    ]);
    readLogs();
    expect(verdict()).toBe('ok');
    const [newService, ...otherServices] = topology.services.toReversed();
    reconfigure(store, { topology: { ...topology, services: otherServices.toReversed() } });
    expect(verdict()).toBe('ok');
    const { facts } = sampleStore('healthy').getState();
    reconfigure(store, { topology });
    observe((node) =>
      [...facts.checks].flatMap(([check, { target, last }]) =>
        last && target.node === node && target.service === newService?.name
          ? { kind: 'probe', check, result: last }
          : [],
      ),
    );
    expect(store.getState().cluster.headline.sentence).toBe('Checking 3 nodes …');
    readLogs();
    expect(verdict()).toBe('ok');
  });

  it('a configuration reload that adds nodes resumes a paused display without moving the cursor', () => {
    const store = sampleStore('healthy');
    runCommands(store, 'move-down', 'move-down', 'move-down', 'pause');
    const row = selectedRow(store.getState());
    reconfigure(store, { inventory: sampleInventory(5) });
    expect(selectedRow(store.getState())).toBe(row);
    expect(store.getState().pausedData).toBeUndefined();
  });

  it('a configuration reload that changes nothing but the banner keeps the facts and verdicts', () => {
    const store = sampleStore('healthy');
    runCommands(store, 'pause');
    const { facts, cluster, options, pausedData } = store.getState();
    const mode = { ...store.getState().mode, banner: 'LAB' };
    reconfigure(store, { mode, options: { ...options } });
    expect(store.getState().mode.banner).toBe('LAB');
    expect(store.getState().facts).toBe(facts);
    expect(store.getState().cluster.instances).toBe(cluster.instances);
    expect(store.getState().pausedData).toBe(pausedData);
  });
});
