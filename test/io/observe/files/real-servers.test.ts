/** Classifies what real servers have logged for known requests. test/fixtures/access-logs/README.md has the source. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { configuredFormats, knownServer } from '../../../../src/observe/files/log-formats.ts';
import type { RangeContent } from '../../../../src/observe/files/read-ranges.ts';
import { fileWith, readRanges } from '../../../helpers/count-requests.ts';

type Recording = {
  readonly server: string;
  readonly format?: string;
  readonly cases: readonly { readonly case: string; readonly lines: readonly string[] }[];
};

const FOLDER = join(import.meta.dirname, '../../../fixtures/access-logs');

/** The right outcome of each case. `none`: no request is counted, as for a WebSocket or if the server logs no line. */
const TRUE_OUTCOMES = {
  success: 'ok',
  error: '500',
  timeout: '504',
  abandoned: 'abandoned',
  slow: 'slow',
  cut: 'cut',
  socket: 'none',
  stream: 'ok',
  hints: '500',
  'abandoned-http2': 'abandoned',
  'abandoned-abortonclose': 'abandoned',
  noserver: '503',
};

/** The server logs 200, and only the duration differs from that of a success. */
const TIMED = { cut: 'ok', stream: 'slow' };
const UNTIMED = { cut: 'ok', slow: 'ok' };
const ONLY_ERRORS = Object.fromEntries(Object.keys(TRUE_OUTCOMES).map((name) => [name, 'none']));
const HAPROXY = { abandoned: 'slow', 'abandoned-abortonclose': 'slow' };
const CADDY_2_11 = { cut: 'unknown', stream: 'unknown' };

/** Where a log says less than what the client saw. A server that does not notice a client leaving logs its late answer. */
const LOGGED: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'apache2-2.4.72': { ...UNTIMED, timeout: '502', abandoned: 'ok' },
  'apache2-2.4.72-timed': { ...TIMED, timeout: '502', abandoned: 'slow' },
  'caddy-2.11.2': CADDY_2_11,
  'caddy-2.11.2-console': CADDY_2_11,
  'caddy-2.11.2-errors-only': ONLY_ERRORS,
  'caddy-2.6.2': TIMED,
  'caddy-2.6.2-console': TIMED,
  'caddy-2.6.2-errors-only': ONLY_ERRORS,
  'gunicorn-20.1.0': { ...UNTIMED, timeout: 'none', abandoned: 'none' },
  'gunicorn-26.2.0': { ...UNTIMED, timeout: '500', abandoned: 'ok' },
  'haproxy-2.6.12': HAPROXY,
  'haproxy-2.6.12-clf': HAPROXY,
  'lighttpd-1.4.69': { ...UNTIMED, abandoned: 'ok' },
  'nginx-1.22.1': { ...UNTIMED, hints: 'unknown' },
  'nginx-1.22.1-json': { ...TIMED, hints: 'unknown' },
  'nginx-1.22.1-timed': { ...TIMED, hints: 'unknown' },
  'traefik-3.7.1': TIMED,
  'traefik-3.7.1-json': TIMED,
  'uwsgi-2.0.21': { timeout: 'none', abandoned: 'slow' },
  // This Varnish turns Early Hints into a 503 for the client, too.
  'varnishncsa-7.1.1': { ...UNTIMED, timeout: '503', abandoned: 'ok', socket: 'unknown', hints: '503' },
};

const outcomeOf = ({ requests, unknown }: RangeContent): string =>
  requests.flatMap(({ outcome, count }) => Array(count).fill(outcome)).join() ||
  (unknown > 0 ? 'unknown' : 'none');

const names = readdirSync(FOLDER).flatMap((file) =>
  file.endsWith('.yaml') ? file.slice(0, -'.yaml'.length) : [],
);

it.each(names)('classifies the requests of %s', (name) => {
  const { server, format, cases } = parse(readFileSync(join(FOLDER, `${name}.yaml`), 'utf8')) as Recording;
  const syntax = knownServer([server])?.syntax;
  const formats = syntax && configuredFormats(syntax, format ?? '');
  const ranges = cases.map(({ lines }) => {
    const text = lines.map((line) => `${line}\n`).join('');
    return { source: fileWith(text), from: 0, bytes: Buffer.byteLength(text), formats, isDated: true };
  });
  const contents = readRanges(ranges);
  const found = Object.fromEntries(
    cases.map((one, at) => [one.case, contents[at] && outcomeOf(contents[at])]),
  );
  expect({ ...TRUE_OUTCOMES, ...LOGGED[name] }).toMatchObject(found);
  for (const [at, { case: path }] of cases.entries())
    for (const request of contents[at]?.requests ?? []) {
      expect(request.path).toBe(`/${path}`);
      expect(request.loggedMs).toBeGreaterThan(0);
      if (path === 'slow') expect(Math.round((request.meanMs ?? 6000) / 100)).toBe(60);
    }
});
