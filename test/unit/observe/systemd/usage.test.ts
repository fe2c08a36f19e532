import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import { createUsageMeter } from '../../../../src/observe/systemd/usage.ts';

const MIB = 1024 ** 2;
/** systemd 252 without a memory controller: etcd and nginx run, and apt-daily has never run. */
const REAL = readFileSync(new URL('../../../fixtures/usage/show-252.out', import.meta.url), 'utf8');

/** Takes snapshots in which etcd has other values. */
const metering = () => {
  const meter = createUsageMeter();
  return (seconds: number, etcd: Readonly<Record<string, string | number>> = {}) => {
    const text = Object.entries(etcd).reduce(
      (all, [name, value]) => all.replace(new RegExp(`^${name}=.*`, 'mu'), `${name}=${value}`),
      REAL,
    );
    return meter({ atMs: 0, monotonicMs: seconds * 1000, units: parseShow(text) });
  };
};

describe('what units use', () => {
  it('has CPU from the second snapshot on, and nothing that systemd does not count', () => {
    const at = metering();
    expect(at(0).usage).toEqual([{ unit: 'etcd.service' }, { unit: 'nginx.service' }]);
    expect(at(2, { CPUUsageNSec: 64_650_000 + 5e8, MemoryCurrent: '18446744073709551615' }).usage).toEqual([
      { unit: 'etcd.service', cpu: 25 },
      { unit: 'nginx.service', cpu: 0 },
    ]);
  });

  it('leaves snapshots alike between two ticks, and while the figures hardly move', () => {
    const at = metering();
    const gist = (seconds: number, cpuSeconds: number, mib: number) => {
      const { units, usage } = at(seconds, { CPUUsageNSec: cpuSeconds * 1e9, MemoryCurrent: mib * MIB });
      return { units, usage };
    };
    gist(0, 1, 400);
    const first = gist(2, 2, 400);
    expect(gist(4, 5, 800)).toEqual(first);
    expect(gist(10, 6.25, 405)).toEqual(first);
    expect(gist(20, 26.25, 800).usage?.[0]).toEqual({ unit: 'etcd.service', cpu: 200, memory: 800 * MIB });
  });

  it('begins anew with each run, and ends with it', () => {
    const at = metering();
    at(0);
    at(2);
    expect(at(4, { InvocationID: 'next', CPUUsageNSec: 9e9, MemoryCurrent: MIB }).usage?.[0]).toEqual({
      unit: 'etcd.service',
      memory: MIB,
    });
    const ended = at(6, { ActiveState: 'inactive', SubState: 'dead', MainPID: 0 });
    expect(ended.usage?.map(({ unit }) => unit)).toEqual(['nginx.service']);
  });
});
