/** Tests readAuditSince on a real audit file whose records have 1 MiB each. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readAuditSince } from '../../../src/act/audit-file/read.ts';

it('returns the audit records since a given time, and reports an unreadable file', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'audit-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'audit.jsonl');
  expect((await readAuditSince(file, 0)).problem).toBeUndefined();
  const recordLineAt = (ms: number) =>
    `${JSON.stringify({ id: `${ms}`, ts: new Date(ms), phase: 'outcome', message: 'x'.repeat(2 ** 20) })}\n`;
  writeFileSync(file, [1, 2, 3].map(recordLineAt).join(''));
  expect((await readAuditSince(file, 2)).entries.map(({ id }) => id)).toEqual(['2', '3']);
  expect((await readAuditSince(folder, 0)).problem).toContain('EISDIR');
});
