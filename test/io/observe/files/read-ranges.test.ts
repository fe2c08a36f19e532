/** Runs the script that counts requests on real files, with the machine's shell and awk. */

import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { remoteCommand } from '../../../../src/model/text/shell-quote.ts';
import { RANGE_BYTES, rangesToRead } from '../../../../src/observe/files/follow.ts';
import {
  loggedMsOf,
  parseRanges,
  type Range,
  readCommand,
} from '../../../../src/observe/files/read-ranges.ts';

const CONSOLE = '192.0.2.1';

const fileWith = (content: string | Buffer): string => {
  const folder = mkdtempSync(join(tmpdir(), 'plasmatop-log-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'web.log'), content);
  return join(folder, 'web.log');
};

const outputOf = (ranges: readonly Range[]): string =>
  execFileSync('sh', ['-c', remoteCommand(readCommand(ranges))], {
    encoding: 'utf8',
    stdio: 'pipe',
    env: { PATH: process.env.PATH, SSH_CLIENT: `${CONSOLE} 50000 22` },
  });

const read = (content: string | Buffer, range: Partial<Range> = {}) =>
  parseRanges(
    outputOf([{ source: fileWith(content), from: 0, bytes: Buffer.byteLength(content), ...range }]),
  )[0];

const combined = (target: string, status: number, rest = '"-" "Mozilla/5.0"'): string =>
  `203.0.113.9 - - [05/Jan/2026:11:00:07 +0100] "GET ${target} HTTP/1.1" ${status} 512 ${rest}\n`;
const haproxy = (client: string, timers: string, status: number, target: string): string =>
  `1767607207.123456 web1 haproxy[7]: ${client}:4711 [05/Jan/2026:10:00:07.120] www~ web/web1 ${timers} ${status} 512 - - ---- 1/1/0/0/0 0/0 "GET ${target} HTTP/2.0"\n`;

describe('the formats of access logs', () => {
  it.each([
    ['combined', combined('/checkout?cart=7', 502), '/checkout', '502'],
    [
      'a client whose address begins like a Unix time',
      combined('/', 200).replace('203.0.113', '198.51.100'),
      '/',
      'ok',
    ],
    ['common', combined('/', 200, '').replace(' \n', '\n'), '/', 'ok'],
    ['combined with a time', combined('/search', 200, '"-" "curl" rt=7.5'), '/search', 'slow'],
    ['HAProxy', haproxy('203.0.113.9', '0/0/1/2/3', 503, 'https://shop.example/cart'), '/cart', '503'],
    ['HAProxy, slow', haproxy('203.0.113.9', '0/0/1/9000/9001', 200, '/cart'), '/cart', 'slow'],
    ['HAProxy, aborted', haproxy('203.0.113.9', '0/0/1/-1/9001', -1, '/cart'), '/cart', '499'],
    [
      'Caddy',
      '{"level":"error","ts":1767607207.5,"request":{"remote_ip":"203.0.113.9","uri":"/pay?x=1"},"duration":0.1,"status":502}\n',
      '/pay',
      '502',
    ],
    [
      'Traefik',
      '{"DownstreamStatus":404,"RequestPath":"/api/v1/orders/81","time":"2026-01-05T10:00:07Z"}\n',
      '/api/v1/orders/*',
      '404',
    ],
  ])('include %s', (_, line, path, outcome) => {
    const content = read(line.repeat(2), { isDated: true });
    expect(content).toMatchObject({ requests: [{ path, outcome, count: 2 }], text: [] });
    // Each of these lines has its own zone, or none is needed.
    expect(loggedMsOf(content?.requests[0]?.time ?? '', '-0500')).toBe(
      Date.parse('2026-01-05T10:00:07.500Z'),
    );
  });

  it("do not include the text of a malformed request that resembles HAProxy's format", () => {
    const line = combined('/cart', 400).replace('HTTP/1.1', '0/0/0/0/0 503 x');
    expect(read(line)).toMatchObject({ requests: [], text: [] });
  });

  it('do not include a format in which the size follows the request', () => {
    const line = '203.0.113.9 [05/Jan/2026:11:00:07 +0100] 502 "GET /cart HTTP/1.1" 157 "-"\n';
    expect(read(line, { hidesText: true })).toMatchObject({ requests: [], text: [], textCount: 1 });
  });

  it('do not include an error that quotes a request', () => {
    const error =
      '[error] 7#7: *1 connect() failed, request: "GET /cart HTTP/1.1", upstream: "http://app/cart"';
    expect(read(`${error}\n`)).toMatchObject({ requests: [], text: [error] });
  });
});

it('leaves out the requests of the console and of other monitors', () => {
  const lines = [
    combined('/', 502, '"-" "plasmatop/1.0"'),
    combined('/healthz', 200),
    combined('/health.php', 200),
    haproxy(CONSOLE, '0/0/1/2/3', 200, '/'),
    haproxy('127.0.0.1', '0/0/0/0/0', 200, '/haproxy?stats;csv').replace('web/web1', 'stats/<STATS>'),
    combined('/health-insurance', 200),
  ];
  expect(read(lines.join(''))?.requests).toMatchObject([{ path: '/health-insurance', count: 1 }]);
});

it('keeps client addresses, query strings and ids on the node', () => {
  const lines = [
    combined('/reset/a81f3c?token=hush', 500),
    combined('/users/ada@example.org', 200),
    combined('/9f3e21c4', 200),
    '203.0.113.9 - - [05/Jan/2026:10:00:07 +0100] "not a request?token=hush" 400 157 "-" "-"\n',
  ].join('');
  const output = outputOf([{ source: fileWith(lines), from: 0, bytes: lines.length }]);
  expect(output).not.toMatch(/203\.0|hush|a81f3c|ada|9f3e/u);
  expect(
    parseRanges(output)[0]
      ?.requests.map(({ path }) => path)
      .toSorted(),
  ).toEqual(['/*', '/reset/*', '/users/*']);
});

it('counts the lines of an unknown format without passing them on, if asked to', () => {
  expect(read('203.0.113.9|/cart|500\n', { hidesText: true })).toMatchObject({ text: [], textCount: 1 });
});

it('reads only complete lines', () => {
  const line = combined('/cart', 200);
  expect(read(line.slice(9) + line + line.slice(0, 80), { isMidLine: true })).toMatchObject({
    bytes: 2 * line.length - 9,
    requests: [{ count: 1 }],
  });
});

it('reads on after binary data, and after a file that has been deleted', () => {
  const junk = Buffer.from(Array.from({ length: 100_000 }, (_, at) => (at * 131) % 256));
  const source = fileWith(Buffer.concat([junk, Buffer.from(`\nplasmatop:range\n${combined('/cart', 500)}`)]));
  const range = { source, from: 0, bytes: statSync(source).size };
  expect(parseRanges(outputOf([{ ...range, source: `${source}.gone` }, range]))).toMatchObject([
    { bytes: 0, requests: [] },
    { bytes: range.bytes, requests: [{ path: '/cart', outcome: '500' }] },
  ]);
});

it('reads a bounded part of a log of 5 GB, with a bounded number of paths', () => {
  const path = fileWith('');
  truncateSync(path, 5 * 1024 ** 3);
  const name = (at: number): string =>
    at.toString(26).replaceAll(/\d/gu, (digit) => 'qrstuvwxyz'[Number(digit)] ?? '');
  appendFileSync(path, Array.from({ length: 25_000 }, (_, at) => combined(`/page${name(at)}`, 200)).join(''));
  const file = {
    id: '1:1',
    path,
    unit: 'web.service',
    bytes: statSync(path).size,
    writtenMs: 0,
    zone: '+0000',
    isReadable: true,
  };
  const ranges = rangesToRead([file], undefined);
  const output = outputOf(ranges);
  expect(ranges.reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThan(2 * RANGE_BYTES);
  expect(output.length).toBeLessThan(20_000);
  const counted = parseRanges(output)
    .at(-1)
    ?.requests.reduce((sum, { count }) => sum + count, 0);
  expect(counted).toBeGreaterThan(5000);
});
