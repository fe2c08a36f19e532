/** Credentials are removed where text from a node enters, and ordinary lines stay as they are. */
import { describe, expect, it } from 'vitest';
import { redact } from '../../../src/model/text/redact.ts';
import { sanitiseMessage } from '../../../src/model/text/sanitise.ts';
import { readCommand } from '../../../src/observe/checks/command.ts';
import { parseJournalLine } from '../../../src/observe/systemd/journal-line.ts';
import { parseShow } from '../../../src/observe/systemd/show.ts';

const redacted = (text: string): string => sanitiseMessage(text, 2000);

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
  ['/usr/bin/mysqldump -u backup -p% shop', 'swordfish'],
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
])('leaves "%s" as it is', (line) => {
  expect(redacted(line)).toBe(line);
});

it('leaves no part of a credential at any cut', () => {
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
])('gets through a megabyte of %s', (part) => {
  expect(redact(part.repeat(1_000_000 / part.length), Infinity)).not.toBe('');
});

describe('a password in a URL', () => {
  const line = 'cannot connect to postgres://billing:MARKER1234@db/shop';
  const clean = line.replace('MARKER1234', '***');

  it.each([
    ['text', line],
    ['bytes', [...Buffer.from(line)]],
    ['coloured text', line.replace(':M', ':\x1b[1mM')],
  ])('does not enter with a journal line of %s', (_, MESSAGE) => {
    const entry = JSON.stringify({ MESSAGE, _SYSTEMD_UNIT: 'a.service', __REALTIME_TIMESTAMP: '1' });
    expect(parseJournalLine(entry, new Set(['a.service']))?.line.text).toBe(clean);
  });

  it('does not enter with the status text of a unit', () => {
    const properties = { Id: 'a.service', ActiveState: 'active', SubState: 'running', StatusText: line };
    const text = Object.entries(properties).map(([name, value]) => `${name}=${value}\n`);
    expect(parseShow(text.join(''))[0]?.statusText).toBe(clean);
  });

  it('does not enter with the output of a check', () => {
    const spec = { run: ['check'], exit: [0] } as unknown as Parameters<typeof readCommand>[0];
    expect(readCommand(spec, 1, '', line)).toMatchObject({
      answer: { body: clean },
      failure: { detail: clean },
    });
  });
});
