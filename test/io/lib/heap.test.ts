/** Tests the V8 flags in a child process, because a new version of V8 may rename or ignore them. */
import { execa } from 'execa';
import { expect, it } from 'vitest';

const HEAP_MODULE = new URL('../../../src/lib/heap.ts', import.meta.url).href;

/** Runs `setUp`, allocates many objects that survive a collection, and returns the young generation's size in bytes. */
const youngBytesAfter = async (setUp: string): Promise<number> => {
  const program = `
    import { getHeapSpaceStatistics } from 'node:v8';
    import { limitHeapGrowth } from '${HEAP_MODULE}';
    ${setUp};
    const kept = [];
    for (let count = 0; count < 3e6; count++) kept[count % 2e5] = { count, list: [count] };
    process.stdout.write(String(getHeapSpaceStatistics().find((one) => one.space_name === 'new_space').space_size));`;
  const { stdout, stderr } = await execa(process.execPath, [
    '--no-warnings',
    '--input-type=module',
    '-e',
    program,
  ]);
  expect(stderr).toBe('');
  return Number(stdout);
};

it('limitHeapGrowth() keeps the young generation of the V8 heap to at most half of its size without the call', async () => {
  expect(await youngBytesAfter('limitHeapGrowth()')).toBeLessThanOrEqual((await youngBytesAfter('')) / 2);
});
