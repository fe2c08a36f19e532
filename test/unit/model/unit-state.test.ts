/** Tests how the ActiveState and SubState of a systemd unit map to its phase, and whether it counts as up. */
import { expect, test } from 'vitest';
import { isUp, phaseOf } from '../../../src/model/unit-state.ts';

test.each([
  ['active', 'running', 'running', true],
  ['reloading', 'reload', 'reloading', true],
  ['refreshing', 'refresh-extensions', 'reloading', true],
  ['activating', 'start-pre', 'starting', false],
  ['activating', 'auto-restart', 'between-tries', false],
  ['activating', 'auto-restart-queued', 'between-tries', false],
  ['deactivating', 'stop-sigterm', 'stopping', false],
  ['failed', 'failed-before-auto-restart', 'failed', false],
  ['inactive', 'dead', 'inactive', false],
  ['maintenance', 'cleaning', 'unknown', false],
])('a unit that is %s (%s) is in the phase %s', (active, sub, phase, up) => {
  expect(phaseOf({ active, sub })).toBe(phase);
  expect(isUp({ active, sub })).toBe(up);
});
