/** Tests when the nodes are asked for their journals, and what is said of one that refuses. */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { App } from '../../../src/app/app.ts';
import { createJournals } from '../../../src/app/journals.ts';
import type { Observation } from '../../../src/model/observation.ts';
import type { Link } from '../../../src/observe/ssh/types.ts';
import { runEffect } from '../../../src/state/events.ts';
import { createAppStore } from '../../../src/state/store.ts';
import { START, worldOf } from '../diagnose/world.ts';

const journal = readFileSync(
  new URL('../../fixtures/systemd/journal-unit-changes-trixie.out', import.meta.url),
  'utf8',
).replaceAll('calm.service', 'iam.service');
const REFUSAL = 'No journal files were opened due to insufficient permissions.';

/** A console on three nodes. node02 refuses its journal. */
const openConsole = () => {
  const { topology, inventory, options } = worldOf();
  const store = createAppStore({
    ...{ topology, inventory, options, nowMs: START, timeZone: 0 },
    mode: { readOnly: false, source: 'live' },
  });
  const asked: string[] = [];
  const linkOf = (node: string) =>
    ({
      node,
      state: () => ({ state: 'up' }),
      run: async () => {
        asked.push(node);
        const isRefused = node === 'node02';
        const answer = isRefused
          ? { exitCode: 1, stderr: REFUSAL, stdout: '' }
          : { exitCode: 0, stderr: '', stdout: journal };
        return { ok: true, truncated: false, ...answer };
      },
    }) as unknown as Link;
  const links = { link: linkOf } as unknown as App['links'];
  const config = () => ({ topology, inventory, ssh: { sudo: false } }) as ReturnType<App['config']>;
  const connect = (...nodes: readonly string[]): void => {
    const observations = nodes.flatMap((node): readonly Observation[] => [
      { kind: 'link', node, link: { state: 'up', sinceMs: START } },
      { kind: 'units', node, snapshot: { atMs: START, units: [], jobs: [] } as never },
    ]);
    store.dispatch({ kind: 'observed', observations, nowMs: START });
  };
  const journals = createJournals({ store, config, links });
  store.onEffect((effect) => runEffect({ 'read-journals': journals.read }, effect));
  return { store, asked, connect, journals };
};

it('asks nobody before the events are opened, and each node once, when it is connected', async () => {
  const { store, asked, connect, journals } = openConsole();
  connect('node01');
  expect(asked).toEqual([]);
  store.dispatch({ kind: 'command', command: 'view-events' });
  await journals.read();
  expect(asked).toEqual(['node01', 'node01']);
  connect('node03');
  await journals.read();
  store.dispatch({ kind: 'command', command: 'view-events' });
  await journals.read();
  // One question is about the watched units, and one about the failures of the others.
  expect(asked).toEqual(['node01', 'node01', 'node03', 'node03']);
  const subjects = store.getState().journals.map(({ subject }) => subject);
  for (const node of ['node01', 'node03']) {
    expect(subjects).toContainEqual({ kind: 'instance', service: 'iam', node });
  }
  const others = store.getState().journals.filter(({ subject, unit }) => subject.kind === 'node' && unit);
  expect(new Set(others.map(({ change }) => change))).toEqual(new Set(['failed']));
  journals.close();
});

it('names a node that refuses once, and shows the others', async () => {
  const { store, connect, journals } = openConsole();
  connect('node01', 'node02');
  await journals.read();
  const text = 'the journal of node02 does not tell what happened before';
  await expect.poll(() => store.getState().ui.notice?.text).toBe(text);
  expect(store.getState().journals.length).toBeGreaterThan(0);
  store.dispatch({ kind: 'command', command: 'view-events' });
  await journals.read();
  expect(store.getState().ui.notice).toBeUndefined();
  journals.close();
});
