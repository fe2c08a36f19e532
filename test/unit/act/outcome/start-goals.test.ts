/** Tests which evidence a restart needs before it counts as a success or a failure. */

import { expect, it } from 'vitest';
import type { SentAction } from '../../../../src/act/outcome/goal.ts';
import { healthGoal } from '../../../../src/act/outcome/start-goals.ts';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { planRestart } from '../../../helpers/plan-restart.ts';
import { makeUnit } from '../../diagnose/world.ts';
import { healthyWorld, inventoryOf } from '../world.ts';

const NOW = 1_800_000_000_000;
const UNIT = 'fiberlb.service';

/** The status of fiberlb, whose checks pass, after a restart of `units`. `facts` is undefined if systemd is silent. */
const statusAfterRestart = (units: readonly string[], facts?: Partial<UnitFacts>) => {
  const cluster = healthyWorld(inventoryOf(1), NOW).cluster();
  const plan = planRestart({ cluster, instance: 'fiberlb@node01', sudo: true });
  const options = { ...cluster, cluster: () => cluster, stableMs: () => 0 };
  const goal = healthGoal({ options, plan } as unknown as SentAction, units, 'recovered');
  const snapshot = facts && { atMs: NOW, units: [makeUnit('fiberlb', facts)] };
  return goal.statusOf(UNIT, { cluster, snapshot, sinceMs: 0 });
};

it('without systemd data, passing health checks confirm the restart of one unit, but not of several', () => {
  expect(statusAfterRestart([UNIT]).outcome).toBe('succeeded');
  expect(statusAfterRestart([UNIT, 'novanet.service']).outcome).toBe('unknown');
});

it('keeps waiting while systemd is about to start the unit again', () => {
  const facts = { active: 'failed', sub: 'failed-before-auto-restart', result: 'exit-code', invocation: 'b' };
  expect(statusAfterRestart([UNIT], facts).isFinal).toBeFalsy();
  expect(statusAfterRestart([UNIT], { ...facts, sub: 'failed' }).isFinal).toBe(true);
});

it('a restart fails if the service exits with 0 after starting, although its health checks pass', () => {
  const facts = { active: 'inactive', sub: 'dead', result: 'success', invocation: 'b' };
  expect(statusAfterRestart([UNIT], facts)).toMatchObject({ outcome: 'failed', detail: 'stopped again' });
});
