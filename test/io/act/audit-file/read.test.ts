/** Tests `readFullAudit` while another process rotates the audit files. */

import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { readFullAudit } from '../../../../src/act/audit-file/read.ts';

const recordLine = (id: number): string =>
  `${JSON.stringify({ id: `${id}`, ts: new Date(id), phase: 'outcome' })}\n`;

it('reads every record when a rotation renames a file that is listed but not yet opened', async () => {
  const folder = await fs.mkdtemp(join(tmpdir(), 'audit-'));
  onTestFinished(() => fs.rm(folder, { recursive: true }));
  const file = join(folder, 'audit.jsonl');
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
