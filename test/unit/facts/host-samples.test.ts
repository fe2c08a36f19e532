/** Tests `sampleOf`, which reduces the facts of a host to its memory and disk usage in percent. */
import { describe, expect, it } from 'vitest';
import { sampleOf } from '../../../src/facts/host-samples.ts';
import type { FileSystem, HostFacts } from '../../../src/model/host.ts';

const KIB_PER_GIB = 1024 ** 2;
const MINUTE_MS = 60_000;
const disk = (mount: string, freeGib: number): FileSystem => ({
  mounts: [mount],
  sizeKib: 10 * KIB_PER_GIB,
  freeKib: freeGib * KIB_PER_GIB,
});
const hostAtMinute = (minute: number, facts: Partial<HostFacts> = {}): HostFacts => ({
  atMs: minute * MINUTE_MS,
  fileSystems: [],
  ...facts,
});

describe('the usage sample of a host', () => {
  it('the usage sample of a host has the percentages of used memory and of the fullest disk', () => {
    const facts = {
      memoryKib: { total: 8 * KIB_PER_GIB, available: 6 * KIB_PER_GIB },
      fileSystems: [disk('/', 6), disk('/srv', 3), { ...disk('/boot', 0), freeKib: 0 }],
    };
    expect(sampleOf(hostAtMinute(7, facts))).toEqual({ memory: 25, disk: 70 });
  });

  it('the usage sample of a host omits values that the host does not report', () => {
    expect(sampleOf(hostAtMinute(7))).toEqual({});
  });

  it('a disk with 1 KiB free is sampled as 99 percent used, and a full disk as 100 percent', () => {
    const diskPercent = (freeKib: number) =>
      sampleOf(hostAtMinute(1, { fileSystems: [{ ...disk('/', 0), freeKib }] })).disk;
    expect([diskPercent(1), diskPercent(0)]).toEqual([99, 100]);
  });
});

it('gives a disk with reserved space the percentage that df prints', () => {
  const reserved = { mounts: ['/'], sizeKib: 252e6, usedKib: 30e6, freeKib: 70e6 };
  expect(sampleOf(hostAtMinute(1, { fileSystems: [reserved] })).disk).toBe(30);
});
