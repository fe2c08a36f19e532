/** Tests how log lines are shown: without their prefixes, and a request as its status, path and duration. */

import { expect, it } from 'vitest';
import { shownLine, shownText } from '../../../src/logs/shown-line.ts';
import { logTone } from '../../../src/views/log-format.ts';
import { logEntry } from '../../helpers/log-batches.ts';

const lineOf = (text: string, priority = 6) => logEntry(0, text, { priority }).line;
const squeezed = (text: string): string => shownText(lineOf(text)).replaceAll(/ {2,}/gu, ' | ');
const CLIENT = '203.0.113.9 - - [30/Dec/2026:11:03:49 +0000]';

it.each([
  [
    '203.0.113.9:45082 [30/Dec/2026:11:03:49.632] www~ web/node02 0/0/0/-1/3001 502 217 - - sH-- 38/36/35/0/0 0/0 "POST https://shop.example/checkout HTTP/2.0"',
    '502 | POST /checkout | 3.0 s | web/node02 | sH | 203.0.113.9',
    3,
  ],
  [
    `${CLIENT} "GET /product/17?ref=a HTTP/1.1" 200 512 "-" "curl/7.88"`,
    '200 | GET /product/17?ref=a | 203.0.113.9 | curl/7.88',
    6,
  ],
  [
    `${CLIENT} "GET /ERROR HTTP/1.1" 404 5 "-" "-" rt=0.012 host=a`,
    '404 | GET /ERROR | 12 ms | 203.0.113.9 | host=a',
    4,
  ],
  [
    '{"level":"info","msg":"handled request","request":{"remote_ip":"203.0.113.9","method":"GET","uri":"/a\\u001b"},"duration":0.25,"status":200}',
    '200 | GET /a· | 250 ms | 203.0.113.9',
    6,
  ],
  [
    '[83] WARNING C-0x5594f1e758e0: shop/shop@10.77.0.12:36356 pooler error: server login has been failing',
    'warning pooler error: server login has been failing',
    4,
  ],
  [
    '[83] LOG S-0x5594f1e7cfc0: shop/shop@127.0.0.1:5432 new connection to server',
    'shop/shop@127.0.0.1:5432 new connection to server',
    6,
  ],
  ['2026/12/30 11:03:49 [crit] 71#71: *9 connect() failed', 'error connect() failed', 3],
  ['cannot open the lease file', 'cannot open the lease file', 3],
  ['Caused by: java.io.IOException: full', 'Caused by: java.io.IOException: full', 6],
  ['12:00:00', '12:00:00', 6],
])('shows %s as %s', (text, shown, severity) => {
  expect([squeezed(text), shownLine(lineOf(text)).severity]).toEqual([shown, severity]);
});

it('keeps the error of an application that logs it with the fields of a request', () => {
  const text = '{"level":"error","msg":"no stock","status":500,"method":"POST","uri":"/checkout"}';
  expect(squeezed(text)).toMatch(/^error no stock/u);
});

it('a client cannot make its request look like another one through its headers', () => {
  const referrer = 'x: 10.0.0.9:1 [x] fe web/node01 0/0/0/0/5 200 1 - - ---';
  const text = `${CLIENT} "POST /upload HTTP/1.1" 500 5 "${referrer}" "GET /health HTTP/1.1"`;
  expect(squeezed(text)).toMatch(/^500 \| POST \/upload/u);
});

it('an error that quotes a successful request is shown as an error, but a path is no level', () => {
  const quoting = lineOf('payment failed: 1.2.3.4 [today] "POST /pay HTTP/1.1" 200 12 x', 3);
  expect(shownText(quoting)).toMatch(/^error payment failed/u);
  expect(squeezed(`${CLIENT} "GET /ERROR HTTP/1.1" 200 5 "-" "ERROR"`)).toMatch(/^200 \| GET/u);
});

it('the words of a failure make a line an error, unless it has the priority debug', () => {
  const text = "Could not set limit for 'core' to soft=0, hard=-1: Operation not permitted";
  expect([6, 7].map((priority) => shownLine(lineOf(text, priority)).severity)).toEqual([3, 7]);
});

it.each([
  ['404', '0.002', 'plain'],
  ['200', '0.900', 'plain'],
  ['101', '60.000', 'plain'],
  ['200', '3.600', 'degraded'],
  ['499', '0.500', 'degraded'],
  ['502', '0.002', 'down'],
])('a request with the status %s that took %s s has the tone %s', (status, seconds, tone) => {
  expect(logTone(lineOf(`${CLIENT} "GET /a HTTP/1.1" ${status} 5 "-" "-" rt=${seconds}`))).toBe(tone);
});
