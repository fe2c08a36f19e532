/**
 * Tests plans for a service that consists of several units on one node. `worker` has four template instances that
 * require `db`, and `web` has a socket and a service.
 */

import { describe, expect, it } from 'vitest';
import { planAction } from '../../../../src/act/plan/plan.ts';
import type { Plan, Verb } from '../../../../src/model/action.ts';
import { FAILED_WORKER, poolWorld, STOPPED_WORKER, UNLOADED_WORKER } from '../../../helpers/worker-pool.ts';
import { evaluateWorld } from '../../diagnose/world.ts';

const planOnNode01 = (
  verb: Verb,
  service: string,
  changes?: Parameters<typeof poolWorld>[0],
  world = poolWorld(changes),
): Plan =>
  planAction({
    verb,
    target: { kind: 'instance', service, node: 'node01' },
    sudo: false,

    cluster: evaluateWorld(world),
  });
const ALL_WORKERS = ['worker@1.service', 'worker@2.service', 'worker@3.service', 'worker@10.service'];

describe('an action on a service of several units', () => {
  it('when some units of a service are down, a restart leaves the running units alone and has no user impact', () => {
    const plan = planOnNode01('restart', 'worker', {
      'worker@2.service': FAILED_WORKER,
      'worker@3.service': STOPPED_WORKER,
    });
    expect(plan).toMatchObject({
      units: ['worker@2.service', 'worker@3.service'],
      refusals: [],
      users: [],
    });
    expect(plan.commands.at(-1)).toEqual([
      ...['systemctl', 'restart', '--', 'worker@2.service', 'worker@3.service'],
    ]);
    expect(plan).not.toHaveProperty('risk');
  });

  it('when all units of a service are running, a restart covers every unit and risks the loss of a capability', () => {
    const plan = planOnNode01('restart', 'worker');
    expect(plan.units).toEqual(ALL_WORKERS);
    expect(plan.risk).toMatchObject({ kind: 'capability' });
  });

  it('in a service of several units, start acts on inactive units, stop on running units and reset-failed on failed units', () => {
    const units = { 'worker@2.service': FAILED_WORKER, 'worker@3.service': STOPPED_WORKER };
    expect(planOnNode01('start', 'worker', units).units).toEqual(['worker@2.service', 'worker@3.service']);
    expect(planOnNode01('stop', 'worker', units).units).toEqual(['worker@1.service', 'worker@10.service']);
    expect(planOnNode01('reset-failed', 'worker', units).units).toEqual(['worker@2.service']);
    expect(planOnNode01('start', 'worker').refusals).toEqual(['worker@1 on node01 is already running']);
  });

  it('a unit that systemd has unloaded is included in a start of its service, but not in a restart', () => {
    const units = { 'worker@2.service': UNLOADED_WORKER };
    const otherWorkers = ALL_WORKERS.filter((name) => name !== 'worker@2.service');
    expect(planOnNode01('start', 'worker', units)).toMatchObject({
      units: ['worker@2.service'],
      refusals: [],
    });
    expect(planOnNode01('restart', 'worker', units).units).toEqual(otherWorkers);
    expect(planOnNode01('restart', 'db', units).propagatesTo).toEqual(otherWorkers);
  });

  it('restarting a service of several units skips a masked unit and restarts the other units', () => {
    const plan = planOnNode01('restart', 'worker', {
      'worker@1.service': { load: 'masked', active: 'inactive' },
    });
    expect(plan).toMatchObject({ units: ALL_WORKERS.slice(1), refusals: [] });
  });

  it('restarting a service is refused if its service unit requires a masked socket', () => {
    const plan = planOnNode01('restart', 'web', { 'web.socket': { load: 'masked', active: 'inactive' } });
    expect(plan).toMatchObject({ units: ['web.service'], refusals: [expect.stringContaining('masked')] });
  });

  it('rerunning a service of several units acts on the failed unit, and not on stopped or running units', () => {
    const units = { 'worker@1.service': STOPPED_WORKER, 'worker@2.service': FAILED_WORKER };
    expect(planOnNode01('rerun', 'worker', units)).toMatchObject({
      units: ['worker@2.service'],
      refusals: [],
    });
  });

  it('restarting a service that is defined by a unit pattern is refused until the matching units are known', () => {
    const world = poolWorld();
    const facts = { ...world.facts, units: new Map() };
    expect(planOnNode01('restart', 'worker', {}, { ...world, facts }).refusals).toEqual([
      'the units worker@*.service on node01 are not known yet',
    ]);
  });

  it('the restart of a failed socket propagates to the service unit that requires the socket', () => {
    const plan = planOnNode01('restart', 'web', { 'web.socket': FAILED_WORKER });
    expect(plan).toMatchObject({ units: ['web.socket'], propagatesTo: ['web.service'] });
  });

  it('the restart of a dependency propagates to all units of the dependent service', () => {
    expect(planOnNode01('restart', 'db').propagatesTo).toEqual(ALL_WORKERS);
  });
});
