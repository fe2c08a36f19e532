/**
 * Tests that the simulation's virtual clock waits for zlib's worker threads. Otherwise, screenshots of a replayed
 * recording would differ between runs.
 */
import { gunzip, gzipSync } from 'node:zlib';
import { expect, it, onTestFinished, vi } from 'vitest';
import { startVirtualTime } from './harness/virtual-time.ts';

it.each([
  ['a large file', gzipSync(Buffer.alloc(64 * 1024 ** 2))],
  ['a file that is not compressed', Buffer.from('plain text')],
])('clock.settle() waits until gunzip has finished with %s', async (_, packed) => {
  const clock = startVirtualTime();
  onTestFinished(() => void vi.useRealTimers());
  const done = vi.fn();
  gunzip(packed, done);
  await clock.settle();
  expect(done).toHaveBeenCalled();
});
