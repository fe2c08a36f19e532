/**
 * Tests when the console reads the journals and sudo logs of the nodes, and how it reports an unreadable journal. The
 * ssh connections are fakes that return recorded output.
 */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { App } from '../../../src/app/app.ts';
import { createJournals } from '../../../src/app/journals.ts';
import type { Action } from '../../../src/model/action.ts';
import { nodeByName } from '../../../src/model/lookup.ts';
import type { Observation } from '../../../src/model/observation.ts';
import { watchedUnits } from '../../../src/model/topology/graph.ts';
import type { Collected } from '../../../src/observe/collect/collector.ts';
import { COLLECTORS } from '../../../src/observe/poll/collectors.ts';
import type { SshConnection } from '../../../src/observe/ssh/types.ts';
import { runEffect } from '../../../src/state/effects.ts';
import { createAppStore } from '../../../src/state/store.ts';
import { collectorOn } from '../../helpers/collector.ts';
import { failingProbe, START_MS, worldWithNodes } from '../diagnose/world.ts';

const journal = readFileSync(
  new URL('../../fixtures/systemd/journal-unit-changes-trixie.out', import.meta.url),
  'utf8',
).replaceAll('calm.service', 'iam.service');
const PERMISSION_ERROR = 'No journal files were opened due to insufficient permissions.';

/** Builds the journal record that sudo writes for a command. */
const sudoLine = (user: string, command: string, atMs: number): string =>
  JSON.stringify({
    ...{ __REALTIME_TIMESTAMP: `${atMs}000`, __MONOTONIC_TIMESTAMP: '5000000', _BOOT_ID: 'b'.repeat(32) },
    ...{ SYSLOG_IDENTIFIER: 'sudo', _TRANSPORT: 'syslog', _COMM: 'sudo', _UID: '0' },
    MESSAGE: `${user} : PWD=/ ; USER=root ; COMMAND=/usr/bin/${command}`,
  });

/**
 * Creates a console on three nodes, of which node02 denies access to its journal. `journalQueries` and `sudoQueries`
 * record the node of each query.
 */
const openConsole = () => {
  const { topology, inventory, options, targets } = worldWithNodes();
  const store = createAppStore({
    ...{ topology, inventory, options, nowMs: START_MS, timeZone: 0 },
    mode: { readOnly: false, source: 'live' },
  });
  const journalQueries: string[] = [];
  const sudoQueries: string[] = [];
  const sudoLog: string[] = [];
  const fakeConnection = (node: string) =>
    ({
      node,
      state: () => ({ state: 'up' }),
      run: async (argv: readonly string[]) => {
        if (argv.join(' ').includes('SYSLOG_IDENTIFIER=sudo')) {
          sudoQueries.push(node);
          const stdout = node === 'node02' ? sudoLog.join('\n') : '';
          return { ok: true, truncated: false, exitCode: 0, stderr: '', stdout };
        }
        // Whether the account sees the whole journal.
        if (argv.includes('--lines=0')) return { ok: true, exitCode: 0, stderr: '', stdout: '' };
        journalQueries.push(node);
        const isRefused = node === 'node02';
        const result = isRefused
          ? { exitCode: 1, stderr: PERMISSION_ERROR, stdout: '' }
          : { exitCode: 0, stderr: '', stdout: journal };
        return { ok: true, truncated: false, ...result };
      },
    }) as unknown as SshConnection;
  const collect: App['collect'] = async (name, trigger, request = {}) => {
    const node = nodeByName(inventory, name)!;
    const collector = COLLECTORS.find(({ dueAt }) => dueAt?.includes(trigger));
    const snapshot = store.getState().facts.units.get(name);
    const run = { ...request, node, topology, snapshot, units: watchedUnits(topology, node, snapshot) };
    const result = (await collectorOn(collector!, fakeConnection(name))(run)) as Collected | undefined;
    return result?.kind === 'view' ? result.data : {};
  };
  const config = () =>
    ({ topology, inventory, audit: { file: '/nonexistent/audit' } }) as ReturnType<App['config']>;
  const connect = (...nodes: readonly string[]): void => {
    const observations = nodes.flatMap((node): readonly Observation[] => [
      { kind: 'connection', node, connection: { state: 'up', sinceMs: START_MS } },
      { kind: 'units', node, snapshot: { atMs: START_MS, units: [], jobs: [] } as never },
    ]);
    store.dispatch({ kind: 'observed', observations, nowMs: START_MS });
  };
  const journals = createJournals({ store, config, collect });
  store.onEffect((effect) => runEffect({ 'read-journals': journals.read }, effect));
  return { store, targets, journalQueries, sudoQueries, sudoLog, connect, journals };
};

it('reads no journal until the events view is opened, and then that of each connected node once', async () => {
  const { store, journalQueries, connect, journals } = openConsole();
  connect('node01');
  expect(journalQueries).toEqual([]);
  store.dispatch({ kind: 'command', command: 'view-events' });
  await journals.read();
  expect(journalQueries).toEqual(['node01', 'node01']);
  connect('node03');
  await journals.read();
  store.dispatch({ kind: 'command', command: 'view-events' });
  await journals.read();
  // One query is about the watched units, and one about the failures of the others.
  expect(journalQueries).toEqual(['node01', 'node01', 'node03', 'node03']);
  const subjects = store.getState().journals.map(({ subject }) => subject);
  for (const node of ['node01', 'node03']) {
    expect(subjects).toContainEqual({ kind: 'instance', service: 'iam', node });
  }
  const unwatchedUnitEvents = store
    .getState()
    .journals.filter(({ subject, unit }) => subject.kind === 'node' && unit);
  expect(new Set(unwatchedUnitEvents.map(({ change }) => change))).toEqual(new Set(['failed']));
  journals.close();
});

it('reports an unreadable journal once, and still shows the events of the other nodes', async () => {
  const { store, connect, journals } = openConsole();
  connect('node01', 'node02');
  await journals.read();
  const text = 'the journal of node02 has no entries about earlier events';
  await expect.poll(() => store.getState().ui.notice?.text).toBe(text);
  expect(store.getState().journals.length).toBeGreaterThan(0);
  store.dispatch({ kind: 'command', command: 'view-events' });
  await journals.read();
  expect(store.getState().ui.notice).toBeUndefined();
  journals.close();
});

it('reads the sudo logs when the events view opens, and again on a node whose health changes', async () => {
  const { store, targets, sudoQueries, sudoLog, connect, journals } = openConsole();
  sudoLog.push(sudoLine('alice', 'systemctl stop iam', START_MS));
  const manualActionTexts = () =>
    store.getState().manualActions.map(({ operator, description }) => `${operator}: ${description}`);
  let nowMs = START_MS;
  const observe = (observations: readonly Observation[]): void => {
    nowMs += 2000;
    store.dispatch({ kind: 'observed', observations, nowMs });
  };
  connect('node01', 'node02');
  expect(sudoQueries).toEqual([]);
  store.dispatch({ kind: 'command', command: 'view-events' });
  await expect.poll(manualActionTexts).toEqual(['alice with sudo on the node: stop iam@node02']);
  expect(sudoQueries).toEqual(['node01', 'node02']);

  const command = ['sudo', '-n', 'systemctl', 'restart', '--', 'novanet.service'];
  const plan = { verb: 'restart', target: { kind: 'node', node: 'node02' }, commands: [command] };
  const action = {
    id: 'own',
    plan,
    phase: 'watching',
    message: '',
    startedAtMs: START_MS,
  } as unknown as Action;
  store.dispatch({ kind: 'action', action });
  sudoLog.unshift(sudoLine('bob', 'systemctl start iam', START_MS + 1));
  sudoLog.unshift(sudoLine('carol', 'systemctl restart -- novanet.service', START_MS + 2));
  for (let poll = 0; poll < 3; poll += 1)
    observe(
      targets
        .filter(({ instance }) => instance === 'iam@node02')
        .map(({ id }) => ({ kind: 'probe', check: id, result: failingProbe(nowMs, 'refused') })),
    );
  await expect.poll(manualActionTexts).toContain('bob with sudo on the node: start iam@node02');
  expect(manualActionTexts()).toHaveLength(2);
  expect(sudoQueries.filter((node) => node === 'node01')).toHaveLength(1);
  journals.close();
});

it('reads the journals again after discovery has found other services', async () => {
  const { store, journalQueries, connect, journals } = openConsole();
  connect('node01');
  await journals.read();
  const firstCount = journalQueries.length;
  const { topology, inventory, options, mode } = store.getState();
  store.dispatch({ kind: 'configured', topology: { ...topology }, inventory, options, mode });
  await journals.read();
  expect([firstCount > 0, journalQueries.length]).toEqual([true, 2 * firstCount]);
});
