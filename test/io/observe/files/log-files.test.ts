/** Runs the real commands for log files on this host, with a temporary folder in place of /var/log and /etc. */
import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  truncateSync,
  utimesSync,
} from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { newNodeAnalysis } from '../../../../src/analyse/analyse.ts';
import { repeatingErrors } from '../../../../src/analyse/log-history/repeating-errors.ts';
import { watchedLogsOf } from '../../../../src/analyse/log-history/watched-logs.ts';
import { builtinTopology } from '../../../../src/config/topology/builtin.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { remoteCommand } from '../../../../src/model/text/shell-quote.ts';
import type { BlindSpotReason } from '../../../../src/observe/collect/blind-spots.ts';
import { shellOn } from '../../../../src/observe/collect/shell.ts';
import { listLogFiles } from '../../../../src/observe/files/finder.ts';
import { logFilesCollector } from '../../../../src/observe/files/log-files-collector.ts';
import { readFiles, searchFiles } from '../../../../src/observe/files/read-lines.ts';
import { collectorOn } from '../../../helpers/collector.ts';

const OWNERS = { units: ['nginx.service', 'shop.service'], proxies: ['nginx.service'], topologyPaths: [] };
const READ_OPTIONS = { units: [], lines: 100 };

/** `edit` changes the output of each command. All files belong to the account www-data. */
const fakeNode = (files: Readonly<Record<string, string>>, edit = (out: string) => out) => {
  const root = mkdtempSync(join(tmpdir(), 'logs'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const append = (path: string, text: string): void => {
    mkdirSync(dirname(root + path), { recursive: true });
    appendFileSync(root + path, text);
  };
  for (const [path, text] of Object.entries(files)) append(path, text);
  const runLine = async (line: string) => {
    const relocatedLine = line.replaceAll(/(?<= )\/(?:var\/log|etc|srv)\b/gu, `${root}$&`);
    const { stdout, stderr, status } = spawnSync('sh', ['-c', relocatedLine], {
      encoding: 'utf8',
      maxBuffer: 2 ** 24,
    });
    const out = stdout
      .replaceAll(new RegExp(`(?<=\\d{4} )${userInfo().username} `, 'gu'), 'www-data ')
      .replaceAll(root, '');
    return { ok: true, exitCode: status, stdout: edit(out), stderr, truncated: false };
  };
  const connection = {
    runLine,
    run: (argv: string[]) => runLine(remoteCommand(argv)),
    state: () => ({ state: 'up' }),
  };
  const blindSpots: BlindSpotReason[] = [];
  return {
    root,
    append,
    blindSpots,
    shell: shellOn(connection as never, {}, (found) => blindSpots.push(...found)),
  };
};

/** A line as nginx writes it, in UTC. */
const logLine = (agoS: number, text: string): string =>
  `${new Date(Date.now() - agoS * 1000).toISOString().slice(0, 19)}Z ${text}\n`;

test('finds only the log files that belong to a unit by name, configuration, logrotate rule, account or topology', async () => {
  const expected = {
    '/var/log/nginx/error.log': 'nginx.service',
    '/srv/site/visits.txt': 'nginx.service',
    '/srv/out/stdout.txt': 'shop.service',
    '/srv/option/visits.txt': 'shop.service',
    '/srv/rotated/a.log': 'shop.service',
    '/var/log/larkspur/app.log': 'shop.service',
    '/srv/given/a.log': 'nginx.service',
  };
  const others = [
    '/srv/site/index.html',
    '/srv/old/a.log',
    '/srv/secret.env',
    '/var/log/syslog',
    '/var/log/nginx/$(id) x.log',
  ];
  const { shell } = fakeNode({
    ...Object.fromEntries([...Object.keys(expected), ...others].map((path) => [path, 'x\n'])),
    '/etc/nginx/nginx.conf':
      'user www-data;\n\terror_log /srv/site/visits.txt;\n# error_log /srv/old/a.log;\n',
    '/etc/systemd/system/shop.service':
      'User=www-data\nExecStart=/bin/shop --user x --env /srv/secret.env --access-logfile /srv/option/visits.txt\n',
    '/etc/systemd/system/shop.service.d/log.conf': 'StandardOutput=append:/srv/out/stdout.txt\n',
    '/etc/logrotate.d/shop': '/srv/rotated/*.log {\n  postrotate\n    /srv/secret.env\n  endscript\n}\n',
  });
  const listing = await listLogFiles(shell, {
    ...OWNERS,
    topologyPaths: [{ unit: 'nginx.service', value: '/srv/given/*.log' }],
  });
  expect(Object.fromEntries(listing?.files.map(({ path, unit }) => [path, unit]) ?? [])).toEqual(expected);
});

test('assigns /var/log/nginx/shop.log to nginx, although the file is named after another unit', async () => {
  const { shell } = fakeNode({ '/var/log/nginx/shop.log': 'x\n' });
  const cache = { units: OWNERS.units.join(), servers: new Map([['nginx.service', { program: 'nginx' }]]) };
  expect((await listLogFiles(shell, OWNERS, cache))?.files).toMatchObject([{ unit: 'nginx.service' }]);
});

test('delivers each line exactly once across a rename, a truncation and a deletion', async () => {
  const path = '/var/log/shop.log';
  const { shell, root, append } = fakeNode({ [path]: 'one\n', '/var/log/nginx/access.log': 'private\n' });
  const cursor = {};
  const readNewLines = async () =>
    (await readFiles(shell, OWNERS, READ_OPTIONS, cursor)).entries.map(({ line }) => line.text).toSorted();
  expect(await readNewLines()).toEqual(['one']);
  append(path, 'before\n');
  renameSync(root + path, `${root + path}.1`);
  append(path, 'renamed\nhal');
  expect(await readNewLines()).toEqual(['before', 'renamed']);
  append(path, 'f\n');
  expect(await readNewLines()).toEqual(['half']);
  truncateSync(root + path);
  append(path, 'cut\n');
  expect(await readNewLines()).toEqual(['cut']);
  rmSync(root + path);
  expect(await readNewLines()).toEqual([]);
});

test('readFiles returns every line of an access log to a viewer, and none otherwise', async () => {
  const request = (status: number) => `203.0.113.9 - - "GET /cart?id=7 HTTP/1.1" ${status} 12`;
  const { shell } = fakeNode({
    '/var/log/nginx/access.log': `${[200, 502, 404].map(request).join('\n')}\nunknown format\n`,
  });
  const { entries } = await readFiles(shell, OWNERS, { ...READ_OPTIONS, isForViewer: true });
  expect(entries.map(({ line }) => line.text)).toEqual([...[200, 502, 404].map(request), 'unknown format']);
  const errors = await readFiles(shell, OWNERS, { ...READ_OPTIONS, isForViewer: true, priority: 3 });
  expect(errors.entries.map(({ line }) => line.text)).toEqual([request(502)]);
  expect((await readFiles(shell, OWNERS, READ_OPTIONS)).entries).toEqual([]);
});

test('a viewer gets the lines of a past time from far back in a file, and learns where the reading of a file begins', async () => {
  const startMs = Math.floor(Date.now() / 1000) * 1000 - 6_000_000;
  const lines = Array.from(
    { length: 5000 },
    (_, index) => `${new Date(startMs + index * 1000).toISOString()} line ${index}\n`,
  );
  const { shell } = fakeNode({ '/var/log/shop.log': lines.join('') });
  const past = await readFiles(shell, OWNERS, {
    ...READ_OPTIONS,
    isForViewer: true,
    untilMs: startMs + 2000,
  });
  expect([past.entries.map(({ line }) => line.text), past.cuts]).toEqual([
    ['line 0', 'line 1', 'line 2'],
    [],
  ]);
  const { entries, cuts } = await readFiles(shell, OWNERS, { ...READ_OPTIONS, isForViewer: true });
  expect(entries.at(-1)?.line.text).toBe('line 4999');
  expect(cuts).toEqual([{ path: '/var/log/shop.log', atUs: entries[0]?.atUs }]);
});

test('reads and searches only the end of a file of 5 GB, and searches access logs', async () => {
  const path = '/var/log/shop.log';
  const { shell, root, append } = fakeNode({
    [path]: 'needle at the start\n',
    '/var/log/nginx/access.log': 'GET /needle\n',
  });
  truncateSync(root + path, 5 * 1024 ** 3);
  append(path, `\n${'an ordinary line\n'.repeat(40_000)}a NEEDLE at the end\n`);
  const { entries } = await readFiles(shell, OWNERS, READ_OPTIONS);
  expect([entries.length, entries.at(-1)?.line.text]).toEqual([200, 'a NEEDLE at the end']);
  const found = await searchFiles(shell, OWNERS, 'needle', READ_OPTIONS);
  expect(found).toMatchObject({ isTruncated: true, hasFailed: false });
  expect(found.entries.map(({ line }) => line.text).toSorted()).toEqual([
    'GET /needle',
    'a NEEDLE at the end',
  ]);
  expect((await searchFiles(shell, OWNERS, '(', READ_OPTIONS)).hasFailed).toBe(true);
});

test('files that could not be listed do not count as read or searched', async () => {
  const lost = async () => ({ ok: false, failure: { kind: 'closed', detail: '', remedy: '' } });
  const shell = shellOn({ run: lost, runLine: lost, state: () => ({ state: 'up' }) } as never, {});
  expect((await searchFiles(shell, OWNERS, 'needle', READ_OPTIONS)).hasFailed).toBe(true);
  expect((await readFiles(shell, OWNERS, READ_OPTIONS)).unreadable).toHaveLength(1);
});

test('names a file that a search could not read', async () => {
  const { shell } = fakeNode({ '/var/log/shop.log': 'needle\n' }, (out) => out.replace('readable\0', ''));
  expect(await searchFiles(shell, OWNERS, 'needle', READ_OPTIONS)).toMatchObject({
    unreadable: '/var/log/shop.log',
  });
});

/** Runs the log file collector once, and returns the repeating errors. */
const collectErrors = async ({ shell }: ReturnType<typeof fakeNode>) => {
  const analysis = newNodeAnalysis();
  const snapshot = { atMs: Date.now(), monotonicMs: 3_600_000, units: [] };
  await collectorOn(
    logFilesCollector,
    {},
  )({ shell, snapshot, analysis, units: ['iam.service'], topology: builtinTopology() });
  return watchedLogsOf(analysis.logs).flatMap((log) => repeatingErrors(log, Date.now()));
};
/** Returns one log line per second, from `fromS` to `toS` seconds ago. */
const linesEverySecond = (fromS: number, toS: number, text: string): string =>
  Array.from({ length: fromS - toS }, (_, index) => logLine(fromS - index, text)).join('');
const ERROR = '[error] no socket, client: 198.51.100.7, request: "GET /pay?card=42 HTTP/1.1"';

test.each([
  ['a log that was empty', { '/var/log/iam.log': 30 }],
  ['a log with more errors than are read', { '/var/log/iam.log': 900 }],
])('finds the new error in %s, and masks the client address and query', async (_, files) => {
  const node = fakeNode({ '/var/log/iam.log': linesEverySecond(files['/var/log/iam.log'], 0, ERROR) });
  expect(await collectErrors(node)).toMatchObject([
    {
      unit: 'iam.service',
      isNew: true,
      text: '[error] no socket, client: <address>, request: "GET /pay?*** HTTP/1.1"',
    },
  ]);
});

test.each([
  ['an error just now', false, 1, ERROR],
  ['an error ten minutes ago', true, 600, ERROR],
  ['an ordinary line', true, 1, '[info] order sent'],
])(
  'log file polling may slow down unless the last line is a recent error (last line: %s, may slow down: %s)',
  async (_, maySlowDown, agoS, text) => {
    const state = logFilesCollector.newState?.() as never;
    const { shell } = fakeNode({ '/var/log/iam.log': logLine(agoS, text) });
    await collectorOn({ ...logFilesCollector, newState: () => state }, {})({ shell, units: ['iam.service'] });
    expect(logFilesCollector.maySlowDown?.(state, { cluster: undefined, analysis: newNodeAnalysis() })).toBe(
      maySlowDown,
    );
  },
);

test('finds a new error in an active file of no unit, but reads no record of the system and no old file', async () => {
  const paths = ['/var/log/relay/out.log', '/var/log/dpkg.log', '/var/log/syslog', '/var/log/old.log'];
  const node = fakeNode(Object.fromEntries(paths.map((path) => [path, linesEverySecond(30, 0, ERROR)])));
  utimesSync(`${node.root}/var/log/old.log`, new Date(), new Date(Date.now() - 1_000_000));
  expect(await collectErrors(node)).toMatchObject([{ unit: '/var/log/relay/out.log', isNew: true }]);
});

test('reads an error of CUPS, although its time looks like that of a request', async () => {
  const line = 'E [10/Jan/2027:02:37:37 +0000] [Job 14] cannot write to the print archive';
  const { shell } = fakeNode({ '/var/log/cups/error_log': `${line}\n` });
  const { entries } = await readFiles(shell, { ...OWNERS, daemons: ['cups.service'] }, READ_OPTIONS);
  expect(entries).toMatchObject([{ line: { text: line, priority: 3 } }]);
});

test('assigns the error log of CUPS to it, and leaves out its requests and the log of a reactive daemon', async () => {
  const paths = ['/var/log/cups/error_log', '/var/log/cups/access_log', '/var/log/waagent.log'];
  const { shell } = fakeNode(Object.fromEntries(paths.map((path) => [path, 'x\n'])));
  expect(
    await listLogFiles(shell, { ...OWNERS, daemons: ['cups.service', 'waagent.service'] }),
  ).toMatchObject({
    files: [{ path: '/var/log/cups/error_log', unit: 'cups.service' }],
    unowned: [],
  });
});

test('does not mark an error as new if the rotated file also contains it', async () => {
  const node = fakeNode({ '/var/log/iam.log.1': linesEverySecond(150, 30, ERROR) });
  node.append('/var/log/iam.log', linesEverySecond(30, 0, ERROR));
  expect(await collectErrors(node)).toMatchObject([{ isNew: false }]);
});

test('reports unreadable files as one blind spot with a remedy', async () => {
  const files = { '/var/log/iam/a.log': 'x\n', '/var/log/iam/a.log.1': 'x\n', '/var/log/iam/b.log': 'x\n' };
  const node = fakeNode(files, (out) =>
    out.replaceAll('readable\0', '').replaceAll(/ \S+ 644 /gu, ' adm 640 '),
  );
  await collectErrors(node);
  expect(node.blindSpots).toMatchObject([
    { subject: 'iam/a.log and other logs', remedy: expect.stringContaining('adm') },
  ]);
});

test('computes the request rate from log timestamps after a long gap between readings', async () => {
  const request = (agoS: number): string => `x - - ${logLine(agoS, '"GET /cart HTTP/1.1" 200 5')}`;
  const node = fakeNode({ '/var/log/iam/access.log': request(700) });
  utimesSync(`${node.root}/var/log/iam/access.log`, new Date(), new Date(Date.now() - 700_000));
  let gapMs = 600_000;
  const read = collectorOn(
    logFilesCollector,
    {},
    {
      shell: node.shell,
      units: ['iam.service'],
      clock: { ...systemClock, monotonic: () => systemClock.monotonic() - gapMs },
    },
  );
  await read();
  gapMs = 0;
  node.append(
    '/var/log/iam/access.log',
    Array.from({ length: 600 }, (_, index) => request(600 - index)).join(''),
  );
  expect((await read())?.[0]?.perSecond).toBeLessThan(2);
});

test('reports an access log of an unknown format, but not a malformed request in a known one', async () => {
  const line = (rest: string): string => `203.0.113.9 [05/Jan/2026:11:00:07 +0100] ${rest}\n`;
  const node = fakeNode({
    '/var/log/iam/odd-access.log': line('GET /cart 502 157').repeat(3),
    '/var/log/iam/access.log': line('"GET / HTTP/1.1" 200 5') + line('"" 400 0'),
  });
  await collectErrors(node);
  expect(node.blindSpots).toMatchObject([{ subject: 'the requests in /var/log/iam/odd-access.log' }]);
});

test('reports an access log that belongs to no service', async () => {
  const node = fakeNode({ '/var/log/other/access.log': 'x\n', '/var/log/other/error.log': 'x\n' });
  await collectErrors(node);
  expect(node.blindSpots).toMatchObject([{ subject: '/var/log/other/access.log' }]);
});
