/**
 * Tests how log lines are grouped into records, such as one for a whole stack trace, and which record is quoted for
 * a failed unit. The fixtures are the output of real programs, most of them from Debian 12.
 */

import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { errorLogOf } from '../../../src/analyse/log-history/error-patterns.ts';
import { LOG_LINES_KEPT } from '../../../src/facts/pushed-events.ts';
import { errorLine, recordToShow } from '../../../src/logs/deciding-line.ts';
import { mayExplain } from '../../../src/logs/error-line.ts';
import { messageOf } from '../../../src/logs/message.ts';
import { filterRecords, recordsOf, withShortTraces } from '../../../src/logs/records.ts';
import type { LogLine, UnitFacts } from '../../../src/model/observation.ts';
import { parseJournalLine } from '../../../src/observe/journal/journal-line.ts';
import { makeUnit } from '../diagnose/world.ts';

const readFixture = (name: string): string =>
  readFileSync(new URL(`../../fixtures/logs/${name}.txt`, import.meta.url), 'utf8');

const journalEntry = (message: string, atMs = 0): readonly LogLine[] => {
  const fields = {
    MESSAGE: message,
    PRIORITY: '6',
    __REALTIME_TIMESTAMP: `${atMs * 1000}`,
    _SYSTEMD_UNIT: 'join.service',
    _SYSTEMD_INVOCATION_ID: 'a',
  };
  const line = parseJournalLine(JSON.stringify(fields), new Set(['join.service']))?.line;
  return line === undefined ? [] : [line];
};

/** The lines as the journal delivers them. Each text is written two seconds after the one before. */
const journalLinesOf = (...texts: readonly string[]): readonly LogLine[] =>
  texts.flatMap((text, index) => text.split('\n').flatMap((line) => journalEntry(line, 2000 * index)));

/** The lines that remain in the facts. */
const retainedLines = (lines: readonly LogLine[]) => withShortTraces(lines).slice(-LOG_LINES_KEPT);

const failedOneshot = (facts: Partial<UnitFacts> = {}): UnitFacts =>
  makeUnit('join', {
    type: 'oneshot',
    active: 'failed',
    sub: 'failed',
    result: 'exit-code',
    exitCode: 1,
    invocation: 'a',
    ...facts,
  });

const EXPECTED_QUOTES = [
  ['python-prefixed', "RuntimeError: Access denied for user 'app'"],
  ['python-chained', 'URLError: <urlopen error [Errno 111] Connection refused>'],
  ['keystone', `OperationalError: (1045, "Access denied for user 'keystone'@'localhost' (using password: `],
  ['java', 'ConnectException: Connection refused'],
  ['node', "ENOENT: no such file or directory, open '/etc/app/secret.key'"],
  ['php', 'RuntimeException: the table users is missing in /tmp/m.php:1'],
  ['psql', 'psql: error: connection to server at "127.0.0.1", port 9 failed: Connection refused'],
  ['curl', 'curl: (7) Failed to connect to 127.0.0.1 port 9'],
  ['redis-cli', 'NOAUTH Authentication required.'],
  ['mariadb-client', "1045 (28000): Access denied for user 'app'@'localhost'"],
  ['mariadb', "Can't start server: Bind on TCP/IP port. Got error: 98: Address already in use"],
  ['etcdctl-exists', 'etcdserver: Peer URLs already exists'],
  [
    'etcdctl',
    'retrying of unary invoker failed: latest balancer error: all SubConns are in TransientFailure (127.0.0.1:9)',
  ],
  ['etcd-join', 'etcdmain: cannot fetch cluster info from peer urls'],
  [
    'rabbitmqctl-cookie',
    'hare@node01: TCP connection succeeded but Erlang distribution failed; suggestion: check if the Erlang cookie',
  ],
  ['rabbitmqctl-name', 'rabbit@node09: unable to connect to epmd (port 4369) on node09: nxdomain'],
  ['rabbitmqctl-running', "this command requires the 'rabbit' app to be stopped on the target node."],
] as const;

describe.each(EXPECTED_QUOTES)('the error quoted from the output of %s', (name, quote) => {
  const text = readFixture(name);
  const quoteOf = (facts: UnitFacts, lines: readonly LogLine[]) =>
    errorLine(facts, retainedLines(lines))?.slice(0, quote.length);
  const attempts = [27, 28, 29].map((count) => `${text}attempt ${count} failed, retrying`);

  it('the error quoted for a failed program is the message that states the cause', () => {
    expect(quoteOf(failedOneshot(), journalLinesOf(text))).toBe(quote);
  });

  it.each(['giving up after 30 tries', 'failed', 'ERROR: could not join the cluster'])(
    'when a retry loop gives up, the error of the attempts is quoted instead of the final line "%s"',
    (last) => {
      expect(quoteOf(failedOneshot(), journalLinesOf(...attempts, last))).toBe(quote);
    },
  );

  it('when a program fails after earlier connection errors, the latest error is quoted', () => {
    const waits = Array.from({ length: 3 }, () => 'nc: connect to node01 port 22: Connection refused');
    expect(quoteOf(failedOneshot(), journalLinesOf(...waits, text))).toBe(quote);
  });

  it("the error of a retry loop's attempts is quoted both while the loop runs and after the unit's start times out", () => {
    const running = failedOneshot({ active: 'activating', sub: 'start', result: 'success' });
    expect(quoteOf(running, journalLinesOf(...attempts))).toBe(quote);
    expect(quoteOf(failedOneshot({ result: 'timeout' }), journalLinesOf(...attempts, 'Terminated'))).toBe(
      quote,
    );
  });
});

describe('a stack trace', () => {
  it.each(['python-prefixed', 'python-chained', 'java', 'php'])(
    'the lines of a stack trace are grouped into one log record: %s',
    (name) => {
      const records = recordsOf(journalLinesOf(readFixture(name)));
      expect(records.filter(mayExplain)).toMatchObject([{ isTrace: true }]);
      expect(records.length).toBeLessThanOrEqual(2);
    },
  );

  it('the exception of a stack trace is quoted even if the first lines of the trace are missing', () => {
    const lines = journalLinesOf(readFixture('python-prefixed'));
    const quotes = lines.slice(0, -1).map((_, index) => errorLine(failedOneshot(), lines.slice(index)));
    expect(new Set(quotes)).toEqual(new Set(["RuntimeError: Access denied for user 'app'"]));
  });

  it('a stack trace of 200 frames does not push its exception message out of the retained lines', () => {
    const frames = 'at com.example.Join.run(Join.java:12)\n'.repeat(200);
    const lines = journalLinesOf(`java.sql.SQLException: no suitable driver\n${frames}`);
    expect(errorLine(failedOneshot(), retainedLines(lines))).toBe('SQLException: no suitable driver');
  });

  it('filtering a log for possible errors keeps a stack trace as one record, including the exception', () => {
    const lines = filterRecords(journalLinesOf(readFixture('python-chained')), mayExplain);
    expect(recordsOf(lines)).toMatchObject([{ text: expect.stringContaining('URLError'), isTrace: true }]);
  });

  it('the exception is quoted when a whole stack trace arrives as one journal entry', () => {
    expect(errorLine(failedOneshot(), journalEntry(readFixture('python-chained')))).toContain(
      'Connection refused',
    );
  });

  it('a stack trace counts as one error', () => {
    expect(errorLogOf(journalLinesOf(readFixture('python-prefixed'))).errors).toMatchObject([
      { text: expect.stringMatching(/^RuntimeError: .*Access denied for user/u), count: 1 },
    ]);
  });

  it('a Go stack trace becomes one record with the panic message as its text', () => {
    const panic = [
      'panic: runtime error: index out of range [3] with length 3',
      'goroutine 1 [running]:',
      'main.(*Store).failIfMissing(0xc000012345)',
      '\t/src/store.go:12 +0x1d',
      'main.main()',
      '\t/src/main.go:7 +0x2a',
    ];
    const records = recordsOf(journalLinesOf(panic.join('\n')));
    expect(records.map(({ text }) => messageOf(text))).toEqual([
      'runtime error: index out of range [3] with length 3',
    ]);
  });

  it('a stack trace does not absorb a line that is logged after a pause or by another unit', () => {
    const traceStart = 'Traceback (most recent call last):\n  File "/opt/a.py", line 1, in <module>';
    expect(recordsOf(journalLinesOf(traceStart, 'disk is full'))).toMatchObject([{ text: 'disk is full' }]);
    const other = journalEntry('disk is full').map((line) => ({ ...line, unit: 'db.service' }));
    expect(recordsOf([...journalLinesOf(traceStart), ...other])).toMatchObject([{ text: 'disk is full' }]);
  });
});

describe('the log record quoted for a failed unit', () => {
  const server = failedOneshot({ type: 'notify' });

  it("a failed server's error is quoted in preference to the warnings before and after the error", () => {
    const notes = Array.from({ length: 12 }, () => '[Warning] could not flush a buffer');
    const lines = journalLinesOf(
      '[Warning] failed to open the plugin: not found',
      '[ERROR] InnoDB is damaged',
      ...notes,
    );
    expect(errorLine(server, lines)).toBe('InnoDB is damaged');
  });

  it('if a failed script logs no error, the last meaningful line is quoted', () => {
    expect(errorLine(failedOneshot(), journalLinesOf('checking', 'node02 has no licence', 'exiting'))).toBe(
      'node02 has no licence',
    );
  });

  it('if a script times out, the line at which the script hung is quoted, not an earlier error', () => {
    const lines = journalLinesOf(
      readFixture('psql'),
      readFixture('psql'),
      'waiting for the lock on table users',
    );
    expect(errorLine(failedOneshot({ result: 'timeout' }), lines)).toBe(
      'waiting for the lock on table users',
    );
    expect(recordToShow(undefined, lines)?.text).toBe('waiting for the lock on table users');
  });

  it('if a failed unit logs "Error:" alone on a line, the next line is quoted', () => {
    const lines = journalLinesOf('Clustering node a with b\nError:\n{:inconsistent_cluster, :b}', 'failed');
    expect(errorLine(failedOneshot(), lines)).toBe('{:inconsistent_cluster, :b}');
  });
});

const ID = '4f8a1c2e9b7d4e6f8a1c2e9b7d4e6f8a';
const REQUEST = 'req-4f8a1c2e-9b7d-4e6f-8a1c-2e9b7d4e6f8a';

it.each([
  `2026-12-31 07:59:16.194 1191 ERROR glance.api.v2.image_data [None ${REQUEST} ${ID} ${ID} - - default default] %`,
  `1191 WARNING keystone.server.flask.application [${REQUEST} - - - - - -] %`,
  '2026-12-31T07:59:16.194Z ERROR 7 --- [           main] o.s.boot.SpringApplication               : %',
  '07:59:16.194 [main] ERROR com.example.Store - %',
  '2026-12-31 07:59:16,194 - store - ERROR - %',
  'ERROR:store.disk:%',
  'E1231 07:59:16.194000       7 store.go:12] %',
  '7:M 31 Dec 2026 07:59:16.194 # %',
  '2026-12-31 07:59:16.194000+00:00 [error] <0.230.0> %',
  `ERROR request_id=${ID} %`,
  '7fa5b34c11c0 -1 bluestore(/var/lib/ceph/osd/ceph-0) %',
  "[proxy_fcgi:error] [pid 77] [client <address>:53486] AH01071: Got error 'PHP message: %",
  '7fa5b34c11c0 -1 bdev(0x5653215c2ae0 /var/lib/ceph/osd/ceph-2/block) %',
  '[05-Jan-2027 19:12:36] NOTICE: %',
  `level=error trace=${ID} msg="%"`,
])('strips the timestamp, level and other prefixes from %s', (template) => {
  const message = 'Permission to write the image denied';
  expect(messageOf(template.replace('%', message))).toBe(message);
});

it.each(['[error] at capacity, request dropped (queue full)', 'ERROR #1 worker failed to start'])(
  'keeps an error that looks like a frame of a stack trace: %s',
  (text) => {
    expect(recordsOf(journalLinesOf(`listening on port 80\n${text}`)).map((record) => record.text)).toContain(
      text,
    );
  },
);

it('keeps the ERROR level and the exception of a stack trace logged as one message', () => {
  const trace = readFixture('python-chained').replace(/^.*?(?=Traceback)/su, '');
  const [line] = journalEntry(`ERROR the request failed\n${trace}`);
  expect(line?.text).toMatch(/^ERROR .*Connection refused/u);
});
