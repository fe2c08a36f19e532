/** Tests how the CPU and memory usage of units is computed from consecutive `systemctl show` snapshots. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parseShow } from '../../../../src/observe/systemd/unit-facts.ts';
import { createUsageMeter } from '../../../../src/observe/systemd/usage.ts';

const MIB = 1024 ** 2;
/** systemd 252 without a memory controller: etcd and nginx run, and apt-daily has never run. */
const RECORDED_OUTPUT = readFileSync(
  new URL('../../../fixtures/usage/show-252.out', import.meta.url),
  'utf8',
);

/** Returns a function that measures a snapshot at a given second, with these properties of etcd replaced. */
const createSampler = () => {
  const meter = createUsageMeter();
  return (seconds: number, etcd: Readonly<Record<string, string | number>> = {}) => {
    const text = Object.entries(etcd).reduce(
      (all, [name, value]) => all.replace(new RegExp(`^${name}=.*`, 'mu'), `${name}=${value}`),
      RECORDED_OUTPUT,
    );
    return meter({ atMs: 0, monotonicMs: seconds * 1000, units: parseShow(text) });
  };
};

describe('the resource usage of units', () => {
  it('the resource usage of a unit includes CPU from the second snapshot on, and omits values that systemd does not account', () => {
    const sampleAt = createSampler();
    expect(sampleAt(0).usage).toEqual([{ unit: 'etcd.service' }, { unit: 'nginx.service' }]);
    expect(
      sampleAt(2, { CPUUsageNSec: 64_650_000 + 5e8, MemoryCurrent: '18446744073709551615' }).usage,
    ).toEqual([
      { unit: 'etcd.service', cpu: 25 },
      { unit: 'nginx.service', cpu: 0 },
    ]);
  });

  it('reported usage is unchanged by a snapshot 2 s after the last sample, or by a small memory rise from 400 to 405 MiB', () => {
    const sampleAt = createSampler();
    const usageAt = (seconds: number, cpuSeconds: number, mib: number) => {
      const { units, usage } = sampleAt(seconds, {
        CPUUsageNSec: cpuSeconds * 1e9,
        MemoryCurrent: mib * MIB,
      });
      return { units, usage };
    };
    usageAt(0, 1, 400);
    const first = usageAt(2, 2, 400);
    expect(usageAt(4, 5, 800)).toEqual(first);
    expect(usageAt(10, 6.25, 405)).toEqual(first);
    expect(usageAt(20, 26.25, 800).usage?.[0]).toEqual({ unit: 'etcd.service', cpu: 200, memory: 800 * MIB });
  });

  it('the resource usage of a unit is reset by a restart and removed by a stop', () => {
    const sampleAt = createSampler();
    sampleAt(0);
    sampleAt(2);
    expect(sampleAt(4, { InvocationID: 'next', CPUUsageNSec: 9e9, MemoryCurrent: MIB }).usage?.[0]).toEqual({
      unit: 'etcd.service',
      memory: MIB,
    });
    const ended = sampleAt(6, { ActiveState: 'inactive', SubState: 'dead', MainPID: 0 });
    expect(ended.usage?.map(({ unit }) => unit)).toEqual(['nginx.service']);
  });
});
