/**
 * Tests the audit log writer on real files: permissions, unsafe paths, a full disk, and the copy to the system log.
 */

import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterEach, describe, expect, it } from 'vitest';
import type { AuditRecord } from '../../../../src/act/audit/records.ts';
import { auditLine, currentOperator, openAudit, thisProcess } from '../../../../src/act/audit-file/audit.ts';
import { type Clock, systemClock } from '../../../../src/lib/clock.ts';
import { waitFor } from '../../../helpers/wait-for.ts';

const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups.splice(0).reverse()) cleanup();
});

const tempDirectory = (): string => {
  const path = mkdtempSync(join(tmpdir(), 'pt-audit-'));
  cleanups.push(() => rmSync(path, { recursive: true, force: true }));
  return path;
};

const user = { name: 'ops', sudoUser: 'alice', sshConnection: '10.0.0.9 51000 10.0.0.1 22' };

const commonFields = {
  ts: '2026-11-23T09:41:08.000Z',
  id: 'j1',
  cluster: 'prod',
  verb: 'restart',
  target: 'chainfire@node02',
  node: 'node02',
  unit: 'chainfire.service',
  units: ['chainfire.service'],
  commands: [['sudo', '-n', 'systemctl', 'restart', '--', 'chainfire.service']],
  commandLines: ['ssh node02 -- sudo -n systemctl restart -- chainfire.service'],
  quorum: [{ service: 'chainfire', expected: 3, needed: 2, now: 3, during: 2, after: 3, breaks: false }],
} as const;
const intent: AuditRecord = {
  phase: 'intent',
  ...commonFields,
  propagatesTo: ['flaredb.service'],
  starts: [],
  expectedMs: 10_000,
  previousRuns: { 'chainfire.service': 'a1b2' },
  reason: 'it leaks',
};
const outcome: AuditRecord = {
  ...commonFields,
  phase: 'outcome',
  outcome: 'succeeded',
  message: 'recovered in 6 s',
  exitCode: 0,
  durationMs: 6000,
};

const recordsIn = (file: string): Record<string, unknown>[] =>
  readFileSync(file, 'utf8')
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Record<string, unknown>);

describe('the audit writer', () => {
  it('the audit writer appends one JSON line per record to a private file in a private directory', async () => {
    const file = join(tempDirectory(), 'state', 'plasmatop', 'audit.jsonl');
    const audit = openAudit(file, user);
    const written = { host: hostname(), pid: process.pid, pidStart: thisProcess().start };
    expect(await audit.write(intent)).toEqual({ ok: true });
    expect(await audit.write(outcome)).toEqual({ ok: true });
    expect(recordsIn(file)).toEqual([
      { v: 1, ...intent, user, ...written },
      { v: 1, ...outcome, user, ...written },
    ]);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(statSync(join(file, '..')).mode & 0o777).toBe(0o700);
  });

  it('two concurrent audit writers keep the existing lines of the file, and do not mix their records', async () => {
    const file = join(tempDirectory(), 'audit.jsonl');
    appendFileSync(file, '{"id":"old"}\n');
    const firstWriter = openAudit(file, user);
    const secondWriter = await openAudit(file, user);
    const records = Array.from({ length: 40 }, (_, index) => ({ ...intent, id: `j${index}` }));
    await Promise.all(
      records.map((record, index) => (index % 2 === 0 ? firstWriter : secondWriter).write(record)),
    );
    const ids = recordsIn(file).map((record) => record.id);
    expect(ids[0]).toBe('old');
    expect(new Set(ids)).toEqual(new Set(['old', ...records.map((record) => record.id)]));
  });

  it('the audit writer starts a new line after a partial line that a crash left', async () => {
    const file = join(tempDirectory(), 'audit.jsonl');
    appendFileSync(file, '{"id":"torn","ve');
    const audit = openAudit(file, user);
    await audit.write(intent);
    await audit.write(outcome);
    const lines = readFileSync(file, 'utf8').split('\n');
    expect(lines[0]).toBe('{"id":"torn","ve');
    expect(lines.slice(1, -1).map((line) => JSON.parse(line).phase)).toEqual(['intent', 'outcome']);
  });

  it('the audit writer adds no empty line after a record that another console is still writing', async () => {
    const file = join(tempDirectory(), 'audit.jsonl');
    appendFileSync(file, '{"id":"oth');
    const finishOtherRecord: Clock['after'] = (ms, callback) => {
      appendFileSync(file, 'er"}\n');
      return systemClock.after(ms, callback);
    };
    await openAudit(file, user, { clock: { ...systemClock, after: finishOtherRecord } }).write(intent);
    expect(recordsIn(file).map((record) => record.id)).toEqual(['other', intent.id]);
  });

  it('after the audit file is removed, the next write creates the file again', async () => {
    const base = tempDirectory();
    const file = join(base, 'audit.jsonl');
    const audit = openAudit(file, user);
    await audit.write(intent);
    rmSync(file);
    await audit.write(outcome);
    expect(recordsIn(file).map((record) => record.phase)).toEqual(['outcome']);
  });

  it('an audit write to a full disk fails with "no space left on device" and a remedy', async () => {
    const audit = openAudit('/dev/full', user);
    expect(await audit.write(intent)).toEqual({
      ok: false,
      problem: 'the audit cannot be written: no space left on device: /dev/full',
      remedy: 'free space on that disk, or set audit.file to another',
    });
  });

  it('an audit write to a read-only directory fails with the remedy "make it writable"', async () => {
    const base = tempDirectory();
    chmodSync(base, 0o555);
    const isRoot = process.getuid?.() === 0;
    // Root can write anywhere, so the test switches to another user.
    if (isRoot) process.seteuid?.(65_534);
    try {
      const audit = openAudit(join(base, 'audit.jsonl'), user);
      expect(await audit.write(intent)).toMatchObject({
        ok: false,
        remedy: expect.stringContaining('make it writable'),
      });
    } finally {
      if (isRoot) process.seteuid?.(0);
    }
  });

  it('the check predicts that a folder cannot be created in a read-only directory', () => {
    const base = tempDirectory();
    chmodSync(base, 0o555);
    // access(2) uses the real user id, which a process cannot change back.
    const script = `const { openAudit } = await import('./src/act/audit-file/audit.ts');
      if (process.getuid() === 0) process.setuid(65534);
      console.log(openAudit(process.argv[1]).check().remedy);`;
    const args = ['--input-type=module', '-e', script, join(base, 'state', 'audit.jsonl')];
    expect(String(spawnSync(process.execPath, args).stdout)).toContain('make it writable');
  });

  it('the check creates nothing, and a write creates the folder once an obstacle is gone', async () => {
    const folder = join(tempDirectory(), 'state');
    writeFileSync(folder, '');
    const audit = openAudit(join(folder, 'audit.jsonl'), user);
    expect(await audit.write(intent)).toEqual({ ...audit.check(), ok: false });
    rmSync(folder);
    expect([audit.check(), existsSync(folder)]).toEqual([{ ok: true }, false]);
    expect(await audit.write(intent)).toEqual({ ok: true });
  });

  it('an audit write fails with a remedy if the audit path is a directory', async () => {
    const audit = openAudit(tempDirectory(), user);
    expect(await audit.write(intent)).toMatchObject({
      ok: false,
      remedy: expect.stringContaining('names a directory'),
    });
  });

  it('audit writes fail while the audit directory is missing, and succeed once the directory is back', async () => {
    const base = tempDirectory();
    const file = join(base, 'gone', 'audit.jsonl');
    const audit = openAudit(file, user);
    expect(await audit.write(intent)).toEqual({ ok: true });
    rmSync(join(base, 'gone'), { recursive: true });
    expect(await audit.write(intent)).toMatchObject({ ok: false });
    expect(audit.check()).toMatchObject({ ok: false });
    mkdirSync(join(base, 'gone'), { mode: 0o700 });
    expect(await audit.write(outcome)).toEqual({ ok: true });
  });
});

describe('an unsafe audit path', () => {
  const isRoot = process.getuid?.() === 0;

  it('an audit path that is a symbolic link is refused, and the target of the link stays unchanged', async () => {
    const base = tempDirectory();
    writeFileSync(join(base, 'elsewhere'), 'precious\n');
    symlinkSync(join(base, 'elsewhere'), join(base, 'audit.jsonl'));
    const audit = openAudit(join(base, 'audit.jsonl'), user);
    expect(await audit.write(intent)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('it is a symbolic link'),
      remedy: 'set audit.file to the file that it leads to',
    });
    expect(readFileSync(join(base, 'elsewhere'), 'utf8')).toBe('precious\n');
  });

  it('a world-writable audit file is refused', async () => {
    const file = join(tempDirectory(), 'audit.jsonl');
    writeFileSync(file, '');
    chmodSync(file, 0o666);
    const audit = openAudit(file, user);
    expect(await audit.write(intent)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('every user can write to it'),
      remedy: expect.stringContaining(`chmod o-w ${file}`),
    });
    chmodSync(file, 0o644);
    expect(await audit.write(intent)).toEqual({ ok: true });
  });

  it('an audit file in a world-writable directory is refused unless the directory has the sticky bit', async () => {
    const base = tempDirectory();
    const audit = openAudit(join(base, 'audit.jsonl'), user);
    chmodSync(base, 0o777);
    expect(await audit.write(intent)).toMatchObject({
      ok: false,
      problem: expect.stringContaining('every user can replace it'),
    });
    chmodSync(base, 0o1777);
    expect(await audit.write(intent)).toEqual({ ok: true });
  });

  it.runIf(isRoot)(
    'an audit file owned by another user is refused unless the file is group-writable',
    async () => {
      const file = join(tempDirectory(), 'audit.jsonl');
      writeFileSync(file, '', { mode: 0o600 });
      chownSync(file, 4711, 4711);
      const audit = openAudit(file, user);
      expect(await audit.write(intent)).toMatchObject({
        ok: false,
        problem: expect.stringContaining('it belongs to another user (uid 4711)'),
      });
      chmodSync(file, 0o660);
      expect(await audit.write(intent)).toEqual({ ok: true });
    },
  );

  it.runIf(isRoot)(
    "an audit file in another user's directory is refused unless the file is group-writable",
    async () => {
      const base = tempDirectory();
      const audit = openAudit(join(base, 'audit.jsonl'), user);
      expect(await audit.write(intent)).toEqual({ ok: true });
      chownSync(base, 4711, 4711);
      expect(await audit.write(intent)).toMatchObject({
        ok: false,
        problem: expect.stringContaining('another user (uid 4711) owns its directory'),
      });
      chmodSync(join(base, 'audit.jsonl'), 0o660);
      expect(await audit.write(intent)).toEqual({ ok: true });
    },
  );
});

describe('a full disk', () => {
  /** Mounts a 64 KiB tmpfs and returns its path, or undefined without the right to mount. */
  const mountSmallDisk = (): string | undefined => {
    const base = tempDirectory();
    const result = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', base], { stdio: 'ignore' });
    if (result.status !== 0) return undefined;
    cleanups.push(() => spawnSync('umount', ['-l', base]));
    return base;
  };

  it('an audit write to a full disk fails with a reason, and a record written after space is freed is intact', async (context) => {
    const base = mountSmallDisk();
    if (base === undefined) context.skip('only root can mount a small disk');
    const file = join(base ?? '', 'audit.jsonl');
    const audit = openAudit(file, user, { maxSize: 16_384 });
    let written = 0;
    for (; written < 400; written += 1) {
      const result = await audit.write({ ...intent, id: `j${written}` });
      if (result.ok) continue;
      expect(result.problem).toMatch(/no space left on device|the disk took only part/u);
      break;
    }
    expect(written).toBeLessThan(400);
    expect(existsSync(`${file}.1`)).toBe(true);
    const readAllLines = (): string[] =>
      readdirSync(base ?? '')
        .filter((name) => /^audit\.jsonl(\.\d+)?$/u.test(name))
        .flatMap((name) => readFileSync(join(base ?? '', name), 'utf8').split('\n'));
    rmSync(`${file}.1`);
    expect(await audit.write({ ...intent, id: 'after' })).toEqual({ ok: true });
    const completeLines = readAllLines().filter((line) => line.endsWith('}'));
    for (const line of completeLines) expect(() => JSON.parse(line) as unknown).not.toThrow();
    expect(completeLines.some((line) => line.includes('"after"'))).toBe(true);
  });
});

describe('the system log', () => {
  /** Puts a fake `logger` first on the PATH for the rest of the test. */
  const fakeLogger = (script: string): string => {
    const base = tempDirectory();
    writeFileSync(join(base, 'logger'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const originalPath = process.env.PATH;
    process.env.PATH = `${base}:${originalPath}`;
    cleanups.push(() => {
      process.env.PATH = originalPath;
    });
    return base;
  };

  it('audit records are passed to the logger command in order, without a shell, and cut to 1 KiB', async () => {
    const out = join(tempDirectory(), 'out');
    fakeLogger(`for word; do printf '%s\\n' "$word" >> ${out}; done`);
    const audit = openAudit(join(tempDirectory(), 'audit.jsonl'), user, { syslog: true });
    await audit.write({ ...intent, reason: '$(touch /tmp/pt-owned) `id` "; \u001b[2J' });
    await audit.write({ ...outcome, message: 'ä'.repeat(900) });
    const lines = await waitFor(() => {
      const loggedLines = readFileSync(out, 'utf8').split('\n');
      expect(loggedLines).toHaveLength(13);
      return loggedLines;
    });
    expect(lines.slice(0, 5)).toEqual(['-t', 'plasmatop', '-p', 'authpriv.notice', '--']);
    expect(lines[5]).toMatch(
      /^intent restart chainfire@node02 user=ops sudo_user=alice cluster=prod id=j1 /u,
    );
    expect(lines[5]).toContain('$(touch /tmp/pt-owned) `id`');
    expect(lines[5]).toContain('systemctl restart -- chainfire.service');
    expect(lines[5]).not.toContain('\u001b');
    expect(existsSync('/tmp/pt-owned')).toBe(false);
    expect(lines[11]).toMatch(/^outcome restart chainfire@node02 user=ops .*outcome=succeeded .*…$/u);
    expect(Buffer.byteLength(lines[11] ?? '')).toBeLessThanOrEqual(1024);
  });

  it('the system log has received every record when settled() resolves', async () => {
    const out = join(tempDirectory(), 'out');
    fakeLogger(`sleep 0.1; echo line >> ${out}`);
    const audit = openAudit(join(tempDirectory(), 'audit.jsonl'), user, { syslog: true });
    await audit.write(intent);
    await audit.write(outcome);
    await audit.settled();
    expect(readFileSync(out, 'utf8')).toBe('line\nline\n');
  });

  it('when the logger command fails, the error is reported and the write to the audit file succeeds', async () => {
    fakeLogger('echo no socket >&2; exit 1');
    const problems: string[] = [];
    const audit = openAudit(join(tempDirectory(), 'audit.jsonl'), user, {
      syslog: true,
      onProblem: (message) => problems.push(message),
    });
    expect(await audit.write(intent)).toEqual({ ok: true });
    await waitFor(() => expect(problems).toEqual(['not in the system log: no socket']));
  });

  it('a record that could not be written to the audit file is not sent to the system log', async () => {
    const base = fakeLogger('echo "$@" >> "$(dirname "$0")/out"');
    const audit = openAudit('/dev/full', user, { syslog: true });
    expect(await audit.write(intent)).toMatchObject({ ok: false });
    const other = openAudit(join(tempDirectory(), 'audit.jsonl'), user, { syslog: true });
    await other.write({ ...intent, id: 'second' });
    const out = await waitFor(() => readFileSync(join(base, 'out'), 'utf8'));
    expect(out).not.toContain('id=j1');
  });
});

describe('a record that must be written once', () => {
  it('when three writers call writeIf at once to add the same missing record, the record is written exactly once', async () => {
    const file = join(tempDirectory(), 'audit.jsonl');
    const audits = await Promise.all([openAudit(file, user), openAudit(file, user), openAudit(file, user)]);
    const isDue = async (): Promise<boolean> =>
      !existsSync(file) || !recordsIn(file).some((record) => record.phase === 'outcome');
    const results = await Promise.all(audits.map((audit) => audit.writeIf(outcome, isDue)));
    expect(recordsIn(file)).toHaveLength(1);
    expect(results.filter((result) => result === 'condition-not-met')).toHaveLength(2);
  });
});

describe('an audit line', () => {
  it('an audit line stays one line of valid JSON, whatever control characters its fields contain', async () => {
    const text = fc.string({
      unit: fc.oneof(
        fc.constantFrom('\n', '\r', '\u2028', '\u001b', '"', '\\', '}'),
        fc.constantFrom('a', 'é', '\u0007', '\u009b'),
      ),
    });
    await fc.assert(
      fc.property(text, text, text, (message, node, name) => {
        const line = auditLine({ ...outcome, message, node }, { name }, thisProcess());
        expect(line.endsWith('\n')).toBe(true);
        expect(line.slice(0, -1)).not.toMatch(/[\u0000-\u001f\u007f-\u009f\u2028\u2029]/u);
        expect(JSON.parse(line)).toMatchObject({ id: 'j1', phase: 'outcome', outcome: 'succeeded' });
      }),
    );
  });
});

describe('the current operator', () => {
  it('currentOperator includes the sudo user and the SSH connection when they are known', () => {
    const operator = currentOperator({ SUDO_USER: 'alice', SSH_CONNECTION: '10.0.0.9 1 10.0.0.1 22' });
    expect(operator).toMatchObject({ sudoUser: 'alice', sshConnection: '10.0.0.9 1 10.0.0.1 22' });
    expect(operator.name).not.toBe('');
    expect(Object.keys(currentOperator({}))).toEqual(['name']);
  });
});
