/** Tests how the memory usage and limits of an unhealthy unit are read, with a fake `systemctl show`. */
import { describe, expect, it } from 'vitest';
import type { UnitFacts } from '../../../../src/model/observation.ts';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import type { RunResult, SshConnection } from '../../../../src/observe/ssh/types.ts';
import { createUnitDetails } from '../../../../src/observe/systemd/unit-details.ts';

const MIB = 1024 ** 2;
const unit = (facts: Partial<UnitFacts>): UnitFacts => ({
  ...{ unit: 'iam.service', load: 'loaded', active: 'failed', sub: 'failed', result: 'success' },
  ...facts,
});
const oomKilled = unit({ result: 'oom-kill', invocation: 'a' });

/** A fake systemd whose units have these properties. Tests set the time through `clock.nowMs`. */
const fakeSystemd = (blocks: Readonly<Record<string, string>>) => {
  const queries: string[] = [];
  const clock = { nowMs: 0 };
  const runLine = async (line: string): Promise<RunResult> => {
    const names = line.split(' -- ')[1]?.split(' ') ?? [];
    queries.push(names.join(' '));
    const stdout = names.map((name) => `${blocks[name] ?? ''}Id=${name}\n`).join('\n');
    return { ok: true, exitCode: 0, stdout, stderr: '', truncated: false, durationMs: 1 };
  };
  const details = createUnitDetails({ monotonic: () => clock.nowMs });
  return {
    queries,
    clock,
    readMemory: async (facts: UnitFacts) => {
      const snapshot = { atMs: 0, units: [facts] };
      await details.read(shellOn({ runLine } as unknown as SshConnection), snapshot, [facts.unit]);
      return details.addTo(snapshot, [facts.unit]).units[0]?.memory;
    },
  };
};

describe('the memory data of an unhealthy unit', () => {
  it.each([
    ['systemd 257', 'MemoryMax=67108864\nMemoryPeak=67108864\n', { limit: 64 * MIB, peak: 64 * MIB }],
    ['no limit', 'MemoryMax=infinity\nMemoryHigh=infinity\nMemoryPeak=4096\n', { peak: 4096 }],
    ['systemd 252', 'MemoryCurrent=[not set]\nMemoryMax=67108864\n', { limit: 64 * MIB }],
    ['no memory controller', 'MemoryCurrent=18446744073709551615\nMemoryMax=[not set]\n', undefined],
  ])(
    'the memory data of an OOM-killed unit omits values that systemctl show reports as unset or infinite: %s',
    async (_, showOutput, memory) => {
      expect(await fakeSystemd({ 'iam.service': showOutput }).readMemory(oomKilled)).toEqual(memory);
    },
  );

  it('the memory data of an OOM-killed unit includes the lowest limit among the parent slices', async () => {
    const { readMemory, queries } = fakeSystemd({
      'iam.service': 'Slice=shop-web.slice\nMemoryMax=infinity\n',
      'shop.slice': `MemoryMax=${512 * MIB}\nMemoryCurrent=${500 * MIB}\n`,
      'shop-web.slice': `MemoryMax=${900 * MIB}\n`,
    });
    expect(await readMemory(oomKilled)).toEqual({
      slice: { name: 'shop.slice', limit: 512 * MIB, used: 500 * MIB },
    });
    expect(queries).toEqual(['iam.service system.slice', 'shop.slice shop-web.slice']);
  });

  it('memory data is queried once per invocation for a failed unit, and periodically for a running unit', async () => {
    const { readMemory, queries, clock } = fakeSystemd({ 'iam.service': 'MemoryMax=1048576\n' });
    for (const nowMs of [0, 60_000]) {
      clock.nowMs = nowMs;
      expect(await readMemory(oomKilled)).toEqual({ limit: MIB });
    }
    expect(queries).toHaveLength(1);
    await readMemory({ ...oomKilled, invocation: 'b' });
    expect(queries).toHaveLength(2);
    const running = unit({ active: 'active', invocation: 'c' });
    for (const nowMs of [70_000, 71_000, 90_000]) {
      clock.nowMs = nowMs;
      expect(await readMemory(running)).toEqual({ limit: MIB });
    }
    expect(queries).toHaveLength(4);
  });
});
