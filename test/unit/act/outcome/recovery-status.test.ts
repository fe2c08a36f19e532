import { describe, expect, it } from 'vitest';
import { recoveryStatusOf } from '../../../../src/act/outcome/recovery-status.ts';
import { healthyWorld, inventoryOf, type World } from '../world.ts';

const NOW = 1_800_000_000_000;
const RETURNED = NOW + 100;
const INSTANCE = 'fiberlb@node02';

const sight = (world: World) =>
  recoveryStatusOf(world.cluster(), {
    instance: INSTANCE,
    node: 'node02',
    unit: 'fiberlb.service',
    sinceMs: RETURNED,
    invocationBefore: 'before',
  });

const restarted = (): World => {
  const world = healthyWorld(inventoryOf(3), NOW);
  world.look(RETURNED + 1000, 'node02', { 'fiberlb.service': { invocation: 'after' } });
  return world;
};

describe('the recovery status', () => {
  it('is green once every check has passed since the command', () => {
    const world = restarted();
    expect(sight(world)).toMatchObject({ green: false, reason: 'no health check since then' });
    world.poll(RETURNED + 1000);
    expect(sight(world)).toMatchObject({ green: true, renewed: true, reason: '' });
  });

  it('is green for a healthy member of a group with two leaders', () => {
    const id = 'chainfire@node02';
    const world = restarted();
    world.lead('node01', 'node02');
    const sees = () =>
      recoveryStatusOf(world.cluster(), {
        ...{ instance: id, node: 'node02', unit: 'chainfire.service', sinceMs: RETURNED },
      });
    for (const afterMs of [1000, 3000, 5000]) world.poll(RETURNED + afterMs);
    expect(world.cluster().instances.get(id)).toMatchObject({ verdict: 'degraded', split: 'two-leaders' });
    expect(sees()).toMatchObject({ green: true, reason: '' });
    world.poll(RETURNED + 7000, [id]);
    expect(sees()).toMatchObject({
      green: false,
      reason: 'its last health check failed: connect ECONNREFUSED',
    });
  });

  it('is not green after a failed check, even while the verdict is still ok', () => {
    const world = restarted();
    world.poll(RETURNED + 1000, [INSTANCE]);
    expect(world.cluster().instances.get(INSTANCE)?.verdict).toBe('ok');
    expect(sight(world)).toMatchObject({
      green: false,
      reason: 'its last health check failed: connect ECONNREFUSED',
    });
  });
});
