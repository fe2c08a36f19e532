/** Tests the rotation of the audit file with concurrent processes, kill -9 and other users of its group. */
import { spawn, spawnSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import type { AuditRecord } from '../../../../src/act/audit/records.ts';
import { openAudit } from '../../../../src/act/audit-file/audit.ts';

const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups.splice(0).reverse()) cleanup();
});

const tempAuditFile = (): string => {
  const path = mkdtempSync(join(tmpdir(), 'pt-rotate-'));
  cleanups.push(() => rmSync(path, { recursive: true, force: true }));
  return join(path, 'audit.jsonl');
};

const intentRecord = (id: string): AuditRecord => ({
  phase: 'intent',
  id,
  ts: '2026-11-23T09:41:08.000Z',
  cluster: 'prod',
  verb: 'restart',
  target: 'chainfire@node02',
  node: 'node02',
  unit: 'chainfire.service',
  units: ['chainfire.service'],
  commands: [],
  commandLines: [],
  quorum: [],
  propagatesTo: [],
  starts: [],
  expectedMs: 0,
  previousRuns: {},
});

const MAX_SIZE = 2000;

/** FILE, FILE.1 and so on: newest first. */
const filesOf = (file: string): string[] => {
  const kept = readdirSync(join(file, '..'))
    .map((name) => /^audit\.jsonl\.(\d+)$/u.exec(name)?.[1])
    .flatMap((number) => number ?? [])
    .map(Number)
    .toSorted((one, other) => one - other);
  return [file, ...kept.map((number) => `${file}.${number}`)];
};

/** Returns the ids in the order in which they were written. Throws at a line that is not JSON. */
const idsIn = (file: string): string[] =>
  filesOf(file)
    .reverse()
    .flatMap((path) =>
      readFileSync(path, 'utf8')
        .split('\n')
        .filter((line) => line !== '')
        .map((line) => (JSON.parse(line) as { id: string }).id),
    );

type WriterProcess = {
  readonly acknowledged: string[];
  readonly kill: () => void;
  readonly done: Promise<void>;
  /** Resolves when `count` records are acknowledged or the process has ended. */
  readonly untilAcknowledged: (count: number) => Promise<void>;
};

/** Starts a process that appends `count` records and prints the id of each one that it has written. */
const startWriter = (file: string, name: string, count: number, keep = 1000): WriterProcess => {
  const program = join(import.meta.dirname, '../../../helpers/audit-writer.ts');
  const child = spawn(
    process.execPath,
    [program, file, name, String(count), String(MAX_SIZE), String(keep)],
    {
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  );
  cleanups.push(() => child.kill('SIGKILL'));
  const acknowledged: string[] = [];
  const waiting = new Set<() => void>();
  let rest = '';
  child.stdout.on('data', (chunk: Buffer) => {
    const lines = `${rest}${chunk}`.split('\n');
    rest = lines.pop() ?? '';
    acknowledged.push(...lines);
    for (const check of waiting) check();
  });
  const done = new Promise<void>((resolve) => child.once('close', () => resolve()));
  return {
    acknowledged,
    kill: () => child.kill('SIGKILL'),
    done,
    untilAcknowledged: (wanted) =>
      new Promise((resolve) => {
        const check = (): void => {
          if (acknowledged.length < wanted) return;
          waiting.delete(check);
          resolve();
        };
        waiting.add(check);
        check();
        void done.then(() => resolve());
      }),
  };
};

describe('a full audit file', () => {
  it('a full audit file is rotated to numbered files, so that all records stay in order and no file exceeds the size limit', async () => {
    const file = tempAuditFile();
    const audit = openAudit(file, { name: 'ops' }, { maxSize: MAX_SIZE, keep: 100 });
    const ids = Array.from({ length: 60 }, (_, index) => `j${index}`);
    for (const id of ids) expect(await audit.write(intentRecord(id))).toEqual({ ok: true });
    expect(idsIn(file)).toEqual(ids);
    expect(filesOf(file).length).toBeGreaterThan(5);
    for (const path of filesOf(file)) {
      expect(statSync(path).size).toBeLessThanOrEqual(MAX_SIZE);
      expect(statSync(path).mode & 0o777).toBe(0o600);
    }
    expect(existsSync(`${file}.lock`)).toBe(false);
  });

  it('with keep: 3, rotation keeps the three newest old audit files and deletes the rest', async () => {
    const file = tempAuditFile();
    const audit = openAudit(file, { name: 'ops' }, { maxSize: MAX_SIZE, keep: 3 });
    const ids = Array.from({ length: 60 }, (_, index) => `j${index}`);
    for (const id of ids) await audit.write(intentRecord(id));
    expect(filesOf(file).map((path) => path.slice(file.length))).toEqual(['', '.1', '.2', '.3']);
    expect(idsIn(file)).toEqual(ids.slice(-idsIn(file).length));
  });

  it('after a rotation, the new audit file has the permissions of the old file', async () => {
    const file = tempAuditFile();
    writeFileSync(file, `${JSON.stringify({ id: 'old', text: 'x'.repeat(MAX_SIZE) })}\n`, { mode: 0o600 });
    chmodSync(file, 0o660);
    const audit = openAudit(file, { name: 'ops' }, { maxSize: MAX_SIZE, keep: 3 });
    await audit.write(intentRecord('j1'));
    expect(statSync(file).mode & 0o777).toBe(0o660);
    expect(idsIn(file)).toEqual(['old', 'j1']);
  });

  it.runIf(process.getuid?.() === 0)(
    'when a group member other than the owner rotates the audit file, the new file belongs to the same group',
    async () => {
      const file = tempAuditFile();
      const owner = 41_111;
      const member = 42_222;
      const group = 45_555;
      writeFileSync(file, `${JSON.stringify({ id: 'old', text: 'x'.repeat(MAX_SIZE) })}\n`);
      chmodSync(file, 0o660);
      chownSync(file, owner, group);
      chmodSync(dirname(file), 0o770);
      chownSync(dirname(file), owner, group);
      const source = join(import.meta.dirname, '../../../../src/act/audit-file/rotate.ts');
      // Calls rotate() as another member of the group, who cannot change the owner but can keep the group.
      const code = `
      const [{ rotate }, { systemClock }, { statSync }] = await Promise.all([
        import(${JSON.stringify(source)}),
        import(${JSON.stringify(join(import.meta.dirname, '../../../../src/lib/clock.ts'))}),
        import('node:fs'),
      ]);
      const file = ${JSON.stringify(file)};
      console.log(await rotate(file, statSync(file).ino, { maxSize: 1, keep: 3 }, systemClock));`;
      const setprivArgs = [
        '--reuid',
        `${member}`,
        '--regid',
        `${member}`,
        '--groups',
        `${member},${group}`,
        '--',
      ];
      const asMember = [...setprivArgs, process.execPath, '--input-type=module', '-e', code];
      const { stdout, stderr } = spawnSync('setpriv', asMember, { encoding: 'utf8' });
      expect({ stdout, stderr }).toMatchObject({ stdout: 'rotated\n' });
      expect(statSync(`${file}.1`)).toMatchObject({ uid: owner, gid: group });
      expect(statSync(file)).toMatchObject({ uid: member, gid: group });
      expect(statSync(file).mode & 0o777).toBe(0o660);
    },
  );

  it('after a rotation was killed half way, the next rotation loses no record', async () => {
    const file = tempAuditFile();
    const audit = openAudit(file, { name: 'ops' }, { maxSize: 400, keep: 20 });
    for (const id of ['a', 'b', 'c', 'd']) await audit.write(intentRecord(id));
    // The state after a kill while the old files were renumbered.
    renameSync(`${file}.1`, `${file}.moved`);
    renameSync(`${file}.2`, `${file}.4`);
    linkSync(`${file}.3`, `${file}.2`);
    renameSync(`${file}.moved`, `${file}.1`);
    await audit.write(intentRecord('e'));
    expect(new Set(idsIn(file))).toEqual(new Set(['a', 'b', 'c', 'd', 'e']));
    // The state after a kill when the file has its new name and still the old one.
    linkSync(file, `${file}.0`);
    renameSync(`${file}.0`, `${file}.99`);
    await audit.write(intentRecord('f'));
    expect(new Set(idsIn(file))).toEqual(new Set(['a', 'b', 'c', 'd', 'e', 'f']));
    expect(existsSync(`${file}.new`)).toBe(false);
  });

  it('a lock file left by an exited process does not prevent the rotation of a full audit file', async () => {
    const file = tempAuditFile();
    const exitedPid = await new Promise<number>((resolve) => {
      const child = spawn('true');
      child.once('exit', () => resolve(child.pid ?? 0));
    });
    writeFileSync(`${file}.lock`, `${exitedPid}  ${hostname()}\n`);
    const audit = openAudit(file, { name: 'ops' }, { maxSize: 400, keep: 20 });
    for (const id of ['a', 'b']) await audit.write(intentRecord(id));
    expect(filesOf(file)).toHaveLength(2);
    expect(existsSync(`${file}.lock`)).toBe(false);
  });

  it('while a running process holds the rotation lock, records are appended to the full audit file without a rotation', async () => {
    const file = tempAuditFile();
    writeFileSync(`${file}.lock`, `${process.pid}  ${hostname()}\n`);
    const audit = openAudit(file, { name: 'ops' }, { maxSize: 400, keep: 20 });
    for (const id of ['a', 'b']) expect(await audit.write(intentRecord(id))).toEqual({ ok: true });
    expect(filesOf(file)).toHaveLength(1);
    expect(idsIn(file)).toEqual(['a', 'b']);
    expect(existsSync(`${file}.lock`)).toBe(true);
  });
});

describe('several processes that write at once', () => {
  it('when four processes write and rotate the audit file at once, no record is lost, repeated or split', async () => {
    const file = tempAuditFile();
    const writers = ['a', 'b', 'c', 'd'].map((name) => startWriter(file, name, 80));
    await Promise.all(writers.map(({ done }) => done));
    const ids = idsIn(file);
    expect(ids).toHaveLength(320);
    for (const [index, name] of ['a', 'b', 'c', 'd'].entries()) {
      const writerIds = ids.filter((id) => id.startsWith(`${name}-`));
      expect(new Set(writerIds).size).toBe(80);
      expect(writers[index]?.acknowledged).toEqual(Array.from({ length: 80 }, (_, n) => `${name}-${n}`));
    }
    for (const path of filesOf(file)) expect(statSync(path).size).toBeLessThanOrEqual(MAX_SIZE + 4 * 600);
    expect(filesOf(file).length).toBeGreaterThan(30);
  }, 60_000);

  it('when audit writers are killed with kill -9, every acknowledged record is kept and rotation continues', async () => {
    const file = tempAuditFile();
    const kept = startWriter(file, 'kept', 150);
    const killed: WriterProcess[] = [];
    for (let round = 0; round < 8; round += 1) {
      const one = startWriter(file, `k${round}`, 10_000);
      killed.push(one);
      await one.untilAcknowledged(3 + round * 3);
      one.kill();
      await one.done;
    }
    await kept.done;
    const audit = openAudit(file, { name: 'ops' }, { maxSize: MAX_SIZE, keep: 1000 });
    for (let number = 0; number < 10; number += 1) await audit.write(intentRecord(`last-${number}`));
    const ids = idsIn(file);
    expect(new Set(ids).size).toBe(ids.length);
    for (const { acknowledged } of [kept, ...killed]) {
      expect(acknowledged.filter((id) => !ids.includes(id))).toEqual([]);
    }
    expect(statSync(file).size).toBeLessThanOrEqual(MAX_SIZE);
    expect(existsSync(`${file}.lock`)).toBe(false);
  }, 60_000);
});

it('a failed rotation is reported, and no record is lost or repeated when a later rotation succeeds', async () => {
  const file = tempAuditFile();
  const problems: string[] = [];
  const audit = openAudit(file, { name: 'ops' }, { maxSize: 400, onProblem: (text) => problems.push(text) });
  // The directory prevents the creation of the next audit file.
  mkdirSync(`${file}.new`);
  for (const id of ['a', 'b']) expect(await audit.write(intentRecord(id))).toEqual({ ok: true });
  rmSync(`${file}.new`, { recursive: true });
  await audit.write(intentRecord('c'));
  expect(problems).toEqual([expect.stringContaining('the audit was not rotated')]);
  expect(idsIn(file)).toEqual(['a', 'b', 'c']);
});

it.each([
  ['a recent lock from another host prevents a rotation', ['lock'], 0, false],
  ['an expired lock from another host does not prevent a rotation', ['lock'], 120_000, true],
  [
    'an interrupted removal of an expired lock does not prevent a rotation',
    ['lock', 'lock.removal'],
    120_000,
    true,
  ],
])('%s', async (_, suffixes, ageMs, isRotated) => {
  const file = tempAuditFile();
  const lockedAt = new Date(Date.now() - ageMs);
  for (const suffix of suffixes) {
    writeFileSync(`${file}.${suffix}`, '1 1 another-host\n');
    utimesSync(`${file}.${suffix}`, lockedAt, lockedAt);
  }
  const audit = openAudit(file, { name: 'ops' }, { maxSize: 400 });
  for (const id of ['a', 'b', 'c', 'd']) await audit.write(intentRecord(id));
  expect(existsSync(`${file}.1`)).toBe(isRotated);
});
