/**
 * Gives each story new hosts that have just finished their first boot. Their disks, /run, /dev/shm, networks and
 * processes are thrown away and made again, so no story cleans up, and none depends on another.
 */
import { beforeEach, expect, inject } from 'vitest';
import { lab } from './hosts.ts';
import { isInPart } from './parts.ts';

// Simulated daemons start in a fifth of the real time, unless LAB_SCALE is set.
process.env.LAB_SCALE ??= '0.2';

beforeEach(async ({ skip, task }) => {
  skip(!isInPart(task, process.env.STORY_PART), 'it runs in another part');
  skip(inject('whyNoLab') !== '', inject('whyNoLab'));
  await lab('down');
  await lab('up');
  await expect.poll(() => lab('settled'), { interval: 500 }).toBe('');
});
