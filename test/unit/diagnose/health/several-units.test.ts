import { describe, expect, it } from 'vitest';
import { reasonText } from '../../../../src/diagnose/reasons/text.ts';
import { failedWithExit } from '../../../helpers/screen-text.ts';
import { named } from '../../../helpers/subjects.ts';
import { failed, forgotten, poolWorld, stopped } from '../../../helpers/worker-pool.ts';
import { instanceIn, judged } from '../world.ts';

const workers = (...parts: Parameters<typeof poolWorld>) => {
  const { verdict, label, reason } = instanceIn(poolWorld(...parts), 'worker@node01');
  return [verdict, label, reasonText(reason)];
};

describe('an instance that consists of several units', () => {
  it('is healthy while all of them run', () => {
    expect(workers()).toEqual(['ok', 'active', '']);
  });

  it('is degraded while some are down, and names the worst of them', () => {
    expect(workers({ 'worker@2.service': stopped, 'worker@10.service': failed })).toEqual([
      ...['degraded', '2/4 up', `2 of 4 units down: worker@10 ${failedWithExit(3)}`],
    ]);
  });

  it('is healthy while one starts and others run', () => {
    expect(workers({ 'worker@2.service': { active: 'activating', sub: 'start' } })[0]).toBe('ok');
  });

  it('is down when all of them are', () => {
    const all = { 'worker@1.service': failed, 'worker@2.service': failed, 'worker@3.service': failed };
    expect(workers({ ...all, 'worker@10.service': stopped })).toEqual(['down', 'failed', failedWithExit(3)]);
  });

  it('is healthy without those that systemd has forgotten, unless none is left', () => {
    expect(workers({ 'worker@2.service': forgotten })).toEqual(['ok', 'active', '']);
    expect(workers({ 'worker@2.service': forgotten, 'worker@3.service': failed })).toEqual([
      ...['degraded', '2/3 up', `1 of 3 units down: worker@3 ${failedWithExit(3)}`],
    ]);
    const names = [1, 2, 3, 10].map((id) => [`worker@${id}.service`, forgotten]);
    expect(workers(Object.fromEntries(names))).toEqual(['down', 'stopped', 'stopped']);
  });

  it('is a failure as its cause, and users lose nothing as long as one works', () => {
    const { causes, capabilities } = judged(poolWorld({ 'worker@2.service': failed }));
    expect(causes).toMatchObject([
      { kind: 'failed', subjects: [named('worker@node01')], verdict: 'degraded' },
    ]);
    expect(capabilities.map(({ state }) => state)).not.toContain('lost');
  });

  it('may be a service that its socket starts when it is needed', () => {
    const idle = { ...stopped, triggers: [{ unit: 'web.socket', active: 'active' }] };
    expect(instanceIn(poolWorld({ web: idle }), 'web@node01').verdict).toBe('ok');
    const socket = { 'web.socket': stopped };
    expect(instanceIn(poolWorld(socket), 'web@node01').verdict).toBe('degraded');
  });
});
