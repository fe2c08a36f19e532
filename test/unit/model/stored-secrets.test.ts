/**
 * Tests the stricter masking of text that may be stored, in both directions. All secrets are invented. In the tables,
 * `%` marks the position of the secret.
 */
import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { claimsIn } from '../../../src/facts/fold-facts.ts';
import { fileEntries } from '../../../src/logs/file-lines.ts';
import type { ProbeResult } from '../../../src/model/observation.ts';
import { sanitiseMessage } from '../../../src/model/text/sanitise.ts';
import { readCommand } from '../../../src/observe/checks/command.ts';
import { scalarFields } from '../../../src/observe/checks/http-response.ts';
import { parseJournalLine, VIEW_CHARS } from '../../../src/observe/journal/journal-line.ts';

const stored = (text: string): string => sanitiseMessage(text, 2000);

const tokenOf = (alphabet: string, length: number, seed = 0): string =>
  [...createHash('sha512').update(String(seed)).digest().subarray(0, length)]
    .map((byte) => alphabet[byte % alphabet.length])
    .join('');

const HEX_DIGITS = '0123456789abcdef';
const LOWER_CASE = '0123456789abcdefghijklmnopqrstuvwxyz';
const HEX = tokenOf(HEX_DIGITS, 32);
const UUID = '6f1c2a9e-3b7d-11ef-9c41-7a5d0e8b2f63';

it.each([
  ['login as notifier failed, wrong password: %', 'swordfish'],
  ['wrong password: % for user app', 'swordfish'],
  ['cannot bind as cn=app with password "%"', 'sword fish'],
  ['The initial password is %, please change it', 'swordfish'],
  ['A temporary password is generated for root@localhost: %', 'x7;Kp(2a'],
  ['bad passphrase: % for the backup', 'sword fish and chips'],
  ['The password you entered (%) is too short', 'swordfish'],
  ['cannot sign in with pass %', 'hunter22'],
  ['PIN % is wrong', '4821'],
  ['Incorrect API key provided: %.', 'key-3ax6xnjp29jd'],
  ['ACL not found for token %', UUID],
  ['the secret for webhook is %', 'hunter22'],
  ['user=bob pass=% result=denied', 'swordfish'],
  ['{"error":"bad key","key":"%"}', 'k3j9x0q2'],
  ['{"session_id":"%"}', HEX],
  ['sent verification code % to a customer', '493021'],
  ['GET https://api.example/v2/now?key=%&units=% returned 403', 'metric'],
  ['cannot open (tcp://redis:6379?auth=%): refused', 'swordfish'],
  ['"GET /download?% HTTP/1.1" 500', 'swordfish'],
  ['redirect to https://app.example/back#code=%', 'swordfish'],
  ['POST https://hooks.example/in/% returned 410', HEX],
  ['Forbidden for key-%', tokenOf(LOWER_CASE, 32)],
  ['lmtp(alice)<45><%>: saved', '8BP+FmEfPGstAAAANKcwsw'],
  ['(root) CMD (/usr/local/bin/sync -c % >/dev/null)', 'swordfish'],
  ['(root) CMDEND (/usr/local/bin/sync -c % >/dev/null)', 'swordfish'],
  ['(root) END ([395] /usr/local/bin/sync -c % >/dev/null)', 'swordfish'],
  ['ops : command not allowed ; USER=root ; COMMAND=/usr/bin/snmpget -c %', 'swordfish'],
  ["Command '['smbclient', '-U', %]' returned non-zero exit status 1.", "'b%swordfish'"],
])('masks the secret in %s', (line, secret) => {
  const expected = line.replaceAll('%', '***');
  expect(stored(line.replaceAll('%', () => secret))).toBe(expected);
  expect(stored(expected)).toBe(expected);
});

it.each([
  [HEX_DIGITS, 24],
  [LOWER_CASE, 20],
  [LOWER_CASE, 32],
  ['ABCDEFGHIJKLMNOPQRSTUVWXYZ234567', 32],
  [`${LOWER_CASE}ABCDEFGHIJKLMNOPQRSTUVWXYZ`, 16],
])('masks at least 98 of 100 tokens of %s with %i characters', (alphabet, length) => {
  const tokens = Array.from({ length: 1000 }, (_, seed) => tokenOf(alphabet, length, seed));
  expect(tokens.filter((token) => stored(token) !== '***').length).toBeLessThanOrEqual(20);
});

it.each([
  'fe_sendauth: no password supplied',
  'password for user app has expired',
  'password authentication failed for user: app',
  'Truncating password to algorithm specific maximum length 72 characters.',
  'could not get password for app: Permission denied',
  'Failed to fetch token data from identity server: keystonemiddleware.ServiceError',
  'cannot get token: dial tcp 10.0.0.1:443: connection refused',
  'cannot refresh token: AADSTS7000215: Invalid client secret provided',
  'secret "db-credentials" not found',
  'duplicate key value violates unique constraint "orders_pkey"',
  "Unknown key name 'ExecStrat' in section 'Service', ignoring.",
  'auth: Error: passwd-file(alice): unknown user',
  'gssd_refresh_krb5_machine_credential :NFS CB :CRIT',
  'NO_PUBKEY 8B48AD6246925553',
  'requested WAL segment 000000010000000A000000FE has already been removed',
  `docker-${HEX}${HEX}.scope: Failed with result 'oom-kill'.`,
  `cannot open /var/lib/docker/overlay2/${HEX}/merged`,
  `version 1.4.2 commit ${HEX}`,
  'system identifier 7312345678901234567 differs at 20270109T172406Z',
  'java.lang.ArrayIndexOutOfBoundsException in libqpidproton11 ERR_SSL_TLSV1_ALERT_UNKNOWN_CA',
  'Is the server running? Check it.',
  "Command 'psql' not found, but can be installed",
  '(root) CMD ([ -x /usr/lib/php/sessionclean ] && /usr/lib/php/sessionclean)',
])('keeps the deciding line "%s"', (line) => {
  expect(stored(line)).toBe(line);
});

describe('a line with a possible secret', () => {
  const line = `ERROR wrong password: swordfish in ${HEX}`;
  const masked = 'ERROR wrong password: *** in ***';

  it('is masked when the journal is watched, but not in the log view', () => {
    const entry = JSON.stringify({ MESSAGE: line, _SYSTEMD_UNIT: 'a.service', __REALTIME_TIMESTAMP: '1' });
    const units = new Set(['a.service']);
    expect(parseJournalLine(entry, units)?.line.text).toBe(masked);
    expect(parseJournalLine(entry, units, VIEW_CHARS)?.line.text).toBe(line);
  });

  it('is masked when a log file is watched, but not in the log view', () => {
    const file = { path: '/var/log/a.log', unit: 'a.service', writtenMs: 1, zone: '+0000' };
    expect(fileEntries(file, [line])[0]?.line.text).toBe(masked);
    expect(fileEntries(file, [line], { isForViewer: true })[0]?.line.text).toBe(line);
  });

  it('is masked in the fields of a health page, apart from the IDs that a check or a name identifies', () => {
    const page = { reason: line, leader: HEX, detail: line, key: 'k3j9x0q2', other: HEX, cluster_id: HEX };
    expect({ ...scalarFields(page, ['reason', 'leader']) }).toEqual({
      ...page,
      reason: masked,
      detail: masked,
      key: '***',
      other: '***',
    });
  });

  it('is masked in the output of a check, whose claims stay comparable', () => {
    const spec = { run: ['check'], exit: [0], fields: [] } as unknown as Parameters<typeof readCommand>[0];
    const outcome = readCommand(spec, 1, `holds disk ${HEX}`, line);
    expect(outcome.failure?.detail).toBe(masked);
    expect(outcome.response?.body).toContain(masked);
    expect(claimsIn(outcome as ProbeResult)).toEqual([`holds disk ${HEX}`]);
  });
});
