/**
 * Tests the classification of access log lines that real servers wrote for known requests.
 * test/fixtures/access-logs/README.md describes how they were recorded.
 */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { configuredFormats, knownServer } from '../../../../src/observe/files/log-formats.ts';
import type { RangeContent } from '../../../../src/observe/files/read-ranges.ts';
import { readRanges, temporaryLogFile } from '../../../helpers/count-requests.ts';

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

/** Deviations of formats with a duration: a truncated response looks successful, and a stream looks slow. */
const WITH_DURATION = { cut: 'ok', stream: 'slow' };
/** Deviations of formats without a duration: truncated and slow responses look successful. */
const WITHOUT_DURATION = { cut: 'ok', slow: 'ok' };
const ONLY_ERRORS = Object.fromEntries(Object.keys(TRUE_OUTCOMES).map((name) => [name, 'none']));
const HAPROXY = { abandoned: 'slow', 'abandoned-abortonclose': 'slow' };
const CADDY_2_11 = { cut: 'unknown', stream: 'unknown' };

/** For each fixture, the cases in which the log cannot show the true outcome, and what it shows instead. */
const KNOWN_DEVIATIONS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'apache2-2.4.72': { ...WITHOUT_DURATION, timeout: '502', abandoned: 'ok' },
  'apache2-2.4.72-timed': { ...WITH_DURATION, timeout: '502', abandoned: 'slow' },
  'caddy-2.11.2': CADDY_2_11,
  'caddy-2.11.2-console': CADDY_2_11,
  'caddy-2.11.2-errors-only': ONLY_ERRORS,
  'caddy-2.6.2': WITH_DURATION,
  'caddy-2.6.2-console': WITH_DURATION,
  'caddy-2.6.2-errors-only': ONLY_ERRORS,
  'gunicorn-20.1.0': { ...WITHOUT_DURATION, timeout: 'none', abandoned: 'none' },
  'gunicorn-26.2.0': { ...WITHOUT_DURATION, timeout: '500', abandoned: 'ok' },
  'haproxy-2.6.12': HAPROXY,
  'haproxy-2.6.12-clf': HAPROXY,
  'lighttpd-1.4.69': { ...WITHOUT_DURATION, abandoned: 'ok' },
  'nginx-1.22.1': { ...WITHOUT_DURATION, hints: 'unknown' },
  'nginx-1.22.1-json': { ...WITH_DURATION, hints: 'unknown' },
  'nginx-1.22.1-timed': { ...WITH_DURATION, hints: 'unknown' },
  'traefik-3.7.1': WITH_DURATION,
  'traefik-3.7.1-json': WITH_DURATION,
  'uwsgi-2.0.21': { timeout: 'none', abandoned: 'slow' },
  // This Varnish turns Early Hints into a 503 for the client, too.
  'varnishncsa-7.1.1': {
    ...WITHOUT_DURATION,
    timeout: '503',
    abandoned: 'ok',
    socket: 'unknown',
    hints: '503',
  },
};

const outcomeOf = ({ requests, unknown }: RangeContent): string =>
  requests.flatMap(({ outcome, count }) => Array(count).fill(outcome)).join() ||
  (unknown > 0 ? 'unknown' : 'none');

const fixtureNames = readdirSync(FOLDER).flatMap((file) =>
  file.endsWith('.yaml') ? file.slice(0, -'.yaml'.length) : [],
);

it.each(fixtureNames)(
  'derives the expected outcome of each request in the recorded access log %s',
  (name) => {
    const { server, format, cases } = parse(readFileSync(join(FOLDER, `${name}.yaml`), 'utf8')) as Recording;
    const syntax = knownServer([server])?.syntax;
    const formats = syntax && configuredFormats(syntax, format ?? '');
    const ranges = cases.map(({ lines }) => {
      const text = lines.map((line) => `${line}\n`).join('');
      return {
        source: temporaryLogFile(text),
        from: 0,
        bytes: Buffer.byteLength(text),
        formats,
        isDated: true,
      };
    });
    const contents = readRanges(ranges);
    const outcomes = Object.fromEntries(
      cases.map((recordedCase, index) => [recordedCase.case, contents[index] && outcomeOf(contents[index])]),
    );
    expect({ ...TRUE_OUTCOMES, ...KNOWN_DEVIATIONS[name] }).toMatchObject(outcomes);
    for (const [index, { case: path }] of cases.entries())
      for (const request of contents[index]?.requests ?? []) {
        expect(request.path).toBe(`/${path}`);
        expect(request.loggedMs).toBeGreaterThan(0);
        if (path === 'slow') expect(Math.round((request.meanMs ?? 6000) / 100)).toBe(60);
      }
  },
);
