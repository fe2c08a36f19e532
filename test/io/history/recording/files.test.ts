/**
 * Tests recordings on a real disk: reading, retention, clock changes, damaged files and concurrent consoles.
 * `poll(downInstances, elapsedMs)` records one moment, by default 2 s after the previous one.
 */

import { mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { constants, gunzipSync, gzipSync } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { fileName, readFileName } from '../../../../src/history/recording/format.ts';
import type { Moment } from '../../../../src/history/recording/moment.ts';
import { openRecording } from '../../../../src/history/recording/reader.ts';
import type { FileSummaryCache } from '../../../../src/history/recording/spans.ts';
import type { RecorderOptions } from '../../../../src/history/recording/writer.ts';
import { collectUnreadable } from '../../../../src/lib/unreadable-data.ts';
import type { AppState } from '../../../../src/state/state.ts';
import { START_MS, type World, worldWithNodes } from '../../../unit/diagnose/world.ts';
import { comparableEvaluation } from '../../../unit/history/recording/record-batches.ts';
import { recordingConsole } from '../../../unit/history/recording/recording-console.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'plasmatop-recording-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const openConsole = (options: Partial<RecorderOptions> = {}, world?: World, startMs?: number) =>
  recordingConsole({ directory, ...options }, world, startMs);

const toArray = async <T>(items: AsyncIterable<T>): Promise<T[]> => {
  const collected: T[] = [];
  for await (const item of items) collected.push(item);
  return collected;
};
const files = (): string[] => readdirSync(directory).sort();
const timesOf = (moments: readonly Moment[]): number[] => moments.map(({ nowMs }) => nowMs - START_MS);

describe('a recording on disk', () => {
  test('a recording has mode 0600, and replays the states and events of the live console, in full or for a given time', async () => {
    const { poll, close, states } = openConsole();
    for (let minute = 0; minute < 25; minute += 1) poll(minute > 12 ? ['iam@node02'] : [], 60_000);
    await close();
    expect(files()).toHaveLength(5);
    for (const name of files()) expect(statSync(join(directory, name)).mode & 0o777).toBe(0o600);

    const recording = await openRecording([directory]);
    expect(recording).toMatchObject({ cluster: 'test', toMs: START_MS + 25 * 60_000, problems: [] });
    const moments = await toArray(recording.moments());
    expect(moments.map(({ cluster }) => comparableEvaluation(cluster))).toEqual(
      states.map(({ cluster }) => comparableEvaluation(cluster)),
    );
    expect(await toArray(recording.changes())).toEqual(states.at(-1)?.events.toReversed());
    const middle = await recording.at(START_MS + 14.5 * 60_000);
    expect(middle && comparableEvaluation(middle.cluster)).toEqual(
      comparableEvaluation((states[13] as AppState).cluster),
    );
    expect(await recording.at(START_MS)).toBeUndefined();
    const selection = await toArray(
      recording.moments({ fromMs: START_MS + 600_000, toMs: START_MS + 720_000 }),
    );
    expect(timesOf(selection)).toEqual([600_000, 660_000, 720_000]);
  });

  test('a recording finds the previous and the next change across hours without changes', async () => {
    const { poll, close } = openConsole();
    const MINUTE = 60_000;
    /** Down for the second and third minute of each of these hours. */
    for (let minute = 1; minute <= 8 * 60; minute += 1) {
      const isDown = [2, 3].includes(minute % 60) && [1, 6].includes(Math.floor(minute / 60));
      poll(isDown ? ['iam@node02'] : [], MINUTE);
    }
    await close();
    const recording = await openRecording([directory]);
    const changes = new Set(
      (await toArray(recording.changes())).map(({ atMs }) => (atMs - START_MS) / MINUTE),
    );
    expect([...changes]).toEqual([1, 63, 64, 363, 364]);
    const timeAtMinute = (minute: number): number => START_MS + minute * MINUTE;
    const firstChangeMinute = async (
      selection: AsyncGenerator<{ readonly atMs: number }>,
    ): Promise<number | undefined> => {
      const atMs = (await selection.next()).value?.atMs;
      return atMs === undefined ? undefined : (atMs - START_MS) / MINUTE;
    };
    for (const minute of [0, 1, 30, 62, 63, 64, 200, 362, 363, 400, 480]) {
      const order = [...changes];
      expect(await firstChangeMinute(recording.changesNewestFirst(timeAtMinute(minute)))).toBe(
        order.findLast((changeMinute) => changeMinute <= minute),
      );
      expect(await firstChangeMinute(recording.changes({ fromMs: timeAtMinute(minute) + 1 }))).toBe(
        order.find((changeMinute) => changeMinute > minute),
      );
    }
    // The files in between must not be read, so damaging them has no effect.
    for (const name of files().slice(20, 60)) writeFileSync(join(directory, name), gzipSync('not\nours\n'));
    const minutesNewestFirst: number[] = [];
    for await (const { atMs } of recording.changesNewestFirst(timeAtMinute(363)))
      minutesNewestFirst.push((atMs - START_MS) / MINUTE);
    expect([...new Set(minutesNewestFirst)]).toEqual([363, 64, 63, 1]);
    expect(recording.problems).toEqual([]);
  });

  test('a recording can be read while the console is writing to the file', async () => {
    const { poll, close } = openConsole();
    for (let count = 0; count < 3; count += 1) poll([], 5000);
    const cache: FileSummaryCache = new Map();
    const read = async (): Promise<number[]> =>
      timesOf(await toArray((await openRecording([directory], { cache })).moments()));
    await expect.poll(() => read().catch(() => [])).toEqual([5000, 10_000, 15_000]);
    poll([], 5000);
    await expect.poll(read).toEqual([5000, 10_000, 15_000, 20_000]);
    await close();
  });

  test('a truncated recording file is readable up to the point of truncation', async () => {
    const { poll, close } = openConsole();
    for (let count = 0; count < 5; count += 1) poll();
    await close();
    const path = join(directory, files()[0] ?? '');
    const content = readFileSync(path);
    writeFileSync(path, content.subarray(0, content.length - 40));
    const recording = await openRecording([path]);
    const times = timesOf(await toArray(recording.moments()));
    expect(times.length).toBeGreaterThan(0);
    expect(times).toEqual([2000, 4000, 6000, 8000].slice(0, times.length));
    expect(recording.problems).toEqual([]);
  });

  test('when two consoles recorded the same period, the replay uses the states of a single console for that period', async () => {
    const first = openConsole();
    const second = openConsole({ pid: 2 }, worldWithNodes(), START_MS + 3000);
    for (let count = 0; count < 3; count += 1) first.poll();
    for (let count = 0; count < 4; count += 1) second.poll();
    await Promise.all([first.close(), second.close()]);
    const recording = await openRecording([directory]);
    expect(timesOf(await toArray(recording.moments()))).toEqual([2000, 4000, 6000, 7000, 9000, 11_000]);
  });

  test('the replay fills the gap of a suspended console with the states that another console recorded', async () => {
    const suspended = openConsole();
    const second = openConsole({ pid: 2 }, worldWithNodes(), START_MS + 1000);
    suspended.poll();
    for (let count = 0; count < 4; count += 1) second.poll([], 600_000);
    suspended.poll([], 3_600_000);
    await Promise.all([suspended.close(), second.close()]);
    const times = timesOf(await toArray((await openRecording([directory])).moments()));
    expect(times).toEqual([2000, 601_000, 1_201_000, 1_801_000, 2_401_000, 3_602_000]);
  });

  test('a recording loses no state when the clock is set back', async () => {
    const { poll, close } = openConsole();
    for (let count = 0; count < 3; count += 1) poll();
    poll([], -1_800_000);
    poll();
    await close();
    const recording = await openRecording([directory]);
    expect(await toArray(recording.moments({ fromMs: START_MS }))).toHaveLength(3);
    expect(await toArray(recording.moments())).toHaveLength(5);
  });

  test('when the clock jumps ten years ahead and back, all recording files are kept, and the replay skips the files dated in the future', async () => {
    const TEN_YEARS_MS = 10 * 365 * 24 * 3_600_000;
    const { poll, close } = openConsole();
    const pollIntoNewFile = async (afterMs = 300_000): Promise<void> => {
      const before = files().length;
      poll([], afterMs);
      await expect.poll(() => files().length).toBe(before + 1);
    };
    await pollIntoNewFile();
    await pollIntoNewFile();
    await pollIntoNewFile(TEN_YEARS_MS);
    for (let count = 0; count < 3; count += 1) await pollIntoNewFile();
    await pollIntoNewFile(-TEN_YEARS_MS);
    await pollIntoNewFile();
    await close();
    const futureFiles = files().filter(
      (name) => (readFileName(name)?.startMs ?? 0) >= START_MS + TEN_YEARS_MS,
    );
    expect([futureFiles.length, files().length]).toEqual([4, 8]);
    const nowMs = START_MS + 10 * 300_000;
    const recording = await openRecording([directory], { nowMs });
    expect(recording.problems).toEqual([expect.stringContaining('the clock of this host was wrong')]);
    const times = timesOf(await toArray(recording.moments()));
    expect(times).toEqual([300_000, 600_000, 1_500_000, 1_800_000]);
    // If all files are in the future, the current clock may be the wrong one, so they are read.
    expect((await openRecording([directory], { nowMs: START_MS - TEN_YEARS_MS })).toMs).toBe(
      START_MS + 1_800_000,
    );
  });

  test('the recorder deletes files older than the configured number of hours', async () => {
    const { poll, close } = openConsole({ limits: () => ({ hours: 1, megabytes: 200 }) });
    for (let count = 0; count < 40; count += 1) {
      const [newest] = files().slice(-1);
      poll([], 301_000);
      await expect.poll(() => files().at(-1)).not.toBe(newest);
    }
    // The last hour, and what is left of the one before.
    await expect.poll(() => files().length).toBeLessThan(26);
    expect(files().length).toBeGreaterThan(12);
    await close();
  });

  test('at the size limit, the recorder deletes the files written first, even after the clock was set back a day', async () => {
    const { poll, close } = openConsole({ limits: () => ({ hours: 24, megabytes: 0.05 }) });
    for (let count = 0; count < 4; count += 1) poll([], 301_000);
    await expect.poll(() => files().length).toBe(4);
    const old = files();
    poll([], -24 * 3_600_000);
    for (let count = 0; count < 12; count += 1) {
      poll([], 301_000);
      const writtenMs = START_MS + 1_204_000 - 24 * 3_600_000 + (count + 1) * 301_000;
      const name = new Date(writtenMs).toISOString().replaceAll(':', '');
      await expect.poll(() => files().some((file) => file.startsWith(name))).toBe(true);
    }
    await expect.poll(() => files().filter((name) => old.includes(name))).toEqual([]);
    expect(files().length).toBeGreaterThan(1);
    await close();
  });

  test('the recorder deletes old files to stay near the size limit', async () => {
    const { poll, close } = openConsole({ limits: () => ({ hours: 24, megabytes: 0.02 }) });
    for (let count = 0; count < 12; count += 1) {
      poll([], 601_000);
      // Old files are deleted when a new one begins.
      await expect.poll(() => files().length).toBeGreaterThan(0);
    }
    await close();
    await expect.poll(() => files().length).toBeLessThan(8);
    const sizeOf = (name: string): number =>
      statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0;
    await expect.poll(() => files().reduce((sum, name) => sum + sizeOf(name), 0)).toBeLessThan(30_000);
  });

  test('the recorder stops and reports the reason once if its directory cannot be created', async () => {
    const blocked = join(directory, 'file');
    writeFileSync(blocked, '');
    const { poll, close, stopped, states } = openConsole({ directory: join(blocked, 'recordings') });
    poll();
    await expect.poll(() => stopped).toEqual(['not a directory']);
    poll();
    await close();
    expect(stopped).toHaveLength(1);
    expect(states).toHaveLength(2);
  });
});

describe('a damaged or foreign recording file', () => {
  const record = async (): Promise<{ readonly path: string; readonly lines: string[] }> => {
    const { poll, close } = openConsole();
    for (let count = 0; count < 4; count += 1) poll(count === 2 ? ['iam@node01'] : []);
    await close();
    const path = join(directory, files()[0] ?? '');
    return { path, lines: gunzipSync(readFileSync(path)).toString().split('\n').slice(0, -1) };
  };
  const writeRecording = (path: string, lines: readonly string[]): void =>
    writeFileSync(path, gzipSync(`${lines.join('\n')}\n`));

  test('openRecording rejects a missing, empty, renamed or incompatible recording file with the reason', async () => {
    await expect(openRecording([directory])).rejects.toThrow('there is no recording');
    const { path, lines } = await record();
    const [header = '', ...rest] = lines;
    writeRecording(path, [header.replace(/"version":\d+/u, '"version":9'), ...rest]);
    await expect(openRecording([path])).rejects.toThrow('another version of plasmatop wrote it');
    writeRecording(path, ['{"format":"other"}', ...rest]);
    await expect(openRecording([path])).rejects.toThrow('not a plasmatop recording');
    writeFileSync(path, 'plain text');
    await expect(openRecording([path])).rejects.toThrow('it is damaged, or not a recording');
    // A console that was killed as it began leaves such a file.
    writeFileSync(path, '');
    await expect(openRecording([path])).rejects.toThrow('it is empty');
    const renamed = join(directory, 'incident.jsonl.gz');
    renameSync(path, renamed);
    await expect(openRecording([renamed])).rejects.toThrow(
      'incident.jsonl.gz is not the name of a recording: give the file back its own',
    );
  });

  test('a recording file with an invalid line is replayed up to that line, and the problem is reported', async () => {
    const { path, lines } = await record();
    writeRecording(path, [...lines.slice(0, 4), '{"t":"soon"}', ...lines.slice(4)]);
    const recording = await openRecording([path]);
    expect(timesOf(await toArray(recording.moments()))).toEqual([2000, 4000]);
    expect(recording.problems).toEqual([expect.stringContaining('t: Invalid input')]);
    expect((await recording.at(START_MS + 8000))?.nowMs).toBe(START_MS + 4000);
  });

  test('the remains of a crash or a power cut are no problem', async () => {
    const { path, lines } = await record();
    const flushed = (text: string): Buffer => gzipSync(text, { finishFlush: constants.Z_SYNC_FLUSH });
    writeFileSync(path, Buffer.concat([flushed(`${lines.join('\n')}\n{"t":17`), Buffer.alloc(4096)]));
    const startMs = START_MS + 60_000;
    writeFileSync(join(directory, fileName({ startMs, writer: 'empty', number: 2 })), '');
    writeFileSync(
      join(directory, fileName({ startMs, writer: 'header', number: 3 })),
      flushed(`${lines[0]}\n{"at`),
    );
    using unreadable = collectUnreadable();
    const recording = await openRecording([directory]);
    expect(timesOf(await toArray(recording.moments()))).toEqual([2000, 4000, 6000, 8000]);
    expect([recording.problems, unreadable.list()]).toEqual([[], []]);
  });

  test.each<[string, (bytes: Buffer) => Buffer]>([
    ['emptied', () => Buffer.alloc(0)],
    ['cut in half', (bytes) => bytes.subarray(0, bytes.length / 2)],
    ['overwritten in the middle', (bytes) => bytes.fill(7, 500, 520)],
    ['given a foreign line', (bytes) => gzipSync(`${gunzipSync(bytes)}nonsense\n`)],
  ])('a search for changes reports a file in the middle of a recording that was %s', async (_, damage) => {
    const { poll, close } = openConsole();
    for (let minute = 0; minute < 12; minute += 1) poll([], 60_000);
    await close();
    const path = join(directory, files()[1] ?? '');
    writeFileSync(path, damage(readFileSync(path)));
    using unreadable = collectUnreadable();
    await toArray((await openRecording([directory])).changes());
    expect(unreadable.list()).toEqual([{ data: 'recording', path, fault: { kind: 'damaged' } }]);
  });

  const zeroed = (bytes: Buffer): Buffer => Buffer.alloc(bytes.length);
  test.each<[string, readonly ((bytes: Buffer) => Buffer)[], readonly number[]]>([
    ['two zeroed files', [zeroed, zeroed], [1]],
    ['a cut file before an empty one', [(bytes) => bytes.subarray(0, -40), zeroed], [1]],
    ['more zeros than a power cut leaves', [(bytes) => bytes, () => Buffer.alloc(100_000)], [2]],
    ['one zeroed file', [(bytes) => bytes, zeroed], []],
  ])('the end of a recording is damaged unless a crash explains it: %s', async (_, damages, damagedFiles) => {
    const { poll, close } = openConsole();
    for (let minute = 0; minute < 12; minute += 1) poll([], 60_000);
    await close();
    const paths = files().map((name) => join(directory, name));
    for (const [index, damage] of damages.entries()) {
      const path = paths[index + 1] ?? '';
      writeFileSync(path, damage(readFileSync(path)));
    }
    using unreadable = collectUnreadable();
    await toArray((await openRecording([directory])).changes());
    expect(unreadable.list().map(({ path }) => paths.indexOf(path))).toEqual(damagedFiles);
  });

  test('control characters in a recording file are replaced when the file is read', async () => {
    const { path, lines } = await record();
    writeRecording(
      path,
      lines.map((line) =>
        line.replaceAll('connection refused', 'x').replaceAll('"refused"}', '"\\u001b[2Jgone\\n"}'),
      ),
    );
    const moments = await toArray((await openRecording([path])).moments());
    const { lastFailure } = moments[2]?.facts.checks.get('iam@node01#health') ?? {};
    expect(lastFailure?.ok === false && lastFailure.failure.detail).toBe('·gone');
    expect(JSON.stringify(moments.map(({ changes }) => changes))).not.toMatch(/\\u001b/u);
  });

  test.each([
    ['another name', { id: 'a', cluster: 'renamed' }, true],
    ['another id', { id: 'b' }, false],
  ])(
    'two recording files open together if their cluster names differ, but are refused if their cluster ids differ (second file has %s)',
    async (_, change, isSame) => {
      const world = worldWithNodes();
      for (const [pid, identity] of [{ id: 'a' }, change].entries()) {
        const { poll, close } = openConsole(
          { pid },
          { ...world, inventory: { ...world.inventory, ...identity } },
        );
        poll();
        await close();
      }
      const problems = await openRecording([directory]).then((opened) => opened.problems, String);
      expect(problems).toEqual(isSame ? [] : expect.stringContaining('several clusters'));
    },
  );

  test('a directory with recordings of two clusters is refused', async () => {
    await record();
    const foreign = worldWithNodes();
    const { poll, close } = openConsole(
      { pid: 2 },
      { ...foreign, inventory: { ...foreign.inventory, cluster: 'other' } },
    );
    poll();
    await close();
    await expect(openRecording([directory])).rejects.toThrow('several clusters');
  });
});
