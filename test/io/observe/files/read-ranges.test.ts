/**
 * Runs the awk script that summarizes access logs on a node, on real files under mawk, gawk and busybox. Only counts
 * and error lines may leave the node.
 */

import { appendFileSync, statSync, truncateSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { addRequests, newRequestHistory, trafficOf } from '../../../../src/analyse/request-history.ts';
import { type LogFile, RANGE_BYTES, rangesToRead } from '../../../../src/observe/files/follow.ts';
import { configuredFormats } from '../../../../src/observe/files/log-formats.ts';
import { parseRanges } from '../../../../src/observe/files/read-ranges.ts';
import {
  CONSOLE_ADDRESS,
  countScriptOutput,
  readLog,
  temporaryLogFile,
} from '../../../helpers/count-requests.ts';

const combinedLine = (target: string, status: number, rest = '"-" "Mozilla/5.0"'): string =>
  `203.0.113.9 - - [05/Jan/2026:11:00:07 +0100] "GET ${target} HTTP/1.1" ${status} 512 ${rest}\n`;
const haproxyLine = (client: string, timers: string, status: number, target: string): string =>
  `1767607207.123456 web1 haproxy[7]: ${client}:4711 [05/Jan/2026:05:00:07.120] www~ web/web1 ${timers} ${status} 512 - - ---- 1/1/0/0/0 0/0 "GET ${target} HTTP/2.0"\n`;

describe('access log format detection', () => {
  it.each([
    ['combined', combinedLine('/checkout?cart=7', 502), '/checkout', '502'],
    [
      'a client whose address begins like a Unix time',
      combinedLine('/', 200).replace('203.0.113', '198.51.100'),
      '/',
      'ok',
    ],
    ['common', combinedLine('/', 200, '').replace(' \n', '\n'), '/', 'ok'],
    ['combined with a time', combinedLine('/search', 200, '"-" "curl" rt=7.5'), '/search', 'slow'],
    ['HAProxy', haproxyLine('203.0.113.9', '0/0/1/2/3', 503, 'https://shop.example/cart'), '/cart', '503'],
    ['HAProxy, slow', haproxyLine('203.0.113.9', '0/0/1/9000/9001', 200, '/cart'), '/cart', 'slow'],
    ['HAProxy, aborted', haproxyLine('203.0.113.9', '0/0/1/-1/9001', -1, '/cart'), '/cart', 'abandoned'],
    [
      'Caddy',
      '{"level":"error","ts":1767607207.5,"logger":"http.log.access","request":{"remote_ip":"203.0.113.9","uri":"/pay?x=1"},"duration":0.1,"status":502}\n',
      '/pay',
      '502',
    ],
    [
      'Traefik',
      '{"DownstreamStatus":404,"RequestPath":"/api/v1/orders/81","time":"2026-01-05T10:00:07Z"}\n',
      '/api/v1/orders/*',
      '404',
    ],
    [
      'key=value pairs',
      'time=2026-01-05T11:00:07+01:00 agent="x status=200 " request="GET /cart?mail=a HTTP/1.1" status=502\n',
      '/cart',
      '502',
    ],
    [
      'JSON with the keys of a query',
      '{"time":1767607207123,"req":{"url":"/cart","query":{"status":"500"}},"res":{"statusCode":200}}\n',
      '/cart',
      'ok',
    ],
    [
      'uWSGI with its memory report',
      '{rss usage: 10MB} [pid: 9|app: 0|req: 2/5] 203.0.113.9 () {24 vars in 329 bytes} [Mon Jan  5 05:00:07 2026] GET /cart => generated 26 bytes in 0 msecs (HTTP/1.1 500) 2 headers in 84 bytes (1 switches on core 0)\n',
      '/cart',
      '500',
    ],
    [
      'Envoy',
      '{"start_time":"2026-01-05T10:00:07.1Z","path":"/cart?mail=a","response_code":503}\n',
      '/cart',
      '503',
    ],
    [
      'JSON with a duration of an unknown unit',
      '{"ts":1767607207123,"path":"/cart","status":200,"duration":41.27}\n',
      '/cart',
      'ok',
    ],
    [
      'combined with a number of an unknown meaning',
      combinedLine('/cart', 200, '"-" "curl" 9.004'),
      '/cart',
      'ok',
    ],
    [
      'combined, with a request in the user agent',
      combinedLine('/cart', 200, String.raw`"-" "\" \"GET /a HTTP/1.1\" 500 1"`),
      '/cart',
      'ok',
    ],
  ])(
    'the path, outcome and time of a request are parsed without a configured log format (%s)',
    (_, line, path, outcome) => {
      const content = readLog(line.repeat(2), { isDated: true });
      expect(content).toMatchObject({ requests: [{ path, outcome, count: 2 }], text: [] });
      expect(content?.requests[0]?.loggedMs).toBe(Date.parse('2026-01-05T10:00:07.500Z'));
    },
  );

  it("a combined log line whose request text imitates HAProxy's format is counted with its real status, 400", () => {
    const line = combinedLine('/cart', 400).replace('HTTP/1.1', '0/0/0/0/0 503 x');
    expect(readLog(line)).toMatchObject({ requests: [{ outcome: '400' }], text: [] });
  });

  it('a log line with the size instead of the status after the request is counted as an unknown format', () => {
    const line = '203.0.113.9 [05/Jan/2026:11:00:07 +0100] 502 "GET /cart HTTP/1.1" 157 "-"\n';
    expect(readLog(line, { hidesText: true })).toMatchObject({ requests: [], text: [], unknown: 1 });
  });

  it('an error line that quotes a request is returned as text, and is not counted as a request', () => {
    const error =
      '[error] 7#7: *1 connect() failed, request: "GET /cart HTTP/1.1", upstream: "http://app/cart"';
    expect(readLog(`${error}\n`)).toMatchObject({ requests: [], text: [error] });
  });
});

describe('a configured access log format', () => {
  const AGENT = 'Mozilla/5.0 (X11; 200 0.001) x';
  it.each([
    ['nginx', '$request $status $request_time', 'GET /cart HTTP/1.1 500 9.004', 9004],
    ['nginx', '$uri $http_user_agent $status $request_time', `/cart ${AGENT} 500 9.004`, 9004],
    [
      'nginx',
      '$host$request_uri|$status|$upstream_response_time',
      'shop.example/cart?a|500|9.004, 0.001',
      9004,
    ],
    [
      'nginx',
      '$upstream_addr $upstream_status $status $uri',
      '10.0.0.1:80, 10.0.0.2:80 502, 200 500 /cart',
      undefined,
    ],
    ['nginx', '"$request" $body_bytes_sent $status $request_id', '"GET /cart HTTP/1.1" 200 500 ', undefined],
    [
      'nginx',
      '{"agent":"$http_user_agent","s":$status,"u":"$uri"}',
      String.raw`{"agent":"\",\"s\":200\\","s":500,"u":"/cart"}`,
      undefined,
    ],
    ['apache', String.raw`%s\t%>s\t%U%q\t%Dus`, '200\t500\t/cart?a\t9004000us', 9004],
    [
      'apache',
      '%{%d %b %Y %T}t %T/%{ms}T %>s %r',
      '05 Jan 2026 10:00:07 9/9004 500 GET /cart HTTP/1.1',
      9004,
    ],
    ['haproxy', '%ci:%cp %ST %hr %hs %Ta %{+Q}r', '2001:db8::1:4711 500 9004 "GET /cart HTTP/1.1"', 9004],
    [
      'haproxy',
      '%ci:%cp %ST %hr %hs %Ta %{+Q}r',
      `192.0.2.7:4711 500 {${AGENT}} 9004 "GET /cart HTTP/1.1"`,
      9004,
    ],
  ] as const)(
    'a configured access log format is used to parse the status and duration of a request (%s: %s)',
    (syntax, format, line, meanMs) => {
      const content = readLog(`${line}\n`, { formats: configuredFormats(syntax, format) });
      expect(content?.requests).toMatchObject([{ path: '/cart', outcome: '500', meanMs }]);
    },
  );

  it.each([
    ['a WebSocket', '101 60.002'],
    ['a client that left at once', '499 0.050'],
  ])(
    'a request logged with status 101 or a quick 499 counts neither as a success nor as a failure (%s)',
    (_, line) => {
      const formats = configuredFormats('nginx', '$uri $status $request_time');
      expect(readLog(`/chat ${line}\n`, { formats })).toMatchObject({
        requests: [],
        understood: 1,
        unknown: 0,
      });
    },
  );
});

it('counts a JSON error line with request fields as a request, and also returns its text', () => {
  const error = '{"level":"error","path":"/export","status":500,"msg":"the disk is full"}';
  expect(readLog(`${error}\n`)).toMatchObject({ requests: [{ outcome: '500' }], text: [error] });
});

it('does not output request lines of an unknown format, whatever the file name', () => {
  const lines = [
    '203.0.113.9 | 502 | GET /cart?mail=ada@example.org',
    '{"level":"info","request":{"remote_ip":"203.0.113.9","uri":"/cart?mail=ada@example.org"},"status":0}',
    '203.0.113.9 GET /login?error=1&mail=ada@example.org 200',
    'Started GET "/cart?mail=ada@example.org" for 203.0.113.9',
    'http 2026-01-05T10:00:07Z 203.0.113.9:4711 200 "GET http://shop.example/?mail=ada@example.org HTTP/1.1"',
  ];
  const text = `${lines.join('\n')}\n`;
  expect(countScriptOutput([{ source: temporaryLogFile(text), from: 0, bytes: text.length }])).not.toMatch(
    /203\.0|ada/u,
  );
  expect(readLog(text)).toMatchObject({ requests: [], unknown: 3 });
});

it('leaves out the requests of the console and of other monitors', () => {
  const lines = [
    combinedLine('/', 502, '"-" "plasmatop/1.0"'),
    combinedLine('/healthz', 200, '"-" "kube-probe/1.31"'),
    combinedLine('/health.php', 200, '"-" "-"'),
    combinedLine('/live', 200),
    haproxyLine(CONSOLE_ADDRESS, '0/0/1/2/3', 200, '/'),
    haproxyLine('127.0.0.1', '0/0/0/0/0', 200, '/haproxy?stats;csv').replace('web/web1', 'stats/<STATS>'),
    combinedLine('/health-insurance', 200),
  ];
  expect(
    readLog(lines.join(''))
      ?.requests.map(({ path }) => path)
      .toSorted(),
  ).toEqual(['/health-insurance', '/live']);
});

it('does not output client addresses, query strings or ids', () => {
  const lines = [
    combinedLine('/reset/a81f3c?token=hush', 500),
    combinedLine('/users/ada@example.org', 200),
    combinedLine('/9f3e21c4', 200),
    '203.0.113.9 - - [05/Jan/2026:10:00:07 +0100] "not a request?token=hush" 400 157 "-" "-"\n',
  ].join('');
  const ranges = [{ source: temporaryLogFile(lines), from: 0, bytes: lines.length }];
  const output = countScriptOutput(ranges);
  expect(output).not.toMatch(/203\.0|hush|a81f3c|ada|9f3e/u);
  expect(
    parseRanges(output, ranges)[0]
      ?.requests.map(({ path }) => path)
      .toSorted(),
  ).toEqual(['/*', '/reset/*', '/users/*']);
});

it('counts lines of an unknown format without returning them when hidesText is set', () => {
  expect(readLog('203.0.113.9|/cart|500\n', { hidesText: true, hasOnlyRequests: true })).toMatchObject({
    text: [],
    unknown: 1,
  });
});

it('reads only complete lines', () => {
  const line = combinedLine('/cart', 200);
  expect(readLog(line.slice(9) + line + line.slice(0, 80), { isMidLine: true })).toMatchObject({
    bytes: 2 * line.length - 9,
    requests: [{ count: 1 }],
  });
});

it('continues after binary data and after a deleted file', () => {
  const junk = Buffer.from(Array.from({ length: 100_000 }, (_, index) => (index * 131) % 256));
  const source = temporaryLogFile(
    Buffer.concat([junk, Buffer.from(`\nplasmatop:range\n${combinedLine('/cart', 500)}`)]),
  );
  const range = { source, from: 0, bytes: statSync(source).size };
  const ranges = [{ ...range, source: `${source}.gone` }, range];
  expect(parseRanges(countScriptOutput(ranges, ['mawk']), ranges)).toMatchObject([
    { bytes: 0, requests: [] },
    { bytes: range.bytes, requests: [{ path: '/cart', outcome: '500' }] },
  ]);
});

it('reads a bounded part of a log of 5 GB, with a bounded number of paths', () => {
  const path = temporaryLogFile('');
  truncateSync(path, 5 * 1024 ** 3);
  const name = (index: number): string =>
    index.toString(26).replaceAll(/\d/gu, (digit) => 'qrstuvwxyz'[Number(digit)] ?? '');
  appendFileSync(
    path,
    Array.from({ length: 25_000 }, (_, index) => combinedLine(`/page${name(index)}`, 200)).join(''),
  );
  const file = { id: '1:1', path, bytes: statSync(path).size, isReadable: true } as LogFile;
  const ranges = rangesToRead([file], undefined);
  const output = countScriptOutput(ranges, ['mawk']);
  expect(ranges.reduce((sum, { bytes }) => sum + bytes, 0)).toBeLessThan(2 * RANGE_BYTES);
  expect(output.length).toBeLessThan(20_000);
  const requestCount = parseRanges(output, ranges)
    .at(-1)
    ?.requests.reduce((sum, { count }) => sum + count, 0);
  expect(requestCount).toBeGreaterThan(5000);
});

it('computes the request rate, error share and p95 of each path, and hides the name of a path that never succeeded', () => {
  const request = (ms: number, status: number, path: string) =>
    haproxyLine('203.0.113.9', `0/0/0/${ms}/${ms}`, status, path);
  const lines = [
    ...Array.from({ length: 100 }, (_, index) => request(4 * (index + 1), 200, '/cart')),
    ...[200, 200, 200, 500].map((status) => request(7, status, '/pay')),
    request(1, 404, '/made-up'),
  ];
  const history = newRequestHistory();
  addRequests(history, 60_000, readLog(lines.join(''))?.requests ?? []);
  expect(trafficOf(history, 60_000).paths?.toSorted((a, b) => b.perSecond - a.perSecond)).toEqual([
    { path: '/cart', perSecond: 20, errorShare: 0, rejectedShare: 0, p95Ms: 380 },
    { path: '/pay', perSecond: 0.8, errorShare: 0.25, rejectedShare: 0, p95Ms: 7 },
    { path: '', perSecond: 0.2, errorShare: 0, rejectedShare: 1, p95Ms: 1 },
  ]);
});
