/** Tests when the nodes are asked for what people did there by hand, and that no command of a console counts as that. */
import { expect, it } from 'vitest';
import type { App } from '../../../src/app/app.ts';
import { createActsByHand } from '../../../src/app/journals.ts';
import type { Action } from '../../../src/model/action.ts';
import type { Observation } from '../../../src/model/observation.ts';
import type { Link } from '../../../src/observe/ssh/types.ts';
import { createAppStore } from '../../../src/state/store.ts';
import { fail, START, worldOf } from '../diagnose/world.ts';

const sudoLine = (user: string, command: string, atMs: number): string =>
  JSON.stringify({
    ...{ __REALTIME_TIMESTAMP: `${atMs}000`, __MONOTONIC_TIMESTAMP: '5000000', _BOOT_ID: 'b'.repeat(32) },
    ...{ SYSLOG_IDENTIFIER: 'sudo', _TRANSPORT: 'syslog', _COMM: 'sudo', _UID: '0' },
    MESSAGE: `${user} : PWD=/ ; USER=root ; COMMAND=/usr/bin/${command}`,
  });

it('asks when the events are opened, and while they are open after each change of a node', async () => {
  const { topology, inventory, options, targets } = worldOf();
  const store = createAppStore({
    ...{ topology, inventory, options, nowMs: START, timeZone: 0 },
    mode: { readOnly: false, source: 'live' },
  });
  const asked: string[] = [];
  const log = [sudoLine('alice', 'systemctl stop iam', START)];
  const linkOf = (node: string) =>
    ({
      ...{ node, state: () => ({ state: 'up' }) },
      run: async () => {
        asked.push(node);
        const stdout = node === 'node02' ? log.join('\n') : '';
        return { ok: true, truncated: false, exitCode: 0, stderr: '', stdout };
      },
    }) as unknown as Link;
  const links = { link: linkOf } as unknown as App['links'];
  const config = () =>
    ({ topology, inventory, ssh: { sudo: false }, audit: { file: '/nonexistent/audit' } }) as ReturnType<
      App['config']
    >;
  const { close } = createActsByHand({ store, config, links });
  const told = () => store.getState().actsByHand.map(({ who, what }) => `${who}: ${what}`);
  let nowMs = START;
  const observe = (observations: readonly Observation[]): void => {
    nowMs += 2000;
    store.dispatch({ kind: 'observed', observations, nowMs });
  };
  observe(
    ['node01', 'node02'].flatMap((node): readonly Observation[] => [
      { kind: 'link', node, link: { state: 'up', sinceMs: START } },
      { kind: 'units', node, snapshot: { atMs: START, units: [], jobs: [] } as never },
    ]),
  );
  expect(asked).toEqual([]);
  store.dispatch({ kind: 'command', command: 'view-events' });
  await expect.poll(told).toEqual(['alice with sudo on the node: stop iam@node02']);
  expect(asked).toEqual(['node01', 'node02']);

  const command = ['sudo', '-n', 'systemctl', 'restart', '--', 'novanet.service'];
  const plan = { verb: 'restart', target: { kind: 'node', node: 'node02' }, commands: [command] };
  const action = { id: 'own', plan, phase: 'watching', words: '', startedAtMs: START } as unknown as Action;
  store.dispatch({ kind: 'action', action });
  log.unshift(sudoLine('bob', 'systemctl start iam', START + 1));
  log.unshift(sudoLine('carol', 'systemctl restart -- novanet.service', START + 2));
  for (let poll = 0; poll < 3; poll += 1)
    observe(
      targets
        .filter(({ instance }) => instance === 'iam@node02')
        .map(({ id }) => ({ kind: 'probe', check: id, result: fail(nowMs, 'refused') })),
    );
  await expect.poll(told).toContain('bob with sudo on the node: start iam@node02');
  expect(told()).toHaveLength(2);
  expect(asked.filter((node) => node === 'node01')).toHaveLength(1);
  close();
});
