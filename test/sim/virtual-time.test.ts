/** Tests the virtual clock of the simulation, on which the pictures of a replay depend. */
import { gunzip, gzipSync } from 'node:zlib';
import { expect, it, onTestFinished, vi } from 'vitest';
import { startVirtualTime } from './harness/virtual-time.ts';

it.each([
  ['a large file', gzipSync(Buffer.alloc(8 * 1024 ** 2))],
  ['a file that is not compressed', Buffer.from('plain text')],
])('lets no time pass while another thread unpacks %s', async (_, packed) => {
  const clock = startVirtualTime();
  onTestFinished(() => void vi.useRealTimers());
  const done = vi.fn();
  gunzip(packed, done);
  await clock.settle();
  expect(done).toHaveBeenCalled();
});
