/** Tests where the rules for the settings of units begin and cease to apply. */

import { expect, it } from 'vitest';
import { unitList } from '../../../../src/act/plan/unit-names.ts';
import type { Verb } from '../../../../src/model/action.ts';
import type { UnitSettings } from '../../../../src/model/observation.ts';
import { planOn, settingsOf, smallCluster } from './small-cluster.ts';

const DOWN = { isActive: false };
const SHARED = { RuntimeDirectory: ['pool', 'own'] };

// biome-ignore format: one case in a line
it.each<[Verb, Record<string, string[]>, UnitSettings[], string[]]>([
  ['kill', { StartLimitAction: ['reboot'] }, [], ['hazard: the node reboots if app starts too often']],
  ['restart', { OnFailure: ['a.service'], OnFailureJobMode: ['fail'] }, [], ['effect: a will start']],
  ['restart', { OnFailure: ['a.service', 'systemd-reboot.service'] }, [], ['hazard: app has OnFailure=']],
  ['restart', { Requisite: ['a.service'] }, [settingsOf('a.service')], []],
  ['restart', { Requisite: ['a.service'], Wants: ['a.service'] }, [settingsOf('a.service', {}, DOWN)], ['effect: a starts too']],
  ['restart', { Wants: ['a.target'] }, [settingsOf('a.target', { Requisite: ['b.service'] }, DOWN), settingsOf('b.service', {}, DOWN)], ['effect: systemd does not start a.target']],
  ['restart', { Wants: ['a.target'] }, [settingsOf('a.target', { StopWhenUnneeded: ['yes'] }, DOWN)], []],
  ['restart', { ConsistsOf: ['a.target'] }, [settingsOf('a.target')], ['effect: a.target restarts too']],
  ['restart', { RuntimeDirectory: ['pool'] }, [settingsOf('a.service', SHARED)], ['hazard: a loses the RuntimeDirectory=']],
  ['restart', { ...SHARED, ConsistsOf: ['a.service'] }, [settingsOf('a.service', SHARED)], ['effect: a restarts too']],
  ['stop', { Wants: ['a.service'] }, [settingsOf('a.service')], []],
  ['stop', { UpheldBy: ['unread.service'] }, [], ['hazard: unread starts app again']],
  ['stop', { BoundBy: ['web.service'], UpheldBy: ['web.service'] }, [], ['effect: web stops too']],
])('a %s of a unit with %j has exactly its side effects (case %#)', (verb, values, others, expected) => {
  const settings = [settingsOf('app.service', values), ...others];
  const { hazards = [], effects = [], refusals } = planOn(smallCluster({ services: { app: {}, web: {} }, settings }), verb);
  expect([...hazards.map((text) => `hazard: ${text}`), ...effects.map((text) => `effect: ${text}`), ...refusals]).toEqual(
    expected.map((text) => expect.stringContaining(text)),
  );
});

it.each<[Verb, string[], string[] | undefined]>([
  ['restart', ['machine-qemu1.scope'], ['running virtual machines: machine-qemu1']],
  ['restart', [], undefined],
  ['start', ['machine-qemu1.scope'], undefined],
])('a %s of a failed runtime that has left %j running lists %j', (verb, workloads, effects) => {
  const unit = 'libvirt-guests.service';
  const cluster = smallCluster({
    services: { app: { unit } },
    units: { 'app@node01': { active: 'failed', sub: 'failed' } },
    settings: [settingsOf(unit, {}, { workloads })],
  });
  expect(planOn(cluster, verb).effects).toEqual(effects);
});

it('names at most eight units', () => {
  const units = [...'abcdefghi'].map((name) => `${name}.service`);
  expect(unitList(units.slice(0, 8))).toBe('a, b, c, d, e, f, g and h');
  expect(unitList(units)).toBe('a, b, c, d, e, f, g, h and others');
});
