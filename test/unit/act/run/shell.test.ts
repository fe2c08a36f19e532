import { describe, expect, it } from 'vitest';
import type { AuditRecord } from '../../../../src/act/audit/records.ts';
import type { AuditResult } from '../../../../src/act/audit-file/audit.ts';
import { type ChildEnd, createShells, type ShellsOptions } from '../../../../src/act/run/shell.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { ShellRoute } from '../../../../src/observe/ssh/types.ts';

const way: ShellRoute = { ok: true, argv: ['ssh', '-tt', '--', 'node02'], lost: async () => undefined };

/** Creates shells that list their audit records and child processes in order. */
const bench = (change: Partial<ShellsOptions> = {}, end: ChildEnd = { kind: 'exited', code: 0 }) => {
  const happened: unknown[] = [];
  let nowMs = 1000;
  const shells = createShells({
    routeTo: () => way,
    audit: {
      write: async (record: AuditRecord): Promise<AuditResult> => {
        happened.push(record);
        return { ok: true };
      },
    },
    cluster: 'test',
    clock: { ...systemClock, now: () => nowMs, monotonic: () => nowMs, activeMs: () => nowMs },
    readOnly: false,
    ...change,
  });
  const open = () =>
    shells.open('node02', async (message, says) => {
      happened.push({ message, says });
      nowMs += 72_000;
      return end;
    });
  return { happened, open, shells };
};

describe('a shell', () => {
  it('has the reason of the operator in both of its records', async () => {
    const { happened, shells } = bench({ needsReason: true });
    await shells.open('node02', async () => ({ kind: 'exited', code: 0 }), 'disk full');
    expect(happened).toMatchObject([{ reason: 'disk full' }, { reason: 'disk full' }]);
  });

  it('is audited before it starts and after it has ended', async () => {
    const { happened, open } = bench({}, { kind: 'exited', code: 3 });
    expect(await open()).toEqual({ text: 'shell on node02 ended (3) after 1:12', tone: 'info' });
    expect(happened).toMatchObject([
      { phase: 'intent', verb: 'shell', node: 'node02', commands: [['ssh', '-tt', '--', 'node02']] },
      { message: ['ssh', '-tt', '--', 'node02'], says: expect.stringContaining('shell on node02') },
      { phase: 'outcome', outcome: 'ended', exitCode: 3, durationMs: 72_000 },
    ]);
    expect(happened[0]).toHaveProperty('id', (happened[2] as AuditRecord).id);
  });

  it.each<[string, Partial<ShellsOptions>, RegExp]>([
    ['of a read-only console', { readOnly: true }, /^read-only/],
    ['without the reason that is asked for', { needsReason: true }, /^a reason must be given/],
    ['without ssh', { routeTo: undefined }, /ssh is off/],
    [
      'without a connection',
      { routeTo: () => ({ ok: false, reason: 'Connection refused – is sshd up' }) },
      /^no shell on node02: Connection refused/,
    ],
  ])('%s does not start and is not audited', async (_what, change, reason) => {
    const { happened, open } = bench(change);
    const notice = await open();
    expect(notice.tone).toBe('refused');
    expect(notice.text).toMatch(reason);
    expect(happened).toEqual([]);
  });

  it('does not start when it cannot be audited', async () => {
    const { happened, open } = bench({
      audit: { write: async () => ({ ok: false, problem: 'the disk is full', remedy: 'free space' }) },
    });
    expect(await open()).toEqual({ text: 'no shell: the disk is full – free space', tone: 'refused' });
    expect(happened).toEqual([]);
  });

  it('reports that its end could not be audited', async () => {
    let writes = 0;
    const { open } = bench({
      audit: {
        write: async () => {
          writes += 1;
          return writes === 1 ? { ok: true } : { ok: false, problem: 'the disk is full', remedy: '' };
        },
      },
    });
    expect((await open()).text).toMatch(/ended \(0\).*not in the audit: the disk is full/);
  });

  it.each<[string, ChildEnd, ShellRoute, RegExp]>([
    [
      'its connection',
      { kind: 'exited', code: 255 },
      { ...way, lost: async () => ({ kind: 'closed', detail: 'the connection has ended', remedy: '' }) },
      /^shell on node02 lost after 1:12: the connection has ended$/,
    ],
    ['a signal', { kind: 'killed', signal: 'SIGKILL' }, way, /ended by SIGKILL after 1:12$/],
    [
      'a missing ssh',
      { kind: 'not-started', reason: 'ssh: not found' },
      way,
      /^no shell on node02: ssh: not found$/,
    ],
  ])('is reported as failed when it was ended by %s', async (_what, end, over, message) => {
    const { happened, open } = bench({ routeTo: () => over }, end);
    const notice = await open();
    expect(notice.tone).toBe('bad');
    expect(notice.text).toMatch(message);
    expect(happened.at(-1)).toMatchObject({ phase: 'outcome', outcome: 'failed', message: notice.text });
  });

  it('can end with exit code 255 without a lost connection', async () => {
    const { open } = bench({}, { kind: 'exited', code: 255 });
    expect(await open()).toEqual({ text: 'shell on node02 ended (255) after 1:12', tone: 'info' });
  });

  it('is settled only when its end is audited', async () => {
    const { happened, open, shells } = bench();
    void open();
    await shells.settled();
    expect(happened.at(-1)).toMatchObject({ phase: 'outcome' });
  });
});
