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

const NO_VARIABLES = exited(0, { stdout: 'exit:1\n' });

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
  expect((await collect(name, path, NO_VARIABLES)).tests).toMatchObject([
    { state: 'pending', argv: ['sudo', '-n', path, '-t'] },
  ]);
});

it('a plan runs the test of HAProxy, which only reads', async () => {
  const { tests } = await collect('haproxy', '/usr/sbin/haproxy', exited(0));
  expect(tests).toMatchObject([{ state: 'passed', detail: '/usr/sbin/haproxy -c' }]);
});

it.each([
  ['no variables', 'exit:1', { state: 'failed' }],
  ['a variable', 'exit:0', { state: 'not-run', mayHaveError: true }],
  ['a file that cannot be read', 'exit:2', { state: 'not-run', mayHaveError: true }],
])('an error of HAProxy, whose configuration has %s', async (_, stdout, expected) => {
  const error = exited(1, { stderr: "parsing [/etc/a.cfg:12] : 'bind' expects an address" });
  const { tests } = await collect('haproxy', '/usr/sbin/haproxy', error, exited(0, { stdout }));
  expect(tests.map(({ state, mayHaveError }) => ({ state, mayHaveError }))).toEqual([expected]);
  expect(tests[0]?.detail).toContain('/etc/a.cfg:12');
});

it('no test is promised for a configuration of PHP-FPM that uses the environment', async () => {
  const places = exited(0, { stdout: '/etc/php/www.conf:3\nexit:0\n' });
  const { tests } = await collect('php8.2-fpm', '/usr/sbin/php-fpm8.2', places);
  expect(tests).toMatchObject([{ state: 'not-run' }]);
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
