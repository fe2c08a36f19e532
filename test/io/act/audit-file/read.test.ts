/** Tests `readFullAudit` and `readAuditSince` while another process rotates the audit files. */

import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished, vi } from 'vitest';
import { readAuditSince, readFullAudit } from '../../../../src/act/audit-file/read.ts';
import { collectUnreadable } from '../../../../src/lib/unreadable-data.ts';

const recordLine = (id: number): string =>
  `${JSON.stringify({ id: `${id}`, ts: new Date(id), phase: 'outcome' })}\n`;

const newAuditPath = async (): Promise<string> => {
  const folder = await fs.mkdtemp(join(tmpdir(), 'audit-'));
  onTestFinished(() => fs.rm(folder, { recursive: true }));
  return join(folder, 'audit.jsonl');
};

it('reads every record when a rotation renames a file that is listed but not yet opened', async () => {
  const file = await newAuditPath();
  await fs.writeFile(`${file}.1`, recordLine(1));
  await fs.writeFile(file, recordLine(2));
  const { open } = fs;
  const openSpy = vi.spyOn(fs, 'open').mockImplementationOnce(async (...args) => {
    await fs.rename(`${file}.1`, `${file}.2`);
    return open(...args);
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    openSpy.mockRestore();
    syncBuiltinESMExports();
  });
  expect((await readFullAudit(file)).entries.map(({ id }) => id)).toEqual(['1', '2']);
  expect(openSpy).toHaveBeenCalledWith(`${file}.2`, 'r');
});

it.each([
  ['readFullAudit', readFullAudit],
  ['readAuditSince', (file: string) => readAuditSince(file, 0)],
])('%s takes a half-written compressed file for damage only once its source is gone', async (_, read) => {
  const file = await newAuditPath();
  const readIds = async (): Promise<string[]> => (await read(file)).entries.map(({ id }) => id);
  await fs.writeFile(`${file}.1`, recordLine(2));
  await fs.writeFile(`${file}.1.gz`, gzipSync(recordLine(1)));
  expect(await readIds()).toEqual(['1', '2']);
  using unreadable = collectUnreadable();
  await fs.truncate(`${file}.1.gz`, 20);
  expect([await readIds(), unreadable.list()]).toEqual([['2'], []]);
  await fs.rm(`${file}.1`);
  await read(file);
  expect(unreadable.list()).toMatchObject([{ path: `${file}.1.gz`, fault: { kind: 'damaged' } }]);
});

it('two torn lines are no damage if the record between them is too old to be read', async () => {
  const file = await newAuditPath();
  await fs.writeFile(file, `{"v":1,"ph\n${recordLine(1)}{"v":1,"ph\n${recordLine(3)}`);
  using unreadable = collectUnreadable();
  expect((await readAuditSince(file, 2)).entries).toMatchObject([{ id: '3' }]);
  expect(unreadable.list()).toEqual([]);
});
