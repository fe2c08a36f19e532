/** Tests how an HTTP health check reads a response: its status, and a body of JSON, Prometheus metrics or CSV. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  BODY_KEPT_CHARS,
  filterMetricLines,
  readReply,
  scalarFields,
} from '../../../../src/observe/checks/http-response.ts';
import { firstSampleValue } from '../../../../src/observe/checks/metrics-text.ts';
import { jsonSpec, textSpec } from './target.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const reply = (body: string, overrides = {}) => ({
  status: 200,
  statusText: 'OK',
  body: bytes(body),
  ...overrides,
});
const CONTROL_CHARACTER = /[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u202a-\u202e]/u;

it.each([
  ['metrics', (label: string) => `up{job="${label}"} 0\nup 1\n`],
  ['a table', (label: string) => `# name,up,\n"${label}",0,\nb,1,\n`],
])('ignores an overlong line of 20,000 characters when it reads a value from %s', (_, body) => {
  expect(firstSampleValue(body('a'.repeat(1000)), 'up')).toBe('0');
  expect(firstSampleValue(body('a'.repeat(20_000)), 'up')).toBe('1');
});

describe('filterMetricLines', () => {
  const spec = jsonSpec({ json: false, fields: [{ name: 'up{job="b"}', role: 'info' }] });
  const filterBody = (body: string, rules = spec): string =>
    filterMetricLines(rules, Buffer.from(body)).toString();
  const METRICS = '# HELP up Whether it is up\nup{job="a"} 0\nother{of="up"} 3\nup{job="b"} 1\nuptime 9';

  it('keeps the metric lines that the check needs, so that its result is unchanged', () => {
    expect(filterBody(METRICS)).toBe('up{job="a"} 0\nup{job="b"} 1\nuptime 9');
    expect(readReply(spec, reply(filterBody(METRICS)))).toEqual(readReply(spec, reply(METRICS)));
  });

  it.each([
    ['metrics without a matching line', '# HELP down\ndown 1', spec],
    ['a table', '# name,up,\nup,1,\n', spec],
    ['metrics where a text is expected', METRICS, textSpec()],
  ])('does not filter %s', (_, body, rules) => {
    expect(filterBody(body, rules)).toBe(body);
  });
});

describe('scalarFields', () => {
  it('keeps the top-level scalars and drops the rest', () => {
    expect(scalarFields(JSON.parse('{"a":1,"b":"x","c":true,"d":null,"e":{},"f":[1],"g":1e999}'))).toEqual({
      a: 1,
      b: 'x',
      c: true,
      d: null,
      g: 'Infinity',
    });
  });

  it('treats __proto__ and constructor as ordinary names', () => {
    const fields = scalarFields(JSON.parse('{"__proto__":"p","constructor":"c","toString":"t"}'));
    expect(Object.entries(fields)).toEqual([
      ['__proto__', 'p'],
      ['constructor', 'c'],
      ['toString', 't'],
    ]);
    expect(Object.getPrototypeOf(fields)).toBeNull();
    expect(({} as Record<string, unknown>).p).toBeUndefined();
  });

  it('keeps a field that the check needs when it cuts a response of over 100 fields down to 32', () => {
    const many = Object.fromEntries(Array.from({ length: 100 }, (_, index) => [`f${index}`, index]));
    const fields = scalarFields({ ...many, status: 'healthy' }, ['status', 'absent']);
    expect(Object.keys(fields)).toHaveLength(32);
    expect(fields.status).toBe('healthy');
    expect(Object.hasOwn(fields, 'absent')).toBe(false);
  });

  it('returns a limited number of short fields without control characters for any object', async () => {
    await fc.assert(
      fc.property(fc.dictionary(fc.string({ unit: 'binary' }), fc.jsonValue()), (value) => {
        const fields = scalarFields(value);
        expect(Object.keys(fields).length).toBeLessThanOrEqual(32);
        for (const [name, field] of Object.entries(fields)) {
          expect(name).not.toMatch(CONTROL_CHARACTER);
          expect(name.length).toBeLessThanOrEqual(64);
          if (typeof field === 'string') {
            expect(field).not.toMatch(CONTROL_CHARACTER);
            expect(field.length).toBeLessThanOrEqual(200);
          } else expect(JSON.parse(JSON.stringify(field))).toEqual(Object.is(field, -0) ? 0 : field);
        }
      }),
    );
  });
});

describe('readReply', () => {
  it('names the metric samples with an unexpected value, and keeps only matching lines in the body', () => {
    const samples = {
      name: 'up{job="db"}',
      by: 'host',
      equals: '1',
      message: 'no',
    } as const;
    const spec = jsonSpec({ json: false, samples });
    const metrics = (values: Readonly<Record<string, number>>): string =>
      ['# HELP up', 'up{job="web",host="x"} 0']
        .concat(Object.entries(values).map(([host, value]) => `up{job="db",host="${host}"} ${value}`))
        .join('\n');
    const failureOf = (body: string) => readReply(spec, reply(body)).failure?.detail;
    expect(readReply(spec, reply(metrics({ a: 1 })))).toMatchObject({
      response: { body: 'up{job="db",host="a"} 1' },
    });
    expect(failureOf(metrics({ a: 1, b: 1 }))).toBeUndefined();
    expect(failureOf(metrics({ a: 0, b: 1, c: 0 }))).toBe('no a and c');
    expect(failureOf(metrics({ a: 0, b: 0, c: 0, d: 0, e: 0 }))).toBe('no a, b, c and 2 more');
    expect(failureOf(metrics({}))).toMatch(/^no up\{job="db"\} in "# HELP up/u);
  });

  it('reads a CSV table with quoted cells, and lists the rows of failing backends first', () => {
    const name = 'status{type="1"}';
    const samples = { name, by: 'pxname', equals: 'UP', message: 'no' };
    const rows = [
      ...['# pxname,svname,last_chk,status,type,', 'web,w1,"""a"", or b",UP 1/3,2,', 'web,BACKEND,,UP,1,'],
      ...['db,d1,"refused, twice",DOWN,2,', 'db,BACKEND,,DOWN,1,', ''],
    ];
    const { response, failure } = readReply(
      jsonSpec({ json: false, samples, fields: [] }),
      reply(rows.join('\n')),
    );
    expect(failure?.detail).toBe('no db');
    expect(response.body).toBe('db/d1 DOWN\ndb/BACKEND DOWN\nweb/w1 UP 1/3\nweb/BACKEND UP');
    const quotedCellSamples = { ...samples, name: 'status{last_chk="refused, twice"}' };
    expect(
      readReply(jsonSpec({ json: false, samples: quotedCellSamples, fields: [] }), reply(rows.join('\r\n')))
        .failure?.detail,
    ).toBe('no db');
    const statusField = { name: 'status{svname="w1"}', role: 'status', equals: 'UP' } as const;
    const spec = jsonSpec({ json: false, fields: [statusField] });
    expect(readReply(spec, reply(rows.join('\n'))).response.json).toEqual({ [statusField.name]: 'UP' });
  });

  it('counts a server of weight 0 as drained, although HAProxy calls it UP', () => {
    const samples = {
      name: 'status{svname="BACKEND"}',
      by: 'pxname',
      equals: 'UP',
      message: 'no',
      servers: 'status',
    };
    const table = '# pxname,svname,status,weight,\nweb,w1,UP,0,\nweb,w2,UP,1,\nweb,BACKEND,UP,1,\n';
    const { response } = readReply(jsonSpec({ json: false, samples, fields: [] }), reply(table));
    expect(response.servers?.map(({ state }) => state)).toEqual(['DRAIN', 'UP']);
  });

  it('says which status was expected when it is not 200', () => {
    expect(readReply(jsonSpec({ status: [204] }), reply('')).failure?.detail).toBe('200 OK, expected 204');
    expect(readReply(jsonSpec({ status: [503] }), reply('{}', { status: 503 })).failure).toBeUndefined();
  });

  it('reports a wrong HTTP status in preference to an incomplete body, and fails an incomplete body even if it looks healthy', () => {
    const bodyError = { kind: 'timeout', detail: 'unfinished' } as const;
    expect(readReply(jsonSpec(), reply('{', { status: 503, bodyError })).failure?.kind).toBe('status');
    expect(readReply(jsonSpec(), reply('{"status":"healthy"}', { bodyError })).failure).toEqual(bodyError);
  });

  it('shortens a long body and marks the end', () => {
    const { response } = readReply(textSpec(), reply('x'.repeat(5000)));
    expect(response.body).toHaveLength(BODY_KEPT_CHARS);
    expect(response.body.endsWith('…')).toBe(true);
  });

  it('accepts a byte order mark and the encoding "identity"', () => {
    expect(
      readReply(jsonSpec(), reply('\ufeff{"a":1}', { contentEncoding: 'identity' })).failure,
    ).toBeUndefined();
  });

  it('passes only a JSON object with the expected status, and never throws', async () => {
    const spec = jsonSpec();
    await fc.assert(
      fc.property(
        fc.oneof(fc.uint8Array({ maxLength: 300 }), fc.json().map(bytes)),
        fc.integer({ min: 200, max: 599 }),
        fc.string({ unit: 'binary' }),
        (body, status, text) => {
          const { response, failure } = readReply(spec, { status, statusText: text, location: text, body });
          expect(response.body).not.toMatch(CONTROL_CHARACTER);
          if (failure === undefined) {
            expect(status).toBe(200);
            expect(response.json).toBeDefined();
          } else expect(failure.detail).not.toMatch(CONTROL_CHARACTER);
        },
      ),
    );
  });
});
