/**
 * Tests the verdict of an instance that consists of several systemd units: a pool of the four workers worker@1, @2,
 * @3 and @10, or a service with its socket.
 */

import { describe, expect, it } from 'vitest';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import { failedWithExit } from '../../../helpers/screen-text.ts';
import { parseSubject } from '../../../helpers/subjects.ts';
import { FAILED_WORKER, poolWorld, STOPPED_WORKER, UNLOADED_WORKER } from '../../../helpers/worker-pool.ts';
import { evaluateWorld, instanceStateIn } from '../world.ts';

/** The verdict, label and reason of the pool, with these unit states overridden. */
const poolStatus = (...parts: Parameters<typeof poolWorld>) => {
  const { verdict, label, reason } = instanceStateIn(poolWorld(...parts), 'worker@node01');
  return [verdict, label, reasonText(reason)];
};

describe('an instance that consists of several units', () => {
  it('a worker pool is healthy while all its units run', () => {
    expect(poolStatus()).toEqual(['ok', 'active', '']);
  });

  it('a worker pool with some units down is degraded, and its reason names the unit in the worst state', () => {
    expect(poolStatus({ 'worker@2.service': STOPPED_WORKER, 'worker@10.service': FAILED_WORKER })).toEqual([
      ...['degraded', '2/4 up', `2 of 4 units down: worker@10 ${failedWithExit(3)}`],
    ]);
  });

  it('a worker pool is healthy while one unit starts and the others run', () => {
    expect(poolStatus({ 'worker@2.service': { active: 'activating', sub: 'start' } })[0]).toBe('ok');
  });

  it('a worker pool is down when all its units are down', () => {
    const all = {
      'worker@1.service': FAILED_WORKER,
      'worker@2.service': FAILED_WORKER,
      'worker@3.service': FAILED_WORKER,
    };
    expect(poolStatus({ ...all, 'worker@10.service': STOPPED_WORKER })).toEqual([
      'down',
      'failed',
      failedWithExit(3),
    ]);
  });

  it('a worker pool ignores units that systemd has unloaded, and is down if none is left', () => {
    expect(poolStatus({ 'worker@2.service': UNLOADED_WORKER })).toEqual(['ok', 'active', '']);
    expect(poolStatus({ 'worker@2.service': UNLOADED_WORKER, 'worker@3.service': FAILED_WORKER })).toEqual([
      ...['degraded', '2/3 up', `1 of 3 units down: worker@3 ${failedWithExit(3)}`],
    ]);
    const names = [1, 2, 3, 10].map((id) => [`worker@${id}.service`, UNLOADED_WORKER]);
    expect(poolStatus(Object.fromEntries(names))).toEqual(['down', 'stopped', 'stopped']);
  });

  it('a worker pool with one failed unit is reported as a cause, but loses no capability', () => {
    const { causes, capabilities } = evaluateWorld(poolWorld({ 'worker@2.service': FAILED_WORKER }));
    expect(causes).toMatchObject([
      { kind: 'failed', subjects: [parseSubject('worker@node01')], verdict: 'degraded' },
    ]);
    expect(capabilities.map(({ state }) => state)).not.toContain('lost');
  });

  it('an instance is healthy while its socket-activated service is idle, and degraded if the socket is stopped', () => {
    const idle = { ...STOPPED_WORKER, triggers: [{ unit: 'web.socket', active: 'active' }] };
    expect(instanceStateIn(poolWorld({ web: idle }), 'web@node01').verdict).toBe('ok');
    const socket = { 'web.socket': STOPPED_WORKER };
    expect(instanceStateIn(poolWorld(socket), 'web@node01').verdict).toBe('degraded');
  });
});
