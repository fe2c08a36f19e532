/** Tests the hazards of units whose node is chosen by a cluster manager or an administrator. */

import { describe, expect, it } from 'vitest';
import type { Verb } from '../../../../src/model/action.ts';
import { REBOOT } from '../../../../src/model/actions/custom-command.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { FAILED, planOn, type Setup, STOPPED, smallCluster } from './small-cluster.ts';

const DISABLED = { unitFile: 'disabled' } as const;
const PACEMAKER_MANAGED = { ...DISABLED, manager: 'Pacemaker' } as const;
const STANDBY = { ...STOPPED, unitFile: 'static' } as const;

const hazardsOf = (setup: Setup, verb: Verb, target?: string) =>
  planOn(smallCluster(setup), verb, target).hazards ?? [];

describe('a unit whose peer is running', () => {
  const moveHazard = 'Pacemaker decides where app runs: it may take this for a failure, and move it';
  const disabledHazard = 'app is disabled on node01: it may be meant to stay down, or to run elsewhere';
  const activeTrigger = { unit: 'app.socket' };
  const inactiveTrigger = { unit: 'app.path', active: 'inactive' };

  // biome-ignore format: one case in a line
  it.each<[verb: Verb, facts: Partial<UnitFacts>, expected: string[]]>([
    ['restart', PACEMAKER_MANAGED, [moveHazard]],
    ['stop', PACEMAKER_MANAGED, [moveHazard]],
    ['kill', PACEMAKER_MANAGED, [moveHazard]],
    ['reload', PACEMAKER_MANAGED, []],
    ['start', { ...PACEMAKER_MANAGED, ...FAILED }, ['Pacemaker decides where app runs: a start from here may run it twice']],
    ['stop', { ...PACEMAKER_MANAGED, ...FAILED }, []],
    ['kill', { ...PACEMAKER_MANAGED, ...FAILED }, []],
    ['restart', STANDBY, ['app is stopped on node01, and runs elsewhere: it may be meant to run once']],
    ['start', STANDBY, []],
    ['restart', { ...STANDBY, ...FAILED }, []],
    ['restart', { ...STANDBY, triggers: [activeTrigger] }, []],
    ['restart', STOPPED, []],
    ['restart', DISABLED, []],
    ['start', { ...DISABLED, ...STOPPED }, [disabledHazard]],
    ['start', { ...DISABLED, ...FAILED, triggers: [inactiveTrigger] }, [disabledHazard]],
    ['start', { ...DISABLED, ...FAILED, triggers: [inactiveTrigger, activeTrigger] }, []],
  ])('an action (%s) is a hazard if Pacemaker may move the unit, or the unit may end up running on two nodes (unit: %j, hazards: %j)', (verb, facts, expected) => {
    expect(hazardsOf({ units: { 'app@node01': facts } }, verb)).toEqual(expected);
  });
});

it('does not treat a stopped static unit as a standby if the service runs on no node', () => {
  expect(hazardsOf({ units: { 'app@node01': STANDBY, 'app@node02': STANDBY } }, 'restart')).toEqual([]);
});

it('restarting the only running instance of a service that is disabled on all nodes warns that a second copy may be started', () => {
  const units = { 'app@node01': DISABLED, 'app@node02': { ...DISABLED, ...STOPPED } };
  expect(hazardsOf({ units }, 'restart')).toEqual([expect.stringContaining('may start a second copy')]);
});

it('a custom command on a stopped, disabled unit has only the custom-command warning, and none about starting a disabled unit', () => {
  const customCommand = { ...REBOOT, name: 'flush', run: ['flush'], reboots: false, services: ['app'] };
  const cluster = smallCluster({ units: { 'app@node01': { ...DISABLED, ...STOPPED } } });
  expect(planOn(cluster, 'run', 'app@node01', { customCommand }).hazards).toEqual([
    expect.stringContaining('custom command'),
  ]);
});

// biome-ignore format: one case in a line
it.each<[name: string, others: string[], units: Setup['units'], manager: string | undefined]>([
  ['pacemaker', [], {}, 'Pacemaker'],
  ['pacemaker', [], { 'pacemaker@node01': FAILED }, undefined],
  ['corosync', ['pacemaker'], {}, 'Pacemaker'],
  ['corosync', ['pacemaker'], { 'pacemaker@node01': STOPPED }, undefined],
  ['corosync', ['app'], {}, undefined],
  ['corosync', ['app'], { 'app@node01': PACEMAKER_MANAGED }, 'Pacemaker'],
  ['corosync', ['app'], { 'app@node01': { ...PACEMAKER_MANAGED, ...STOPPED } }, undefined],
  ['app', ['pacemaker'], {}, undefined],
  ['keepalived', ['app'], {}, undefined],
  ['keepalived', ['app'], { 'app@node01': DISABLED }, 'Keepalived'],
])("a restart of %s warns only if a cluster manager would move services (others: %j, units: %j, manager: %s)", (name, others, units, manager) => {
  const services = Object.fromEntries([name, ...others].map((one) => [one, {}]));
  expect(hazardsOf({ services, units }, 'restart', `${name}@node01`)).toEqual(
    manager ? [`${manager} stops or moves what it runs on node01`] : [],
  );
});

it('warns if restarting all services of a node also restarts Pacemaker', () => {
  expect(hazardsOf({ services: { app: {}, pacemaker: {} } }, 'restart', 'node01')).toEqual([
    'Pacemaker stops or moves what it runs on node01',
  ]);
});
