import { describe, expect, it } from 'vitest';
import { sampleOf } from '../../../src/facts/host-samples.ts';
import type { FileSystem, HostFacts } from '../../../src/model/host.ts';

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

describe('what a host uses', () => {
  it('has the used memory and the fullest disk', () => {
    const facts = {
      memoryKib: { total: 8 * GIB, available: 6 * GIB },
      fileSystems: [disk('/', 6), disk('/srv', 3), { ...disk('/boot', 0), freeKib: 0 }],
    };
    expect(sampleOf(host(7, facts))).toEqual({ memory: 25, disk: 70 });
  });

  it('leaves out what a host does not report', () => {
    expect(sampleOf(host(7))).toEqual({});
  });

  it('is full only if nothing is free', () => {
    const used = (freeKib: number) => sampleOf(host(1, { fileSystems: [{ ...disk('/', 0), freeKib }] })).disk;
    expect([used(1), used(0)]).toEqual([99, 100]);
  });
});

it('gives a disk with reserved space the percentage that df prints', () => {
  const reserved = { mounts: ['/'], sizeKib: 252e6, usedKib: 30e6, freeKib: 70e6 };
  expect(sampleOf(host(1, { fileSystems: [reserved] })).disk).toBe(30);
});
