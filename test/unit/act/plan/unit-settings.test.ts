/** Tests the boundary cases of the side effects that a plan derives from the systemd settings of app on node01. */

import { expect, it } from 'vitest';
import { unitList } from '../../../../src/act/plan/unit-names.ts';
import type { Verb } from '../../../../src/model/action.ts';
import type { UnitSettings } from '../../../../src/model/observation.ts';
import { planOn, settingsOf, smallCluster } from './small-cluster.ts';

const INACTIVE = { isActive: false };
const SHARED_DIRECTORY = { RuntimeDirectory: ['pool', 'own'] };

// biome-ignore format: one case in a line
it.each<[verb: Verb, appSettings: Record<string, string[]>, otherUnits: UnitSettings[], expected: string[]]>([
  ['kill', { StartLimitAction: ['reboot'] }, [], ['hazard: the node reboots if app starts too often']],
  ['restart', { OnFailure: ['a.service'], OnFailureJobMode: ['fail'] }, [], ['effect: a will start']],
  ['restart', { OnFailure: ['a.service', 'systemd-reboot.service'] }, [], ['hazard: app has OnFailure=']],
  ['restart', { Requisite: ['a.service'] }, [settingsOf('a.service')], []],
  ['restart', { Requisite: ['a.service'], Wants: ['a.service'] }, [settingsOf('a.service', {}, INACTIVE)], ['effect: a starts too']],
  ['restart', { Wants: ['a.target'] }, [settingsOf('a.target', { Requisite: ['b.service'] }, INACTIVE), settingsOf('b.service', {}, INACTIVE)], ['effect: systemd does not start a.target']],
  ['restart', { Wants: ['a.target'] }, [settingsOf('a.target', { StopWhenUnneeded: ['yes'] }, INACTIVE)], []],
  ['restart', { ConsistsOf: ['a.target'] }, [settingsOf('a.target')], ['effect: a.target restarts too']],
  ['restart', { RuntimeDirectory: ['pool'] }, [settingsOf('a.service', SHARED_DIRECTORY)], ['hazard: a loses the RuntimeDirectory=']],
  ['restart', { ...SHARED_DIRECTORY, ConsistsOf: ['a.service'] }, [settingsOf('a.service', SHARED_DIRECTORY)], ['effect: a restarts too']],
  ['stop', { Wants: ['a.service'] }, [settingsOf('a.service')], []],
  ['stop', { UpheldBy: ['unread.service'] }, [], ['hazard: unread starts app again']],
  ['stop', { BoundBy: ['web.service'], UpheldBy: ['web.service'] }, [], ['effect: web stops too']],
])('a %s of a unit with the settings %j reports only the expected side effects (case %#)', (verb, appSettings, otherUnits, expected) => {
  const settings = [settingsOf('app.service', appSettings), ...otherUnits];
  const { hazards = [], effects = [], refusals } = planOn(smallCluster({ services: { app: {}, web: {} }, settings }), verb);
  expect([...hazards.map((text) => `hazard: ${text}`), ...effects.map((text) => `effect: ${text}`), ...refusals]).toEqual(
    expected.map((text) => expect.stringContaining(text)),
  );
});

it.each<[verb: Verb, workloads: string[], effects: string[] | undefined]>([
  ['restart', ['machine-qemu1.scope'], ['running virtual machines: machine-qemu1']],
  ['restart', [], undefined],
  ['start', ['machine-qemu1.scope'], undefined],
])(
  'a %s of a failed libvirt unit with the running guests %j has the effects %j',
  (verb, workloads, effects) => {
    const unit = 'libvirt-guests.service';
    const cluster = smallCluster({
      services: { app: { unit } },
      units: { 'app@node01': { active: 'failed', sub: 'failed' } },
      settings: [settingsOf(unit, {}, { workloads })],
    });
    expect(planOn(cluster, verb).effects).toEqual(effects);
  },
);

it('unitList names at most eight units', () => {
  const units = [...'abcdefghi'].map((name) => `${name}.service`);
  expect(unitList(units.slice(0, 8))).toBe('a, b, c, d, e, f, g and h');
  expect(unitList(units)).toBe('a, b, c, d, e, f, g, h and others');
});
