/** Tests which lines of sshd reach the list of what is new. The entries have the fields of OpenSSH 10 on Debian 13. */

import { expect, it } from 'vitest';
import { addSummary, newLogHistory } from '../../../../src/analyse/log-history/history.ts';
import { newKindsOf } from '../../../../src/analyse/log-history/new-kinds.ts';
import { parseSummary } from '../../../../src/observe/journal/journal-summary.ts';

const NOW_MS = 1_800_000_000_000;
const CHROOT = 'fatal: bad ownership or modes for chroot directory "/srv/sftp/acme"';

const entry = (agoSeconds: number, message: string, fields: object = {}): string => {
  const atUs = `${(NOW_MS - agoSeconds * 1000) * 1000}`;
  const priority = message.startsWith('fatal') ? '2' : '3';
  const common = { _UID: '0', SYSLOG_IDENTIFIER: 'sshd-session', _TRANSPORT: 'syslog', PRIORITY: priority };
  return `1 ${atUs} ${JSON.stringify({ ...common, MESSAGE: message, __REALTIME_TIMESTAMP: atUs, ...fields })}`;
};

const newLinesAfter = (entries: readonly string[], nowMs = NOW_MS) => {
  const history = newLogHistory();
  const { episodes = [] } = parseSummary([...entries, 'read 100 1']) ?? {};
  expect(episodes).toHaveLength(entries.length);
  addSummary(history, { kind: 'journal-summary', untilMs: NOW_MS, pastFromMs: 0, episodes });
  return newKindsOf(history, nowMs);
};

it('counts a fault as one kind, whether the journal names the scope of its login or no unit', () => {
  const entries = [35, 28, 21, 14, 7].map((ago) =>
    entry(ago, CHROOT, ago % 2 === 0 ? { _SYSTEMD_UNIT: `session-c${ago}.scope` } : {}),
  );
  expect(newLinesAfter(entries)).toMatchObject([
    { unit: 'sshd', text: CHROOT.replace('fatal: ', ''), priority: 2, count: 5, isRepeating: true },
  ]);
  expect(newLinesAfter(entries, NOW_MS + 60_000)[0]?.isRepeating).toBeUndefined();
});

it('adds up the overlapping episodes that the node has counted for different units', () => {
  const threeTimes = (text: string): string => text.replace(/^1 \d+/u, `3 ${NOW_MS * 1000}`);
  const entries = [entry(35, CHROOT), entry(28, CHROOT, { _SYSTEMD_UNIT: 'session-c4.scope' })];
  expect(parseSummary([...entries.map(threeTimes), 'read 6 1'])?.episodes).toMatchObject([{ count: 6 }]);
});

it('lists a fault whose path has a word of the harmless lines', () => {
  expect(newLinesAfter([entry(7, CHROOT.replace('acme', 'channel'))])).toHaveLength(1);
});

it('ignores a line that another account logs under the name of sshd', () => {
  expect(newLinesAfter([entry(7, CHROOT, { _UID: '1000' })])).toEqual([]);
});

it.each([
  'error: kex_exchange_identification: read: Connection reset by peer',
  'error: Protocol major versions differ: 2 vs. 1',
  "error: Bad remote protocol version identification: 'SSH-'",
  'error: beginning MaxStartups throttling',
  'fatal: Timeout before authentication for 203.0.113.9 port 40022',
  'error: PAM: Authentication failure for illegal user admin from 203.0.113.9',
  'error: Could not get shadow information for NOUSER',
  `fatal: ${'a long name '.repeat(80)}[preauth]`,
  'error: connect_to 127.0.0.1 port 5432: failed.',
  'error: no more sessions',
  'error: Received disconnect from 10.99.0.2 port 51428:3: com.jcraft.jsch.JSchException: Auth fail',
  'fatal: Write failed: Broken pipe',
  'error: Could not load host key: /etc/ssh/ssh_host_dsa_key',
  'pam_systemd(sshd:session): Failed to release session: Interrupted system call',
])('ignores what a scanner or a working login causes: %#', (message) => {
  expect(newLinesAfter([entry(7, message, { _SYSTEMD_UNIT: 'ssh.service' })])).toEqual([]);
});
