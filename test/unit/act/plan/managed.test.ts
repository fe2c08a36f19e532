/** Tests the hazards of units whose node is chosen by a cluster manager or an administrator. */

import { describe, expect, it } from 'vitest';
import type { Verb } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { FAILED, planOn, type Setup, STOPPED, smallCluster } from './small-cluster.ts';

const DISABLED = { unitFile: 'disabled' } as const;
const PLACED = { ...DISABLED, manager: 'Pacemaker' } as const;
const STANDBY = { ...STOPPED, unitFile: 'static' } as const;

const hazardsOf = (setup: Setup, verb: Verb, target?: string) =>
  planOn(smallCluster(setup), verb, target).hazards ?? [];

describe('a unit beside a running peer', () => {
  const moves = 'Pacemaker decides where app runs: it may take this for a failure, and move it';
  const disabled = 'app is disabled on node01: it may be meant to stay down, or to run elsewhere';
  const armed = { unit: 'app.socket' };
  const disarmed = { unit: 'app.path', active: 'inactive' };

  // biome-ignore format: one case in a line
  it.each<[Verb, Partial<UnitFacts>, string[]]>([
    ['restart', PLACED, [moves]],
    ['stop', PLACED, [moves]],
    ['kill', PLACED, [moves]],
    ['reload', PLACED, []],
    ['start', { ...PLACED, ...FAILED }, ['Pacemaker decides where app runs: a start from here may run it twice']],
    ['stop', { ...PLACED, ...FAILED }, []],
    ['kill', { ...PLACED, ...FAILED }, []],
    ['restart', STANDBY, ['app is stopped on node01, and runs elsewhere: it may be meant to run once']],
    ['start', STANDBY, []],
    ['restart', { ...STANDBY, ...FAILED }, []],
    ['restart', { ...STANDBY, triggers: [armed] }, []],
    ['restart', STOPPED, []],
    ['restart', DISABLED, []],
    ['start', { ...DISABLED, ...STOPPED }, [disabled]],
    ['start', { ...DISABLED, ...FAILED, triggers: [disarmed] }, [disabled]],
    ['start', { ...DISABLED, ...FAILED, triggers: [disarmed, armed] }, []],
  ])('has these hazards in a %s with %j: %j', (verb, facts, expected) => {
    expect(hazardsOf({ units: { 'app@node01': facts } }, verb)).toEqual(expected);
  });
});

it('takes no static unit for a standby if the service runs nowhere', () => {
  expect(hazardsOf({ units: { 'app@node01': STANDBY, 'app@node02': STANDBY } }, 'restart')).toEqual([]);
});

it('warns of a second copy if a service is disabled everywhere, and runs on one node', () => {
  const units = { 'app@node01': DISABLED, 'app@node02': { ...DISABLED, ...STOPPED } };
  expect(hazardsOf({ units }, 'restart')).toEqual([expect.stringContaining('may start a second copy')]);
});

it('does not assume that a custom command starts a disabled unit', () => {
  const customCommand = { ...REBOOT, name: 'flush', run: ['flush'], reboots: false, services: ['app'] };
  const cluster = smallCluster({ units: { 'app@node01': { ...DISABLED, ...STOPPED } } });
  expect(planOn(cluster, 'run', 'app@node01', { customCommand }).hazards).toEqual([
    expect.stringContaining('custom command'),
  ]);
});

// biome-ignore format: one case in a line
it.each<[string, string[], Setup['units'], string | undefined]>([
  ['pacemaker', [], {}, 'Pacemaker'],
  ['pacemaker', [], { 'pacemaker@node01': FAILED }, undefined],
  ['corosync', ['pacemaker'], {}, 'Pacemaker'],
  ['corosync', ['pacemaker'], { 'pacemaker@node01': STOPPED }, undefined],
  ['corosync', ['app'], {}, undefined],
  ['corosync', ['app'], { 'app@node01': PLACED }, 'Pacemaker'],
  ['corosync', ['app'], { 'app@node01': { ...PLACED, ...STOPPED } }, undefined],
  ['app', ['pacemaker'], {}, undefined],
  ['keepalived', ['app'], {}, undefined],
  ['keepalived', ['app'], { 'app@node01': DISABLED }, 'Keepalived'],
])('a restart of %s beside %j with %j moves the resources of %s', (name, others, units, manager) => {
  const services = Object.fromEntries([name, ...others].map((one) => [one, {}]));
  expect(hazardsOf({ services, units }, 'restart', `${name}@node01`)).toEqual(
    manager ? [`${manager} stops or moves what it runs on node01`] : [],
  );
});

it('warns of a manager that restarts with all services of its node', () => {
  expect(hazardsOf({ services: { app: {}, pacemaker: {} } }, 'restart', 'node01')).toEqual([
    'Pacemaker stops or moves what it runs on node01',
  ]);
});
