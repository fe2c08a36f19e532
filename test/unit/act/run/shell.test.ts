/**
 * Tests how an interactive ssh shell on a node is audited and reported. The audit log and the child process are
 * fakes.
 */

import { describe, expect, it } from 'vitest';
import type { AuditRecord } from '../../../../src/act/audit/records.ts';
import type { AuditResult } from '../../../../src/act/audit-file/audit.ts';
import { type ChildEnd, createShells, type ShellsOptions } from '../../../../src/act/run/shell.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { ShellRoute } from '../../../../src/observe/ssh/types.ts';

const SSH_ROUTE: ShellRoute = {
  ok: true,
  argv: ['ssh', '-tt', '--', 'node02'],
  argvFor: (command) => ['ssh', '-tt', '--', 'node02', command.join(' ')],
  lost: async () => undefined,
};

/** Creates the shell runner. `timeline` collects audit records and child processes in order. A shell lasts 72 s. */
const setUpShells = (overrides: Partial<ShellsOptions> = {}, end: ChildEnd = { kind: 'exited', code: 0 }) => {
  const timeline: unknown[] = [];
  let nowMs = 1000;
  const shells = createShells({
    routeTo: () => SSH_ROUTE,
    audit: {
      write: async (record: AuditRecord): Promise<AuditResult> => {
        timeline.push(record);
        return { ok: true };
      },
    },
    cluster: 'test',
    clock: { ...systemClock, now: () => nowMs, monotonic: () => nowMs, activeMs: () => nowMs },
    readOnly: false,
    ...overrides,
  });
  const open = () =>
    shells.open('node02', async (argv, banner) => {
      timeline.push({ argv, banner });
      nowMs += 72_000;
      return end;
    });
  return { timeline, open, shells };
};

describe('a shell', () => {
  it("the operator's reason for opening a shell is in the audit records of both the start and the end", async () => {
    const { timeline, shells } = setUpShells({ needsReason: true });
    await shells.open('node02', async () => ({ kind: 'exited', code: 0 }), 'disk full');
    expect(timeline).toMatchObject([{ reason: 'disk full' }, { reason: 'disk full' }]);
  });

  it('a shell gets one audit record before starting and another after ending', async () => {
    const { timeline, open } = setUpShells({}, { kind: 'exited', code: 3 });
    expect(await open()).toEqual({ text: 'shell on node02 ended (3) after 1:12', tone: 'info' });
    expect(timeline).toMatchObject([
      { phase: 'intent', verb: 'shell', node: 'node02', commands: [['ssh', '-tt', '--', 'node02']] },
      { argv: ['ssh', '-tt', '--', 'node02'], banner: expect.stringContaining('shell on node02') },
      { phase: 'outcome', outcome: 'ended', exitCode: 3, durationMs: 72_000 },
    ]);
    expect(timeline[0]).toHaveProperty('id', (timeline[2] as AuditRecord).id);
  });

  it.each<[label: string, overrides: Partial<ShellsOptions>, reason: RegExp]>([
    ['of a read-only console', { readOnly: true }, /^read-only/],
    ['without a required reason', { needsReason: true }, /^a reason must be given/],
    ['without ssh', { routeTo: undefined }, /ssh is off/],
    [
      'without a connection',
      { routeTo: () => ({ ok: false, reason: 'Connection refused – is sshd up' }) },
      /^no shell on node02: Connection refused/,
    ],
  ])(
    'a refused shell does not start and leaves no audit record (case: a shell %s)',
    async (_label, overrides, reason) => {
      const { timeline, open } = setUpShells(overrides);
      const notice = await open();
      expect(notice.tone).toBe('refused');
      expect(notice.text).toMatch(reason);
      expect(timeline).toEqual([]);
    },
  );

  it('a shell does not start if its audit record cannot be written', async () => {
    const { timeline, open } = setUpShells({
      audit: { write: async () => ({ ok: false, problem: 'the disk is full', remedy: 'free space' }) },
    });
    expect(await open()).toEqual({ text: 'no shell: the disk is full – free space', tone: 'refused' });
    expect(timeline).toEqual([]);
  });

  it('when the end of a shell cannot be written to the audit log, the closing notice gives the reason', async () => {
    let writes = 0;
    const { open } = setUpShells({
      audit: {
        write: async () => {
          writes += 1;
          return writes === 1 ? { ok: true } : { ok: false, problem: 'the disk is full', remedy: '' };
        },
      },
    });
    expect((await open()).text).toMatch(/ended \(0\).*not in the audit: the disk is full/);
  });

  it.each<[label: string, end: ChildEnd, route: ShellRoute, message: RegExp]>([
    [
      'a lost connection',
      { kind: 'exited', code: 255 },
      {
        ...SSH_ROUTE,
        lost: async () => ({ kind: 'closed', detail: 'the connection has ended', remedy: '' }),
      },
      /^shell on node02 lost after 1:12: the connection has ended$/,
    ],
    ['a signal', { kind: 'killed', signal: 'SIGKILL' }, SSH_ROUTE, /ended by SIGKILL after 1:12$/],
    [
      'a missing ssh',
      { kind: 'not-started', reason: 'ssh: not found' },
      SSH_ROUTE,
      /^no shell on node02: ssh: not found$/,
    ],
  ])(
    'a shell that ends abnormally is reported and audited as failed (cause: %s)',
    async (_label, end, route, message) => {
      const { timeline, open } = setUpShells({ routeTo: () => route }, end);
      const notice = await open();
      expect(notice.tone).toBe('bad');
      expect(notice.text).toMatch(message);
      expect(timeline.at(-1)).toMatchObject({ phase: 'outcome', outcome: 'failed', message: notice.text });
    },
  );

  it('an editor runs instead of a login, is audited with its command, and is bad news unless it exits with 0', async () => {
    const { timeline, shells } = setUpShells();
    const editor = ['sudo', 'systemctl', 'edit', '--', 'iam.service'];
    const notice = await shells.open('node02', async () => ({ kind: 'exited', code: 1 }), undefined, editor);
    expect(notice).toMatchObject({
      tone: 'bad',
      text: expect.stringContaining('editor on node02 ended (1)'),
    });
    expect(timeline[0]).toMatchObject({
      phase: 'intent',
      commands: [expect.arrayContaining([editor.join(' ')])],
    });
  });

  it('a shell that exits with code 255 while the connection is intact is reported as ended, not as lost', async () => {
    const { open } = setUpShells({}, { kind: 'exited', code: 255 });
    expect(await open()).toEqual({ text: 'shell on node02 ended (255) after 1:12', tone: 'info' });
  });

  it('settled() waits until the outcome of an open shell is in the audit log', async () => {
    const { timeline, open, shells } = setUpShells();
    void open();
    await shells.settled();
    expect(timeline.at(-1)).toMatchObject({ phase: 'outcome' });
  });
});
