/** Tests the file that `--debug-log` writes. */
import { mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { withDebugLog } from '../../../src/commands/debug-log.ts';
import { debugNote } from '../../../src/lib/debug-channel.ts';

const START = { command: 'status', version: '1.2.3' };

describe('the debug log', () => {
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'pt-debug-'));
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  const runWithLog = (run: () => Promise<number>, file = join(directory, 'log'), maxBytes?: number) =>
    withDebugLog({ file, now: () => 0, ...(maxBytes !== undefined && { maxBytes }) }, START, run);
  const readRecords = (file = join(directory, 'log')) =>
    readFileSync(file, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as Readonly<Record<string, unknown>>);

  it('the debug log records the versions, the notes and the exit code, in a file that only its owner can read', async () => {
    writeFileSync(join(directory, 'log'), '', { mode: 0o644 });
    const exitCode = await runWithLog(async () => {
      debugNote(() => ({ what: 'command', line: 'true', ms: 3 }));
      return 2;
    });
    debugNote(() => ({ what: 'too late' }));
    expect(exitCode).toBe(2);
    expect(readRecords()).toMatchObject([
      { at: '1970-01-01T00:00:00.000Z', what: 'start', ...START, node: process.version },
      { what: 'command', line: 'true', ms: 3 },
      { what: 'end', code: 2 },
    ]);
    expect(statSync(join(directory, 'log')).mode & 0o777).toBe(0o600);
  });

  it('the debug log holds the stack of the error that ended the program', async () => {
    const failingRun = runWithLog(() => Promise.reject(new Error('broken')));
    await expect(failingRun).rejects.toThrow('broken');
    expect(readRecords().at(-1)).toMatchObject({
      what: 'error',
      stack: expect.stringMatching(/^Error: broken\n +at /) as unknown,
    });
  });

  it('the debug log rotates to one old file, and keeps both files within the size limit', async () => {
    await runWithLog(
      async () => {
        for (let index = 0; index < 100; index += 1) debugNote(() => ({ what: 'note', index }));
        return 0;
      },
      undefined,
      1000,
    );
    const rotatedFile = join(directory, 'log.1');
    const currentFile = join(directory, 'log');
    for (const file of [rotatedFile, currentFile]) expect(statSync(file).size).toBeLessThanOrEqual(1000);
    expect(statSync(rotatedFile).mode & 0o777).toBe(0o600);
    expect(readRecords(currentFile).at(-1)).toMatchObject({ what: 'end' });
    const keptIndexes = [...readRecords(rotatedFile), ...readRecords(currentFile)].flatMap(({ index }) =>
      index === undefined ? [] : [index],
    );
    expect(keptIndexes.at(-1)).toBe(99);
    expect(keptIndexes).toEqual(keptIndexes.map((_, position) => 100 - keptIndexes.length + position));
  });

  it('a command does not run if its debug log cannot be written', async () => {
    symlinkSync(join(directory, 'other'), join(directory, 'link'));
    for (const file of ['/dev/null', directory, join(directory, 'no/file'), join(directory, 'link')]) {
      await expect(runWithLog(() => Promise.reject(new Error('it ran')), file)).rejects.toMatchObject({
        exitCode: 73,
        message: expect.stringMatching(
          /^plasmatop: cannot write the debug log: .+\n {2}Name a file/,
        ) as unknown,
      });
    }
  });
});
