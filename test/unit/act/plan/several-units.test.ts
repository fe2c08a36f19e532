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
  it('restarts only the units that are down, without user impact', () => {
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

  it('restarts all units if all are running, with the risk of a lost capability', () => {
    const plan = planOnNode01('restart', 'worker');
    expect(plan.units).toEqual(ALL_WORKERS);
    expect(plan.risk).toMatchObject({ kind: 'capability' });
  });

  it('applies start to inactive units, stop to running units and reset-failed to failed units', () => {
    const units = { 'worker@2.service': FAILED_WORKER, 'worker@3.service': STOPPED_WORKER };
    expect(planOnNode01('start', 'worker', units).units).toEqual(['worker@2.service', 'worker@3.service']);
    expect(planOnNode01('stop', 'worker', units).units).toEqual(['worker@1.service', 'worker@10.service']);
    expect(planOnNode01('reset-failed', 'worker', units).units).toEqual(['worker@2.service']);
    expect(planOnNode01('start', 'worker').refusals).toEqual(['worker@1 on node01 is already running']);
  });

  it('includes a unit that systemd has unloaded in a start, but not in a restart', () => {
    const units = { 'worker@2.service': UNLOADED_WORKER };
    const otherWorkers = ALL_WORKERS.filter((name) => name !== 'worker@2.service');
    expect(planOnNode01('start', 'worker', units)).toMatchObject({
      units: ['worker@2.service'],
      refusals: [],
    });
    expect(planOnNode01('restart', 'worker', units).units).toEqual(otherWorkers);
    expect(planOnNode01('restart', 'db', units).propagatesTo).toEqual(otherWorkers);
  });

  it('leaves out a masked unit and restarts the others', () => {
    const plan = planOnNode01('restart', 'worker', {
      'worker@1.service': { load: 'masked', active: 'inactive' },
    });
    expect(plan).toMatchObject({ units: ALL_WORKERS.slice(1), refusals: [] });
  });

  it('is refused if the other units require a masked unit', () => {
    const plan = planOnNode01('restart', 'web', { 'web.socket': { load: 'masked', active: 'inactive' } });
    expect(plan).toMatchObject({ units: ['web.service'], refusals: [expect.stringContaining('masked')] });
  });

  it('reruns only the failed units', () => {
    const units = { 'worker@1.service': STOPPED_WORKER, 'worker@2.service': FAILED_WORKER };
    expect(planOnNode01('rerun', 'worker', units)).toMatchObject({
      units: ['worker@2.service'],
      refusals: [],
    });
  });

  it('is refused until the units that match the pattern are known', () => {
    const world = poolWorld();
    const facts = { ...world.facts, units: new Map() };
    expect(planOnNode01('restart', 'worker', {}, { ...world, facts }).refusals).toEqual([
      'the units worker@*.service on node01 are not known yet',
    ]);
  });

  it('propagates the restart of a socket to the service unit that requires it', () => {
    const plan = planOnNode01('restart', 'web', { 'web.socket': FAILED_WORKER });
    expect(plan).toMatchObject({ units: ['web.socket'], propagatesTo: ['web.service'] });
  });

  it('propagates the restart of a dependency to all units of the service', () => {
    expect(planOnNode01('restart', 'db').propagatesTo).toEqual(ALL_WORKERS);
  });
});
