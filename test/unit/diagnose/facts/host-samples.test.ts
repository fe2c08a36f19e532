import { describe, expect, it } from 'vitest';
import { MINUTES_KEPT, withSample } from '../../../../src/diagnose/facts/host-samples.ts';
import type { FileSystem, HostFacts, HostSample } from '../../../../src/model/host.ts';

const GIB = 1024 ** 2;
const MINUTE_MS = 60_000;
const disk = (mount: string, freeGib: number): FileSystem => ({
  mounts: [mount],
  sizeKib: 10 * GIB,
  freeKib: freeGib * GIB,
});
const host = (minute: number, facts: Partial<HostFacts> = {}): HostFacts => ({
  atMs: minute * MINUTE_MS,
  fileSystems: [],
  ...facts,
});
const hourAfter = (...hosts: readonly HostFacts[]): readonly HostSample[] =>
  hosts.reduce<readonly HostSample[]>(withSample, []);

describe('the last hour of a host', () => {
  it('has the load, the used memory and the fullest disk', () => {
    const facts = {
      load: 0.42,
      memoryKib: { total: 8 * GIB, available: 6 * GIB },
      fileSystems: [disk('/', 6), disk('/srv', 3), { ...disk('/boot', 0), freeKib: 0 }],
    };
    expect(hourAfter(host(7, facts))).toEqual([{ minute: 7, load: 0.42, memory: 25, disk: 70 }]);
  });

  it('leaves out what a host does not report', () => {
    expect(hourAfter(host(7))).toEqual([{ minute: 7 }]);
  });

  it('is full only if nothing is free', () => {
    const used = (freeKib: number) =>
      hourAfter(host(1, { fileSystems: [{ ...disk('/', 0), freeKib }] })).map((sample) => sample.disk);
    expect([used(1), used(0)]).toEqual([[99], [100]]);
  });

  it('keeps the highest value of each minute, also if a later answer lacks it', () => {
    const hosts = [{ load: 1 }, { load: 3 }, { load: 2 }, {}].map((facts) => host(4, facts));
    expect(hourAfter(...hosts, host(5, { load: 2 }))).toEqual([
      { minute: 4, load: 3 },
      { minute: 5, load: 2 },
    ]);
  });

  it('keeps an hour, and no sample for a minute without an answer', () => {
    const minutes = Array.from({ length: 200 }, (_, minute) => minute).filter((minute) => minute !== 180);
    const hour = hourAfter(...minutes.map((minute) => host(minute, { load: 1 })));
    expect(hour.map(({ minute }) => minute)).toEqual(minutes.slice(-(MINUTES_KEPT - 1)));
  });

  it('forgets the future after the clock was set back', () => {
    const hour = hourAfter(host(100), host(140), host(120));
    expect(hour.map(({ minute }) => minute)).toEqual([100, 120]);
  });
});
