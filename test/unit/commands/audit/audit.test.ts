/** Tests `plasmatop audit`: the files that it reads, and its output. */
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterEach, describe, expect, it } from 'vitest';
import { readAudit } from '../../../../src/act/audit/read.ts';
import { readFullAudit, readRecentAudit } from '../../../../src/act/audit-file/read.ts';
import { auditJson, auditLines } from '../../../../src/commands/audit.ts';

const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups.splice(0)) cleanup();
});
const temporaryDirectory = (): string => {
  const path = mkdtempSync(join(tmpdir(), 'pt-audit-read-'));
  cleanups.push(() => rmSync(path, { recursive: true, force: true }));
  return path;
};

/** Builds the audit line of a restart that begins at 09:`minute` UTC. */
const auditLine = (id: string, minute: number, overrides: object = {}): string =>
  `${JSON.stringify({
    v: 1,
    phase: 'intent',
    id,
    ts: `2026-11-23T09:${String(minute).padStart(2, '0')}:00.000Z`,
    cluster: 'prod',
    verb: 'restart',
    target: 'chainfire@node02',
    node: 'node02',
    units: ['chainfire.service'],
    user: { name: 'ops' },
    host: 'jump1',
    pid: 12,
    ...overrides,
  })}\n`;

describe('the audit reader', () => {
  it('the audit reader returns the records of numbered, dated and gzipped rotated files in time order', async () => {
    const file = join(temporaryDirectory(), 'audit.jsonl');
    writeFileSync(file, auditLine('f', 50));
    writeFileSync(`${file}.1`, auditLine('d', 30) + auditLine('e', 40));
    writeFileSync(`${file}.2`, auditLine('c', 20));
    writeFileSync(`${file}-20261122`, auditLine('b', 10));
    writeFileSync(`${file}-20261121.gz`, gzipSync(auditLine('a', 1)));
    for (const name of ['.lock', '.new', '.bak', 'x', '-prod', '-2', '-20261121.bz2'])
      writeFileSync(`${file}${name}`, auditLine('no', 2));
    const { entries, invalidLineCount } = await readFullAudit(file);
    expect(entries.map(({ id }) => id)).toEqual(['a', 'b', 'c', 'd', 'e', 'f']);
    expect(invalidLineCount).toBe(0);
  });

  it.each([
    'audit.jsonl.1',
    'audit.jsonl.1.gz',
    'audit.jsonl-20261123',
    'audit.jsonl-2026112309.gz',
    'audit.jsonl-20261123-1795427400',
    'audit.jsonl.2026-11-23',
    'audit-20261123.jsonl',
    'audit-20261123.jsonl.gz',
    'audit-2026-11-23.jsonl',
    'audit.1.jsonl',
  ])('the audit reader finds unfinished actions in a rotated file named %s', async (name) => {
    const path = temporaryDirectory();
    const file = join(path, 'audit.jsonl');
    // This file belongs to another cluster.
    writeFileSync(join(path, 'audit-2.jsonl'), auditLine('other', 7));
    const text = auditLine('ended', 9) + auditLine('open', 10);
    writeFileSync(join(path, name), name.endsWith('.gz') ? gzipSync(text) : text);
    const ids = async (read: typeof readFullAudit): Promise<readonly string[]> =>
      (await read(file)).entries.map(({ id }) => id);
    // With logrotate's `nocreate`, the current file is missing until the next action.
    expect(await ids(readRecentAudit)).toEqual(['ended', 'open']);
    writeFileSync(
      file,
      auditLine('ended', 11, { phase: 'outcome', outcome: 'succeeded' }) + auditLine('new', 12),
    );
    expect(await ids(readRecentAudit)).toEqual(['ended', 'open', 'new']);
    expect(await ids(readFullAudit)).toEqual(['ended', 'open', 'new']);
    const { entries } = await readRecentAudit(file);
    expect(entries.flatMap(({ id, end }) => (end === undefined ? [id] : []))).toEqual(['open', 'new']);
  });

  it('the audit reader skips empty rotated files when reading recent actions', async () => {
    const file = join(temporaryDirectory(), 'audit.jsonl');
    const writeWithMtime = (suffix: string, text: string, minute: number): void => {
      writeFileSync(`${file}${suffix}`, text);
      const mtimeSeconds = Date.UTC(2026, 10, 23, 9, minute) / 1000;
      utimesSync(`${file}${suffix}`, mtimeSeconds, mtimeSeconds);
    };
    writeWithMtime('.1', auditLine('b', 20), 20);
    writeWithMtime('-20261123', auditLine('c', 30), 30);
    writeWithMtime('-20261124', '', 31);
    writeWithMtime('-20261121', auditLine('a', 1), 1);
    writeWithMtime('', auditLine('d', 40), 40);
    expect((await readRecentAudit(file)).entries.map(({ id }) => id)).toEqual(['a', 'b', 'c', 'd']);
  });

  it('a missing audit file is an error for readFullAudit, and an empty result for readRecentAudit', async () => {
    await expect(readFullAudit(join(temporaryDirectory(), 'audit.jsonl'))).rejects.toThrow('ENOENT');
    expect(await readRecentAudit(join(temporaryDirectory(), 'audit.jsonl'))).toEqual({
      entries: [],
      invalidLineCount: 0,
    });
  });

  it('readRecentAudit returns the newest records of a large file and skips the older records', async () => {
    const file = join(temporaryDirectory(), 'audit.jsonl');
    writeFileSync(`${file}.1`, auditLine('old', 1) + auditLine('before', 20));
    writeFileSync(file, auditLine('now', 30));
    expect((await readRecentAudit(file)).entries.map(({ id }) => id)).toEqual(['old', 'before', 'now']);
    const manyRecords = Array.from({ length: 4000 }, (_, index) =>
      auditLine(`j${index}`, 40, { reason: 'x'.repeat(300) }),
    );
    writeFileSync(file, manyRecords.join(''));
    const { entries, invalidLineCount } = await readRecentAudit(file);
    expect(entries.at(-1)?.id).toBe('j3999');
    expect(entries.length).toBeLessThan(3000);
    expect(invalidLineCount).toBe(0);
  });
});

describe('the audit output', () => {
  const { entries } = readAudit(
    (
      auditLine('a', 1, { reason: 'it leaks' }) +
      auditLine('b', 2, { user: { name: 'root', sudoUser: 'alice' }, verb: 'bring-up', target: 'node02' }) +
      auditLine('a', 3, {
        phase: 'outcome',
        outcome: 'succeeded',
        message: 'recovered in 6 s',
        durationMs: 6400,
      }) +
      auditLine('c', 4, { phase: 'outcome', outcome: 'failed', message: 'exit 1: no', durationMs: 66_000 })
    ).split('\n'),
  );

  it('the text output of plasmatop audit has one line per action', () => {
    expect(auditLines(entries, () => 60)).toEqual([
      '2026-11-23 10:01:00  ops            restart chainfire@node02  0:06 in total  recovered in 6 s (reason: it leaks)',
      '2026-11-23 10:02:00  alice as root  bring-up node02           -              no result recorded',
      '2026-11-23 10:04:00  ops            restart chainfire@node02  1:06 in total  failed: exit 1: no',
    ]);
  });

  it('the JSON output of plasmatop audit has one object per action', () => {
    expect(entries.map((entry) => JSON.parse(auditJson(entry)) as unknown)).toMatchObject([
      {
        v: 1,
        id: 'a',
        ts: '2026-11-23T09:01:00.000Z',
        outcome: 'succeeded',
        host: 'jump1',
        pid: 12,
      },
      { v: 1, id: 'b', outcome: null, user: { sudoUser: 'alice' } },
      { v: 1, id: 'c', outcome: 'failed', durationMs: 66_000 },
    ]);
  });
});
