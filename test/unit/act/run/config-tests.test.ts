/** Tests that a configuration test with side effects is sent only after the confirmation, and stops the action. */

import { expect, it } from 'vitest';
import { runPendingTests } from '../../../../src/act/run/config-tests.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { CollectorRun } from '../../../../src/observe/collect/collector.ts';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import { configTestsCollector } from '../../../../src/observe/software/config-tests.ts';
import type { RunResult } from '../../../../src/observe/ssh/types.ts';
import { planOn, smallCluster } from '../plan/small-cluster.ts';
import { exited, scriptedConnection, sshFailed } from './scripted-connection.ts';

/** Runs the collector for a reload. The node throws if it gets a command beyond the `further` results. */
const collect = async (name: string, path: string, ...further: RunResult[]) => {
  const cluster = smallCluster({ services: { [name]: {} }, nodes: 1 });
  const plan = planOn(cluster, 'reload', `${name}@node01`);
  const command = exited(0, { stdout: `ExecStart={ path=${path} ; argv[]=${path} ; ignore_errors=no }\n` });
  const [userId, sudoAllows] = [exited(0, { stdout: '1000\n' }), exited(0)];
  const run = {
    shell: shellOn(scriptedConnection('node01', command, userId, sudoAllows, ...further)),
    topology: cluster.topology,
    snapshot: cluster.facts.units.get('node01'),
    node: { name: 'node01' },
    plans: [plan],
    rootAccess: { mode: 'silent' },
  };
  return { plan, tests: (await configTestsCollector.read(run as unknown as CollectorRun)) ?? [] };
};

it.each([
  ['nginx', '/usr/sbin/nginx'],
  ['apache2', '/usr/sbin/apachectl'],
  ['php8.2-fpm', '/usr/sbin/php-fpm8.2'],
])('a plan only prepares the test of %s', async (name, path) => {
  expect((await collect(name, path)).tests).toMatchObject([
    { state: 'pending', argv: ['sudo', '-n', path, '-t'] },
  ]);
});

it('a plan runs the test of HAProxy, which only reads', async () => {
  const { tests } = await collect('haproxy', '/usr/sbin/haproxy', exited(0));
  expect(tests).toMatchObject([{ state: 'passed', detail: '/usr/sbin/haproxy -c' }]);
});

it.each([
  ['passes', exited(0), undefined],
  [
    'fails',
    exited(1, { stderr: 'unknown directive in /etc/a.conf:1' }),
    'has an error: unknown directive in /etc/a.conf:1',
  ],
  ['gets no answer', sshFailed('timeout', { sent: true }), 'could not be tested: ssh error'],
])(
  'after the confirmation, a pending test that %s decides whether the action goes on',
  async (_, result, problem) => {
    const { plan, tests } = await collect('nginx', '/usr/sbin/nginx');
    const end = await runPendingTests(systemClock, plan, scriptedConnection('node01', result), {
      tests,
      input: undefined,
      signal: new AbortController().signal,
      checkAgain: async () => [],
      onProgress: () => {},
    });
    expect(end).toEqual(problem && { outcome: 'refused', message: expect.stringContaining(problem) });
  },
);
