/** Tests `healthStatus`, which decides from the checks polled after a command whether a service has recovered. */

import { describe, expect, it } from 'vitest';
import { healthStatus } from '../../../../src/act/outcome/unit-status.ts';
import { healthyWorld, inventoryOf, type World } from '../world.ts';

const NOW = 1_800_000_000_000;
const COMMAND_RETURNED_MS = NOW + 100;

const healthOnNode02 = (world: World, service = 'fiberlb') =>
  healthStatus(world.cluster(), service, 'node02', COMMAND_RETURNED_MS);

describe('the health of a service after a command', () => {
  it('the health of a service after a command is unknown until a later poll passes every check', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    expect(healthOnNode02(world).outcome).toBe('unknown');
    world.poll(COMMAND_RETURNED_MS + 1000);
    expect(healthOnNode02(world)).toMatchObject({
      outcome: 'succeeded',
      polledAtMs: COMMAND_RETURNED_MS + 1000,
    });
  });

  it('a member that passes its checks after a command counts as recovered, even if its group has two leaders', () => {
    const id = 'chainfire@node02';
    const world = healthyWorld(inventoryOf(3), NOW);
    world.setLeaders('node01', 'node02');
    for (const afterMs of [1000, 3000, 5000]) world.poll(COMMAND_RETURNED_MS + afterMs);
    expect(world.cluster().instances.get(id)).toMatchObject({
      verdict: 'degraded',
      conditions: { group: { reason: { kind: 'two-leaders' } } },
    });
    expect(healthOnNode02(world, 'chainfire').outcome).toBe('succeeded');
    world.poll(COMMAND_RETURNED_MS + 7000, [id]);
    expect(healthOnNode02(world, 'chainfire').outcome).toBe('not-healthy');
  });

  it('one failed check after a command gives the outcome not-healthy, even before the verdict of the instance changes', () => {
    const world = healthyWorld(inventoryOf(3), NOW);
    world.poll(COMMAND_RETURNED_MS + 1000, ['fiberlb@node02']);
    expect(world.cluster().instances.get('fiberlb@node02')?.verdict).toBe('ok');
    expect(healthOnNode02(world)).toMatchObject({
      outcome: 'not-healthy',
      detail: expect.stringContaining('ECONNREFUSED'),
    });
  });
});
