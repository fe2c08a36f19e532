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
const killed = unit({ result: 'oom-kill', invocation: 'a' });

/** Answers like a systemd whose units have these properties; `at` is the time of the questions, ms. */
const asking = (blocks: Readonly<Record<string, string>>) => {
  const asked: string[] = [];
  const now = { at: 0 };
  const runLine = async (line: string): Promise<RunResult> => {
    const names = line.split(' -- ')[1]?.split(' ') ?? [];
    asked.push(names.join(' '));
    const stdout = names.map((name) => `${blocks[name] ?? ''}Id=${name}\n`).join('\n');
    return { ok: true, exitCode: 0, stdout, stderr: '', truncated: false, durationMs: 1 };
  };
  const details = createUnitDetails({ monotonic: () => now.at });
  return {
    asked,
    now,
    ask: async (facts: UnitFacts) => {
      const snapshot = { atMs: 0, units: [facts] };
      await details.read(shellOn({ runLine } as unknown as SshConnection), snapshot, [facts.unit]);
      return details.addTo(snapshot, [facts.unit]).units[0]?.memory;
    },
  };
};

describe('the memory of a unit that is not well', () => {
  it.each([
    ['systemd 257', 'MemoryMax=67108864\nMemoryPeak=67108864\n', { limit: 64 * MIB, peak: 64 * MIB }],
    ['no limit', 'MemoryMax=infinity\nMemoryHigh=infinity\nMemoryPeak=4096\n', { peak: 4096 }],
    ['systemd 252', 'MemoryCurrent=[not set]\nMemoryMax=67108864\n', { limit: 64 * MIB }],
    ['no memory controller', 'MemoryCurrent=18446744073709551615\nMemoryMax=[not set]\n', undefined],
  ])('is known as far as systemd tells it: %s', async (_, told, memory) => {
    expect(await asking({ 'iam.service': told }).ask(killed)).toEqual(memory);
  });

  it('has the narrowest limit of all slices around it', async () => {
    const { ask, asked } = asking({
      'iam.service': 'Slice=shop-web.slice\nMemoryMax=infinity\n',
      'shop.slice': `MemoryMax=${512 * MIB}\nMemoryCurrent=${500 * MIB}\n`,
      'shop-web.slice': `MemoryMax=${900 * MIB}\n`,
    });
    expect(await ask(killed)).toEqual({ slice: { name: 'shop.slice', limit: 512 * MIB, used: 500 * MIB } });
    expect(asked).toEqual(['iam.service system.slice', 'shop.slice shop-web.slice']);
  });

  it('is asked once of a run that has ended, and again and again while it runs', async () => {
    const { ask, asked, now } = asking({ 'iam.service': 'MemoryMax=1048576\n' });
    for (const at of [0, 60_000]) {
      now.at = at;
      expect(await ask(killed)).toEqual({ limit: MIB });
    }
    expect(asked).toHaveLength(1);
    await ask({ ...killed, invocation: 'b' });
    expect(asked).toHaveLength(2);
    const slow = unit({ active: 'active', invocation: 'c' });
    for (const at of [70_000, 71_000, 90_000]) {
      now.at = at;
      expect(await ask(slow)).toEqual({ limit: MIB });
    }
    expect(asked).toHaveLength(4);
  });
});
