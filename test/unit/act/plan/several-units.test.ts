/** Plans actions on a service that consists of several units on a node. */
import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import type { Plan, Verb } from '../../../../src/model/action.ts';
import { failed, forgotten, poolWorld, stopped } from '../../../helpers/worker-pool.ts';
import { judged } from '../../diagnose/world.ts';

const plan = (
  verb: Verb,
  service: string,
  changes?: Parameters<typeof poolWorld>[0],
  world = poolWorld(changes),
): Plan =>
  planAction({
    verb,
    target: { kind: 'instance', service, node: 'node01' },
    sudo: false,

    cluster: judged(world),
  });
const all = ['worker@1.service', 'worker@2.service', 'worker@3.service', 'worker@10.service'];

describe('an action on a service of several units', () => {
  it('restarts those that do not run, which costs users nothing', () => {
    const planned = plan('restart', 'worker', { 'worker@2.service': failed, 'worker@3.service': stopped });
    expect(planned).toMatchObject({
      units: ['worker@2.service', 'worker@3.service'],
      refusals: [],
      users: [],
    });
    expect(planned.commands.at(-1)).toEqual([
      ...['systemctl', 'restart', '--', 'worker@2.service', 'worker@3.service'],
    ]);
    expect(planned).not.toHaveProperty('risk');
  });

  it('restarts all when all run, and says what users lose meanwhile', () => {
    const planned = plan('restart', 'worker');
    expect(planned.units).toEqual(all);
    expect(planned.risk).toMatchObject({ kind: 'capability' });
  });

  it('starts what is down, stops what runs, and resets what has failed', () => {
    const units = { 'worker@2.service': failed, 'worker@3.service': stopped };
    expect(plan('start', 'worker', units).units).toEqual(['worker@2.service', 'worker@3.service']);
    expect(plan('stop', 'worker', units).units).toEqual(['worker@1.service', 'worker@10.service']);
    expect(plan('reset-failed', 'worker', units).units).toEqual(['worker@2.service']);
    expect(plan('start', 'worker').refusals).toEqual(['worker@1 on node01 is already running']);
  });

  it('starts what systemd has forgotten, but does not restart it', () => {
    const units = { 'worker@2.service': forgotten };
    const others = all.filter((name) => name !== 'worker@2.service');
    expect(plan('start', 'worker', units)).toMatchObject({ units: ['worker@2.service'], refusals: [] });
    expect(plan('restart', 'worker', units).units).toEqual(others);
    expect(plan('restart', 'db', units).propagatesTo).toEqual(others);
  });

  it('leaves out what cannot start, so that the others can', () => {
    const planned = plan('restart', 'worker', { 'worker@1.service': { load: 'masked', active: 'inactive' } });
    expect(planned).toMatchObject({ units: all.slice(1), refusals: [] });
  });

  it('is refused if what cannot start is required by the others', () => {
    const planned = plan('restart', 'web', { 'web.socket': { load: 'masked', active: 'inactive' } });
    expect(planned).toMatchObject({ units: ['web.service'], refusals: [expect.stringContaining('masked')] });
  });

  it('runs only those again that have failed', () => {
    const units = { 'worker@1.service': stopped, 'worker@2.service': failed };
    expect(plan('rerun', 'worker', units)).toMatchObject({ units: ['worker@2.service'], refusals: [] });
  });

  it('is refused while the units that fit are not known: systemctl would take all of them', () => {
    const world = poolWorld();
    const facts = { ...world.facts, units: new Map() };
    expect(plan('restart', 'worker', {}, { ...world, facts }).refusals).toEqual([
      'the units worker@*.service on node01 are not known yet',
    ]);
  });

  it('takes along the units of the same service that require it', () => {
    const planned = plan('restart', 'web', { 'web.socket': failed });
    expect(planned).toMatchObject({ units: ['web.socket'], propagatesTo: ['web.service'] });
  });

  it('takes them along when they require another service', () => {
    expect(plan('restart', 'db').propagatesTo).toEqual(all);
  });
});
