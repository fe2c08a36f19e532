/** Tests the plans of routine changes: configuration tests, changed unit files and system units. */

import { describe, expect, it } from 'vitest';
import { objectionsSinceConfirmation } from '../../../../src/act/plan/compare-plans.ts';
import { configTestOf } from '../../../../src/act/plan/config-tests.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { ConfigTestResult } from '../../../../src/model/config-test.ts';
import type { Observation } from '../../../../src/model/observation.ts';
import { FAILED, planOn, type Setup, settingsOf, smallCluster } from './small-cluster.ts';

const tested = (unit: string, state: ConfigTestResult['state'], invocation = 'first'): Observation => ({
  kind: 'configTests',
  node: 'node01',
  response: [{ unit: `${unit}.service`, invocation, state, detail: 'see a.conf:3' }],
});

describe('a configuration test', () => {
  const nginxWith = (test: Observation, units: Setup['units'] = {}) =>
    smallCluster({ services: { nginx: {} }, units, observations: [test] });

  it.each(['restart', 'reload'] as const)('refuses a %s if it has failed, and quotes the error', (verb) => {
    expect(planOn(nginxWith(tested('nginx', 'failed')), verb, 'nginx@node01').refusals).toEqual([
      'the configuration of nginx on node01 has an error: see a.conf:3',
    ]);
  });

  it('refuses nothing if it could not run, belongs to an earlier run, or the unit is down', () => {
    for (const cluster of [
      nginxWith(tested('nginx', 'not-run')),
      nginxWith(tested('nginx', 'failed', 'earlier')),
      nginxWith(tested('nginx', 'failed'), { 'nginx@node01': FAILED }),
    ])
      expect(planOn(cluster, 'restart', 'nginx@node01').refusals).toEqual([]);
  });

  it('counts only for its own unit, and only while the tested run lasts', () => {
    const resultFor = (test: Observation, units: Setup['units'] = {}) =>
      configTestOf(nginxWith(test, units), {
        kind: 'restart',
        node: 'node01',
        unit: 'nginx.service',
        origin: 'named',
      })?.state;
    expect(resultFor(tested('nginx', 'passed'))).toBe('passed');
    expect(resultFor(tested('haproxy', 'passed'))).toBeUndefined();
    expect(resultFor(tested('nginx', 'passed', 'earlier'))).toBeUndefined();
    expect(resultFor(tested('nginx', 'passed'), { 'nginx@node01': FAILED })).toBeUndefined();
  });

  it.each(['passed', 'pending'] as const)(
    'voids the confirmation if it was %s, and cannot run now',
    (confirmedState) => {
      const planWith = (state: ConfigTestResult['state']) =>
        planOn(nginxWith(tested('nginx', state)), 'reload', 'nginx@node01');
      expect(objectionsSinceConfirmation(planWith(confirmedState), planWith('not-run'), 0).join()).toContain(
        'could not be tested again',
      );
    },
  );

  it('is a hazard of a reboot if it has failed', () => {
    const plan = planOn(nginxWith(tested('nginx', 'failed')), 'run', 'node01', { customCommand: REBOOT });
    expect(plan.refusals).toEqual([]);
    expect(plan.hazards?.join()).toContain('see a.conf:3');
  });
});

describe('a changed unit file', () => {
  const units = { 'app@node01': { ...FAILED, exitCode: 217, needsReload: true } };
  const services = { app: {}, other: {} };

  it('is loaded before a restart, and only then', () => {
    const cluster = smallCluster({ services, units });
    expect(planOn(cluster, 'restart').commands[0]).toEqual(['systemctl', 'daemon-reload']);
    expect(planOn(cluster, 'restart', 'app@node02').commands.flat()).not.toContain('daemon-reload');
  });
});

describe('the only instance of a service', () => {
  it.each([
    ['nginx', undefined],
    ['haproxy', undefined],
    ['postgresql', undefined],
    ['pgbouncer', 'pgbouncer'],
  ])('a reload of %s needs the name %s', (name, expected) => {
    const cluster = smallCluster({ services: { [name]: {} }, nodes: 1 });
    expect(planOn(cluster, 'reload', `${name}@node01`).confirmationText).toBe(expected);
  });
});

describe('a restart of a system unit', () => {
  const processes = (name: string, ...programs: string[]): Observation => {
    const contents = { unit: `${name}.service`, invocation: 'first', programs, detached: [], sockets: [] };
    return {
      kind: 'unitContents',
      node: 'node01',
      response: { units: [{ ...contents, listensOnNetwork: false }] },
    };
  };
  const newerFile = (path: string): Observation => {
    const parts = [path, '/etc/crontab'].map(
      (one) => ({ path: one, role: 'configuration', isNewer: true }) as const,
    );
    const units = [{ unit: 'cron.service', invocation: 'first', parts }];
    return { kind: 'manifest', node: 'node01', response: { atMs: 0, units } };
  };
  const sparesChildren = (name: string) => [settingsOf(`${name}.service`, { KillMode: ['process'] })];

  // biome-ignore format: one case in a line
  it.each<[name: string, situation: string, Setup, needsName: boolean]>([
    ['cron', 'is idle', { observations: [processes('cron', 'cron')] }, false],
    ['cron', 'would end a job', { observations: [processes('cron', 'cron', 'pg_dump')] }, true],
    ['cron', 'has unread processes', {}, true],
    ['cron', 'has restarted since its processes were read', { units: { 'cron@node01': { invocation: 'second' } }, observations: [processes('cron', 'cron')] }, true],
    ['cron', 'was not among the units that were read', { observations: [processes('atd', 'atd')] }, true],
    ['cron', 'has a new drop-in', { observations: [processes('cron', 'cron'), newerFile('/etc/systemd/system/cron.service.d/a.conf')] }, true],
    ['cron', 'has a new file of its own', { observations: [processes('cron', 'cron'), newerFile('/etc/default/cron')] }, false],
    ['cron', 'leaves its jobs running', { settings: sparesChildren('cron') }, false],
    ['ssh', 'has passed its test', { settings: sparesChildren('ssh'), observations: [tested('ssh', 'passed')] }, false],
    ['ssh', 'could not be tested', { settings: sparesChildren('ssh'), observations: [tested('ssh', 'not-run')] }, true],
    ['ssh', 'has a new unit file', { services: { ssh: { system: true }, app: {} }, nodes: 2, units: { 'ssh@node01': { needsReload: true } }, settings: sparesChildren('ssh'), observations: [tested('ssh', 'passed')] }, true],
    ['dbus', 'is not known to tolerate that', { observations: [processes('dbus', 'dbus')] }, true],
  ])('of %s, which %s', (name, _, setup, needsName) => {
    const cluster = smallCluster({ services: { [name]: { system: true } }, nodes: 1, ...setup });
    expect(planOn(cluster, 'restart', `${name}@node01`).confirmationText).toBe(needsName ? name : undefined);
  });

  it('is not proved safe if another unit restarts with it', () => {
    const cluster = smallCluster({
      services: { cron: { system: true }, app: { requires: ['cron.service'] } },
      observations: [processes('cron', 'cron')],
    });
    expect(planOn(cluster, 'restart', 'cron@node01').changes[0]).toMatchObject({
      isSafe: false,
      reason: 'app depends on it',
    });
  });
});
