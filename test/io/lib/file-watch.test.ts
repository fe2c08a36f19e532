/** Tests watchFiles, which polls real files. It calls `files()` once per poll, which lets the tests count polls. */

import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { watchFiles } from '../../../src/lib/file-watch.ts';
import { waitFor } from '../../helpers/wait-for.ts';

it('a file watch reports once that a file is written, replaced, removed or created again', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-watch-'));
  const file = join(directory, 'plasmatop.yaml');
  writeFileSync(file, 'a');
  let changeCount = 0;
  let pollCount = 0;
  const stop = watchFiles({
    files: () => {
      pollCount += 1;
      return [file];
    },
    everyMs: 10,
    onChange: () => {
      changeCount += 1;
    },
  });
  onTestFinished(() => {
    stop();
    rmSync(directory, { recursive: true, force: true });
  });
  const waitForPolls = (count: number): Promise<void> => {
    const startCount = pollCount;
    return waitFor(() => expect(pollCount).toBeGreaterThanOrEqual(startCount + count));
  };
  await waitForPolls(3);
  expect(changeCount).toBe(0);
  const changes = [
    () => writeFileSync(file, 'longer'),
    () => {
      writeFileSync(`${file}.new`, 'another');
      renameSync(`${file}.new`, file);
    },
    () => rmSync(file),
    () => writeFileSync(file, 'back'),
  ];
  for (const [index, change] of changes.entries()) {
    change();
    await waitFor(() => expect(changeCount).toBe(index + 1));
    await waitForPolls(4);
    expect(changeCount).toBe(index + 1);
  }
});

it('a file watch waits until the writing of a file has ended', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'pt-watch-'));
  const file = join(directory, 'plasmatop.yaml');
  let text = 'a';
  let pollCount = 0;
  const reportedAtPolls: number[] = [];
  const stop = watchFiles({
    files: () => {
      pollCount += 1;
      // The file grows at each of the first checks.
      if (pollCount <= 6) text += 'a';
      if (pollCount <= 6) writeFileSync(file, text);
      return [file];
    },
    everyMs: 10,
    onChange: () => reportedAtPolls.push(pollCount),
  });
  onTestFinished(() => {
    stop();
    rmSync(directory, { recursive: true, force: true });
  });
  await waitFor(() => expect(pollCount).toBeGreaterThan(10));
  expect(reportedAtPolls).toEqual([7]);
});

it('a file watch calls onChange repeatedly while isUnsettled() is true, even if no file changes', async () => {
  let changeCount = 0;
  let isUnsettled = true;
  const stop = watchFiles({
    files: () => [],
    everyMs: 5,
    onChange: () => {
      changeCount += 1;
    },
    isUnsettled: () => isUnsettled,
  });
  onTestFinished(stop);
  await waitFor(() => expect(changeCount).toBeGreaterThanOrEqual(3));
  isUnsettled = false;
  const before = changeCount;
  // A second watch serves as a timer for 12 poll intervals.
  await new Promise<void>((resolve) => {
    let pollCount = 0;
    const stopSecondWatch = watchFiles({
      files: () => {
        pollCount += 1;
        if (pollCount > 12) resolve();
        return [];
      },
      everyMs: 5,
      onChange: () => {},
    });
    onTestFinished(stopSecondWatch);
  });
  expect(changeCount).toBeLessThanOrEqual(before + 1);
});
