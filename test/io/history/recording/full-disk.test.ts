import { readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fileName } from '../../../../src/history/recording/format.ts';
import { openRecording } from '../../../../src/history/recording/reader.ts';
import { fillDisk, mountSmallDisk } from '../../../helpers/small-disk.ts';
import { START_MS } from '../../../unit/diagnose/world.ts';
import { recordingConsole } from '../../../unit/history/recording/recording-console.ts';

const MEGABYTE = 1_000_000;

/** Writes a 0.8 MB recording of this age, and returns its file name. */
const writeOldRecording = (directory: string, minutesAgo: number): string => {
  const startMs = START_MS - minutesAgo * 60_000;
  const name = fileName({ startMs, writer: 'old', number: 1000 - minutesAgo });
  writeFileSync(join(directory, name), Buffer.alloc(0.8 * MEGABYTE));
  utimesSync(join(directory, name), startMs / 1000, startMs / 1000);
  return name;
};

test('a full disk deletes the oldest recordings, but keeps those of the last hour', async (context) => {
  const directory = mountSmallDisk();
  if (directory === undefined) return context.skip('only root can mount a small disk');
  const oldFiles = [300, 200, 30].map((minutes) => writeOldRecording(directory, minutes));
  fillDisk(directory);
  const { poll, close, notices, stopped } = recordingConsole({ directory });
  await expect
    .poll(() => {
      poll();
      return notices;
    })
    .toEqual(['the disk is full: the oldest recordings were deleted']);
  const files = readdirSync(directory);
  expect(oldFiles.filter((name) => files.includes(name))).toEqual(oldFiles.slice(2));
  poll();
  poll();
  await close();
  expect(stopped).toEqual([]);
  rmSync(join(directory, oldFiles[2] ?? ''));
  const recording = await openRecording([directory]);
  expect((await recording.at(recording.toMs))?.cluster.verdict).toBe('ok');
});

test('recording pauses on a full disk if nothing can be deleted, and resumes when space is freed', async (context) => {
  const directory = mountSmallDisk();
  if (directory === undefined) return context.skip('only root can mount a small disk');
  const recentFile = writeOldRecording(directory, 30);
  const filler = fillDisk(directory);
  const { poll, close, notices, stopped } = recordingConsole({ directory });
  const pollUntil = (wanted: readonly string[]): Promise<void> =>
    expect
      .poll(() => {
        poll();
        return notices;
      })
      .toEqual(wanted);
  const pausedNotice = 'the disk is full: recording waits until there is space';
  await pollUntil([pausedNotice]);
  expect(readdirSync(directory)).toContain(recentFile);
  rmSync(filler);
  await pollUntil([pausedNotice, 'there is space again: recording continues']);
  await close();
  expect(stopped).toEqual([]);
  rmSync(join(directory, recentFile));
  expect((await openRecording([directory])).toMs).toBeGreaterThan(START_MS);
});

test('a file that a full disk has cut off is no damage after recording has resumed', async (context) => {
  const directory = mountSmallDisk();
  if (directory === undefined) return context.skip('only root can mount a small disk');
  // By any other clock, the file would look old enough to be deleted.
  const { poll, close, notices } = recordingConsole({ directory }, undefined, Date.now());
  poll();
  await expect.poll(() => openRecording([directory]).catch(() => undefined)).toBeDefined();
  const filler = fillDisk(directory);
  const pollUntilNotices = (count: number): Promise<void> =>
    expect
      .poll(
        () => {
          poll(['iam@node01']);
          poll();
          return notices;
        },
        { interval: 5 },
      )
      .toHaveLength(count);
  await pollUntilNotices(1);
  poll([], 60_000);
  rmSync(filler);
  await pollUntilNotices(2);
  await close();
  const recording = await openRecording([directory]);
  await Array.fromAsync(recording.changes());
  expect(recording.problems).toEqual([]);
});

test('a read-only disk is named as the reason why nothing is recorded', async (context) => {
  const directory = mountSmallDisk('ro');
  if (directory === undefined) return context.skip('only root can mount a small disk');
  const { poll, close, stopped } = recordingConsole({
    directory: join(directory, 'plasmatop', 'recordings'),
  });
  poll();
  await expect.poll(() => stopped).toEqual(['read-only file system']);
  await close();
});
