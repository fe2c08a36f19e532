/**
 * Tests that credentials are masked wherever text from a node is read, and that ordinary lines are unchanged. In the
 * tables, `%` marks the position of the secret.
 */
import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { systemClock } from '../../../src/lib/clock.ts';
import { fileEntries } from '../../../src/logs/file-lines.ts';
import { redact, redactForStorage } from '../../../src/model/text/redact.ts';
import { sanitiseForViewing, sanitiseMessage } from '../../../src/model/text/sanitise.ts';
import { readCommand } from '../../../src/observe/checks/command.ts';
import { lineValues, scalarFields } from '../../../src/observe/checks/http-response.ts';
import type { NodeShell } from '../../../src/observe/collect/shell.ts';
import { readActivity } from '../../../src/observe/host/activity.ts';
import { parseJournalLine } from '../../../src/observe/journal/journal-line.ts';
import { parseShow } from '../../../src/observe/systemd/unit-facts.ts';
import { readUnitList } from '../../../src/observe/systemd/unit-list.ts';
import { NAMED_FORMS, UNNAMED_FORMS } from './secret-forms.ts';

const redacted = (text: string): string => sanitiseForViewing(text, 2000);

/** 64 bytes that look random, and are the same in each run. */
const bytesOf = (seed: number): Buffer => createHash('sha512').update(String(seed)).digest();
const TOKEN = bytesOf(0).toString('base64').replace(/\W/gu, '').slice(0, 32);

it.each([
  ...NAMED_FORMS.map((form) => [form, 'bluefish'] as const),
  ...UNNAMED_FORMS.map((form) => [form, TOKEN] as const),
])('masks the secret in %j', (form, secret) => {
  const secretIndex = form.lastIndexOf('%');
  const masked = redact(form.slice(0, secretIndex) + secret + form.slice(secretIndex + 1), 2000);
  expect(masked).toContain('***');
  expect(masked).not.toContain(secret.slice(0, 4));
  expect(masked).not.toContain(secret.slice(-4));
  expect(form.slice(0, secretIndex)).toContain(masked.slice(0, masked.indexOf('***')));
  expect(redact(masked, 2000)).toBe(masked);
});

it.each([
  ['base64url', 32],
  ['base64', 40],
  ['base64', 88],
] as const)('masks at least 97 of 100 tokens in %s with %i characters', (encoding, length) => {
  const tokens = Array.from({ length: 1000 }, (_, seed) => bytesOf(seed).toString(encoding).slice(0, length));
  const missed = tokens.filter((token) => redacted(token).length > length / 3);
  expect(missed.length).toBeLessThanOrEqual(30);
});

it('masks all lines of a private key', () => {
  const [begin, end] = ['BEGIN', 'END'].map((word) => `-----${word} EC PRIVATE KEY-----`);
  expect(redact(`${begin}\n${TOKEN}\nshort==\n${end}\nnext`, 2000)).toBe(`${begin}\n***${end}\nnext`);
});

it.each([
  ['cannot connect to postgres://billing:%@db/shop', 'MARKER1234'],
  ['postgres://billing:%@db:5432/shop failed', 'a@b/c#d'],
  ['redis://:%@cache:6379', '12345'],
  ['amqp://app@tenant:%@mq/', 'swordfish'],
  ['fetching https://%@git.example/repo', 'ghp_0123456789abcdefghij'],
  ['dsn app:%@tcp(db:3306)/shop', 'swordfish'],
  ['host=db user=app password=% dbname=shop', 'sword&fish;1'],
  ["host=db password='%' dbname=shop", "sword \\' fish"],
  ['Server=db;Pwd=%;Database=shop', 'swordfish'],
  ['PGPASSWORD=% psql', 'swordfish'],
  ['{"https://auth.example/token": "%"}', 'swordfish'],
  ['ftp://unix:%@files/', 'swordfish'],
  ['/usr/bin/mysqldump -u backup -p% shop', 'swordfish'],
  ['echo % | sudo -S apt-get update', 'swordfish'],
  ['echo start; echo %|sudo -k -S id', "'sword; fish'"],
  ['echo % | sudo chpasswd', 'ops:swordfish'],
  ['printf % | docker login -u ci --password-stdin', 'swordfish'],
  ['sshpass -p % ssh backup', 'swordfish'],
  ['redis-cli -h cache -a % save', 'swordfish'],
  ['redis-server --requirepass % --port 6379', 'swordfish'],
  ['curl -s -u admin:% https://example.org', 'swordfish'],
  ['DB_PASS=%', 'swordfish'],
  ['AWS_SECRET_ACCESS_KEY=%', '/abc/DEF+123'],
  ['"GET /a?access_token=%&page=2 HTTP/1.1" 200 5', 'abc.def'],
  ['{"user":"app","password":"%","db":"shop"}', 'sword \\" fish'],
  ['{"msg":"got {\\"clientSecret\\": \\"%\\"}"}', 'sword fish'],
  ["{'api_key': '%'}", 'swordfish'],
  ['{User:app Password:% Port:5432}', 'swordfish'],
  ['password: %', 'swordfish'],
  ['password: % user: app', 'swordfish'],
  ['the generated root password: % for you', 'x7Kp2'],
  ['X-Auth-Token: %', 'swordfish'],
  ['Authorization: Basic %', 'YXBwOnN3b3JkZmlzaA=='],
  ['"Authorization":["Bearer %"]', 'swordfish'],
  ['rejected Bearer % from 10.0.0.1', 'abcdef123456'],
  ['Cookie: %', 'session=abc; theme=dark'],
  ["STATEMENT:  ALTER ROLE app PASSWORD '%';", "sword''fish"],
  ['COMMAND=/usr/bin/tool --db-password % run', 'swordfish'],
  ['Post "https://chat.example/bot1234567890:%/sendMessage": timeout', `AA${'madeUp'.repeat(5)}123`],
  ['POST https://hooks.example/services/T0123ABCD/B0123ABCD/%/retry failed', TOKEN],
  ['<user>b</user><password>%</password>', 'sword fish'],
  ['b:$6$%:19000', 'salt$0123456789abcdefghij'],
  ['cannot verify % now', 'eyJhbGciOiJIUzI1NiJ9.eyJhIjoxfQ.c2ln'],
])('removes the credential from %s', (line, secret) => {
  const expected = line.replace('%', '***');
  expect(redacted(line.replace('%', () => secret))).toBe(expected);
  expect(redacted(expected)).toBe(expected);
});

it.each([
  'FATAL:  password authentication failed for user "app"',
  'Failed password for root from 10.0.0.1 port 22 ssh2',
  'token has expired',
  'invalid token: expired',
  'cannot read secret: permission denied',
  "token: can't be parsed",
  'open /run/secrets/db_password: no such file or directory',
  'open /run/app/token: EACCES',
  'loading secret: /etc/app/secret',
  "Access denied for user 'app'@'db' (using password: YES)",
  "syntax error near unexpected token 'fi'",
  'pam_unix(passwd:chauthtok): password changed for app',
  'ops : PWD=/home/ops ; USER=root ; COMMAND=/usr/bin/true',
  'tokens=5 password_file=/etc/app/pw use_token=false password=""',
  '--password is required',
  'GET http://web:8080/users/a@example.org and http://[::1]:80/@me',
  'ssh://git@git.example:22/a@b',
  'Bearer authentication failed',
  'authorization: denied for user b',
  'the --bootstrap-password argument is required',
  'systemctl --no-ask-password restart app',
  'app --password --verbose',
  'usage: app <user> <password> [host]',
  'ExecStart=/bin/app --password $DB_PASSWORD --private-key /etc/ssl/app.key',
  'DB_PASSWORD_FILE=db.txt TOKEN_TTL=3600 CACHE_KEY=users password_encryption=scram-sha-256',
  'TokenExpiredError: Signature has expired at token.go:123',
  'proxy_pass http://app;',
  'missing fields: ["password", "email"]',
  'login failed: Post "https://auth.example/oauth/token": EOF',
  String.raw`err="Post \"https://auth.example/token\": dial tcp 192.0.2.1:443: i/o timeout"`,
  'invalid token: TokenExpiredError: jwt expired',
  'cannot get secret: AccessDeniedException: not authorized',
  'upstream: "http://unix:/run/app.sock:/users/a@example.org"',
  'cannot pull docker://nginx:1.25@sha256:0a1b2c',
  'TOKEN_ENDPOINT=https://auth.example/t',
  // Identifiers that an operator needs.
  'WSREP: state 6f1c2a9e-3b7d-11ef-9c41-7a5d0e8b2f63:1042, was 6F1C2A9E-3B7D-11EF-9C41-7A5D0E8B2F63',
  `container ${bytesOf(1).toString('hex', 0, 32)} of member 8e9e05c52164694d`,
  `Worker${bytesOf(1).toString('hex', 0, 20)} has ended`,
  '/nix/store/9krlzvny65gdc8s7kpb6lkx8cd02c25b-Python-3.12.4/bin/python3',
  `cannot open /var/lib/app/${TOKEN}/data.db`,
  'pod coredns-5d78c9869d-x7k2p on ip-10-0-12-34.eu-west-1.compute.internal',
  'at org.example.OAuth2AuthorizedClientIdResolverImpl.getX509CertByKeyId(Resolver.java:12)',
  'Cluster MkU3OEVBNTcwNTJENDM2Qk does not match',
  '#3 _ZNSt6vectorIiSaIiEE9push_backERKi (libapp.so + 0x1a2b)',
  `Accepted publickey for ops: ED25519 SHA256:${TOKEN}`,
  `request_id=${TOKEN} server_uid ${TOKEN} {"traceId":"${TOKEN}"}`,
])('masks nothing in the harmless line "%s"', (line) => {
  expect(redacted(line)).toBe(line);
  // Without a label, such an ID could be a key.
  if (!line.startsWith('Worker')) expect(sanitiseMessage(line, 2000)).toBe(line);
});

it('leaks no part of a credential, wherever the line is truncated', () => {
  for (const line of ['to postgres://billing:MARKER1234@db/shop', '{"password":"MARKER 1234"}'])
    for (let max = 1; max <= line.length; max += 1) expect(sanitiseMessage(line, max)).not.toContain('M');
  expect(redacted('{"password":"cut by the program')).toBe('{"password":"***');
});

// In quadratic time, each of these would take minutes.
it.each([
  '://a:',
  'a:',
  'token',
  'token:',
  '--token',
  '-',
  'bearer ',
  'cookie: ',
  "password '",
  'secret="\\',
  'eyJ',
  'aB3',
  'aB/',
  'A',
  '<password>',
  'A_SECRET_',
  'authorization: a',
  'curl -u ',
  '-BEGIN PRIVATE KEY-----a',
  'password is ',
  'key "',
  '/?',
  'a?a=',
  "Command '",
  'CMD (sudo ',
  'COMMAND=sh -c "',
])('redacts a megabyte of repeated %s without hanging', (part) => {
  expect(redactForStorage(part.repeat(1_000_000 / part.length), Infinity)).not.toBe('');
});

describe('a password in a URL', () => {
  const line = 'cannot connect to postgres://billing:MARKER1234@db/shop';
  const expectedText = line.replace('MARKER1234', '***');

  it.each([
    ['text', line],
    ['bytes', [...Buffer.from(line)]],
    ['coloured text', line.replace(':M', ':\x1b[1mM')],
  ])('a password in a URL is masked in a journal message: the message is %s', (_, MESSAGE) => {
    const entry = JSON.stringify({ MESSAGE, _SYSTEMD_UNIT: 'a.service', __REALTIME_TIMESTAMP: '1' });
    expect(parseJournalLine(entry, new Set(['a.service']))?.line.text).toBe(expectedText);
  });

  it('a password in a URL is masked in the status text of a unit', () => {
    const properties = { Id: 'a.service', ActiveState: 'active', SubState: 'running', StatusText: line };
    const text = Object.entries(properties).map(([name, value]) => `${name}=${value}\n`);
    expect(parseShow(text.join(''))[0]?.statusText).toBe(expectedText);
  });

  it('a password in a URL is masked in the output of a check', () => {
    const spec = { run: ['check'], exit: [0], fields: [] } as unknown as Parameters<typeof readCommand>[0];
    expect(readCommand(spec, 1, '', line)).toMatchObject({
      response: { body: expectedText },
      failure: { detail: expectedText },
    });
  });
});

describe('a secret from a node', () => {
  const command = '/bin/billing --password MARKER5 -password MARKER6';
  const expectedText = '/bin/billing --password *** -password ***';

  it('a secret is masked in a line of the journal or of a log file', () => {
    const MESSAGE = String.raw`ERROR postgres://b:MARKER1@db failed: {"dsn":"postgres:\/\/b:MARKER2@db"} [password] => MARKER3 --db.password MARKER4`;
    const expected = MESSAGE.replace(/MARKER\d/gu, '***');
    const entry = JSON.stringify({ MESSAGE, _SYSTEMD_UNIT: 'a.service', __REALTIME_TIMESTAMP: '1' });
    expect(parseJournalLine(entry, new Set(['a.service']))?.line.text).toBe(expected);
    const file = { path: '/var/log/a.log', unit: 'a.service', writtenMs: 1, zone: '+0000' };
    expect(fileEntries(file, [MESSAGE])[0]?.line.text).toBe(expected);
  });

  it('a secret is masked in the process list', async () => {
    const run = async () => ({ ok: true, stdout: `7 S 100 a.service - ${command}\n`, stderr: '' });
    expect(
      JSON.stringify(await readActivity({ run, lines: async () => [] } as unknown as NodeShell, undefined)),
    ).toContain(expectedText);
  });

  it('a secret is masked in the description of a transient unit', async () => {
    const list = ['run-1.service loaded active running'];
    const details = ['Id=run-1.service', `Description=${command}`, 'MemoryCurrent=1'];
    const parts = async () => ({ result: { ok: true }, parts: { list, details } });
    const { units } = await readUnitList({ shell: { parts } as unknown as NodeShell, clock: systemClock });
    expect(units[0]?.description).toBe(expectedText);
  });

  it('a secret is masked in a field of a health check, but random IDs in declared fields are kept', () => {
    const fields = scalarFields({ db_password: 'swordfish', token: 'ok', other: TOKEN, leader: TOKEN }, [
      'leader',
    ]);
    expect({ ...fields }).toEqual({ db_password: '***', token: 'ok', other: '***', leader: TOKEN });
    expect(lineValues('source: redis://:swordfish@db', ['source'])).toEqual({ source: 'redis://:***@db' });
  });
});
